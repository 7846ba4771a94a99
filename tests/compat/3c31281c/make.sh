#!/usr/bin/env bash
# Writes the fixtures of this folder with the released program. The folders `manifests`, `additions` and `settings` are its inputs.
#
# Usage: make.sh PROGRAM CHECKOUT SERVE [STEP...]
#   PROGRAM       `configurator`, built from commit 3c31281c
#   CHECKOUT      a checkout of that commit
#   SERVE         `rust/serve.rs`, built with the crates of that commit
# Needs cargo, kubectl, jq and GNU tar. Set WORK to keep the intermediate files between steps.
set -euo pipefail
program=$(realpath "$1") checkout=$(realpath "$2") serve=$(realpath "$3")
shift 3
here=$(dirname "$(realpath "$0")")
cd "${WORK:-$(mktemp -d)}"
cp -r "$here"/{manifests,additions,settings} .
export NO_COLOR=1 HOSTNAME=released KUBECONFIG=$PWD/data/kubeconfig KUBECACHEDIR=$PWD/kube CONFIGURATOR_MODULE_CACHE=$PWD/compiled
trap 'jobs -p | xargs -r kill' EXIT

pack() { tar --create --sort=name --owner=0 --group=0 --numeric-owner --mtime=2000-01-01 "${@:2}" | gzip -9n > "$here/$1.tar.gz"; }

# Prints the help of a command and of its subcommands.
print_help() {
  echo "\$ configurator${*:+ $*}"
  env -u CONFIGURATOR_MODULE_CACHE "$program" "$@" -h
  for command in $("$program" "$@" -h | sed -n '/^Commands:/,/^$/s/^  \([a-z-]\+\).*/\1/p'); do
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
  rm -rf projects checkout "$here/rust/accounts"
  mkdir projects checkout
  for project in {rust,go,javascript,typescript,python,c}-{chain,machine,batch,graph} {rust,go,typescript,python}-operator; do
    "$program" new "${project%-*}" "released-${project#*-}" --template "${project#*-}" --folder "projects/$project"
    rm -r "projects/$project"/{sdk,.schemas}
  done
  # The fixtures of 68d71fbf have the other scenarios.
  git -C "$checkout" diff --name-only 68d71fbf 3c31281c tests/scenarios |
    xargs git -C "$checkout" archive 3c31281c examples/accounts tests/modules/webhooks | tar --extract --directory checkout
  cp -r checkout/examples/accounts/src "$here/rust/accounts"
  cp checkout/tests/modules/webhooks/src/lib.rs "$here/rust/webhooks.rs"
  print_help > commands.txt
  "$program" schema Settings > settings.schema.json
  pack sources projects checkout commands.txt settings.schema.json
}

# Builds the Rust sources of a folder as a module of a name. All modules share one project, so that the SDK compiles once.
build() {
  rm -r build/src
  cp -r "$1/src" build
  env CARGO_PROFILE_RELEASE_{OPT_LEVEL=s,LTO=true,DEBUG=false,STRIP=true,PANIC=abort} CARGO_TARGET_DIR="$PWD/target" \
    "$program" build build --no-revision --output "modules/$2.wasm"
}

step_modules() {
  mkdir -p modules .cargo scripted
  [ -d build ] || "$program" new rust released --template machine --folder build
  # Keep the paths of this computer out of the module.
  local crates flags=""
  for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+="'--remap-path-prefix=$crates=crates',"; done
  echo "target.'cfg(all())'.rustflags = [$flags]" > .cargo/config.toml
  git -C "$checkout" archive 3c31281c:tests/modules/scripted | tar --extract --directory scripted
  build scripted scripted
  build checkout/tests/modules/webhooks webhooks
  build checkout/examples/accounts accounts
  for template in chain machine batch graph; do build "projects/rust-$template" "released_$template"; done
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
step_cluster() {
  rm -rf data variant stores.archive
  mkdir data
  "$serve" &
  local api=$! stores=(--config settings/store.toml --data-dir data) widgets=checkout/tests/modules/webhooks
  until [ -s data/kubeconfig ]; do kill -0 $api; sleep 1; done

  # A host with shards leaves a fence, the record of an HTTP request with its term, and the registrations of webhooks.
  sed "s/127.0.0.1:0/$(cat endpoint.txt)/" additions/reports.yaml > reports.yaml
  sed '/convert:/d; s,example.com/v2,example.com/v1,' $widgets/configurator.yaml > widgets.yaml
  CONFIGURATOR_HTTP_INTERNAL_HOSTS=$(cat endpoint.txt) "$program" run --config settings/store.toml --shards 1 --until-settled \
    -f reports.yaml -f additions/policy.yaml -f $widgets/crd.yaml -f widgets.yaml
  # The port of the endpoint may belong to another program when a test runs.
  kubectl patch clusterconfigurator reports --type json --patch \
    '[{"op": "add", "path": "/spec/watch/events", "value": []}, {"op": "add", "path": "/spec/endpoints/0/url", "value": "http://127.0.0.1:0"}]'

  # The state of this flow is in a record.
  cp -r manifests variant
  sed -i 's/^  machine:/&\n    state: {in: ConfigStore}/' variant/flow.yaml
  populate variant "${stores[@]}"
  echo 'protects only the fixtures' > passphrase
  "$program" store export stores.archive --passphrase-file passphrase "${stores[@]}"

  # A large secret leaves a chunk, and a deleted one a marker. They follow the export, because an archive does not compress.
  sed 's/shops\?/large/; s/{undo: .*/{}/' manifests/set.yaml > large.yaml
  for count in 2 1; do
    jq --null-input --argjson count $count '[{name: "large", secret: "large-token", value: ("0123456789" * 80000)},
      {name: "deleted", secret: "deleted-token"}] | {apiVersion: "v1", kind: "ConfigMap", data: {set: {entries: .[:$count]} | tojson},
      metadata: {name: "large", namespace: "default", labels: {role: "large"}}}' > large.json
    kubectl apply --server-side -f large.yaml -f large.json
    start_host '✓ large default/large' "${stores[@]}"
    kill $!
    wait $!
  done
  "$program" suspend large
  kubectl get secrets --namespace configurator --label-columns configurator.dev/store
  kill -INT $api
  wait $api
  rm -f data/kubeconfig data/admin.*
  pack cluster data stores.archive passphrase written.json
}

step_checksums() {
  (cd "$here" && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs sha256sum > "$here.sha256")
}

[ $# -gt 0 ] || set -- sources modules embedded cluster checksums
for step; do "step_$step"; done
