# Three nodes whose records and backups go to a bucket. Create the Secret first:
#   kubectl create secret generic bucket-keys --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
apiVersion: walrus.io/v1alpha1
kind: WalrusCluster
metadata:
  name: walrus
spec:
  replicas: 3
  storage:
    size: 100Gi
  objectStore:
    location: s3://my-bucket/walrus
    region: eu-west-1
    secretName: bucket-keys
  # To begin with the newest backup there:
  # restore:
  #   from: s3://my-bucket/walrus
