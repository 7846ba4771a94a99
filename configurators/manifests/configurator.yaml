apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: manifests
spec:
  watch: {apiVersion: manifests.configurator.dev/v1alpha1, kind: Application}
  module: {file: manifests.wasm}
  chain:
    phases:
      - {name: root}
      - {name: apply}
  sets: {}
  # Enough for all of kube-prometheus, which is 5.7 MB of YAML.
  limits: {deadline: 20s, memory: 512Mi, inputSize: 32Mi, outputSize: 32Mi}
  # The kinds of the objects in manifests.
  capabilities:
    kubernetes:
      - apiGroups: [""]
        resources: [configmaps, namespaces, persistentvolumeclaims, pods, secrets, serviceaccounts, services]
        namespaces: &all ["*"]
        verbs: &verbs [get, apply, delete, watch]
      # The manifests themselves.
      - {apiGroups: [""], resources: [configmaps], namespaces: *all, verbs: [list]}
      - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], namespaces: *all, verbs: *verbs}
      - {apiGroups: [batch], resources: [cronjobs, jobs], namespaces: *all, verbs: *verbs}
      - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], namespaces: *all, verbs: *verbs}
      - {apiGroups: [networking.k8s.io], resources: [ingressclasses, ingresses, networkpolicies], namespaces: *all, verbs: *verbs}
      - {apiGroups: [policy], resources: [poddisruptionbudgets], namespaces: *all, verbs: *verbs}
      - {apiGroups: [storage.k8s.io], resources: [storageclasses], namespaces: *all, verbs: *verbs}
      # These kinds grant permissions. Remove any that your manifests do not contain.
      - apiGroups: [rbac.authorization.k8s.io]
        resources: [clusterrolebindings, clusterroles, rolebindings, roles]
        namespaces: *all
        verbs: *verbs
      - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], namespaces: *all, verbs: *verbs}
      - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], namespaces: *all, verbs: *verbs}
      - apiGroups: [admissionregistration.k8s.io]
        resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
        namespaces: *all
        verbs: *verbs
      # Kinds that the manifests define.
      - apiGroups: [monitoring.coreos.com]
        resources: [alertmanagerconfigs, alertmanagers, podmonitors, probes, prometheusagents, prometheuses, prometheusrules, scrapeconfigs, servicemonitors, thanosrulers]
        namespaces: *all
        verbs: *verbs
