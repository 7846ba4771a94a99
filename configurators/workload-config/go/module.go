// Package workloadconfig configures Deployments in batches. It is the Go version of the configurator in the parent folder, and returns the
// same requests for the same objects.
//
//	phase       handler   does, for a whole batch
//	root        root      requests each Namespace once, and the entry of each Deployment
//	write       write     writes the entries that have changed
//	(deletion)  cleanup   deletes the entries
package workloadconfig

import configurator "configurator.dev/sdk"

func init() {
	configurator.Register(
		configurator.Handler{
			Name: "root", Run: root, Accepts: configurator.AcceptsBatch,
			Description: "Requests the Namespaces and stored configuration of Deployments.",
		},
		configurator.Handler{
			Name: "write", Run: write, Accepts: configurator.AcceptsBatch,
			Description: "Writes the changed configuration of Deployments.",
		},
		configurator.Handler{
			Name: "cleanup", Run: cleanup, Accepts: configurator.AcceptsBatch,
			Description: "Deletes the configuration of deleted Deployments.",
		},
	)
}
