package generated

import (
	"fmt"
	"slices"
	"strings"
)

// Conflict is the refusal of a render that may lose a value which is in use.
type Conflict struct {
	// Changed has the keys in which a value would change. Otherwise the render would lose Dropped and generate Added.
	Changed, Dropped, Added []Key
	// Mixed has the added keys that also have earlier values.
	Mixed []Key
}

func (c *Conflict) Error() string {
	return fmt.Sprint("generated values would change in ", slices.Concat(c.Changed, c.Added))
}

// lasting reports whether a draw is a secret that something outside of the release may depend on. A hash follows its input.
func (k kind) lasting() bool { return k != kindTime && k != kindHash && k != kindCipher }

func (c *call) lasting() bool { return c.Site.Kind.lasting() && !c.volatile() && !c.public() }

// lasting is false for a certificate, which is issued again for the same key.
func (h *hole) lasting() bool {
	return len(h.places) > 0 && slices.ContainsFunc(h.calls, (*call).lasting) &&
		(h.key || !slices.ContainsFunc(h.calls, func(c *call) bool { return c.Site.Kind.certificate() || !c.Site.Kind.lasting() }))
}

// review compares a render with the one before, or with the live objects.
type review struct {
	*run
	survey, final *pass
	live          *live
	// pins has those of this render, and settled has the conflicts that a person has decided.
	pins    []pin
	settled []Key
	// replaced has the keys that have exchanged a line without a conflict.
	replaced []Key
}

// check returns a [Conflict] unless each value stays in its place, or only the values of the release have changed.
func (v *review) check() error {
	isNewChart := v.State.Chart != "" && v.State.Chart != v.Chart
	var conflict Conflict
	lost := v.lost()
	for _, f := range v.survey.secretsFirst() {
		key, old, live := f.key(), v.previous.field(f.fieldID), v.live.field(f.fieldID)
		now := v.final.counterpart(f)
		if now == nil || !slices.ContainsFunc(f.holes, func(h *hole) bool { return len(h.places) > 0 }) {
			continue
		}
		pinned := replacer(slices.Concat(v.pins, v.State.Pins), v.final.substitutes)(now)
		isChanged := live != nil && v.changes(f, live.text, now.text, pinned, true) ||
			live == nil && old != nil && v.changes(f, old.text, now.text, pinned, false)
		isAdded := slices.ContainsFunc(f.holes, func(h *hole) bool { return len(h.places) > 0 && slices.ContainsFunc(h.calls, v.isNew) })
		dropped := v.live.dropped(f, pinned)
		if isNewChart {
			for _, at := range lost {
				dropped = union(dropped, []Key{at.key()})
			}
		}
		isUnseen := slices.ContainsFunc(f.holes, func(h *hole) bool { return slices.ContainsFunc(h.calls, v.isUnseen) })
		switch {
		case slices.Contains(v.Accepted, key):
			if isChanged || isUnseen {
				v.settled = append(v.settled, key)
			}
		case isChanged && (isNewChart || live != nil), slices.Contains(v.live.unclear, key):
			conflict.Changed = union(conflict.Changed, []Key{key})
		case isAdded && len(dropped) > 0:
			conflict.Added, conflict.Dropped = union(conflict.Added, []Key{key}), union(conflict.Dropped, dropped)
			if slices.ContainsFunc(f.holes, func(h *hole) bool { return !slices.ContainsFunc(h.calls, v.isUnseen) }) {
				conflict.Mixed = union(conflict.Mixed, []Key{key})
			}
		case v.exchanges(f, isChanged, lost) || isAdded && v.endsLookup(f):
			v.replaced = union(v.replaced, []Key{key})
		}
	}
	if isNewChart && v.SameValues {
		conflict.Changed = union(conflict.Changed, v.overwritten())
	} else if isNewChart {
		v.replaced = union(v.replaced, v.overwritten())
	}
	if len(conflict.Changed)+len(conflict.Added) > 0 {
		return &conflict
	}
	return nil
}

// exchanges reports whether a new value takes the line of an old one. A loop may well lose one item and gain another.
func (v *review) exchanges(f *field, isChanged bool, lost []place) bool {
	return slices.ContainsFunc(f.holes, func(h *hole) bool {
		return len(h.places) > 0 && v.isNew(h.calls[0]) && (!h.calls[0].isForItem() && isChanged || slices.ContainsFunc(lost, func(at place) bool {
			return at.fieldID == f.fieldID && (!h.calls[0].isForItem() || h.calls[0].isNameless() || at.Word == h.places[0].Word)
		}))
	})
}

// overwritten returns the keys in which the chart now has a text of its own instead of a generated one.
func (v *review) overwritten() (keys []Key) {
	pinned := replacer(slices.Concat(v.pins, v.State.Pins), v.final.substitutes)
	for _, d := range v.State.Draws {
		for _, at := range d.Places {
			old, now, seen := v.previous.field(at.fieldID), v.final.field(at.fieldID), v.survey.field(at.fieldID)
			if !d.Site.Kind.text() || d.Args == "" && v.Found != nil && !v.Found(at.Object) || d.Volatile || !at.whole() || !at.inData() ||
				old == nil || now == nil || seen == nil || len(seen.holes) > 0 || old.text == pinned(now) {
				continue
			}
			switch key := at.key(); {
			case slices.Contains(v.Accepted, key):
				v.settled = append(v.settled, key)
			case slices.Contains(v.Kept, key):
				v.pins = append(v.pins, pin{Field: at.fieldID, Own: now.text, Live: old.text, Whole: true})
			default:
				keys = union(keys, []Key{key})
			}
		}
	}
	return keys
}

// endsLookup reports whether a field loses a value that the chart has kept by itself so far.
func (v *review) endsLookup(f *field) bool {
	return slices.ContainsFunc(v.State.Draws, func(d draw) bool {
		return d.LookedUp && !v.final.shows(&d) && slices.ContainsFunc(d.Places, func(at place) bool { return at.fieldID == f.fieldID })
	})
}

func (v *review) isUnseen(c *call) bool { return c.origin == nil && !v.live.found[c] && c.lasting() }

// isNew reports whether nobody has seen the value of a call, and nobody has agreed to it.
func (v *review) isNew(c *call) bool {
	return v.isUnseen(c) && !slices.ContainsFunc(c.places, func(at place) bool {
		return slices.Contains(v.Accepted, at.key()) || slices.Contains(v.Kept, at.key())
	})
}

// changes reports whether a hole had another value before. If a person wants to keep that, it adds a pin instead.
func (v *review) changes(f *field, before, rendered, pinned string, isLive bool) (isChanged bool) {
	if before == pinned {
		return false
	}
	old, own, now := align(f, before), align(f, rendered), align(f, pinned)
	for _, h := range f.holes {
		isAsked := slices.ContainsFunc(h.calls, func(c *call) bool {
			return c.origin != nil && c.origin.fresh || isLive && h.plain == nil && v.live.replaced[c.Site]
		})
		hasMoved := !isLive && now[h] != "" && slices.ContainsFunc(h.calls, (*call).isForItem) && strings.Contains(before, now[h])
		if !h.lasting() || isAsked || hasMoved || old[h] == "" || collapse(old[h]) == collapse(now[h]) || !isLive && !v.hadDraw(h) {
			continue
		}
		if !slices.Contains(v.Kept, f.key()) || h.isPEM() || own[h] == "" || len(f.holes) > 1 && h.lacksItsName() {
			isChanged = true
		} else if len(f.holes) == 1 && unstructured.Replace(rendered) == unstructured.Replace(own[h]) {
			v.pins = append(v.pins, pin{Field: f.fieldID, Own: rendered, Live: before, Whole: true})
		} else {
			v.pins = append(v.pins, pin{Field: f.fieldID, Own: own[h], Live: old[h]})
		}
	}
	return isChanged
}

func (r *run) hadDraw(h *hole) bool {
	return slices.ContainsFunc(r.State.Draws, func(d draw) bool {
		return slices.ContainsFunc(d.Places, func(old place) bool { return slices.ContainsFunc(h.places, old.same) })
	})
}

// lost returns the places of the draws that leave the release. A key that stays with another content has not left.
func (v *review) lost() (places []place) {
	for i := range v.State.Draws {
		d := &v.State.Draws[i]
		isTaken := slices.ContainsFunc(v.survey.calls, func(c *call) bool { return c.origin == d && len(c.places) > 0 })
		if isTaken || !d.Site.Kind.lasting() || d.Volatile || d.Public || v.final.shows(d) {
			continue
		}
		for _, at := range d.Places {
			if old := v.previous.field(at.fieldID); (!at.whole() || v.final.field(at.fieldID) == nil) && !v.live.previous[at.fieldID] &&
				(old == nil || v.Skips == nil || !v.Skips(v.Previous[old.index])) {
				places = append(places, at)
			}
		}
	}
	return places
}

// dropped returns what the live object of a field has and the render lacks: keys of a Secret, or a line of the field itself.
func (l *live) dropped(f *field, rendered string) (keys []Key) {
	for _, other := range l.fields() {
		if other.Object == f.Object && isSecret(f.Object) && other.inData() && l.survey.field(other.fieldID) == nil && !l.moved[other.fieldID] {
			keys = append(keys, other.key())
		}
	}
	// A certificate may be issued again.
	if own := l.field(f.fieldID); own != nil && slices.ContainsFunc(f.holes, (*hole).lasting) {
		for line := range strings.Lines(unstructured.Replace(own.text)) {
			if !strings.Contains(unstructured.Replace(rendered), strings.TrimSpace(line)) {
				return append(keys, f.key())
			}
		}
	}
	return keys
}
