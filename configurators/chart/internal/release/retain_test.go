package release

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
)

const (
	ifAbsent = `{{ if and (not .Values.drop) (not (lookup "v1" "Secret" "team" "a")) }}`
	once     = `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ randAlphaNum 16 | b64enc }}", size: "{{ print "s" .Values.size | b64enc }}"}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: b}, data: {id: "{{ uuidv4 }}"}}{{ end }}`
)

// prune runs the release, deletes the members that have left the set, and returns the data of the others.
func (w *world) prune(revision int) string {
	w.Helper()
	entries := w.run(fmt.Sprintf("%d install=%t", revision, revision == 1)).Desired.Entries
	data := tree{}
	maps.DeleteFunc(w.objects, func(key string, object manifest.Object) bool {
		stays := slices.ContainsFunc(entries, func(entry configurator.DesiredEntry) bool {
			return strings.NewReplacer(".apps", "", "team/", "").Replace(entry.Name) == key
		})
		if stays && object.At("data") != nil {
			data[key] = object.At("data")
		}
		return !stays && isMember(object)
	})
	return fmt.Sprint(data)
}

func TestAnObjectThatRendersOnlyWhileAbsentStays(t *testing.T) {
	charts := map[string]files{
		"get": {"templates/secret.yaml": ifAbsent + once},
		"list": {"templates/secret.yaml": `{{ $skip := .Values.drop }}{{ range (lookup "v1" "Secret" "team" "").items }}
{{ $skip = or $skip (eq .metadata.name "a") }}{{ end }}{{ if not $skip }}` + once},
		"checksum": {"templates/secret.yaml": ifAbsent + once, "templates/web.yaml": `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a},
  spec: {template: {metadata: {annotations: {sum: "{{ include "shop/templates/secret.yaml" . | sha256sum }}"}}}}}`},
		"demanded by upgrades": {"templates/secret.yaml": ifAbsent + `{{ if .Release.IsUpgrade }}{{ fail "lost" }}{{ end }}` + strings.Split(once, "---")[0] + "{{ end }}"},
	}
	// Each history returns the revision that follows it.
	for history, change := range map[string]func(*world) int{
		"installed":   func(*world) int { return 1 },
		"adopted":     func(w *world) int { w.handToHelm(1, "deployed", nil); return 1 },
		"lost record": func(w *world) int { clear(w.fake.Secrets); return 1 },
		"lost later":  func(w *world) int { w.owner.Spec = `{"size": 9}`; w.prune(2); clear(w.fake.Secrets); return 2 },
		"adopted with an upgrade": func(w *world) int {
			w.handToHelm(1, "deployed", nil)
			w.owner.Spec, w.owner.Annotations[adoptAnnotation] = `{"size": 9}`, "1"
			return 2
		},
	} {
		for name, chart := range charts {
			t.Run(history+"/"+name, func(t *testing.T) {
				w := newWorld(t, chart)
				data := w.prune(1)
				first := change(w)
				for revision := first; revision < first+3; revision++ {
					w.equal(w.prune(revision), data)
					w.equal(w.warns("no longer renders"), false)
					delete(w.objects, "Secret a")
					w.fake.ServerVersion += "1"
					w.equal(w.prune(revision), data)
					w.owner.Spec = configurator.JSON(fmt.Sprintf(`{"size": %d}`, revision+1))
				}
				w.owner.Spec = `{"drop": true}`
				w.equal(w.prune(first+3), "map[]")
			})
		}
	}
}

func TestALookupRetainsNoForeignOrDroppedObject(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": ifAbsent + once})
	w.put(tree{"kind": "Secret", "metadata": tree{"name": "a"}, "data": tree{"password": "YQ=="}})
	w.equal(w.prune(1), "map[]")
	delete(w.objects, "Secret a")
	w.equal(w.prune(1) == "map[]", false)
	w.publish(files{"templates/secret.yaml": ifAbsent + "{{ end }}"})
	w.equal(w.prune(2), "map[]")
}

func TestARetainedCertificateIsRenewed(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": ifAbsent + `{apiVersion: v1, kind: Secret, metadata: {name: a},
  data: {crt: "{{ (genCAWithKey "ca" 2 (genPrivateKey "ecdsa")).Cert | b64enc }}"}}{{ end }}`})
	data, expiry := w.prune(1), w.owner.Status.CertificatesExpire
	w.owner.Spec = `{"size": 2}`
	w.equal(w.prune(2), data)
	w.owner.Spec, w.fake.Input.Context.Now = `{"size": 3}`, configurator.Timestamp(expiry.Format(time.RFC3339))
	w.equal(w.prune(3) == data, false)
	w.equal(w.owner.Status.CertificatesExpire, expiry.Add(48*time.Hour))
}

func TestARetainedSecretLeavesItsPlaceholdersToOthers(t *testing.T) {
	w := newWorld(t, files{"templates/secret.yaml": ifAbsent + `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {token: ""}}{{ end }}`})
	w.prune(1)
	w.objects["Secret a"].Content["data"] = tree{"token": "YQ==", "more": "YQ=="}
	clear(w.fake.Secrets)
	w.owner.Generation++
	w.equal(w.prune(2), "map[Secret a:map[token:]]")
}
