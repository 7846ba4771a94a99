package set

import (
	"fmt"
	"slices"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
)

// Helm's annotations for the release of an object.
const (
	releaseName      = "meta.helm.sh/release-name"
	releaseNamespace = "meta.helm.sh/release-namespace"
)

// adoptionAnnotation makes the host remove the fields that Helm has added to a member.
const adoptionAnnotation = "configurator.dev/adoption"

// unclaimed returns the objects that the release may have left outside its set, and that it has not claimed yet.
func (r *release) unclaimed(p Progress) []*object {
	return slices.DeleteFunc(slices.Concat(r.ordinary, r.hooks), func(o *object) bool {
		if o.isTask() && !o.has(preDelete, postDelete) {
			return true
		}
		return p.Claimed[o.ID.String()] || !r.Adopt && !o.IsHook() && !r.outlives(o)
	})
}

// outlives reports whether an ordinary object may remain after it has left the set.
func (r *release) outlives(o *object) bool {
	entry := r.options(o)
	return entry.OnDelete > configurator.OnDeleteWithOwner || entry.OnExisting == configurator.OnExistingCreateOnly
}

// claim records the names that are free or belong to the release. The host refuses the entries of the others.
func (r *release) claim(p *Progress) error {
	for _, o := range r.unclaimed(*p) {
		if live, exists := r.Live[o.ID]; !exists || r.owns(o, live) {
			if p.Claimed == nil {
				p.Claimed = map[string]bool{}
			}
			p.Claimed[o.ID.String()] = true
		} else if o.has(preDelete, postDelete) {
			return fmt.Errorf("%s: a hook would replace %s, which does not belong to the release; give the hook another name, or add %q to the parameter skipHooks",
				o.Source, o.ID, o.ID.Name)
		} else if name := live.Annotation(releaseName); name != "" && (isMember(live) || OnExisting(r.Rules, o.ID) == configurator.OnExistingDefault) && o.has(p.pending()...) {
			return fmt.Errorf("%s: the hook %s belongs to the release %.63s/%.53s; put .Release.Name into its name, or add %q to the parameter skipHooks",
				o.Source, o.ID, live.Annotation(releaseNamespace), name, o.ID.Name)
		} else if o.has(p.pending()...) && OnExisting(r.Rules, o.ID) == configurator.OnExistingDefault {
			return fmt.Errorf("%s: the hook %s exists and does not belong to the release; delete it, or take it over with a rule that has `onExisting: Adopt`",
				o.Source, o.ID)
		}
	}
	return nil
}

func (r *release) owns(o *object, live manifest.Object) bool {
	if live.Annotation(releaseName) != "" {
		return live.Annotation(releaseName) == r.Name && live.Annotation(releaseNamespace) == r.Namespace
	}
	// Helm does not mark the release of a hook.
	return o.IsHook() && live.Annotation(hookAnnotation) != "" && !isMember(live) && (r.Adopt || o.ID.Namespace == r.Namespace)
}

func isMember(live manifest.Object) bool {
	return live.Text("metadata", "labels", "applyset.kubernetes.io/part-of") != ""
}
