package environment

import (
	"cmp"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// query has the arguments of a lookup. An empty name asks for a list.
type query struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name,omitempty"`
}

func (q query) api() string { return q.APIVersion + "/" + q.Kind }

func (q query) key() string { return itemKey(q.Namespace, q.Name) }

func (q query) compare(other query) int {
	return cmp.Or(cmp.Compare(q.api(), other.api()), cmp.Compare(q.key(), other.key()))
}

func (q query) group() string { return q.APIVersion[:max(strings.IndexByte(q.APIVersion, '/'), 0)] }

func (q query) selects(id manifest.ID) bool {
	return id.Group == q.group() && id.Kind == q.Kind && (q.Namespace == "" || q.Namespace == id.Namespace) && (q.Name == "" || q.Name == id.Name)
}
