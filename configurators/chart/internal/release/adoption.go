package release

import (
	"fmt"
	"path"
	"slices"
	"time"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
	"helm.sh/helm/v4/pkg/chart/common/util"
)

// identifyHelm forgets a release of Helm that only has the same name. Such a one contains the owner, or has another chart and no consent.
func (r *run) identifyHelm() error {
	isKnown := r.stored.Record.Helm.Revision > 0 || r.acceptsHelm()
	if r.helm.revision == 0 || isKnown && !r.owner.isInHelmRelease() {
		return nil
	}
	theirs, isReadable, err := r.readHelm()
	hasOwner := slices.ContainsFunc(theirs.objects, func(object manifest.Object) bool {
		return object.ID.Kind == r.owner.Kind && object.ID.Group == path.Dir(r.owner.APIVersion) && object.ID.Name == r.owner.Name
	})
	if hasOwner || r.owner.isInHelmRelease() && !isReadable || isReadable && !isKnown && theirs.Chart.Metadata.Name != r.chart.Name {
		r.namesake, r.helm, r.live.unrelated = r.helm, helmHead{}, indexOf(theirs.objects)
	}
	return err
}

func (r *run) readHelm() (theirs helmRelease, isReadable bool, err error) {
	var secret configurator.JSON
	_, err = r.cluster.Get(kubernetes.Secret.Get(r.owner.Namespace, r.helm.secret, kubernetes.Live(), kubernetes.Follow()), &secret)
	theirs, isReadable = decodeHelm(secret, r.live.kinds)
	return theirs, isReadable, err
}

// adopt takes over Helm's release. It reports false if only Helm's Secrets remain.
func (r *run) adopt() (next record.Record, isAdopted bool, err error) {
	theirs, isReadable, err := r.readHelm()
	if err != nil {
		return next, false, err
	}
	if err := r.live.read(theirs.objects, nil); err != nil {
		return next, false, err
	}
	switch {
	case presenceOf(theirs.objects, r.live.ownedBy(r.owner)) == missing && len(r.live.refused) == 0:
		return next, false, nil
	case r.acceptsHelm():
		next, err = r.revise(record.Record{}, set.Upgrade, max(r.helm.revision, r.lastRevision())+1)
	case !isReadable:
		err = r.refuseAdoption("has the unreadable Secret "+r.helm.secret, "restore the Secret")
	default:
		next, err = r.takeOver(theirs)
	}
	next.Helm.Leftovers = idsOf(theirs.objects)
	next.Adoption = fmt.Sprintf("the host has taken over revision %d of Helm's release", r.helm.revision)
	return next, true, err
}

// takeOver continues Helm's revision, provided that this changes nothing.
func (r *run) takeOver(theirs helmRelease) (next record.Record, err error) {
	switch chart := theirs.Chart.Metadata; {
	case r.helm.status != "deployed":
		return next, r.refuseAdoption("is "+r.helm.status, "repair it with Helm")
	case chart.Name != r.chart.Name || chart.Version != r.chart.Version:
		return next, r.refuseAdoption(fmt.Sprintf("has the chart %.64s %.64s instead of %s %s", chart.Name, chart.Version, r.chart.Name, r.chart.Version), "upgrade it with Helm")
	}
	if paths := r.valuesUnlike(theirs); len(paths) > 0 {
		return next, r.refuseAdoption("has other values at "+listed(paths), "copy them from `helm get values` into the spec")
	}
	r.applied = indexOf(theirs.objects)
	if next, err = r.revise(record.Record{}, set.Takeover, max(r.helm.revision, r.lastRevision())); err != nil {
		return next, err
	}
	// Against the render itself, only the tidying makes a difference.
	if fields := changedFields(next.Objects, indexOf(withoutHooks(next.Objects)), r.live.ownedBy(r.owner)); len(fields) > 0 {
		return next, r.refuseAdoption("repeats an item of a list, whose removal rolls Pods, in "+listed(fields), "remove it with `helm upgrade`")
	}
	// Helm stores no subcharts and no post-renderer, so only the result shows whether those are the same.
	if fields := changedFields(next.Objects, r.applied, r.live.ownedBy(r.owner)); len(fields) > 0 {
		remedy := "upgrade it with Helm"
		if r.hasSorted {
			remedy = "the chart calls `keys` or `values`, whose order is random in Helm and sorted here; " +
				"if that is the cause, add `sortAlpha` to the chart; then " + remedy
		}
		return next, r.refuseAdoption("differs from the rendered chart in "+listed(fields), remedy)
	}
	if fields := editedFields(next.Objects, r.live.ownedBy(r.owner)); len(fields) > 0 {
		return next, r.refuseAdoption("was edited, or the server has dropped a field, in "+listed(fields), "correct its values with `helm upgrade`")
	}
	return next, nil
}

// valuesUnlike compares the values after a merge with the defaults, so that a spec may repeat or omit a default.
func (r *run) valuesUnlike(theirs helmRelease) []string {
	ours, errOurs := withDefaults(r.chart, r.values.Merged)
	others, errOthers := withDefaults(r.chart, theirs.Config)
	if errOurs != nil || errOthers != nil {
		ours, others = r.values.Merged, theirs.Config
	}
	return changedValues("", ours, others)
}

func withDefaults(chart *archive.Chart, values map[string]any) (map[string]any, error) {
	loaded, err := chart.Load()
	if err != nil {
		return nil, err
	}
	return util.CoalesceValues(loaded, values)
}

func (r *run) refuseAdoption(difference, remedy string) error {
	return fmt.Errorf("Helm's release %s %s; %s, or %s", r.owner.Name, difference, remedy, r.helm.remedy())
}

// followHelm notices the end of Helm's release, and drops the leftovers that are gone or rendered.
func (r *run) followHelm(next record.Record) (record.Helm, error) {
	if r.namesake.revision > 0 {
		return record.Helm{}, nil
	}
	helm, rendered := next.Helm, indexOf(next.Objects)
	var survey []manifest.Object
	hasEnded := helm.Revision > 0 && r.helm.revision == 0
	if helm.Revision = r.helm.revision; hasEnded {
		survey = withoutHooks(r.stored.Record.Objects)
		r.output.Event(configurator.EventNormal, "HelmReleaseRemoved", "Helm no longer has a release of this name")
	}
	helm.Leftovers = slices.DeleteFunc(slices.Clone(helm.Leftovers), func(id manifest.ID) bool { return rendered[id].Content != nil })
	if err := r.live.read(survey, helm.Leftovers); err != nil {
		return helm, err
	}
	if hasEnded && presenceOf(survey, r.live.ownedBy(r.owner)) == missing {
		helm.Uninstalled = true
		r.output.Event(configurator.EventWarning, "HelmUninstalled", uninstalledWarning)
	}
	helm.Leftovers = slices.DeleteFunc(helm.Leftovers, func(id manifest.ID) bool {
		// An unreadable object counts for as long as Helm lists it.
		if r.live.refused[id] != "" || !r.live.allows(id) {
			return helm.Revision == 0
		}
		return !r.owner.owns(r.live.followed[id])
	})
	return helm, nil
}

// announceAdoption publishes the Event once each object is a member, because the host may still refuse the set.
func (r *run) announceAdoption(next *record.Record) (wait time.Duration, err error) {
	if next.Adoption == "" {
		return 0, nil
	}
	objects := withoutHooks(next.Objects)
	if r.stored.Record.Adoption == "" || r.hasRendered {
		return time.Second, nil
	} else if err := r.live.read(objects, nil); err != nil {
		return 0, err
	}
	if slices.ContainsFunc(objects, func(object manifest.Object) bool {
		live, exists := r.live.surveyed[object.ID]
		return exists && !isMember(live) && !r.live.reuses(object.ID) && object.ID.Kind != "Namespace"
	}) {
		return time.Minute, nil
	}
	r.output.Event(configurator.EventNormal, "Adopted", next.Adoption)
	next.Adoption = ""
	return 0, nil
}
