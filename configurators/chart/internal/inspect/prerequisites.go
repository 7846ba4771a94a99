package inspect

import (
	"fmt"
	"maps"
	"slices"

	"configurator.dev/chart/internal/manifest"
)

// prerequisites has what a simulated cluster must provide for the sample to become ready.
type prerequisites struct {
	Namespaces     []string `json:"namespaces,omitempty"`
	StorageClasses []string `json:"storageClasses,omitempty"`
	// Nodes has the labels of each Node.
	Nodes []map[string]string `json:"nodes,omitempty"`
	// APIServices must become available, and HookPods must succeed.
	APIServices []string `json:"apiServices,omitempty"`
	HookPods    bool     `json:"hookPods,omitempty"`
}

func prerequisitesOf(objects []manifest.Object, sample request) (p prerequisites) {
	var classes, namespaces []string
	for _, object := range objects {
		namespaces = append(namespaces, object.ID.Namespace)
		classes = append(classes, object.Text("spec", "storageClassName"))
		for _, claim := range itemsAt(object, "spec", "volumeClaimTemplates") {
			classes = append(classes, claim.Text("spec", "storageClassName"))
		}
		labels := nodeLabels(object)
		if len(labels) > 0 && !slices.ContainsFunc(p.Nodes, func(other map[string]string) bool { return maps.Equal(labels, other) }) {
			p.Nodes = append(p.Nodes, labels)
		}
		if object.ID.Kind == "APIService" {
			p.APIServices = append(p.APIServices, object.ID.Name)
		}
		p.HookPods = p.HookPods || object.ID.Kind == "Pod" && object.Annotation(hookAnnotation) != ""
	}
	missing := func(kind string, names []string, present ...string) (result []string) {
		for _, name := range distinct(names) {
			isOwn := slices.ContainsFunc(objects, func(o manifest.Object) bool { return o.ID.Kind == kind && o.ID.Name == name })
			if name != "" && !isOwn && !slices.Contains(present, name) {
				result = append(result, sample.inSample(name))
			}
		}
		return result
	}
	p.Namespaces = missing("Namespace", namespaces, ownNamespace, "default", "kube-system")
	p.StorageClasses = missing("StorageClass", classes, "standard")
	return p
}

// nodeLabels returns the labels of a Node on which the Pods of an object can run.
func nodeLabels(object manifest.Object) map[string]string {
	if template, ok := object.At("spec", "template").(node); ok {
		object.Content = template
	}
	labels := map[string]string{}
	for _, term := range itemsAt(object, "spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms") {
		for _, expression := range itemsAt(term, "matchExpressions") {
			if values, _ := expression.At("values").([]any); expression.Text("operator") == "In" && len(values) > 0 {
				labels[expression.Text("key")] = fmt.Sprint(values[0])
			} else if expression.Text("operator") == "Exists" {
				labels[expression.Text("key")] = ""
			}
		}
	}
	selector, _ := object.At("spec", "nodeSelector").(node)
	for key, value := range selector {
		labels[key] = fmt.Sprint(value)
	}
	return labels
}

func itemsAt(object manifest.Object, keys ...string) (items []manifest.Object) {
	list, _ := object.At(keys...).([]any)
	for _, item := range list {
		content, _ := item.(node)
		items = append(items, manifest.Object{Content: content})
	}
	return items
}
