// Package generated keeps the random values, keys, certificates and timestamps of a chart.
//
// A value belongs to its place: the object, the key, and within a longer text its label. It never moves to another place, unless a person
// asks for that. A render that may lose one is a [Conflict].
//
// A draw is the result of one call of a function such as randAlphaNum. A hole is the part of a
// rendered field that depends on a draw. [Render] runs the templates in several passes:
//
//  1. The guess gives each call the draw of its call site. Usually all draws land where they did
//     before, and that is the result.
//  2. The survey gives each call a new value, and finds its holes by searching for that value.
//  3. Probes vary the values that a search cannot find, and compare the objects with the survey.
//  4. The final pass gives each call the draw that was in its holes before, according to the state
//     or the live objects. Only this pass generates RSA keys and password hashes.
package generated

import (
	"errors"
	"slices"
	"text/template"
	"time"

	"configurator.dev/chart/internal/manifest"
)

// maxFinalPasses bounds the repetitions of the final pass. Each one generates another level of issuers.
const maxFinalPasses = 6

// Origin tells whether the live objects come from the chart and the values of the render.
type Origin int

// The origins, from the least to the most agreement.
const (
	Different Origin = iota - 1
	Unknown
	// Alike objects seem to agree, and Helm's record says so of Verified ones.
	Alike
	Verified
)

// Options are the inputs of [Render], which changes none of them.
type Options struct {
	// State is the result of the previous render, if any.
	State State
	// Chart is the digest of the chart.
	Chart string
	Now   time.Time
	// NewRevision renews old certificates, and the draws whose purpose is a rollout or an action.
	NewRevision bool
	// Renew renews old certificates within a revision.
	Renew bool
	// SameValues is true if only the chart can differ from the render of the state.
	SameValues bool
	// Previous has the objects that belong to the state.
	Previous []manifest.Object
	// A person has accepted new values in Accepted, and wants no existing one to change in Kept.
	Accepted, Kept []Key
	Moves          []Move
	// Found reports whether a lookup of the render has found an object. It may be nil.
	Found func(manifest.ID) bool
	// Live returns those of the objects that exist. An ID without a name stands for the release's objects of that kind. Live may be nil.
	Live func([]manifest.ID) ([]manifest.Object, error)
	// Skips reports whether an object is never applied, so that it has no values to recover. It may be nil.
	Skips  func(manifest.Object) bool
	Origin Origin
	// Rotates is true if the values have a switch that asks the chart for new secrets.
	Rotates bool
}

// Render calls render with the generating functions until each field has its value. The templates
// must have passed through [Mark]. After an error, the state serves only for [State.Secrets].
func Render(render func(template.FuncMap) (manifest.Manifest, error), options Options) (manifest.Manifest, State, error) {
	r := &run{Options: options, render: render, previous: document{manifest: manifest.Manifest{Objects: options.Previous}}}
	r.Renew = r.Renew || r.NewRevision
	result, state, err := r.resolve()
	if err != nil {
		state = State{Draws: slices.Concat(options.State.Draws, r.failed), Pins: options.State.Pins}
	}
	return result, state, err
}

// Draft renders once, and generates nothing expensive. The result shows which objects a chart has, and must not be applied.
func Draft(render func(template.FuncMap) (manifest.Manifest, error), options Options) (manifest.Manifest, error) {
	r := &run{Options: options, render: render}
	guess, err := r.pass(r.guess())
	if err != nil {
		return manifest.Manifest{}, err
	}
	return guess.manifest, nil
}

// run is one call of [Render].
type run struct {
	Options
	render   func(template.FuncMap) (manifest.Manifest, error)
	previous document
	// failed has the draws of a pass that failed.
	failed []draw
}

func (r *run) resolve() (none manifest.Manifest, _ State, err error) {
	if r.Renew {
		if r.State.Draws, err = renew(r.State.Draws, r.Now); err != nil {
			return none, State{}, err
		}
	}
	guess, err := r.pass(r.guess())
	if err != nil {
		return none, State{}, err
	}
	if len(guess.calls) > 0 && r.confirm(guess) {
		return guess.result(r.State.Pins, r.remaining(guess, guess), nil)
	}
	survey := guess
	if slices.ContainsFunc(guess.calls, func(c *call) bool { return guess.given[c.Site].Value != "" }) {
		if survey, err = r.pass(plan{}); err != nil {
			return none, State{}, err
		}
	}
	if err := survey.locate(); err != nil {
		return none, State{}, err
	}
	r.match(survey, guess)
	live, err := r.readLive(survey)
	if err != nil {
		return none, State{}, err
	}
	next := r.assign(survey)
	live.recover(survey, next.given)
	final, err := r.finish(survey, next)
	if err != nil {
		return none, State{}, err
	}
	final.describe(survey)
	v := review{run: r, survey: survey, final: final, live: live}
	if v.pins, err = live.pins(final, survey); err == nil {
		err = v.check()
	}
	if err != nil {
		return none, State{}, err
	}
	result, state, err := final.result(append(v.pins, r.State.Pins...), append(r.remaining(final, survey), live.passwords(final)...), v.replaced)
	state.settled = v.settled
	return result, state, err
}

// guess gives each call site the draw that it had in the previous render.
func (r *run) guess() plan {
	next := plan{given: map[site]draw{}, twins: map[site]site{}}
	for _, d := range r.State.Draws {
		if d.Layout != "" && !r.expired(d) {
			next.given[d.Site] = d
			for _, twin := range d.Twins {
				next.twins[twin] = d.Site
			}
		}
	}
	return next
}

func (r *run) expired(d draw) bool { return r.NewRevision && d.Volatile }

// confirm reports whether each draw of the guess landed as it did before, and if so links the calls to the state.
func (r *run) confirm(guess *pass) bool {
	if r.Chart != r.State.Chart || !r.State.Labeled || len(r.Moves)+len(r.Accepted) > 0 {
		return false
	}
	origins := map[site]*draw{}
	for i, d := range r.State.Draws {
		if d.Layout != "" {
			origins[d.Site] = &r.State.Draws[i]
		}
	}
	for _, c := range guess.calls {
		d := origins[c.Site]
		switch {
		case d == nil || d.Args != c.Args:
			return false
		case r.expired(*d):
			// Unlike a variable, a statement that prints its draw cannot start to serve another field.
			if c.Reach != unique || c.Site.Statement[0] == '$' || len(d.Places) == 0 || c.Draft || len(d.Probed) > 1 || !guess.hasFields(d.Probed) {
				return false
			}
		case r.NewRevision && d.mayBeVolatile():
			return false
		case d.Value != c.Value || d.Layout != guess.layout(c, d.Probed):
			return false
		}
	}
	for _, c := range guess.calls {
		c.origin = origins[c.Site]
		c.usage = c.origin.usage
		c.Layout = guess.layout(c, c.Probed)
	}
	return true
}

// assign gives each call of the survey its matched draw, or else the value that it has just drawn.
func (r *run) assign(survey *pass) plan {
	next := plan{given: map[site]draw{}, twins: twins(survey), needed: map[site]bool{}}
	for _, c := range survey.calls {
		next.given[c.Site] = c.draw
		next.needed[c.Site] = slices.ContainsFunc(c.holes, func(h *hole) bool { return h.plain == c }) || c.Site.Kind == kindText
		if c.origin != nil && !(r.NewRevision && c.volatile()) && !(c.showsKey() && !c.origin.hasKey()) {
			next.given[c.Site] = *c.origin
			if c.origin.fresh && c.stale() {
				d := c.draw
				d.Superseded, d.fresh = c.origin.Superseded, true
				next.given[c.Site] = d
			}
		}
	}
	return next
}

// finish returns a pass with the planned draws, in which no needed value is a draft.
func (r *run) finish(survey *pass, next plan) (*pass, error) {
	if len(next.twins) == 0 && !slices.ContainsFunc(survey.calls, func(c *call) bool {
		d := next.given[c.Site]
		return d.value != c.value || c.Draft && next.needs(c.Site)
	}) {
		return survey, nil
	}
	for range maxFinalPasses {
		final, err := r.pass(next)
		if err != nil || len(final.lacking) == 0 {
			return final, err
		}
		for _, c := range final.calls {
			if !c.Draft {
				next.given[c.Site] = c.draw
			}
		}
		for _, at := range final.lacking {
			delete(next.given, at)
			next.needed[at] = true
		}
	}
	return nil, errors.New("the chart's generated certificates depend on each other too deeply; provide them as values")
}
