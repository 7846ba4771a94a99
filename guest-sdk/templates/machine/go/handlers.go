// Package handlers stages a MyKind, waits for its approval, and publishes it.
package handlers

import (
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type object = map[string]any

func init() {
	configurator.Register(
		configurator.Handler{Name: "stage", Run: stage, Description: "Deploys the version to staging."},
		configurator.Handler{Name: "approve", Run: approve, Description: "Waits for an approval."},
		configurator.Handler{Name: "publish", Run: publish, Description: "Makes the version live."},
	)
}

func stage(input *configurator.Input) (*configurator.Output, error) {
	return deploy(input.ObjectJSON(), "staging"), nil
}

func approve(input *configurator.Input) (*configurator.Output, error) {
	// The host calls this handler again when the signal arrives.
	if input.Context.Cause.Kind == configurator.CauseSignal {
		return configurator.NewOutput().End(configurator.Done{}), nil
	}
	return configurator.NewOutput().End(configurator.Wait{Signals: []string{"approved"}}), nil
}

func publish(input *configurator.Input) (*configurator.Output, error) {
	return deploy(input.ObjectJSON(), "live"), nil
}

// deploy writes the version to the ConfigMap of an environment.
func deploy(myobject configurator.JSON, environment string) *configurator.Output {
	namespace := myobject.At("metadata", "namespace").Text()
	name := myobject.At("metadata", "name").Text() + "-" + environment
	body := object{
		"apiVersion": "v1",
		"kind":       "ConfigMap",
		"metadata":   object{"namespace": namespace, "name": name},
		"data":       object{"version": myobject.At("spec", "version").Text()},
	}
	return configurator.NewOutput(configurator.Request{Name: "deploy", Operation: kubernetes.ConfigMap.Apply(namespace, name, body)})
}
