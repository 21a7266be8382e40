# An Argo CD health check for RaftClusters:
#   kubectl --namespace argocd patch configmap argocd-cm --patch-file examples/argocd/health.yaml
data:
  resource.customizations.health.quorate.dev_RaftCluster: |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready = conditions.Ready

    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not observed this spec yet." }
    end
    if conditions.Stalled ~= nil and conditions.Stalled.status == "True" then
      return { status = "Degraded", message = conditions.Stalled.message }
    end
    if obj.metadata.deletionTimestamp ~= nil then
      return { status = "Progressing", message = ready.message }
    end
    if conditions.Degraded ~= nil and conditions.Degraded.status == "True" then
      return { status = "Degraded", message = conditions.Degraded.message }
    end
    if conditions.Paused ~= nil and conditions.Paused.status == "True" then
      return { status = "Suspended", message = conditions.Paused.message }
    end
    if ready.reason == "Hibernating" then
      return { status = "Suspended", message = ready.message }
    end
    if ready.status == "True" then
      return { status = "Healthy", message = ready.message }
    end
    return { status = "Progressing", message = ready.message }
