package generated

import (
	"cmp"
	"crypto/rand"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// isIn reports whether a random text is in a key of a Secret at one of these places.
func (d *draw) isIn(secret manifest.ID, key string, places []place) bool {
	return d.Site.Kind.text() && slices.ContainsFunc(places, func(at place) bool { return at.fieldID == fieldID{secret, "/data/" + key} })
}

// Fills reports whether a random text lands in a key of a Secret.
func (s State) Fills(secret manifest.ID, key string) bool {
	return slices.ContainsFunc(s.Draws, func(d draw) bool { return d.isIn(secret, key, d.Places) })
}

// Knows reports whether a key of a Secret has or had a random text.
func (s State) Knows(secret manifest.ID, key string) bool {
	return s.Fills(secret, key) || slices.ContainsFunc(s.Draws, func(d draw) bool { return d.isIn(secret, key, d.Former) })
}

// Has reports whether a key has a generated value, or one that a person has kept. A key without a name stands for its whole object.
func (s State) Has(key Key) bool {
	isNamed := func(id fieldID) bool { return id.key() == key || key == Key{Object: id.Object.Name} }
	return slices.ContainsFunc(s.Pins, func(p pin) bool { return isNamed(p.Field) }) ||
		slices.ContainsFunc(s.Draws, func(d draw) bool {
			return slices.ContainsFunc(d.Places, func(at place) bool { return isNamed(at.fieldID) })
		})
}

// Settles reports whether the render has given a key new values, or kept the old ones, at the request of a person.
func (s State) Settles(key Key) bool { return slices.Contains(s.settled, key) }

// Unasked returns [State.Secrets] without the values that the render has regenerated.
func (s State) Unasked() []string {
	s.Draws = slices.DeleteFunc(slices.Clone(s.Draws), func(d draw) bool {
		return d.fresh || slices.ContainsFunc(d.Places, func(at place) bool { return s.Settles(at.key()) })
	})
	return s.Secrets()
}

// Regenerated returns a state with new random texts for these keys of Secrets in a namespace. They also replace the old ones where a
// lookup brings those back, but never a text that the user or the chart provides.
func (s State) Regenerated(namespace string, keys []Key, isProvided func(string) bool) State {
	s.Draws = slices.Clone(s.Draws)
	for i := range s.Draws {
		d := &s.Draws[i]
		if old := cmp.Or(d.Pinned, d.Value); slices.ContainsFunc(keys, func(key Key) bool { return d.isIn(key.Secret(namespace), key.Name, d.Places) }) {
			if d.Pinned != "" {
				d.Pinned = similarText(old, d.Site.Kind)
			} else {
				d.Value = similarText(old, d.Site.Kind)
			}
			d.Superseded, d.fresh = old, true
		}
		if d.Site.Kind.simple() && (len(d.Superseded) < minTraceable || isProvided(d.Superseded)) {
			d.Superseded = ""
		}
	}
	return s
}

// Edited returns a state in which a person's text is the value of a Secret's key. No earlier value can return to that key.
func (s State) Edited(secret manifest.ID, key, text string) State {
	id := fieldID{secret, "/data/" + key}
	s.Draws = slices.Clone(s.Draws)
	for i, d := range s.Draws {
		isRevoked := func(at place) bool {
			return at.fieldID == id && (!strings.Contains(text, cmp.Or(d.Pinned, d.Value)) || at.whole() && text != cmp.Or(d.Pinned, d.Value))
		}
		s.Draws[i].Places, s.Draws[i].Former = slices.DeleteFunc(slices.Clone(d.Places), isRevoked), slices.DeleteFunc(slices.Clone(d.Former), isRevoked)
	}
	if !s.Fills(secret, key) {
		s.Draws = append(s.Draws, password(id, opening+expand(text)+closing))
	}
	return s
}

// similarText takes the format from the old text, because a chart that looks it up makes no call.
func similarText(old string, of kind) string {
	if data, err := strictBase64.DecodeString(old); err == nil && (of == kindBytes || strings.HasSuffix(old, "=")) {
		rand.Read(data)
		return strictBase64.EncodeToString(data)
	}
	const hex = digits + "abcdef"
	if len(old) == 36 && strings.Count(old, "-") == 4 && strings.Trim(old, hex+"-") == "" {
		return sprigFuncs["uuidv4"].(func() string)()
	}
	for _, alphabet := range []string{digits, letters[:26], letters[26:], letters, hex, letters[26:] + digits} {
		if strings.Trim(old, alphabet) == "" {
			return randomString(alphabet, len(old))
		}
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(alphanumeric, r) {
			return rune(alphanumeric[below(len(alphanumeric))])
		}
		return r
	}, old)
}
