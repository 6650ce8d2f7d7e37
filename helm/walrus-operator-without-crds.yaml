---
# Source: walrus/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: walrus-operator
  namespace: walrus-system
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: walrus-operator
      app.kubernetes.io/instance: walrus
---
# Source: walrus/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: walrus-operator
  namespace: walrus-system
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
---
# Source: walrus/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: walrus-operator
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
rules:
  - apiGroups: [walrus.io]
    resources: [walrusclusters]
    verbs: [get, list, watch, patch]
  - apiGroups: [walrus.io]
    resources: [walrusclusters/status]
    verbs: [patch]
  - apiGroups: [walrus.io]
    resources: [walrustopics, walrususers, walrusmirrors]
    verbs: [list, watch]
  - apiGroups: [walrus.io]
    resources: [walrustopics/status, walrususers/status, walrusmirrors/status]
    verbs: [patch]
  # The finalizer of deletionPolicy: Delete. Nothing is deleted if the cluster's namespace goes.
  - apiGroups: [walrus.io]
    resources: [walrustopics, walrususers]
    verbs: [patch]
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
  # The workers of a WalrusMirror have a user of their own.
  - apiGroups: [walrus.io]
    resources: [walrususers]
    verbs: [get, create]
  # Owner references that block the owner's deletion need it, where the API server enforces that.
  - apiGroups: [walrus.io]
    resources: [walrusclusters/finalizers]
    verbs: [update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    verbs: [update]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list, watch, patch, delete]
  - apiGroups: ['']
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [services, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  # Only where the API server has them: see spec.monitoring.
  - apiGroups: [monitoring.coreos.com]
    resources: [podmonitors, prometheusrules]
    verbs: [get, list, watch, create, patch, delete]
  # Certificates, passwords and tokens of clusters and their users: see spec.security.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, patch]
  # Only where the API server has them: see spec.security.tls.issuerRef.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [events]
    verbs: [list, create]
  - apiGroups: ['']
    resources: [nodes]
    verbs: [list]
  - apiGroups: ['']
    resources: [persistentvolumes]
    verbs: [get, list, patch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
---
# Source: walrus/templates/roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: walrus-operator-team
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
rules:
  - apiGroups: [walrus.io]
    resources: [walrustopics, walrususers]
    verbs: [get, list, watch, create, update, patch, delete]
---
# Source: walrus/templates/roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: walrus-operator-viewer
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
rules:
  - apiGroups: [walrus.io]
    resources: [walrusclusters, walrustopics, walrususers, walrusmirrors]
    verbs: [get, list, watch]
---
# Source: walrus/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: walrus-operator
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: walrus-operator
subjects:
  - kind: ServiceAccount
    name: walrus-operator
    namespace: walrus-system
---
# Source: walrus/templates/rbac.yaml
# The lease by which several operators agree on who acts is in the operator's own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: walrus-operator-lease
  namespace: walrus-system
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [walrus-operator]
    verbs: [get, update]
---
# Source: walrus/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: walrus-operator-lease
  namespace: walrus-system
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: walrus-operator-lease
subjects:
  - kind: ServiceAccount
    name: walrus-operator
    namespace: walrus-system
---
# Source: walrus/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: walrus-operator
  namespace: walrus-system
  labels:
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/version: "0.11.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: walrus-0.11.0-dev
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: walrus-operator
      app.kubernetes.io/instance: walrus
  template:
    metadata:
      # Without the version of the chart, which Flux may change with every commit: the pods would be recreated.
      labels:
        app.kubernetes.io/instance: walrus
        app.kubernetes.io/name: walrus-operator
      annotations:
        prometheus.io/path: /metrics
        prometheus.io/port: "8080"
        prometheus.io/scrape: "true"
    spec:
      serviceAccountName: walrus-operator
      tolerations:
        - effect: NoExecute
          key: node.kubernetes.io/not-ready
          operator: Exists
          tolerationSeconds: 5
        - effect: NoExecute
          key: node.kubernetes.io/unreachable
          operator: Exists
          tolerationSeconds: 5
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: walrus-operator
                    app.kubernetes.io/instance: walrus
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: registry.invalid/walrus:0.11.0-dev
          imagePullPolicy: IfNotPresent
          args:
            - operator
            - --lease-name=walrus-operator
            - --image=registry.invalid/walrus:0.11.0-dev
            - --image-repository=registry.invalid/walrus
            - --log-level=info
            - --resync=15
          env:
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
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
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
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
