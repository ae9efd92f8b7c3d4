# Teaches Argo CD the health of Moorage's resources. Add these keys to its ConfigMap:
#   kubectl patch configmap argocd-cm --namespace argocd --patch-file deploy/argocd-health.yaml
# Each kind has a key of its own, because a wildcard would replace the key resource.customizations, which may hold other checks.
data:
  resource.customizations.health.moorage.io_StorageCluster: &health |
    local current = {}
    for _, condition in ipairs(obj.status and obj.status.conditions or {}) do
      if condition.observedGeneration == obj.metadata.generation then
        current[condition.type .. "=" .. condition.status] = condition.message
      end
    end
    local verdicts = {
      {"Stalled=True", "Degraded"},
      {"Reconciled=False", "Degraded"},
      {"Reconciling=True", "Progressing"},
      {"Degraded=True", "Degraded"},
      {"Reconciling=False", "Healthy"},
      {"Ready=True", "Healthy"},
    }
    for _, verdict in ipairs(verdicts) do
      if current[verdict[1]] then
        return {status = verdict[2], message = current[verdict[1]]}
      end
    end
    return {status = "Progressing", message = "the operator has not processed the present spec yet"}
  resource.customizations.health.moorage.io_Volume: *health
  resource.customizations.health.moorage.io_Snapshot: *health
  resource.customizations.health.moorage.io_Backup: *health
  resource.customizations.health.moorage.io_ScheduledBackup: *health
  resource.customizations.health.moorage.io_Restore: *health
  resource.customizations.health.moorage.io_Import: *health
  resource.customizations.health.moorage.io_StorageUser: *health
  resource.customizations.health.moorage.io_BucketClaim: *health
