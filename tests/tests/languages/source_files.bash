# The steps of source_files.rs.

CHECKERS=$TOOLS/npm/node_modules/.bin

# Runs a command that must fail, and looks for a text in its output.
refuses() {
  local text=$1
  shift
  if "$@" > out 2>&1; then cat out; echo "succeeded: $*"; return 1; fi
  grep -qF -- "$text" out || { cat out; echo "lacks: $text"; return 1; }
}

# Edits the handler, runs `refuses`, and undoes the edit.
mistake() {
  cp "$HANDLER" original
  sed -i "$1" "$HANDLER"
  shift
  refuses "$@"
  mv original "$HANDLER"
}

create() {
  configurator new "$1" greeter --template plain
  configurator new "$1" sites --template plain --group web.example.com --kind Site
  configurator simulate greeter sites
  configurator validate greeter/configurator.yaml sites
  cd sites
  echo '{apiVersion: v1, kind: Secret, metadata: {name: stand-in}}' > stand-ins.yaml
  configurator pack --all -f . > ../packed.yaml
  test "$(grep -c stand-in ../packed.yaml)" = 0
  test "$(grep '^kind:' ../packed.yaml | sed -n '1p;$p' | xargs)" = "kind: CustomResourceDefinition kind: ClusterConfigurator"
  grep -q '^kind: ClusterRoleBinding' ../packed.yaml
  grep -q "name: $HANDLER" ../packed.yaml
  configurator validate ../packed.yaml
  HANDLER=configurator.yaml mistake 's/^spec:$/spec:\n  concurency: 2/' 'concurency' configurator pack --all -f .
}

in_python() {
  HANDLER=handler.py
  create python
  "$CHECKERS/pyright" . ../greeter/handler.py
  mistake 's/resource.name}$/resource.nmae}/' '"nmae"' "$CHECKERS/pyright"
  mistake 's/labels = {/labels = {{/' 'handler.py:8' configurator validate .
  mistake 's/spec\["image"\]/spec["imgae"]/' "'imgae' (handler.py:9)" configurator simulate .
  # The end is right, and only the step sees the wrong start.
  mistake 's/resource.spec\["image"\]/print("saw", resource.spec["image"]) or "nginx:1.28"/' 'step 1: Deployment default/shop' configurator simulate .
  grep -q '| default/shop: saw nginx:1.27' out
  mistake 's/^    labels = .*/    return desired()/' 'set `allow_empty`' configurator simulate .
}

in_javascript() {
  HANDLER=handler.js
  create javascript
  "$CHECKERS/tsc" --project jsconfig.json
  "$CHECKERS/tsc" --project ../greeter/jsconfig.json
  mistake 's/^  const labels = .*/  return desired({}, { allow_empty: true });/' 'allow_empty' "$CHECKERS/tsc" --project jsconfig.json
  mistake 's/^  const labels = .*/  return desired({}, { allow_empty: true });/' 'options.allow_empty is unknown; write allowEmpty (handler.js:6)' configurator simulate .
  mistake 's/^  const labels = .*/  return desired({});/' 'set `allowEmpty`' configurator simulate .
  mistake "1s/.*/import { parse, stringify } from 'yaml';/; s/^  const labels = .*/  throw stringify(parse('[0400, yes, 12:30, {<<: {a: \"on\"}}]'), { collectionStyle: 'flow' });/" \
    '[ 256, true, "12:30", { a: "on" } ]' configurator simulate .
}

patches() {
  configurator new python a --template plain
  cd a
  HANDLER=handler.py
  rm scenarios/*
  sed -i '/^  reads:/,$d' configurator.yaml
  echo '  patches: [{apiVersion: v1, kind: ConfigMap}]' >> configurator.yaml
  sed -i '/^    team = /,$d' handler.py
  cat >> handler.py << 'END'
    for team in cluster.list(kubernetes.CONFIG_MAP, namespace.name, fields={"metadata.name": "team"}):
        cluster.patch(team, {"data": {"seen": "yes"}})
    return Output()
END
  cat > scenarios/a.yaml << 'END'
manifests: [../example/sample.yaml]
expect:
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: team}, data: {owner: ann, seen: "yes"}}
    - {apiVersion: v1, kind: Secret, metadata: {namespace: shop}, count: 0}
END
  configurator simulate . --update
  mistake 's/{"seen": "yes"}/&, "dta": {}/' 'unknown field "dta"' configurator simulate . --update
  mistake 's/"yes"/1/' '(content withheld)' configurator simulate .
  HANDLER=scenarios/a.yaml
  mistake 's/{namespace: shop}/{namespace: shpo}/' 'expect.objects[1] always holds' configurator simulate .
  sed -i 's/ConfigMap/ConfgiMap/' configurator.yaml
  configurator validate . 2>&1 | grep -q 'check the spelling'
}

bad_files() {
  refuses 'for python and javascript' configurator new go a --template plain
  configurator new python a --template plain
  mv a/handler.py elsewhere.py
  refuses 'spec.module.file: cannot read a/handler.py' configurator pack -f a
  ln -s ../elsewhere.py a/handler.py
  refuses 'is a link out of its folder' configurator pack -f a
  refuses 'is a link out of its folder' configurator simulate a
  sed -i 's/{file: handler.py}/{python: handler.py}/' a/configurator.yaml
  refuses 'write `file: handler.py`' configurator validate a
}

on_a_cluster() {
  configurator crds | kubectl apply --server-side -f -
  kubectl wait --for=condition=Established crd --all
  kubectl create namespace configurator
  configurator new python sites --template plain --group web.example.com --kind Site
  cd sites
  refuses 'configurator pack' kubectl apply --server-side -f configurator.yaml
  cp example/sample.yaml .
  configurator pack --all -f . 2> warnings | kubectl apply --server-side -f -
  grep -q 'left out the Site shop' warnings
  kubectl get clusterconfigurator sites -o jsonpath='{.spec.module.source.inline}' | cmp - handler.py

  # The scenario's CRDs accept a field that the cluster's lacks, or have a group that it lacks.
  for group in web.example.com other.example.com; do
    cat > "scenarios/$group.yaml" << END
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: a}
  spec:
    watch: {apiVersion: v1, kind: Namespace, fieldSelector: metadata.name=default}
    manages: [{apiVersion: $group/v1, kind: Site}]
    module:
      python: |
        from configurator_sdk.cluster import desired, reconciler
        @reconciler
        def reconcile(namespace, cluster):
            return desired(a={"apiVersion": "$group/v1", "kind": "Site", "metadata": {"name": "a"}, "spec": {"image": "a", "imgae": "b"}})
objects:
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: sites.$group}
    spec:
      group: $group
      scope: Namespaced
      names: {kind: Site, plural: sites}
      versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
END
  done
  kubectl wait --for=condition=Established crd --all
  refuses 'field not declared in schema' configurator simulate scenarios/web.example.com.yaml --update --kubeconfig "$KUBECONFIG"
  configurator simulate scenarios/other* --update --kubeconfig "$KUBECONFIG" | grep -q 'lacks its CustomResourceDefinition'
  configurator simulate scenarios/other* | grep -q '1 passed, 0 failed'
}
