# Health checks of Walrus's resources for Argo CD (docs/kubernetes.md#flux-argo-cd-and-velero):
#   kubectl -n argocd patch configmap argocd-cm --patch-file helm/argocd-health.yaml
data:
  resource.customizations.health.walrus.io_WalrusCluster: &check |
    -- By the reason of a Ready that is not True. Any other reason is Degraded.
    local healthOf = {
      NotBootstrapped = "Progressing",
      InProgress = "Progressing",
      Deleting = "Progressing",
      ClusterNotFound = "Progressing",
      ClusterUnreachable = "Progressing",
      AwaitingMirror = "Progressing",
      Starting = "Progressing",
      WorkersNotReady = "Progressing",
      NoTopics = "Progressing",
      CuttingOver = "Progressing",
      Paused = "Suspended",
      ClusterPaused = "Suspended",
      Suspended = "Suspended",
    }
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready, replicated = conditions.Ready, conditions.FullyReplicated
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "Waiting for the Walrus operator" }
    end
    if ready.status ~= "True" then
      return { status = healthOf[ready.reason] or "Degraded", message = ready.message }
    end
    if conditions.Paused ~= nil and conditions.Paused.status == "True" then
      return { status = "Suspended", message = conditions.Paused.message }
    end
    if replicated ~= nil and replicated.status ~= "True" then
      return { status = "Progressing", message = replicated.message }
    end
    return { status = "Healthy", message = ready.message }
  resource.customizations.health.walrus.io_WalrusTopic: *check
  resource.customizations.health.walrus.io_WalrusUser: *check
  resource.customizations.health.walrus.io_WalrusMirror: *check
