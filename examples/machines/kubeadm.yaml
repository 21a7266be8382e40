# Install as /etc/kubernetes/manifests/quorate.yaml, replacing etcd.yaml: see docs/migration/kubeadm.md.
# NAME and ADDRESS are the node's name and address, as in --initial-cluster.
#
# You must also change kubeadm's ClusterConfiguration from etcd.local to etcd.external. Otherwise `kubeadm upgrade` and
# `kubeadm join --control-plane` fail. Do not add the label component=etcd: kubeadm would then manage an etcd on these ports.
apiVersion: v1
kind: Pod
metadata:
  name: quorate
  namespace: kube-system
spec:
  hostNetwork: true
  priorityClassName: system-node-critical
  # Only root can read the keys of kubeadm's certificates.
  securityContext: { runAsUser: 0, runAsGroup: 0, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: quorate
      image: REGISTRY/quorate:0.14.0
      args:
        - node
        - --name=NAME
        - --data-dir=/data
        # The node's API server connects to 127.0.0.1.
        - --listen-client=0.0.0.0:2379
        - --advertise-client-url=https://ADDRESS:2379
        - --listen-peer=ADDRESS:2380
        - --listen-health=127.0.0.1:2381
        - --client-tls-cert=/pki/server.crt
        - --client-tls-key=/pki/server.key
        - --client-tls-ca=/pki/ca.crt
        - --client-tls-require-client-cert
        - --peer-tls-cert=/pki/peer.crt
        - --peer-tls-key=/pki/peer.key
        - --peer-tls-ca=/pki/ca.crt
      livenessProbe: { httpGet: { host: 127.0.0.1, port: 2381, path: /livez }, failureThreshold: 8 }
      resources: { requests: { cpu: 100m, memory: 512Mi } }
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: pki, mountPath: /pki, readOnly: true }
  volumes:
    - { name: data, hostPath: { path: /var/lib/quorate, type: Directory } }
    - { name: pki, hostPath: { path: /etc/kubernetes/pki/etcd, type: Directory } }
