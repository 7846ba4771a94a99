package release

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
)

// deliver puts the record, the set and the status into the output.
func (r *run) deliver(next record.Record) error {
	built, err := r.build(next)
	if err != nil {
		return err
	}
	if err := r.checkOwnership(next.Objects, built); err != nil {
		return err
	}
	next.Progress = built.Progress
	write, err := r.stored.Update(r.owner.recordName(), next)
	if err != nil {
		return err
	}
	// The requests of hooks write members, so they need rounds of their own. A round repeats a render, and only the last one counts.
	if write != nil && len(built.Requests) > 0 && !r.hasRendered {
		built.Requests = slices.Insert(built.Requests, 0, configurator.Request{Name: "record", Operation: write})
	} else if write != nil {
		r.output.Request(configurator.Request{Name: "record", Operation: write})
	}
	for _, request := range built.Requests {
		if _, err := r.cluster.SendRequest(request); err != nil {
			return err
		}
	}
	if len(r.skipped) > 0 {
		r.output.Event(configurator.EventWarning, "ObjectSkipped", r.redactor.Message(listed(r.skipped)))
	}
	for _, warning := range built.Warnings {
		r.output.Event(configurator.EventWarning, warning.Reason, warning.Message)
	}
	r.output.Desired = built.Set
	if err := r.createShared(next.Shared); err != nil {
		return err
	}
	if ahead := slices.DeleteFunc([]time.Time{next.Generated.Expiry, next.Generated.Renewal, next.Generated.ProvidedRenewal}, r.now.After); len(ahead) > 0 {
		r.output.End(configurator.Again{After: min(slices.MinFunc(ahead, time.Time.Compare).Sub(r.now), maxRequeue) + time.Second})
	}
	shown := statusOf(r.owner, next, r.live.kinds, r.now)
	reasons := map[string]string{dueWarning: "CertificateDue", providedWarning: "CertificateDue", replacedWarning(next): "GeneratedValueReplaced"}
	for _, warning := range shown.Warnings {
		if reasons[warning] != "" && !slices.Contains(r.owner.Status.Warnings, warning) {
			r.output.Event(configurator.EventWarning, reasons[warning], warning)
		}
	}
	return r.report(shown, obstacleOf(next, built.Settled, r.now))
}

// hold returns the stored set, which the host needs to start an undo, and to report a suspension.
func (r *run) hold(shown status, obstacle obstacle) error {
	if r.stored.State == record.Intact {
		built, err := r.build(r.stored.Record)
		if err != nil {
			return err
		}
		r.output.Desired = built.Set
	}
	return r.report(shown, obstacle)
}

func (r *run) setInput(next record.Record) set.Input {
	return set.Input{
		Name: r.owner.Name, Namespace: r.owner.Namespace, Objects: next.Objects, Event: next.Event, Revision: next.Revision,
		Progress: next.Progress, Rules: r.parameters.rules, SkipHooks: r.parameters.skipHooks, Resource: r.live.kinds.resource,
	}
}

func (r *run) build(next record.Record) (set.Result, error) {
	input, ordinary, owned := r.setInput(next), withoutHooks(next.Objects), r.live.ownedBy(r.owner)
	if err := r.parameters.confine(r.owner.Namespace, next.Objects...); err != nil {
		return set.Result{}, err
	}
	follow := set.Wanted(input)
	var survey []manifest.Object
	input.Adopt = r.hasHelmIntervened() || slices.ContainsFunc(ordinary, func(object manifest.Object) bool {
		live, exists := owned[object.ID]
		return exists && !isMember(live)
	})
	if input.Adopt {
		survey = ordinary
	}
	if err := r.live.read(survey, follow); err != nil {
		return set.Result{}, err
	}
	if err := r.live.require(slices.Concat(idsOf(ordinary), follow)); err != nil {
		return set.Result{}, err
	}
	input.Live = maps.Clone(r.live.followed)
	maps.Copy(input.Live, r.live.surveyed)
	input.Overwritten = r.hasHelmIntervened() && slices.ContainsFunc(slices.Collect(maps.Values(input.Live)), isMember)
	return set.Build(input)
}

// checkOwnership refuses the whole revision if it needs the name of a foreign object, as Helm does.
func (r *run) checkOwnership(objects []manifest.Object, built set.Result) error {
	known := indexOf(r.stored.Record.Objects)
	for _, object := range withoutHooks(objects) {
		id := object.ID
		live, exists := r.live.surveyed[id]
		if !exists || r.owner.owns(live) || isMember(live) && known[id].Content != nil || !insistsOnOwnership(built, id) {
			continue
		}
		// This read starts a run when the object changes.
		if err := r.live.read(nil, []manifest.ID{id}); err != nil {
			return err
		}
		live, exists = r.live.followed[id]
		return &configurator.HandlerError{Fatal: exists && !r.owner.owns(live), Message: fmt.Sprintf(
			"%s: the %s exists and does not belong to the release; rename or delete it, or give it the label app.kubernetes.io/managed-by=Helm "+
				"and the annotations meta.helm.sh/release-name=%s and meta.helm.sh/release-namespace=%s", object.Source, id, r.owner.Name, r.owner.Namespace)}
	}
	return nil
}

// insistsOnOwnership is false for an object that the set omits, or that has a rule with onExisting.
func insistsOnOwnership(built set.Result, id manifest.ID) bool {
	return slices.ContainsFunc(built.Set.Entries, func(entry configurator.DesiredEntry) bool {
		isClaim := entry.OnExisting == configurator.OnExistingAdopt && built.Progress.Claimed[entry.Name]
		return entry.Name == id.String() && (entry.OnExisting <= configurator.OnExistingRefuse || isClaim)
	})
}
