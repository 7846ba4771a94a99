package generated

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const pemBlock = `-----BEGIN[^-]+-----[^-]+-----END[^-]+-----`

var leadingBlock = regexp.MustCompile(`^` + pemBlock)

// align returns the text that another version of a field has in place of each hole. That version differs only in its holes, or it has
// the hole's label exactly once.
func align(f *field, other string) map[*hole]string {
	own, spans := f.text, spansOf(f.holes)
	for spans[0].start > 0 && spans[len(spans)-1].end < len(own) {
		ours, wrapped := unwrap(own)
		theirs, alsoWrapped := unwrap(other)
		if !wrapped || !alsoWrapped {
			break
		}
		own, other = ours, theirs
		for i, s := range spans {
			spans[i] = span{s.start - len(opening), s.end - len(opening)}
		}
	}
	text, offsets := mask(own, spans)
	texts := []string{other}
	if spans[0] != (span{0, len(own)}) {
		texts = fill(text, spans, other)
	}
	found := map[*hole]string{}
	for i, h := range f.holes {
		if texts != nil {
			found[h] = texts[i]
		} else if !slices.ContainsFunc(h.calls, func(c *call) bool { return c.isAbsentFrom(text, other) }) {
			found[h] = findLabel(text, spans, offsets, i, other)
		}
		if blocks := blocksIn(found[h], h.key); h.isPEM() && len(blocks) == 1 {
			found[h] = blocks[0]
		} else if h.isPEM() && (len(f.holes) == 1 || wordBefore(text[:offsets[i]]) == "") && (len(h.plain.items) == 0 || strings.Trim(text, masked+"\n") == "") {
			// A bundle has no labels.
			found[h] = blockAt(h, other)
		}
	}
	return found
}

// isAbsentFrom reports whether only our text names the item for which a call draws.
func (c *call) isAbsentFrom(ours, theirs string) bool {
	return slices.ContainsFunc(c.items, func(i item) bool { return strings.Contains(ours, i.name) && !strings.Contains(theirs, i.name) })
}

// fill returns the words that turn a masked text into another one, or nil. The spans suggest their lengths.
func fill(text string, spans []span, other string) (words []string) {
	parts := strings.Split(text, masked)
	rest, ok := strings.CutPrefix(other, parts[0])
	if !ok || len(parts) != len(spans)+1 {
		return nil
	}
	for i, part := range parts[1:] {
		isFollowed := func(size int) bool {
			return size <= len(rest) && strings.HasPrefix(rest[size:], part) && (i < len(spans)-1 || rest[size:] == part)
		}
		size := len(leadingBlock.FindString(rest))
		if size == 0 {
			if size = spans[i].end - spans[i].start; !isFollowed(size) || strings.Contains(rest[:size], "\n") {
				for size = 1; size <= len(rest) && !isFollowed(size) && rest[size-1] > ' '; size++ {
				}
			}
		}
		if !isFollowed(size) || !balanced(rest[:size]) || strings.HasSuffix(rest[:size], "\n") {
			return nil
		}
		words, rest = append(words, rest[:size]), rest[size+len(part):]
	}
	return words
}

// findLabel returns the text that follows the label of one hole in another text, or nothing if that is ambiguous.
func findLabel(text string, spans []span, offsets []int, index int, other string) string {
	offset := offsets[index]
	ours, line := labelAt(text, offset), lineAt(text, offset)
	quote := func(text string) string { return strings.ReplaceAll(regexp.QuoteMeta(text), masked, ".+?") }
	headings, err := regexp.Compile("^" + quote(strings.Join(ours.headings, "\n")) + "$")
	end := "$"
	if next, size := utf8.DecodeRuneInString(text[offset+1 : line.end]); size > 0 {
		end = "(?:$|" + quote(string(next)) + ")"
	}
	sized := fmt.Sprintf(`[0-9A-Za-z]{%d}\b`, min(spans[index].end-spans[index].start, 1000))
	// The whole line comes first. Then it is enough that the label is the same.
	patterns := []string{"^" + quote(text[line.start:offset]) + "(" + pemBlock + "|" + sized + `|\S+?)` + quote(text[offset+1:line.end]) + "$"}
	if ours.word != "" {
		patterns = append(patterns, "(?:^|["+separators+"])"+quote(ours.word)+"("+pemBlock+"|"+sized+"|.+?)"+end)
	}
	for i, pattern := range patterns {
		compiled, invalid := regexp.Compile("(?m)" + pattern)
		isTwice := slices.ContainsFunc(offsets, func(at int) bool {
			theirs := labelAt(text, at)
			return at != offset && theirs.word == ours.word && slices.Equal(theirs.headings, ours.headings) && (i > 0 || theirs.line == ours.line)
		})
		if err != nil || invalid != nil || isTwice {
			continue
		}
		var found []string
		for _, match := range compiled.FindAllStringSubmatchIndex(other, -1) {
			s := span{match[2], match[3]}
			// A line that our text has too is a fixed setting.
			isFixed := strings.Contains("\n"+text+"\n", "\n"+lineAt(other, s.start).of(other)+"\n")
			if !isFixed && balanced(s.of(other)) && headings.MatchString(strings.Join(labelAt(other, s.start).headings, "\n")) {
				found = append(found, s.of(other))
			}
		}
		if len(found) == 1 {
			return found[0]
		}
	}
	return ""
}

// blockAt returns the PEM block that has the position of a hole's block.
func blockAt(h *hole, text string) string {
	index := slices.IndexFunc(blocksIn(h.field.text, h.key), func(block string) bool { return marker(block) == h.text() })
	if blocks := blocksIn(text, h.key); index >= 0 && index < len(blocks) {
		return blocks[index]
	}
	return ""
}
