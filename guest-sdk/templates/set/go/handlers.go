// Package handlers gives every Namespace a ConfigMap that greets its owner.
package handlers

import (
	"cmp"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type object = map[string]any

func init() {
	configurator.Register(configurator.Handler{Name: "reconcile", Run: configurator.Reconciler(reconcile)})
}

// reconcile returns the objects that should exist for a Namespace.
func reconcile(namespace *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	name := namespace.At("metadata", "name").Text()
	var team struct{ Data map[string]string }
	if _, err := cluster.Get(kubernetes.ConfigMap.Get(name, "team"), &team); err != nil {
		return nil, err
	}
	owner := cmp.Or(team.Data["owner"], name)
	hello := object{
		"apiVersion": "v1",
		"kind":       "ConfigMap",
		"metadata":   object{"name": "hello"},
		"data":       object{"greeting": "hello, " + owner},
	}
	return configurator.Desired(object{"hello": hello}), nil
}
