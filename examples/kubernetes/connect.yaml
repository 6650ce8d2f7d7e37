# Kafka Connect for the cluster of docs/kubernetes-quickstart.md. Its REST API has no authentication,
# so any pod that reaches it can act as this user.
apiVersion: walrus.io/v1alpha1
kind: WalrusUser
metadata:
  name: connect
spec:
  cluster: walrus
  rules:
    - { resource: Topic, name: connect-*, operations: [Create, Read, Write] }
    - { resource: Group, name: connect-*, operations: [Read] }
    # The topics of your connectors.
    - { resource: Topic, name: orders, operations: [Read, Write] }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: connect
data:
  worker.properties: |
    group.id=connect-cluster
    config.storage.topic=connect-configs
    offset.storage.topic=connect-offsets
    offset.storage.partitions=3
    status.storage.topic=connect-status
    key.converter=org.apache.kafka.connect.storage.StringConverter
    value.converter=org.apache.kafka.connect.storage.StringConverter
    plugin.discovery=service_load
    # Kafka's demo connectors, which read and write any file of the pod. Replace them with yours.
    plugin.path=/opt/kafka/libs/connect-file-4.3.1.jar
  # The connectors' clients do not inherit the worker's security settings.
  start.sh: |
    {
      cat /config/worker.properties
      echo "rest.advertised.host.name=$POD_IP"
      for prefix in '' producer. consumer. admin.; do
        sed "s/^/$prefix/" /etc/walrus/user/java.properties
      done
    } > /tmp/worker.properties
    exec /opt/kafka/bin/connect-distributed.sh /tmp/worker.properties
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: connect
spec:
  selector:
    matchLabels: { app: connect }
  template:
    metadata:
      labels: { app: connect }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: connect
          image: apache/kafka:4.3.1
          command: [sh, -e, /config/start.sh]
          env:
            - { name: KAFKA_HEAP_OPTS, value: -Xmx512m }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          readinessProbe:
            httpGet: { path: /health, port: 8083 }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: user, mountPath: /etc/walrus/user }
            - { name: config, mountPath: /config }
      volumes:
        - { name: user, secret: { secretName: walrus-user-connect } }
        - { name: config, configMap: { name: connect } }
---
apiVersion: v1
kind: Service
metadata:
  name: connect
spec:
  selector: { app: connect }
  ports:
    - { name: http, port: 8083 }
