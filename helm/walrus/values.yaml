# Default values. Helm validates overrides against values.schema.json.

# The name of the operator's objects. Empty: derived from the name of the release. A cluster belongs to an operator by this
# name: read "Several operators" in docs/kubernetes-runbook.md before you change it.
fullnameOverride: ''

image:
  # The image of the operator. Clusters without spec.image use it, too; with spec.version, they use this repository with that tag.
  # Required, unless a release has set it: push the image to your registry, and name it, as in registry.example.com/walrus.
  repository: ''
  # Empty: the appVersion of the chart. TAG@sha256:... pins the image.
  tag: ''
  pullPolicy: IfNotPresent
  # Secrets for pulling the operator's image: [{name: ...}]. Clusters have their own: spec.imagePullSecrets and spec.imagePullPolicy.
  pullSecrets: []

operator:
  # Only one replica is active at a time. With two, the other takes over within seconds.
  replicas: 2
  # Manage only the clusters of this namespace, with a Role instead of a ClusterRole. Empty: all namespaces.
  watchNamespace: ''
  # With watchNamespace: further namespaces whose WalrusTopics and WalrusUsers it serves. They must exist.
  teamNamespaces: []
  # debug, info, warn or error.
  logLevel: info
  # How often an idle cluster is reconciled, in seconds.
  resyncSeconds: 15
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 256Mi
  podAnnotations: {}
  podLabels: {}
  # For example {runAsUser: 4711}. Empty: the user that the platform assigns, or else the image's, 10001.
  podSecurityContext: {}
  # More environment variables and volumes, as in a pod.
  env: []
  volumes: []
  volumeMounts: []
  nodeSelector: {}
  # Reschedule the operator seconds after its host fails, instead of the default five minutes.
  tolerations:
    - key: node.kubernetes.io/not-ready
      operator: Exists
      effect: NoExecute
      tolerationSeconds: 5
    - key: node.kubernetes.io/unreachable
      operator: Exists
      effect: NoExecute
      tolerationSeconds: 5
  affinity: {}
  priorityClassName: ''

monitoring:
  # Create a PodMonitor for the operator. Clusters have their own: spec.monitoring.
  podMonitor: false
  # Create a PrometheusRule with alerts on the operator and on the conditions of its clusters.
  prometheusRule: false
  # Labels on both objects, to match your Prometheus selectors.
  labels: {}
  # The URL of docs/operations.md. Each alert of the operator and of its clusters then links to its entry there (annotation
  # runbook_url). Empty: no links.
  runbookUrl: ''
  # Create a ConfigMap for each Grafana dashboard (helm/walrus/dashboards). Grafana's sidecar finds them.
  dashboards:
    enabled: false
    # The labels by which the sidecar selects the ConfigMaps.
    labels:
      grafana_dashboard: '1'
    # For example a folder, if the sidecar is configured for it: {grafana_folder: Walrus}.
    annotations: {}
    # The namespace that the sidecar watches. Empty: the namespace of the release.
    namespace: ''

roles:
  # Create the roles NAME-team and NAME-viewer, for you to bind: see docs/kubernetes-topics-users.md#teams. They are ClusterRoles, or with
  # operator.watchNamespace, Roles in the operator's namespaces.
  enabled: true
  # Add NAME-team to Kubernetes' roles admin and edit, and NAME-viewer also to view. Not with operator.watchNamespace.
  aggregate: false

serviceAccount:
  # Empty: the name of the operator's objects.
  name: ''
  annotations: {}

cluster:
  # Also create a WalrusCluster. Helm never deletes it; `kubectl delete wc NAME` does.
  enabled: false
  # Empty: the name of the release.
  name: ''
  # The spec of the WalrusCluster: see docs/reference/kubernetes-reference.md.
  spec:
    replicas: 3
    # A node uses about one core. For three large hosts, set replicas to 12, and:
    # placement: { nodesPerHost: 4 }
    storage:
      size: 10Gi
