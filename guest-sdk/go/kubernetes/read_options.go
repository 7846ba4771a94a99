package kubernetes

import configurator "configurator.dev/sdk"

// Follow makes Get and List run the object again only if these fields change, such as .status.phase. Without fields, the read is not a
// dependency.
func Follow(fields ...string) Option { return readOption("follow", append([]string{}, fields...)) }

// MetadataOnly makes Get and List return only the apiVersion, kind and metadata of each object.
func MetadataOnly() Option { return readOption("metadataOnly", true) }

// readOption sets an option that the contract has no field for. The body holds it, and a precondition marks the body.
func readOption(name string, value any) Option {
	return func(o *configurator.KubernetesOperation) {
		if o.Verb != configurator.KubernetesGet && o.Verb != configurator.KubernetesList {
			return
		}
		options := map[string]any{}
		earlier, _ := o.Body.(configurator.JSON)
		for key, option := range earlier.At().Members() {
			options[key] = option.JSON()
		}
		options[name] = value
		// Strings and booleans always serialize.
		o.Body, _ = configurator.JSONOf(options)
		o.UID = "configurator.dev/read-options"
	}
}
