// Package handlers labels Pods with the zone of their Node, in batches.
package handlers

import (
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type object = map[string]any

func init() {
	configurator.Register(
		configurator.Handler{Name: "read-nodes", Run: readNodes, Accepts: configurator.AcceptsBatch, Description: "Reads each Node once."},
		configurator.Handler{Name: "label-pods", Run: labelPods, Accepts: configurator.AcceptsBatch, Description: "Labels each Pod."},
	)
}

func readNodes(input *configurator.Input) (*configurator.Output, error) {
	output := configurator.NewOutput()
	requested := map[string]bool{}
	for _, pod := range input.Objects {
		if name := pod.JSON.At("spec", "nodeName").Text(); !requested[name] {
			requested[name] = true
			output.Request(configurator.Request{Name: name, Operation: kubernetes.Node.Get("", name), GroupBy: "nodes"})
		}
	}
	return output, nil
}

func labelPods(input *configurator.Input) (*configurator.Output, error) {
	zones := map[string]string{}
	for _, result := range input.GroupOpt("nodes") {
		node, err := result.Found()
		if err != nil {
			return nil, err
		}
		zones[result.RequestName] = node.At("metadata", "labels", "topology.kubernetes.io/zone").Text()
	}
	output := configurator.NewOutput()
	for _, pod := range input.Objects {
		zone := zones[pod.JSON.At("spec", "nodeName").Text()]
		if zone == "" {
			continue
		}
		namespace, name := pod.JSON.At("metadata", "namespace").Text(), pod.JSON.At("metadata", "name").Text()
		output.Request(configurator.Request{
			Name:      namespace + "/" + name,
			Operation: kubernetes.Pod.Patch(namespace, name, object{"metadata": object{"labels": object{"example.org/zone": zone}}}),
			// With Of, a failure affects only this Pod.
			Of: &configurator.ObjectRef{Namespace: namespace, Name: name},
		})
	}
	return output, nil
}
