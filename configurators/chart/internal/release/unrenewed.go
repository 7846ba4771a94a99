package release

import (
	"time"

	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
)

// unrenewed describes the live certificates that no renewal reaches, because a rule keeps the host from writing them.
type unrenewed struct {
	renewal, expiry time.Time
	// overdue names the objects in which one is past its renewal.
	overdue []string
}

func (r *run) readFrozen(next record.Record) (found unrenewed, err error) {
	var objects []manifest.Object
	for _, id := range next.Generated.Certified(r.isFrozen) {
		objects = append(objects, manifest.Object{ID: id})
	}
	err = r.live.read(objects, nil)
	for _, object := range objects {
		renewal, expiry := next.Generated.Dates(r.live.surveyed[object.ID], r.isFrozen)
		if !renewal.IsZero() && r.now.After(renewal) {
			// Whoever replaces the certificate starts no run.
			found.overdue, renewal = append(found.overdue, object.ID.String()), r.now.Add(time.Hour)
		}
		found.renewal, found.expiry = generated.Earlier(found.renewal, renewal), generated.Earlier(found.expiry, expiry)
	}
	return found, err
}

func (f unrenewed) warning() string {
	return "a rule keeps the host from renewing the certificate in " + listed(f.overdue) + "; change the rule, or replace or delete that object"
}
