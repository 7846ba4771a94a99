# Health checks for Argo CD, as a patch of its ConfigMap argocd-cm. For a kind with `statusConditions`, copy a key and change its name to
# resource.customizations.health.GROUP_KIND.
data:
  resource.customizations.health.configurator.dev_Configurator: &health |
    local status = obj.status or {}
    local found = {}
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end
    local function holds(name)
      return found[name] ~= nil and found[name].status == "True"
    end
    local ready = found.Ready
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "no host has reported on this generation"}
    end
    for _, name in ipairs({"Stalled", "Degraded"}) do
      if holds(name) then
        return {status = "Degraded", message = found[name].message}
      end
    end
    if holds("Ready") then
      return {status = "Healthy", message = ready.message}
    elseif ready.reason == "Suspended" then
      return {status = "Suspended", message = ready.message}
    elseif holds("Reconciling") then
      return {status = "Progressing", message = ready.message}
    end
    return {status = "Degraded", message = ready.message}
  resource.customizations.health.configurator.dev_ClusterConfigurator: *health
