# Prometheus and Grafana for docs/kubernetes-quickstart.md. Not for production: they have no
# authentication, and lose their data with the pod. The chart needs monitoring.dashboards.enabled,
# and walrus-system needs a copy of the Secret walrus-metrics-token.
apiVersion: v1
kind: ServiceAccount
metadata: { name: monitoring, namespace: walrus-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: walrus-example-monitoring }
rules:
  - { apiGroups: [''], resources: [pods], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: walrus-example-monitoring }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: walrus-example-monitoring }
subjects:
  - { kind: ServiceAccount, name: monitoring, namespace: walrus-system }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: monitoring, namespace: walrus-system }
data:
  prometheus.yml: |
    global: {scrape_interval: 5s}
    scrape_configs:
      - job_name: walrus
        kubernetes_sd_configs: [{role: pod, namespaces: {names: [default, walrus-system]}}]
        authorization: {credentials_file: /token/token}
        honor_labels: true
        relabel_configs:
          - {action: keep, source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], regex: walrus|walrus-operator}
          - {action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: http}
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
          - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_component, __meta_kubernetes_pod_label_app_kubernetes_io_instance], regex: node;(.+), target_label: walrus_cluster}
  datasources.yaml: |
    apiVersion: 1
    datasources:
      - {name: Prometheus, type: prometheus, access: proxy, url: 'http://127.0.0.1:9090', isDefault: true}
  dashboards.yaml: |
    apiVersion: 1
    providers:
      - {name: walrus, type: file, options: {path: /dashboards}}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: monitoring, namespace: walrus-system }
spec:
  selector:
    matchLabels: { app: monitoring }
  template:
    metadata:
      labels: { app: monitoring }
    spec:
      serviceAccountName: monitoring
      containers:
        - name: prometheus
          image: prom/prometheus:v3.5.0
          args: [--config.file=/config/prometheus.yml, --storage.tsdb.path=/data]
          readinessProbe:
            httpGet: { path: /-/ready, port: 9090 }
            periodSeconds: 2
          volumeMounts:
            - { name: config, mountPath: /config }
            - { name: data, mountPath: /data }
            - { name: token, mountPath: /token }
        - name: grafana
          image: grafana/grafana:12.1.0
          env:
            - { name: GF_AUTH_ANONYMOUS_ENABLED, value: 'true' }
          readinessProbe:
            tcpSocket: { port: 3000 }
            periodSeconds: 2
          volumeMounts:
            - name: config
              subPath: datasources.yaml
              mountPath: /etc/grafana/provisioning/datasources/walrus.yaml
            - name: config
              subPath: dashboards.yaml
              mountPath: /etc/grafana/provisioning/dashboards/walrus.yaml
            - { name: dashboards, mountPath: /dashboards }
      volumes:
        - { name: config, configMap: { name: monitoring } }
        - { name: data, emptyDir: {} }
        - { name: token, secret: { secretName: walrus-metrics-token } }
        - name: dashboards
          projected:
            sources:
              - configMap: { name: walrus-operator-overview-dashboard }
              - configMap: { name: walrus-operator-topics-dashboard }
              - configMap: { name: walrus-operator-storage-dashboard }
              - configMap: { name: walrus-operator-tiering-dashboard }
              - configMap: { name: walrus-operator-operator-dashboard }
