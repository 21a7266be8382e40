# Made by `npm run crds` from operator/api: change it there.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftclusters.quorate.dev
spec:
  group: quorate.dev
  scope: Namespaced
  names:
    kind: RaftCluster
    plural: raftclusters
    singular: raftcluster
    listKind: RaftClusterList
    shortNames:
      - raft
    categories:
      - all
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether it serves, whole, as its spec says.
        - name: Voters
          type: string
          jsonPath: .status.voters
          description: Ready voting members of those wanted.
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: Member that leads.
        - name: Version
          type: string
          jsonPath: .status.currentVersion
          description: Lowest version that a member runs.
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: What it is doing, or what is wrong.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Since when it exists.
        - name: Learners
          type: integer
          jsonPath: .status.learners
          description: Members that do not vote.
          priority: 1
        - name: Plan
          type: string
          jsonPath: .status.plan.action
          description: What the operator does next.
          priority: 1
        - name: Storage
          type: string
          jsonPath: .spec.storage.size
          description: Size of each member's volume.
          priority: 1
        - name: Cluster ID
          type: string
          jsonPath: .status.clusterID
          description: Identity of the data.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: A replicated key-value store, kept whole by the operator of Quorate.
          properties:
            apiVersion:
              type: string
              description: Version of this schema.
            kind:
              type: string
              description: RaftCluster.
            metadata:
              type: object
            spec:
              description: What the cluster shall be.
              default:
                replicas: 3
                readReplicas: 0
                imagePullPolicy: IfNotPresent
                imagePullSecrets: []
                progressDeadlineSeconds: 600
                storage:
                  size: 1Gi
                  reclaimPolicy: Retain
                  scaleDownPolicy: Delete
                config:
                  heartbeatIntervalMilliseconds: 100
                  electionTimeoutMilliseconds: 1000
                  requestTimeoutMilliseconds: 5000
                  maxRequestSize: 1536Ki
                  maxLogSize: 16Mi
                  snapshotBytesPerSecond: 64Mi
                  autoCompactionRetentionMinutes: 60
                  logLevel: info
                resources:
                  requests:
                    cpu: 100m
                    memory: 256Mi
                  limits:
                    memory: 1Gi
                scheduling:
                  defaults: Preferred
                podTemplate:
                  labels: {}
                  annotations: {}
                  env: []
                  sidecars: []
                  volumes: []
                  volumeMounts: []
                services:
                  client:
                    type: ClusterIP
                    annotations: {}
                    hostnames: []
                  leader:
                    enabled: true
                  readOnly:
                    enabled: false
                disruption:
                  mode: Auto
                  unhealthyPodEvictionPolicy: IfHealthyBudget
                healing:
                  mode: Enabled
                  notReadyAfterSeconds: 300
                  maxReplacementsPerHour: 2
                updateStrategy:
                  type: Rolling
                  minReadySeconds: 5
                monitoring:
                  podMonitor: Auto
                  prometheusRule: Auto
                  dashboards: Auto
                  labels: {}
                tls:
                  peer:
                    mode: OperatorManaged
                  client:
                    mode: Disabled
                    clientCertificates: None
                quorumRecovery:
                  mode: Manual
                paused: false
                deletionProtection: false
              x-kubernetes-validations:
                - rule: "!has(self.config.minFreeSpace) || quantity(self.config.minFreeSpace).add(quantity(self.config.minFreeSpace)).compareTo(quantity(self.storage.size)) <= 0"
                  message: config.minFreeSpace must be at most half of storage.size
                  fieldPath: .config.minFreeSpace
              type: object
              properties:
                replicas:
                  description: Number of voting members. 0 stops the pods and keeps every volume.
                  default: 3
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 9
                readReplicas:
                  description: Number of members that follow and never vote.
                  default: 0
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 20
                image:
                  description: Image of the members; the operator's own when not given.
                  minLength: 1
                  maxLength: 1024
                  type: string
                imagePullPolicy:
                  description: When the image is pulled, as in a Container.
                  default: IfNotPresent
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  type: string
                imagePullSecrets:
                  description: Secrets for pulling the image, as in a Pod.
                  default: []
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  items:
                    required:
                      - name
                    type: object
                    properties:
                      name:
                        description: Name of a Secret in this namespace.
                        minLength: 1
                        maxLength: 253
                        type: string
                version:
                  description: Version that the image must have; the way from the running one is checked.
                  maxLength: 64
                  type: string
                  pattern: ^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$
                progressDeadlineSeconds:
                  description: How long nothing may come of the plan before the condition Progressing is False.
                  default: 600
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 86400
                storage:
                  description: The members' volumes.
                  default:
                    size: 1Gi
                    reclaimPolicy: Retain
                    scaleDownPolicy: Delete
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                      message: "storage.storageClassName cannot change: restore a snapshot into a new RaftCluster instead"
                    - rule: "!has(self.growTo) || quantity(self.growTo).compareTo(quantity(self.size)) >= 0"
                      message: storage.growTo must be at least storage.size
                      fieldPath: .growTo
                  type: object
                  properties:
                    size:
                      description: Size of each member's volume. It can grow, never shrink; a growth that cannot be given can be taken back.
                      default: 1Gi
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('64Mi')) >= 0 && quantity(self).compareTo(quantity('64Ti')) <= 0
                          message: storage.size must be from 64Mi to 64Ti
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                    growTo:
                      description: Up to this size volumes grow by themselves when less than a fifth is free, at most once in six hours; not at all when not given.
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('64Mi')) >= 0 && quantity(self).compareTo(quantity('64Ti')) <= 0
                          message: storage.growTo must be from 64Mi to 64Ti
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                    storageClassName:
                      description: Storage class of the volumes; the cluster's default when not given. Cannot change.
                      maxLength: 253
                      type: string
                    reclaimPolicy:
                      description: What happens to the volumes when the RaftCluster is deleted.
                      default: Retain
                      enum:
                        - Retain
                        - Delete
                      type: string
                    scaleDownPolicy:
                      description: What happens to the volume of a member that was scaled away, once its removal is proved.
                      default: Delete
                      enum:
                        - Retain
                        - Delete
                      type: string
                config:
                  description: Settings of the members.
                  default:
                    heartbeatIntervalMilliseconds: 100
                    electionTimeoutMilliseconds: 1000
                    requestTimeoutMilliseconds: 5000
                    maxRequestSize: 1536Ki
                    maxLogSize: 16Mi
                    snapshotBytesPerSecond: 64Mi
                    autoCompactionRetentionMinutes: 60
                    logLevel: info
                  x-kubernetes-validations:
                    - rule: self.electionTimeoutMilliseconds >= 5 * self.heartbeatIntervalMilliseconds
                      message: config.electionTimeoutMilliseconds must be at least 5 times config.heartbeatIntervalMilliseconds
                      fieldPath: .electionTimeoutMilliseconds
                  type: object
                  properties:
                    heartbeatIntervalMilliseconds:
                      description: How often a leader lets its followers know.
                      default: 100
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 10000
                    electionTimeoutMilliseconds:
                      description: How long a follower waits without a leader before it stands for election; at least five heartbeats.
                      default: 1000
                      type: integer
                      format: int32
                      minimum: 50
                      maximum: 60000
                    requestTimeoutMilliseconds:
                      description: How long a request may take when it does not say so itself.
                      default: 5000
                      type: integer
                      format: int32
                      minimum: 100
                      maximum: 600000
                    maxRequestSize:
                      description: Largest value or transaction.
                      default: 1536Ki
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('1Ki')) >= 0 && quantity(self).compareTo(quantity('64Mi')) <= 0
                          message: config.maxRequestSize must be from 1Ki to 64Mi
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                    maxLogSize:
                      description: The log is cut when it holds more than this. It is in memory, too. A leader keeps more for a member that lags or is away.
                      default: 16Mi
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('64Gi')) <= 0
                          message: config.maxLogSize must be from 1Mi to 64Gi
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                    minFreeSpace:
                      description: With less space than this on the volume, writes that grow the store are refused, until there is half as much again. At most half of storage.size; when not given a tenth of it, at most 256Mi.
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('0')) >= 0 && quantity(self).compareTo(quantity('512Gi')) <= 0
                          message: config.minFreeSpace must be from 0 to 512Gi
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                    snapshotBytesPerSecond:
                      description: How fast a snapshot is sent to another member; 0 is no limit.
                      default: 64Mi
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('0')) >= 0 && quantity(self).compareTo(quantity('100G')) <= 0
                          message: config.snapshotBytesPerSecond must be from 0 to 100G
                      type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                    autoCompactionRetentionMinutes:
                      description: How long old revisions are kept for reads and watches of the past; 0 keeps all.
                      default: 60
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 5256000
                    logLevel:
                      description: Least level of the members' log lines.
                      default: info
                      enum:
                        - debug
                        - info
                        - warn
                        - error
                      type: string
                resources:
                  description: Processor time and memory of the member's container, as in a Container.
                  default:
                    requests:
                      cpu: 100m
                      memory: 256Mi
                    limits:
                      memory: 1Gi
                  x-kubernetes-validations:
                    - rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0"
                      message: "resources.limits.memory must be at least 128Mi: a member does not start with less"
                    - rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)"
                      message: resources.requests must not exceed resources.limits
                  type: object
                  properties:
                    requests:
                      description: What a node must have for the member to run there.
                      maxProperties: 16
                      type: object
                      additionalProperties:
                        maxLength: 20
                        x-kubernetes-int-or-string: true
                        pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                    limits:
                      description: What the member may not exceed. Half of the memory is for the heap; the rest for the store and buffers.
                      maxProperties: 16
                      type: object
                      additionalProperties:
                        maxLength: 20
                        x-kubernetes-int-or-string: true
                        pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                auxiliaryResources:
                  description: CPU and memory of pods that are not members. Each entry defaults to spec.resources.
                  type: object
                  properties:
                    backup:
                      description: Resources of backup Jobs and of the log archiver.
                      x-kubernetes-validations:
                        - rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0"
                          message: "resources.limits.memory must be at least 128Mi: a member does not start with less"
                        - rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)"
                          message: resources.requests must not exceed resources.limits
                      type: object
                      properties:
                        requests:
                          description: What a node must have for the member to run there.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                        limits:
                          description: What the member may not exceed. Half of the memory is for the heap; the rest for the store and buffers.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                    restore:
                      description: Resources of the pod that restores bootstrap.restore.archive.
                      x-kubernetes-validations:
                        - rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0"
                          message: "resources.limits.memory must be at least 128Mi: a member does not start with less"
                        - rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)"
                          message: resources.requests must not exceed resources.limits
                      type: object
                      properties:
                        requests:
                          description: What a node must have for the member to run there.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                        limits:
                          description: What the member may not exceed. Half of the memory is for the heap; the rest for the store and buffers.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                    follower:
                      description: Resources of the pod that replicates bootstrap.follow.
                      x-kubernetes-validations:
                        - rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0"
                          message: "resources.limits.memory must be at least 128Mi: a member does not start with less"
                        - rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)"
                          message: resources.requests must not exceed resources.limits
                      type: object
                      properties:
                        requests:
                          description: What a node must have for the member to run there.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                        limits:
                          description: What the member may not exceed. Half of the memory is for the heap; the rest for the store and buffers.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                    drill:
                      description: Resources of the Job of kubectl quorate drill.
                      x-kubernetes-validations:
                        - rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0"
                          message: "resources.limits.memory must be at least 128Mi: a member does not start with less"
                        - rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)"
                          message: resources.requests must not exceed resources.limits
                      type: object
                      properties:
                        requests:
                          description: What a node must have for the member to run there.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                        limits:
                          description: What the member may not exceed. Half of the memory is for the heap; the rest for the store and buffers.
                          maxProperties: 16
                          type: object
                          additionalProperties:
                            maxLength: 20
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$
                scheduling:
                  description: Where the pods run.
                  default:
                    defaults: Preferred
                  x-kubernetes-validations:
                    - rule: self.defaults != 'Required' || !has(self.affinity) || !has(self.affinity.podAntiAffinity)
                      message: "scheduling.affinity.podAntiAffinity replaces what scheduling.defaults: Required asks for: choose one of them"
                      fieldPath: .affinity
                  type: object
                  properties:
                    defaults:
                      description: "Members on different nodes, spread over zones: preferred, required, or left to the fields below. Required needs nodes with the label topology.kubernetes.io/zone, or no pod finds a node; where nodes have none, set topologySpreadConstraints to [] beside it: then only different nodes are required."
                      default: Preferred
                      enum:
                        - Preferred
                        - Required
                        - None
                      type: string
                    nodeSelector:
                      description: Labels that a node must have.
                      maxProperties: 64
                      type: object
                      additionalProperties:
                        type: string
                    affinity:
                      description: Affinity of the pods, as in a Pod.
                      type: object
                      properties:
                        nodeAffinity:
                          description: Which nodes the pods prefer or need, as in a Pod.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        podAffinity:
                          description: Beside which other pods the pods run, as in a Pod.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        podAntiAffinity:
                          description: Which other pods the pods stay away from, as in a Pod. It replaces the default, by which members are apart.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                    tolerations:
                      description: Tolerations of the pods, as in a Pod.
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                    topologySpreadConstraints:
                      description: How the pods are spread, as in a Pod. It replaces the default, by which members are spread over zones.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                    priorityClassName:
                      description: Priority class of the pods.
                      maxLength: 253
                      type: string
                podTemplate:
                  description: What else the pods have.
                  default:
                    labels: {}
                    annotations: {}
                    env: []
                    sidecars: []
                    volumes: []
                    volumeMounts: []
                  x-kubernetes-validations:
                    - rule: self.volumeMounts.all(m, self.volumes.exists(v, v.name == m.name))
                      message: podTemplate.volumeMounts must name volumes of podTemplate.volumes
                      fieldPath: .volumeMounts
                  type: object
                  properties:
                    labels:
                      description: More labels of the pods.
                      default: {}
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(k, !(k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'))
                          message: labels quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator
                      type: object
                      additionalProperties:
                        type: string
                    annotations:
                      description: More annotations of the pods.
                      default: {}
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(k, !(k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'))
                          message: annotations quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator
                      type: object
                      additionalProperties:
                        type: string
                    env:
                      description: More variables of the member's container, and of the one that fetches a snapshot, as in a Container.
                      default: []
                      maxItems: 64
                      x-kubernetes-validations:
                        - rule: self.all(e, !e.name.startsWith('QUORATE_') && !(e.name in ['POD_NAME', 'POD_NAMESPACE', 'NODE_OPTIONS']))
                          message: "variables QUORATE_…, POD_NAME, POD_NAMESPACE and NODE_OPTIONS belong to the operator: see spec.config"
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      type: array
                      items:
                        required:
                          - name
                        type: object
                        properties:
                          name:
                            description: Name of the entry, which is unique in this list.
                            minLength: 1
                            maxLength: 253
                            type: string
                        x-kubernetes-preserve-unknown-fields: true
                    sidecars:
                      description: More containers, as in a Pod.
                      default: []
                      maxItems: 16
                      x-kubernetes-validations:
                        - rule: self.all(c, c.name != 'member' && !c.name.startsWith('quorate-'))
                          message: containers member and quorate-… belong to the operator
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      type: array
                      items:
                        required:
                          - name
                        type: object
                        properties:
                          name:
                            description: Name of the entry, which is unique in this list.
                            minLength: 1
                            maxLength: 253
                            type: string
                        x-kubernetes-preserve-unknown-fields: true
                    volumes:
                      description: More volumes, as in a Pod.
                      default: []
                      maxItems: 32
                      x-kubernetes-validations:
                        - rule: self.all(v, v.name != 'data' && !v.name.startsWith('quorate-'))
                          message: volumes data and quorate-… belong to the operator
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      type: array
                      items:
                        required:
                          - name
                        type: object
                        properties:
                          name:
                            description: Name of the entry, which is unique in this list.
                            minLength: 1
                            maxLength: 253
                            type: string
                        x-kubernetes-preserve-unknown-fields: true
                    volumeMounts:
                      description: More mounts of the same containers, as in a Container.
                      default: []
                      maxItems: 32
                      x-kubernetes-validations:
                        - rule: self.all(m, !['/data', '/etc/quorate', '/restore'].exists(p, m.mountPath == p || m.mountPath.startsWith(p + '/')))
                          message: paths below /data, /etc/quorate and /restore belong to the operator
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - mountPath
                      type: array
                      items:
                        required:
                          - name
                          - mountPath
                        type: object
                        properties:
                          name:
                            description: Name of the entry, which is unique in this list.
                            minLength: 1
                            maxLength: 253
                            type: string
                          mountPath:
                            description: Path of the mount in the container, which is unique in this list.
                            minLength: 1
                            maxLength: 1024
                            type: string
                        x-kubernetes-preserve-unknown-fields: true
                    serviceAccountName:
                      description: Service account of the pods; no token of it is mounted.
                      maxLength: 253
                      type: string
                podSecurityContext:
                  description: Security context of the pods, as in a Pod. Fields that you give replace the restricted defaults.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                securityContext:
                  description: Security context of the containers, as in a Container. Fields that you give replace the restricted defaults.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                services:
                  description: Services that lead to the members.
                  default:
                    client:
                      type: ClusterIP
                      annotations: {}
                      hostnames: []
                    leader:
                      enabled: true
                    readOnly:
                      enabled: false
                  type: object
                  properties:
                    client:
                      description: "Service NAME: every member that is ready."
                      default:
                        type: ClusterIP
                        annotations: {}
                        hostnames: []
                      type: object
                      properties:
                        type:
                          description: Type of the Service.
                          default: ClusterIP
                          enum:
                            - ClusterIP
                            - NodePort
                            - LoadBalancer
                          type: string
                        annotations:
                          description: Annotations of the Service.
                          default: {}
                          maxProperties: 64
                          x-kubernetes-validations:
                            - rule: self.all(k, !(k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'))
                              message: annotations quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator
                          type: object
                          additionalProperties:
                            type: string
                        hostnames:
                          description: "DNS names and IP addresses by which clients from outside come to it: the certificate of tls.client.mode OperatorManaged is valid for them, too."
                          default: []
                          maxItems: 32
                          type: array
                          items:
                            maxLength: 253
                            type: string
                            pattern: ^((\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*|[0-9a-f]*:[0-9a-f:]*(:[0-9.]+)?)$
                    leader:
                      description: "Service NAME-leader: the leader alone."
                      default:
                        enabled: true
                      type: object
                      properties:
                        enabled:
                          description: Whether the Service exists.
                          default: true
                          type: boolean
                    readOnly:
                      description: "Service NAME-read: the read replicas."
                      default:
                        enabled: false
                      type: object
                      properties:
                        enabled:
                          description: Whether the Service exists.
                          default: false
                          type: boolean
                networkPolicy:
                  description: NetworkPolicies of the pods, which let pass what the cluster needs, and clients from where you say; none when not given.
                  required:
                    - clientsFrom
                  type: object
                  properties:
                    clientsFrom:
                      description: "Who may use the client port, beside the operator, the members and what takes backups. [{podSelector: {}}] is every pod of this namespace, [] nobody else."
                      maxItems: 64
                      type: array
                      items:
                        x-kubernetes-validations:
                          - rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                            message: networkPolicy.clientsFrom names pods by podSelector, namespaceSelector or both, or addresses by ipBlock
                        type: object
                        properties:
                          podSelector:
                            description: "Labels of the pods, as in a NetworkPolicy. Empty, or without it beside a namespaceSelector: all pods."
                            type: object
                            properties:
                              matchLabels:
                                description: Labels with the values that they must have.
                                maxProperties: 64
                                type: object
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                description: Conditions, all of which must be met.
                                maxItems: 16
                                type: array
                                items:
                                  required:
                                    - key
                                    - operator
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                                      message: matchExpressions have values with In and NotIn, and only with these
                                  type: object
                                  properties:
                                    key:
                                      description: Key of the label.
                                      minLength: 1
                                      maxLength: 317
                                      type: string
                                    operator:
                                      description: What must be true of the label, as in a NetworkPolicy.
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                      type: string
                                    values:
                                      description: Values for In and NotIn.
                                      maxItems: 64
                                      type: array
                                      items:
                                        maxLength: 63
                                        type: string
                          namespaceSelector:
                            description: "Labels of the pods' namespaces, as in a NetworkPolicy. Empty: all namespaces. Without it: that of the RaftCluster."
                            type: object
                            properties:
                              matchLabels:
                                description: Labels with the values that they must have.
                                maxProperties: 64
                                type: object
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                description: Conditions, all of which must be met.
                                maxItems: 16
                                type: array
                                items:
                                  required:
                                    - key
                                    - operator
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                                      message: matchExpressions have values with In and NotIn, and only with these
                                  type: object
                                  properties:
                                    key:
                                      description: Key of the label.
                                      minLength: 1
                                      maxLength: 317
                                      type: string
                                    operator:
                                      description: What must be true of the label, as in a NetworkPolicy.
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                      type: string
                                    values:
                                      description: Values for In and NotIn.
                                      maxItems: 64
                                      type: array
                                      items:
                                        maxLength: 63
                                        type: string
                          ipBlock:
                            description: Addresses outside of the Kubernetes cluster.
                            required:
                              - cidr
                            type: object
                            properties:
                              cidr:
                                description: Addresses, as 10.0.0.0/8.
                                maxLength: 43
                                type: string
                                pattern: ^[0-9a-f.:]+\/[0-9]{1,3}$
                              except:
                                description: Addresses among them that do not count.
                                maxItems: 64
                                type: array
                                items:
                                  maxLength: 43
                                  type: string
                                  pattern: ^[0-9a-f.:]+\/[0-9]{1,3}$
                disruption:
                  description: How drains are kept from taking the quorum.
                  default:
                    mode: Auto
                    unhealthyPodEvictionPolicy: IfHealthyBudget
                  type: object
                  properties:
                    mode:
                      description: "Whether drains are held up for the quorum. Auto: a PodDisruptionBudget keeps a quorum of voters where there are three or more."
                      default: Auto
                      enum:
                        - Auto
                        - Disabled
                      type: string
                    unhealthyPodEvictionPolicy:
                      description: When a drain may evict pods that are not ready, as in a PodDisruptionBudget.
                      default: IfHealthyBudget
                      enum:
                        - IfHealthyBudget
                        - AlwaysAllow
                      type: string
                healing:
                  description: When lost members are replaced.
                  default:
                    mode: Enabled
                    notReadyAfterSeconds: 300
                    maxReplacementsPerHour: 2
                  type: object
                  properties:
                    mode:
                      description: Whether lost members are replaced.
                      default: Enabled
                      enum:
                        - Enabled
                        - Disabled
                      type: string
                    notReadyAfterSeconds:
                      description: How long a member must be lost before it is replaced.
                      default: 300
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 86400
                    maxReplacementsPerHour:
                      description: How many members may be replaced in an hour. Where more are lost, something else is wrong.
                      default: 2
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                updateStrategy:
                  description: How changes reach the pods.
                  default:
                    type: Rolling
                    minReadySeconds: 5
                  type: object
                  properties:
                    type:
                      description: "Who restarts outdated pods. Rolling: the operator, one at a time. Manual: you do, by deleting them."
                      default: Rolling
                      enum:
                        - Rolling
                        - Manual
                      type: string
                    minReadySeconds:
                      description: How long a restarted member must be ready before the next.
                      default: 5
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                maintenance:
                  description: When the members may take a new image of the operator's; at any time when not given. Nothing else waits for it.
                  required:
                    - windows
                  type: object
                  properties:
                    windows:
                      description: The windows. They may overlap, and last over midnight.
                      minItems: 1
                      maxItems: 16
                      type: array
                      items:
                        required:
                          - start
                          - durationMinutes
                        type: object
                        properties:
                          start:
                            description: When the window opens, in the five fields of cron, as 0 2 * * 6.
                            maxLength: 100
                            x-kubernetes-validations:
                              - rule: self.matches('^([*](/[1-9][0-9]*)?|[0-5]?[0-9](-[0-5]?[0-9](/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|[0-5]?[0-9](-[0-5]?[0-9](/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3])(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3])(/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01])(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01])(/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|(0?[1-9]|1[0-2]|[A-Za-z]{3})(-(0?[1-9]|1[0-2]|[A-Za-z]{3})(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|(0?[1-9]|1[0-2]|[A-Za-z]{3})(-(0?[1-9]|1[0-2]|[A-Za-z]{3})(/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|([0-7]|[A-Za-z]{3})(-([0-7]|[A-Za-z]{3})(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|([0-7]|[A-Za-z]{3})(-([0-7]|[A-Za-z]{3})(/[1-9][0-9]*)?)?))*$')
                                message: maintenance.windows.start must be the five fields of cron, as 0 2 * * 6
                            type: string
                          durationMinutes:
                            description: How long the window is open.
                            type: integer
                            format: int32
                            minimum: 15
                            maximum: 10080
                    timeZone:
                      description: Time zone in which the windows open, as Europe/Berlin.
                      default: UTC
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: timestamp('2026-01-01T00:00:00Z').getHours(self) >= 0
                          message: maintenance.timeZone must be one of the IANA database, as Europe/Berlin
                      type: string
                monitoring:
                  description: What Prometheus and Grafana are given.
                  default:
                    podMonitor: Auto
                    prometheusRule: Auto
                    dashboards: Auto
                    labels: {}
                  type: object
                  properties:
                    podMonitor:
                      description: "PodMonitor of the members. Auto: if the API server has the kind. Enabled: Degraded without it."
                      default: Auto
                      enum:
                        - Auto
                        - Enabled
                        - Disabled
                      type: string
                    prometheusRule:
                      description: "Alerts of this cluster. Auto: if the API server has the kind, and the chart does not bring them. Enabled: Degraded without it."
                      default: Auto
                      enum:
                        - Auto
                        - Enabled
                        - Disabled
                      type: string
                    dashboards:
                      description: "GrafanaDashboard of this cluster's members. Auto: if the API server has the kind. Enabled: Degraded without it."
                      default: Auto
                      enum:
                        - Auto
                        - Enabled
                        - Disabled
                      type: string
                    labels:
                      description: "More labels of these objects. Prometheus chooses by them: one of the chart kube-prometheus-stack takes only what has the label release with its release's name."
                      default: {}
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(k, !(k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'))
                          message: labels quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator
                      type: object
                      additionalProperties:
                        type: string
                tls:
                  description: Encryption between members, and between clients and members.
                  default:
                    peer:
                      mode: OperatorManaged
                    client:
                      mode: Disabled
                      clientCertificates: None
                  type: object
                  properties:
                    peer:
                      description: Encryption between members.
                      default:
                        mode: OperatorManaged
                      x-kubernetes-validations:
                        - rule: has(self.secretName) == (self.mode == 'Secret')
                          message: "tls.peer.secretName belongs to the mode Secret: give it there, and only there"
                        - rule: self.mode == oldSelf.mode
                          message: "tls.peer.mode cannot change: restore a snapshot into a new RaftCluster instead"
                          fieldPath: .mode
                      type: object
                      properties:
                        mode:
                          description: "Secret: certificates from a Secret of yours. OperatorManaged: issued and rotated by the operator. Cannot change."
                          default: OperatorManaged
                          enum:
                            - Disabled
                            - Secret
                            - OperatorManaged
                          type: string
                        secretName:
                          description: Secret with tls.crt, tls.key and ca.crt, for the mode Secret.
                          minLength: 1
                          maxLength: 253
                          type: string
                    client:
                      description: Encryption between clients and members.
                      default:
                        mode: Disabled
                        clientCertificates: None
                      x-kubernetes-validations:
                        - rule: has(self.secretName) == (self.mode == 'Secret')
                          message: "tls.client.secretName belongs to the mode Secret: give it there, and only there"
                        - rule: self.mode == oldSelf.mode
                          message: "tls.client.mode cannot change: restore a snapshot into a new RaftCluster instead"
                          fieldPath: .mode
                        - rule: self.mode != 'Disabled' || self.clientCertificates == 'None'
                          message: tls.client.clientCertificates needs a tls.client.mode other than Disabled
                          fieldPath: .clientCertificates
                      type: object
                      properties:
                        mode:
                          description: "Secret: certificates from a Secret of yours. OperatorManaged: issued and rotated by the operator. Cannot change."
                          default: Disabled
                          enum:
                            - Disabled
                            - Secret
                            - OperatorManaged
                          type: string
                        secretName:
                          description: Secret with tls.crt, tls.key and ca.crt, for the mode Secret.
                          minLength: 1
                          maxLength: 253
                          type: string
                        clientCertificates:
                          description: Whether clients present a certificate. Certificates other than those of RaftUsers can make administrative calls; see adminCertificates.
                          default: None
                          enum:
                            - None
                            - Optional
                            - Required
                          type: string
                        adminCertificates:
                          description: "Client certificates that can make administrative calls while authentication is enabled. Root: only those of users with the root role. Any: all except those of RaftUsers. Defaults to Root, or to Any if the cluster enabled authentication under an earlier release. Changing it restarts the members."
                          enum:
                            - Root
                            - Any
                          type: string
                authentication:
                  description: Whether every call needs a user. Enabled locks out each client that shows none, so give them RaftUsers first; Disabled lets everybody in again. When not given, it stays as it is.
                  enum:
                    - Enabled
                    - Disabled
                  type: string
                users:
                  description: Namespaces that may create RaftUsers for this cluster, and the root password.
                  type: object
                  properties:
                    allowedNamespaces:
                      description: Other namespaces whose RaftUsers may use this cluster. Defaults to none. Removing a namespace revokes its logins. RaftUsers in the cluster's own namespace are never restricted.
                      maxItems: 256
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      type: array
                      items:
                        required:
                          - name
                        type: object
                        properties:
                          name:
                            description: Name of the namespace.
                            maxLength: 63
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          prefixes:
                            description: Key prefixes that its RaftUsers may request permissions and limits for. Defaults to all keys.
                            maxItems: 64
                            type: array
                            items:
                              maxLength: 1024
                              type: string
                    rootPasswordSecretRef:
                      description: Existing Secret with the password of the root user. Changes take effect within a minute. If unset, the operator leaves the root password unchanged.
                      required:
                        - name
                      type: object
                      properties:
                        name:
                          description: Name of a Secret in this namespace.
                          minLength: 1
                          maxLength: 253
                          type: string
                        key:
                          description: Key of the password in the Secret.
                          default: password
                          minLength: 1
                          maxLength: 253
                          type: string
                secretTemplate:
                  description: "Metadata of the Secrets that the operator generates for this cluster: the admin token, the CAs and the member certificates. Each RaftUser has its own secretTemplate."
                  type: object
                  properties:
                    labels:
                      description: Additional labels.
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(k, !(k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'))
                          message: labels quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator
                      type: object
                      additionalProperties:
                        type: string
                    annotations:
                      description: Additional annotations.
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(k, !(k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'))
                          message: annotations quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator
                      type: object
                      additionalProperties:
                        type: string
                bootstrap:
                  description: How the cluster is formed, once; empty when not given. It can be corrected until there are founders, and taken out when the cluster has formed.
                  x-kubernetes-validations:
                    - rule: has(self.restore) != has(self.follow)
                      message: bootstrap needs exactly one of restore and follow
                  type: object
                  properties:
                    restore:
                      description: Snapshot that the cluster begins with, from exactly one source.
                      x-kubernetes-validations:
                        - rule: "[has(self.url), has(self.volume), has(self.archive)].filter(given, given).size() == 1"
                          message: bootstrap.restore needs exactly one of url, volume and archive
                        - rule: "!has(self.goOn) || !self.goOn || !has(self.archive)"
                          message: bootstrap.restore.goOn is for the snapshot of an etcd, from a url or a volume
                      type: object
                      properties:
                        url:
                          description: "Where the snapshot is fetched: http or https. For a certificate of an authority of your own, mount that authority by podTemplate, and name its file there in the variable NODE_EXTRA_CA_CERTS."
                          maxLength: 2048
                          type: string
                          pattern: ^https?:\/\/.+$
                        volume:
                          description: A snapshot on a volume.
                          required:
                            - claimName
                            - path
                          type: object
                          properties:
                            claimName:
                              description: Name of a PersistentVolumeClaim in this namespace, which all founders mount read-only.
                              minLength: 1
                              maxLength: 253
                              type: string
                            path:
                              description: Path of the snapshot's file on the volume, from its root.
                              minLength: 1
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')"
                                  message: bootstrap.restore.volume.path must be relative and have no ..
                              type: string
                        archive:
                          description: "Backups to begin with: of any cluster, also of one of which nothing else is left."
                          required:
                            - destination
                          x-kubernetes-validations:
                            - rule: "!has(self.time) || !has(self.revision)"
                              message: bootstrap.restore.archive takes time or revision, not both
                          type: object
                          properties:
                            destination:
                              description: Where backups lie; exactly one of s3, azure and volume.
                              x-kubernetes-validations:
                                - rule: "[has(self.s3), has(self.azure), has(self.volume)].filter(given, given).size() == 1"
                                  message: destination needs exactly one of s3, azure and volume
                              type: object
                              properties:
                                s3:
                                  description: A bucket of S3, or of a store that speaks its protocol.
                                  required:
                                    - bucket
                                  type: object
                                  properties:
                                    bucket:
                                      description: Name of the bucket.
                                      minLength: 3
                                      maxLength: 63
                                      type: string
                                      pattern: ^[a-z0-9][a-z0-9.-]*[a-z0-9]$
                                    prefix:
                                      description: Folder in the bucket, as quorate/production.
                                      minLength: 1
                                      maxLength: 512
                                      type: string
                                      pattern: ^[^/]+(\/[^/]+)*$
                                    endpoint:
                                      description: URL of a store that speaks S3's protocol and is not AWS.
                                      maxLength: 2048
                                      type: string
                                      pattern: ^https?:\/\/.+$
                                    region:
                                      description: Region of the bucket. Most stores that are not AWS take any.
                                      default: us-east-1
                                      minLength: 1
                                      maxLength: 64
                                      type: string
                                    credentialsSecretName:
                                      description: Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_SESSION_TOKEN if there is one. Without it the store must know the pods by their ServiceAccount, as on EKS.
                                      minLength: 1
                                      maxLength: 253
                                      type: string
                                azure:
                                  description: A container of Azure Blob Storage.
                                  required:
                                    - account
                                    - container
                                  type: object
                                  properties:
                                    account:
                                      description: Name of the storage account.
                                      minLength: 3
                                      maxLength: 24
                                      type: string
                                      pattern: ^[a-z0-9]+$
                                    container:
                                      description: Name of the container.
                                      minLength: 3
                                      maxLength: 63
                                      type: string
                                      pattern: ^[a-z0-9][a-z0-9-]*[a-z0-9]$
                                    prefix:
                                      description: Folder in the container, as quorate/production.
                                      minLength: 1
                                      maxLength: 512
                                      type: string
                                      pattern: ^[^/]+(\/[^/]+)*$
                                    endpoint:
                                      description: URL of the account where it is not https://ACCOUNT.blob.core.windows.net.
                                      maxLength: 2048
                                      type: string
                                      pattern: ^https?:\/\/.+$
                                    credentialsSecretName:
                                      description: Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Without it the store must know the pods by their ServiceAccount, as with workload identity.
                                      minLength: 1
                                      maxLength: 253
                                      type: string
                                volume:
                                  description: A folder on a volume.
                                  required:
                                    - claimName
                                  type: object
                                  properties:
                                    claimName:
                                      description: PersistentVolumeClaim in this namespace.
                                      minLength: 1
                                      maxLength: 253
                                      type: string
                                    path:
                                      description: Folder in it, from its root; the root when not given.
                                      minLength: 1
                                      maxLength: 1024
                                      x-kubernetes-validations:
                                        - rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')"
                                          message: destination.volume.path must be relative and have no ..
                                      type: string
                            serviceAccountName:
                              description: ServiceAccount of the pods that read and write there. When not given, backups are taken as NAME-backup, and restored as default.
                              minLength: 1
                              maxLength: 253
                              type: string
                            encryptionSecretName:
                              description: "Secret whose key `keys` holds a key a line, as of openssl rand -hex 32: the first encrypts, all of them read."
                              minLength: 1
                              maxLength: 253
                              type: string
                            clusterId:
                              description: "Id of the cluster whose backups these are: status.clusterID of the old RaftCluster. Not needed where those of one cluster are alone."
                              type: string
                              pattern: ^[0-9a-f]{16}$
                            time:
                              description: The last moment that counts, as 2026-12-18T14:05:00Z; the newest state when neither this nor revision is given.
                              maxLength: 64
                              type: string
                              format: date-time
                            revision:
                              description: The last revision that counts.
                              type: integer
                              format: int64
                              minimum: 1
                        goOn:
                          description: "For the snapshot of an etcd that has ended: revisions go on, and watches with them, instead of rising by 10^12."
                          type: boolean
                    follow:
                      description: An etcd that runs, or another cluster, which this one copies and follows until it takes over. It can change at any time.
                      required:
                        - endpoints
                      type: object
                      properties:
                        endpoints:
                          description: Client URLs of the etcd, or of the other cluster, as https://10.0.1.1:2379.
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            maxLength: 2048
                            type: string
                            pattern: ^https?:\/\/[^,]+$
                        secretName:
                          description: "Name of a Secret with what the source asks for: ca.crt, tls.crt and tls.key, username and password of a user with the role root, token of another Quorate."
                          minLength: 1
                          maxLength: 253
                          type: string
                        mode:
                          description: "Follow: the cluster stays up to date, and takes no writes. Switch: it compares all keys, stops writes to the source, and takes over. SwitchFrozen: the same where nobody writes to the source any more."
                          default: Follow
                          enum:
                            - Follow
                            - Switch
                            - SwitchFrozen
                          type: string
                backup:
                  description: Backups that are proved; none when not given.
                  required:
                    - destination
                  x-kubernetes-validations:
                    - rule: "!self.continuous || has(self.schedule)"
                      message: "backup.continuous needs a backup.schedule: the log leads on from the last backup"
                  type: object
                  properties:
                    destination:
                      description: Where backups lie; exactly one of s3, azure and volume.
                      x-kubernetes-validations:
                        - rule: "[has(self.s3), has(self.azure), has(self.volume)].filter(given, given).size() == 1"
                          message: destination needs exactly one of s3, azure and volume
                      type: object
                      properties:
                        s3:
                          description: A bucket of S3, or of a store that speaks its protocol.
                          required:
                            - bucket
                          type: object
                          properties:
                            bucket:
                              description: Name of the bucket.
                              minLength: 3
                              maxLength: 63
                              type: string
                              pattern: ^[a-z0-9][a-z0-9.-]*[a-z0-9]$
                            prefix:
                              description: Folder in the bucket, as quorate/production.
                              minLength: 1
                              maxLength: 512
                              type: string
                              pattern: ^[^/]+(\/[^/]+)*$
                            endpoint:
                              description: URL of a store that speaks S3's protocol and is not AWS.
                              maxLength: 2048
                              type: string
                              pattern: ^https?:\/\/.+$
                            region:
                              description: Region of the bucket. Most stores that are not AWS take any.
                              default: us-east-1
                              minLength: 1
                              maxLength: 64
                              type: string
                            credentialsSecretName:
                              description: Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_SESSION_TOKEN if there is one. Without it the store must know the pods by their ServiceAccount, as on EKS.
                              minLength: 1
                              maxLength: 253
                              type: string
                        azure:
                          description: A container of Azure Blob Storage.
                          required:
                            - account
                            - container
                          type: object
                          properties:
                            account:
                              description: Name of the storage account.
                              minLength: 3
                              maxLength: 24
                              type: string
                              pattern: ^[a-z0-9]+$
                            container:
                              description: Name of the container.
                              minLength: 3
                              maxLength: 63
                              type: string
                              pattern: ^[a-z0-9][a-z0-9-]*[a-z0-9]$
                            prefix:
                              description: Folder in the container, as quorate/production.
                              minLength: 1
                              maxLength: 512
                              type: string
                              pattern: ^[^/]+(\/[^/]+)*$
                            endpoint:
                              description: URL of the account where it is not https://ACCOUNT.blob.core.windows.net.
                              maxLength: 2048
                              type: string
                              pattern: ^https?:\/\/.+$
                            credentialsSecretName:
                              description: Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Without it the store must know the pods by their ServiceAccount, as with workload identity.
                              minLength: 1
                              maxLength: 253
                              type: string
                        volume:
                          description: A folder on a volume.
                          required:
                            - claimName
                          type: object
                          properties:
                            claimName:
                              description: PersistentVolumeClaim in this namespace.
                              minLength: 1
                              maxLength: 253
                              type: string
                            path:
                              description: Folder in it, from its root; the root when not given.
                              minLength: 1
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')"
                                  message: destination.volume.path must be relative and have no ..
                              type: string
                    serviceAccountName:
                      description: ServiceAccount of the pods that read and write there. When not given, backups are taken as NAME-backup, and restored as default.
                      minLength: 1
                      maxLength: 253
                      type: string
                    encryptionSecretName:
                      description: "Secret whose key `keys` holds a key a line, as of openssl rand -hex 32: the first encrypts, all of them read."
                      minLength: 1
                      maxLength: 253
                      type: string
                    schedule:
                      description: When backups are taken, in the five fields of cron, as 0 3 * * *; without one only by a RaftBackup of yours.
                      maxLength: 100
                      x-kubernetes-validations:
                        - rule: self.matches('^([*](/[1-9][0-9]*)?|[0-5]?[0-9](-[0-5]?[0-9](/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|[0-5]?[0-9](-[0-5]?[0-9](/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3])(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3])(/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01])(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01])(/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|(0?[1-9]|1[0-2]|[A-Za-z]{3})(-(0?[1-9]|1[0-2]|[A-Za-z]{3})(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|(0?[1-9]|1[0-2]|[A-Za-z]{3})(-(0?[1-9]|1[0-2]|[A-Za-z]{3})(/[1-9][0-9]*)?)?))* +([*](/[1-9][0-9]*)?|([0-7]|[A-Za-z]{3})(-([0-7]|[A-Za-z]{3})(/[1-9][0-9]*)?)?)(,([*](/[1-9][0-9]*)?|([0-7]|[A-Za-z]{3})(-([0-7]|[A-Za-z]{3})(/[1-9][0-9]*)?)?))*$')
                          message: backup.schedule must be the five fields of cron, as 0 3 * * *
                      type: string
                    timeZone:
                      description: Time zone of the schedule, as Europe/Berlin.
                      default: UTC
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: timestamp('2026-01-01T00:00:00Z').getHours(self) >= 0
                          message: backup.timeZone must be one of the IANA database, as Europe/Berlin
                      type: string
                    keep:
                      description: How many backups are kept. Older ones are removed after each new one.
                      default: 30
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                    continuous:
                      description: Archive the log too, for a way back to every second; members then keep more of it, and restart for that.
                      default: false
                      type: boolean
                quorumRecovery:
                  description: What happens when a quorum is lost for good.
                  default:
                    mode: Manual
                  x-kubernetes-validations:
                    - rule: self.mode == 'Manual' || !has(self.acknowledge)
                      message: quorumRecovery.acknowledge needs the mode Manual
                      fieldPath: .acknowledge
                    - rule: has(self.acknowledge) || !has(self.survivor)
                      message: "quorumRecovery.survivor needs quorumRecovery.acknowledge: it is part of the consent"
                      fieldPath: .survivor
                  type: object
                  properties:
                    mode:
                      description: "Whether a lost quorum can be recovered. Manual: status offers it, and it is done once you have acknowledged it."
                      default: Manual
                      enum:
                        - Never
                        - Manual
                      type: string
                    acknowledge:
                      description: "Your consent to lose what only the lost members had: a copy of status.quorumRecovery.nonce."
                      maxLength: 64
                      type: string
                    survivor:
                      description: Name of the member to go on from; the most advanced one that answers when not given.
                      maxLength: 63
                      type: string
                paused:
                  description: Stops the operator from changing the cluster. It still updates the status and revokes credentials.
                  default: false
                  type: boolean
                deletionProtection:
                  description: Whether a deletion of the RaftCluster waits. Its pods and volumes stay until this is false.
                  default: false
                  type: boolean
                restartedAt:
                  description: A time (RFC 3339). Change it to restart all pods in order.
                  maxLength: 64
                  type: string
                  format: date-time
            status:
              description: What the cluster is, as the operator last saw it.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status was made from; -1 before the operator has seen the RaftCluster.
                  type: integer
                  format: int64
                  minimum: -1
                replicas:
                  description: Number of voting members, for the subresource scale.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                readyReplicas:
                  description: Number of voting members that are ready.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                selector:
                  description: Selector of the voting members' pods, for the subresource scale.
                  type: string
                voters:
                  description: How many voting members are ready, and how many are wanted, as 3/3.
                  type: string
                learners:
                  description: "Number of members that do not vote: read replicas, and those about to become voters."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                clusterID:
                  description: Id of the cluster whose data the members hold. It is another one after a quorum recovery.
                  type: string
                adoptedUID:
                  description: "The uid of the deleted RaftCluster whose pods this one has taken over: they know its key."
                  type: string
                operator:
                  description: The operator that looks after the cluster. No other one acts on it.
                  required:
                    - name
                  type: object
                  properties:
                    name:
                      description: "Name of the operator: the namespace and the name of its Lease."
                      type: string
                    other:
                      description: Another operator that sees this RaftCluster. It only asks whether the one in charge is still there.
                      required:
                        - name
                        - answered
                      type: object
                      properties:
                        name:
                          description: Name of the other operator.
                          type: string
                        answered:
                          description: Whether the operator in charge has answered its last question.
                          type: boolean
                leader:
                  description: Name of the member that leads.
                  type: string
                currentVersion:
                  description: The lowest version of Quorate that a member runs.
                  type: string
                volumeSize:
                  description: Size of the smallest volume. The field spec.storage.size cannot go below it.
                  maxLength: 20
                  type: string
                requestedSize:
                  description: "The size that spec.storage.size can be set back to after a refused expansion: the smallest size that a claim requests, or the largest request that is not yet fulfilled."
                  maxLength: 20
                  type: string
                volumeGrowth:
                  description: The last time that a larger size was chosen for the volumes, by spec.storage.growTo.
                  required:
                    - size
                    - at
                  type: object
                  properties:
                    size:
                      description: The size that all volumes shall have since then.
                      maxLength: 20
                      type: string
                    at:
                      description: When that was decided (RFC 3339).
                      type: string
                members:
                  description: The members, with one entry for each place that has a pod, a volume or a member.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  items:
                    required:
                      - name
                      - role
                      - ready
                    type: object
                    properties:
                      name:
                        description: Name of the pod, and of the member in it.
                        type: string
                      memberID:
                        description: Id of the member in the cluster. A member that has lost its data comes back under a new one.
                        type: string
                      incarnation:
                        description: "Incarnation of the data in the member's volume: it tells one member's data from another's."
                        type: string
                      role:
                        description: "What the member does in the cluster. None: it is no member, or nobody says."
                        enum:
                          - Leader
                          - Follower
                          - Learner
                          - None
                        type: string
                      ready:
                        description: Whether the member serves clients.
                        type: boolean
                      version:
                        description: Version of Quorate that the member runs.
                        type: string
                      node:
                        description: Node that the member's pod runs on.
                        type: string
                      zone:
                        description: Zone of that node.
                        type: string
                      reason:
                        description: Why the member is not ready.
                        type: string
                      lostSince:
                        description: Since when the member takes no part (RFC 3339). The time until it is replaced counts from here.
                        type: string
                      diskLostSince:
                        description: Since when the node that has the member's local disk is missing or out of service (RFC 3339).
                        type: string
                founding:
                  description: "The founding record: what the cluster is, or was, formed with."
                  required:
                    - cluster_id
                    - founders
                  type: object
                  properties:
                    cluster_id:
                      description: Id of the cluster that is formed.
                      type: string
                    founders:
                      description: "The members that form the cluster: all of them, or it does not form."
                      type: array
                      items:
                        required:
                          - id
                          - name
                          - peer_address
                          - incarnation
                        type: object
                        properties:
                          id:
                            description: Id of the member.
                            type: integer
                            format: int64
                            minimum: 0
                          name:
                            description: Name of the member.
                            type: string
                          peer_address:
                            description: Address at which the other members reach it.
                            type: string
                          incarnation:
                            description: Incarnation of the data in the member's volume.
                            type: string
                    snapshot_path:
                      description: Path in the pods of the snapshot that the cluster begins with.
                      type: string
                restored:
                  description: What the cluster has begun with, by spec.bootstrap.
                  required:
                    - from
                  type: object
                  properties:
                    from:
                      description: Where the snapshot was, or the backups.
                      type: string
                    clusterID:
                      description: Id of the cluster whose data it was.
                      type: string
                    backup:
                      description: Id of the backup.
                      type: string
                    revision:
                      description: The last revision that it holds.
                      type: integer
                      format: int64
                      minimum: 0
                    asOf:
                      description: When the last of it was written; RFC 3339.
                      type: string
                follow:
                  description: The cluster that this one follows, or has taken over from, by spec.bootstrap.follow.
                  required:
                    - clusterID
                    - state
                  type: object
                  properties:
                    clusterID:
                      description: Id of that cluster.
                      type: string
                    state:
                      description: "Following: the cluster takes no writes of others. TakenOver: it goes on by itself."
                      enum:
                        - Following
                        - TakenOver
                      type: string
                hasFormed:
                  description: Whether the cluster has formed. Once it has, no other is ever formed in its place, whatever is lost.
                  type: boolean
                image:
                  description: Image that the members shall run.
                  type: string
                lastGoodImage:
                  description: The last image with which all members were well. A rollout turns back to it without a wait.
                  type: string
                target:
                  description: Size that the cluster is being brought to. A change of the spec counts from the next safe point on.
                  required:
                    - replicas
                    - readReplicas
                    - generation
                  type: object
                  properties:
                    replicas:
                      description: Number of voting members.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1000
                    readReplicas:
                      description: Number of members that never vote.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1000
                    generation:
                      description: The metadata.generation that these numbers were taken from.
                      type: integer
                      format: int64
                      minimum: 0
                hibernation:
                  description: Sizes of the StatefulSets when all pods were stopped. These pods start first when the cluster wakes.
                  required:
                    - replicas
                    - readReplicas
                  type: object
                  properties:
                    replicas:
                      description: Number of pods of voting members.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1000
                    readReplicas:
                      description: Number of pods of read replicas.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1000
                plan:
                  description: What the operator does next.
                  required:
                    - action
                    - subject
                    - reason
                    - blockers
                    - since
                  type: object
                  properties:
                    action:
                      description: What the operator does next; Wait, or Steady when there is nothing to do.
                      type: string
                    subject:
                      description: Member, pod or volume that the next action is about; empty for none.
                      type: string
                    reason:
                      description: Why the operator does this now.
                      type: string
                    blockers:
                      description: What keeps the operator from going on; empty when nothing does.
                      type: array
                      items:
                        type: string
                    since:
                      description: Since when this action is the next one (RFC 3339).
                      type: string
                replacements:
                  description: Members that were replaced in the last hour.
                  type: array
                  items:
                    required:
                      - name
                      - at
                    type: object
                    properties:
                      name:
                        description: Name of the member.
                        type: string
                      at:
                        description: When the member was removed (RFC 3339).
                        type: string
                replacing:
                  description: "The member that is being replaced: its old id is removed, then a new one joins."
                  required:
                    - name
                    - memberID
                    - incarnation
                    - since
                  type: object
                  properties:
                    name:
                      description: Name of the member.
                      type: string
                    memberID:
                      description: Id of the member that is removed.
                      type: string
                    incarnation:
                      description: Incarnation of the member that is removed.
                      type: string
                    since:
                      description: When the replacement began (RFC 3339).
                      type: string
                lastMove:
                  description: The last voter that was moved off a node with which the quorum would have gone.
                  required:
                    - name
                    - podUID
                    - nodes
                    - at
                  type: object
                  properties:
                    name:
                      description: Name of the member.
                      type: string
                    podUID:
                      description: The uid of the pod that is evicted so that the member moves.
                      type: string
                    nodes:
                      description: Nodes that could have taken the member. They are not tried again within a day.
                      type: array
                      items:
                        type: string
                    at:
                      description: When the move was decided (RFC 3339).
                      type: string
                leaving:
                  description: The last member that was taken out of the Services to be scaled away.
                  required:
                    - name
                    - incarnation
                    - since
                  type: object
                  properties:
                    name:
                      description: Name of the member.
                      type: string
                    incarnation:
                      description: Incarnation of the member's data.
                      type: string
                    since:
                      description: When the member was first taken out (RFC 3339).
                      type: string
                quorumRecovery:
                  description: The way out when a quorum of the voting members is lost; absent otherwise.
                  required:
                    - nonce
                    - survivors
                    - lost
                    - step
                    - since
                  type: object
                  properties:
                    nonce:
                      description: Number of this loss. Copy it to spec.quorumRecovery.acknowledge to go on without the lost members.
                      type: string
                    survivors:
                      description: Members that answer, the most advanced first.
                      type: array
                      items:
                        type: string
                    lost:
                      description: Voting members that do not answer.
                      type: array
                      items:
                        type: string
                    survivor:
                      description: Name of the member that the cluster goes on from, once you have consented.
                      type: string
                    clusterID:
                      description: Id of the cluster after the recovery.
                      type: string
                    formerClusterID:
                      description: Id of the cluster whose quorum is lost.
                      type: string
                    step:
                      description: How far the recovery has come. Nothing is done while it is Offered.
                      enum:
                        - Offered
                        - StoppingOthers
                        - Withdrawing
                        - Recovering
                        - WipingOthers
                        - Done
                      type: string
                    since:
                      description: When the quorum was found lost; RFC 3339.
                      type: string
                dataMismatch:
                  description: What is known of members that hold different keys (alarm CORRUPT). Writes are refused meanwhile; absent otherwise.
                  required:
                    - members
                    - isDecided
                    - since
                  type: object
                  properties:
                    members:
                      description: Names of the members whose keys are not those of a quorum.
                      type: array
                      items:
                        type: string
                    isDecided:
                      description: "Whether a quorum holds the same keys. False: it does not, and nobody knows whose keys are wrong."
                      type: boolean
                    since:
                      description: When the operator learnt of the difference (RFC 3339).
                      type: string
                certificates:
                  description: Certificates that the members show.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  items:
                    required:
                      - name
                      - notAfter
                    type: object
                    properties:
                      name:
                        description: Name of the Secret.
                        type: string
                      notAfter:
                        description: When the certificate ends (RFC 3339).
                        type: string
                backup:
                  description: "State of the backups: from when until when one can go back, and which backup was proved last."
                  type: object
                  properties:
                    restorableFrom:
                      description: When the oldest backup was taken (RFC 3339).
                      type: string
                    restorableUntil:
                      description: When the newest backup was taken (RFC 3339).
                      type: string
                    everyRevisionSince:
                      description: From then until restorableUntil one can go back to every revision, before only to each backup; RFC 3339.
                      type: string
                    lastProved:
                      description: The last backup that was read back.
                      required:
                        - name
                        - revision
                        - takenAt
                        - proof
                      type: object
                      properties:
                        name:
                          description: Name of the RaftBackup.
                          type: string
                        revision:
                          description: Revision of the store that the backup holds.
                          type: integer
                          format: int64
                          minimum: 0
                        takenAt:
                          description: When the backup's snapshot was taken (RFC 3339).
                          type: string
                        provedAt:
                          description: When the operator learnt that the backup was proved (RFC 3339).
                          type: string
                        proof:
                          description: "How the backup was proved. Compared: its keys equal those that a quorum had. ReadBack: it was read back whole, and not compared."
                          enum:
                            - Compared
                            - ReadBack
                          type: string
                    log:
                      description: State of the archived log; only with spec.backup.continuous.
                      required:
                        - archived
                      type: object
                      properties:
                        archived:
                          description: Whether one can also go back to every revision up to now, but for some seconds.
                          type: boolean
                        message:
                          description: Why the log is not archived.
                          type: string
                    failure:
                      description: Why there is no later backup; absent when the last one succeeded.
                      required:
                        - name
                        - message
                      type: object
                      properties:
                        name:
                          description: Name of the RaftBackup that failed; empty when none could be made.
                          type: string
                        message:
                          description: Why the backup failed, in its last words.
                          type: string
                conditions:
                  description: The conditions of the cluster, each with its reason.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                    type: object
                    properties:
                      type:
                        description: Ready (serves, whole, as the spec says), Available (a quorum serves), Progressing, Degraded, MembersUpToDate, StorageReady, MemorySufficient (only while False), DrainBlocked, ClusterIDConsistent, DataConsistent, DisruptionBudget, SurvivesNodeLoss, EvenVoters, BackedUp (only with spec.backup), SoleOperator (only while there is another), Paused or Stalled (waits for you).
                        type: string
                      status:
                        description: Whether the condition holds.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: The metadata.generation of the RaftCluster that the condition is about.
                        type: integer
                        format: int64
                        minimum: 0
                      lastTransitionTime:
                        description: Since when the condition has this status (RFC 3339).
                        type: string
                      reason:
                        description: The reason in one word, for programs.
                        type: string
                      message:
                        description: The reason in a sentence, for people.
                        type: string
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 45 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: "metadata.name must be at most 45 lowercase letters, digits and hyphens and begin with a letter: Services and pods are named after it"
            - rule: "!['-read', '-leader', '-peers'].exists(s, self.metadata.name.endsWith(s))"
              message: "metadata.name must not end in -read, -leader or -peers: the Services of another RaftCluster may be named so"
            - rule: "has(self.spec.bootstrap) == has(oldSelf.spec.bootstrap) && (!has(self.spec.bootstrap) || self.spec.bootstrap == oldSelf.spec.bootstrap || (has(self.spec.bootstrap.follow) && has(oldSelf.spec.bootstrap.follow))) || (has(self.status.hasFormed) && self.status.hasFormed ? !has(self.spec.bootstrap) : !has(self.status.founding))"
              message: "bootstrap cannot change once founders are chosen: a cluster is formed once. When it has formed, bootstrap may be taken out"
              fieldPath: .spec.bootstrap
            - rule: quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 || (has(self.status.requestedSize) && quantity(self.spec.storage.size).compareTo(quantity(self.status.requestedSize)) >= 0) || (has(self.status.volumeSize) && quantity(self.spec.storage.size).compareTo(quantity(self.status.volumeSize)) > 0)
              message: storage.size can grow, never shrink. A growth that cannot be given is taken back to status.requestedSize, one that failed to more than status.volumeSize
              fieldPath: .spec.storage.size
