# Five nodes on local NVMe disks, one per host and spread over zones; one may fail and another be under maintenance.
apiVersion: walrus.io/v1alpha1
kind: WalrusCluster
metadata:
  name: walrus
spec:
  replicas: 5
  metadataVoters: 5
  storage:
    storageClassName: local-nvme
    size: 500Gi
    retention:
      onDelete: Retain
  placement:
    topologyKey: topology.kubernetes.io/zone
    nodeSelector:
      node.kubernetes.io/instance-type: nvme
    tolerations:
      - key: dedicated
        operator: Equal
        value: walrus
        effect: NoSchedule
  resources:
    requests:
      cpu: '2'
      memory: 2Gi
    limits:
      memory: 4Gi
  drainTimeout: 60s
  upgrade:
    strategy: Rolling
    catchUpTimeout: 30m
  networkPolicy: true
  # The operator issues and renews the certificates. Users are WalrusUser objects.
  security:
    tls:
      clients: Required
      nodes: Required
      http: Required
    accessControl: Enforced
    aclSemantics: Kafka
    authentication:
      required: true
  monitoring:
    podMonitor: true
    prometheusRule: true
    # The namespace of Prometheus, which the NetworkPolicy admits to the http port.
    namespaces: [monitoring]
  config:
    maxSegmentBytes: 1GiB
    minReplicationFactor: 3
    maxTimestampAhead: 1h
    scrubBytesPerSecond: 20MiB
