package release

import (
	"slices"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// kinds has the kinds that the cluster serves.
type kinds []configurator.ServedKind

func (k kinds) find(matches func(configurator.ServedKind) bool) (configurator.ServedKind, bool) {
	if i := slices.IndexFunc(k, matches); i >= 0 {
		return k[i], true
	}
	return configurator.ServedKind{}, false
}

func (k kinds) preferred(id manifest.ID) (configurator.ServedKind, bool) {
	return k.find(func(kind configurator.ServedKind) bool {
		return kind.Preferred && kind.Kind == id.Kind && kind.Group == id.Group
	})
}

func (k kinds) resource(apiVersion, name string) (kubernetes.Resource, bool) {
	kind, isServed := k.find(func(kind configurator.ServedKind) bool {
		return kind.Kind == name && kubernetes.ResourceOf(kind).APIVersion() == apiVersion
	})
	return kubernetes.ResourceOf(kind), isServed
}

// defines reports whether the cluster serves the kind of the CustomResourceDefinition with this name.
func (k kinds) defines(name string) bool {
	return slices.ContainsFunc(k, func(kind configurator.ServedKind) bool { return kind.Plural+"."+kind.Group == name })
}
