package release

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"

	"configurator.dev/chart/internal/environment"
	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/render"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// render returns the record with the objects of its revision. Within a revision, it loads the chart only if the cluster has changed.
func (r *run) render(next record.Record, isNew bool) (record.Record, error) {
	env, err := environment.Open(r.cluster, environment.Options{
		Namespace: r.owner.Namespace, Namespaces: r.parameters.namespaces, Stored: next.Environment, Previous: next.Objects, NewRevision: isNew,
		MustRender: r.mustRender,
	})
	if err != nil {
		return next, err
	}
	mustCompare, err := r.haveDefinitionsChanged(next.Definitions)
	if err != nil {
		return next, err
	}
	if !env.Changed() && !mustCompare {
		if absent, err := r.absentShared(next.Shared); len(absent) == 0 {
			return next, err
		}
	}
	renderer, err := render.New(r.chart, render.Options{Values: r.values.Merged, Release: releaseOf(r.owner, next), Capabilities: env.Capabilities()})
	if err != nil {
		return next, err
	}
	next.Shared, next.Defined = sharedOf(renderer)
	if _, err := r.absentShared(next.Shared); err != nil {
		return next, err
	}
	var definitions map[string]configurator.JSON
	if env.Changed() && len(next.Shared) > 0 {
		// The comparison is slow, so it needs a change on one side.
		heads, err := r.readDefinitions(next.Shared, kubernetes.MetadataOnly(), kubernetes.Live(), kubernetes.Follow())
		if err != nil {
			return next, err
		}
		inputs := inputsOfComparison(r.chart.Digest, heads)
		mustCompare, next.Definitions.Inputs = mustCompare || inputs != next.Definitions.Inputs, inputs
	} else if env.Changed() {
		next.Definitions = record.Definitions{}
	}
	if mustCompare {
		if definitions, err = r.readDefinitions(next.Shared, kubernetes.Live(), kubernetes.Follow()); err != nil {
			return next, err
		}
	}
	if r.crds = renderer.CRDs(); env.Changed() {
		if next, err = r.produce(next, isNew, env, renderer); err != nil {
			return next, explained(err)
		}
	}
	// A further round of reads would repeat this.
	if mustCompare {
		if next.Definitions.Different, err = differentDefinitions(r.crds, definitions); err == nil {
			_, err = r.haveDefinitionsChanged(next.Definitions)
		}
	}
	return next, err
}

// produce executes the templates.
func (r *run) produce(next record.Record, isNew bool, env *environment.Environment, renderer *render.Renderer) (record.Record, error) {
	r.hasRendered = true
	isDue := r.isRenewalDue(next)
	var found index
	var drawn generated.State
	var guard passwordGuard
	rendered, seen, err := env.Render(renderer, func(pass environment.Pass) (rendered manifest.Manifest, err error) {
		options := generated.Options{
			State: next.Generated, Chart: r.chart.Digest, Now: r.now, NewRevision: isNew,
			Origin: r.originOf(next, isNew), Rotates: hasRotationSwitch(r.values.Merged),
			SameValues: len(r.edits) == 0 && r.stored.Record.Digest == r.digestWith(next.Generated.Chart),
			Renew:      isDue, Previous: next.Objects, Accepted: r.wishes.regenerated, Kept: r.wishes.kept, Moves: r.wishes.moves,
			Found: func(id manifest.ID) bool {
				if found == nil {
					found = env.Found(nil)
				}
				return found[id].Content != nil
			},
			Live: r.recoverable(next), Skips: r.setInput(next).Skips,
		}
		keeper := retainer{
			owner: r.owner, live: r.live, env: env, previous: edited(withoutHooks(next.Objects), r.edits), trial: new(passwordGuard).around(pass), options: options,
		}
		draw := func() {
			rendered, drawn, err = generated.Render(r.readingAhead(next, keeper.around(guard.around(pass))), options)
		}
		draw()
		if created := r.createdIn(next.Revision, keeper.retained); err == nil && options.Origin >= generated.Alike && len(created) > 0 {
			// A takeover repeats a render that did not find these yet, and checksums depend on that.
			env.Hide(created)
			draw()
		}
		return rendered, err
	})
	r.hasSorted, r.skipped = renderer.HasSorted(), renderer.Skipped()
	r.redactor.Add(slices.Concat(drawn.Secrets(), env.Secrets())...)
	r.redactor.AddObjects(rendered.Objects...)
	if err == nil {
		err = r.readFor(next, rendered.Objects)
	}
	if err == nil && releaseOf(r.owner, next).IsUpgrade {
		before := r.live.ownedBy(r.owner)
		maps.Copy(before, indexOf(next.Objects))
		err = guard.check(rendered.Objects, before, drawn.Unasked())
	}
	for _, e := range accepted(r.edits, rendered.Objects) {
		drawn = drawn.Edited(e.secret, e.key, e.text)
		r.output.Event(configurator.EventNormal, "EditAccepted", fmt.Sprintf("the release now uses the edited key %.253s of the %s", e.key, e.secret))
	}
	if isDue {
		if next.Renewed = r.now; drawn.Renewal.After(next.Generated.Renewal) && len(drawn.Certified(r.isFrozen)) == 0 {
			r.output.Event(configurator.EventNormal, "CertificateRenewed", "the host has renewed the certificates that were past two thirds of their life")
		}
	}
	rendered.Objects = r.withJobsOf(next, isNew, rendered.Objects)
	next.Objects, next.Notes, next.Generated, next.Environment = rendered.Objects, r.redactor.Notes(rendered.Notes), drawn, seen
	next.Secrets = hiddenByHost(next, r.owner, slices.Concat(drawn.Secrets(), r.values.Secrets))
	return next, err
}

func (r *run) originOf(next record.Record, isNew bool) generated.Origin {
	switch {
	case r.applied != nil:
		return generated.Verified
	case isNew && next.Event == set.Takeover:
		return generated.Alike
	case next.Event == set.Upgrade && len(next.Objects) == 0:
		return generated.Different
	}
	return generated.Unknown
}

// createdIn selects the retained objects that a revision had rendered before its takeover.
func (r *run) createdIn(revision int, retained []manifest.Object) []manifest.ID {
	if r.applied == nil && revision == 1 {
		return idsOf(retained)
	}
	return slices.DeleteFunc(idsOf(retained), func(id manifest.ID) bool { return r.applied[id].Content == nil })
}

// releaseOf gives a repeated installation the number 1, because charts test that instead of IsInstall.
func releaseOf(owner *Owner, next record.Record) render.Release {
	if next.Event == set.Install {
		next.Revision = 1
	}
	return render.Release{Name: owner.Name, Namespace: owner.Namespace, Revision: next.Revision, IsUpgrade: next.Revision > 1}
}

// readingAhead reads after the first pass, which generates no keys. A later round would repeat the expensive ones.
func (r *run) readingAhead(next record.Record, pass environment.Pass) environment.Pass {
	isFirst := true
	return func(funcs template.FuncMap) (manifest.Manifest, error) {
		rendered, err := pass(funcs)
		if isFirst && err == nil {
			isFirst, err = false, r.readFor(next, rendered.Objects)
		}
		return rendered, err
	}
}

// readFor reads the objects that are new to the release, and those that its hooks need.
func (r *run) readFor(previous record.Record, objects []manifest.Object) error {
	known, input := indexOf(previous.Objects), r.setInput(previous)
	input.Objects = objects
	added := slices.DeleteFunc(withoutHooks(objects), func(object manifest.Object) bool { return known[object.ID].Content != nil })
	return r.live.read(added, set.Wanted(input))
}

// recoverable returns the source of the values that the record lacks. Of the objects that it knows, only Secrets can have any.
func (r *run) recoverable(previous record.Record) func([]manifest.ID) ([]manifest.Object, error) {
	known := indexOf(previous.Objects)
	return func(ids []manifest.ID) (found []manifest.Object, err error) {
		var named []manifest.Object
		for _, id := range ids {
			if id.Name != "" && (known[id].Content == nil || id.Kind == "Secret") {
				named = append(named, manifest.Object{ID: id})
			} else if id.Name == "" && len(known) == 0 && previous.Event != set.Install && r.applied == nil {
				// Without Helm's manifest, only a list finds a random name.
				if err := r.live.surveyKind(id); err != nil {
					return nil, err
				}
			}
		}
		err = r.live.read(named, nil)
		owned := r.live.ownedBy(r.owner)
		for id, object := range r.live.surveyed {
			// The other objects must agree with one that stays as it is.
			if r.live.reuses(id) {
				owned[id] = object
			}
		}
		for _, id := range sortedIDs(owned) {
			nameless := manifest.ID{Group: id.Group, Kind: id.Kind, Namespace: id.Namespace}
			if slices.Contains(ids, id) || slices.Contains(ids, nameless) {
				found = append(found, owned[id])
			}
		}
		return found, err
	}
}

// hiddenByHost selects the secrets for the host's redaction. That matches anywhere in a text, so it must not get words or names.
func hiddenByHost(next record.Record, owner *Owner, secrets []string) []string {
	public := []string{string(owner.recordName()), next.Chart.Name, next.Chart.Version, next.Chart.AppVersion}
	for _, object := range next.Objects {
		public = append(public, object.ID.String())
	}
	names := strings.Join(public, "\n")
	secrets = slices.DeleteFunc(secrets, func(secret string) bool {
		return len(secret) < 8 || len(secret) > 8<<10 || strings.Contains(names, secret)
	})
	slices.Sort(secrets)
	return slices.Compact(secrets)
}
