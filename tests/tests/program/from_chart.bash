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
