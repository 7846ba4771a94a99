package environment

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"configurator.dev/chart/internal/archive/archivetest"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

// world runs a release whose notes show what its templates see.
type world struct {
	*testing.T
	configuratortest.FakeCluster
	files   map[string]string
	options Options
	// intercept changes the outcome of a read of Secrets.
	intercept func(live bool, result *configurator.RequestResult) error
	passes    int
	notes     string
	secrets   []string
}

var zone = configurator.ServedKind{Group: "example.org", Version: "v1", Kind: "Zone", Plural: "zones"}

const (
	password   = `{{ (lookup "v1" "Secret" "shop" "a").data | default dict | values }}`
	names      = `{{ range (lookup "v1" "Secret" "shop" "").items }}{{ .metadata.name }}{{ end }}`
	hasZone    = `{{ .Capabilities.APIVersions.Has "example.org/v1/Zone" }}`
	definition = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: zones.example.org},
 spec: {group: example.org, scope: Cluster, names: {kind: Zone}, versions: [{name: v1, served: true}]}}`
)

func newWorld(t *testing.T, notes string, objects ...any) *world {
	w := &world{T: t, options: Options{Namespace: "shop", NewRevision: true}}
	w.files = map[string]string{"Chart.yaml": "{apiVersion: v2, name: app, version: 1.0.0}", "templates/NOTES.txt": notes}
	w.Objects, w.ServerVersion = objects, "v1.30.2-eks-1"
	w.Kinds = []configurator.ServedKind{{Version: "v1", Kind: "Secret", Plural: "secrets", Namespaced: true}, {Version: "v1", Kind: "Node", Plural: "nodes"}}
	return w
}

func secret(namespace, name, value string) any {
	return map[string]any{"kind": "Secret", "metadata": map[string]any{"namespace": namespace, "name": name}, "data": map[string]any{"key": []byte(value)}}
}

func node(beat int) any {
	return configurator.JSON(fmt.Sprintf(`{"kind": "Node", "metadata": {"name": "a", "generation": 10000000, "resourceVersion": "%d",
		"managedFields": [{"time": "%[1]d"}]}, "status": {"conditions": [{"lastHeartbeatTime": "%[1]d"}]}}`, beat))
}

func (w *world) run() error {
	w.passes = 0
	cluster := w.Cluster()
	answer := cluster.Fake
	cluster.Fake = func(request configurator.Request) (configurator.RequestResult, error) {
		result, err := answer(request)
		if read := request.Operation.(configurator.KubernetesOperation); read.Kind == "Secret" && w.intercept != nil {
			err = w.intercept(read.Live, &result)
		}
		return result, err
	}
	e, err := Open(cluster, w.options)
	if err != nil || !e.Changed() {
		return err
	}
	r, err := render.New(archivetest.Chart(w, w.files), render.Options{Release: render.Release{Name: "web", Namespace: "shop"}, Capabilities: e.Capabilities()})
	if err != nil {
		return err
	}
	rendered, state, err := e.Render(r, func(pass Pass) (manifest.Manifest, error) { w.passes++; return pass(nil) })
	if err != nil {
		return err
	}
	w.notes, w.secrets = rendered.Notes, e.Secrets()
	w.options.Stored, w.options.Previous, w.options.NewRevision = State{}, rendered.Objects, false
	text, _ := json.Marshal(state)
	return json.Unmarshal(text, &w.options.Stored)
}

// expect also checks that the next run renders nothing.
func (w *world) expect(notes string, passes int) {
	w.Helper()
	for _, passes := range []int{passes, 0} {
		if err := w.run(); err != nil || w.notes != notes || w.passes != passes {
			w.Fatalf("%q in %d passes, want %q in %d: %v", w.notes, w.passes, notes, passes, err)
		}
	}
}

func (w *world) expectError(part string, retried bool) {
	w.Helper()
	err := w.run()
	typed, ok := errors.AsType[*configurator.HandlerError](err)
	if !strings.Contains(fmt.Sprint(err), part) || retried != (ok && !typed.Fatal) {
		w.Fatalf("%#v, want %q", err, part)
	}
}

func TestLookupHasHelmsMeaning(t *testing.T) {
	for _, c := range []struct {
		template, want string
		passes         int
	}{
		{`{{ lookup "v1" "Secret" "shop" "x" }}{{ lookup "v1" "Secret" "" "a" }}{{ lookup "v1" "Typo" "shop" "" }}`, "map[]map[]map[]", 1},
		{password + names, "[Yg==]ab", 2},
		{`{{ len (lookup "v1" "Secret" "" "").items }} {{ (lookup "v1" "Secret" "empty" "").items }}`, "3 []", 2},
		{`{{ (lookup "v1" "Node" "ignored" "a").metadata.generation }}`, "10000000", 2},
		{`{{ (lookup "v1" "Secret" "shop" ((lookup "v1" "Secret" "shop" "a").data.key | b64dec)).data.key | b64dec }}`, "c", 3},
		{`{{ $_ := unset (lookup "v1" "Secret" "shop" "a") "data" }}` + password, "[Yg==]", 2},
	} {
		w := newWorld(t, c.template, secret("shop", "b", "c"), secret("shop", "a", "b"), secret("other", "a", "d"), node(1))
		w.options.Namespaces = []string{"*"}
		w.expect(c.want, c.passes)
		w.options.NewRevision = true
		w.expect(c.want, 1)
	}
	newWorld(t, `{{ lookup "example.org/v1" "Zone" "" "" }}`).expectError("NOTES.txt:1: lookup: the cluster does not serve example.org/v1", false)
}

func TestLookupsAreConfined(t *testing.T) {
	w := newWorld(t, `{{ lookup "v1" "Secret" "team-a" "a" }}`)
	w.options.Namespaces = []string{"team-*"}
	w.expect("map[]", 1)
	w.options.Namespaces = []string{""}
	w.intercept = func(bool, *configurator.RequestResult) error { return errors.New("a forbidden read was sent") }
	w.expectError(`in the namespace "team-a"`, false)
	w.files["templates/NOTES.txt"] = `{{ lookup "v1" "Secret" "" "" }}`
	w.expectError(`add "*"`, false)
}

func TestADeniedLookupFailsOnlyAChartThatMakesIt(t *testing.T) {
	w := newWorld(t, password)
	w.expect("[]", 1)
	fault := configurator.RequestError{Kind: configurator.ResourcePermission, Message: "add this rule"}
	w.intercept = func(_ bool, result *configurator.RequestResult) error { result.Error = &fault; return nil }
	w.expectError("app/templates/NOTES.txt:1: lookup: add this rule", false)
	fault.Status, w.files["templates/NOTES.txt"] = new(uint16(403)), names
	w.expectError(`{apiGroups: [""], resources: [secrets], verbs: [list]}`, true)
	w.options.NewRevision, w.files["templates/NOTES.txt"] = true, "none"
	w.expect("none", 1)
}

func TestASuspensionPasses(t *testing.T) {
	w := newWorld(t, password+`{{ fail "absent" }}`)
	w.intercept = func(bool, *configurator.RequestResult) error { return configurator.ErrSuspended }
	if err := w.run(); err != configurator.ErrSuspended {
		t.Error(err)
	}
}

func TestAStaleCacheHidesNoPassword(t *testing.T) {
	w := newWorld(t, password, secret("shop", "a", "b"))
	w.intercept = func(live bool, result *configurator.RequestResult) error {
		if !live {
			result.QueryObjects = nil
		}
		return nil
	}
	w.expect("[Yg==]", 2)
	if !slices.Equal(w.secrets, []string{"Yg==", "b"}) {
		t.Error(w.secrets)
	}
}

func TestOwnObjectsStayFrozenForARevision(t *testing.T) {
	for _, annotations := range []string{"{}", "{helm.sh/hook: pre-install}"} {
		w := newWorld(t, password+names)
		w.files["templates/a.yaml"] = "{apiVersion: v1, kind: Secret, metadata: {name: a, annotations: " + annotations + "}}"
		w.expect("[]", 1)
		w.Objects = []any{secret("shop", "a", "b")}
		w.expect("[]", 0)
		w.Objects = append(w.Objects, secret("shop", "foreign", ""))
		w.expect("[]foreign", 1)
		w.options.NewRevision = true
		w.expect("[Yg==]aforeign", 1)
		w.Objects = nil
		w.expect("[Yg==]a", 1)
	}
}

func TestNoiseCausesNoRender(t *testing.T) {
	w := newWorld(t, `{{ len (lookup "v1" "Node" "" "").items }} {{ .Capabilities.KubeVersion }}`, node(1))
	w.expect("1 v1.30.2-eks-1", 2)
	w.Objects, w.Kinds = []any{node(2)}, append(w.Kinds, zone)
	w.expect("1 v1.30.2-eks-1", 0)
	w.ServerVersion = "v1.31.0"
	w.expect("1 v1.31.0", 1)
}

func TestKindsArrive(t *testing.T) {
	for _, question := range []string{hasZone, `{{ has "example.org/v1/Zone" .Capabilities.APIVersions }}`} {
		for _, c := range []struct {
			file, before, after string
			passes              int
		}{{"unused.yaml", "false", "true", 1}, {"crds/a.yaml", "true", "true", 0}, {"templates/a.yaml", "false", "false", 0}} {
			w := newWorld(t, question)
			w.files[c.file] = definition
			w.expect(c.before, 1)
			w.Kinds = append(w.Kinds, zone)
			w.expect(c.after, c.passes)
			w.options.NewRevision = true
			w.expect("true", 1)
		}
	}
}

func TestAnUnavailableGroupBlocksOnlyNewQuestions(t *testing.T) {
	w := newWorld(t, hasZone)
	w.Kinds = append(w.Kinds, zone)
	w.expect("true", 1)
	w.Kinds[2] = configurator.ServedKind{Group: "example.org", Version: "v1", Unavailable: true}
	w.expect("true", 0)
	w.options.NewRevision = true
	w.expect("true", 1)
	w.options.Stored = State{}
	w.expectError("example.org/v1, whose server is unavailable", true)
	w.files["templates/NOTES.txt"] = "unrelated"
	w.expect("unrelated", 1)
}
