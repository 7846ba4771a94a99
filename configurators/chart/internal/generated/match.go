package generated

import (
	"cmp"
	"path"
	"slices"
)

// The evidence that a stored draw belongs to a call. Less than 10 is added to break ties.
const (
	samePlace     = 70
	formerPlace   = 60
	sameField     = 50
	sameStatement = 40
	moved         = 30
	sameSite      = 10
)

// matcher compares the calls of a survey with the stored draws.
type matcher struct {
	survey    *pass
	sameChart bool
	// contexts has the stored contexts in each field.
	contexts map[fieldID][]context
	weights  map[context]weights
	// shown has the draws that the chart keeps by itself.
	shown map[*draw]bool
}

// match sets the origin of each call, starting with the strongest evidence.
func match(survey *pass, stored []draw, sameChart bool) {
	m := matcher{survey, sameChart, map[fieldID][]context{}, map[context]weights{}, map[*draw]bool{}}
	for i, d := range stored {
		m.shown[&stored[i]] = survey.shows(&d)
		for _, at := range slices.Concat(d.Places, d.Former) {
			m.contexts[at.fieldID] = union(m.contexts[at.fieldID], []context{at.context})
		}
	}
	type pair struct {
		call  *call
		draw  *draw
		score float64
	}
	var pairs []pair
	for _, c := range survey.calls {
		for i := range stored {
			if score := m.score(c, &stored[i]); score > 0 {
				pairs = append(pairs, pair{c, &stored[i], score})
			}
		}
	}
	// Calls with equal evidence take the draws in order.
	slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(b.score, a.score) })
	served := map[*draw][]place{}
	for _, p := range pairs {
		// Two fields that had the same draw both keep it, even if each now has a call of its own.
		places, taken := served[p.draw]
		if p.call.origin == nil && (!taken || p.score >= formerPlace && common(places, p.call.places) == 0) {
			p.call.origin, served[p.draw] = p.draw, union(places, p.call.places)
		}
	}
}

func (m *matcher) score(c *call, d *draw) float64 {
	if c.Site.Kind != d.Site.Kind || d.Args == "" && len(d.Value) != len(c.Value) {
		return 0
	}
	statement := c.Reach == unique && d.Reach == unique && c.Site.Statement == d.Site.Statement && c.Site.Count == d.Site.Count
	file := c.Site.File == d.Site.File || !m.sameChart && !m.survey.files[d.Site.File]
	bonus := points(statement, 2) + points(c.Args == d.Args, 0.5) + points(c.Site.File == d.Site.File, 0.25)
	if common(c.places, d.Places) > 0 {
		return samePlace + bonus + points(slices.Contains(d.Places, c.places[0]), 4)
	} else if common(c.places, d.Former) > 0 {
		return formerPlace + bonus
	}
	best := 0.0
	for _, to := range c.places {
		for i, from := range slices.Concat(d.Places, d.Former) {
			current := i < len(d.Places)
			switch {
			case m.shown[d]:
			case to.fieldID == from.fieldID:
				if statement || m.edited(c, d, from, to, current) {
					best = max(best, sameField+6*m.weigh(to.context).similarity(m.weigh(from.context))+points(current, 0.5))
				}
			case current && !d.Volatile && m.moved(c, d, from, to, statement, file):
				a, b := from.name(), to.name()
				owner := float64(common(words(from.Object.Name), words(to.Object.Name))) / float64(1+len(words(from.Object.Name)))
				best = max(best, moved+5*float64(common(a, b))/float64(1+len(a))+owner+points(c.Position == d.Position, 0.125))
			}
		}
	}
	unplaced := len(c.places) == 0 || len(d.Places)+len(d.Former) == 0
	switch {
	case best >= sameField:
	case len(c.places) == 0 && c.Args != d.Args:
		// A call whose result the chart discards must not replace a certificate that is in use.
		return 0
	case statement && c.Site.File == d.Site.File && len(c.places) > 0:
		best = sameStatement
	case best == 0 && unplaced && file && c.Site.Statement == d.Site.Statement && c.Site.Count == d.Site.Count:
		best = sameSite
	}
	return best + points(best > 0, bonus)
}

// edited reports whether two places in one field are the same setting, with other text around it.
func (m *matcher) edited(c *call, d *draw, from, to place, current bool) bool {
	old, now := m.weigh(from.context), m.weigh(to.context)
	if m.sameChart && c.Reach == unique && d.Reach == unique && !from.whole() && !to.whole() && (!current || from.Scope != to.Scope) {
		return false // One feature is switched off, and another one on.
	}
	if c.Reach != repeated || c.ingredient() {
		return current || from.Before == to.Before && from.Scope == to.Scope
	}
	// A new item of a list must not inherit the secret of a removed one. It lacks what set that item apart.
	distinct := false
	for word := range old {
		if word[0] != '~' && !slices.ContainsFunc(m.contexts[from.fieldID], func(other context) bool {
			at := place{from.fieldID, other}
			return m.weigh(other)[word] > 0 && !slices.Contains(d.Places, at) && !slices.Contains(d.Former, at)
		}) {
			if now[word] > 0 {
				return true
			}
			distinct = true
		}
	}
	return !distinct && current
}

// moved reports whether a secret has left one field for another.
func (m *matcher) moved(c *call, d *draw, from, to place, statement, file bool) bool {
	if from.whole() && m.survey.field(from.fieldID) != nil {
		return false // The user has set the old field, and may unset it again.
	}
	renamed := from.Object.Kind == to.Object.Kind && from.Path == to.Path && file
	embedded := from.context != to.context
	a, b := from.name(), to.name()
	shared := common(a, b)
	switch {
	case m.sameChart:
		return c.Reach != repeated && (renamed && c.Site == d.Site || from.whole() != to.whole() && c.Args == d.Args && file)
	case renamed || statement:
		return true
	case c.Args != d.Args && d.Args != "" || !file && path.Dir(c.Site.File) != path.Dir(d.Site.File) && from.Object != to.Object:
		return false
	case embedded:
		return shared > 0 || file && d.Args != ""
	}
	return shared == min(len(a), len(b)) || shared > 0 && file && c.Position == d.Position && d.Args != "" && c.Reach != repeated
}

func (m *matcher) weigh(c context) weights {
	if m.weights[c] == nil {
		m.weights[c] = c.weights()
	}
	return m.weights[c]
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

func common[T comparable](a, b []T) (count int) {
	for _, item := range a {
		if slices.Contains(b, item) {
			count++
		}
	}
	return count
}

func points(condition bool, amount float64) float64 {
	if condition {
		return amount
	}
	return 0
}
