#!/usr/bin/env bash
# Writes the fixtures of this folder with the released program. The folders `manifests`, `additions`, `chart` and `settings` are its inputs.
#
# Usage: make.sh PROGRAM CHECKOUT SERVE [STEP...]
#   PROGRAM       `configurator`, built from commit 1fbe0fd4
#   CHECKOUT      a checkout of that commit
#   SERVE         `rust/serve.rs`, built with the crates of that commit
# Needs cargo, kubectl, GNU tar, and in INTERPRETERS the folder with the interpreters of that commit.
# Set WORK to keep the intermediate files between steps.
set -euo pipefail
program=$(realpath "$1") checkout=$(realpath "$2") serve=$(realpath "$3")
shift 3
here=$(dirname "$(realpath "$0")")
cd "${WORK:-$(mktemp -d)}"
cp -r "$here"/{manifests,additions,chart,settings} .
export NO_COLOR=1 HOSTNAME=released KUBECONFIG=$PWD/data/kubeconfig KUBECACHEDIR=$PWD/kube CONFIGURATOR_MODULE_CACHE=$PWD/compiled
trap 'jobs -p | xargs -r kill' EXIT

pack() { tar --create --sort=name --owner=0 --group=0 --numeric-owner --mtime=2000-01-01 "${@:2}" | gzip -9n > "$here/$1.tar.gz"; }

# Prints the help of a command and of its subcommands.
print_help() {
  echo "\$ configurator${*:+ $*}"
  env -u CONFIGURATOR_MODULE_CACHE "$program" "$@" -h
  for command in $("$program" "$@" -h | sed -n 's/^  \([a-z][a-z-]*\)  \+[A-Z].*/\1/p'); do
    [ "$command" = help ] || print_help "$@" "$command"
  done
}

# Starts a host, and waits until it prints the first argument. A host with a suspended Configurator never settles.
start_host() {
  rm -f host.log
  "$program" run "${@:2}" > host.log &
  until grep -qs "$1" host.log; do kill -0 $!; sleep 1; done
}

# Leaves a waiting flow, a set with two revisions, and the ledger entry of a deleted object. The first argument is the folder of the
# manifests, and the others go to the host.
populate() {
  local host=("$program" run "${@:2}")
  "${host[@]}" --until-settled -f "$1"
  sed s/spring/autumn/ manifests/objects.yaml > autumn.yaml
  "${host[@]}" --until-settled -f manifests/set.yaml -f autumn.yaml
  start_host '✓ shops default/books' "${@:2}"
  "$program" suspend default/visitors
  until kubectl get configurator visitors --output 'jsonpath={.status}' | grep -q Suspended; do kill -0 $!; sleep 1; done
  kubectl delete configmap bob
  kubectl get configmaps books-page books-staged --output json --show-managed-fields > written.json
  kill $!
  wait $!
}

step_sources() {
  rm -rf projects
  mkdir projects
  for project in {rust,go,javascript,typescript,python}-set {rust,go,typescript,python}-operator c-chain; do
    "$program" new "${project%-*}" "released-${project#*-}" --template "${project#*-}" --folder "projects/$project"
    rm -r "projects/$project"/{sdk,.schemas}
  done
  CONFIGURATOR_MODULES="[$INTERPRETERS]" "$program" new --from-chart chart --kind Vault vault --folder projects/chart
  rm -rf projects/chart/.schemas
  print_help > commands.txt
  "$program" schema Settings > settings.schema.json
  sed s/127.0.0.1:0/127.0.0.1:1/ additions/reports.yaml > reports.yaml
  "$program" rbac --name host --namespace host --cluster-store --filename manifests/set.yaml --filename manifests/flow.yaml \
    --filename reports.yaml --filename additions/python.yaml --filename projects/chart > "$here/roles.yaml"
  pack sources projects commands.txt settings.schema.json
}

step_modules() {
  mkdir -p modules .cargo
  [ -d build ] || "$program" new rust released --template machine --folder build
  # Keep the paths of this computer out of the module.
  local crates flags=""
  for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+="'--remap-path-prefix=$crates=crates',"; done
  echo "target.'cfg(all())'.rustflags = [$flags]" > .cargo/config.toml
  rm -r build/src
  git -C "$checkout" archive 1fbe0fd4:tests/modules/scripted src | tar --extract --touch --directory build
  env CARGO_PROFILE_RELEASE_{OPT_LEVEL=s,LTO=true,DEBUG=false,STRIP=true,PANIC=abort} CARGO_TARGET_DIR="$PWD/target" \
    "$program" build build --no-revision --output modules/scripted.wasm
}

step_embedded() {
  rm -rf data recordings
  populate manifests --config settings/local.toml --record recordings
  rm -f data/kubeconfig data/admin.*
  # The archive holds the bytes of linked files once.
  ln -f modules/scripted.wasm recordings/.modules/*
  pack embedded modules data recordings written.json
}

# Seals cover uids, and a real cluster assigns new uids to restored objects. The host therefore uses an embedded API as its cluster.
start_cluster() {
  rm -rf data request.txt
  mkdir data
  "$serve" &
  api=$!
  stores=(--config settings/store.toml --data-dir data)
  until [ -s data/kubeconfig ]; do kill -0 $api; sleep 1; done
}

stop_cluster() {
  kill -INT $api
  wait $api
  rm -f data/kubeconfig data/admin.*
}

step_cluster() {
  start_cluster
  rm -rf variant
  cp -r manifests variant
  sed -i 's/^  machine:/&\n    state: {in: ConfigStore}/' variant/flow.yaml
  cp additions/policy.yaml variant
  populate variant "${stores[@]}"

  # The host dies while it waits for a response.
  sed "s/127.0.0.1:0/$(cat endpoint.txt)/" additions/reports.yaml > reports.yaml
  CONFIGURATOR_HTTP_INTERNAL_HOSTS=$(cat endpoint.txt) "$program" run "${stores[@]}" -f reports.yaml &
  until grep -qs 'written at' request.txt; do kill -0 $!; sleep 1; done
  kill -KILL $!
  wait $! || true
  # The port of the endpoint may belong to another program when a test runs.
  kubectl patch clusterconfigurator reports --type json --patch \
    '[{"op": "add", "path": "/spec/endpoints/0/url", "value": "http://127.0.0.1:0/reports"}]'
  stop_cluster
  pack cluster data written.json request.txt
}

step_operators() {
  start_cluster
  "$program" run "${stores[@]}" --modules "$INTERPRETERS" --modules projects/chart --until-settled \
    -f additions/python.yaml -f additions/javascript.yaml -f projects/chart
  kubectl get configmap/greeting-python configmap/greeting-javascript {configmap,secret}/example --output json --show-managed-fields > written.json
  stop_cluster
  pack operators data written.json
}

# Leaves a set whose Configurator was deleted under `Keep`, and two Configurators that run their last good revision.
step_later() {
  start_cluster
  mkdir -p once
  cp modules/scripted.wasm once
  local host=("${stores[@]}" --modules "$INTERPRETERS" --modules once)
  "$program" run "${host[@]}" --until-settled \
    -f additions/kept.yaml -f additions/python.yaml -f manifests/set.yaml -f manifests/objects.yaml -f manifests/flow.yaml
  start_host '✓ kept default/tenant' "${host[@]}"
  kubectl delete clusterconfigurator kept releases
  kubectl patch clusterconfigurator hello-python --type merge --patch '{"spec": {"module": {"python": "def broken(:"}}}'
  kubectl patch clusterconfigurator shops --type merge --patch '{"spec": {"module": {"file": "absent.wasm"}}}'
  kubectl wait clusterconfigurators --all --for 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}=RunningPrevious'
  kill $!
  wait $!
  kubectl get secret/tenant-login configmap/tenant-settings --output json --show-managed-fields > written.json
  stop_cluster
  pack later data written.json
}

step_checksums() {
  (cd "$here" && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs sha256sum > "$here.sha256")
}

[ $# -gt 0 ] || set -- sources modules embedded cluster operators later checksums
for step; do "step_$step"; done
