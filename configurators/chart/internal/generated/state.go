package generated

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"configurator.dev/chart/internal/manifest"
)

const (
	// maxUnusedBytes bounds the JSON of the draws that the chart no longer uses. The oldest go first.
	maxUnusedBytes = 128 << 10
	// maxPlaces bounds the current places of a draw, and also its former ones.
	maxPlaces = 16
	maxPins   = 1024
)

// State has the generated values of a release. It is secret.
type State struct {
	Chart string `json:"chart,omitempty"`
	// Draws has the draws of the last render in the order of their calls, and then older ones.
	Draws []draw `json:"draws,omitempty"`
	Pins  []pin  `json:"pins,omitempty"`
	// Expiry is the earliest expiry among the generated certificates, or zero.
	Expiry time.Time `json:"expiry,omitzero"`
	// Renewal is the time after which one of them is due.
	Renewal time.Time `json:"renewal,omitzero"`
	// ProvidedRenewal is that time for the other certificates of TLS Secrets, which no revision renews.
	ProvidedRenewal time.Time `json:"providedRenewal,omitzero"`
	// Replaced names the keys in which this revision has exchanged a generated secret for a new one.
	Replaced []string `json:"replaced,omitempty"`
	// Outdated names the keys whose value stays although the chart asks for another one.
	Outdated []string `json:"outdated,omitempty"`
	// Labeled is false for a state of release 0.3.0.
	Labeled bool `json:"labeled,omitempty"`

	settled []Key
}

// Secrets returns the generated values that no message may show.
func (s State) Secrets() (secrets []string) {
	for _, d := range s.Draws {
		if d.Site.Kind != kindTime && !d.Public && !d.ingredient() {
			secrets = append(secrets, d.Value, d.Key, d.Pinned)
		}
	}
	for _, p := range s.Pins {
		if p.Everywhere {
			secrets = append(secrets, collapse(p.Own), collapse(p.Live))
		}
	}
	return slices.DeleteFunc(secrets, func(secret string) bool { return secret == "" })
}

// kind is a class of functions whose draws can replace each other.
type kind string

const (
	kindText      kind = "text"
	kindBytes     kind = "bytes"
	kindNumber    kind = "number"
	kindTime      kind = "time"
	kindHash      kind = "hash"
	kindCipher    kind = "cipher"
	kindKey       kind = "key"
	kindAuthority kind = "authority"
	kindLeaf      kind = "leaf"
)

// simple reports whether a draw is cheap, and independent of other draws.
func (k kind) simple() bool {
	return k == kindText || k == kindBytes || k == kindNumber || k == kindTime
}

func (k kind) text() bool { return k == kindText || k == kindBytes }

func (k kind) certificate() bool { return k == kindAuthority || k == kindLeaf }

// site identifies a call within one execution of a file.
type site struct {
	File      string `json:"file,omitempty"`
	Statement string `json:"statement,omitempty"`
	Kind      kind   `json:"kind"`
	// Count is the number of earlier calls of this kind in the statement.
	Count int `json:"count,omitempty"`
}

// draw is the stored result of a call.
type draw struct {
	Site  site  `json:"site"`
	Reach reach `json:"reach,omitempty"`
	// Args is a digest of the function and its arguments. It is empty for a password that no call drew.
	Args string `json:"args,omitempty"`
	value
	usage
}

// ingredient reports whether a draw is so short that the chart must assemble a secret from several.
func (d *draw) ingredient() bool { return len(d.Value) < 3 || len(d.Value) <= 4 && d.Reach == repeated }

// mayBeVolatile reports whether only a survey can tell. The places do not show which objects are hooks.
func (d *draw) mayBeVolatile() bool {
	has := func(test func(place) bool) bool { return slices.ContainsFunc(d.Places, test) }
	return d.Site.Kind.simple() && len(d.Places) > 0 && !has(place.inSecret) && (has(place.namesJob) || !has(func(at place) bool { return isConfig(at.Object) }))
}

// value is the part of a draw that follows its field from one call site to another.
type value struct {
	Value string `json:"value"`
	// Key is the key of a certificate. It is a stand-in if only the certificate was recovered.
	Key string `json:"key,omitempty"`
	// Draft marks a cheap stand-in, which serves until an object shows the value.
	Draft bool `json:"draft,omitempty"`
	// Pinned replaces Value after the render. It is a live password that is unsafe to give to a template.
	Pinned string `json:"pinned,omitempty"`
	// Superseded is the value before a renewal or a regeneration. Value replaces it where a lookup brings it back.
	Superseded string `json:"superseded,omitempty"`
	// fresh is true during the render for which a person has regenerated the value.
	fresh bool
}

// usage describes how the last render used a draw.
type usage struct {
	Places []place `json:"places,omitempty"`
	// Former has the places to which the draw can return.
	Former []place `json:"former,omitempty"`
	// Probed has the fields in which only a probe finds the draw.
	Probed []fieldID `json:"probed,omitempty"`
	// Layout is the result of [pass.layout]. It is empty if no call asked for the draw.
	Layout string `json:"layout,omitempty"`
	// Twins are further calls that get this draw. See [twins].
	Twins    []site `json:"twins,omitempty"`
	Volatile bool   `json:"volatile,omitempty"`
	// Public is true for a draw in the name of an object.
	Public bool `json:"public,omitempty"`
	// Stale is true if the call asks for another length, or serves another item. LookedUp is true if only a lookup keeps the draw in its places.
	Stale    bool `json:"stale,omitempty"`
	LookedUp bool `json:"lookedUp,omitempty"`
}

// moved returns a usage with these places. It remembers a key that has left or is empty, but no value that another text has replaced.
func (p *pass) moved(u usage, places []place) usage {
	former := slices.DeleteFunc(slices.Concat(u.Places, u.Former), func(at place) bool {
		isInItem := strings.Contains(at.Path, "/#") && p.field(fieldID{at.Object, namePath}) != nil
		f := p.field(at.fieldID)
		return slices.ContainsFunc(places, at.same) || f != nil && (f.text != "" || !at.whole()) || isInItem && !at.whole()
	})
	return usage{Places: first(places, maxPlaces), Former: first(former, maxPlaces)}
}

// describe stores in each draw of the final pass what the survey found out about its call.
func (p *pass) describe(survey *pass) {
	for _, c := range p.calls {
		if seen := survey.bySite[c.Site]; seen != nil {
			var before usage
			places := seen.places
			if seen.origin != nil {
				before = seen.origin.usage
				if len(places) == 0 && p.shows(seen.origin) {
					places = before.Places
				}
			}
			c.usage = p.moved(before, places)
			c.LookedUp = len(seen.places) == 0 && len(places) > 0
			c.origin, c.Volatile, c.Public = seen.origin, seen.volatile(), seen.public()
			c.Stale = (seen.stale() && len(c.Value) != len(seen.Value) || seen.servesAnotherItem() && c.Site.Kind.text() && !c.fresh) && len(places) > 0 && !c.Volatile
			for _, h := range seen.holes {
				if f := p.counterpart(h.field); f != nil && h.probed && !h.checksum() {
					c.Probed = union(c.Probed, []fieldID{f.fieldID})
				}
			}
		}
		c.Layout = p.layout(c, c.Probed)
	}
	for _, c := range survey.calls {
		if original := p.bySite[p.twins[c.Site]]; original != nil {
			original.Twins = append(original.Twins, c.Site)
		}
	}
}

// remaining returns the stored draws that no call took, for a later revision.
func (r *run) remaining(final, matched *pass) (rest []draw) {
	taken := map[*draw]bool{}
	for _, c := range matched.calls {
		taken[c.origin] = true
	}
	var unused []draw
	size := 0
	for i, d := range r.State.Draws {
		if taken[&r.State.Draws[i]] || d.Volatile || len(d.Places)+len(d.Former) == 0 {
			continue
		}
		if final.shows(&d) {
			d.usage = final.moved(d.usage, d.Places)
			d.LookedUp = true
			rest = append(rest, d)
			continue
		}
		if d.usage = final.moved(d.usage, nil); len(d.Former) == 0 {
			continue
		}
		encoded, _ := json.Marshal(d) // A draw has only strings and numbers.
		if size += len(encoded); size <= maxUnusedBytes {
			unused = append(unused, d)
		}
	}
	return append(rest, unused...)
}

// result applies the pins to the objects, and returns them with the new state.
func (p *pass) result(pins []pin, others []draw, replaced []Key) (manifest.Manifest, State, error) {
	r := p.run
	state := State{Chart: r.Chart, Pins: first(pins, maxPins), Labeled: true}
	if !r.NewRevision {
		state.Replaced, state.Outdated = r.State.Replaced, r.State.Outdated
	}
	for _, key := range replaced {
		state.Replaced = union(state.Replaced, []string{key.String()})
	}
	for _, c := range p.calls {
		// A chart that draws although it has found the Secret wants a new value, if it did not do so before or a switch is on.
		isRedrawn := r.NewRevision && r.Chart == r.State.Chart && c.origin != nil && (c.origin.LookedUp || r.Rotates) &&
			c.Site.Kind.text() && !c.LookedUp && !c.Volatile && !c.fresh && len(c.Places) > 0 && r.Found != nil && r.Found(c.Places[0].Object)
		if (c.Stale || isRedrawn) && len(c.Places) > 0 && isSecret(c.Places[0].Object) {
			state.Outdated = union(state.Outdated, []string{c.Places[0].key().String()})
		}
		state.Draws = append(state.Draws, c.draw)
	}
	state.Draws = append(state.Draws, others...)
	p.applyPins(state)
	p.dateCertificates(&state)
	return p.manifest, state, nil
}

func first[T any](items []T, count int) []T {
	if len(items) == 0 {
		return nil
	}
	return items[:min(len(items), count)]
}

func digest(parts ...any) string {
	sum := sha256.New()
	for _, part := range parts {
		fmt.Fprint(sum, part, "\x00")
	}
	return fmt.Sprintf("%.10x", sum.Sum(nil))
}
