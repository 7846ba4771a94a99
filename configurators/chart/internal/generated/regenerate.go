package generated

import (
	"cmp"
	"crypto/rand"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// Key names a key of a Secret.
type Key struct {
	Secret manifest.ID
	Name   string
}

func (d *draw) isTextIn(key Key) bool {
	return (d.Site.Kind == kindText || d.Site.Kind == kindBytes) &&
		slices.ContainsFunc(d.Places, func(at place) bool { return at.fieldID == fieldID{key.Secret, "/data/" + key.Name} })
}

// Fills reports whether a random text lands in a key.
func (s State) Fills(key Key) bool {
	return slices.ContainsFunc(s.Draws, func(d draw) bool { return d.isTextIn(key) })
}

// Regenerated returns a state with new random texts for these keys, and those texts. They also replace the old ones where a lookup
// brings those back, but never a text that the user or the chart provides.
func (s State) Regenerated(keys []Key, isProvided func(string) bool) (_ State, fresh []string) {
	s.Draws = slices.Clone(s.Draws)
	for i := range s.Draws {
		d := &s.Draws[i]
		if old := cmp.Or(d.Pinned, d.Value); slices.ContainsFunc(keys, d.isTextIn) {
			if d.Pinned != "" {
				d.Pinned = similarText(old, d.Site.Kind)
			} else {
				d.Value = similarText(old, d.Site.Kind)
			}
			d.Superseded, fresh = old, append(fresh, cmp.Or(d.Pinned, d.Value))
		}
		if d.Site.Kind.simple() && (len(d.Superseded) < minTraceable || isProvided(d.Superseded)) {
			d.Superseded = ""
		}
	}
	return s, fresh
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
