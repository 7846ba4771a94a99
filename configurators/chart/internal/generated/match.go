package generated

import (
	"path"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// Key names a key of a Secret or a ConfigMap, or a field of another object, as in an annotation.
type Key struct{ Object, Name string }

func (k Key) String() string { return k.Object + "/" + k.Name }

// Secret returns the Secret that the key names in a namespace.
func (k Key) Secret(namespace string) manifest.ID {
	return manifest.ID{Kind: "Secret", Namespace: namespace, Name: k.Object}
}

func (f fieldID) key() Key {
	name, _, _ := strings.Cut(path.Base(strings.TrimSuffix(f.Path, "/value")), "#")
	return Key{strings.ReplaceAll(f.Object.Name, masked, "*"), name}
}

// Move gives a key the values of another one. Without names, it covers all keys of two objects.
type Move struct{ To, From Key }

func (r *run) moves(to, from fieldID) bool {
	return slices.Contains(r.Moves, Move{to.key(), from.key()}) ||
		to.Path == from.Path && slices.Contains(r.Moves, Move{Key{Object: to.Object.Name}, Key{Object: from.Object.Name}})
}

// match sets the origin of each call. A draw belongs to the call that lands in one of its places.
func (r *run) match(survey, guess *pass) {
	// Two fields that had the same draw both keep it, even if each now has a call of its own.
	served := map[*draw][]place{}
	pair := func(belongs func(*call, *draw) bool) {
		for _, c := range survey.calls {
			for i := range r.State.Draws {
				d := &r.State.Draws[i]
				if c.origin == nil && c.Site.Kind == d.Site.Kind && belongs(c, d) {
					c.origin, served[d] = d, append(served[d], c.places...)
				}
			}
		}
	}
	at := func(ours func(*call) []place, theirs func(*draw) []place) func(*call, *draw) bool {
		return func(c *call, d *draw) bool {
			// No call has drawn such a password, so it suits only one that prints its value.
			if d.Args == "" && len(d.Value) != len(c.Value) && !slices.ContainsFunc(c.holes, func(h *hole) bool { return h.plain == c }) {
				return false
			}
			return slices.ContainsFunc(ours(c), func(now place) bool {
				return !slices.Contains(served[d], now) && slices.ContainsFunc(theirs(d), func(old place) bool { return old.same(now) })
			})
		}
	}
	if !r.State.Labeled {
		pair(r.reproducedBy(guess))
	}
	for _, theirs := range []func(*draw) []place{func(d *draw) []place { return d.Places }, func(d *draw) []place { return d.Former }} {
		pair(at(func(c *call) []place { return c.own }, theirs))
		pair(at(func(c *call) []place { return c.places }, theirs))
	}
	// The remaining calls take only unused draws.
	unused := func(belongs func(c *call, d *draw, to, from place) bool) func(*call, *draw) bool {
		return func(c *call, d *draw) bool {
			return served[d] == nil && slices.ContainsFunc(c.places, func(to place) bool {
				return slices.ContainsFunc(d.Places, func(from place) bool { return belongs(c, d, to, from) })
			})
		}
	}
	// Within one chart, the statement tells equal lines apart.
	pair(unused(func(c *call, d *draw, to, from place) bool {
		return r.Chart == r.State.Chart && c.Site == d.Site && c.Site.Statement != "" && len(c.items) == 0 && d.Layout != "" &&
			from.fieldID == to.fieldID && from.Label == to.Label && from.wording == wording{}
	}))
	// A move takes values in their order, but only if there are as many places as values.
	for _, belongs := range []func(*call, *draw) bool{
		unused(func(_ *call, _ *draw, to, from place) bool {
			return r.moves(to.fieldID, from.fieldID) && to.Word == from.Word
		}),
		unused(func(c *call, _ *draw, to, from place) bool {
			return r.moves(to.fieldID, from.fieldID) && (!c.isForItem() || from.whole())
		}),
	} {
		pair(func(c *call, d *draw) bool {
			if !belongs(c, d) {
				return false
			}
			balance := 0
			for _, other := range survey.calls {
				if other.origin == nil && other.Site.Kind == c.Site.Kind && belongs(other, d) {
					balance++
				}
			}
			for i, other := range r.State.Draws {
				if other.Site.Kind == c.Site.Kind && belongs(c, &r.State.Draws[i]) {
					balance--
				}
			}
			return balance == 0
		})
	}
	pair(func(c *call, d *draw) bool {
		if _, isTaken := served[d]; isTaken || len(c.places) > 0 {
			return !isTaken && d.returnsTo(c)
		}
		// A call that lands nowhere has only its statement.
		return c.Site == d.Site && d.Layout != "" && (c.Args == d.Args || c.Site.Kind.text())
	})
}

// twins finds the calls of a named template that only feed a checksum, and maps each to the call of
// that template whose draw is in use. The checksum then stays the same once a lookup finds that draw.
func twins(survey *pass) map[site]site {
	found, counts := map[site]site{}, map[site]int{}
	inUse := func(c *call) bool {
		return slices.ContainsFunc(c.holes, func(h *hole) bool { return !h.checksum() && (h.sum == "" || !h.field.inPodMetadata()) })
	}
	for _, c := range survey.calls {
		if len(c.holes) == 0 || inUse(c) || c.Reach == unique || c.Site.Statement == "" {
			continue
		}
		originals := slices.DeleteFunc(slices.Clone(survey.calls), func(other *call) bool {
			return other.Site.Statement != c.Site.Statement || other.Site.Kind != c.Site.Kind || other.Args != c.Args || !inUse(other) || other.volatile()
		})
		if len(originals) > 0 {
			group := site{File: c.Site.File, Statement: c.Site.Statement + c.Args}
			found[c.Site] = originals[counts[group]%len(originals)].Site
			counts[group]++
		}
	}
	return found
}
