---
# Source: walrus/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: walrus-operator
  namespace: walrus-system
  labels:
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/version: 0.11.0-dev
    helm.sh/chart: walrus-0.11.0-dev
    release: prom
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: walrus-operator
      app.kubernetes.io/instance: walrus
  podMetricsEndpoints:
    - port: http
      path: /metrics
      # What is about a cluster has the namespace of that cluster, and keeps it.
      honorLabels: true
---
# Source: walrus/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: walrus-operator
  namespace: walrus-system
  labels:
    app.kubernetes.io/instance: walrus
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: walrus-operator
    app.kubernetes.io/version: 0.11.0-dev
    helm.sh/chart: walrus-0.11.0-dev
    release: prom
spec:
  groups:
  - name: walrus-operator
    rules:
    - alert: WalrusClusterUnavailable
      annotations:
        description: For three minutes, the nodes of {{ $labels.namespace }}/{{ $labels.walrus_cluster
          }} have been unreachable, the metadata has had no leader, or open segments
          have lacked their quorum. The condition Available says which.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusclusterunavailable
        summary: A Walrus cluster is unavailable.
      expr: max by (namespace, walrus_cluster) (walrus_operator_cluster_condition{type="Available",
        status!="True", reason!="NotBootstrapped"}) unless on (namespace, walrus_cluster)
        walrus_operator_cluster_condition{type="Ready", reason="Deleting"}
      for: 3m
      labels:
        severity: critical
    - alert: WalrusOperatorNotLeading
      annotations:
        description: No operator holds the lease, or none can be scraped. Clusters keep
          serving, but nothing about them is changed or repaired.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusoperatornotleading
        summary: No Walrus operator is active.
      expr: max by (namespace, lease) (walrus_operator_leading) == 0 or absent(walrus_operator_leading)
        == 1
      for: 3m
      labels:
        severity: warning
    - alert: WalrusOperatorNotSynced
      annotations:
        description: '{{ $labels.namespace }}/{{ $labels.pod }} has not been able to
          read everything that it needs from the API server for five minutes. It does
          not lead until it can.'
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusoperatornotsynced
        summary: A Walrus operator cannot sync its caches.
      expr: min by (namespace, pod) (walrus_operator_synced) == 0
      for: 5m
      labels:
        severity: warning
    - alert: WalrusClusterOfOtherOperator
      annotations:
        description: '{{ $labels.namespace }}/{{ $labels.walrus_cluster }} belongs to
          the operator {{ $labels.operator }}, which may be gone. Another operator sees
          the cluster and leaves it alone.'
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusclusterofotheroperator
        summary: A Walrus operator sees a cluster of another installation.
      expr: max by (namespace, walrus_cluster, operator) (walrus_operator_cluster_of_other)
        == 1
      for: 15m
      labels:
        severity: warning
    - alert: WalrusObjectsNotReady
      annotations:
        description: For 15 minutes, objects of kind {{ $labels.kind }} in {{ $labels.namespace
          }} have not been Ready, now {{ $value }}.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusobjectsnotready
        summary: Walrus topics or users do not match their spec.
      expr: sum by (namespace, kind) (walrus_operator_objects_not_ready{reason!="Paused"})
        > 0
      for: 15m
      labels:
        severity: warning
    - alert: WalrusOperatorFailing
      annotations:
        description: For 15 minutes, reconciles have been failing, now {{ $value | humanize
          }} a second.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusoperatorfailing
        summary: The Walrus operator is failing to reconcile.
      expr: sum(rate(walrus_operator_failures_total{kind="error"}[5m])) > 0
      for: 15m
      labels:
        severity: warning
    - alert: WalrusOperatorNotReconciling
      annotations:
        description: The operator last reconciled {{ $labels.namespace }}/{{ $labels.walrus_cluster
          }} {{ $value | humanizeDuration }} ago.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusoperatornotreconciling
        summary: The Walrus operator is not reconciling a cluster.
      expr: time() - max by (namespace, walrus_cluster) (walrus_operator_cluster_last_pass_timestamp_seconds)
        > scalar(clamp_min(3 * max(walrus_operator_resync_seconds), 300))
      for: 5m
      labels:
        severity: warning
    - alert: WalrusOperatorQueueGrows
      annotations:
        description: For 15 minutes, clusters have been waiting to be reconciled, now
          {{ $value }}.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusoperatorqueuegrows
        summary: The Walrus operator is falling behind.
      expr: max(walrus_operator_queue_depth) > 10
      for: 15m
      labels:
        severity: warning
    - alert: WalrusOperatorApiErrors
      annotations:
        description: '{{ $value | humanizePercentage }} of the operator''s requests
          to the API server fail.'
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusoperatorapierrors
        summary: The Walrus operator's requests to the API server fail.
      expr: sum(rate(walrus_operator_api_requests_total{code=~"none|403|429|5.."}[5m]))
        / sum(rate(walrus_operator_api_requests_total[5m])) > 0.1
      for: 15m
      labels:
        severity: warning
    - alert: WalrusUpgradeBlocked
      annotations:
        description: 'The rolling restart of {{ $labels.namespace }}/{{ $labels.walrus_cluster
          }} has been stopped for 15 minutes: {{ $labels.reason }}.'
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusupgradeblocked
        summary: A rolling restart of a Walrus cluster is stuck.
      expr: max by (namespace, walrus_cluster, reason) (walrus_operator_cluster_condition{type="UpgradeBlocked",
        status="True", reason!="StrategyPaused"}) == 1
      for: 15m
      labels:
        severity: warning
    - alert: WalrusDrainBlocked
      annotations:
        description: A cordoned host of {{ $labels.namespace }}/{{ $labels.walrus_cluster
          }} has been waiting for ten minutes, and its platform may force the drain.
          The condition DrainBlocked says what to do.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusdrainblocked
        summary: A Walrus cluster is blocking the drain of a host.
      expr: max by (namespace, walrus_cluster) (walrus_operator_cluster_condition{type="DrainBlocked",
        status="True", reason!="Moving"}) == 1
      for: 10m
      labels:
        severity: warning
    - alert: WalrusChangeWaits
      annotations:
        description: A change of {{ $labels.namespace }}/{{ $labels.walrus_cluster }}
          has been waiting for half an hour. The condition Progressing says for what.
        runbook_url: https://git.example.com/walrus/docs/operations.md#walruschangewaits
        summary: A change of a Walrus cluster is waiting.
      expr: max by (namespace, walrus_cluster, reason) (walrus_operator_cluster_condition{type="Progressing",
        reason="Waiting"}) == 1 unless on (namespace, walrus_cluster) walrus_operator_cluster_condition{type="UpgradeBlocked",
        reason="StrategyPaused"}
      for: 30m
      labels:
        severity: warning
    - alert: WalrusConfigurationInvalid
      annotations:
        description: 'The operator cannot apply the spec of {{ $labels.namespace }}/{{
          $labels.walrus_cluster }}: {{ $labels.reason }}.'
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusconfigurationinvalid
        summary: The spec of a WalrusCluster cannot be applied.
      expr: max by (namespace, walrus_cluster, reason) (walrus_operator_cluster_condition{type="ConfigurationValid",
        status="False"}) == 1
      for: 10m
      labels:
        severity: warning
    - alert: WalrusClusterNotReady
      annotations:
        description: '{{ $labels.namespace }}/{{ $labels.walrus_cluster }} has not matched
          its spec for half an hour: {{ $labels.reason }}.'
        runbook_url: https://git.example.com/walrus/docs/operations.md#walrusclusternotready
        summary: A WalrusCluster is not ready.
      expr: max by (namespace, walrus_cluster, reason) (walrus_operator_cluster_condition{type="Ready",
        status!="True", reason!="Paused"}) == 1 unless on (namespace, walrus_cluster)
        (walrus_operator_cluster_condition{type="Ready", reason="InProgress"} and on
        (namespace, walrus_cluster) walrus_operator_cluster_condition{type="UpgradeBlocked",
        reason="StrategyPaused"})
      for: 30m
      labels:
        severity: warning
