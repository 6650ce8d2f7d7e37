# One node, for trying things out: nothing is replicated, and a restart is an outage. It grows to three nodes
# (`kubectl scale wc/walrus-dev --replicas=3`), even on one host, which then holds every replica.
apiVersion: walrus.io/v1alpha1
kind: WalrusCluster
metadata:
  name: walrus-dev
spec:
  replicas: 1
  storage:
    size: 1Gi
    retention:
      onDelete: Delete
  placement:
    allowSharedHosts: true
  resources:
    requests:
      cpu: 100m
      memory: 192Mi
    limits:
      memory: 512Mi
