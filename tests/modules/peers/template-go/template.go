// Package template is the straight-line handler of ../src/template.rs in Go.
package template

import (
	"fmt"
	"strings"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type object = map[string]any

type configMap struct {
	Metadata struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
		UID       string `json:"uid"`
	} `json:"metadata"`
	Data map[string]string `json:"data"`
}

func init() {
	configurator.Register(configurator.Handler{Name: "reconcile", Run: configurator.Reconciler(reconcile)})
}

func reconcile(source *configMap, cluster *configurator.Cluster) (*configurator.Output, error) {
	meta, text := source.Metadata, ""
	for next := source.Data["template"]; next != ""; {
		var template configMap
		found, err := cluster.Get(kubernetes.ConfigMap.Get(meta.Namespace, next), &template)
		if err != nil {
			return nil, err
		}
		if !found {
			return nil, fmt.Errorf("the template %s does not exist", next)
		}
		text += template.Data["text"]
		next = template.Data["template"]
	}
	owner := object{"apiVersion": "v1", "kind": "ConfigMap", "name": meta.Name, "uid": meta.UID, "controller": true}
	output := object{
		"metadata": object{"labels": object{"role": "output"}, "ownerReferences": []object{owner}},
		"data":     object{"text": strings.ReplaceAll(text, "{value}", source.Data["value"])},
	}
	apply := kubernetes.ConfigMap.Apply(meta.Namespace, meta.Name+"-output", output, kubernetes.Force())
	return configurator.NewOutput(configurator.Request{Name: "output", Operation: apply}), nil
}
