package release

import (
	"fmt"
	"strconv"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/set"
)

// facts is the result of a run's first round.
type facts struct {
	owner        *Owner
	configurator string
	stored       record.Stored
	helm         helmHead
	// inputs is the current value for record.Undo.Inputs.
	inputs string
}

// course is the way in which a run treats the record.
type course int

const (
	// proceed continues the record.
	proceed course = iota
	// reclaim continues the record of an earlier owner or Configurator, if its objects still exist.
	reclaim
	// begin derives a new record from the cluster.
	begin
	// held and suspended leave the record as it is, because the host would not apply another set.
	held
	suspended
)

func (f facts) course() (course, error) {
	stored, annotations := f.stored.Record, f.owner.Annotations
	undo := annotations[undoAnnotation]
	// The host writes the status after the record, so only a restored store lags behind.
	isCurrent := f.stored.State == record.Intact && stored.Revision >= f.owner.Status.Revision
	switch {
	case f.stored.State == record.Newer:
		return 0, fmt.Errorf("a newer host has written the record %s; upgrade this host", f.owner.recordName())
	case f.stored.State == record.Damaged && !f.asksForRebuild():
		return 0, fmt.Errorf("the record %s in the secret store is damaged; restore it, or set the annotation %s=%d to rebuild it from the live objects",
			f.owner.recordName(), rebuildAnnotation, f.stored.Version)
	case stored.Configurator != f.configurator && f.owner.isHandledBy(stored.Configurator):
		return 0, fmt.Errorf("the release belongs to the Configurator %s; to move it, delete that one with `deletion.sets: Orphan`", stored.Configurator)
	case annotations[suspendAnnotation] == "true":
		return suspended, nil
	case f.helm.isPending():
		return 0, fmt.Errorf("Helm's release %s is %s; wait for Helm, or end an interrupted operation with `helm rollback` or by deleting the Secret %s",
			f.owner.Name, f.helm.status, f.helm.secret)
	case !isCurrent && undo != "" && f.owner.Status.condition(gate).Reason == reasonHeld:
		return 0, fmt.Errorf("the record %s was lost during an undo; correct the spec, and remove the annotation %s", f.owner.recordName(), undoAnnotation)
	case !isCurrent:
		return begin, nil
	case f.hasHelmIntervened() && f.acceptsHelm():
		return begin, nil
	case f.hasHelmIntervened():
		return 0, fmt.Errorf("Helm has written its revision %d over this release, so the host leaves the objects alone; stop using Helm for it, and %s",
			f.helm.revision, f.helm.remedy())
	case undo != "" && undo != stored.Undo.Spent && f.inputs == stored.Undo.Inputs:
		return held, nil
	case stored.Owner != f.owner.UID || !f.owner.isHandledBy(stored.Configurator):
		return reclaim, nil
	}
	return proceed, nil
}

// hasHelmIntervened reports whether Helm has a revision that this release has not taken over.
func (f facts) hasHelmIntervened() bool {
	if f.stored.State == record.Intact {
		return f.helm.revision > f.stored.Record.Helm.Revision
	}
	return f.helm.revision > f.owner.Status.Revision
}

// asksForRebuild reports whether the annotation gives up this version of the record.
func (f facts) asksForRebuild() bool {
	return f.owner.Annotations[rebuildAnnotation] == strconv.FormatUint(f.stored.Version, 10)
}

func (f facts) acceptsHelm() bool {
	return f.owner.Annotations[adoptAnnotation] == strconv.Itoa(f.helm.revision)
}

// lastRevision returns the highest number that this release is known to have had.
func (f facts) lastRevision() int { return max(f.stored.Record.Revision, f.owner.Status.Revision) }

// presence tells whether the cluster has the objects of a manifest.
type presence int

const (
	// traceless is a manifest whose objects all expire or outlive their release.
	traceless presence = iota
	missing
	present
)

// presenceOf asks for a workload, or else for all Secrets, because charts refuse an upgrade that finds no password.
func presenceOf(objects []manifest.Object, owned index) presence {
	var others, workloads presence
	lacksSecret := false
	for _, object := range objects {
		if object.IsHook() || object.ID.Kind == "Job" {
			continue
		}
		found := missing
		live, exists := owned[object.ID]
		if exists && live.At("metadata", "deletionTimestamp") == nil {
			found = present
		}
		// The host leaves these behind while they have contents.
		isContainer := object.ID.Kind == "CustomResourceDefinition" || object.ID.Kind == "Namespace"
		// A Secret stays with the data that a deleted release has left.
		isLeft := object.ID.Kind == "Secret" && live.Annotation("configurator.dev/released") != ""
		lacksSecret = lacksSecret || found == missing && object.ID.Kind == "Secret"
		switch {
		case exists && !isMember(live) && (object.Annotation("helm.sh/resource-policy") == "keep" || isContainer || isLeft):
		case object.ID.Group == "apps":
			workloads = max(workloads, found)
		default:
			others = max(others, found)
		}
	}
	switch {
	case workloads != traceless:
		return workloads
	case lacksSecret:
		return missing
	}
	return others
}

// eventWithoutRecord returns the event for a release that Helm does not have either.
func eventWithoutRecord(owner *Owner, chart record.Chart, found presence) set.Event {
	last := owner.Status
	hadPendingHooks := last.condition(gate).Reason == reasonHooks
	switch {
	case found == missing, found == traceless && last.Revision == 0, hadPendingHooks && last.Revision == 1:
		return set.Install
	case last.Revision > 0 && (hadPendingHooks || last.Chart != chart || owner.Generation > last.ObservedGeneration):
		return set.Upgrade
	}
	return set.Takeover
}

// eventAfter returns the event of the next revision. An installation lasts until it has created the release.
func eventAfter(previous record.Record, found presence) set.Event {
	if previous.Event == set.Install && (previous.Progress.Installing() || found == missing || len(previous.Objects) == 0) {
		return set.Install
	}
	return set.Upgrade
}
