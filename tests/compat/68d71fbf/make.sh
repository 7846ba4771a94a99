#!/usr/bin/env bash
# Writes the fixtures of this folder with the released program. The folders `manifests` and `settings` are its inputs.
#
# Usage: make.sh PROGRAM CHECKOUT SERVERS.json [STEP...]
#   PROGRAM       `configurator`, built from commit 68d71fbf
#   CHECKOUT      a checkout of that commit
#   SERVERS.json  the description that the launcher of the test servers prints
# Needs cargo, kubectl, etcdctl, curl, jq and GNU tar. Set WORK to keep the intermediate files between steps.
set -euo pipefail
program=$(realpath "$1") checkout=$(realpath "$2") servers=$(realpath "$3")
shift 3
here=$(dirname "$(realpath "$0")")
cd "${WORK:-$(mktemp -d)}"
cp -r "$here/manifests" "$here/settings" .
export NO_COLOR=1 HOSTNAME=released KUBECONFIG=$PWD/data/kubeconfig KUBECACHEDIR=$PWD/kube CONFIGURATOR_MODULE_CACHE=$PWD/compiled
trap 'jobs -p | xargs -r kill' EXIT

pack() { tar --create --sort=name --owner=0 --group=0 --numeric-owner --mtime=2000-01-01 "${@:2}" | gzip -9n > "$here/$1.tar.gz"; }
server() { jq --raw-output "$1" "$servers"; }
vault() { curl -fsS --cacert "$(server .ca)" -H "X-Vault-Token: $(server .vault.token)" "$(server .vault.url)/v1/secret/$1"; }

# Prints the help of a command and of its subcommands.
print_help() {
  echo "\$ configurator${*:+ $*}"
  env -u CONFIGURATOR_MODULE_CACHE "$program" "$@" -h
  for command in $("$program" "$@" -h | sed -n '/^Commands:/,/^$/s/^  \([a-z-]\+\).*/\1/p'); do
    [ "$command" = help ] || print_help "$@" "$command"
  done
}

# Prints the current version of each secret below a folder of Vault.
print_secrets() {
  for key in $(vault "metadata/released/$1?list=true" | jq --raw-output '.data.keys[] | @uri | sub("%2F$"; "/")'); do
    case $key in
      */) print_secrets "$1$key" ;;
      *) vault "data/released/$1$key" | jq --arg path "$1$key" '{$path, version: .data.metadata.version, data: .data.data}' ;;
    esac
  done
}

# Leaves a waiting flow, a set with two revisions, and the ledger entry of a deleted object. The arguments go to the host.
populate() {
  rm -rf data host.log
  local host=("$program" run --config settings/local.toml "$@")
  "${host[@]}" --until-settled -f manifests
  sed s/spring/autumn/ manifests/objects.yaml > autumn.yaml
  "${host[@]}" --until-settled -f manifests/set.yaml -f autumn.yaml
  "${host[@]}" > host.log &
  until grep -qs 'the API is served' host.log; do kill -0 $! && sleep 1; done
  "$program" suspend default/visitors
  until kubectl get configurator visitors --output 'jsonpath={.status}' | grep -q Suspended; do kill -0 $! && sleep 1; done
  kubectl delete configmap bob
  kubectl get configmaps books-page books-staged --output json --show-managed-fields > written.json
  kill $!
  wait
  rm -f data/kubeconfig data/admin.*
}

step_sources() {
  rm -rf projects checkout "$here/rust"
  mkdir -p projects checkout "$here/rust"
  for language in rust go javascript python c; do
    "$program" new "$language" "released-$language" --template machine --folder "projects/$language"
    rm -r "projects/$language/sdk"
  done
  cp -r projects/rust/{src,tests} "$checkout"/examples/{embed,custom-sink}.rs "$here/rust"
  git -C "$checkout" archive HEAD tests/scenarios examples/testing ':(glob)configurators/*/*.yaml' | tar --extract --directory checkout
  print_help > commands.txt
  "$program" schema Settings > settings.schema.json
  pack sources projects checkout commands.txt settings.schema.json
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
  pack embedded modules data recordings written.json
}

# Seals cover uids, and a real cluster assigns new uids to restored objects. The objects therefore stay in the embedded API.
step_servers() {
  CONFIGURATOR_ETCD__CA=$(server .ca) CONFIGURATOR_ETCD__CERT=$(server .store.cert) CONFIGURATOR_ETCD__KEY=$(server .store.key) \
    CONFIGURATOR_VAULT__ADDRESSES=$(server .vault.url) CONFIGURATOR_VAULT__CA=$(server .ca) CONFIGURATOR_VAULT__PREFIX=released \
    CONFIGURATOR_VAULT__AUTH__METHOD=token CONFIGURATOR_VAULT__AUTH__TOKEN=$(server .vault.token) \
    populate --etcd-endpoint "$(server '.store.endpoints[0]')" --etcd-prefix released/
  etcdctl --endpoints "$(server '.store.endpoints[0]')" --cacert "$(server .ca)" --cert "$(server .store.cert)" \
    --key "$(server .store.key)" get --prefix released/ --write-out json |
    jq '.kvs | map({key: (.key | @base64d | ltrimstr("released/")), value: (.value // "" | @base64d)}) | from_entries' > etcd.json
  print_secrets "" | jq --slurp . > vault.json
  pack servers data etcd.json vault.json written.json
}

step_checksums() {
  (cd "$here" && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs sha256sum > "$here.sha256")
}

[ $# -gt 0 ] || set -- sources module embedded servers checksums
for step; do "step_$step"; done
