package release

import (
	"fmt"
	"maps"
	"slices"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

func isDefinition(id manifest.ID) bool { return id.Kind == "CustomResourceDefinition" }

// readDefinitions returns those of these CustomResourceDefinitions that the cluster has and the Configurator may read.
func (r *run) readDefinitions(ids []manifest.ID, options ...kubernetes.Option) (map[string]configurator.JSON, error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id manifest.ID) bool { return !isDefinition(id) || !r.live.kinds.defines(id.Name) })
	resource, _ := r.live.kinds.resource("apiextensions.k8s.io/v1", "CustomResourceDefinition")
	var requests []configurator.Request
	for _, id := range ids {
		requests = append(requests, configurator.Request{Operation: resource.Get("", id.Name, options...), OnError: configurator.OnErrorCatch})
	}
	results, err := r.cluster.ReadRequests(requests...)
	found := map[string]configurator.JSON{}
	for i, result := range results {
		if result.Error != nil && result.Error.Kind == configurator.ResourcePermission {
			continue
		}
		if found[ids[i].Name], err = result.Found(); err != nil {
			return nil, err
		}
	}
	return found, err
}

// haveDefinitionsChanged reports whether somebody has updated a definition that differed from crds/.
func (r *run) haveDefinitionsChanged(stored record.Definitions) (bool, error) {
	var ids []manifest.ID
	for _, name := range slices.Sorted(maps.Keys(stored.Different)) {
		ids = append(ids, manifest.ID{Kind: "CustomResourceDefinition", Name: name})
	}
	found, err := r.readDefinitions(ids, kubernetes.MetadataOnly(), kubernetes.Follow(".metadata.generation"))
	return slices.ContainsFunc(ids, func(id manifest.ID) bool {
		return found[id.Name].At("metadata", "generation").Int() != stored.Different[id.Name]
	}), err
}

func inputsOfComparison(chart string, heads map[string]configurator.JSON) string {
	generations := map[string]int64{}
	for name, head := range heads {
		generations[name] = head.At("metadata", "generation").Int()
	}
	return digestOf(chart, generations)
}

// differentDefinitions returns the generation of each live definition that has other versions or fields than its file.
func differentDefinitions(crds []render.CRD, found map[string]configurator.JSON) (different map[string]int64, err error) {
	for _, crd := range crds {
		document := found[crd.ID.Name]
		if !isDefinition(crd.ID) || document == "" || crd.APIVersion != "apiextensions.k8s.io/v1" {
			continue
		}
		ours, err := crd.Object()
		var live manifest.Object
		if err == nil {
			err = document.Read(&live.Content)
		}
		if err != nil {
			return nil, err
		}
		if !maps.Equal(outlineOfDefinition(ours), outlineOfDefinition(live)) {
			if different == nil {
				different = map[string]int64{}
			}
			different[crd.ID.Name] = document.At("metadata", "generation").Int()
		}
	}
	return different, nil
}

// outlineOfDefinition returns the type and the choices of each field of each version. A server may rewrite the rest.
func outlineOfDefinition(definition manifest.Object) map[string]string {
	outline := map[string]string{}
	var add func(path string, schema any)
	add = func(path string, schema any) {
		fields, isSchema := schema.(map[string]any)
		if !isSchema {
			return
		}
		choices, _ := fields["enum"].([]any)
		outline[path] = fmt.Sprint(manifest.Object{Content: fields}.Text("type"), choices)
		properties, _ := fields["properties"].(map[string]any)
		for name, property := range properties {
			add(path+"."+name, property)
		}
		add(path+"[]", fields["items"])
		add(path+".*", fields["additionalProperties"])
	}
	versions, _ := definition.At("spec", "versions").([]any)
	for _, version := range versions {
		fields, _ := version.(map[string]any)
		version := manifest.Object{Content: fields}
		outline[version.Text("name")] = fmt.Sprint(version.At("served") == true)
		add(version.Text("name")+" ", version.At("schema", "openAPIV3Schema"))
	}
	return outline
}
