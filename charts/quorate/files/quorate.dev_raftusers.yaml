# Made by `npm run crds` from operator/api: change it there.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftusers.quorate.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: quorate.dev
  scope: Namespaced
  names:
    kind: RaftUser
    plural: raftusers
    singular: raftuser
    listKind: RaftUserList
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterName
          description: Name of the RaftCluster.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the application can log in, and its limits are set.
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          description: Message of the Ready condition.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          description: An application's permissions in a RaftCluster, and a Secret with its credentials. Deleting the RaftUser revokes them.
          properties:
            apiVersion:
              type: string
              description: Version of this schema.
            kind:
              type: string
              description: RaftUser.
            metadata:
              type: object
            spec:
              description: Desired cluster, permissions and credentials.
              required:
                - clusterName
              x-kubernetes-validations:
                - rule: self.clusterName == oldSelf.clusterName
                  message: "clusterName cannot change: create another RaftUser"
                  fieldPath: .clusterName
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  message: "clusterNamespace cannot change: create another RaftUser"
                  fieldPath: .clusterNamespace
                - rule: self.authentication == oldSelf.authentication
                  message: "authentication cannot change: create another RaftUser"
                  fieldPath: .authentication
                - rule: has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)
                  message: "secretName cannot change: create another RaftUser"
                  fieldPath: .secretName
                - rule: "!has(self.passwordSecretRef) || self.authentication == 'Password'"
                  message: passwordSecretRef requires authentication Password
                  fieldPath: .passwordSecretRef
              type: object
              properties:
                clusterName:
                  description: Name of the RaftCluster. Immutable.
                  minLength: 1
                  maxLength: 45
                  type: string
                clusterNamespace:
                  description: Namespace of the RaftCluster. Defaults to this namespace. A RaftCluster in another namespace must list this one in spec.users.allowedNamespaces. Immutable.
                  maxLength: 63
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                permissions:
                  description: Keys that the user may access. Without permissions, the user can log in but cannot read or write.
                  default: []
                  maxItems: 64
                  x-kubernetes-validations:
                    - rule: self.all(p, !has(p.limits) || !has(p.prefix) || self.exists_one(q, has(q.limits) && has(q.prefix) && q.prefix.startsWith(p.prefix)))
                      message: prefixes with limits must not overlap
                  type: array
                  items:
                    required:
                      - access
                    x-kubernetes-validations:
                      - rule: has(self.prefix) != has(self.key)
                        message: a permission must set exactly one of prefix and key
                      - rule: "!has(self.limits) || (has(self.prefix) && self.prefix != '' && self.access != 'Read')"
                        message: limits require a non-empty prefix with Write or ReadWrite access
                    type: object
                    properties:
                      prefix:
                        description: Key prefix, such as orders/. An empty prefix matches all keys.
                        maxLength: 1024
                        type: string
                      key:
                        description: A single key.
                        minLength: 1
                        maxLength: 1024
                        type: string
                      access:
                        description: Operations that the user may perform on these keys.
                        enum:
                          - Read
                          - Write
                          - ReadWrite
                        type: string
                      limits:
                        description: Quota for the prefix, which applies to all writers. The operator never replaces a quota it did not set.
                        x-kubernetes-validations:
                          - rule: has(self.keys) || has(self.size) || has(self.writesPerSecond)
                            message: limits must set at least one of keys, size and writesPerSecond
                        type: object
                        properties:
                          keys:
                            description: Maximum number of keys.
                            type: integer
                            format: int64
                            minimum: 1
                          size:
                            description: Maximum total size of keys and values, such as 256Mi.
                            maxLength: 20
                            x-kubernetes-validations:
                              - rule: quantity(self).compareTo(quantity('1Ki')) >= 0 && quantity(self).compareTo(quantity('64Ti')) <= 0
                                message: limits.size must be from 1Ki to 64Ti
                            type: string
                            pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$
                          writesPerSecond:
                            description: Maximum number of keys written per second.
                            type: integer
                            format: int64
                            minimum: 1
                authentication:
                  description: How the application authenticates. Certificate uses a client certificate that the operator renews, and requires a RaftCluster with tls.client.mode OperatorManaged and clientCertificates Optional or Required. Immutable.
                  default: Password
                  enum:
                    - Password
                    - Certificate
                  type: string
                passwordSecretRef:
                  description: Existing Secret with the password. A change replaces the old password within a minute. If unset, the operator generates a password.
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
                secretName:
                  description: Name of the Secret that the operator creates for the application. Defaults to NAME-quorate. Immutable.
                  minLength: 1
                  maxLength: 253
                  type: string
                secretTemplate:
                  description: Metadata of the Secret that the operator creates.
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
            status:
              description: Observed state of the user.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status describes; -1 until the first reconciliation.
                  type: integer
                  format: int64
                  minimum: -1
                logins:
                  description: "User names issued to this RaftUser: the current one, then the previous one if it is still valid. The operator revokes all others."
                  type: array
                  items:
                    type: string
                awaitsSwitchover:
                  description: True while the RaftCluster is a standby. After the switchover, the source cluster's newest login for this name stays valid.
                  type: boolean
                conditions:
                  description: Conditions of the RaftUser.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    required:
                      - type
                      - status
                      - observedGeneration
                      - reason
                      - message
                      - lastTransitionTime
                    type: object
                    properties:
                      type:
                        description: Condition type, always Ready.
                        type: string
                      status:
                        description: True when the Secret's login works and all permissions and limits are applied.
                        enum:
                          - "True"
                          - "False"
                        type: string
                      observedGeneration:
                        description: The metadata.generation that this condition describes.
                        type: integer
                        format: int64
                        minimum: 0
                      reason:
                        description: "Machine-readable reason: Ready, ClusterMissing, ClusterUnavailable, ClusterPaused, NamespaceNotAllowed, PermissionNotAllowed, CertificateRequired, CertificateNotTaken, PasswordMissing, SecretTaken, LimitNotSet, Failed."
                        type: string
                      message:
                        description: Human-readable explanation.
                        type: string
                      lastTransitionTime:
                        description: When the status last changed (RFC 3339).
                        type: string
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 55
              message: metadata.name must be at most 55 characters
