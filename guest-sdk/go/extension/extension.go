// Package extension makes requests to sinks that you add when you embed the host.
//
//	extension.Extension("dns").RequestWith("upsert", "example.org/www", map[string]any{"a": "192.0.2.1"})
package extension

import configurator "configurator.dev/sdk"

// Extension is an extension, identified by name. A host without the extension refuses a request with UnsupportedResourceOperation.
type Extension string

// Request applies a verb of the extension to this target.
func (e Extension) Request(verb, target string) configurator.Operation {
	return configurator.ExtensionOperation{Extension: string(e), Verb: verb, Target: target}
}

// RequestWith is like Request, but adds a body, which is a value that [configurator.JSONOf] can serialize. A nil body is sent as null.
func (e Extension) RequestWith(verb, target string, body any) configurator.Operation {
	// A nil body would be omitted.
	if body == nil {
		body = configurator.JSON("null")
	}
	return configurator.ExtensionOperation{Extension: string(e), Verb: verb, Target: target, Body: body}
}
