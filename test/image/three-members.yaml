# A minimal three-member cluster without the operator.
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-image
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: Service
metadata:
  name: m
  namespace: quorate-image
spec:
  clusterIP: None
  # Members must resolve each other while unready, because none becomes ready before that.
  publishNotReadyAddresses: true
  selector: { app: m }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: health, port: 2381 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: m
  namespace: quorate-image
spec:
  replicas: 3
  serviceName: m
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: m } }
  template:
    metadata:
      labels: { app: m }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Longer than --prestop-timeout plus --stop-timeout.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: member
          image: localhost/quorate:dev
          imagePullPolicy: IfNotPresent
          args:
            - node
            - --name=$(POD_NAME)
            - --listen-client=0.0.0.0:2379
            - --listen-peer=0.0.0.0:2380
            - --listen-health=0.0.0.0:2381
            - --advertise-client-url=http://$(POD_NAME).m.quorate-image.svc:2379
            - --advertise-peer=$(POD_NAME).m.quorate-image.svc:2380
            - --bootstrap-expect=3
            - --join=http://m-0.m.quorate-image.svc:2379,http://m-1.m.quorate-image.svc:2379,http://m-2.m.quorate-image.svc:2379
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: health, containerPort: 2381 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          startupProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 1
            timeoutSeconds: 2
          lifecycle:
            preStop:
              httpGet: { path: /prestop, port: health }
          resources:
            requests: { cpu: 50m, memory: 192Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
