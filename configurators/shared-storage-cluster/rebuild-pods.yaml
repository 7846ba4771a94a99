# A step group. Flows that change the spec of Pods use it as a step.
flowName: RebuildPods
recoverFromFirstStep: false
steps:
  - {className: workflow_shared.Plan, stepName: Plan}
  - {className: workflow_shared.RebuildRoPods, stepName: RebuildRoPods}
  - {className: workflow_shared.RebuildRwPod, stepName: RebuildRwPod}
  - {className: workflow_shared.AddToClusterManager, stepName: AddToClusterManager}
