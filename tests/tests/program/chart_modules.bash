# The script of chart_modules.rs. It ends at the first command that fails.
set -x
await() { kubectl wait --timeout=5m "$1" --for=jsonpath="$2"; }

# Both secrets land outside a Secret, so the host can know them only from the release's record.
mkdir -p example/templates
echo '{apiVersion: v2, name: shop, version: 1.0.0}' > example/Chart.yaml
echo '*.key' > example/.helmignore
echo ignored-K3y > example/private.key
cat > example/templates/map.yaml << 'END'
apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ .Release.Name }}"}
data:
  drawn: "{{ randAlphaNum 24 }}"
  given: "{{ .Values.password }}"
  color: red
{{ if and .Values.peek (lookup "v1" "ConfigMap" "default" "shop") }}{{ fail "seen" }}{{ end }}
END
cat > shop.yaml << 'END'
apiVersion: v1
kind: Secret
metadata: {name: values, namespace: default}
stringData: {values.yaml: "password: given-Pa55word"}
END
# A random uid decides whether the canary gets an object.
for name in shop second third; do
  cat >> shop.yaml << END
---
apiVersion: charts.example.org/v1alpha1
kind: Guestbook
metadata: {name: $name, namespace: default}
spec: {valuesFrom: [{kind: Secret, name: values}]}
END
done
sed -i 's/file: example/&, rollout: {canary: {percent: 99, duration: 1s, minRuns: 1}}/' configurator.yaml
configurator build | grep 'nothing to build'
digest=$(configurator inspect example | grep -o 'sha256:.*')

configurator run -f . --data-dir data --listen 127.0.0.1:0 --record runs > host.log 2>&1 &
export KUBECONFIG=$PWD/kubeconfig
until configurator kubeconfig --data-dir data -o kubeconfig && kubectl get configmap shop second third; do
  kill -0 $!
  sleep 1
done
await clusterconfigurator/guestbooks "{.status.moduleDigest}=$digest"
drawn=$(kubectl get configmap shop -o 'jsonpath={.data.drawn}')

cp -r example next
sed -i 's/red/blue/; s/}}"$/}} more"/' next/templates/map.yaml
configurator plan guestbooks default/shop --module next --data-dir data > plan.txt || [ $? = 2 ]
grep blue plan.txt

echo '{{ fail .Values.password }}' > example/templates/broken.yaml
await clusterconfigurator/guestbooks '{.status.rolledBack.digest}'
rm example/templates/broken.yaml
sed -i s/red/green/ example/templates/map.yaml
await clusterconfigurator/guestbooks "{.status.previousModuleDigest}=$digest"
await configmap/shop '{.data.color}=green'
configurator rollback guestbooks
await configmap/shop '{.data.color}=red'
await configmap/shop "{.data.drawn}=$drawn"

# This run reads a password, and fails before a record lists it.
kubectl create -f - <<< '{"apiVersion": "charts.example.org/v1alpha1", "kind": "Guestbook", "metadata": {"name": "early"}, "spec": {"peek": true}}'
kubectl wait --timeout=5m guestbook/early --for=condition=Stalled

kubectl get events.events.k8s.io,guestbooks,clusterconfigurators -A -o yaml > shown.txt
kill $!
wait $!
configurator replay runs > replay.txt
grep 'not replayed: .* of a chart' replay.txt
if grep -rl -e "$drawn" -e given-Pa55word -e ignored-K3y runs host.log ./*.txt; then exit 1; fi
