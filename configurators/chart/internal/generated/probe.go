package generated

import (
	"cmp"
	"slices"
	"strings"
)

// locate finds the remaining holes of a pass, and the places of its calls.
func (p *pass) locate() error {
	if len(p.calls) == 0 {
		return nil
	}
	var queue [][]*call
	// A draw that seems volatile may also be a password in disguise.
	hidden := slices.DeleteFunc(slices.Clone(p.calls), func(c *call) bool { return c.other == "" || c.traced() && !c.volatile() })
	if len(hidden) > 0 {
		queue = append(queue, hidden)
	}
	for len(queue) > 0 {
		group := queue[0]
		queue = queue[1:]
		holes, err := p.probe(group)
		if err != nil {
			return err
		}
		if cut := split(group, holes); cut > 0 {
			queue = append(queue, group[:cut], group[cut:])
			continue
		}
		for _, h := range holes {
			h.field.holes = append(h.field.holes, h)
			for _, c := range group {
				c.holes = append(c.holes, h)
			}
		}
	}
	p.place()
	return nil
}

// probe returns the holes that change with the values of a group.
func (p *pass) probe(group []*call) (holes []*hole, err error) {
	next := plan{given: map[site]draw{}, twins: p.twins, frozen: true}
	for _, c := range p.calls {
		next.given[c.Site] = c.draw
	}
	for _, c := range group {
		next.given[c.Site] = draw{value: value{Value: c.other}}
	}
	varied, err := p.run.pass(next)
	if err != nil {
		return nil, err
	}
	for _, f := range p.fields() {
		other := varied.counterpart(f)
		if other == nil || other.text == f.text {
			continue
		}
		for _, s := range differences(f.text, other.text, len(group) == 1) {
			if zone := " +0000 UTC"; strings.HasPrefix(f.text[s.end:], zone) {
				s.end += len(zone) // Helm prints a time with the zone and the clock of its computer.
			}
			h := &hole{form: form{calls: group, sum: p.forms.byText[s.of(f.text)].sum}, span: s, field: f, probed: true}
			if len(group) == 1 && strings.EqualFold(collapse(h.text()), group[0].Value) {
				h.plain = group[0]
			}
			holes = append(holes, h)
		}
	}
	// A salted hash stays the same in a probe, but its arguments show what went into it.
	for _, c := range p.calls {
		if other := varied.bySite[c.Site]; other != nil && other.Args != c.Args && (c.Site.Kind == kindHash || c.Site.Kind == kindCipher) {
			for _, h := range c.holes {
				holes = append(holes, &hole{form: form{calls: group, sum: h.sum}, span: h.span, field: h.field, probed: true})
			}
		}
	}
	return holes, nil
}

// split returns where to divide a group, or 0 if the holes belong to each of its calls.
// That is so for a loop that builds one word from many draws.
func split(group []*call, holes []*hole) int {
	var texts []string
	for _, h := range holes {
		if !h.checksum() {
			texts = union(texts, []string{h.text()})
		}
	}
	if len(texts) == 0 {
		return 0
	}
	var borders []int
	for i, c := range group[1:] {
		if c.loop != group[i].loop || c.Site.Statement != group[i].Site.Statement || c.Reach != repeated || len(c.Value) >= minTraceable {
			borders = append(borders, i+1)
		}
	}
	if len(borders) > 0 {
		return borders[len(borders)/2]
	} else if len(texts) == 1 && len(texts[0]) >= len(group) {
		return 0
	}
	return len(group) / 2
}

// differences returns the words of a that differ in b. It can join neighbors, such as the parts of a date.
func differences(a, b string, join bool) (spans []span) {
	ours, theirs := wordSpans(a), wordSpans(b)
	if len(ours) == len(theirs) && strings.Count(a, opening) == strings.Count(b, opening) {
		for i, s := range ours {
			if s.of(a) == theirs[i].of(b) {
				continue
			}
			if last := len(spans) - 1; join && last >= 0 && s.start-spans[last].end == 1 && a[s.start-1] != '\n' {
				spans[last].end = s.end
			} else {
				spans = append(spans, s)
			}
		}
	}
	if len(spans) > 0 {
		return spans
	}
	s := span{0, len(a)}
	for s.start < min(len(a), len(b)) && a[s.start] == b[s.start] {
		s.start++
	}
	for end := len(b); s.end > s.start && end > s.start && a[s.end-1] == b[end-1]; end-- {
		s.end--
	}
	// A random word may be base64 by chance. The span then needs both of its brackets.
	s = widen(a, s)
	inner, _, _ := strings.Cut(a[s.end:], closing)
	start, end := max(0, strings.LastIndex(a[:s.start], opening)), min(len(a), s.end+len(inner)+len(closing))
	for _, s := range []span{s, {start, s.end}, {s.start, end}} {
		if balanced(s.of(a)) {
			return []span{s}
		}
	}
	return []span{{0, len(a)}}
}

// merged returns holes in the order of the text, with those that overlap joined.
func merged(holes []*hole) (joined []*hole) {
	for _, h := range slices.SortedStableFunc(slices.Values(holes), func(a, b *hole) int { return cmp.Compare(a.start, b.start) }) {
		if len(joined) == 0 || !joined[len(joined)-1].overlaps(h.span) {
			joined = append(joined, new(*h))
			continue
		}
		last := joined[len(joined)-1]
		if last.span != h.span {
			last.plain = nil
		}
		last.end, last.calls = max(last.end, h.end), union(last.calls, h.calls)
	}
	return joined
}

func spansOf(holes []*hole) (spans []span) {
	for _, h := range holes {
		spans = append(spans, h.span)
	}
	return spans
}
