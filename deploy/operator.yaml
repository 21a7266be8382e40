# The operator of Quorate, for all namespaces, without Helm. Made by `npm run manifests` from charts/quorate.
#
#   kubectl apply --server-side -f crds/ && kubectl apply -f deploy/operator.yaml
---
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
# Source: quorate/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate-operator
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
spec:
  maxUnavailable: 1
  # An operator that does not get ready holds up no drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: quorate
      app.kubernetes.io/component: operator
---
# Source: quorate/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quorate-operator
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
automountServiceAccountToken: false
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  # Cluster roles share one name space: the release's namespace keeps two releases apart.
  name: quorate-system:quorate-operator
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
rules:
  # Whether a member's node is gone, out of service or cordoned.
  - apiGroups: ['']
    resources: [nodes]
    verbs: [get, list, watch]
  # In which node a local disk is.
  - apiGroups: ['']
    resources: [persistentvolumes]
    verbs: [list, watch]
  # Whether volumes of a class can grow.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list, watch]
  # Which namespaces are being deleted.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [list, watch]
  # What users ask for; patch is for the finalizer that holds a deletion until the policy for volumes is applied.
  - apiGroups: [quorate.dev]
    resources: [raftclusters]
    verbs: [get, list, watch, patch]
  # What the operator says about it.
  - apiGroups: [quorate.dev]
    resources: [raftclusters/status]
    verbs: [patch]
  # Owner references that block deletion, where the API server asks who may set them.
  - apiGroups: [quorate.dev]
    resources: [raftclusters/finalizers]
    verbs: [update]
  # Backups: made by schedule, removed when what they tell of is gone; patch makes a user's go with its RaftCluster.
  - apiGroups: [quorate.dev]
    resources: [raftbackups]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [quorate.dev]
    resources: [raftbackups/status]
    verbs: [patch]
  # Users: what applications may do in a cluster, and whether they can log in.
  - apiGroups: [quorate.dev]
    resources: [raftusers]
    verbs: [get, list, watch]
  - apiGroups: [quorate.dev]
    resources: [raftusers/status]
    verbs: [patch]
  # What takes the backups, under an account of its own that has no rights.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, watch, create, delete]
  - apiGroups: ['']
    resources: [serviceaccounts]
    verbs: [create, patch]
  # The members' pods and volumes come from these. They are never deleted: that is left to their owner's deletion.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch]
  # The pod that restores an archive for the founders of a cluster.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  # Which member runs where; role labels; restarts of pods that take no part, and of those on dead nodes.
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch, patch, delete]
  # Restarts of healthy voters, which the PodDisruptionBudget may refuse.
  - apiGroups: ['']
    resources: [pods/eviction]
    verbs: [create]
  # Whose data a volume holds; growth; removal once a member is proved gone. StatefulSets create them.
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch, delete]
  # The ways to the members.
  - apiGroups: ['']
    resources: [services]
    verbs: [get, list, watch, create, patch, delete]
  # The leader's Service has no selector: its one endpoint is written here.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, create, patch, delete]
  # It is a pod's address, which OpenShift asks this right for.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices/restricted]
    verbs: [create]
  # The token for administrative calls, and certificates. The operator asks for those with its label alone, which a role
  # cannot say: where that is too much, scope=Namespace keeps it to one namespace.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, list, watch, create, patch]
  # Drains may not take a quorum.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  # Who may call the members, where a RaftCluster asks for it.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  # What was done, for `kubectl describe`; why a pod is refused or does not start, which nothing else tells.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [list, create, patch]
  # Whether the namespace is being deleted: then nothing is created. In a Role, this is the right to its own.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
  # Monitoring, where the API server has the kind.
  - apiGroups: [monitoring.coreos.com]
    resources: [podmonitors, prometheusrules]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [grafana.integreatly.org]
    resources: [grafanadashboards]
    verbs: [get, list, watch, create, patch, delete]
---
# Source: quorate/templates/rbac.yaml
# For people: RaftClusters, RaftBackups and RaftUsers are added to the roles admin, edit and view that every cluster comes with.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-system:quorate-operator-edit
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
rules:
  # Those who may edit Deployments may edit RaftClusters, and scale them.
  - apiGroups: [quorate.dev]
    resources: [raftclusters, raftclusters/scale, raftbackups, raftusers]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-system:quorate-operator-view
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - apiGroups: [quorate.dev]
    resources:
      [
        raftclusters,
        raftclusters/scale,
        raftclusters/status,
        raftbackups,
        raftbackups/status,
        raftusers,
        raftusers/status,
      ]
    verbs: [get, list, watch]
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate-system:quorate-operator
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorate-system:quorate-operator
subjects:
  - kind: ServiceAccount
    name: quorate-operator
    namespace: quorate-system
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate-operator
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
rules:
  # Who of the replicas acts.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, patch]
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate-operator
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorate-operator
subjects:
  - kind: ServiceAccount
    name: quorate-operator
    namespace: quorate-system
---
# Source: quorate/templates/metrics.yaml
apiVersion: v1
kind: Service
metadata:
  name: quorate-operator-metrics
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: quorate/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorate-operator
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.2.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: quorate
      app.kubernetes.io/component: operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
        app.kubernetes.io/instance: quorate
        app.kubernetes.io/component: operator
      annotations:
        kubectl.kubernetes.io/default-container: operator
    spec:
      serviceAccountName: quorate-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: quorate:0.2.0
          imagePullPolicy: IfNotPresent
          args:
            - operator
            - --listen=[::]:8080
            - --image=quorate:0.2.0
            - --lease-name=quorate-operator
            - --log-level=info
          env:
            # Who holds the lease, and in which namespace the lease is.
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: http
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorate
                    app.kubernetes.io/instance: quorate
                    app.kubernetes.io/component: operator
