# Three nodes on a single Kubernetes host, such as kind or minikube. The cluster survives the loss
# of a pod, but not of the host. Deleting the cluster deletes its volumes.
apiVersion: walrus.io/v1alpha1
kind: WalrusCluster
metadata:
  name: walrus
spec:
  replicas: 3
  storage:
    size: 10Gi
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
