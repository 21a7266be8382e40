# A cluster in a namespace with default-deny network policies for ingress and egress.
apiVersion: quorate.dev/v1
kind: RaftCluster
metadata:
  name: ledger
spec:
  replicas: 3
  # Allows the cluster's own traffic, and these clients.
  networkPolicy:
    clientsFrom:
      - podSelector:
          matchLabels:
            app: shop
---
# Egress to the other members and to DNS. Add your backup destination and the source of any bootstrap snapshot.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ledger-calls
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: ledger
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: [quorate, quorate-backup, quorate-drill]
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              quorate.dev/cluster: ledger
      ports:
        - port: 2379
        - port: 2380
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
      ports:
        - port: 53
          protocol: UDP
        - port: 53
