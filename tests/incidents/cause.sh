#!/usr/bin/env bash
# Causes the named incidents in a test cluster, and waits until the host reports them. See README.md.
set -euo pipefail
kubeconfig=$(realpath "${1:?usage: cause.sh KUBECONFIG INCIDENT...}")
shift
cd "$(dirname "$0")"

kubectl() { command kubectl --kubeconfig "$kubeconfig" "$@"; }

# Waits until the objects contain a text.
await() {
  local text=$1 found
  shift
  SECONDS=0
  until found=$(kubectl get --output yaml "$@") && [[ $found == *"$text"* ]]; do
    if ((SECONDS > 90)); then
      echo "$* does not contain '$text': $found"
      return 1
    fi
    sleep 0.5
  done
}

kubectl apply --server-side --filename setup.yaml
for kind in upgrades.example.com {configurators,clusterconfigurators,configuratorpolicies}.configurator.dev; do
  await 'reason: InitialNamesAccepted' crd "$kind"
done

for incident; do
  if [ "$incident" = quota ]; then
    kubectl create quota objects --namespace marketing --hard configmaps=0
    # The cluster runs no controller that would write this status.
    kubectl patch quota objects --namespace marketing --subresource status \
      --patch '{"status": {"hard": {"configmaps": 0}, "used": {"configmaps": 0}}}'
  fi
  kubectl apply --server-side --filename "$incident.yaml"
done

for incident; do
  case $incident in
    permission) await forbidden configurator backups --namespace shop ;;
    quota) await exceeded clusterconfigurator websites ;;
    exception) await 'failed: 2' clusterconfigurator reports ;;
    store) await SinkUnavailable clusterconfigurator credentials ;;
    member)
      await orders-postgres statefulsets --namespace shop
      kubectl patch statefulset orders-postgres --namespace shop --subresource status \
        --patch '{"status": {"observedGeneration": 1, "replicas": 3, "readyReplicas": 1}}'
      ;;
    approval) for name in catalog reviews; do await 'closes all' upgrade "$name" --namespace shop; done ;;
  esac
done
