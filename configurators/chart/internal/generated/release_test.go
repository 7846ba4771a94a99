package generated_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"text/template"
	"time"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/archive/archivetest"
	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
)

type (
	files  = map[string]string
	values = map[string]any
	// fields has texts by "object/path". A Secret's data is decoded, and is at "object/key".
	fields map[string]string
)

// release plays the revisions of one release against a cluster that holds its last objects.
type release struct {
	*testing.T
	state generated.State
	live  []manifest.Object
	now   time.Time
	// renders is the number of passes of the last revision.
	renders int
	notes   string
}

func newRelease(t *testing.T) *release { return &release{T: t, now: time.Now()} }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func copyOf[T any](value T) (copied T) {
	decoder := json.NewDecoder(strings.NewReader(string(must(json.Marshal(value)))))
	decoder.UseNumber()
	must(0, decoder.Decode(&copied))
	return copied
}

func chart(t *testing.T, templates files) *archive.Chart {
	all := files{"Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0"}
	for name, text := range templates {
		all["templates/"+name] = text
	}
	return archivetest.Chart(t, all)
}

func secret(name string, lines ...string) string {
	return "\n---\napiVersion: v1\nkind: Secret\nmetadata:\n  name: " + name + "\nstringData:\n  " + strings.Join(lines, "\n  ") + "\n"
}

const annotation = "web/spec/template/metadata/annotations/"

func deployment(annotations ...string) string {
	return "\n---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  template:\n    metadata:\n      annotations:\n        " + strings.Join(annotations, "\n        ") + "\n"
}

func (r *release) pass(c *archive.Chart, v values) func(template.FuncMap) (manifest.Manifest, error) {
	renderer, err := render.New(c, render.Options{Values: v, Release: render.Release{Name: "r", Namespace: "default"}})
	return func(funcs template.FuncMap) (manifest.Manifest, error) {
		if r.renders++; err != nil {
			return manifest.Manifest{}, err
		}
		funcs["lookup"] = func(_, kind, _, name string) values {
			for _, object := range r.live {
				if object.ID.Kind == kind && object.ID.Name == name {
					return copyOf(object.Content)
				}
			}
			return values{}
		}
		return renderer.Render(funcs)
	}
}

// helm installs a chart with sprig's own functions.
func (r *release) helm(c *archive.Chart, v values) fields {
	return r.apply(must(r.pass(c, v)(template.FuncMap{})))
}

func (r *release) upgrade(c *archive.Chart, v values) fields {
	r.Helper()
	return r.revision(c, v, generated.Options{State: r.state})
}

func (r *release) adopt(c *archive.Chart, v values, unchanged bool) fields {
	r.Helper()
	options := generated.Options{Live: r.liveObjects}
	if unchanged {
		options.Origin = generated.Verified
	}
	return r.revision(c, v, options)
}

func (r *release) liveObjects(ids []manifest.ID) ([]manifest.Object, error) {
	return slices.DeleteFunc(copyOf(r.live), func(object manifest.Object) bool {
		kind := object.ID
		kind.Name = ""
		return !slices.Contains(ids, object.ID) && !slices.Contains(ids, kind)
	}), nil
}

func (r *release) manifest() manifest.Manifest { return manifest.Manifest{Objects: r.live} }

func (r *release) complete(c *archive.Chart, options generated.Options) generated.Options {
	if options.Chart, options.Now, options.NewRevision = c.Digest, r.now, true; options.Live == nil {
		options.Previous, options.SameValues = r.live, true
	}
	return options
}

// conflict returns the refusal of a new revision, if any.
func (r *release) conflict(c *archive.Chart, v values, options generated.Options) *generated.Conflict {
	_, _, err := generated.Render(r.pass(c, v), r.complete(c, options))
	conflict, isConflict := errors.AsType[*generated.Conflict](err)
	if !isConflict {
		must(0, err)
	}
	return conflict
}

// revision renders a new revision, and checks that a later render of it changes nothing.
func (r *release) revision(c *archive.Chart, v values, options generated.Options) fields {
	r.Helper()
	r.renders, r.now = 0, r.now.Add(25*time.Hour)
	pass := r.pass(c, v)
	rendered, state, err := generated.Render(pass, r.complete(c, options))
	if err != nil {
		r.Fatal(err)
	}
	renders := r.renders
	again, refreshed, err := generated.Render(pass, generated.Options{State: copyOf(state), Chart: c.Digest, Now: r.now.Add(time.Hour)})
	must(0, err)
	if a, b := must(json.Marshal(state)), must(json.Marshal(refreshed)); string(a) != string(b) || r.renders != renders+1 {
		r.Errorf("a refresh took %d renders, and turned the state\n%.1500s into\n%.1500s", r.renders-renders, a, b)
	}
	r.state, r.renders, r.notes = copyOf(state), renders, rendered.Notes
	result := r.apply(rendered)
	r.changes("a refresh", result, r.apply(again))
	return result
}

func (r *release) apply(rendered manifest.Manifest) fields {
	r.live = copyOf(rendered.Objects)
	all := fields{}
	for _, object := range r.live {
		if object.ID.Kind != "Secret" {
			all.add(object.ID.Name, object.Content)
			continue
		}
		data := values{}
		encoded, _ := object.At("data").(values)
		maps.Copy(data, encoded)
		plain, _ := object.At("stringData").(values)
		for key, text := range plain {
			data[key] = base64.StdEncoding.EncodeToString(fmt.Append(nil, text))
		}
		object.Content["data"], object.Content["type"] = data, "Opaque"
		delete(object.Content, "stringData")
		for key := range data {
			text, _ := base64.StdEncoding.DecodeString(object.Text("data", key))
			all[object.ID.Name+"/"+key] = string(text)
		}
	}
	return all
}

func (f fields) add(path string, node any) {
	switch node := node.(type) {
	case values:
		for key, value := range node {
			f.add(path+"/"+key, value)
		}
	case []any:
		for i, value := range node {
			f.add(fmt.Sprint(path, "/", i), value)
		}
	default:
		f[path] += fmt.Sprint(node)
	}
}

// changes checks that exactly these fields differ.
func (r *release) changes(step string, before, after fields, want ...string) {
	r.Helper()
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, path := range want {
		all[path] = ""
	}
	for path := range all {
		if wanted := slices.Contains(want, path); wanted == (before[path] == after[path]) {
			r.Errorf("%s: %s went from %.100q to %.100q; change wanted: %t", step, path, before[path], after[path], wanted)
		}
	}
}

func (r *release) equal(got, want any) {
	r.Helper()
	if got != want {
		r.Errorf("got %v, want %v", got, want)
	}
}
