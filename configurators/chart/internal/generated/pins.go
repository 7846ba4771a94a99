package generated

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// pin replaces a rendered text with the live one that no draw reproduces. Both are expanded.
type pin struct {
	Field fieldID `json:"field"`
	Own   string  `json:"own"`
	Live  string  `json:"live"`
	// Whole restricts the pin to a field that has no other text.
	Whole bool `json:"whole,omitempty"`
	// Everywhere lets a secret move to other fields.
	Everywhere bool `json:"everywhere,omitempty"`
}

// pins returns a pin for each hole of the final pass that should keep its live text.
func (l *live) pins(final, survey *pass) (pins []pin, err error) {
	if len(l.fields()) == 0 {
		return nil, nil
	}
	if final != survey && slices.ContainsFunc(survey.calls, func(c *call) bool { return slices.ContainsFunc(c.holes, func(h *hole) bool { return h.probed }) }) {
		if err := final.locate(); err != nil {
			return nil, err
		}
	}
	// A digest in a Pod template follows the configuration, so it must change if that does.
	follows := func(h *hole) bool { return h.checksum() || h.sum != "" && h.field.inPodMetadata() }
	pins = l.pinHoles(final, func(h *hole) bool { return !follows(h) && l.unrecovered(h) })
	same := true
	var unchanged []*field
	replace := replacer(pins, final.substitutes)
	for _, f := range final.fields() {
		if !f.inData() {
			continue
		}
		if other := l.at(f); other != nil && collapse(other.text) == collapse(replace(f)) {
			unchanged = append(unchanged, f)
		} else if other != nil || !final.manifest.Objects[f.index].IsHook() {
			same = false
		}
	}
	same = same && !slices.ContainsFunc(l.fields(), func(f *field) bool { return f.inData() && survey.field(f.fieldID) == nil })
	return append(pins, l.pinHoles(final, func(h *hole) bool {
		if !follows(h) || !same && final.run.Origin < Alike {
			return false
		} else if len(h.calls) > 0 {
			return !slices.ContainsFunc(h.calls, func(c *call) bool { return l.replaced[c.Site] })
		}
		// Helm hashed draws at the installation, where this render hashes what the chart looks up.
		input := unstructured.Replace(expand(h.sum))
		return slices.ContainsFunc(unchanged, func(f *field) bool {
			line, _, _ := strings.Cut(strings.TrimSpace(unstructured.Replace(f.text)), "\n")
			covered := line != "" && strings.Contains(input, line) || len(f.holes) > 0 && strings.Contains(h.sum, " "+path.Base(f.Path)+":")
			return covered && (isSecret(f.Object) || final.run.Origin >= Alike)
		})
	})...), nil
}

// unrecovered reports whether a hole depends on a draw, and can differ from it without harm.
// A certificate must agree with its key, and a hash with a password that is new or that the user sets.
func (l *live) unrecovered(h *hole) bool {
	if h.isPEM() {
		return false
	}
	return slices.ContainsFunc(h.calls, func(c *call) bool { return c.Site.Kind != kindHash && c.Site.Kind != kindCipher }) &&
		!slices.ContainsFunc(h.calls, func(c *call) bool { return l.replaced[c.Site] || l.known(c) })
}

func (l *live) pinHoles(final *pass, selected func(*hole) bool) (pins []pin) {
	for _, f := range final.secretsFirst() {
		other := l.at(f)
		if other == nil || other.text == "" || other.text == f.text || !slices.ContainsFunc(f.holes, selected) {
			continue
		}
		texts := align(f, other.text)
		done := 0
		for _, h := range f.holes {
			own, text, before := h.text(), texts[h], f.text[max(done, lineAt(f.text, h.start).start):h.start]
			done = h.end
			secret := !h.checksum() && !f.inPodMetadata() && slices.ContainsFunc(h.calls, func(c *call) bool { return c.Site.Kind != kindTime })
			whole := unstructured.Replace(f.text) == unstructured.Replace(own)
			switch {
			case !selected(h) || text == own || h.plain != nil && text != "" && collapse(text) == h.plain.Pinned:
			case h.checksum() && (text == "" || strings.Trim(collapse(text), digits+"abcdef") != "" && strings.Trim(own, digits+"abcdef") == ""):
				// Somebody has edited the checksum.
			case text != "" && len(own) >= minTraceable && (secret || h.checksum()):
				pins = append(pins, pin{Field: f.fieldID, Own: own, Live: text, Everywhere: secret && h.plain == nil})
			case whole || text == "" && final.run.Origin == Verified && strings.Count(f.text, "\n") == strings.Count(other.text, "\n"):
				pins = append(pins, pin{Field: f.fieldID, Own: f.text, Live: other.text, Whole: true})
			case text != "":
				pins = append(pins, pin{Field: f.fieldID, Own: before + own, Live: before + text})
			}
		}
	}
	return pins
}

// substitutes returns the replacements that draws need in every field, as pairs.
func substitutes(draws []draw) (pairs []string) {
	for _, d := range draws {
		if d.Pinned != "" {
			pairs = append(pairs, d.Value, d.Pinned, expand(d.Value), d.Pinned)
		}
		if d.Superseded != "" {
			pairs = append(pairs, expand(d.Superseded), cmp.Or(d.Pinned, d.Value))
		}
	}
	return pairs
}

// substitute prepares the input of a hash, so that the hash agrees with the objects.
func (p *pass) substitute(text string) string {
	if len(p.substitutes) == 0 {
		return text
	}
	return collapse(strings.NewReplacer(p.substitutes...).Replace(expand(text)))
}

// replacer returns a function that gives the pinned text of a field. A field's own pins take precedence.
func replacer(pins []pin, substitutes []string) func(*field) string {
	everywhere, byField := slices.Clone(substitutes), map[fieldID][]pin{}
	for _, p := range slices.SortedStableFunc(slices.Values(pins), func(a, b pin) int { return len(b.Own) - len(a.Own) }) {
		byField[p.Field] = append(byField[p.Field], p)
		if p.Everywhere {
			everywhere = append(everywhere, p.Own, p.Live)
		}
	}
	general := strings.NewReplacer(everywhere...)
	return func(f *field) string {
		var pairs []string
		for _, p := range byField[f.fieldID] {
			if !p.Whole {
				pairs = append(pairs, p.Own, p.Live)
			} else if p.Own == f.text {
				return p.Live
			}
		}
		if len(pairs) == 0 {
			return general.Replace(f.text)
		}
		return strings.NewReplacer(append(pairs, everywhere...)...).Replace(f.text)
	}
}

func (p *pass) applyPins(state State) {
	pairs := substitutes(state.Draws)
	if len(state.Pins)+len(pairs) == 0 {
		return
	}
	replace := replacer(state.Pins, pairs)
	for _, f := range p.fields() {
		// A pin never moves an object to another namespace or kind.
		if text := replace(f); text != f.text && !slices.Contains([]string{"/metadata/namespace", "/kind", "/apiVersion"}, f.Path) {
			f.set(collapse(text))
			if f.Path == namePath {
				p.manifest.Objects[f.index].ID.Name = collapse(text)
			}
		}
	}
}
