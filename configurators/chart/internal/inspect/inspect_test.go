package inspect

import (
	"strings"
	"testing"

	"configurator.dev/chart/internal/archive/archivetest"
)

func inspected(t *testing.T, template string, values node) (*report, error) {
	t.Helper()
	chart := archivetest.Chart(t, map[string]string{"Chart.yaml": "apiVersion: v2\nname: a\nversion: 1.0.0", "templates/a.yaml": template})
	served := []kind{{"", "v1", "Secret", "secrets", true}, {"", "v1", "Node", "nodes", false}}
	return inspect(chart, request{Name: "example", Namespace: "default", Values: values, Kinds: served})
}

func object(apiVersion, kind, metadata string) string {
	return "\n---\napiVersion: " + apiVersion + "\nkind: " + kind + "\nmetadata: {name: a, " + metadata + "}\n"
}

func summary(needs []need, others ...string) string {
	for _, n := range needs {
		others = append(others, n.Access+" "+n.Kind)
	}
	return strings.Join(distinct(others), ", ")
}

func TestNeedsCoverEveryRender(t *testing.T) {
	secret, job := object("v1", "Secret", ""), object("batch/v1", "Job", "")
	for name, c := range map[string][2]string{
		"both values":     {`{{if .Values.on}}` + secret + `{{else}}` + job + `{{end}}`, "member Job, member Secret"},
		"upgrade":         {`{{if .Release.IsUpgrade}}` + job + `{{end}}`, "member Job"},
		"own object":      {secret + `stringData: {a: b}{{if (lookup "v1" "Secret" .Release.Namespace "a").data}}` + job + `{{end}}`, "get Secret, member Job, member Secret"},
		"random name":     {strings.Replace(job, "name: a", "name: a{{uuidv4}}", 1), "list Job, member Job"},
		"add-on":          {`{{if .Capabilities.APIVersions.Has "a.io/v1"}}` + object("a.io/v1", "A", "") + `{{end}}`, "member A"},
		"removed API":     {`{{if .Capabilities.APIVersions.Has "policy/v1beta1"}}` + job + `{{end}}`, ""},
		"fixed namespace": {object("v1", "Secret", "namespace: default"), "default, member Secret"},
		"all namespaces":  {`{{$_ := lookup "v1" "Secret" "" ""}}`, "*, list Secret"},
		"cluster scope":   {`{{$_ := lookup "v1" "Node" "" ""}}`, "list Node"},
		"test":            {object("v1", "Pod", "annotations: {helm.sh/hook: test}"), ""},
		"rollback":        {object("v1", "Pod", "annotations: {helm.sh/hook: pre-rollback}"), "pre-rollback"},
		"binding":         {object(rbacGroup+"/v1", "RoleBinding", "") + "roleRef: {kind: ClusterRole}", "bind ClusterRole, member RoleBinding"},
	} {
		result, err := inspected(t, c[0], node{"on": true})
		if err != nil {
			t.Fatal(name, err)
		}
		if got := summary(result.Needs, append(result.Namespaces, result.SkipHooks...)...); got != c[1] {
			t.Errorf("%s: got %q, want %q", name, got, c[1])
		}
	}
}

func TestUnrenderedKindsAreOnlyMentioned(t *testing.T) {
	text := object("{{.Values.api}}", `{{.Values.Kind | default "Secret"}}`, "") + object("a.io/v1", "A", "") + `{{lookup "v1" "Node" "" ""}}`
	result, err := inspected(t, "{{if false}}"+text+"{{end}}", nil)
	if err != nil || result.Needs != nil || summary(result.Mentions) != "list Node, member A, member Secret" {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestOnlyTheGivenValuesMustRender(t *testing.T) {
	text := `# {{required "set a host" .Values.host}}`
	if _, err := inspected(t, text, nil); err == nil || !strings.Contains(err.Error(), "set a host") {
		t.Error(err)
	}
	if result, err := inspected(t, text, node{"host": "a"}); err != nil || len(result.Warnings) != 1 {
		t.Error(result, err)
	}
}

func TestAKindCannotBecomeAPattern(t *testing.T) {
	if result, err := inspected(t, object("v1", `"*"`, ""), nil); err == nil {
		t.Error(result)
	}
}

func TestPrerequisitesOmitWhatTheChartCreates(t *testing.T) {
	text := object("v1", "Namespace", "") + object("v1", "Secret", "namespace: a") + object("apps/v1", "StatefulSet", "namespace: b") +
		"spec: {template: {spec: {nodeSelector: {disk: ssd}}}, volumeClaimTemplates: [{spec: {storageClassName: fast}}]}"
	result, err := inspected(t, text, nil)
	if err != nil || short(result.Prerequisites) != "{namespaces:[b],storageClasses:[fast],nodes:[{disk:ssd}]}" {
		t.Error(result, err)
	}
}

func TestAnExcludedVersionGivesWayToTheNearest(t *testing.T) {
	for constraint, want := range map[string]string{">=1.36.0-0": "v1.36.0", ">=1.20 <1.31": "v1.30.0", "~1.34.2": "v1.34.99", "nonsense": ""} {
		chart := archivetest.Chart(t, map[string]string{"Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0, kubeVersion: '" + constraint + "'}"})
		result, err := inspect(chart, request{Name: "example", KubeVersion: "v1.34.0"})
		if (err != nil) != (want == "") || err == nil && !strings.Contains(strings.Join(result.Warnings, ""), want) {
			t.Error(constraint, result, err)
		}
	}
}

func TestARequiredForeignObjectIsAssumed(t *testing.T) {
	own := `{{if not (lookup "batch/v1" "Job" .Release.Namespace "a")}}` + object("batch/v1", "Job", "") + `{{end}}`
	login := `{{$s := lookup "v1" "Secret" .Release.Namespace "login"}}`
	for use, want := range map[string]string{
		login + `{{if not $s}}{{fail "absent"}}{{end}}`:                                   "Secret default/login",
		login + `{{required "absent" $s.data.password | b64dec}}`:                         "Secret default/login",
		login + `{{index $s.data "ca.crt" | b64dec}}{{index $s.data .Values.k | b64dec}}`: "Secret default/login",
		`{{(index (lookup "v1" "Node" "" "").items 0).metadata.name}}`:                    "any Node",
	} {
		result, err := inspected(t, own+"# "+use, node{"k": "user"})
		if err != nil || !strings.Contains(summary(result.Needs), "member Job") || !strings.Contains(strings.Join(result.Warnings, ""), want) {
			t.Error(use, result, err)
		}
	}
	if _, err := inspected(t, login+`{{$s.data.a}}{{required "set a host" .Values.host}}`, nil); err == nil || !strings.Contains(err.Error(), "set a host") {
		t.Error(err)
	}
}
