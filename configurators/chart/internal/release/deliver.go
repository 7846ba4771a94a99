package release

import (
	"maps"
	"slices"
	"time"

	"configurator.dev/chart/internal/generated"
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
	frozen, err := r.readFrozen(next)
	if err != nil {
		return err
	}
	next.Progress, next.Replacing = built.Progress, r.replacing(next)
	wait, err := r.announceAdoption(&next)
	if err != nil {
		return err
	}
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
	// The record keeps its own expiry, and the status shows that of the live objects.
	next.Generated.Expiry = generated.Earlier(next.Generated.Expiry, frozen.expiry)
	times := []time.Time{frozen.renewal, next.Generated.Expiry, next.Generated.Renewal, renewalOf(next), next.Generated.ProvidedRenewal}
	if wait > 0 {
		times = append(times, r.now.Add(wait-time.Second))
	}
	if ahead := slices.DeleteFunc(times, r.now.After); len(ahead) > 0 {
		r.output.End(configurator.Again{After: min(slices.MinFunc(ahead, time.Time.Compare).Sub(r.now), maxRequeue) + time.Second})
	}
	shown := statusOf(r.owner, next, r.live.kinds, r.now)
	if len(frozen.overdue) > 0 {
		shown.Warnings = append(shown.Warnings, frozen.warning())
	}
	reasons := map[string]string{
		frozen.warning(): "CertificateDue", dueWarning: "CertificateDue", providedWarning: "CertificateDue",
		replacedWarning(next): "GeneratedValueReplaced", outdatedWarning(next): "GeneratedValueKept", definitionsWarning(next): "DefinitionsDiffer",
	}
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
	renewed := next.Regenerated
	if !next.Renewed.IsZero() {
		renewed = slices.Concat(renewed, next.Generated.Certified(func(manifest.ID, string) bool { return true }))
	}
	return set.Input{
		Renewed: renewed, Name: r.owner.Name, Namespace: r.owner.Namespace, Objects: next.Objects, Event: next.Event, Revision: next.Revision,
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
		return exists && !isMember(live) && r.owner.owns(live)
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
