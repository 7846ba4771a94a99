# A merge patch that turns the spec in requests.yaml into a machine.
chain: null
machine:
  phases: [{name: Running, stable: true, upkeep: remedy}]
sets: {}
parameters:
  remedy:
    desired: {entries: [{name: member, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-member"}}}]}
