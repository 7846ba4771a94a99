package release

import (
	"os"
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

const adoptAll = `{"rules": [{"match": {"name": "a*"}, "onExisting": "Adopt"}]}`

func TestObjectsWithoutHelmsMetadataKeepTheirValues(t *testing.T) {
	for spec, notes := range map[configurator.JSON]string{`{}`: installed, `{"size": 2}`: second} {
		w := newWorld(t, files{"templates/hook.yaml": `{apiVersion: batch/v1, kind: Job, metadata: {name: a, annotations: {helm.sh/hook: post-install}}}`})
		w.owner.Spec = spec
		w.put(tree{"kind": "Secret", "metadata": tree{"name": "a"}, "data": tree{"password": []byte("in use")}})
		w.put(tree{"kind": "Deployment", "metadata": tree{"name": "a"}, "spec": tree{"replicas": 1}})
		password := w.password()
		w.fails("onExisting: Adopt")
		w.fake.Input.Context.Parameters, w.refusesSets = adoptAll, true
		w.equal(hasEvent(w.run(notes), "Adopted") || hasEvent(w.run(notes), "Adopted"), false)
		w.refusesSets = false
		w.equal(hasEvent(w.run(notes), "Adopted"), false)
		w.equal(hasEvent(w.run(notes), "Adopted"), true)
		w.equal(w.password(), password)
		w.equal(w.objects["Job a"].Content == nil, true)
	}
}

func TestOtherUsersThanInTheLiveSecretStallAnAdoption(t *testing.T) {
	for live, line := range (files{"ann:AAAAAAAAAA\nbob:BBBBBBBBBB\n": `{{ . }}:{{ randAlphaNum 10 }}\n`, "AAAAAAAAAA,": `{{ randAlphaNum 10 }},`}) {
		w := newWorld(t, files{
			"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {users: "{{ range list "bob" "carl" }}` + line + `{{ end }}"}}`,
			"templates/web.yaml": `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a},
  spec: {template: {metadata: {annotations: {sum: "{{ include "shop/templates/secret.yaml" . | sha256sum }}"}}}}}`,
		})
		w.put(tree{"kind": "Secret", "metadata": tree{"name": "a"}, "data": tree{"users": []byte(live)}})
		w.put(tree{"kind": "Deployment", "metadata": tree{"name": "a"}, "spec": tree{"template": tree{"metadata": tree{"annotations": tree{"sum": strings.Repeat("ab", 32)}}}}})
		w.fake.Input.Context.Parameters = adoptAll
		w.fails("generates one for a/users")
		w.owner.Annotations[keepAnnotation] = "a/users"
		w.run(second)
		users := w.objects["Secret a"].Text("stringData", "users")
		w.equal(strings.Contains(users, "AAAA"), false)
		w.equal(strings.Contains(users, "bob:BBBBBBBBBB\ncarl:"), strings.Contains(live, "bob"))
	}
}

func TestARegeneratedValueReachesItsSecretOrIsRefused(t *testing.T) {
	w := newWorld(t, files{"templates/hook.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: h, annotations: {helm.sh/hook: pre-install}}, stringData: {p: "{{ uuidv4 }}"}}`})
	w.run(installed)
	w.owner.Annotations[regenerateAnnotation] = "h/p"
	for _, entry := range w.run(second).Desired.Entries {
		w.equal(entry.OnExisting == configurator.OnExistingCreateOnly, false)
	}
	w.owner.Annotations[regenerateAnnotation] = "a/password"
	for _, option := range []configurator.JSON{`"onExisting": "CreateOnly"`, `"ignoredPaths": [".data"]`} {
		w.fake.Input.Context.Parameters = `{"rules": [{"match": {"name": "a"}, ` + option + `}]}`
		w.fails("a rule keeps the host from writing it")
	}
}

func TestOnlyTheOwnerMayBeTheControllerOfAnAdoptedObject(t *testing.T) {
	w := newWorld(t, nil)
	w.run(installed)
	w.handToHelm(1, "deployed", nil)
	reference := tree{"kind": "Old", "name": "a", "uid": "other", "controller": true}
	w.objects["Secret a"].At("metadata").(tree)["ownerReferences"] = []any{reference}
	w.fails("has the Old a as its controller")
	reference["uid"] = w.owner.UID
	w.run(installed)
}

func TestAReleaseOfHelmWithTheSameNameIsIgnored(t *testing.T) {
	for _, hasOwner := range []bool{true, false} {
		w := newWorld(t, nil)
		marks := tree{"meta.helm.sh/release-name": "a", "meta.helm.sh/release-namespace": "team"}
		w.put(tree{"apiVersion": "v1", "kind": "ConfigMap", "metadata": tree{"name": "b", "annotations": marks, "labels": tree{"app.kubernetes.io/managed-by": "Helm"}}})
		if hasOwner {
			w.put(tree{"apiVersion": w.owner.APIVersion, "kind": w.owner.Kind, "metadata": tree{"name": "a"}})
		} else {
			w.publish(files{"Chart.yaml": "{apiVersion: v2, name: cache, version: 1.0.0}"})
		}
		w.helmWrites(1, "pending-install", nil)
		w.run(installed)
		w.objects["Secret helm"].At("metadata", "labels").(tree)["version"] = "2"
		w.run(installed)
		w.equal(len(w.owner.Status.Warnings), 0)
		w.owner.Spec = extraConfigMap
		w.equal(strings.Contains(w.fails("ConfigMap team/b belongs to Helm's release a"), "delet"), false)
	}
}

func TestAStalledUpgradeNamesTheWaysOut(t *testing.T) {
	renamed := files{"templates/secret.yaml": strings.Replace(shop["templates/secret.yaml"], "password", "secret", 1)}
	for annotation, item := range (files{keepAnnotation: "a/secret=a/password", regenerateAnnotation: "a/secret"}) {
		w := newWorld(t, nil)
		w.run(installed)
		password := w.password()
		w.publish(renamed)
		message := w.fails("drops a value of a/password and generates one for a/secret")
		w.equal(strings.Contains(message, annotation) && strings.Contains(message, item), true)
		w.owner.Annotations[annotation] = item
		w.run(second)
		w.equal(w.objects["Secret a"].Text("data", "secret") == password, annotation == keepAnnotation)
		w.equal(len(w.run(second).Requests), 0)
	}
}

func TestAnEditWinsWhereTheChartLooksItUp(t *testing.T) {
	const secret = `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ $p }}", other: "{{ uuidv4 | b64enc }}"}}`
	for name, text := range map[string]string{
		"default":  `{{ $p := dig "data" "password" (randAlphaNum 16 | b64enc) (lookup "v1" "Secret" "team" "a") }}{{ if not .Values.drop }}` + secret + `{{ end }}`,
		"retained": ifAbsent + `{{ $p := randAlphaNum 16 | b64enc }}` + secret + `{{ end }}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"templates/secret.yaml": text})
			w.prune(1)
			other := w.objects["Secret a"].Text("data", "other")
			for _, password := range []string{"bmV3IG9uZQ==", "YW5vdGhlck9uZTE="} {
				w.objects["Secret a"].At("data").(tree)["password"] = password
				w.equal(hasEvent(w.run(installed), "EditAccepted"), true)
				w.equal(w.password(), password)
				w.equal(len(w.run(installed).Requests), 0)
			}
			if name == "default" {
				w.objects["Secret a"].At("data").(tree)["other"] = "bWluZQ=="
				w.equal(len(w.run(installed).Requests), 0)
				w.equal(w.objects["Secret a"].Text("data", "other"), other)
			}
			// The revoked value never returns.
			w.owner.Spec = `{"drop": true}`
			w.prune(2)
			w.owner.Spec = `{}`
			w.prune(3)
			w.equal(w.password(), "YW5vdGhlck9uZTE=")
		})
	}
}

func TestAChartsWishForAnotherValueGivesAWarning(t *testing.T) {
	const old = `{{ $old := dig "data" "password" "" (lookup "v1" "Secret" "team" "a") }}`
	for name, c := range map[string][2]string{
		"length":           {`{{ $p := randAlphaNum (int (.Values.length | default 16)) | b64enc }}`, `{"length": 24}`},
		"looked-up length": {old + `{{ $p := $old | default (randAlphaNum (int (.Values.length | default 16)) | b64enc) }}`, `{"length": 24}`},
		"switch":           {old + `{{ $p := $old }}{{ if or .Values.rotate (not $old) }}{{ $p = randAlphaNum 16 | b64enc }}{{ end }}`, `{"rotate": true}`},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"templates/secret.yaml": c[0] + `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ $p }}"}}`})
			w.run(installed)
			password := w.password()
			w.owner.Spec = configurator.JSON(c[1])
			w.equal(hasEvent(w.run(second), "GeneratedValueKept") && w.warns("a/password") && w.warns(regenerateAnnotation), true)
			w.equal(w.password(), password)
			w.owner.Annotations[regenerateAnnotation] = "a/password"
			w.run(third)
			w.equal(w.password() != password && len(w.owner.Status.Warnings) == 0, true)
			w.equal(len(w.password()) == 32, name != "switch")
		})
	}
}

func TestAKeyWithoutALookupGivesNoWarning(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {other: "{{ uuidv4 | b64enc }}",
  pin: "{{ randInt 100000 999999 | toString | b64enc }}", password: "{{ dig "data" "password" (uuidv4 | b64enc) (lookup "v1" "Secret" "team" "a") }}"}}`})
	w.run(installed)
	w.owner.Spec = `{"size": 2}`
	w.run(second)
	w.equal(len(w.owner.Status.Warnings), 0)
	w.owner.Annotations[regenerateAnnotation] = "a/pin"
	w.fails("cannot regenerate")
}

func TestDefinitionsThatDifferGiveAWarning(t *testing.T) {
	w := newWorld(t, files{"crds/a.yaml": `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.org},
  spec: {group: example.org, names: {kind: Widget}, versions: [{name: v1, served: true, schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer, nullable: false}}}}}]}}`})
	w.serve("example.org", "Widget")
	install := func(generation int, properties tree) {
		version := tree{"name": "v1", "served": true, "schema": tree{"openAPIV3Schema": tree{"type": "object", "properties": properties}}}
		object := w.put(tree{"kind": "CustomResourceDefinition", "metadata": tree{"name": "widgets.example.org", "generation": generation}, "spec": tree{"versions": []any{version}}})
		delete(object.At("metadata").(tree), "namespace")
	}
	install(1, nil)
	w.equal(hasEvent(w.run(installed), "DefinitionsDiffer") && w.warns("helm show crds"), true)
	w.equal(len(w.run(installed).Requests), 0)
	install(2, tree{"size": tree{"type": "integer"}})
	w.run(installed)
	w.equal(len(w.owner.Status.Warnings), 0)
	install(3, nil)
	w.owner.Spec = `{"size": 2}`
	w.run(second)
	w.equal(w.warns("helm show crds"), true)
}

func TestABinaryValueArrivesAndItsChangeCounts(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ b64enc .Values.store }}"}}`})
	w.owner.Spec = `{"valuesFrom": [{"kind": "Secret", "name": "v", "valuesKey": "store", "targetPath": "store"}]}`
	for notes, encoded := range [][2]string{{installed, "/u0A"}, {second, "/e4A"}} {
		w.put(tree{"kind": "Secret", "metadata": tree{"name": "v"}, "data": tree{"store": encoded[1]}})
		w.run([]string{installed, second}[notes])
		w.equal(w.password(), encoded[1])
	}
}

// Release 0.3.0 has written the file, with the users ann and bob and without the Secret `gone`. Never write it again.
func TestTheValuesInTheTextsOfAnEarlierRecordSurvive(t *testing.T) {
	stored, err := os.ReadFile("testdata/texts-0.3.0.json")
	for _, isRefreshed := range []bool{true, false} {
		w := newWorld(t, texts)
		w.equal(err, nil)
		w.fake.Secrets[recordName], w.owner.Finalizers = configurator.JSON(stored).At("secret").JSON(), []string{"configurator.dev/test"}
		want := configurator.JSON(stored).At("objects")
		if w.owner.Spec = `{"users": ["ann", "bob"]}`; isRefreshed {
			w.run(second)
			w.equal(configuratortest.JSON(w.objects), want.JSON())
			w.equal(len(w.run(second).Requests), 0)
		}
		w.owner.Spec = `{"users": ["carl", "bob", "ann"], "gone": true}`
		w.run(third)
		object := w.objects["Secret a"]
		object.ID.Kind = "Secret"
		for key, text := range secretData(object) {
			var old []byte
			w.equal(want.At("Secret a", "content", "data", key).Read(&old), nil)
			for line := range strings.Lines(string(old)) {
				w.equal(strings.Count(text, strings.TrimSpace(line)), 1)
			}
		}
		w.equal(w.objects["Secret gone"].Text("stringData", "url"), configurator.JSON(stored).At("gone").Text())
	}
}
