# The script of a test in chart_modules.rs. It ends at the first command that fails.
set -x
mkdir -p redis/templates
echo '{apiVersion: v2, name: redis, version: 1.0.0}' > redis/Chart.yaml
echo 'mode: fast' > redis/values.yaml
echo '{"properties": {"mode": {"enum": ["fast"]}, "valuesFrom": {"type": "string"}}}' > redis/values.schema.json
echo '{host: a, mode: null}' > values.yaml
# Each object needs a stand-in or a parameter.
cat > redis/templates/all.yaml << 'END'
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: {{ required "set a host" .Values.host }}{{ .Values.mode }}, namespace: edge}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.metrics.example.org}
spec: {group: metrics.example.org, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {name: a, namespace: edge}}
{{- range list "pre-install" "post-install" "pre-rollback" }}
---
apiVersion: v1
kind: Pod
metadata: {name: {{ . }}, annotations: {helm.sh/hook: {{ . }}}}
spec: {restartPolicy: Never, nodeSelector: {disk: ssd}, containers: [{name: a, image: a}]}
{{- end }}
END
new() { configurator new --from-chart ./redis --group cache.example.org --kind Redis redis "$@" > output 2>&1; }

if new; then exit 1; fi
grep 'all.yaml:3: set a host' output
test ! -e redis-operator

new --values values.yaml
grep -x 'In a cluster .*:' output
grep -e '--force-conflicts -f deploy$' redis-operator/README.md
grep 'cluster-wide objects: apiservices' output
grep 'Gateway.* edge/a:' redis-operator/scenarios/*.golden.yaml
configurator simulate redis-operator

# The cluster gets the chart that the simulator has tested.
cd redis-operator
echo private.txt > chart/.helmignore
pack() { configurator pack -f configurator.yaml "$@"; }
pack > ../before.yaml
echo secret > chart/private.txt
pack | cmp - ../before.yaml
sed -n '/^ *chart.tgz: >-/{n;s/ //gp;}' ../before.yaml | base64 -d > ../chart.tgz
tar -tzf ../chart.tgz | grep -x chart/values.yaml
grep "digest: \"\?sha256:$(sha256sum ../chart.tgz | cut -c1-64)" ../before.yaml
configurator validate ../before.yaml
pack --oci registry.example/redis:1.0.0 > ../oci.yaml
if grep 'kind: ConfigMap' ../oci.yaml; then exit 1; fi
head -c 1100000 /dev/urandom > chart/large
if pack > ../large.yaml 2> ../output; then exit 1; fi
grep 'pass --oci' ../output
