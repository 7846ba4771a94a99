# Deploys two hosts that need nothing but the cluster:
#
#   kubectl apply --server-side --kustomize deploy/kustomize/cluster-store
#
# rbac.yaml has only the host's own permissions. To add those of your Configurators, pass all of them at once:
#
#   configurator rbac --cluster-store --filename first.yaml --filename second.yaml > rbac.yaml
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - rbac.yaml
images:
  - name: configurator
    newName: configurator
    newTag: 0.6.0
configMapGenerator:
  - name: configurator
    namespace: configurator
    behavior: replace
    files:
      - config.toml
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: configurator, namespace: configurator}
      spec:
        template:
          spec:
            containers:
              - name: configurator
                volumeMounts:
                  - {mountPath: /etcd, $patch: delete}
            volumes:
              - {name: etcd, $patch: delete}
              - {name: modules, configMap: {optional: true}}
  # Remove this patch if the cluster has the Prometheus Operator.
  - patch: |
      apiVersion: monitoring.coreos.com/v1
      kind: ServiceMonitor
      metadata: {name: configurator, namespace: configurator}
      $patch: delete
