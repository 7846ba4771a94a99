#!/usr/bin/env bash
# Writes the fixtures of this folder with the released program. The folders `manifests`, `additions`, `chart` and `settings` are its inputs.
#
# Usage: make.sh PROGRAM CHECKOUT SERVE [STEP...]
#   PROGRAM       `configurator`, built from commit 5d944171
#   CHECKOUT      a checkout of that commit
#   SERVE         `rust/serve.rs`, built with the crates of that commit
# Needs cargo, jq, GNU tar, openssl, kubectl, kube-apiserver, etcd, etcdctl, and in INTERPRETERS the folder with the interpreters of that commit.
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
  rm -rf projects sdks checkout
  mkdir projects sdks checkout
  for project in {rust,go,javascript,typescript,python,c}-{chain,batch,graph,machine} {rust,go,javascript,typescript,python}-set \
    {rust,go,typescript,python}-operator {javascript,python}-plain; do
    "$program" new "${project%-*}" "released-${project#*-}" --template "${project#*-}" --folder "projects/$project"
    # The projects of a language have the same copy of the SDK.
    [[ $project != *-chain ]] || mv "projects/$project/sdk" "sdks/${project%-*}"
    rm -rf "projects/$project"/{sdk,.schemas}
  done
  rm -r sdks/{rust,c}
  git -C "$checkout" archive 5d944171 tests/scenarios ':(glob)tests/modules/webhooks/*.yaml' examples \
    ':(glob)configurators/*/*.yaml' ':(glob)configurators/*/scenarios/*' | tar --extract --directory checkout
  rm -rf "$here"/rust/{set,accounts}
  mkdir "$here/rust/set"
  cp -r projects/rust-set/{src,tests} "$here/rust/set"
  cp -r checkout/examples/accounts/src "$here/rust/accounts"
  cp checkout/examples/{embed,custom-sink}.rs "$here/rust"
  print_help > commands.txt
  "$program" schema Settings > settings.schema.json
  pack sources projects sdks checkout commands.txt settings.schema.json

  CONFIGURATOR_MODULES="[$INTERPRETERS]" "$program" new --from-chart chart --kind Vault vault --folder projects/chart
  rm -rf projects/chart/.schemas
  pack project projects/chart
  sed s/127.0.0.1:0/127.0.0.1:1/ additions/reports.yaml > reports.yaml
  "$program" rbac --name host --namespace host --cluster-store --filename manifests/set.yaml --filename manifests/flow.yaml \
    --filename reports.yaml --filename additions/python.yaml --filename projects/chart > "$here/roles.yaml"
}

step_modules() {
  mkdir -p modules .cargo
  [ -d build ] || "$program" new rust released --template machine --folder build
  # Keep the paths of this computer out of the module.
  local crates flags=""
  for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+="'--remap-path-prefix=$crates=crates',"; done
  echo "target.'cfg(all())'.rustflags = [$flags]" > .cargo/config.toml
  for source in tests/modules/scripted examples/accounts; do
    rm -r build/src
    git -C "$checkout" archive "5d944171:$source" src | tar --extract --touch --directory build
    env CARGO_PROFILE_RELEASE_{OPT_LEVEL=s,LTO=true,DEBUG=false,STRIP=true,PANIC=abort} CARGO_TARGET_DIR="$PWD/target" \
      "$program" build build --no-revision --output "modules/${source##*/}.wasm"
  done
}

step_embedded() {
  rm -rf data recordings logins
  # These recordings have the values of a Secret.
  "$program" run --modules modules --until-settled --record logins -f additions/logins.yaml
  ln -f modules/scripted.wasm logins/.modules/*
  populate manifests --config settings/local.toml --record recordings
  rm -f data/kubeconfig data/admin.*
  # The archive holds the bytes of linked files once.
  ln -f modules/scripted.wasm recordings/.modules/*
  pack embedded modules data recordings logins written.json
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

# Starts etcd and an API server on loopback.
start_real_cluster() {
  rm -rf plane data
  mkdir plane data
  openssl genrsa -out plane/key 2048
  echo "admin,admin,admin,system:masters" > plane/tokens
  etcd --data-dir plane/etcd --{listen,advertise}-client-urls=http://127.0.0.1:23790 --listen-peer-urls http://127.0.0.1:23791 2> plane/etcd.log &
  kube-apiserver --etcd-servers http://127.0.0.1:23790 --secure-port 23792 --{bind,advertise}-address=127.0.0.1 --cert-dir plane \
    --endpoint-reconciler-type none --service-account-{key,signing-key}-file=plane/key --service-account-issuer https://localhost \
    --token-auth-file plane/tokens --authorization-mode RBAC --feature-gates WatchList=false 2> plane/api.log &
  until [ -s plane/apiserver.crt ]; do kill -0 $!; sleep 1; done
  kubectl config set-cluster real --server https://127.0.0.1:23792 --certificate-authority plane/apiserver.crt
  kubectl config set-credentials admin --token admin
  kubectl config set-context real --cluster real --user admin
  kubectl config use-context real
  until kubectl get --raw /readyz; do kill -0 $!; sleep 1; done
}

# Two hosts with shards leave a set, the release of a chart, a rollout that is held, and a rollout in its first step.
step_sharded() {
  start_real_cluster
  "$program" crds | kubectl apply --server-side -f -
  kubectl create namespace configurator
  local hosts=() name
  for name in one two; do
    CONFIGURATOR_SHARDING__HOST=$name "$program" run --config settings/shards.toml --modules={modules,"$INTERPRETERS",projects/chart} \
      > "plane/$name.log" &
    hosts+=($!)
  done
  kubectl apply --server-side -f projects/chart/crd.yaml
  kubectl wait --for condition=Established crd --all
  kubectl apply --server-side -f projects/chart/configurator.yaml -f projects/chart/sample.yaml -f additions/rollouts.yaml
  kubectl wait --for condition=Ready --timeout 3m vault/example clusterconfigurator/{held,stepped}
  kubectl wait --for create configmap/{held,stepped}-{1..4}-page
  kubectl wait --for condition=Ready objectsets --all
  for name in held stepped; do
    kubectl patch clusterconfigurator $name --type merge --patch '{"spec": {"parameters": {"root": {"desiredAt": "/data/next"}}}}'
  done
  kubectl wait --for 'jsonpath={.status.rollout.stage}=Held' --timeout 1m clusterconfigurator/held
  kubectl wait --for 'jsonpath={.status.rollout.stage}=Canary' --timeout 1m clusterconfigurator/stepped
  until kubectl get configmap stepped-{1..4}-page --output 'jsonpath={..version}' | grep -q next; do sleep 1; done
  sleep 10
  # The hosts die, so their Leases stay.
  kill -KILL "${hosts[@]}"
  kubectl get configmap/{held,stepped}-{1..4}-page {configmap,secret}/example --output json --show-managed-fields > written.json
  for prefix in apiextensions.k8s.io configurator.dev example.org {configmaps,secrets,leases}/{default,configurator} namespaces/{default,configurator}; do
    ETCDCTL_API=3 etcdctl --endpoints http://127.0.0.1:23790 get --prefix "/registry/$prefix" --write-out json
  done | jq --slurp 'map(.kvs[]? | {key: (.key | @base64d), value}) | from_entries' > registry.json
  pack sharded registry.json written.json
  jobs -p | xargs -r kill -KILL || true
}

step_checksums() {
  (cd "$here" && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs sha256sum > "$here.sha256")
}

[ $# -gt 0 ] || set -- sources modules embedded cluster operators later sharded checksums
for step; do "step_$step"; done
