#!/usr/bin/env bash
# Writes the stored data of this folder with the released program. The folders `manifests` and `settings` are its inputs.
#
# Usage: make.sh PROGRAM CHECKOUT SERVERS.json [STEP...]
#   PROGRAM       `configurator`, built from commit 18dd30a
#   CHECKOUT      a checkout of that commit
#   SERVERS.json  the description that the launcher of the test servers prints
# Needs cargo, kubectl, curl, jq and GNU tar. Set WORK to keep the intermediate files between steps.
set -euo pipefail
program=$(realpath "$1") checkout=$(realpath "$2") servers=$(realpath "$3")
shift 3
here=$(dirname "$(realpath "$0")")
cd "${WORK:-$(mktemp -d)}"
cp -r "$here/manifests" "$here/settings" .
export XDG_CACHE_HOME=$PWD/cache NO_COLOR=1 HOSTNAME=released KUBECONFIG=$PWD/data/kubeconfig KUBECACHEDIR=$PWD/kube CONFIGURATOR_MODULE_CACHE=$PWD/compiled
trap 'jobs -p | xargs -r kill' EXIT

pack() { tar --create --sort=name --owner=0 --group=0 --numeric-owner --mtime=2000-01-01 "${@:2}" | gzip -9n > "$here/$1.tar.gz"; }
server() { jq --raw-output "$1" "$servers"; }
vault() { curl -fsS --cacert "$(server .ca)" -H "X-Vault-Token: $(server .vault.token)" "$(server .vault.url)/v1/secret/$1"; }

# Prints the current version of each secret below a folder of Vault.
print_secrets() {
  for key in $(vault "metadata/released/$1?list=true" | jq --raw-output '.data.keys[] | @uri | sub("%2F$"; "/")'); do
    case $key in
      */) print_secrets "$1$key" ;;
      *) vault "data/released/$1$key" | jq --arg path "$1$key" '{$path, version: .data.metadata.version, data: .data.data}' ;;
    esac
  done
}

uid() { kubectl get "$@" --output 'jsonpath={.metadata.uid}'; }
until_status() { until kubectl get "$1" --output 'jsonpath={.status}' | grep -q "$2"; do kill -0 $! || exit; sleep 1; done; }

# Creates a Command that sends a signal to a Release.
signal() {
  kubectl create --filename - <<< "{\"apiVersion\": \"configurator.dev/v1alpha1\", \"kind\": \"Command\", \"metadata\": {\"name\": \"$2\"},
    \"spec\": {\"configurator\": \"in-$1\", \"target\": {\"name\": \"$1\", \"uid\": \"$(uid release "$1")\"}, \"by\": \"admin\",
      \"verb\": \"Signal\", \"signal\": {\"name\": \"$2\"}}}"
}

# Leaves three flows that wait in an earlier version of their Flow, a finished and a pending Command, the ledger entry of a deleted object,
# a finalizer, and an object that a Configurator owns. The arguments go to the host.
populate() {
  rm -rf data host.log
  local host=("$program" run --config settings/local.toml "$@")
  "${host[@]}" --until-settled -f manifests
  sed s/-published/-edited/ manifests/flows.yaml > edited.yaml
  "${host[@]}" -f edited.yaml > host.log &
  until grep -qs 'applied' host.log; do kill -0 $! || exit; sleep 1; done
  signal status noted
  until_status command/noted Done
  for name in visitors in-store; do
    kubectl patch configurator "$name" --type merge --patch '{"spec": {"suspend": true}}'
    until_status "configurator/$name" Suspended
  done
  signal store approved
  kubectl delete configmap bob
  kubectl create configmap owned
  kubectl patch configmap owned --patch "metadata: {ownerReferences: [
    {apiVersion: configurator.dev/v1alpha1, kind: Configurator, name: guests, uid: '$(uid configurator guests)'}]}"
  kill $!
  wait
  rm -f data/kubeconfig
}

step_module() {
  mkdir -p modules .cargo
  [ -d clone ] || git clone --quiet "$checkout" clone
  # Keep the paths of this computer out of the module.
  local crates flags=""
  for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+="'--remap-path-prefix=$crates=crates',"; done
  echo "target.'cfg(all())'.rustflags = [$flags]" > .cargo/config.toml
  env CARGO_PROFILE_RELEASE_{OPT_LEVEL=s,LTO=true,DEBUG=false,STRIP=true,PANIC=abort} CARGO_TARGET_DIR="$PWD/target" \
    "$program" build clone/tests/modules/scripted --output modules
}

step_embedded() {
  rm -rf recordings
  populate --record recordings
  # The archive holds the bytes of linked files once.
  ln -f modules/scripted.wasm recordings/.modules/*
  pack embedded modules data recordings
}

step_servers() {
  CONFIGURATOR_ETCD__CA=$(server .ca) CONFIGURATOR_ETCD__CERT=$(server .store.cert) CONFIGURATOR_ETCD__KEY=$(server .store.key) \
    CONFIGURATOR_VAULT__ADDRESSES=$(server .vault.url) CONFIGURATOR_VAULT__CA=$(server .ca) CONFIGURATOR_VAULT__PREFIX=released \
    CONFIGURATOR_VAULT__AUTH__METHOD=token CONFIGURATOR_VAULT__AUTH__TOKEN=$(server .vault.token) \
    populate --etcd-endpoint "$(server '.store.endpoints[0]')" --etcd-prefix released/
  jq --null-input '{key: "released/", range_end: "released0"} | map_values(@base64)' |
    curl -fsS --cacert "$(server .ca)" --cert "$(server .store.cert)" --key "$(server .store.key)" --data @- \
      "$(server '.store.endpoints[0]')/v3/kv/range" |
    jq '.kvs | map({key: (.key | @base64d | ltrimstr("released/")), value: (.value // "" | @base64d)}) | from_entries' > etcd.json
  print_secrets "" | jq --slurp . > vault.json
  pack servers data etcd.json vault.json
}

step_checksums() {
  (cd "$here" && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs sha256sum > "$here.sha256")
}

[ $# -gt 0 ] || set -- module embedded servers checksums
for step; do "step_$step"; done
