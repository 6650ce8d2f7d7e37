# Scales the WalrusCluster `walrus` by its nodes' measured pressure. See "Autoscale" in docs/kubernetes-runbook.md.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: walrus
spec:
  scaleTargetRef:
    apiVersion: walrus.io/v1alpha1
    kind: WalrusCluster
    name: walrus
  minReplicas: 3
  maxReplicas: 6
  metrics:
    - type: Pods
      pods:
        metric:
          name: walrus_node_pressure_ratio
        target:
          type: AverageValue
          averageValue: 700m # event loops that clients keep busy for 70% of the time
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 60
    # A node that leaves copies all its data to the others, so scale in reluctantly.
    scaleDown:
      stabilizationWindowSeconds: 3600
      policies:
        - type: Pods
          value: 1
          periodSeconds: 1800
