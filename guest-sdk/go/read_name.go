package configurator

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"strings"
)

// maxLabel is the longest label, in bytes, that leaves room for the rest of a name.
const maxLabel = 200

// readName names a read after its target, so that the order of reads may differ between calls, as in a range over a map. URLs and
// selectors may be confidential, so the name has only their hash. All SDKs derive the same names.
func readName(request Request) string {
	label, hidden := readTarget(request.Operation)
	hidden += request.Partition
	if len(label) > maxLabel {
		label, hidden = "long", hidden+label
	}
	if hidden == "" {
		return "read#" + label
	}
	hash := fnv.New32a()
	hash.Write([]byte(hidden))
	return fmt.Sprintf("read#%s %08x", label, hash.Sum32())
}

func readTarget(operation Operation) (label, hidden string) {
	switch read := operation.(type) {
	case KubernetesOperation:
		if read.Plural == "" && read.Kind == "" {
			return cmp.Or(read.Name, "kinds"), ""
		}
		resource := strings.TrimSuffix(read.Plural+"."+read.Group, ".")
		var options JSON
		// Even the hash of a token must stay out of a name.
		if read.Body != nil && read.Plural != "tokenreviews" {
			// An invalid body fails when the SDK sends it.
			options, _ = JSONOf(read.Body)
		}
		return resource + " " + read.Namespace + "/" + read.Name, read.Subresource + read.LabelSelector + read.FieldSelector + string(options)
	case BasicOperation:
		return "config " + read.Key, ""
	case TwoLayersOperation:
		return "config " + read.Second + "/" + read.Third, ""
	case ConfigResourceOperation:
		return "config " + read.Namespace + "/" + read.Name, read.WorkloadKind
	case SecretOperation:
		return "secret " + read.Name, ""
	case HTTPOperation:
		return "http", read.URL
	case ExtensionOperation:
		return "member " + read.Target, ""
	}
	return "config", ""
}
