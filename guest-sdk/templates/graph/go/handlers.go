// Package handlers gives every MyKind a Deployment, and a Service when the Deployment is ready.
package handlers

import (
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type object = map[string]any

func init() {
	configurator.Register(configurator.Handler{Name: "root", Run: root, Description: "Returns the objects of a MyKind."})
}

func root(input *configurator.Input) (*configurator.Output, error) {
	myobject := input.ObjectJSON()
	name := myobject.At("metadata", "name").Text()
	metadata := object{"namespace": myobject.At("metadata", "namespace").Text(), "name": name}
	labels := object{"app": name}
	container := object{"name": "app", "image": myobject.At("spec", "image").Text()}
	deployment := object{
		"apiVersion": "apps/v1",
		"kind":       "Deployment",
		"metadata":   metadata,
		"spec": object{
			"selector": object{"matchLabels": labels},
			"template": object{"metadata": object{"labels": labels}, "spec": object{"containers": []object{container}}},
		},
	}
	service := object{
		"apiVersion": "v1",
		"kind":       "Service",
		"metadata":   metadata,
		"spec":       object{"selector": labels, "ports": []object{{"port": 80}}},
	}
	entries := []configurator.DesiredEntry{
		{Name: "deployment", Content: kubernetes.Content(deployment)},
		{Name: "service", Content: kubernetes.Content(service), DependsOn: []string{"deployment"}},
	}
	return &configurator.Output{Desired: &configurator.DesiredSet{Entries: entries}}, nil
}
