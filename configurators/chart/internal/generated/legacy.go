package generated

import (
	"regexp"
	"slices"
	"strings"
)

// wording is what release 0.3.0 has stored instead of a label: the words around a hole, in lower case and with the nearest first.
// The previous objects show where such a draw belongs.
type wording struct {
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	Scope  string `json:"scope,omitempty"`
	Near   string `json:"near,omitempty"`
}

// NeedsLabels reports whether the state should be rendered once before its inputs change, while the previous objects are the current ones.
func (s State) NeedsLabels() bool {
	return !s.Labeled && slices.ContainsFunc(s.Draws, func(d draw) bool {
		return slices.ContainsFunc(d.Places, func(at place) bool { return !at.whole() || itemIndex.MatchString(at.Path) })
	})
}

// reproducedBy returns a test for whether the draw of a call site has given all its fields their previous texts.
func (r *run) reproducedBy(guess *pass) func(*call, *draw) bool {
	pinned := replacer(r.State.Pins, guess.substitutes)
	return func(c *call, d *draw) bool {
		return c.Site == d.Site && d.Layout != "" && len(c.places) > 0 && !slices.ContainsFunc(c.holes, func(h *hole) bool {
			now, old := guess.field(h.field.fieldID), r.previous.field(h.field.fieldID)
			return !h.checksum() && (now == nil || old == nil || collapse(pinned(now)) != collapse(old.text))
		})
	}
}

// addPrevious treats the previous fields as live if they have draws without a label.
func (l *live) addPrevious(r *run) {
	for _, f := range l.survey.secretsFirst() {
		old := r.previous.field(f.fieldID)
		if old != nil && slices.ContainsFunc(r.State.Draws, func(d draw) bool {
			return slices.ContainsFunc(d.Places, func(at place) bool { return at.fieldID == f.fieldID && at.Line == "" })
		}) && slices.ContainsFunc(f.holes, func(h *hole) bool {
			return slices.ContainsFunc(h.calls, func(c *call) bool { return c.origin == nil && !c.volatile() })
		}) {
			l.add(f.fieldID, old.text)
			l.previous[f.fieldID] = true
		}
	}
}

var wordPattern = regexp.MustCompile(`[A-Z0-9]*[a-z][a-z0-9]*|[A-Z0-9]+`)

// returnsTo reports whether a call lands in the text that a draw has left under release 0.3.0, together with its whole key.
func (d *draw) returnsTo(c *call) bool {
	return slices.ContainsFunc(c.holes, func(h *hole) bool {
		words := wordPattern.FindAllString(h.field.text[lineAt(h.field.text, h.start).start:h.start], -1)
		slices.Reverse(words)
		return slices.ContainsFunc(d.Former, func(at place) bool {
			if at.fieldID != h.field.fieldID || at.wording == (wording{}) {
				return false
			} else if len(c.items) == 0 {
				return c.Site == d.Site
			}
			return at.Scope+at.Near == "" && at.Before != "" && at.Before == strings.ToLower(strings.Join(first(words, 8), " "))
		})
	})
}
