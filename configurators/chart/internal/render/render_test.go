package render

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"configurator.dev/chart/internal/archive/archivetest"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/sdk/configuratortest"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"sigs.k8s.io/yaml"
)

type files = map[string]string

const chartFile = "apiVersion: v2\nname: app\nversion: 1.0.0\n"

const definition = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: zones.example.org}
spec:
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        type: object

# A comment ends no block.
        description: &scope Cluster
    served: true
  - {name: v0, served: false}
  group: example.org
  names: {kind: Zone}
  scope: Cluster
`

// run renders a chart that has the subchart db under the alias store.
func run(t *testing.T, given files, values string) (*Renderer, manifest.Manifest, error) {
	t.Helper()
	all := files{
		"Chart.yaml": chartFile + `kubeVersion: ">=1.30.0"
dependencies: [{name: db, version: 1.0.0, alias: store, condition: store.enabled, tags: [data], import-values: [{child: net, parent: imported}]}]`,
		"values.yaml":           "table: {b: 2, a: 1, c: 3}",
		"charts/db/Chart.yaml":  strings.Replace(chartFile, "app", "db", 1),
		"charts/db/values.yaml": "net: {port: 5432}",
	}
	maps.Copy(all, given)
	options := Options{Release: Release{Name: "web", Namespace: "shop"}, Capabilities: Capabilities{KubeVersion: "v1.30.2-eks-1", Minor: "30+"}}
	if err := yaml.Unmarshal([]byte(values), &options.Values, func(d *json.Decoder) *json.Decoder { d.UseNumber(); return d }); err != nil {
		t.Fatal(err)
	}
	r, err := New(archivetest.Chart(t, all), options)
	if err != nil {
		return nil, manifest.Manifest{}, err
	}
	rendered, err := r.Render(nil)
	return r, rendered, err
}

func TestEachRenderSeesHelmsData(t *testing.T) {
	for _, c := range []struct{ template, values, want string }{
		{`{{ .Values.size }} {{ kindOf .Values.size }}`, "size: 10000000", "1e+07 float64"},
		{`{{ keys .Values.table }} {{ values .Values.table }}`, "table: {b: null, d: 4}", "[a c d] [1 3 4]"},
		{`{{ .Values.imported.port }} {{ .Subcharts.store.Values.global.zone }}`, "global: {zone: west}", "5432 west"},
		{`{{ len .Subcharts }}`, "store: {enabled: false}", "0"},
		{`{{ len .Subcharts }}`, "tags: {data: false}", "0"},
		{`{{ .Values.table.a }} {{ .Release.Name }}{{ $_ := set .Values.table "a" 7 }}{{ $_ := set .Release "Name" "x" }}`, "", "1 web"},
		{`{{ values .Release }}`, "", "[true false web shop 1 Helm]"},
		{`{{ .Capabilities.KubeVersion }} {{ .Capabilities.KubeVersion.GitVersion }} {{ .Capabilities.KubeVersion.Minor }}`, "", "v1.30.2-eks-1 v1.30.2-eks-1 30+"},
		{`{{ .Capabilities.HelmVersion.Version }} {{ regexMatch "{v4[^}]*}}$" (toString .Capabilities) }}`, "", helmVersion + " true"},
		{`{{ has "v1" .Capabilities.APIVersions }} {{ (deepCopy .).Capabilities.APIVersions.Has "apps/v1" }}`, "", "true true"},
		{`{{ .Capabilities.APIVersions.Has "example.org/v1/Zone" }} {{ .Capabilities.APIVersions.Has "example.org/v0" }}`, "", "true false"},
		{`{{ .Capabilities.APIVersions.Has "example.org/v1" }}`, "store: {enabled: false}", "false"},
		{`{{ (.Files.Glob "conf/*").AsConfig }}`, "", "a: text"},
	} {
		r, first, err := run(t, files{"templates/NOTES.txt": c.template, "conf/a": "text", "charts/db/crds/a.yaml": definition}, c.values)
		if err != nil {
			t.Fatal(c.template, err)
		}
		if second, err := r.Render(nil); err != nil || first.Notes != c.want || second.Notes != c.want {
			t.Errorf("%s: %q, then %q, %v", c.template, first.Notes, second.Notes, err)
		}
	}
}

func TestObjects(t *testing.T) {
	r, first, err := run(t, files{"charts/db/templates/NOTES.txt": "text", "templates/b.yaml": definition, "templates/a.yaml": `
# Nothing.
---
{apiVersion: v1, kind: SecretList, metadata: {annotations: {helm.sh/hook: pre-install}}, items: [{metadata: {name: a}}, {metadata: {generateName: a-}}]}
---
{apiVersion: v1, kind: Secret, metadata: {name: dropped, annotations: {helm.sh/hook: crd-install}}}
---
{apiVersion: v1, kind: List, items: null}
---
apiVersion: v1
kind: List
items:
- {apiVersion: example.org/v1, kind: Zone, metadata: {name: a, namespace: shop}}
- {apiVersion: example.org/v1, kind: AllowList, metadata: {name: a, namespace: other}}
- {apiVersion: v1, kind: Secret, metadata: {name: a}}
- {apiVersion: v1, kind: Secret, metadata: {name: a, namespace: shop}, spec: [yes, 0644, 9007199254740993, 1e+06]}
`}, "")
	if err != nil {
		t.Fatal(err)
	}
	clear(first.Objects[0].Content)
	second, _ := r.Render(nil)
	var got []string
	for _, object := range second.Objects {
		got = append(got, fmt.Sprint(object.ID, isHook(object)))
	}
	want := []string{"Secret shop/a false", "CustomResourceDefinition.apiextensions.k8s.io zones.example.org false",
		"AllowList.example.org other/a false", "Zone.example.org a false", "Secret shop/a true", "Secret shop/ true"}
	if spec := fmt.Sprint(second.Objects[0].At("spec")); !slices.Equal(got, want) || spec != "[true 420 9007199254740993 1000000]" {
		t.Errorf("%q %s", got, spec)
	}
}

func TestDocumentsMatchHelms(t *testing.T) {
	read := func(documents []string) (values []any) {
		for _, document := range documents {
			var value any
			if err := yaml.Unmarshal([]byte(document), &value); err != nil {
				t.Fatal(err)
			} else if value != nil {
				values = append(values, value)
			}
		}
		return values
	}
	for _, text := range []string{"", " ---\na: 1", "a: 1\n---b: 2", "a: 1\r\n---\r\n---\r\nb: 2", "a: |+\n  x \n\n--- # c\nb: |+\n  ---\n\n", "a: |\n  x", "\ufeffa: 1\n...\n---"} {
		var helms []string
		split := releaseutil.SplitManifests(text)
		for _, key := range slices.Sorted(maps.Keys(split)) {
			helms = append(helms, split[key]+"\n")
		}
		if got, want := read(documents(text)), read(helms); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestCRDs(t *testing.T) {
	asJSON, _ := yaml.YAMLToJSON([]byte(definition))
	for _, text := range []string{
		"---\n" + definition + "--- # again\n" + definition,
		"\ufeff" + strings.ReplaceAll("# c\n---\n"+definition, "\n", "\r\n"),
		strings.Replace(definition, "scope: Cluster", "scope: *scope", 1),
		string(asJSON),
	} {
		r, _, err := run(t, files{"crds/a.yaml": text, "crds/README.md": "text"}, "")
		if err != nil || len(r.CRDs()) != 1 || r.Defined()["example.org/v1/Zone"] != ClusterWide {
			t.Fatal(text, err)
		}
		if object, err := r.CRDs()[0].Object(); err != nil || !strings.Contains(fmt.Sprint(object.Content), "type:object") {
			t.Error(object, err)
		}
	}
	if head := withoutSchemas(definition); strings.Contains(head, "description") {
		t.Error(head)
	}
}

func TestErrors(t *testing.T) {
	const a, schema = "templates/a.yaml", "charts/db/values.schema.json"
	for _, c := range []struct{ file, text, want string }{
		{a, "\n{{ .Values.a.b }}", "app/templates/a.yaml:2: .Values.a.b: nil pointer evaluating interface {}.b"},
		{a, `{{ required "set a" .Values.a }}`, "app/templates/a.yaml:1: set a"},
		{a, `{{ env "HOME" }}`, `app/templates/a.yaml:1: function "env" not defined`},
		{a, `{{ include "bad" . }}`, "app/templates/_a.tpl:1: div: runtime error: integer divide by zero (included from app/templates/a.yaml:1)"},
		{a, `{{ include "loop" . }}`, "app/templates/_a.tpl:1: include: rendering template has a nested reference name: loop"},
		{a, `{{ include "none" . }}`, `app/templates/a.yaml:1: include: no template "none"`},
		{a, `{{ tpl (print .Values.store.password "{{ .a.b }}") . }}`, "app/templates/a.yaml:1: .a.b: nil pointer"},
		{a, `{{ tpl (print .Values.store.password "{{") . }}`, "app/templates/a.yaml:1: tpl: unclosed action"},
		{a, "a: 1\nb: c: d", "app/templates/a.yaml: invalid YAML in line 2 of a rendered document: mapping values"},
		{a, "a: {{ .Values.store.password }}", "app/templates/a.yaml: invalid YAML in a rendered document: unknown anchor;"},
		{a, "text", "app/templates/a.yaml: a document lacks apiVersion or kind"},
		{a, "{apiVersion: v1, kind: Pod}", "app/templates/a.yaml: the Pod needs a string in metadata.name"},
		{a, "{apiVersion: v1, kind: Pod, metadata: {generateName: a}}", "app/templates/a.yaml: metadata.generateName is supported only for hooks"},
		{a, "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: 1}}", "app/templates/a.yaml: metadata.namespace of the Pod is not a string"},
		{"Chart.yaml", chartFile + "kubeVersion: <1.30.0", "Chart.yaml: kubeVersion is <1.30.0, but the cluster has v1.30.2-eks-1"},
		{schema, `{"properties": {"net": {"$ref": "urn:a:b"}, "password": {"pattern": "^a"}}}`, "app/charts/store/values.schema.json: .Values.store.password: must match ^a"},
		{schema, `{"$ref": "https://127.0.0.1:0/a.json"}`, "app/charts/store/values.schema.json: the $ref to https://127.0.0.1:0/a.json is unsupported"},
	} {
		helpers := `{{ define "bad" }}{{ div 1 0 }}{{ end }}{{ define "loop" }}{{ include "loop" . }}{{ end }}`
		_, _, err := run(t, files{c.file: c.text, "templates/_a.tpl": helpers}, `store: {password: "*hunter"}`)
		if got := fmt.Sprint(err); !strings.HasPrefix(got, c.want) || strings.Contains(got, "hunter") || len(got) > 200 {
			t.Errorf("%s: %.300s", c.text, got)
		}
	}
}

func TestTemplateHandlerInstallsNoCRD(t *testing.T) {
	chart := archivetest.Chart(t, files{"Chart.yaml": chartFile, "crds/a.yaml": definition,
		"templates/a.yaml": `{apiVersion: v1, kind: Pod, metadata: {name: {{ .Values.a }}-{{ .Capabilities.APIVersions.Has "example.org/v1" }} }}`})
	objects, err := templateObjects(chart, configuratortest.Input(json.RawMessage(`{"metadata": {"name": "web"}, "spec": {"a": "b"}}`)))
	if got := fmt.Sprint(objects); got != "[map[apiVersion:v1 kind:Pod metadata:map[name:b-false namespace:default]]]" {
		t.Error(got, err)
	}
}

func TestHelmVersionIsThatOfTheDependency(t *testing.T) {
	if text, err := os.ReadFile("../../go.mod"); !strings.Contains(string(text), "helm.sh/helm/v4 "+helmVersion+"\n") {
		t.Error("update helmVersion", err)
	}
}
