---
# Made by `npm run crds` from operator/api/schemas/schema.ts.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: walrusclusters.walrus.io
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: walrus.io
  names:
    kind: WalrusCluster
    listKind: WalrusClusterList
    plural: walrusclusters
    singular: walruscluster
    shortNames:
      - wc
  scope: Namespaced
  versions:
    - name: v1alpha1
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
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Nodes
          type: integer
          jsonPath: .status.readyReplicas
        - name: Wanted
          type: integer
          jsonPath: .spec.replicas
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Leader
          type: string
          jsonPath: .status.leader
          priority: 1
        - name: Operation
          type: string
          jsonPath: .status.operation.step
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Why
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
      schema:
        openAPIV3Schema:
          description: A cluster of Walrus, a distributed message streaming platform (walrus.io/v1alpha1).
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: metadata.name must be lower-case letters, digits and hyphens, and begin with a letter, because Services are
                named after it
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
                  maxLength: 40
            spec:
              x-kubernetes-validations:
                - rule: self.replicas != 2
                  message: "replicas must be 1, or 3 and more: with two nodes, losing either would stop the cluster"
                - rule: "!has(self.metadataVoters) || self.metadataVoters <= self.replicas"
                  message: metadataVoters cannot be higher than replicas
                - rule: "!has(self.placement) || !has(self.placement.nodesPerHost) || self.placement.nodesPerHost == 1 || self.replicas >
                    2 * self.placement.nodesPerHost"
                  message: replicas counts all nodes, and must be more than twice placement.nodesPerHost, so that they need three hosts.
                    For fewer hosts, use placement.allowSharedHosts instead
                - rule: "!has(self.grants) || size(self.grants) == 0 || !has(self.security) || !has(self.security.accessControl) ||
                    self.security.accessControl == 'Enforced'"
                  message: "grants need security.accessControl: Enforced, which keeps the namespaces apart"
                - rule: "!has(self.config) || !has(self.config.schemaRegistry) || !self.config.schemaRegistry || !has(self.listeners) ||
                    !has(self.listeners.external) || self.listeners.external.all(each, each.port != 8081)"
                  message: no listener can have the port 8081 while config.schemaRegistry is on
                - rule: "!(has(self.listeners) && has(self.listeners.external) && self.listeners.external.exists(it, has(it.security) &&
                    (has(it.security.tls) && it.security.tls != 'Disabled'))) || !has(self.security) ||
                    (has(self.security.tls) && has(self.security.tls.clients) ? self.security.tls.clients != 'Disabled'
                    : (!has(self.security.accessControl) || self.security.accessControl != 'Disabled'))"
                  message: "a listener with tls needs security.tls.clients: Optional or Required"
                - rule: "!(has(self.listeners) && has(self.listeners.external) && self.listeners.external.exists(it, has(it.security) &&
                    (has(it.security.clientCertificates) && it.security.clientCertificates != 'Disabled') &&
                    !has(it.security.clientCaSecretName))) || (has(self.security) && ((has(self.security.tls) &&
                    has(self.security.tls.clientCaSecretName)) || (has(self.security.tls) &&
                    has(self.security.tls.clientCertificates) && self.security.tls.clientCertificates)))"
                  message: a listener with clientCertificates needs its own clientCaSecretName, or clientCertificates or
                    clientCaSecretName in security.tls
                - rule: "!(has(self.listeners) && has(self.listeners.external) && self.listeners.external.exists(it, has(it.security) &&
                    has(it.security.principalMappingRules) && !has(it.security.clientCaSecretName))) ||
                    (has(self.security) && (has(self.security.tls) && has(self.security.tls.clientCaSecretName)))"
                  message: a listener with principalMappingRules needs clientCaSecretName, its own or in security.tls
                - rule: "!(has(self.listeners) && has(self.listeners.external) && self.listeners.external.exists(it, has(it.security) &&
                    has(it.security.authentication) && has(it.security.authentication.mechanisms) && 'OAUTHBEARER' in
                    it.security.authentication.mechanisms)) || (has(self.security) &&
                    (has(self.security.serviceAccountTokens) || (has(self.security.oidcIssuers) &&
                    size(self.security.oidcIssuers) > 0)))"
                  message: a listener with OAUTHBEARER needs security.oidcIssuers or security.serviceAccountTokens
                - rule: (has(self.config) && has(self.config.maxSegmentEntries)) == (has(oldSelf.config) &&
                    has(oldSelf.config.maxSegmentEntries)) && (!(has(self.config) && has(self.config.maxSegmentEntries))
                    || self.config.maxSegmentEntries == oldSelf.config.maxSegmentEntries)
                  message: maxSegmentEntries cannot be changed after the cluster is created
                - rule: (has(self.config) && has(self.config.maxSegmentBytes)) == (has(oldSelf.config) &&
                    has(oldSelf.config.maxSegmentBytes)) && (!(has(self.config) && has(self.config.maxSegmentBytes)) ||
                    self.config.maxSegmentBytes == oldSelf.config.maxSegmentBytes)
                  message: maxSegmentBytes cannot be changed after the cluster is created
                - rule: (has(self.config) && has(self.config.maxSegmentAge)) == (has(oldSelf.config) && has(oldSelf.config.maxSegmentAge))
                    && (!(has(self.config) && has(self.config.maxSegmentAge)) || self.config.maxSegmentAge ==
                    oldSelf.config.maxSegmentAge)
                  message: maxSegmentAge cannot be changed after the cluster is created
                - rule: "!has(self.restore) || has(self.objectStore)"
                  message: restore needs objectStore, for the endpoint and the credentials
                - rule: "!has(self.objectStore) || has(self.objectStore.location) || has(self.restore)"
                  message: objectStore needs a location, unless it is only for a restore
              type: object
              properties:
                replicas:
                  minimum: 1
                  maximum: 99
                  default: 3
                  type: integer
                  description: "The number of nodes: 1, or 3 and more. Two are not allowed, because losing either would stop the cluster."
                version:
                  type: string
                  maxLength: 128
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[A-Za-z0-9_][A-Za-z0-9_.-]*$')
                      message: "must be an image tag: letters, digits and _ . -"
                  description: "The version of Walrus. It is the tag of the image, unless `image` is set. Default: the operator's own
                    version and, without `image`, the operator's own image."
                image:
                  type: string
                  maxLength: 512
                  x-kubernetes-validations:
                    - rule: self.matches(r'^(([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:]+\])(:[0-9]+)?/)?[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)*(:[A-Za-z0-9_][-A-Za-z0-9_.]{0,127})?(@[a-z0-9]+([-+._][a-z0-9]+)*:[0-9a-fA-F]{32,})?$')
                      message: must be an image name, [HOST[:PORT]/]PATH[:TAG][@DIGEST], with a lower-case path
                  description: The full name of the image, instead of the one that `version` selects.
                imagePullPolicy:
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  description: When the image is pulled.
                imagePullSecrets:
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  description: The Secrets with the credentials for pulling the image.
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: "must be an object name: lower-case letters, digits, hyphens and dots"
                        description: The name of a Secret in the namespace of the cluster.
                metadataVoters:
                  type: integer
                  enum:
                    - 1
                    - 3
                    - 5
                    - 7
                  description: "How many nodes vote on the metadata. Three voters tolerate the loss of one, five of two, and seven of
                    three. Default: the cluster keeps its number, but at least 3. A new cluster has 5, or 3 if only that
                    survives the loss of a zone. Fewer vote while there are fewer nodes. A change restarts no pod."
                storage:
                  x-kubernetes-validations:
                    - rule: "!isQuantity(self.size) || !quantity(self.size).isLessThan(quantity('256Mi'))"
                      message: size must be at least 256Mi
                  type: object
                  default:
                    size: 10Gi
                  description: The nodes' volumes.
                  properties:
                    storageClassName:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: "must be an object name: lower-case letters, digits, hyphens and dots"
                      description: "The StorageClass of the nodes' volumes. Local NVMe is best. Default: the default class of Kubernetes. A
                        change applies to new volumes, and to the others with replaceVolumes."
                    size:
                      type: string
                      maxLength: 32
                      default: 10Gi
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$')
                          message: must be a Kubernetes quantity, such as 10Gi, 500m or 2
                      description: The size of each node's volume. A larger size also applies to existing volumes if their StorageClass has
                        allowVolumeExpansion. A smaller size takes a move (the annotation `walrus.io/move`).
                    retention:
                      type: object
                      description: What happens to the volume claims.
                      properties:
                        onDelete:
                          type: string
                          enum:
                            - Retain
                            - Delete
                          default: Retain
                          description: Retain keeps the volume claims when the WalrusCluster is deleted, and the volumes when their claims or the
                            namespace are. With Delete, the claims go with the cluster, and also when you delete only
                            its StatefulSet by hand, unless you use --cascade=orphan.
                    claimTemplate:
                      type: object
                      description: Metadata of new volume claims. Existing claims keep theirs.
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
                    locality:
                      type: string
                      enum:
                        - Local
                        - Network
                      description: "Overrides status.nodes[].volume. Local also lets the operator replace a disk whose host is gone, whatever
                        label the volume names it by. Default: decided from each volume's node affinity and driver."
                    onLostDisk:
                      type: string
                      enum:
                        - Automatic
                        - Manual
                      description: "What to do when a local disk is lost with its host, or a volume comes back empty. Automatic: replace the
                        disk after `lostDiskHold`, or ten minutes later if other nodes are down or lack replicas, unless
                        a replicated topic would lose records. Topics with one replica do not delay it. Manual: wait for
                        confirmation; the Degraded condition gives the command. Default: Automatic."
                    lostDiskHold:
                      type: string
                      maxLength: 16
                      description: "How long a deleted host or a missing disk may take to return before the operator replaces the disk.
                        Default: 5m. From 10s to 1d."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            10000.0 && v <= 86400000.0)"
                          message: must be a time in 10s..1d (units ms, s, m, h, d)
                    replaceVolumes:
                      type: boolean
                      description: "Lets the operator replace volumes that have the wrong StorageClass or cannot be expanded, one node at a
                        time. Default: false; the ConfigurationValid condition lists such volumes."
                objectStore:
                  x-kubernetes-validations:
                    - rule: has(self.secretName) != has(self.workloadIdentity)
                      message: set either secretName or workloadIdentity
                    - rule: "!has(self.egress) || size(self.egress) > 0"
                      message: egress must list the store
                  type: object
                  description: "The bucket: see docs/tiered-storage.md."
                  properties:
                    location:
                      type: string
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(s3://[-A-Za-z0-9_.]+(/[-A-Za-z0-9_.=/]*)?|az://[a-z0-9]{3,24}/[a-z0-9][-a-z0-9]{1,61}[a-z0-9](/([-A-Za-z0-9_.=]*[-A-Za-z0-9_=])?)*)$')
                          message: must be s3://BUCKET or az://ACCOUNT/CONTAINER, with an optional /PREFIX of letters, digits and - _ . = /
                        - rule: "!self.matches(r'^az://[^/]+/[^/]*--')"
                          message: must be az://ACCOUNT/CONTAINER, without two hyphens in a row in CONTAINER
                      description: "Where segments and backups go: s3://BUCKET/PREFIX or az://ACCOUNT/CONTAINER/PREFIX. Omit it to rehearse a
                        restore without uploads."
                    endpoint:
                      type: string
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://([-A-Za-z0-9_.]+|\[[0-9a-fA-F:]+\])(:[1-9][0-9]{0,4})?(/[-A-Za-z0-9_.~/]*)?$')
                          message: must be a URL, such as https://s3.example.com:9000
                      description: "The URL of an S3-compatible store, or an Azure account's blob endpoint. Default: Amazon S3, or Azure's
                        public cloud."
                    region:
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[-A-Za-z0-9_]+$')
                          message: must be a region, such as eu-west-1
                      description: "The bucket's region. Default: the one that the platform injects, or us-east-1."
                    addressing:
                      type: string
                      enum:
                        - auto
                        - path
                        - virtual
                      description: "Whether URLs have the bucket in their path or in their host. Default: auto, the path if an endpoint is
                        set."
                    secretName:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: "must be an object name: lower-case letters, digits, hyphens and dots"
                      description: A Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, AWS_SESSION_TOKEN; for Azure, with
                        AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. New keys in it need no restart.
                    workloadIdentity:
                      x-kubernetes-validations:
                        - rule: "!has(self.audience) || has(self.roleArn) || has(self.clientId)"
                          message: audience needs roleArn or clientId
                        - rule: has(self.clientId) == has(self.tenantId)
                          message: set both clientId and tenantId
                        - rule: "!has(self.roleArn) || !has(self.clientId)"
                          message: set either roleArn or clientId
                      type: object
                      description: Authenticate as the pods' ServiceAccount instead of with keys. The role of the host is never used.
                      properties:
                        serviceAccountName:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: "must be an object name: lower-case letters, digits, hyphens and dots"
                          description: "Your own ServiceAccount for the pods, such as one that is annotated with a role. Default: the operator's
                            NAME-node."
                        roleArn:
                          minLength: 1
                          maxLength: 2048
                          type: string
                          description: The role to assume with a token of the ServiceAccount. Omit it if the platform injects the credentials, as
                            EKS does.
                        clientId:
                          type: string
                          maxLength: 36
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                              message: must be a GUID
                          description: "On Azure, instead of roleArn: the client id of the identity whose federated credential names the
                            ServiceAccount."
                        tenantId:
                          type: string
                          maxLength: 36
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                              message: must be a GUID
                          description: The Entra ID tenant of clientId.
                        audience:
                          minLength: 1
                          maxLength: 253
                          type: string
                          description: "The audience of that token. Default: sts.amazonaws.com, or with clientId, api://AzureADTokenExchange."
                        stsEndpoint:
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches(r'^https?://([-A-Za-z0-9_.]+|\[[0-9a-fA-F:]+\])(:[1-9][0-9]{0,4})?(/[-A-Za-z0-9_.~/]*)?$')
                              message: must be a URL, such as https://s3.example.com:9000
                          description: "The URL of the token service. Default: Amazon's, or with clientId, Entra ID's."
                    caSecretName:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: "must be an object name: lower-case letters, digits, hyphens and dots"
                      description: A Secret whose ca.crt has the private CA of the endpoint.
                    egress:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: "With networkPolicy, the nodes may connect only to each other, to DNS, to what authentication needs and to
                        these destinations: the store, and any token service or schema registry. Default: the policy has
                        no egress rules."
                      items:
                        x-kubernetes-validations:
                          - rule: has(self.cidr) != has(self.namespaceName)
                            message: set either cidr or namespaceName
                        type: object
                        properties:
                          cidr:
                            type: string
                            maxLength: 43
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)/[0-9]{1,3}$')
                                message: must be a CIDR range, such as 192.0.2.0/24
                            description: A range of addresses.
                          namespaceName:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                message: "must be a namespace name: lower-case letters, digits and hyphens"
                            description: The pods of this namespace.
                          port:
                            minimum: 1
                            maximum: 65535
                            type: integer
                            description: "The TCP port; behind a Service, its targetPort. Default: the port of the endpoint."
                    egressOnlyListed:
                      type: boolean
                      description: "Adds no egress rules for OIDC issuers, the API server and EKS Pod Identity, so that you can list narrower
                        ones. Default: false."
                    cacheBytes:
                      type: string
                      maxLength: 16
                      description: "The memory per node for downloads. It is lowered to fit the memory limit. From 1MiB to 16GiB. Default:
                        128MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1048576.0 && v <= 17179869184.0)"
                          message: must be a size in 1MiB..16GiB (units KiB, MiB, GiB)
                    backupInterval:
                      type: string
                      maxLength: 16
                      description: "The pause between two backups of the metadata. From 1s to 1d. Default: 5m."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            1000.0 && v <= 86400000.0)"
                          message: must be a time in 1s..1d (units ms, s, m, h, d)
                    backupCutInterval:
                      type: string
                      maxLength: 16
                      description: "The pause between two restorable points in time. 0s turns cuts off. From 0 to 1d. Default: 5s."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0
                            && v <= 86400000.0)"
                          message: must be a time in 0..1d (units ms, s, m, h, d)
                    backupRetention:
                      type: string
                      maxLength: 16
                      description: "How long a backup can be restored, and deleted records stay in the store. From 1s to 365d. Default: 1d."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            1000.0 && v <= 31536000000.0)"
                          message: must be a time in 1s..365d (units ms, s, m, h, d)
                    backupCheckRequestsPerDay:
                      minimum: 1000
                      maximum: 1000000000
                      type: integer
                      description: "The requests per day with which the cluster checks that the backup's objects exist. From 1000 to
                        1000000000. Default: 250000."
                    ignoreBackupsOf:
                      type: string
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(all|[0-9a-f]{32}(, *[0-9a-f]{32})*)$')
                          message: must be cluster ids with commas between them, or all
                      description: Lets a new cluster start although the object store has backups of these clusters, which it may be meant to
                        continue. Ids are safe to keep; `all` turns the check off.
                    adoptRestoredObjects:
                      type: boolean
                      description: "Lets a restored cluster delete the original's objects in its own store as their records expire, unless the
                        original has run since the restore. All nodes must have it. Prefer `walrus cluster adopt`, which
                        names the original. Default: false."
                restore:
                  x-kubernetes-validations:
                    - rule: "!has(self.time) || !has(self.backup)"
                      message: set either time or backup
                  type: object
                  description: "The backup to begin with: see docs/backup.md."
                  required:
                    - from
                  properties:
                    from:
                      type: string
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(s3://[-A-Za-z0-9_.]+(/[-A-Za-z0-9_.=/]*)?|az://[a-z0-9]{3,24}/[a-z0-9][-a-z0-9]{1,61}[a-z0-9](/([-A-Za-z0-9_.=]*[-A-Za-z0-9_=])?)*)$')
                          message: must be s3://BUCKET or az://ACCOUNT/CONTAINER, with an optional /PREFIX of letters, digits and - _ . = /
                        - rule: "!self.matches(r'^az://[^/]+/[^/]*--')"
                          message: must be az://ACCOUNT/CONTAINER, without two hyphens in a row in CONTAINER
                      description: The original's objectStore.location. It is reached with this cluster's objectStore.
                    clusterId:
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[0-9a-f]{32}$')
                          message: "must be a cluster id: 32 hex digits"
                      description: The original's status.clusterId, if the location has backups of several clusters.
                    time:
                      maxLength: 40
                      format: date-time
                      type: string
                      description: "Restores the newest backup up to this time, such as 2026-03-01T12:00:00Z. Default: the newest of all."
                    backup:
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[0-9]+-[0-9]+([.][0-9]+)?$')
                          message: must be the name of a backup
                      description: Restores the backup with this name, instead of a time.
                    holdRetention:
                      type: boolean
                      description: "Suspends the retention of the restored topics until `walrus topic release-retention`. Default: false."
                    offsetGap:
                      format: int64
                      minimum: 1
                      maximum: 10000000000000
                      type: integer
                      description: How many offsets each partition skips. Choose more than any partition can have lost, or offsets are reused.
                        The default, 10^13, stalls Spark with `maxOffsetsPerTrigger`.
                listeners:
                  x-kubernetes-validations:
                    - rule: "!has(self.external) || self.external.all(one, self.external.exists_one(other, other.port == one.port))"
                      message: each listener needs a port of its own
                  type: object
                  description: How clients reach the nodes.
                  properties:
                    client:
                      x-kubernetes-validations:
                        - rule: self.serviceType != 'ClusterIP' || !has(self.nodePort)
                          message: nodePort needs the serviceType NodePort or LoadBalancer
                        - rule: self.serviceType == 'LoadBalancer' || !has(self.loadBalancerSourceRanges)
                          message: loadBalancerSourceRanges needs the serviceType LoadBalancer
                        - rule: self.serviceType == 'LoadBalancer' || !has(self.loadBalancerClass)
                          message: loadBalancerClass needs the serviceType LoadBalancer
                      type: object
                      description: The Service of the client port.
                      properties:
                        serviceType:
                          type: string
                          enum:
                            - ClusterIP
                            - NodePort
                            - LoadBalancer
                          default: ClusterIP
                          description: The type of the Service.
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
                          description: Annotations of the Service, for example to configure your cloud's load balancer.
                        nodePort:
                          minimum: 1
                          maximum: 65535
                          type: integer
                          description: "The NodePort of the Service. Default: Kubernetes chooses one."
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
                          description: Further labels of the Services. The operator's own win.
                        loadBalancerClass:
                          minLength: 1
                          maxLength: 317
                          type: string
                          description: The implementation of the load balancers, such as service.k8s.aws/nlb. Only for LoadBalancer. Kubernetes
                            cannot change it, so delete the Services after a change.
                        loadBalancerSourceRanges:
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          description: "The client addresses that the load balancers accept. Only for LoadBalancer. Default: all."
                          items:
                            type: string
                            maxLength: 43
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)/[0-9]{1,3}$')
                                message: must be a CIDR range, such as 192.0.2.0/24
                    external:
                      type: array
                      maxItems: 4
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      description: Listeners for clients outside Kubernetes. Each node gets its own Service and advertises its address. By
                        default, TLS and ACLs apply as on the client port. Adding a listener restarts the nodes; an
                        address change does not.
                      items:
                        x-kubernetes-validations:
                          - rule: self.type != 'ClusterIP' || !has(self.externalTrafficPolicy)
                            message: externalTrafficPolicy needs the type NodePort or LoadBalancer
                          - rule: self.type != 'ClusterIP' || !(has(self.bootstrapNodePort) || has(self.firstNodePort))
                            message: bootstrapNodePort and firstNodePort need the type NodePort or LoadBalancer
                          - rule: self.type == 'LoadBalancer' || !has(self.loadBalancerSourceRanges)
                            message: loadBalancerSourceRanges needs the type LoadBalancer
                          - rule: self.type == 'LoadBalancer' || !has(self.loadBalancerClass)
                            message: loadBalancerClass needs the type LoadBalancer
                          - rule: self.type != 'NodePort' || !has(self.advertisedPort)
                            message: advertisedPort needs the type ClusterIP or LoadBalancer
                          - rule: self.name != 'admin' && self.name != 'nodes'
                            message: "name cannot be admin or nodes: other Services of the cluster have these names"
                          - rule: self.port != 9091 && self.port != 6001 && self.port != 9191
                            message: "port cannot be 9091, 6001, 9191: nodes use these already"
                          - rule: self.type == 'NodePort' || !has(self.advertisedHostTemplate) || self.advertisedHostTemplate.contains('{nodeId}')
                            message: advertisedHostTemplate needs {nodeId}, because all nodes have the same port
                        type: object
                        required:
                          - name
                          - type
                        properties:
                          name:
                            type: string
                            maxLength: 15
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]+$')
                                message: must be lower-case letters and digits
                            description: The name of the listener. Its Services are named CLUSTER-NAME and, for each node, CLUSTER-NAME-NODE.
                          type:
                            type: string
                            enum:
                              - ClusterIP
                              - NodePort
                              - LoadBalancer
                            description: The Service type. NodePort advertises the host of each node. LoadBalancer creates a load balancer per node.
                              ClusterIP is for your own gateway in front of the Services, with advertisedHostTemplate.
                          port:
                            minimum: 1024
                            maximum: 65535
                            default: 9094
                            type: integer
                            description: The port of the nodes and their Services. Changing it restarts the nodes.
                          advertisedPort:
                            minimum: 1
                            maximum: 65535
                            type: integer
                            description: The port that clients connect to, such as 443. The Services have it instead of `port`. Not for NodePort.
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
                            description: Service annotations. In values, {nodeId} expands to the node id, or to bootstrap for the bootstrap Service.
                          advertisedHostTemplate:
                            type: string
                            maxLength: 200
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([a-z0-9][-a-z0-9]*)?(\{nodeId\})?([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)+$')
                                message: must be a host name, such as node-{nodeId}.example.com, with {nodeId} before the first dot
                            description: "The advertised host of each node, such as node-{nodeId}.example.com. You manage the DNS records. Default:
                              the address of the host or load balancer."
                          bootstrapNodePort:
                            minimum: 1
                            maximum: 65535
                            type: integer
                            description: "The NodePort of the bootstrap Service. Default: Kubernetes chooses one."
                          firstNodePort:
                            minimum: 1
                            maximum: 65535
                            type: integer
                            description: "The NodePort of node 1. Node 2 gets the next port, and so on: leave a gap for future nodes. Default:
                              Kubernetes chooses them."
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
                            description: Further labels of the Services. The operator's own win.
                          loadBalancerClass:
                            minLength: 1
                            maxLength: 317
                            type: string
                            description: The implementation of the load balancers, such as service.k8s.aws/nlb. Only for LoadBalancer. Kubernetes
                              cannot change it, so delete the Services after a change.
                          loadBalancerSourceRanges:
                            type: array
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            description: "The client addresses that the load balancers accept. Only for LoadBalancer. Default: all."
                            items:
                              type: string
                              maxLength: 43
                              x-kubernetes-validations:
                                - rule: self.matches(r'^([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)/[0-9]{1,3}$')
                                  message: must be a CIDR range, such as 192.0.2.0/24
                          externalTrafficPolicy:
                            type: string
                            enum:
                              - Cluster
                              - Local
                            description: "Local preserves the clients' addresses, which host ACLs need. Not for ClusterIP. Default: Cluster."
                          security:
                            x-kubernetes-validations:
                              - rule: "!(has(self.clientCertificates) && self.clientCertificates != 'Disabled') || (has(self.tls) && self.tls in
                                  ['Required', self.clientCertificates])"
                                message: "clientCertificates needs tls, and if Required, tls: Required"
                              - rule: "!has(self.clientCaSecretName) || (has(self.clientCertificates) && self.clientCertificates != 'Disabled')"
                                message: clientCaSecretName needs clientCertificates
                              - rule: "!has(self.authentication) || !has(self.authentication.mechanisms) || self.authentication.mechanisms.exists(each,
                                  each in ['SCRAM-SHA-256', 'SCRAM-SHA-512'] || (each == 'CERTIFICATE' ?
                                  (has(self.clientCertificates) && self.clientCertificates != 'Disabled') :
                                  ((has(self.tls) && self.tls != 'Disabled') || (has(self.authentication.allowPlaintext)
                                  && self.authentication.allowPlaintext))))"
                                message: "no mechanism is usable: PLAIN and OAUTHBEARER need tls or allowPlaintext, and CERTIFICATE needs
                                  clientCertificates"
                            type: object
                            description: What differs from spec.security on this listener.
                            properties:
                              tls:
                                type: string
                                enum:
                                  - Disabled
                                  - Optional
                                  - Required
                                description: TLS on this listener.
                              clientCertificates:
                                type: string
                                enum:
                                  - Disabled
                                  - Optional
                                  - Required
                                description: Whether clients show a certificate (mTLS).
                              clientCaSecretName:
                                type: string
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: "must be an object name: lower-case letters, digits, hyphens and dots"
                                description: A Secret whose ca.crt has the CAs for this listener's client certificates, instead of the cluster's. Unless
                                  the listener has principalMappingRules, its users' names begin with
                                  certificate-LISTENER:.
                              principalMappingRules:
                                type: string
                                maxLength: 2048
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^\s*((DEFAULT|CN|URI|(RULE|URI):((\\.|[^\\/])*/){2}[LU]?)\s*(,\s*|$))+$')
                                    message: must be rules such as DEFAULT, URI or RULE:PATTERN/REPLACEMENT/, separated by commas
                                description: "How certificates of clientCaSecretName name users, like Kafka's ssl.principal.mapping.rules. These names
                                  have no certificate: prefix."
                              authentication:
                                x-kubernetes-validations:
                                  - rule: self.required || !has(self.mechanisms)
                                    message: "mechanisms needs required: true"
                                type: object
                                description: Replaces spec.security.authentication as a whole.
                                required:
                                  - required
                                properties:
                                  required:
                                    type: boolean
                                    description: Rejects clients without a password, a token or a certificate.
                                  mechanisms:
                                    type: array
                                    maxItems: 5
                                    x-kubernetes-list-type: atomic
                                    description: "How clients may authenticate. Without CERTIFICATE, a client certificate is verified but names no user.
                                      Default: all."
                                    items:
                                      type: string
                                      enum:
                                        - SCRAM-SHA-256
                                        - SCRAM-SHA-512
                                        - PLAIN
                                        - OAUTHBEARER
                                        - CERTIFICATE
                                  allowPlaintext:
                                    type: boolean
                                    description: Accepts PLAIN and OAUTHBEARER without TLS, behind a service mesh or a load balancer that terminates it.
                config:
                  x-kubernetes-validations:
                    - rule: "!has(self.maxConnectionInFlightBytes) || double(self.maxConnectionInFlightBytes.find('^[0-9]+')) * {'': 1.0,
                        'TiB': 1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                        1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                        1.0}[self.maxConnectionInFlightBytes.find('[A-Za-z]*$')] >= (has(self.maxFrameBytes) ?
                        double(self.maxFrameBytes.find('^[0-9]+')) * {'': 1.0, 'TiB': 1099511627776.0, 'Ti':
                        1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB': 1048576.0, 'Mi': 1048576.0,
                        'KiB': 1024.0, 'Ki': 1024.0, 'B': 1.0}[self.maxFrameBytes.find('[A-Za-z]*$')] : 1048576.0)"
                      message: "maxConnectionInFlightBytes must be at least maxFrameBytes (default: 1MiB)"
                    - rule: "!has(self.maxNodeInFlightBytes) || double(self.maxNodeInFlightBytes.find('^[0-9]+')) * {'': 1.0, 'TiB':
                        1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                        1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                        1.0}[self.maxNodeInFlightBytes.find('[A-Za-z]*$')] >= (has(self.maxConnectionInFlightBytes) ?
                        double(self.maxConnectionInFlightBytes.find('^[0-9]+')) * {'': 1.0, 'TiB': 1099511627776.0,
                        'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB': 1048576.0, 'Mi':
                        1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                        1.0}[self.maxConnectionInFlightBytes.find('[A-Za-z]*$')] : ((has(self.maxFrameBytes) ?
                        double(self.maxFrameBytes.find('^[0-9]+')) * {'': 1.0, 'TiB': 1099511627776.0, 'Ti':
                        1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB': 1048576.0, 'Mi': 1048576.0,
                        'KiB': 1024.0, 'Ki': 1024.0, 'B': 1.0}[self.maxFrameBytes.find('[A-Za-z]*$')] : 1048576.0) >
                        8388608.0 ? (has(self.maxFrameBytes) ? double(self.maxFrameBytes.find('^[0-9]+')) * {'': 1.0,
                        'TiB': 1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                        1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                        1.0}[self.maxFrameBytes.find('[A-Za-z]*$')] : 1048576.0) : 8388608.0))"
                      message: "maxNodeInFlightBytes must be at least maxConnectionInFlightBytes (default: 8MiB)"
                    - rule: "!has(self.raftHeartbeatTicks) || self.raftHeartbeatTicks * 3 <= (has(self.raftElectionTicks) ?
                        self.raftElectionTicks : 6)"
                      message: "raftHeartbeatTicks must be at most a third of raftElectionTicks (default: 6)"
                  type: object
                  description: Node settings. A change triggers a rolling restart.
                  properties:
                    maxSegmentEntries:
                      minimum: 1
                      maximum: 1000000000
                      type: integer
                      description: "Records per segment. Read only when the cluster is created. From 1 to 1000000000. Default: 1000000."
                    maxSegmentBytes:
                      type: string
                      maxLength: 16
                      description: "Bytes per segment. Read only when the cluster is created. From 64KiB to 64GiB. Default: 1GiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 68719476736.0)"
                          message: must be a size in 64KiB..64GiB (units KiB, MiB, GiB)
                    maxSegmentAge:
                      type: string
                      maxLength: 16
                      description: "A segment that is not empty is sealed at this age. Read only when the cluster is created. From 1s to 365d.
                        Default: 1d."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            1000.0 && v <= 31536000000.0)"
                          message: must be a time in 1s..365d (units ms, s, m, h, d)
                    sessionTimeout:
                      type: string
                      maxLength: 16
                      description: "The time without a heartbeat after which a node is considered down. From 100ms to 1m. Default: 1s."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 100.0
                            && v <= 60000.0)"
                          message: must be a time in 100ms..1m (units ms, s, m, h, d)
                    requestTimeout:
                      type: string
                      maxLength: 16
                      description: "The request timeout. From 100ms to 10m. Default: 10s."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 100.0
                            && v <= 600000.0)"
                          message: must be a time in 100ms..10m (units ms, s, m, h, d)
                    maxFrameBytes:
                      type: string
                      maxLength: 16
                      description: "The largest request that a client may send. From 1KiB to 64MiB. Default: 1MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1024.0 && v <= 67108864.0)"
                          message: must be a size in 1KiB..64MiB (units KiB, MiB, GiB)
                    maxConnections:
                      minimum: 1
                      maximum: 1000000
                      type: integer
                      description: "The maximum number of client connections per node. From 1 to 1000000. Default: 10000."
                    maxConnectionInFlightBytes:
                      type: string
                      maxLength: 16
                      description: "The memory limit for requests and responses per connection. From 64KiB to 1GiB. Default: 8MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 1073741824.0)"
                          message: must be a size in 64KiB..1GiB (units KiB, MiB, GiB)
                    maxNodeInFlightBytes:
                      type: string
                      maxLength: 16
                      description: "The memory limit for requests and responses per node. If unset, a sixteenth of the pod's memory limit, up
                        to 256MiB, replaces the default. From 1MiB to 64GiB. Default: 64MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1048576.0 && v <= 68719476736.0)"
                          message: must be a size in 1MiB..64GiB (units KiB, MiB, GiB)
                    maxPeerQueueBytes:
                      type: string
                      maxLength: 16
                      description: "The size of the send queue to each peer. From 1MiB to 4GiB. Default: 64MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1048576.0 && v <= 4294967296.0)"
                          message: must be a size in 1MiB..4GiB (units KiB, MiB, GiB)
                    maxFetchBytes:
                      type: string
                      maxLength: 16
                      description: "The maximum size of a fetch response. A larger record is returned alone. From 64KiB to 256MiB. Default:
                        4MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 268435456.0)"
                          message: must be a size in 64KiB..256MiB (units KiB, MiB, GiB)
                    autoCreateTopics:
                      type: boolean
                      description: "Whether a Kafka client that requests a missing topic creates it. Default: false."
                    defaultPartitions:
                      minimum: 1
                      maximum: 10000
                      type: integer
                      description: "The partitions of a topic that a Kafka client creates without a count, as Kafka's num.partitions. Default:
                        1."
                    transactionMaxTimeout:
                      type: string
                      maxLength: 16
                      description: "The longest timeout that a transactional producer may ask for. From 1s to 7d. Default: 15m."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            1000.0 && v <= 604800000.0)"
                          message: must be a time in 1s..7d (units ms, s, m, h, d)
                    httpApi:
                      type: boolean
                      description: "Serve the HTTP API and the web console on the http port: see docs/console.md. Without access control,
                        whoever reaches that port can then read and change everything. Default: false."
                    httpAllowedHosts:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: Host names for the HTTP API and the console, such as that of an Ingress. The names of the admin Service are
                        always allowed.
                      items:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: must be a host name, such as walrus.example.com or *.example.com
                    httpTrustedProxies:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: IP addresses or CIDR ranges of proxies whose `X-Forwarded-Proto` and `X-Forwarded-For` headers are trusted,
                        such as an Ingress that terminates TLS (docs/authentication.md#behind-a-proxy).
                      items:
                        type: string
                        maxLength: 43
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)(/[0-9]{1,3})?$')
                            message: must be an IP address or a CIDR range
                    httpBasePath:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(/[A-Za-z0-9_-]+)*$')
                          message: must be a path like /walrus, or empty
                      description: Also serves the API and the console under this path, for a proxy that does not strip it.
                    schemaRegistry:
                      type: boolean
                      description: "Serve a schema registry on port 8081 of the client Service, with the client port's TLS, authentication and
                        NetworkPolicy, and add its URL to the users' Secrets: see docs/schemas.md. Default: false."
                    schemaRegistryUrl:
                      maxLength: 2048
                      pattern: ^https?://[-A-Za-z0-9._~:/%]+$
                      type: string
                      description: An outside schema registry, with which the console decodes records instead of the built-in one.
                    directWrites:
                      type: boolean
                      description: Whether a node may bypass a slow page cache for large appends.
                    scrubInterval:
                      type: string
                      maxLength: 16
                      description: "The interval between scrubs, which verify the replicas on a disk. From 1s to 365d. Default: 1d."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            1000.0 && v <= 31536000000.0)"
                          message: must be a time in 1s..365d (units ms, s, m, h, d)
                    scrubBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: "The scrub read rate. 0 disables scrubbing. From 0 to 1GiB. Default: 2MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0 && v <= 1073741824.0)"
                          message: must be a size in 0..1GiB (units KiB, MiB, GiB)
                    moveBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: "Caps the replicas that move to a node, per second. By default, they use the bandwidth that clients do not
                        need. From 64KiB to 100GiB. Default: 100GiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 107374182400.0)"
                          message: must be a size in 64KiB..100GiB (units KiB, MiB, GiB)
                    groupRetention:
                      type: string
                      maxLength: 16
                      description: "How long an idle consumer group keeps its committed offsets. 0s keeps them. From 0 to 3650d. Default: 0."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0
                            && v <= 315360000000.0)"
                          message: must be a time in 0..3650d (units ms, s, m, h, d)
                    topicMetricsMax:
                      minimum: 0
                      maximum: 10000
                      type: integer
                      description: "How many topics get metrics of their own. 0 disables them. From 0 to 10000. Default: 500."
                    groupMetricsMax:
                      minimum: 0
                      maximum: 10000
                      type: integer
                      description: "How many consumer groups get lag metrics, highest lag first. 0 disables them. From 0 to 10000. Default:
                        200."
                    logLevel:
                      type: string
                      enum:
                        - debug
                        - info
                        - warn
                        - error
                      description: The minimum log level.
                    auditFile:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^$]*$')
                          message: must be a text without $
                      description: "The audit log of authentications, denials and changes. Empty: the node log, with category `audit` and
                        level info."
                    schemaRegistryAuthFile:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^$]*$')
                          message: must be a text without $
                      description: A file with `USER:PASSWORD` for the schema registry, reread for each request.
                    logFile:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^$]*$')
                          message: must be a text without $
                      description: "The file to append the log to. Empty: standard error."
                    minReplicationFactor:
                      minimum: 1
                      maximum: 3
                      type: integer
                      description: "Rejects requests to create or alter a topic with a lower replication factor. Existing topics, and those
                        with the cluster's default factor, are not affected. Use the same value on all nodes. From 1 to
                        3. Default: 1."
                    balancing:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^$]*$')
                          message: must be a text without $
                      description: 'Moves partitions between nodes by their `load`, only by their `count`, or not at all: `"off"`, which needs
                        its quotes in YAML (docs/administration.md#partition-reassignment). Use the same value on all
                        nodes.'
                    redirectKafkaClients:
                      type: boolean
                      description: Sends Kafka clients to the new leader of a partition that has moved. If off, the former leader forwards
                        until they refresh their metadata. Use the same value on all nodes.
                    alwaysRotateLeaders:
                      type: boolean
                      description: Rotates segment leaders also in partitions that Kafka clients write most. By default, the advertised leader
                        leads those, which saves their batches a hop. Use the same value on all nodes.
                    raftTickInterval:
                      type: string
                      maxLength: 16
                      description: "The length of a Raft tick. Must be the same on all nodes. From 5ms to 1s. Default: 100ms."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 5.0
                            && v <= 1000.0)"
                          message: must be a time in 5ms..1s (units ms, s, m, h, d)
                    raftElectionTicks:
                      minimum: 4
                      maximum: 1000
                      type: integer
                      description: "The Raft election timeout in ticks, randomized up to twice this value. From 4 to 1000. Default: 6."
                    raftHeartbeatTicks:
                      minimum: 1
                      maximum: 100
                      type: integer
                      description: "Ticks between two heartbeats of the metadata leader. At most a third of `raftElectionTicks`; the default
                        is lowered to that. From 1 to 100. Default: 2."
                    upgradeHold:
                      type: string
                      maxLength: 16
                      description: "A rolling upgrade is finalized, which enables new features, once all nodes have run the new version for
                        this long. Until then, you can roll back. `walrus cluster upgrade --finalize` skips the wait.
                        From 0 to 365d. Default: 10m."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0
                            && v <= 31536000000.0)"
                          message: must be a time in 0..365d (units ms, s, m, h, d)
                    groupInitialRebalanceDelay:
                      type: string
                      maxLength: 16
                      description: "How long an empty classic group waits for more members before its first rebalance, like
                        `group.initial.rebalance.delay.ms` in Kafka. From 0 to 1m. Default: 1s."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0
                            && v <= 60000.0)"
                          message: must be a time in 0..1m (units ms, s, m, h, d)
                    groupMinSessionTimeout:
                      type: string
                      maxLength: 16
                      description: "The shortest session timeout that a Kafka client may request in a classic group, like
                        `group.min.session.timeout.ms` in Kafka. Use the same on all nodes. From 100ms to 30m. Default:
                        6s."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 100.0
                            && v <= 1800000.0)"
                          message: must be a time in 100ms..30m (units ms, s, m, h, d)
                    maxTimestampAhead:
                      type: string
                      maxLength: 16
                      description: "Rejects records whose timestamps are further ahead of the node's clock, in topics without
                        `message.timestamp.after.max.ms`. 0 is no limit; 1h, as in Kafka, is recommended. Use the same
                        on all nodes. From 0 to 3650d. Default: 0."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0
                            && v <= 315360000000.0)"
                          message: must be a time in 0..3650d (units ms, s, m, h, d)
                    diskLowBytes:
                      type: string
                      maxLength: 16
                      description: "Below this much free space, the disk is nearly full: new segments and leadership go to other nodes where
                        possible. 0: 10% of the disk, from 8MiB to 16GiB. From 0 to 1024GiB. Default: 0."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0 && v <= 1099511627776.0)"
                          message: must be a size in 0..1024GiB (units KiB, MiB, GiB)
                    diskReserveBytes:
                      type: string
                      maxLength: 16
                      description: "Below this much free space, the node rejects records with DISK_FULL until 1.5 times as much is free.
                        Reads, deletions and metadata still work. 0: 2% of the disk, from 4MiB to 1GiB. From 0 to
                        1024GiB. Default: 0."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0 && v <= 1099511627776.0)"
                          message: must be a size in 0..1024GiB (units KiB, MiB, GiB)
                    scrubPeriod:
                      type: string
                      maxLength: 16
                      description: "How often every replica should be verified. The scrub exceeds `scrubBytesPerSecond` as far as that takes,
                        and as far as clients leave the capacity. 0 keeps it at that rate, and is the default if the
                        rate is set. From 0 to 365d. Default: 7d."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0
                            && v <= 31536000000.0)"
                          message: must be a time in 0..365d (units ms, s, m, h, d)
                    balanceBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: "Caps the replicas that move to this node only to even out the disks. If `moveBytesPerSecond` is set, that
                        is the default and the maximum. From 64KiB to 100GiB. Default: 50MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 107374182400.0)"
                          message: must be a size in 64KiB..100GiB (units KiB, MiB, GiB)
                    compactionInterval:
                      type: string
                      maxLength: 16
                      description: "The pause between two searches for partitions to compact, like `log.cleaner.backoff.ms` in Kafka. From
                        100ms to 1d. Default: 5s."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 100.0
                            && v <= 86400000.0)"
                          message: must be a time in 100ms..1d (units ms, s, m, h, d)
                    compactionBytesPerSecond:
                      type: string
                      maxLength: 16
                      description: "Caps what compaction on this node reads. It writes less than that. From 64KiB to 100GiB. Default: 256MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 107374182400.0)"
                          message: must be a size in 64KiB..100GiB (units KiB, MiB, GiB)
                    compactionMemoryBytes:
                      type: string
                      maxLength: 16
                      description: "The most memory for the keys of one compaction pass. With more keys, a partition is read several times. It
                        is lowered to fit a memory limit. From 1KiB to 2GiB. Default: 128MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1024.0 && v <= 2147483648.0)"
                          message: must be a size in 1KiB..2GiB (units KiB, MiB, GiB)
                    ioThreads:
                      minimum: 0
                      maximum: 8
                      type: integer
                      description: "Threads for the sockets and TLS of clients, and of bulk data between nodes. With any, one more checks
                        compressed batches. On Linux, the default is 2 from four CPUs, 3 from eight, and at most one for
                        each 512MiB of a memory limit. It is 0 with fewer CPUs, or under 1GiB. From 0 to 8. Default: 0."
                placement:
                  type: object
                  default:
                    topologyKey: topology.kubernetes.io/zone
                    allowSharedHosts: false
                  description: Where the nodes run.
                  properties:
                    topologyKey:
                      type: string
                      maxLength: 317
                      default: topology.kubernetes.io/zone
                      x-kubernetes-validations:
                        - rule: self.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          message: must be a label key, such as name or example.com/name
                      description: The label of hosts (Kubernetes nodes) whose values are failure domains, such as zones. Pods and the
                        replicas of each segment are spread over them where capacity allows.
                    nodeSelector:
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
                      description: The pods run only on hosts (Kubernetes nodes) with these labels.
                    tolerations:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: The taints that the pods tolerate.
                      items:
                        type: object
                        properties:
                          key:
                            maxLength: 316
                            type: string
                            description: The key of the taint. Without a key, operator Exists matches every taint.
                          operator:
                            type: string
                            enum:
                              - Exists
                              - Equal
                            description: "Equal matches a taint with this value, Exists a taint with any value. Default: Equal."
                          value:
                            maxLength: 63
                            type: string
                            description: The value of the taint, for operator Equal.
                          effect:
                            type: string
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                            description: "The effect of the taint. Default: any effect."
                          tolerationSeconds:
                            minimum: 0
                            type: integer
                            description: "How long a pod stays on a host that gets a taint with effect NoExecute. Default: indefinitely."
                    affinity:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Additional pod affinity rules. Nodes of a cluster still never share a host unless nodesPerHost or
                        allowSharedHosts allows it.
                    nodesPerHost:
                      minimum: 1
                      maximum: 33
                      type: integer
                      description: The most nodes on one host. A node uses one to four cores, so set this to use large hosts, and set replicas
                        to this number times the number of hosts. The nodes of a host are restarted, drained and
                        replaced together. It takes precedence over allowSharedHosts.
                    allowSharedHosts:
                      default: false
                      type: boolean
                      description: Lets several nodes run on one host, as kind and minikube require. The pods are spread over hosts where
                        possible, and replicas and metadata voters are placed on different hosts. The cluster survives
                        the loss of a host if its pods run on at least three.
                resources:
                  x-kubernetes-validations:
                    - rule: "!has(self.requests) || !has(self.limits) || self.requests.all(name, !(name in self.limits) ||
                        [string(self.requests[name])].all(request, [string(self.limits[name])].all(limit,
                        !isQuantity(request) || !isQuantity(limit) ||
                        !quantity(request).isGreaterThan(quantity(limit)))))"
                      message: a request cannot be higher than its limit
                    - rule: "!has(self.limits) || !('memory' in self.limits) || !isQuantity(string(self.limits['memory'])) ||
                        !quantity(string(self.limits['memory'])).isLessThan(quantity('256Mi'))"
                      message: "limits.memory must be at least 256Mi: with less, a node can run out of memory"
                  type: object
                  description: The resources of each node.
                  properties:
                    requests:
                      type: object
                      maxProperties: 8
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        minimum: 0
                        maxLength: 32
                        pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                        x-kubernetes-validations:
                          - rule: isQuantity(string(self)) && string(self) >= '0'
                            message: must be a Kubernetes quantity, such as 10Gi, 500m or 2
                      description: "Resource requests per node. Defaults: cpu 250m and memory 256Mi, or the limit where that is lower."
                    limits:
                      type: object
                      maxProperties: 8
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        minimum: 0
                        maxLength: 32
                        pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                        x-kubernetes-validations:
                          - rule: isQuantity(string(self)) && string(self) >= '0'
                            message: must be a Kubernetes quantity, such as 10Gi, 500m or 2
                      description: Resource limits per node. The memory limit must be at least 256Mi. Its default is 1Gi, or the request where
                        that is higher. By default, there is no CPU limit.
                podTemplate:
                  x-kubernetes-validations:
                    - rule: "!has(self.volumeMounts) || self.volumeMounts.all(mount, has(self.volumes) && self.volumes.exists(volume,
                        volume.name == mount.name))"
                      message: each of volumeMounts must name one of volumes
                  type: object
                  description: Additions to the pods. A change triggers a rolling restart.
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
                      description: Labels of the pods. Those that Walrus sets take precedence.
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
                      description: Annotations of the pods. They can override the defaults that keep autoscalers from removing the hosts,
                        `cluster-autoscaler.kubernetes.io/safe-to-evict` and `karpenter.sh/do-not-disrupt`, but not
                        those for Prometheus.
                    securityContext:
                      type: object
                      description: "The user and groups of the nodes. With {}, the platform assigns them, as OpenShift does. Default: 10001,
                        or {} if Helm has installed the operator on OpenShift."
                      properties:
                        runAsUser:
                          minimum: 1
                          maximum: 2147483647
                          type: integer
                          description: The user id.
                        runAsGroup:
                          minimum: 0
                          maximum: 2147483647
                          type: integer
                          description: "The group id. Default: runAsUser."
                        fsGroup:
                          minimum: 0
                          maximum: 2147483647
                          type: integer
                          description: "The group of the volumes. Default: runAsGroup."
                        supplementalGroups:
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          description: More groups.
                          items:
                            minimum: 0
                            maximum: 2147483647
                            type: integer
                    env:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      description: More environment variables for the nodes.
                      items:
                        x-kubernetes-validations:
                          - rule: "!self.name.startsWith('WALRUS_') && !(self.name in ['POD_NAME', 'K8S_NODE_NAME'])"
                            message: "the operator sets WALRUS_*, POD_NAME and K8S_NODE_NAME: put node settings in spec.config"
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            minLength: 1
                            maxLength: 253
                            type: string
                            description: The name of the variable.
                          value:
                            maxLength: 8192
                            type: string
                            description: Its value.
                          valueFrom:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            description: Its source, as in a container.
                    volumes:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      description: More volumes, as in a pod.
                      items:
                        x-kubernetes-validations:
                          - rule: "!(self.name in ['data', 'tls', 'bundle', 'client-ca', 'access', 'issuers', 'store-keys', 'store-ca',
                              'store-identity'])"
                            message: "these volume names are reserved: data, tls, bundle, client-ca, access, issuers, store-keys, store-ca,
                              store-identity"
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        required:
                          - name
                        properties:
                          name:
                            minLength: 1
                            maxLength: 63
                            type: string
                            description: The name of the volume.
                    volumeMounts:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - mountPath
                      description: Where the nodes see those volumes.
                      items:
                        x-kubernetes-validations:
                          - rule: self.mountPath.matches('^(/[.]?[^/.][^/]*)+/?$') && !self.mountPath.matches('^/(var/lib|etc)/walrus(/|$)')
                            message: mountPath must be an absolute path outside /var/lib/walrus and /etc/walrus
                        type: object
                        required:
                          - name
                          - mountPath
                        properties:
                          name:
                            minLength: 1
                            maxLength: 63
                            type: string
                            description: The name of the volume.
                          mountPath:
                            minLength: 1
                            maxLength: 253
                            type: string
                            description: Where to mount it.
                          subPath:
                            maxLength: 253
                            type: string
                            description: A path in the volume.
                          readOnly:
                            type: boolean
                            description: Whether to mount it read-only.
                priorityClassName:
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: "must be an object name: lower-case letters, digits, hyphens and dots"
                  description: The PriorityClass of the pods.
                upgrade:
                  type: object
                  description: How a change is rolled out to the pods.
                  properties:
                    strategy:
                      type: string
                      enum:
                        - Rolling
                        - Paused
                      default: Rolling
                      description: "Rolling: a change restarts one pod at a time, when the nodes allow it. Paused: no pod gets the change
                        until you set Rolling again."
                    catchUpTimeout:
                      type: string
                      maxLength: 16
                      default: 10m
                      description: How long a restarted node may take to catch up before UpgradeBlocked reports it. From 10s to 1d.
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            10000.0 && v <= 86400000.0)"
                          message: must be a time in 10s..1d (units ms, s, m, h, d)
                drainTimeout:
                  type: string
                  maxLength: 16
                  default: 30s
                  description: How long a stopping node may take to hand over leadership. From 0 to 10m.
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                        3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 0.0 && v
                        <= 600000.0)"
                      message: must be a time in 0..10m (units ms, s, m, h, d)
                security:
                  x-kubernetes-validations:
                    - rule: "!has(self.tls) || !has(self.tls.clientCaSecretName) || (has(self.tls) && has(self.tls.clients) ? self.tls.clients
                        != 'Disabled' : (!has(self.accessControl) || self.accessControl != 'Disabled'))"
                      message: "clientCaSecretName needs TLS for clients: set clients to Optional or Required"
                    - rule: "!has(self.authentication) || !self.authentication.required || (!has(self.accessControl) || self.accessControl !=
                        'Disabled')"
                      message: required authentication needs accessControl Log or Enforced, which gives the operator its user
                    - rule: "!has(self.authentication) || !has(self.authentication.mechanisms) || 'SCRAM-SHA-256' in
                        self.authentication.mechanisms"
                      message: authentication.mechanisms needs SCRAM-SHA-256, which the operator uses
                  type: object
                  description: "TLS, authentication and ACLs. By default, all ports are closed: see docs/kubernetes-security.md."
                  properties:
                    tls:
                      x-kubernetes-validations:
                        - rule: "!has(self.secretName) || !has(self.issuerRef)"
                          message: secretName and issuerRef are mutually exclusive
                        - rule: "!has(self.clientCertificates) || !self.clientCertificates || !(has(self.secretName) || has(self.issuerRef))"
                          message: clientCertificates needs the operator's own CA, not secretName or issuerRef
                        - rule: "!has(self.clientCaSecretName) || !has(self.clientCertificates) || !self.clientCertificates"
                          message: clientCaSecretName and clientCertificates are mutually exclusive
                        - rule: "!has(self.principalMappingRules) || has(self.clientCaSecretName)"
                          message: principalMappingRules needs clientCaSecretName
                      type: object
                      description: TLS settings. A running cluster rolls from Disabled through Optional to Required, so nodes stay connected.
                      properties:
                        clients:
                          type: string
                          enum:
                            - Disabled
                            - Optional
                            - Required
                          description: "TLS on the client port. Optional accepts both TLS and plaintext. Required rejects plaintext. Default:
                            Required, but Disabled with accessControl: Disabled."
                        nodes:
                          type: string
                          enum:
                            - Disabled
                            - Optional
                            - Required
                          description: "mTLS between nodes. Only Required keeps peers without a certificate out. Default: Required."
                        http:
                          type: string
                          enum:
                            - Disabled
                            - Optional
                            - Required
                          description: "The port for health checks, metrics and the admin API. Optional: HTTP and HTTPS. Required: HTTPS only.
                            Default: Optional."
                        secretName:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: "must be an object name: lower-case letters, digits, hyphens and dots"
                          description: "Your own Secret with tls.crt, tls.key and ca.crt, which you renew. Default: the operator issues and renews
                            certificates."
                        issuerRef:
                          type: object
                          description: The cert-manager issuer that signs the certificates.
                          required:
                            - name
                          properties:
                            name:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: "must be an object name: lower-case letters, digits, hyphens and dots"
                              description: The name of the issuer.
                            kind:
                              maxLength: 63
                              default: Issuer
                              type: string
                              description: "Its kind: Issuer, in the namespace of the cluster, or ClusterIssuer."
                            group:
                              maxLength: 253
                              default: cert-manager.io
                              type: string
                              description: The API group of its kind.
                        dnsNames:
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          description: More host names or IPv4 addresses for the certificates, such as that of a load balancer. Not for
                            secretName.
                          items:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                message: must be a host name, such as walrus.example.com or *.example.com
                        clientCertificates:
                          type: boolean
                          description: Lets clients authenticate with the certificate of a WalrusUser (mTLS). Not for secretName or issuerRef.
                        clientCaSecretName:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: "must be an object name: lower-case letters, digits, hyphens and dots"
                          description: A Secret whose ca.crt has your own CAs for client certificates (mTLS). They admit no peers. The common name
                            shop is the user certificate:shop.
                        principalMappingRules:
                          type: string
                          maxLength: 2048
                          x-kubernetes-validations:
                            - rule: self.matches(r'^\s*((DEFAULT|CN|URI|(RULE|URI):((\\.|[^\\/])*/){2}[LU]?)\s*(,\s*|$))+$')
                              message: must be rules such as DEFAULT, URI or RULE:PATTERN/REPLACEMENT/, separated by commas
                          description: "How certificates of clientCaSecretName name users, like Kafka's ssl.principal.mapping.rules. These names
                            have no certificate: prefix."
                        certificateLifetime:
                          type: string
                          maxLength: 16
                          description: "How long a certificate is valid. It is renewed once a third of this time has passed. cert-manager needs at
                            least 1h. Default: 365d. From 10m to 730d."
                          x-kubernetes-validations:
                            - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                                3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                                600000.0 && v <= 63072000000.0)"
                              message: must be a time in 10m..730d (units ms, s, m, h, d)
                    accessControl:
                      type: string
                      enum:
                        - Disabled
                        - Log
                        - Enforced
                      description: "The ACL mode. Disabled opens the client port to anybody. Log serves unauthorized requests and logs them.
                        Enforced rejects them. Default: Enforced. A running cluster that is more open stays so until you
                        write the field."
                    aclSemantics:
                      type: string
                      enum:
                        - Walrus
                        - Kafka
                      description: "Kafka gives ACLs the meaning that they have on Kafka: see docs/acls.md. Default: Walrus."
                    authentication:
                      x-kubernetes-validations:
                        - rule: self.required || !has(self.mechanisms)
                          message: "mechanisms needs required: true"
                      type: object
                      description: "How clients authenticate on the client port, the HTTP API, and listeners without their own. Default:
                        required with accessControl: Enforced."
                      required:
                        - required
                      properties:
                        required:
                          type: boolean
                          description: Rejects clients without a password, a token or a certificate.
                        mechanisms:
                          type: array
                          maxItems: 5
                          x-kubernetes-list-type: atomic
                          description: "How clients may authenticate. Without CERTIFICATE, a client certificate is verified but names no user.
                            Default: all."
                          items:
                            type: string
                            enum:
                              - SCRAM-SHA-256
                              - SCRAM-SHA-512
                              - PLAIN
                              - OAUTHBEARER
                              - CERTIFICATE
                        allowPlaintext:
                          type: boolean
                          description: Accepts PLAIN and OAUTHBEARER without TLS, behind a service mesh or a load balancer that terminates it.
                    superUsers:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: Users who bypass ACLs. The operator adds its own, walrus-operator.
                      items:
                        type: string
                        maxLength: 249
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[^,*\s\x00-\x1f\x7f]([^,\x00-\x1f\x7f]*[^,\s\x00-\x1f\x7f])?$|^[A-Z0-9.]+=[^\x00-\x1f\x7f]*[^\s\x00-\x1f\x7f]$')
                            message: must be a user name without commas, control characters, leading or trailing spaces, or a leading *, or a
                              certificate subject
                    serviceAccountTokens:
                      type: object
                      description: Lets pods authenticate over TLS with projected ServiceAccount tokens. Enable it with {}.
                      properties:
                        audience:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[^\s,;$]+$')
                              message: must be a text without spaces, commas, semicolons or $
                          description: "The audience of the tokens. Default: walrus.io/NAMESPACE/CLUSTER."
                    oidcIssuers:
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      description: OIDC issuers whose tokens authenticate clients over TLS.
                      items:
                        x-kubernetes-validations:
                          - rule: self.name != 'kubernetes' && self.name != 'certificate'
                            message: the names kubernetes and certificate are reserved
                          - rule: has(self.clientId) || !(has(self.scopes) || has(self.tokenOrigin))
                            message: scopes and tokenOrigin need clientId
                        type: object
                        required:
                          - name
                          - url
                          - audience
                        properties:
                          name:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                message: "must be a namespace name: lower-case letters, digits and hyphens"
                            description: "The prefix of its users: with corp, the subject ann is the user corp:ann."
                          url:
                            type: string
                            maxLength: 512
                            x-kubernetes-validations:
                              - rule: self.matches(r'^https://[A-Za-z0-9.:-]+(/[A-Za-z0-9._~%/:@=+-]*)?$')
                                message: must be an https URL without a query
                            description: The issuer, exactly as in the iss claim. Its keys are found by OIDC discovery.
                          audience:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^\s,;$]+$')
                                message: must be a text without spaces, commas, semicolons or $
                            description: What the aud claim must contain.
                          userClaim:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^\s,;$]+$')
                                message: must be a text without spaces, commas, semicolons or $
                            description: "The claim that names the user. Default: sub."
                          audienceClaim:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^\s,;$]+$')
                                message: must be a text without spaces, commas, semicolons or $
                            description: "The claim that has the audience, such as scope for Cognito. Default: aud."
                          groupsClaim:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^\s,;$]+$')
                                message: must be a text without spaces, commas, semicolons or $
                            description: "The claim that lists the user's groups, which ACLs name as Group:NAME:GROUP. Default: none."
                          clientId:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^\s,;$]+$')
                                message: must be a text without spaces, commas, semicolons or $
                            description: A public client with which the console signs people in by redirect.
                          scopes:
                            type: string
                            maxLength: 512
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^\s,;$]+( [^\s,;$]+)*$')
                                message: must be scopes separated by spaces
                            description: "What the console requests, separated by spaces. Default: openid profile email."
                          tokenOrigin:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^https://[A-Za-z0-9.:-]+$')
                                message: must be an https URL without a path
                            description: The origin of the issuer's token endpoint, if it is not that of url.
                          caConfigMapName:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                message: "must be an object name: lower-case letters, digits, hyphens and dots"
                            description: "A ConfigMap with the issuer's CA in ca.crt. Default: public CAs."
                    httpNamespaces:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: With networkPolicy, opens the http port to pods in these namespaces, for the HTTP API. That port also
                        serves the admin API.
                      items:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: "must be a namespace name: lower-case letters, digits and hyphens"
                    clientNamespaces:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: "With networkPolicy, restricts the client port to pods in these namespaces, and in those with a grant.
                        Default: unrestricted."
                      items:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: "must be a namespace name: lower-case letters, digits and hyphens"
                grants:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - namespace
                  x-kubernetes-validations:
                    - rule: self.all(a, self.all(b, a.__namespace__ == b.__namespace__ || a.prefixes.all(p, b.prefixes.all(q,
                        !p.startsWith(q)))))
                      message: "the prefixes of two namespaces must not overlap: use readTopics to share a team's topics"
                  description: "Other namespaces that may declare WalrusTopics and WalrusUsers: see docs/kubernetes-topics-users.md#teams.
                    Default: none."
                  items:
                    type: object
                    required:
                      - namespace
                      - prefixes
                    properties:
                      namespace:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: "must be a namespace name: lower-case letters, digits and hyphens"
                        description: The namespace that may declare topics and users.
                      prefixes:
                        type: array
                        maxItems: 4
                        x-kubernetes-list-type: atomic
                        description: Its topics, groups, transactional ids, subjects and users with a password begin with one of these.
                        items:
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._-]*[._-]$')
                              message: must be a prefix that ends with . _ or -, such as shop- (without a *)
                      readTopics:
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: atomic
                        description: "Further topics that its users may read: literals (orders) or prefixes (orders-*)."
                        items:
                          type: string
                          maxLength: 249
                          x-kubernetes-validations:
                            - rule: self.matches(r'^([A-Za-z0-9._-]+\*?|\*)$')
                              message: must be a topic name such as orders, orders-* or *
                      subjectPrefixes:
                        type: array
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                        description: Further prefixes for its ACLs on subjects, such as record names (com.shop.) or Protobuf imports (shop/).
                          Namespaces with the same prefix share those subjects.
                        items:
                          type: string
                          maxLength: 128
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[A-Za-z0-9_][A-Za-z0-9._/-]*[._/-]$')
                              message: must be a prefix that ends with . _ - or /, such as com.shop. or shop/ (without a *)
                      adoptExisting:
                        default: false
                        type: boolean
                        description: Whether its objects may take over topics and users within its prefixes that others have made.
                      maxTopics:
                        minimum: 0
                        maximum: 1000
                        default: 100
                        type: integer
                        description: The most topics that its WalrusTopics may have made or adopted, retained ones included.
                      maxPartitions:
                        minimum: 0
                        default: 1000
                        type: integer
                        description: The most partitions of those topics together.
                      storageQuota:
                        type: string
                        maxLength: 16
                        description: "The disk space for the topics of each of its prefixes, counting all replicas. At the quota, their writes
                          are rejected, and nothing is deleted. Default: no limit. From 1MiB to 1048576GiB."
                        x-kubernetes-validations:
                          - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                              1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                              1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                              1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1048576.0 && v <= 1125899906842624.0)"
                            message: must be a size in 1MiB..1048576GiB (units KiB, MiB, GiB)
                      minReplicas:
                        type: integer
                        enum:
                          - 1
                          - 3
                          - 5
                        description: "The lowest replication factor of its topics, and that of a new one which names none. Default: 1."
                      maxRetention:
                        type: string
                        maxLength: 16
                        description: "Its WalrusTopics must have a settings.retention of at most this, unless they are only compacted. Existing
                          topics are reported, never shortened. Default: no limit. From 1s to 36600d."
                        x-kubernetes-validations:
                          - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                              3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                              1000.0 && v <= 3162240000000.0)"
                            message: must be a time in 1s..36600d (units ms, s, m, h, d)
                      clientsManageTopics:
                        default: false
                        type: boolean
                        description: Whether its ACLs may allow Create, Alter, AlterConfigs and All on its topics, as Kafka Streams needs. Such
                          clients are bound by storageQuota, but not by the other limits on topics.
                      maxUsers:
                        minimum: 0
                        maximum: 100
                        default: 20
                        type: integer
                        description: The most users that it may have.
                      userLimits:
                        type: object
                        description: "The quotas of each of its users, which a WalrusUser may only lower. Default: the cluster's default quotas,
                          which it cannot change."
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
                networkPolicy:
                  default: false
                  type: boolean
                  description: Create a NetworkPolicy. It admits clients from everywhere (see security.clientNamespaces), and peers only
                    from the cluster. It opens the http port to the cluster, the operator and Prometheus (see
                    monitoring.namespaces).
                monitoring:
                  type: object
                  description: "Objects for the Prometheus operator. They are created when the API server has their kinds: see the
                    condition Monitored."
                  properties:
                    podMonitor:
                      default: false
                      type: boolean
                      description: Create a PodMonitor, through which Prometheus finds the nodes.
                    prometheusRule:
                      default: false
                      type: boolean
                      description: Create a PrometheusRule with the alerts of docs/operations.md for this cluster.
                    namespaces:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: With networkPolicy, additional namespaces whose pods labelled app.kubernetes.io/name=prometheus may reach
                        the http port. That port also serves the admin API.
                      items:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: "must be a namespace name: lower-case letters, digits and hyphens"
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
                      description: Labels of the PodMonitor and the PrometheusRule, by which your Prometheus selects them.
                pausedTopics:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  description: Topics that the operator neither creates, changes nor deletes, whichever WalrusTopic declares them.
                  items:
                    type: string
                    maxLength: 249
                    x-kubernetes-validations:
                      - rule: self.matches(r'^(\.?[A-Za-z0-9_-]|\.\.[A-Za-z0-9._-])[A-Za-z0-9._-]*$')
                        message: "must be a topic name: letters, digits and . _ -, and neither '.' nor '..'"
                pausedUsers:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  description: Users whose credentials, quotas and denials the operator leaves alone, and who gain no rights. Revocations
                    still apply.
                  items:
                    minLength: 1
                    maxLength: 512
                    type: string
                paused:
                  default: false
                  type: boolean
                  description: Pauses reconciliation, so lost disks are not replaced either. The status and the PodDisruptionBudget are
                    still updated.
            status:
              type: object
              required:
                - observedGeneration
                - replicas
                - readyReplicas
                - selector
                - nodes
                - conditions
              properties:
                observedGeneration:
                  type: integer
                  description: The generation of the spec that the operator last reconciled.
                replicas:
                  type: integer
                  description: The replica count of the StatefulSet.
                readyReplicas:
                  type: integer
                  description: The number of pods that are ready.
                selector:
                  maxLength: 1024
                  type: string
                  description: The label selector of the pods, for the scale subresource.
                version:
                  maxLength: 128
                  type: string
                  description: The version that all reachable nodes run. Absent while their versions differ.
                featureLevel:
                  type: integer
                  description: "The feature level of the data. No version below it can run: 0.10.0 has level 10."
                targetVersion:
                  maxLength: 128
                  type: string
                  description: "The version that the nodes should run: `spec.version`, or the operator's own. Absent when `spec.image`
                    decides what runs."
                clusterId:
                  maxLength: 32
                  type: string
                  description: The id of the cluster. It is also stored on the cluster's volumes.
                firstUser:
                  maxLength: 253
                  type: string
                  description: The WalrusUser that the cluster came with. It is not created again if you delete it.
                leader:
                  maxLength: 253
                  type: string
                  description: The name of the metadata leader's pod.
                nodes:
                  type: array
                  maxItems: 99
                  x-kubernetes-list-type: atomic
                  description: The state of each node, as reported by its pod and by the nodes themselves.
                  items:
                    type: object
                    required:
                      - nodeId
                      - pod
                      - ready
                    properties:
                      nodeId:
                        type: integer
                        description: The node's id. It is also the ordinal of its pod.
                      pod:
                        maxLength: 253
                        type: string
                        description: The name of the node's pod.
                      phase:
                        maxLength: 32
                        type: string
                        description: The phase that the node reports. Absent if it is unreachable.
                      ready:
                        type: boolean
                        description: Whether the pod is ready.
                      role:
                        maxLength: 32
                        type: string
                        description: "The node's role in the metadata group: Voter, Learner (becomes a voter once it has caught up) or None."
                      version:
                        maxLength: 128
                        type: string
                        description: The version that the node runs.
                      zone:
                        maxLength: 128
                        type: string
                        description: The node's failure domain.
                      diskId:
                        maxLength: 32
                        type: string
                        description: The id of the node's disk. Another volume has another id.
                      caughtUp:
                        type: boolean
                        description: Whether the node has caught up.
                      volume:
                        type: string
                        enum:
                          - Local
                          - Network
                          - Unknown
                        description: Whether its volume goes with its host (Local) or outlives it. Drains treat Unknown as Local. See
                          spec.storage.locality.
                      diskSeen:
                        type: boolean
                        description: Only the operator of 0.9.0 sets it, and needs the field after a rollback.
                      diskMissingSince:
                        format: date-time
                        type: string
                        description: When the operator first saw that the node's host was deleted, or its volume was empty or gone.
                          `spec.storage.lostDiskHold` counts from then.
                bootstrapServers:
                  maxLength: 253
                  type: string
                  description: The bootstrap address for clients inside Kubernetes.
                listeners:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  description: The bootstrap servers of each external listener that has an address.
                  items:
                    type: object
                    required:
                      - name
                      - bootstrapServers
                    properties:
                      name:
                        maxLength: 63
                        type: string
                        description: The name of the listener.
                      bootstrapServers:
                        maxLength: 1024
                        type: string
                        description: Comma-separated bootstrap servers.
                certificates:
                  type: object
                  description: The certificate that the pods mount, and its CA. Absent without TLS.
                  required:
                    - expiresAt
                  properties:
                    expiresAt:
                      format: date-time
                      type: string
                      description: When the nodes' certificate expires, unless it is renewed.
                    caId:
                      maxLength: 32
                      type: string
                      description: The id of the key of the operator's CA, for the annotation `walrus.io/confirm-ca`.
                    caExpiresAt:
                      format: date-time
                      type: string
                      description: When that CA expires. It is renewed three years earlier.
                    caPhase:
                      type: string
                      enum:
                        - TrustingNewCa
                        - AwaitingConfirmation
                        - RetiringOldCa
                      description: The phase of a replacement of that CA. Absent when none is in progress.
                objectStore:
                  type: object
                  description: Tiered storage and backups. Updated after each backup, otherwise at most once a minute, and kept while the
                    nodes are down.
                  required:
                    - localBytes
                    - remoteBytes
                    - pendingBytes
                    - oldestPendingSeconds
                    - updateTime
                  properties:
                    localBytes:
                      type: integer
                      description: Sealed segments on the disks, counting one replica.
                    remoteBytes:
                      type: integer
                      description: Retained segments in the store.
                    pendingBytes:
                      type: integer
                      description: Sealed segments that wait for their upload.
                    oldestPendingSeconds:
                      type: integer
                      description: The age of the oldest record that is not uploaded; 0 if the store has all.
                    lastBackupTime:
                      format: date-time
                      type: string
                      description: When the metadata was last backed up.
                    updateTime:
                      format: date-time
                      type: string
                      description: When these figures last changed.
                storageQuotas:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  description: The storage quotas with their usage.
                  items:
                    type: object
                    required:
                      - prefix
                      - limit
                      - usedPercent
                      - full
                    properties:
                      prefix:
                        maxLength: 253
                        type: string
                        description: It covers the topics that begin with this.
                      limit:
                        maxLength: 32
                        type: string
                        description: For all replicas together.
                      usedPercent:
                        type: integer
                        description: How much of it they take.
                      full:
                        type: boolean
                        description: Whether their writes are being rejected.
                restoredFrom:
                  type: object
                  description: The backup that the cluster began with.
                  required:
                    - clusterId
                    - backupTime
                    - missingRecords
                  properties:
                    clusterId:
                      maxLength: 32
                      type: string
                      description: The id of the original cluster.
                    backupTime:
                      format: date-time
                      type: string
                      description: The time of the backup.
                    missingRecords:
                      type: integer
                      description: Records of sealed segments that the backup lacked. What open segments had is not known.
                move:
                  type: object
                  description: The move to other hosts that is in progress.
                  required:
                    - name
                    - movedNodes
                  properties:
                    name:
                      maxLength: 253
                      type: string
                      description: The value of the annotation `walrus.io/move`.
                    movedNodes:
                      type: integer
                      description: The number of nodes that have their new volume.
                    remainingMinutes:
                      type: integer
                      description: An estimate for the whole move. Absent while the copy rate is unknown.
                completedMove:
                  maxLength: 253
                  type: string
                  description: The value of the annotation `walrus.io/move`, once all nodes have moved and no replica is missing.
                operation:
                  type: object
                  description: "The operation in progress. Informational: do not parse it."
                  required:
                    - kind
                    - step
                    - startedAt
                  properties:
                    kind:
                      maxLength: 32
                      type: string
                      description: The kind of operation, in one word.
                    ordinal:
                      type: integer
                      description: The ordinal of the pod that the operation is about.
                    step:
                      maxLength: 256
                      type: string
                      description: What the operator is doing now, or waiting for.
                    startedAt:
                      format: date-time
                      type: string
                      description: When the operation started for this pod.
                    blockedBy:
                      maxLength: 1024
                      type: string
                      description: What blocks the operation.
                conditions:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: "The conditions of the cluster: Ready, Available, Progressing, Degraded and so on."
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
                replicas: 0
                readyReplicas: 0
                selector: ""
                nodes: []
