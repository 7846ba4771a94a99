// Package inspect finds out what a chart needs, for `configurator new --from-chart`. It renders the chart without a cluster.
package inspect

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// request describes the sample release and its cluster.
type request struct {
	Name, Namespace, KubeVersion string
	Values                       map[string]any
	Kinds                        []kind
}

type report struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Schema  node   `json:"schema"`
	// Needs covers the default and the given values. Mentions has what templates may need with other values.
	Needs    []need `json:"needs,omitempty"`
	Mentions []need `json:"mentions,omitempty"`
	// Namespaces has those that objects and lookups name besides the release's own, or * for all.
	Namespaces []string `json:"namespaces,omitempty"`
	SkipHooks  []string `json:"skipHooks,omitempty"`
	// Objects and Size measure the largest manifest. Size counts bytes of JSON.
	Objects       int           `json:"objects"`
	Size          int           `json:"size"`
	Prerequisites prerequisites `json:"prerequisites"`
	// Keys is true if a template may generate a private key, which can take a minute.
	Keys     bool     `json:"keys,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// Inspect is the handler. Its object is a request, and it passes the argument `report`. It reads and writes nothing.
func Inspect(chart *archive.Chart, input *configurator.Input) (*configurator.Output, error) {
	var sample request
	if err := input.Object(&sample); err != nil {
		return nil, err
	}
	result, err := inspect(chart, sample)
	if err != nil {
		return nil, configurator.Fatal(err.Error())
	}
	return configurator.NewOutput().Pass("report", result), nil
}

func inspect(chart *archive.Chart, sample request) (*report, error) {
	loaded, err := chart.Load()
	if err != nil {
		return nil, err
	}
	result := &report{Name: chart.Name, Version: chart.Version}
	s := survey{chart: chart, sample: sample, crds: map[manifest.ID]manifest.Object{}, assumed: map[lookup]node{}}
	s.assumeVersion(loaded.Metadata.KubeVersion)
	installed, err := s.tryAssuming(loaded)
	if err != nil {
		return nil, err
	}
	result.Warnings = distinct(s.warnings)
	if len(sample.Values) > 0 {
		if _, err := s.try(nil); err != nil {
			result.Warnings = append(result.Warnings, "the chart does not render with its default values, so a spec cannot be empty: "+err.Error())
		}
	}
	if _, clashes := loaded.Values["valuesFrom"]; clashes {
		result.Warnings = append(result.Warnings, "spec.valuesFrom is reserved, so set the chart's own value of that name in parameters.values")
	}
	var schema *jsonschema.Schema
	if loaded.Schema != nil {
		if schema, err = render.CompileSchema(loaded.Schema); err != nil {
			return nil, fmt.Errorf("values.schema.json: %w", err)
		}
	}
	result.Schema = specSchema(schema)
	known := s.knownKinds()
	if result.Needs, result.Namespaces, err = s.needs(known); err != nil {
		return nil, err
	}
	result.Mentions, result.Keys = mentions(loaded, known), generatesKeys(loaded)
	for _, objects := range s.manifests {
		text, err := json.Marshal(objects)
		if err != nil {
			return nil, err
		}
		result.Objects, result.Size = max(result.Objects, len(objects)), max(result.Size, len(text))
	}
	result.SkipHooks = distinct(s.skipHooks)
	result.Prerequisites = prerequisitesOf(installed, sample)
	return result, nil
}

// inSample returns what a name from a render would be in the sample's namespace.
func (r request) inSample(name string) string {
	return strings.ReplaceAll(name, ownNamespace, r.Namespace)
}

func distinct[T cmp.Ordered](items []T) []T {
	return slices.Compact(slices.Sorted(slices.Values(items)))
}
