package render

import (
	"cmp"

	"configurator.dev/chart/internal/archive"
	configurator "configurator.dev/sdk"
)

// Template is the handler that works like `helm template`. It reads and writes nothing, and passes the argument `objects`.
func Template(chart *archive.Chart, input *configurator.Input) (*configurator.Output, error) {
	objects, err := templateObjects(chart, input)
	if err != nil {
		return nil, configurator.Fatal(err.Error())
	}
	return configurator.NewOutput().Pass("objects", objects), nil
}

func templateObjects(chart *archive.Chart, input *configurator.Input) ([]map[string]any, error) {
	var owner struct {
		Metadata struct{ Name, Namespace string }
		Spec     map[string]any
	}
	var parameters struct {
		KubeVersion string   `json:"kubeVersion"`
		APIVersions []string `json:"apiVersions"`
		IncludeCRDs bool     `json:"includeCRDs"`
	}
	if err := cmp.Or(input.Object(&owner), input.Parameters(&parameters)); err != nil {
		return nil, err
	}
	if parameters.APIVersions == nil {
		parameters.APIVersions = stableVersions
	}
	r, err := New(chart, Options{
		Values:       owner.Spec,
		Release:      Release{Name: owner.Metadata.Name, Namespace: cmp.Or(owner.Metadata.Namespace, "default")},
		Capabilities: Capabilities{KubeVersion: parameters.KubeVersion},
	})
	if err != nil {
		return nil, err
	}
	// Nothing installs crds/, so templates do not see their kinds.
	r.apis = versionsOnly(parameters.APIVersions)
	rendered, err := r.Render(nil)
	if err != nil {
		return nil, err
	}
	contents := []map[string]any{}
	if parameters.IncludeCRDs {
		for _, crd := range r.crds {
			object, err := crd.Object()
			if err != nil {
				return nil, err
			}
			contents = append(contents, object.Content)
		}
	}
	for _, object := range rendered.Objects {
		contents = append(contents, object.Content)
	}
	return contents, nil
}
