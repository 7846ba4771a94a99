package release

import (
	"maps"
	"path"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/secretstore"
)

// The annotations of an owner. The host acts on those of configurator.dev.
const (
	upgradeAnnotation    = "chart.configurator.dev/upgrade"
	adoptAnnotation      = "chart.configurator.dev/adopt"
	rebuildAnnotation    = "chart.configurator.dev/rebuild"
	regenerateAnnotation = "chart.configurator.dev/regenerate"
	keepAnnotation       = "chart.configurator.dev/keep"
	undoAnnotation       = "configurator.dev/undo"
	suspendAnnotation    = "configurator.dev/suspend-set"
	abandonAnnotation    = "configurator.dev/abandon-set"
)

// Helm's annotations for the release of an object.
const releaseName, releaseNamespace = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"

// Owner is the watched object, which stands for one release.
type Owner struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   `json:"metadata"`
	Spec       configurator.JSON `json:"spec,omitempty"`
	Status     status            `json:"status"`
}

// Metadata is the metadata of an owner.
type Metadata struct {
	Name              string            `json:"name"`
	Namespace         string            `json:"namespace"`
	UID               string            `json:"uid"`
	Generation        int64             `json:"generation"`
	DeletionTimestamp string            `json:"deletionTimestamp"`
	Annotations       map[string]string `json:"annotations"`
	Finalizers        []string          `json:"finalizers"`
}

// recordName has neither a uid nor the Configurator, so that the record survives a restore and a renaming.
func (o *Owner) recordName() secretstore.Secret {
	return secretstore.Secret(path.Join("charts", path.Dir(o.APIVersion), o.Kind, o.Namespace, o.Name))
}

// isHandledBy reports whether the object has the finalizer of a Configurator with this name.
func (o *Owner) isHandledBy(name string) bool {
	return slices.Contains(o.Finalizers, "configurator.dev/"+name) || slices.Contains(o.Finalizers, o.Namespace+".configurator.dev/"+name)
}

func (o *Owner) isAbandoned() bool { return strings.TrimSpace(o.Annotations[abandonAnnotation]) != "" }

// owns applies Helm's rule of ownership to a live object. Helm does not mark its hooks.
func (o *Owner) owns(live manifest.Object) bool {
	name, namespace := live.Annotation(releaseName), live.Annotation(releaseNamespace)
	isNamed := name == o.Name && namespace == o.Namespace
	if live.IsHook() {
		return isNamed || name == "" && live.ID.Namespace == o.Namespace
	}
	return isNamed && live.Text("metadata", "labels", "app.kubernetes.io/managed-by") == "Helm"
}

// isInHelmRelease reports whether the object itself is part of Helm's release of its name.
func (o *Owner) isInHelmRelease() bool {
	return o.Annotations[releaseName] == o.Name && o.Annotations[releaseNamespace] == o.Namespace
}

func isMember(live manifest.Object) bool {
	return live.Text("metadata", "labels", "applyset.kubernetes.io/part-of") != ""
}

func withoutHooks(objects []manifest.Object) []manifest.Object {
	return slices.DeleteFunc(slices.Clone(objects), manifest.Object.IsHook)
}

func idsOf(objects []manifest.Object) (ids []manifest.ID) {
	for _, object := range objects {
		ids = append(ids, object.ID)
	}
	return ids
}

// index has objects by their IDs.
type index = map[manifest.ID]manifest.Object

func sortedIDs(objects index) []manifest.ID {
	return slices.SortedFunc(maps.Keys(objects), func(a, b manifest.ID) int { return strings.Compare(a.String(), b.String()) })
}

func indexOf(objects []manifest.Object) index {
	all := index{}
	for _, object := range objects {
		all[object.ID] = object
	}
	return all
}
