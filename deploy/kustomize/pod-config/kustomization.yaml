# Deploys the host with the permissions for configurators/pod-config:
#
#   kubectl create namespace configurator
#   kubectl --namespace configurator create configmap configurator-modules --from-file=pod_config.wasm
#   kubectl apply --server-side --kustomize deploy/kustomize/pod-config
#   kubectl apply --server-side --filename configurators/pod-config/configurator.yaml
#
# This command prints the permissions:
#
#   configurator rbac --filename configurators/pod-config --no-statuses
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - rbac.yaml
images:
  - name: configurator
    newName: configurator
    newTag: 0.6.0
