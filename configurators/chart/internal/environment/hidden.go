package environment

import (
	"maps"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// Found returns the objects that the lookups of the current render have found, apart from the given ones.
func (e *Environment) Found(except []manifest.ID) map[manifest.ID]manifest.Object {
	found := map[manifest.ID]manifest.Object{}
	for _, q := range slices.SortedFunc(maps.Keys(e.lookups.used), query.compare) {
		for key, text := range e.lookups.visible(q) {
			namespace, name, _ := strings.Cut(key, "/")
			if id := (manifest.ID{Group: q.group(), Kind: q.Kind, Namespace: namespace, Name: name}); text != "" && !slices.Contains(except, id) {
				found[id] = manifest.Object{ID: id, Content: decode(text).Content}
			}
		}
	}
	return found
}

// Hide makes lookups miss these objects in the further passes of a render. Unless it is undone, that lasts for the revision.
func (e *Environment) Hide(ids []manifest.ID) (undo func()) {
	before := e.lookups.hidden
	e.lookups.hidden = slices.Concat(before, ids)
	return func() { e.lookups.hidden = before }
}

// visible returns an answer without the hidden objects.
func (l *lookups) visible(q query) items {
	visible := maps.Clone(l.answers[q].items)
	for _, id := range l.hidden {
		if q.selects(id) {
			delete(visible, itemKey(id.Namespace, id.Name))
		}
	}
	return visible
}
