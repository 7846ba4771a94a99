// Package configurator is the SDK for writing handlers in Go.
//
// A handler is a function from an [Input] to an [Output]. The output contains requests for the host to execute, and arguments for the next
// phase. A handler calls no server and keeps no state, and the same input gives the same output.
//
//	package hello
//
//	import (
//		configurator "configurator.dev/sdk"
//		"configurator.dev/sdk/kubernetes"
//	)
//
//	func init() {
//		configurator.Register(configurator.Handler{
//			Name: "root", Run: root, Description: "Gives a Namespace its ConfigMap.",
//		})
//	}
//
//	func root(input *configurator.Input) (*configurator.Output, error) {
//		name := input.ObjectJSON().At("metadata", "name").Text()
//		if name == "" {
//			return nil, configurator.Fatal("the object has no name")
//		}
//		about := map[string]any{
//			"apiVersion": "v1",
//			"kind":       "ConfigMap",
//			"metadata":   map[string]any{"namespace": name, "name": "about"},
//			"data":       map[string]any{"namespace": name},
//		}
//		return configurator.NewOutput(configurator.Request{
//			Name:      "about",
//			Operation: kubernetes.ConfigMap.Apply(name, "about", about),
//		}), nil
//	}
//
// A test calls a handler like any other function, with an input from the package configuratortest. `configurator build` builds a module
// from the package at the root of the Go module. That is an ordinary package, not main, whose init functions register the handlers.
//
// # Two modes
//
// In a chain, the phases of a Configurator run in order, and each phase receives the results of the previous one. In a machine, a handler
// is a leaf of a phase's tree, and the host enters it until it returns [Done]. The handler returns requests and ends with [Again]. In its
// next entry, it reads the results with [Input.Answer] and its own notes with [Input.Notes]. With [Wait], it waits without occupying memory
// in the host.
//
// # Restrictions of the host
//
// If an output uses an unsupported feature, the host executes none of it, and the run fails with UnsupportedResourceOperation. In a chain,
// the host refuses [Again], [Wait] and Output.NextPhase. In a machine, it refuses Output.Desired from a node with once, and from all but
// one of several parallel nodes. Outside a pipeline, it refuses [Stop], [Output.Read] and [Output.RemoveFromPlan]. It refuses Request.Once
// outside a node with once. With a delay, [Again] is valid in a chain too. In a chain without a pipeline, the host validates and
// then ignores Data, Progress, Output and Details of an output, and Last and Outputs of the input are empty. Request.DependsOn and
// Request.ReadyWhen require the strategy [Graph], and make any other output invalid.
package configurator
