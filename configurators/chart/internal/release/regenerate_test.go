package release

import (
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

func TestTheAnnotationRegeneratesOneKeyOnce(t *testing.T) {
	const secret = `{apiVersion: v1, kind: Secret, metadata: {name: a},
  data: {password: "{{ b64enc $p }}", url: "{{ print "db://u:" $p "@db" | b64enc }}", other: "{{ uuidv4 | b64enc }}"}}`
	for name, text := range map[string]string{
		"plain":    `{{ $p := DRAW }}` + secret,
		"default":  `{{ $p := dig "data" "password" "" (lookup "v1" "Secret" "team" "a") | b64dec | default (DRAW) }}` + secret,
		"branch":   `{{ $p := "" }}{{ with lookup "v1" "Secret" "team" "a" }}{{ $p = b64dec .data.password }}{{ else }}{{ $p = DRAW }}{{ end }}` + secret,
		"retained": ifAbsent + `{{ $p := DRAW }}` + secret + `{{ end }}`,
	} {
		for _, draw := range []string{"randAlphaNum 16", "randBytes 32", "uuidv4"} {
			for _, start := range []string{"installed", "adopted"} {
				t.Run(name+"/"+draw+"/"+start, func(t *testing.T) {
					w := newWorld(t, files{"templates/secret.yaml": strings.Replace(text, "DRAW", draw, 1)})
					if w.prune(1); start == "adopted" {
						w.handToHelm(1, "deployed", nil)
						w.prune(1)
					}
					read := func() map[string]string {
						object := w.objects["Secret a"]
						object.ID.Kind = "Secret"
						return secretData(object)
					}
					var data string
					for i, item := range []string{"a/password", "a/password@2"} {
						before := read()
						w.owner.Annotations[regenerateAnnotation] = item
						data = w.prune(2 + 2*i)
						after := read()
						w.equal(after["password"] != before["password"] && len(after["password"]) == len(before["password"]), true)
						w.equal(after["url"], "db://u:"+after["password"]+"@db")
						w.equal(after["other"], before["other"])
						w.fake.ServerVersion += "1"
						w.equal(w.prune(2+2*i), data)
						w.owner.Annotations[upgradeAnnotation] = item
						w.equal(w.prune(3+2*i), data)
					}
					clear(w.fake.Secrets)
					w.prune(5)
					w.equal(w.prune(5), data)
				})
			}
		}
	}
}

func TestRegenerationLeavesProvidedValues(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a},
  data: {password: "{{ .Values.pin | default (randAlphaNum 16) | b64enc }}"}}`})
	w.owner.Spec = `{"pin": "hunter22hunter22"}`
	provided := w.prune(1)
	w.handToHelm(1, "deployed", sorted(w.owner.Spec).(tree))
	w.prune(1)
	for _, item := range []string{"a", "b/password", "a/typo", "a/password"} {
		w.owner.Annotations[regenerateAnnotation] = item
		w.fails("cannot regenerate")
	}
	w.owner.Spec = ""
	w.equal(w.prune(2) == provided, false)
	w.owner.Spec = `{"pin": "hunter22hunter22"}`
	w.equal(w.prune(3), provided)
}

func TestRegenerationLeavesANamesakeInAnotherNamespace(t *testing.T) {
	w := newWorld(t, files{"templates/far.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: far}, stringData: {password: "{{ uuidv4 }}"}}`})
	w.fake.Input.Context.Parameters, w.refusesSets = `{"namespaces": ["far"]}`, true
	passwords := func(notes string) files {
		found := files{}
		for _, entry := range w.run(notes).Desired.Entries {
			object := configuratortest.JSON(entry.Content.(configurator.KubernetesContent).Object)
			found[object.At("metadata", "namespace").Text()] += object.At("stringData", "password").Text() + object.At("data", "password").Text()
		}
		return found
	}
	before := passwords(installed)
	w.owner.Annotations[regenerateAnnotation] = "a/password"
	after := passwords(installed)
	w.equal(after["far"], before["far"])
	w.equal(len(after["far"]) == 36 && after["team"] != before["team"], true)
}

func TestAMistypedItemToKeepIsRefused(t *testing.T) {
	w := newWorld(t, nil)
	w.run(installed)
	for _, item := range []string{"a/pasword", "b/password", "b=a", "a/typo=a/password"} {
		w.owner.Annotations[keepAnnotation] = item
		w.fails("cannot keep")
	}
	w.owner.Annotations[keepAnnotation] = "a/password"
	w.run(second)
}
