package generated

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const maxPatternBytes = 4096

// align returns the text that a live field has in place of each hole, as far as it can be found.
// The rest of the field may differ too.
func align(f *field, live string) map[*hole]string {
	own, spans := f.text, spansOf(f.holes)
	for spans[0].start > 0 && spans[len(spans)-1].end < len(own) {
		ours, wrapped := unwrap(own)
		theirs, alsoWrapped := unwrap(live)
		if !wrapped || !alsoWrapped {
			break
		}
		own, live = ours, theirs
		for i, s := range spans {
			spans[i] = span{s.start - len(opening), s.end - len(opening)}
		}
	}
	found := map[*hole]string{}
	if spans[0] == (span{0, len(own)}) {
		if live != "" {
			found[f.holes[0]] = live
		}
		return found
	}
	var taken []span
	for _, c := range candidates(own, spans, live) {
		if h := f.holes[c.hole]; found[h] == "" && !slices.ContainsFunc(taken, c.overlaps) {
			found[h], taken = c.of(live), append(taken, c.span)
		}
	}
	return found
}

// candidate is a part of a live text that may correspond to a hole.
type candidate struct {
	span
	hole  int
	score float64
}

// candidates returns the candidates of all holes, with the best first.
func candidates(own string, holes []span, live string) (all []candidate) {
	settings, _ := mask(own, holes)
	around := func(text string, s span) weights { return contextsOf(text, []span{s})[0].weights() }
	theirs := map[span]weights{}
	for i, hole := range holes {
		ours := around(own, hole)
		// A line that differs only in its holes has no other reading.
		var exact []span
		for rank, pattern := range patterns(own, holes, i) {
			if len(pattern) > maxPatternBytes {
				continue
			}
			compiled, err := regexp.Compile(pattern)
			if err != nil {
				continue // The hole is too long for this pattern.
			}
			for _, match := range compiled.FindAllStringSubmatchIndex(live, maxCalls) {
				s := span{match[2], match[3]}
				if rank == 0 {
					exact = append(exact, span{match[0], match[1]})
				} else if slices.ContainsFunc(exact, s.overlaps) {
					continue
				}
				// A line that our render has too is a fixed setting with a similar name.
				if !balanced(s.of(live)) || strings.Contains("\n"+settings+"\n", "\n"+lineAt(live, s.start).of(live)+"\n") {
					continue
				}
				if theirs[s] == nil {
					theirs[s] = around(live, s)
				}
				if score := ours.similarity(theirs[s]); rank < loosest || score > 0 && !strings.Contains(settings, s.of(live)) {
					all = append(all, candidate{s, i, score - 0.05*float64(rank)})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	return all
}

// loosest is the highest index among the patterns.
const loosest = 4

// patterns returns regular expressions that capture the counterpart of one span, with the strictest first.
func patterns(text string, spans []span, index int) (all []string) {
	target := spans[index]
	line := span{lineAt(text, target.start).start, lineAt(text, target.end).end}
	sized := func(s span) string { return fmt.Sprintf(".{%d}", utf8.RuneCountInString(s.of(text))) }
	for _, wildcard := range []func(span) string{sized, func(span) string { return ".+?" }} {
		pattern, done := "(?m)^", line.start
		for _, s := range spans {
			if s == target {
				pattern, done = pattern+regexp.QuoteMeta(text[done:s.start])+"("+wildcard(s)+")", s.end
			} else if s.start >= done && s.end <= line.end {
				pattern, done = pattern+regexp.QuoteMeta(text[done:s.start])+wildcard(s), s.end
			}
		}
		all = append(all, pattern+regexp.QuoteMeta(text[done:line.end])+"$")
	}
	// If the line has changed, the previous word and the delimiters remain, or at least the delimiters and the length.
	before, end := text[line.start:target.start], "$"
	if next, size := utf8.DecodeRuneInString(text[target.end:line.end]); size > 0 {
		end = "(?:$|" + regexp.QuoteMeta(string(next)) + ")"
	}
	word := fmt.Sprintf(`([0-9A-Za-z]{%d})\b`, target.end-target.start)
	if previous := wordSpans(before); len(previous) > 0 {
		last := previous[len(previous)-1]
		key := `(?m)\b` + regexp.QuoteMeta(before[last.start:])
		all = append(all, key+word, key+"(.+?)"+end)
		if target.end-target.start >= minTraceable && last.end < len(before) {
			all = append(all, "(?m)"+regexp.QuoteMeta(before[last.end:])+word+end)
		}
	}
	return all
}
