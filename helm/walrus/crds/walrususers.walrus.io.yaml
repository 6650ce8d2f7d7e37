# Made by `npm run crds` from crds/userSchema.ts.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: walrususers.walrus.io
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
                - rule: has(self.userName) == has(oldSelf.userName) && (!has(self.userName) || self.userName == oldSelf.userName)
                  message: "userName cannot be changed: create another WalrusUser"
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
                  description: The WalrusCluster of the user, in the same namespace.
                userName:
                  type: string
                  maxLength: 249
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[^,*\s\x00-\x1f\x7f]([^,\x00-\x1f\x7f]*[^,\s\x00-\x1f\x7f])?$')
                      message: "must be the name of a user: no commas, no control characters, no space at its ends, no * at first"
                  description: "The name of the user, if it cannot be that of the WalrusUser. Default: the name of the WalrusUser."
                password:
                  type: object
                  description: "Where the password is. Default: the operator makes one, in the Secret that status.secretName names."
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
                rules:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: What the user may do. The operator leaves alone the rules that were never named here.
                  items:
                    x-kubernetes-validations:
                      - rule: has(self.name) == (self.resource != 'Cluster')
                        message: a topic or a group needs a name, and the cluster has none
                      - rule: self.resource == 'Cluster' || !self.operations.exists(each, each == 'Operate')
                        message: only the cluster is operated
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
                          - Cluster
                        description: What the rule is about.
                      name:
                        type: string
                        minLength: 1
                        maxLength: 249
                        description: "The name of the topic or group: orders, orders-* for all names that begin so, or * for all. The cluster
                          has none."
                      operations:
                        type: array
                        maxItems: 8
                        x-kubernetes-list-type: atomic
                        description: "What the user may do, or not: see docs/security.md."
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
                      effect:
                        type: string
                        enum:
                          - Allow
                          - Deny
                        default: Allow
                        description: A rule that denies wins over all rules that allow.
                limits:
                  type: object
                  description: How much of each node the user may take. A limit that is removed from here goes back to that of all users.
                  properties:
                    produceBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: The maximum number of bytes per second that the user may send to each node. From 64KiB to 1024GiB, or
                        unlimited.
                      x-kubernetes-validations:
                        - rule: "self == 'unlimited' || (self.matches('^[0-9]+(GiB|MiB|KiB|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0,
                            'GiB': 1073741824.0, 'MiB': 1048576.0, 'KiB': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 1099511627776.0))"
                          message: must be a size in 64KiB..1024GiB (units KiB, MiB, GiB), or unlimited
                    consumeBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: The maximum number of bytes per second that the user may receive from each node. From 64KiB to 1024GiB, or
                        unlimited.
                      x-kubernetes-validations:
                        - rule: "self == 'unlimited' || (self.matches('^[0-9]+(GiB|MiB|KiB|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0,
                            'GiB': 1073741824.0, 'MiB': 1048576.0, 'KiB': 1024.0, 'B':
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
                  description: "What happens to the user when the WalrusUser is deleted. Delete: the operator deletes the user with all
                    its rules and limits. Retain: they stay."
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
                  description: The generation of the spec that the operator last looked at.
                userName:
                  maxLength: 253
                  type: string
                  description: The name of the user.
                secretName:
                  maxLength: 253
                  type: string
                  description: The Secret with the name and the password of the user, the address of the cluster and, with TLS, its
                    authority.
                passwordVersion:
                  maxLength: 128
                  type: string
                  description: The version of the Secret of which the user has the password.
                appliedRules:
                  type: array
                  maxItems: 1024
                  x-kubernetes-list-type: atomic
                  description: The rules that the operator has made. It removes them when they are removed from the spec.
                  items:
                    maxLength: 512
                    type: string
                appliedLimits:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  description: The limits that the operator has set. It resets them when they are removed from the spec.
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
                        description: "The type of the condition: see docs/kubernetes-reference.md."
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: "Whether the condition holds. Unknown: the nodes cannot be asked."
                      reason:
                        maxLength: 64
                        type: string
                        description: The reason in one word, for programs.
                      message:
                        maxLength: 1024
                        type: string
                        description: The reason in a sentence, for people.
                      observedGeneration:
                        type: integer
                        description: The generation of the spec that the condition is about.
                      lastTransitionTime:
                        format: date-time
                        type: string
                        description: When the status last changed.
