---
# Made by `npm run crds` from operator/api/schemas/userSchema.ts.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: walrususers.walrus.io
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: walrus.io
  names:
    kind: WalrusUser
    listKind: WalrusUserList
    plural: walrususers
    singular: walrususer
    shortNames:
      - wuser
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: User
          type: string
          jsonPath: .status.userName
        - name: Secret
          type: string
          jsonPath: .status.secretName
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Cluster
          type: string
          jsonPath: .spec.cluster
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Why
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
      schema:
        openAPIV3Schema:
          description: A user of a WalrusCluster (walrus.io/v1alpha1).
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
              properties:
                name:
                  type: string
                  maxLength: 200
            spec:
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  message: "cluster cannot be changed: create another WalrusUser"
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) ||
                    self.clusterNamespace == oldSelf.clusterNamespace)
                  message: "clusterNamespace cannot be changed: create another WalrusUser"
                - rule: has(self.userName) == has(oldSelf.userName) && (!has(self.userName) || self.userName == oldSelf.userName)
                  message: "userName cannot be changed: create another WalrusUser"
                - rule: has(self.authentication) == has(oldSelf.authentication) && (!has(self.authentication) || self.authentication ==
                    oldSelf.authentication)
                  message: "authentication cannot be changed: create another WalrusUser"
                - rule: has(self.serviceAccount) == has(oldSelf.serviceAccount) && (!has(self.serviceAccount) || self.serviceAccount ==
                    oldSelf.serviceAccount)
                  message: "serviceAccount cannot be changed: create another WalrusUser"
                - rule: "!has(self.authentication) || self.authentication != 'Token' || (has(self.userName) &&
                    self.userName.contains(':'))"
                  message: the authentication Token needs a userName like ISSUER:SUBJECT
                - rule: "!has(self.password) || !has(self.authentication) || self.authentication == 'Password'"
                  message: password is only for the authentication Password
                - rule: "!has(self.serviceAccount) || !(has(self.userName) || has(self.password) || has(self.authentication))"
                  message: serviceAccount excludes userName, password and authentication
              type: object
              required:
                - cluster
              properties:
                cluster:
                  type: string
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: "must be the name of a WalrusCluster: lower-case letters, digits and hyphens"
                  description: The WalrusCluster of the user.
                clusterNamespace:
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: "must be a namespace name: lower-case letters, digits and hyphens"
                  description: "The namespace of the WalrusCluster, whose spec.grants must name this one: see
                    docs/kubernetes-topics-users.md#teams. Default: the object's own."
                userName:
                  type: string
                  maxLength: 249
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[^,*\s\x00-\x1f\x7f]([^,\x00-\x1f\x7f]*[^,\s\x00-\x1f\x7f])?$|^[A-Z0-9.]+=[^\x00-\x1f\x7f]*[^\s\x00-\x1f\x7f]$')
                      message: must be a user name without commas, control characters, leading or trailing spaces, or a leading *, or a
                        certificate subject
                  description: "The name of the user, if it cannot be that of the WalrusUser. Default: the name of the WalrusUser."
                authentication:
                  type: string
                  enum:
                    - Password
                    - Certificate
                    - Token
                    - External
                  description: "Certificate: the operator issues and renews one for the user certificate:NAME, unless the cluster has a
                    client CA of yours. Token: userName is ISSUER:SUBJECT, or Group:ISSUER:GROUP for the ACLs of a
                    group. External: only the ACLs and quotas of userName, such as a name from principalMappingRules.
                    Default: Password."
                serviceAccount:
                  type: object
                  description: Makes this the user of the pods of a ServiceAccount, which authenticate with its projected token.
                  required:
                    - name
                  properties:
                    name:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: "must be an object name: lower-case letters, digits, hyphens and dots"
                      description: The name of the ServiceAccount.
                    namespace:
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          message: "must be a namespace name: lower-case letters, digits and hyphens"
                      description: "Its namespace. Default: that of the WalrusUser."
                password:
                  type: object
                  description: "The source of the password. Default: generated and stored in the Secret named by status.secretName."
                  required:
                    - secretName
                  properties:
                    secretName:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: "must be an object name: lower-case letters, digits, hyphens and dots"
                      description: A Secret in the same namespace.
                    key:
                      type: string
                      maxLength: 253
                      default: password
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[-._a-zA-Z0-9]+$')
                          message: "must be a key of a Secret: letters, digits and - _ ."
                      description: The key of the password in it.
                secretTemplate:
                  type: object
                  description: Metadata of the Secret that the operator makes for the user.
                  properties:
                    labels:
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.all(key, key.indexOf('/') <= 253 &&
                            key.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                            && self[key].matches(r'^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$'))
                          message: "must be labels: keys such as name or example.com/name, and values of up to 63 letters, digits and - _ . that
                            begin and end with a letter or a digit"
                      description: Further labels. The operator's own win.
                    annotations:
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.all(key, key.indexOf('/') <= 253 &&
                            key.lowerAscii().matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: must be annotations with keys such as name or example.com/name
                      description: Further annotations.
                rules:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: The ACLs of the user. ACLs never listed here are left unchanged, but removed from the user of another
                    namespace.
                  items:
                    x-kubernetes-validations:
                      - rule: has(self.name) == (self.resource != 'Cluster')
                        message: name is required for Topic, Group, TransactionalId and Subject, and not allowed for Cluster
                      - rule: self.resource == 'Cluster' || !self.operations.exists(each, each == 'Operate')
                        message: Operate applies only to the Cluster resource
                      - rule: self.resource != 'Topic' || !has(self.name) || self.name.matches(r'^([A-Za-z0-9._-]+\*?|\*)$')
                        message: "the topic must be a name such as orders, orders-* or *: letters, digits and . _ -, and a * at most at the end"
                    type: object
                    required:
                      - resource
                      - operations
                    properties:
                      resource:
                        type: string
                        enum:
                          - Topic
                          - Group
                          - TransactionalId
                          - Cluster
                          - Subject
                        description: The resource type of the ACL. The subjects T-key and T-value follow the ACLs of topic T, so Subject is only
                          for other names.
                      name:
                        type: string
                        minLength: 1
                        maxLength: 249
                        description: "The topic, group, transactional id or subject: a literal (orders), a prefix (orders-*) or *. Omit it for
                          Cluster."
                      operations:
                        type: array
                        maxItems: 11
                        x-kubernetes-list-type: atomic
                        description: "The operations to allow or deny: see docs/acls.md."
                        items:
                          type: string
                          enum:
                            - All
                            - Read
                            - Write
                            - Create
                            - Delete
                            - Alter
                            - Describe
                            - Operate
                            - DescribeConfigs
                            - AlterConfigs
                            - IdempotentWrite
                      effect:
                        type: string
                        enum:
                          - Allow
                          - Deny
                        default: Allow
                        description: Deny takes precedence over Allow.
                      host:
                        type: string
                        maxLength: 49
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([*]|[0-9a-fA-F]*[.:][0-9a-fA-F.:]+(/[0-9]{1,3})?)$')
                            message: must be an IP address or a CIDR range, or *
                        description: "The client's IP address, or a CIDR range. Default: *, which is every host."
                limits:
                  type: object
                  description: The quotas of the user, per node. Removing one restores the default quota.
                  properties:
                    produceBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: The maximum number of bytes per second that the user may send to each node. From 64KiB to 1024GiB, or
                        unlimited.
                      x-kubernetes-validations:
                        - rule: "self == 'unlimited' || (self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+'))
                            * {'': 1.0, 'TiB': 1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi':
                            1073741824.0, 'MiB': 1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 1099511627776.0))"
                          message: must be a size in 64KiB..1024GiB (units KiB, MiB, GiB), or unlimited
                    consumeBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: The maximum number of bytes per second that the user may receive from each node. From 64KiB to 1024GiB, or
                        unlimited.
                      x-kubernetes-validations:
                        - rule: "self == 'unlimited' || (self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+'))
                            * {'': 1.0, 'TiB': 1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi':
                            1073741824.0, 'MiB': 1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 1099511627776.0))"
                          message: must be a size in 64KiB..1024GiB (units KiB, MiB, GiB), or unlimited
                    requestsPerSecond:
                      minimum: 1
                      maximum: 1000000000
                      type: integer
                      description: The maximum number of requests per second that the user may send to each node.
                    connections:
                      minimum: 1
                      maximum: 1000000
                      type: integer
                      description: The maximum number of connections that the user may use on each node.
                deletionPolicy:
                  type: string
                  enum:
                    - Delete
                    - Retain
                  default: Delete
                  description: Whether deleting the WalrusUser also deletes the user with its ACLs and quotas.
            status:
              type: object
              required:
                - observedGeneration
                - userName
                - appliedRules
                - appliedLimits
                - conditions
              properties:
                observedGeneration:
                  type: integer
                  description: The generation of the spec that the operator last reconciled.
                userName:
                  maxLength: 512
                  type: string
                  description: The name of the user.
                secretName:
                  maxLength: 253
                  type: string
                  description: The Secret with the user name, password or client certificate, cluster address, schema registry URL, client
                    properties and, with TLS, CA certificate. With spec.password, it is your Secret, and the rest is in
                    CLUSTER-user-NAME.
                passwordVersion:
                  maxLength: 128
                  type: string
                  description: The version of the Secret from which the password was last set.
                passwordKey:
                  maxLength: 253
                  type: string
                  description: The key of the password in that Secret.
                appliedRules:
                  type: array
                  maxItems: 1408
                  x-kubernetes-list-type: atomic
                  description: The ACLs that the operator has created, and deletes if they are removed from the spec.
                  items:
                    maxLength: 512
                    type: string
                appliedLimits:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  description: The quotas that the operator has set, and resets if they are removed from the spec.
                  items:
                    maxLength: 64
                    type: string
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: The condition Ready.
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - observedGeneration
                      - lastTransitionTime
                    properties:
                      type:
                        maxLength: 64
                        type: string
                        description: "The type of the condition: see docs/reference/kubernetes-reference.md."
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether the condition holds, or Unknown if that cannot be determined.
                      reason:
                        maxLength: 64
                        type: string
                        description: A machine-readable reason.
                      message:
                        maxLength: 1024
                        type: string
                        description: A human-readable explanation.
                      observedGeneration:
                        type: integer
                        description: The generation of the spec that the condition is about.
                      lastTransitionTime:
                        format: date-time
                        type: string
                        description: When the status last changed.
              default:
                observedGeneration: -1
                conditions: []
                userName: ""
                appliedRules: []
                appliedLimits: []
