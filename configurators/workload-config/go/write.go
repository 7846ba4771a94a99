package workloadconfig

import configurator "configurator.dev/sdk"

// Writes the entry of each Deployment of the batch whose summary differs from the stored one.
//
// An unreadable Namespace is an error, because its Deployments would lose a configuration layer. A retry may help.
func write(input *configurator.Input) (*configurator.Output, error) {
	annotations := map[string]configurator.Value{}
	for _, result := range input.GroupOpt(namespaces) {
		namespace, err := result.Found()
		if err != nil {
			return nil, err
		}
		annotations[result.RequestName] = namespace.At("metadata", "annotations")
	}
	stored := map[string]string{}
	for _, result := range input.GroupOpt(entries) {
		// An unreadable entry is written again.
		if entry, err := result.ObjectJSON(); err == nil {
			stored[result.RequestName] = entry.At("value").Text()
		}
	}
	output := configurator.NewOutput()
	for _, watched := range input.Objects {
		id, err := identityOf(watched.JSON)
		if err != nil {
			return nil, err
		}
		summary, err := summaryOf(watched.JSON, annotations[namespaceRequest(id.namespace)])
		if err != nil {
			return nil, err
		}
		if stored[id.request("entry")] == string(summary) {
			continue
		}
		output.Request(configurator.Request{
			Name: id.request("config"), Operation: id.entry().Update(string(summary)), Of: id.ref(),
		})
	}
	return output, nil
}
