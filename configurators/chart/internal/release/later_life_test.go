package release

import (
	"strings"
	"testing"

	"configurator.dev/chart/internal/manifest"
)

const leftovers = `{{ $ca := genCA "ca" 365 }}{{ $leaf := genSignedCert "web" nil nil 365 $ca }}
{apiVersion: v1, kind: Secret, metadata: {name: tls, annotations: {helm.sh/hook: pre-install}},
  data: {tls.crt: {{ $leaf.Cert | b64enc }}, tls.key: {{ $leaf.Key | b64enc }}, password: {{ randAlphaNum 16 | b64enc }} }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: trust}, data: {ca: {{ $ca.Cert | quote }} }}`

func TestAnInstallationTakesOnlyTheHooksOfADeletedRelease(t *testing.T) {
	for _, name := range []string{"a", "b"} {
		w := newWorld(t, files{"templates/tls.yaml": leftovers})
		w.run(installed)
		hook := w.objects["Secret tls"]
		records := w.fake.Secrets
		w.objects, w.fake.Secrets = map[string]manifest.Object{"Secret tls": hook}, tree{}
		w.recreateOwner()
		if w.owner.Name = name; name != "a" {
			w.fails("belongs to the release team/a")
			w.orphan()
			w.fake.Secrets = records
			w.fails("belongs to the release team/a")
			w.fake.Secrets = tree{}
		}
		w.orphan()
		w.run(installed)
		w.equal(w.objects["Secret tls"].Text("data", "password"), hook.Text("data", "password"))
		w.equal(w.objects["Secret tls"].Text("data", "tls.crt") == hook.Text("data", "tls.crt"), false)
	}
}

func TestAnInstallationTakesNoHookOfALivingReleaseOfHelm(t *testing.T) {
	w := newWorld(t, files{"templates/tls.yaml": leftovers})
	w.run(installed)
	hook := w.objects["Secret tls"]
	hook.At("metadata").(tree)["annotations"] = tree{"helm.sh/hook": "pre-install"}
	w.objects = map[string]manifest.Object{"Secret tls": hook}
	w.handToHelm(1, "deployed", nil)
	w.owner.Name = "b"
	w.fails("belongs to the release team/a")
	delete(w.objects, "Secret helm")
	w.run(installed)
	w.equal(w.objects["Secret tls"].Text("data", "password"), hook.Text("data", "password"))
}

func TestADroppedPasswordThatNeverArrivedChangesNothing(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a},
  data: {password: "{{ .Values.pin | default (randAlphaNum 16) | b64enc }}"}}`})
	w.run(installed)
	password := w.password()
	w.owner.Spec, w.refusesSets = `{"pin": "blocked-by-a-hook"}`, true
	w.run(second)
	w.owner.Spec, w.refusesSets = `{}`, false
	w.run(third)
	w.equal(w.password(), password)
}

func TestAReturningSecretNeverGetsTheDroppedPasswordOfAnother(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": `{{ $p := randAlphaNum 16 }}
{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ .Values.external | default $p | b64enc }}"}}
{{ if not .Values.external }}
---
{apiVersion: v1, kind: Secret, metadata: {name: db}, data: {password: "{{ $p | b64enc }}"}}
{{ end }}`})
	w.run(installed)
	password := w.password()
	w.owner.Spec = `{"external": "of-another-database"}`
	w.run(second)
	delete(w.objects, "Secret db")
	w.owner.Spec = `{}`
	w.fails("the generated value of a/password would change")
	w.owner.Annotations[regenerateAnnotation] = "a/password"
	w.run(third)
	w.equal(w.objects["Secret db"].Text("data", "password"), password)
}

func TestANewChartThatOverwritesAValueBesideNewValuesGivesAnEvent(t *testing.T) {
	w := newWorld(t, nil)
	w.run(installed)
	w.publish(files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {password: fixed}}`})
	w.owner.Spec = `{"size": 2}`
	w.equal(hasEvent(w.run(second), "GeneratedValueReplaced"), true)
}

func TestATakeoverCreatesNoJobAndTheNextRevisionDoes(t *testing.T) {
	w := newWorld(t, files{"templates/job.yaml": `{apiVersion: batch/v1, kind: Job, metadata: {name: seed}}`})
	w.run(installed)
	w.equal(w.objects["Job seed"].Annotation(onceAnnotation), "1")
	w.handToHelm(1, "deployed", nil)
	delete(w.objects, "Job seed")
	for range 2 {
		w.equal(strings.Contains(w.run(installed).Desired.String(), "seed"), false)
		w.fake.ServerVersion = "v1.35.0"
	}
	w.owner.Spec = `{"size": 2}`
	w.run(second)
	w.equal(w.objects["Job seed"].Annotation(onceAnnotation), "2")
}

func TestADroppedPasswordIsNeverCutShort(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a},
  stringData: {url: "pg://app:{{ .Values.pin | default (randAlphaNum 12) }}@db{{ .Values.size }}/x"}}`})
	w.owner.Spec = `{"pin": "Aaa@bb111"}`
	w.run(installed)
	w.owner.Spec = `{"size": 2}`
	w.fails("the generated value of a/url would change")
	w.owner.Spec = `{}`
	w.run(second)
	w.equal(w.objects["Secret a"].Text("stringData", "url"), "pg://app:Aaa@bb111@db1/x")
}

func TestALeftoverDefinitionIsNoRelease(t *testing.T) {
	w := newWorld(t, files{
		"templates/web.yaml":    `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: things.example.org}}`,
		"templates/secret.yaml": `{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}`,
	})
	w.run(installed)
	delete(w.objects, "ConfigMap a")
	delete(w.objects["CustomResourceDefinition things.example.org"].At("metadata").(tree), "namespace")
	w.orphan()
	w.recreateOwner()
	clear(w.fake.Secrets)
	w.equal(hasEvent(w.run(installed), "RecordRebuilt"), false)
}
