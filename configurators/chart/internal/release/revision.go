package release

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
)

// nextRecord returns the record that the chart, the values and the cluster call for.
func (r *run) nextRecord(course course) (next record.Record, err error) {
	if course == begin {
		return r.begin()
	}
	lookedUp, outside, err := r.readEdits(r.stored.Record)
	if err != nil {
		return next, err
	}
	if len(outside) > 0 && r.asksForRebuild() {
		next, err = r.begin()
	} else {
		r.edits = lookedUp
		next, err = r.continued(course)
	}
	if err != nil {
		return next, err
	}
	return next, r.refuseToOverwrite(outside, next.Objects)
}

// continued returns the successor of the stored record.
func (r *run) continued(course course) (record.Record, error) {
	stored, last := r.stored.Record, r.owner.Status
	isChanged := r.isChanged()
	mayBeInstalling := isChanged && stored.Event == set.Install && !last.showsDeployed(stored.Revision)
	found := present
	// After a failure, objects may have left the set, as they do when it is abandoned.
	if course == reclaim || mayBeInstalling || last.hasFailed() {
		if err := r.live.read(withoutHooks(stored.Objects), nil); err != nil {
			return stored, err
		}
		found = presenceOf(stored.Objects, r.live.ownedBy(r.owner))
	}
	switch {
	case course == reclaim && found == missing && stored.Owner != r.owner.UID && last.Revision == 0:
		// An unrelated object has taken the name, and must not get the passwords.
		return r.revise(record.Record{}, set.Install, 1)
	case course == reclaim && found == missing && last.Revision == stored.Revision:
		// The objects went with an earlier Configurator, or a backup lacks them. Volumes may still need the passwords.
		stored.Progress = set.Progress{}
		return r.revise(stored, set.Install, stored.Revision+1)
	case isChanged:
		return r.revise(stored, eventAfter(stored, found), stored.Revision+1)
	}
	return r.refresh(stored)
}

// refresh continues a revision. It renders again for a certificate that is due, and for an edit, which counts only if the chart takes it.
func (r *run) refresh(stored record.Record) (record.Record, error) {
	next := stored
	for _, e := range r.edits {
		next.Environment = next.Environment.Thawed([]manifest.ID{e.secret})
	}
	if r.isRenewalDue(stored) {
		// A lookup would otherwise bring back a certificate from before the last renewal.
		next.Environment = next.Environment.Thawed(slices.Collect(maps.Keys(stored.Environment.OwnSecrets())))
	}
	isNeeded := r.isRenewalDue(stored) || stored.Generated.NeedsLabels()
	r.mustRender = isNeeded || len(r.edits) > 0
	next, err := r.render(next, false)
	if err == nil && !isNeeded && len(r.edits) > 0 && len(accepted(r.edits, next.Objects)) == 0 {
		r.mustRender = false
		return r.render(stored, false)
	}
	return next, err
}

// renewalOf returns the time of the next attempt to renew a certificate, or zero.
func renewalOf(stored record.Record) time.Time {
	if pause := stored.Renewed.Add(time.Hour); !stored.Generated.Renewal.IsZero() && pause.After(stored.Generated.Renewal) {
		return pause
	}
	return stored.Generated.Renewal
}

func (r *run) isRenewalDue(stored record.Record) bool {
	return !renewalOf(stored).IsZero() && r.now.After(renewalOf(stored))
}

// hookInTheWay returns the running task, such as a migration, that a new revision would kill.
func (r *run) hookInTheWay(course course) (hook manifest.ID, isWorking bool, err error) {
	stored := r.stored.Record
	if course != proceed || stored.Event == set.Takeover || stored.Progress.Current.Step == "" || !r.isChanged() ||
		stored.Upgrade != r.owner.Annotations[upgradeAnnotation] {
		return hook, false, nil
	}
	input := r.setInput(stored)
	err = r.live.read(nil, set.Wanted(input))
	input.Live = r.live.followed
	hook, isWorking = set.Working(input)
	return hook, isWorking, err
}

// isChanged reports whether the inputs call for a new revision.
func (r *run) isChanged() bool {
	return r.stored.Record.Digest != r.digest() || r.owner.wishesSince(r.stored.Record).exist()
}

func (r *run) digest() string { return r.digestWith(r.chart.Digest) }

func (r *run) digestWith(chart string) string {
	return digestOf(append([]any{chart, r.values.Merged, r.owner.Annotations[upgradeAnnotation]}, r.values.Binary...)...)
}

// revise starts a revision after `previous`, which is empty if there is no record to continue.
func (r *run) revise(previous record.Record, event set.Event, number int) (record.Record, error) {
	next := previous
	next.Event, next.Revision, next.Digest, next.Helm.Uninstalled = event, number, r.digest(), false
	next.Chart = record.Chart{Name: r.chart.Name, Version: r.chart.Version, AppVersion: r.chart.AppVersion}
	r.wishes = r.owner.wishesSince(previous)
	next.Generated = previous.Generated.Regenerated(r.owner.Namespace, r.wishes.regenerated, r.provides)
	next, err := r.render(next, true)
	if err != nil || previous.Revision == 0 {
		// Without a record, each regeneration counts as done.
		return next, err
	}
	err = errors.Join(r.checkRegenerated(r.wishes.regenerated, previous, &next), r.wishes.checkKept(next.Generated))
	return next, err
}

// begin adopts Helm's release, installs the chart, or rebuilds a lost record.
func (r *run) begin() (next record.Record, err error) {
	if r.hasHelmIntervened() {
		if next, isAdopted, err := r.adopt(); isAdopted || err != nil {
			return next, err
		}
	}
	// Only a render tells which objects to look for.
	next, err = r.revise(record.Record{}, set.Install, r.lastRevision()+1)
	if err != nil {
		return next, err
	}
	event, number := eventWithoutRecord(r.owner, next.Chart, presenceOf(next.Objects, r.live.ownedBy(r.owner))), max(r.lastRevision(), 1)
	if event == set.Install {
		return next, nil
	}
	// Another tool has installed such objects, and has left no revision.
	isMovingIn := r.lastRevision() == 0 && !slices.ContainsFunc(withoutHooks(next.Objects), func(object manifest.Object) bool {
		return r.owner.owns(r.live.surveyed[object.ID])
	})
	if isMovingIn {
		defer func() { next.Adoption = "the host has taken over the objects that the rules adopt" }()
	} else {
		r.output.Event(configurator.EventWarning, "RecordRebuilt",
			fmt.Sprintf("the release has objects, but no current record %s; the host takes the generated values from the objects", r.owner.recordName()))
	}
	if event == set.Takeover {
		next, err = r.revise(record.Record{}, set.Takeover, number)
		if err != nil || len(changedFields(next.Objects, nil, r.live.ownedBy(r.owner))) == 0 {
			return next, err
		}
	}
	return r.revise(record.Record{}, set.Upgrade, number+1)
}
