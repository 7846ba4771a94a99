// Package render does what `helm install` does between loading a chart and sending its objects.
package render

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"text/template"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"helm.sh/helm/v4/pkg/chart/common"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
)

// Options has everything but the chart that decides the result.
type Options struct {
	// Values act like a values file. They stay unchanged.
	Values       map[string]any
	Release      Release
	Capabilities Capabilities
}

// Release is the source of .Release.
type Release struct {
	Name, Namespace string
	Revision        int
	IsUpgrade       bool
}

// Renderer renders one chart with one set of options, any number of times.
type Renderer struct {
	options Options
	chart   *v2.Chart
	values  map[string]any
	version common.KubeVersion
	crds    []CRD
	// defined has the APIs of crds/, and apis those that templates see.
	defined, apis APIs
	asked         map[string]bool
	hasSorted     bool
	skipped       []string
	// parsed has the last output of each template. Most of them are equal in every render.
	parsed map[string]parsedFile
}

// New selects the subcharts, and merges and checks the values.
func New(chart *archive.Chart, options Options) (*Renderer, error) {
	if chartutil.ValidateReleaseName(options.Release.Name) != nil {
		return nil, fmt.Errorf("%q cannot name a release; use a DNS name of at most 53 characters", options.Release.Name)
	}
	r := &Renderer{options: options, asked: map[string]bool{}, parsed: map[string]parsedFile{}}
	var err error
	if r.chart, err = chart.Load(); err != nil {
		return nil, err
	}
	if r.version, err = options.Capabilities.version(r.chart.Metadata.KubeVersion); err != nil {
		return nil, err
	}
	if r.values, err = applyValues(r.chart, options.Values); err != nil {
		return nil, err
	}
	if r.apis = options.Capabilities.APIs; r.apis == nil {
		r.apis = versionsOnly(stableVersions)
	}
	if err = r.findCRDs(); err != nil {
		return nil, err
	}
	r.apis = r.apis.With(r.defined)
	mark(r.chart, map[*v2.Chart]bool{})
	return r, nil
}

// mark prepares the templates for generated values. Aliases of a subchart share its files, and may share its own subcharts.
func mark(chart *v2.Chart, done map[*v2.Chart]bool) {
	done[chart] = true
	chart.Templates = slices.Clone(chart.Templates)
	for i, file := range chart.Templates {
		chart.Templates[i] = &common.File{Name: file.Name, Data: interceptGuard(generated.Mark(path.Join(chart.ChartFullPath(), file.Name), file.Data))}
	}
	for _, sub := range chart.Dependencies() {
		if !done[sub] {
			mark(sub, done)
		}
	}
}

// Render executes the templates. The functions replace those of Helm. An error may quote values.
func (r *Renderer) Render(funcs template.FuncMap) (manifest.Manifest, error) {
	all := template.FuncMap{"keys": r.sortedKeys, "values": r.sortedValues, MissingPasswords: slices.Clone[[]string]}
	maps.Copy(all, generated.IgnoreMarks())
	maps.Copy(all, funcs)
	release := r.options.Release
	defer recordQuestions(r.asked)()
	// Helm's ToRenderValues would merge the values again, and link an HTTP client for schemas.
	files, err := engine.Engine{CustomTemplateFuncs: all}.Render(r.chart, common.Values{
		"Values":       common.Values(r.Values()),
		"Capabilities": newTemplateCapabilities(r.version, r.apis),
		"Release": map[string]any{
			"Name":      release.Name,
			"Namespace": release.Namespace,
			"Revision":  max(release.Revision, 1),
			"IsInstall": !release.IsUpgrade,
			"IsUpgrade": release.IsUpgrade,
			"Service":   "Helm",
		},
	})
	if err != nil {
		return manifest.Manifest{}, templateError(err)
	}
	objects, err := r.objects(files)
	return manifest.Manifest{Objects: objects, Notes: files[path.Join(r.chart.Name(), "templates", notesFile)]}, err
}

// Values returns a copy of .Values.
func (r *Renderer) Values() map[string]any { return copier{}.table(r.values) }

// HasSorted reports whether a template got a list whose order is random in Helm.
func (r *Renderer) HasSorted() bool { return r.hasSorted }

// sortedKeys and sortedValues replace functions that return Go's random order of a map.
func (r *Renderer) sortedKeys(tables ...map[string]any) []string {
	keys := []string{}
	for _, table := range tables {
		r.hasSorted = r.hasSorted || len(table) > 1
		keys = append(keys, slices.Sorted(maps.Keys(table))...)
	}
	return keys
}

func (r *Renderer) sortedValues(table map[string]any) []any {
	values := []any{}
	for _, key := range r.sortedKeys(table) {
		values = append(values, table[key])
	}
	return values
}
