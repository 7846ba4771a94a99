package release

import (
	"maps"
	"os"
	"strings"
	"testing"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/conditions"
	"configurator.dev/sdk/configuratortest"
)

const (
	installed, second, third = "1 install=true", "2 install=false", "3 install=false"
	recordName               = "charts/example.org/Shop/team/a"
	extraConfigMap           = `{"extra": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}}}`
)

var repeatedVariable = files{"templates/web.yaml": `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a},
  spec: {template: {env: [{name: A, value: a}, {name: A, value: b}]}}}`}

// Each change follows an installation. It must keep the password, and leave a release that needs no write and no chart.
func TestChanges(t *testing.T) {
	for name, c := range map[string]struct {
		notes  string
		change func(*world)
	}{
		"any annotation":                      {installed, func(w *world) { w.owner.Annotations["x"] = "y" }},
		"server version":                      {installed, func(w *world) { w.fake.ServerVersion = "v1.35.0" }},
		"upgrade annotation":                  {second, func(w *world) { w.owner.Annotations[upgradeAnnotation] = "1" }},
		"spec":                                {second, func(w *world) { w.owner.Spec = `{"size": 2}` }},
		"parameter":                           {second, func(w *world) { w.fake.Input.Context.Parameters = `{"values": {"size": 2}}` }},
		"canary rolled back":                  {third, func(w *world) { w.publish(files{"templates/secret.yaml": ""}); w.run(second); w.publish(nil) }},
		"lost record":                         {installed, func(w *world) { clear(w.fake.Secrets) }},
		"lost record and new spec":            {second, func(w *world) { clear(w.fake.Secrets); w.owner.Spec = `{"size": 2}` }},
		"lost record and a repeated variable": {second, func(w *world) { w.publish(repeatedVariable); w.run(second); clear(w.fake.Secrets) }},
		"outdated record": {third, func(w *world) {
			backup := maps.Clone(w.fake.Secrets)
			w.owner.Spec = `{"size": 2}`
			w.run(second)
			w.owner.Spec = `{"size": 3}`
			w.run(third)
			w.fake.Secrets = backup
		}},
		"damaged record": {installed, func(w *world) {
			w.fake.Secrets[recordName] = "noise"
			w.fails(rebuildAnnotation + "=1")
			w.owner.Annotations[rebuildAnnotation] = "1"
		}},
		"restored owner":         {installed, (*world).recreateOwner},
		"orphaned and recreated": {installed, func(w *world) { w.orphan(); w.recreateOwner(); clear(w.fake.Secrets) }},
		"renamed Configurator": {installed, func(w *world) {
			w.fake.Input.Context.Configurator = "other"
			w.fails("belongs to the Configurator test")
			w.orphan()
		}},
		"deleted with the Configurator": {installed, func(w *world) { w.orphan(); clear(w.objects) }},
		"abandoned": {installed, func(w *world) {
			w.orphan()
			w.owner.Finalizers, w.owner.Status.Conditions = []string{"configurator.dev/test"}, []conditions.Condition{{Type: "Ready", Reason: "Failed"}}
		}},
		"adopted":                 {third, func(w *world) { w.handToHelm(3, "deployed", tree{"size": 1}) }},
		"adopted with an upgrade": {third, func(w *world) { w.handToHelm(2, "failed", nil); w.owner.Annotations[adoptAnnotation] = "2" }},
		"adopted with a test that has a random name": {installed, func(w *world) {
			w.publish(files{"templates/test.yaml": `{apiVersion: batch/v1, kind: Job, metadata: {name: "a-{{ randAlpha 5 | lower }}", annotations: {helm.sh/hook: test}}}`})
			w.forbidden = "Job"
			w.handToHelm(1, "deployed", nil)
		}},
		"overwritten by Helm": {second, func(w *world) {
			w.helmWrites(1, "deployed", nil)
			w.fails(adoptAnnotation + "=1")
			w.owner.Annotations[adoptAnnotation] = "1"
			w.equal(w.run(second).Desired.Entries[0].OnExisting, configurator.OnExistingAdopt)
			w.run(second)
			w.equal(w.objects["Secret a"].Annotation("configurator.dev/adoption"), "2")
		}},
		"uninstalled by Helm": {installed, func(w *world) {
			w.handToHelm(1, "deployed", nil)
			w.run(installed)
			clear(w.objects)
			w.run(installed)
			w.equal(w.warns(uninstalledWarning), true)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.run(installed)
			password := w.password()
			c.change(w)
			w.run(c.notes)
			w.run(c.notes)
			w.equal(w.password(), password)
			w.chart = &archive.Chart{Digest: w.chart.Digest, Packed: w.chart.Packed}
			w.equal(len(w.run(c.notes).Requests), 0)
		})
	}
}

func TestRefusals(t *testing.T) {
	for want, change := range map[string]func(*world){
		"at most 53":                 func(w *world) { w.owner.Name = strings.Repeat("a", 54) },
		"scope Namespaced":           func(w *world) { w.owner.Namespace = "" },
		`unknown parameter "value"`:  func(w *world) { w.fake.Input.Context.Parameters = `{"value": {}}` },
		"skipHooks is not a valid":   func(w *world) { w.fake.Input.Context.Parameters = `{"skipHooks": true}` },
		"a newer host":               func(w *world) { w.fake.Secrets[recordName] = tree{"record": "3:"} },
		"is pending-upgrade":         func(w *world) { w.handToHelm(2, "pending-upgrade", nil); w.owner.Annotations[adoptAnnotation] = "2" },
		"is failed":                  func(w *world) { w.handToHelm(2, "failed", nil) },
		"other values at size, word": func(w *world) { w.handToHelm(1, "deployed", tree{"size": 2, "word": "hunter22"}) },
		"1.0.0 instead of shop 2.0.0": func(w *world) {
			w.handToHelm(1, "deployed", nil)
			w.publish(files{"Chart.yaml": "{apiVersion: v2, name: shop, version: 2.0.0}"})
		},
		"Deployment.apps team/a .spec.patched": func(w *world) {
			w.objects["Deployment a"].At("spec").(tree)["patched"] = "hunter22"
			w.handToHelm(1, "deployed", nil)
		},
		"dropped a field, in Deployment.apps team/b .spec.template.image;": func(w *world) {
			w.owner.Spec = `{"extra": {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "b"},
				"spec": {"template": {"image": "a", "policy": "", "tty": false, "resources": {"cpu": 0.5}}}}}`
			w.run(second)
			w.handToHelm(2, "deployed", sorted(w.owner.Spec).(tree))
			w.objects["Deployment b"].At("spec").(tree)["template"] = tree{"image": "hunter22", "policy": "Always", "resources": tree{"cpu": "500m"}}
		},
		"team/a .spec.args[0], Deployment.apps team/a .spec.args[1]; the chart calls `keys`": func(w *world) {
			w.publish(files{"templates/web.yaml": `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {args: {{ keys (dict "a" 1 "b" 2) | toJson }} }}`})
			w.objects["Deployment a"].Content["spec"] = tree{"args": []any{"b", "a"}}
			w.handToHelm(1, "deployed", nil)
		},
		"repeats an item": func(w *world) {
			w.publish(repeatedVariable)
			w.objects["Deployment a"].Content["spec"] = tree{"template": tree{"env": []tree{{"name": "A", "value": "a"}, {"name": "A", "value": "b"}}}}
			w.handToHelm(1, "deployed", nil)
		},
		"subresources: [bind, escalate]": func(w *world) {
			w.serve("rbac.authorization.k8s.io", "ClusterRole")
			w.owner.Spec, w.forbidden = `{"extra": {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "b"}}}`, "ClusterRole"
		},
		"unreadable Secret": func(w *world) { w.handToHelm(1, "deployed", nil); delete(w.objects["Secret helm"].Content, "data") },
		`resources: [configmaps], namespaces: ["team"], verbs: [get, apply, delete, watch]`: func(w *world) {
			w.owner.Spec, w.forbidden = extraConfigMap, "ConfigMap"
		},
		"ConfigMap team/b exists and does not belong": func(w *world) {
			w.owner.Spec = extraConfigMap
			w.put(tree{"kind": "ConfigMap", "metadata": tree{"name": "b"}})
		},
		"ConfigMap other/b is outside": func(w *world) {
			w.owner.Spec = `{"extra": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b", "namespace": "other"}}}`
			w.fake.Input.Context.Parameters = `{"namespaces": "[oth*]"}`
			w.run(second)
			w.fake.Input.Context.Parameters = `{}`
		},
		"templates/extra.yaml:2": func(w *world) {
			w.put(tree{"kind": "Secret", "metadata": tree{"name": "v"}, "data": tree{"values.yaml": []byte("word: hunter22")}})
			w.owner.Spec = `{"valuesFrom": [{"kind": "Secret", "name": "v"}]}`
			w.run(second + " [redacted]")
			w.owner.Spec = `{"valuesFrom": [{"kind": "Secret", "name": "v"}], "fail": true}`
		},
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t, nil)
			w.run(installed)
			change(w)
			w.equal(strings.Contains(w.fails(want), "hunter22"), false)
		})
	}
}

func TestAnInstallationLastsUntilItHasCreatedTheRelease(t *testing.T) {
	w := newWorld(t, nil)
	w.refusesSets = true
	w.run(installed)
	w.owner.Spec, w.refusesSets = `{"size": 2}`, false
	w.run(installed)
	w.owner.Spec = `{"size": 3}`
	w.run(third)

	w = newWorld(t, files{"templates/hook.yaml": `{apiVersion: batch/v1, kind: Job, metadata: {name: a, annotations: {helm.sh/hook: pre-install}}}`})
	w.run(installed)
	w.owner.Spec = `{"size": 2}`
	w.run(installed)
	w.equal(w.owner.Status.condition(gate).Reason, reasonHooks)
}

func TestANewOwnerInheritsNothingFromARemovedRelease(t *testing.T) {
	for _, remove := range []func(*world){(*world).recreateOwner, func(w *world) { w.handToHelm(4, "deployed", nil) }} {
		w := newWorld(t, nil)
		w.run(installed)
		password := w.password()
		remove(w)
		maps.DeleteFunc(w.objects, func(key string, _ manifest.Object) bool { return key != "Secret helm" })
		w.run(installed)
		w.equal(w.password() == password, false)
	}
}

func TestHoldsStartNoRevision(t *testing.T) {
	w := newWorld(t, nil)
	w.run(installed)
	w.owner.Spec, w.owner.Annotations[suspendAnnotation] = `{"size": 2}`, "true"
	w.equal(len(w.run(installed).Requests), 0)
	w.equal(w.owner.Status.condition(gate).Reason, reasonSuspended)
	clear(w.owner.Annotations)
	w.run(second)

	w.owner.Annotations[undoAnnotation] = "2:1:token"
	w.equal(len(w.run("").Requests), 0)
	w.equal(w.owner.Status.condition(gate).Reason, reasonHeld)
	w.equal(w.owner.Status.Revision, 0)
	w.owner.Spec = `{"size": 3}`
	w.run(third)
	w.run(third)
	w.equal(w.owner.Status.Conditions == nil, true)

	w.owner.Annotations[undoAnnotation] = "4:3:token"
	w.run("")
	w.chart.Packed = "the same files in another archive"
	w.run(third)
}

func TestLeftoversOfHelmAreListedUntilTheyAreGone(t *testing.T) {
	w := newWorld(t, nil)
	w.owner.Spec = extraConfigMap
	w.run(installed)
	w.handToHelm(1, "deployed", nil)
	w.owner.Spec = ""
	w.run(installed)
	w.equal(w.warns("kubectl delete secret"), true)
	delete(w.objects, "Secret helm")
	w.run(installed)
	w.equal(w.warns("ConfigMap team/b"), true)
	delete(w.objects, "ConfigMap b")
	w.run(installed)
	w.equal(configuratortest.JSON(w.owner.Status).At("warnings").JSON(), configurator.JSON("[]"))
}

func TestDefinitionsAreCreatedOnlyWhileAbsent(t *testing.T) {
	w := newWorld(t, files{"crds/a.yaml": `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.org},
  spec: {group: example.org, names: {kind: Widget}, versions: [{name: v1, served: true}, {name: v2, served: true}]}}`})
	w.equal(len(w.run(installed).Requests), 2)
	w.equal(w.run(installed).Requests[0].ReadyWhen, configurator.WhenHealthy())
	w.serve("example.org", "Widget")
	w.equal(len(w.run(installed).Requests), 0)
	w.equal(w.warns("does not serve example.org/v2/Widget;"), true)
}

func TestAChartMayRenderNothing(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": "", "templates/web.yaml": ""})
	w.equal(w.run(installed).Desired.AllowEmpty, true)
	w.equal(w.warns("no objects"), true)
	w.publish(nil)
	w.run(installed)
}

func TestAReplacedGeneratedValueGivesAWarning(t *testing.T) {
	w := newWorld(t, files{"templates/id.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: id},
  stringData: {id: "{{ if .Values.bytes }}{{ randBytes 16 }}{{ else }}{{ uuidv4 }}{{ end }}"}}`})
	w.run(installed)
	w.owner.Spec = `{"bytes": true}`
	events := w.run(second).Events
	w.equal(events[len(events)-1].Reason, "GeneratedValueReplaced")
	w.equal(len(w.run(second).Events), 0)
	w.equal(len(w.owner.Status.Warnings), 1)
	w.equal(w.warns("a generated value in id/id"), true)
	w.owner.Spec = `{"bytes": true, "size": 2}`
	w.run(third)
	w.equal(len(w.owner.Status.Warnings), 0)
}

func TestADroppedDocumentGivesAnEvent(t *testing.T) {
	for _, metadata := range []string{"{name: a}", "{name: b, annotations: {helm.sh/hook: pre-instal}}"} {
		w := newWorld(t, files{"templates/b.yaml": "{apiVersion: v1, kind: Secret, metadata: " + metadata + "}"})
		events := w.run(installed).Events
		w.equal(len(events), 1)
		w.equal(strings.Contains(events[0].Message, "templates/b.yaml"), true)
	}
}

func TestARevisionWaitsForTheRunningHookOfAnUpgrade(t *testing.T) {
	for name, end := range map[string]func(*world){
		"completed": func(w *world) {
			w.objects["Job a"].Content["status"] = tree{"conditions": []tree{{"type": "Complete", "status": "True"}}}
		},
		"pending":   func(w *world) { w.objects["Job a"].Content["status"] = tree{"active": 1, "ready": 0} },
		"overruled": func(w *world) { w.owner.Annotations[upgradeAnnotation] = "1" },
		"deleted":   func(w *world) { delete(w.objects, "Job a") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"templates/hook.yaml": `{apiVersion: batch/v1, kind: Job, metadata: {name: a, annotations: {helm.sh/hook: pre-upgrade}}}`})
			w.run(installed)
			w.owner.Spec = `{"size": 2}`
			w.run(second)
			w.owner.Spec, w.objects["Job a"].Content["status"] = `{"size": 3}`, tree{"ready": 1}
			w.equal(len(w.run(second).Requests), 0)
			w.equal(strings.Contains(w.owner.Status.condition(gate).Message, "waits for the hook Job.batch team/a"), true)
			w.objects["Job a"].Content["status"] = tree{"ready": 1}
			end(w)
			w.run(third)
		})
	}
}

func TestARevisionWaitsForTheRunningHookOfAnInstallation(t *testing.T) {
	w := newWorld(t, files{"templates/hook.yaml": `{apiVersion: batch/v1, kind: Job, metadata: {name: a, annotations: {helm.sh/hook: pre-install}}}`})
	w.run(installed)
	w.owner.Spec, w.objects["Job a"].Content["status"] = `{"size": 2}`, tree{"ready": 1}
	w.equal(len(w.run(installed).Requests), 0)
	w.equal(strings.Contains(w.owner.Status.condition(gate).Message, "waits for the hook Job.batch team/a"), true)
}

func TestOnlyADeletionRemovesTheRecord(t *testing.T) {
	w := newWorld(t, nil)
	w.fake.Secrets[recordName] = "damaged"
	for timestamp, requests := range map[string]int{"": 0, "2026-01-01T00:00:00Z": 1} {
		w.owner.DeletionTimestamp = timestamp
		output, err := Uninstall(&w.owner, w.cluster())
		w.equal(err, nil)
		w.equal(len(output.Requests), requests)
	}
}

func TestAChartsDemandForPasswordsAppliesOnlyIfOneWouldChange(t *testing.T) {
	w := newWorld(t, files{
		"templates/_guard.tpl": `{{- define "common.errors.upgrade.passwords.empty" -}}
{{- if and (join "" .validationErrors) .context.Release.IsUpgrade }}{{ fail "refused" }}{{ end }}{{ end }}`,
		"templates/secret.yaml": `{{ include "common.errors.upgrade.passwords.empty" (dict "context" . "validationErrors" (list "set pin")) }}
{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ .Values.pin | default (randAlphaNum 16) | b64enc }}"
  {{- if .Values.more }}, other: "{{ randAlphaNum 16 | b64enc }}"{{ end }} }}`,
	})
	w.run(installed)
	password := w.password()
	w.handToHelm(2, "deployed", nil)
	w.run(second)
	w.owner.Spec = `{"size": 2}`
	w.run(third)
	w.equal(w.password(), password)
	w.owner.Spec = `{"pin": "hunter22"}`
	w.run("4 install=false")
	w.owner.Spec = ""
	w.run("5 install=false")
	w.owner.Spec = `{"more": true}`
	w.fails("a new value for the key other")
}

// Users have such records, so never write the file again.
func TestARecordOfFormat1Continues(t *testing.T) {
	stored, err := os.ReadFile("testdata/format-1.json")
	w := newWorld(t, frozen)
	w.equal(err, nil)
	w.fake.Secrets[recordName], w.owner.Finalizers = configurator.JSON(stored).At("secret").JSON(), []string{"configurator.dev/test"}
	w.equal(len(w.run(installed).Requests), 0)
	want := configurator.JSON(stored).At("objects").JSON()
	w.equal(configuratortest.JSON(w.objects), want)
	w.owner.Spec = `{"size": 2}`
	w.run(second)
	w.equal(w.password(), want.At("Secret a", "content", "data", "password").Text())
}

var frozen = files{"templates/hook.yaml": `{apiVersion: v1, kind: ConfigMap, metadata: {name: hook, annotations: {helm.sh/hook: pre-install}},
  data: {found: "{{ empty (lookup "v1" "Secret" "team" "a") }}"}}`}
