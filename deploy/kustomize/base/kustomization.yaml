# Deploys the host in a cluster, without its permissions, which depend on the Configurators that it runs.
# ../pod-config shows how to add them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: configurator
labels:
  - pairs:
      app.kubernetes.io/name: configurator
    includeSelectors: true
resources:
  - namespace.yaml
  - crd.yaml
  - commands.yaml
  - service-account.yaml
  - deployment.yaml
  - service.yaml
  - pod-disruption-budget.yaml
  - network-policy.yaml
  - service-monitor.yaml
configMapGenerator:
  - name: configurator
    files:
      - config.toml
