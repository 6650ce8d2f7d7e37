# Topics of the cluster `walrus` (walrus-cluster.yaml).
apiVersion: walrus.io/v1alpha1
kind: WalrusTopic
metadata:
  name: orders
spec:
  cluster: walrus
  partitions: 6
  settings:
    retention: 7d
    segmentBytes: 256MiB
---
apiVersion: walrus.io/v1alpha1
kind: WalrusTopic
metadata:
  name: page-views
spec:
  cluster: walrus
  # Kubernetes object names cannot contain capitals or underscores.
  topicName: Page_Views
  partitions: 3
  settings:
    retention: 1d
  # Deleting this object also deletes the topic and its records.
  deletionPolicy: Delete
