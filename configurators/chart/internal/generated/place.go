package generated

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// masked stands for a hole in the name of an object, and in the surroundings of another hole.
const masked = "\x00"

// place is where a draw lands, in terms that outlast a revision.
type place struct {
	fieldID
	// Label tells the value from others in its field. It is empty if the value fills the field.
	Label string `json:"label,omitempty"`
	// Shared is true if another hole of the field has the same label. Line then tells them apart: it is a digest of the line, or of the
	// whole text if that has the line twice.
	Shared bool   `json:"shared,omitempty"`
	Line   string `json:"line,omitempty"`
	// Word is the item, or else the bare word or key. It decides only about warnings, and about the moves that a person asks for.
	Word string `json:"word,omitempty"`
	wording
}

func (p place) whole() bool { return p.Label == "" && p.wording == wording{} }

// same reports whether a stored place is one of this render.
func (p place) same(now place) bool {
	return p.fieldID == now.fieldID && p.Label == now.Label && p.wording == wording{} &&
		(p.Line == now.Line || p.Line == "" || !p.Shared && !now.Shared)
}

// label has the text that names a hole.
type label struct {
	// word is the last word before the hole, with the punctuation that follows it.
	word string
	// headings has the keys, the less indented lines and the section that enclose the hole, with the nearest first.
	headings []string
	line     string
}

var (
	unstructured = strings.NewReplacer(opening, "", closing, "", itemEnd, "")
	lastWord     = regexp.MustCompile(`[^` + separators + `]*[\pL\pN][^\pL\pN]*$`)
	lastFlag     = regexp.MustCompile(`(?:^|\n)(-\S+` + itemEnd + `\n)$`)
	punctuation  = regexp.MustCompile(`[^\pL\pN]`)
	itemIndex    = regexp.MustCompile(`/#\d+`)
)

// separators has the characters before which a label cannot start, for a regular expression.
const separators = `\s,;&?<{\[` + opening

func wordBefore(text string) string {
	text = text[max(strings.LastIndex(text, masked)+1, len(text)-512):]
	if flag := lastFlag.FindStringSubmatch(text); flag != nil {
		return flag[1]
	}
	return lastWord.FindString(text[strings.LastIndexByte(text, '\n')+1:])
}

// labelAt reads a text as JSON, YAML, INI or the like.
func labelAt(text string, offset int) label {
	line := lineAt(text, offset)
	l := label{word: wordBefore(text[:offset]), line: strings.TrimSpace(unstructured.Replace(line.of(text)))}
	for i, closed := offset-1, 0; i >= line.start; i-- {
		switch opens := text[i] == '{' || text[i] == '['; {
		case text[i] == '}' || text[i] == ']':
			closed++
		case opens && closed > 0:
			closed--
		case opens && strings.HasSuffix(strings.TrimRight(text[line.start:i], " "), ":"):
			l.headings = append(l.headings, wordBefore(text[line.start:i]))
		}
	}
	depth := 0
	above := strings.Split(unstructured.Replace(text[:offset]), "\n")
	for i, line := range slices.Backward(above) {
		content, indent := strings.TrimSpace(line), len(line)-len(strings.TrimLeft(line, " \t"))
		switch {
		case i == len(above)-1:
			depth = indent
		case strings.HasPrefix(content, "[") && strings.HasSuffix(content, "]"):
			l.headings = append(l.headings, content)
			return l
		case indent < depth && content != "" && content[0] != '#':
			l.headings, depth = append(l.headings, content), indent
		}
	}
	return l
}

// text returns the label for a draw within these loops.
func (l label) text(items []item) string {
	isNamed := slices.ContainsFunc(items, func(i item) bool { return i.name != "" })
	// The first line of an item may have any of its settings.
	headings := slices.DeleteFunc(slices.Clone(l.headings), func(line string) bool { return isNamed && strings.HasPrefix(line, "- ") })
	text := strings.Join(strings.Fields(unstructured.Replace(strings.Join(append(headings, l.word), "/"))), "")
	names := ""
	for _, i := range items {
		if i.name != "" || !slices.ContainsFunc(i.texts, func(own string) bool { return strings.Contains(text, own) }) {
			names += strings.Join(append([]string{i.name}, i.texts...), ",") + "\n"
		}
	}
	if text = strings.TrimLeft(names, "\n") + text; text == "" {
		return ""
	}
	return digest(text)
}

// essence returns the first names of a call's items, or else a word without its punctuation.
func essence(c *call, word string) string {
	if !c.isForItem() {
		return digest(punctuation.ReplaceAllString(word, ""))
	}
	var names []any
	for _, i := range c.items {
		if name := cmp.Or(i.name, strings.Join(i.texts, ",")); name != "" {
			names = append(names, name)
		}
	}
	return digest(names...)
}

// placesIn returns the place of each of the ordered holes, for each of its calls.
func placesIn(f *field) (all [][]place) {
	text, offsets := mask(f.text, spansOf(f.holes))
	isWhole := !strings.ContainsFunc(text, func(r rune) bool { return r < 128 && isWord(byte(r)) }) && len(f.holes) == 1
	labels, lines := map[string]int{}, map[string]int{}
	for i, h := range f.holes {
		l := labelAt(text, offsets[i])
		var places []place
		for _, c := range h.calls {
			at := place{fieldID: f.fieldID, Line: digest(l.line), Word: essence(c, f.key().Name)}
			if !isWhole || itemIndex.MatchString(f.Path) {
				at.Label, at.Word = l.text(c.items), essence(c, l.word)
			}
			if c.isForItem() {
				at.Path = itemIndex.ReplaceAllString(f.Path, "/#")
			}
			places = append(places, at)
		}
		if all = append(all, places); len(places) > 0 {
			labels[places[0].Label]++
			lines[places[0].Label+places[0].Line]++
		}
	}
	for _, places := range all {
		for i, at := range slices.Backward(places) {
			if places[i].Shared = labels[places[0].Label] > 1; lines[places[0].Label+places[0].Line] > 1 {
				places[i].Line = digest(text, at.Line)
			}
		}
	}
	return all
}

// place derives the places of each call from its holes. Those in Secrets come first.
func (p *pass) place() {
	names := p.maskedNames()
	for _, f := range p.secretsFirst() {
		f.holes = merged(f.holes)
		for i, places := range placesIn(f) {
			h := f.holes[i]
			if h.checksum() || p.run.Skips != nil && p.run.Skips(p.manifest.Objects[f.index]) {
				continue
			}
			for j, c := range h.calls {
				at := places[j]
				at.Object.Name = cmp.Or(names[f.index], at.Object.Name)
				h.places = append(h.places, at)
				if len(c.places) < maxPlaces && !slices.Contains(c.places, at) {
					c.places = append(c.places, at)
					if !slices.ContainsFunc(h.calls, func(other *call) bool { return other != c && other.Site.Kind == c.Site.Kind }) {
						c.own = append(c.own, at)
					}
				}
			}
		}
	}
}

// secretsFirst returns the fields that have holes.
func (p *pass) secretsFirst() []*field {
	var secrets, others []*field
	for _, f := range p.all {
		if len(f.holes) > 0 && isSecret(f.Object) {
			secrets = append(secrets, f)
		} else if len(f.holes) > 0 {
			others = append(others, f)
		}
	}
	return append(secrets, others...)
}

// maskedNames returns the names that have holes, by the index of their object.
func (p *pass) maskedNames() map[int]string {
	names := map[int]string{}
	for _, f := range p.all {
		if f.Path == namePath && len(f.holes) > 0 {
			name, _ := mask(f.text, spansOf(merged(f.holes)))
			names[f.index] = collapse(name)
		}
	}
	return names
}

// mask replaces ordered spans, and returns their new offsets. A span in a PEM block hides the rest of the block.
func mask(text string, spans []span) (string, []int) {
	var out strings.Builder
	var offsets []int
	done := 0
	for _, s := range spans {
		before := text[done:max(done, s.start)]
		done = max(done, s.end)
		if begin := strings.LastIndex(before, "-----BEGIN"); begin >= 0 && !strings.Contains(before[begin:], "-----END") {
			if parts := strings.SplitN(text[done:], "-----", 3); len(parts) == 3 {
				before, done = before[:begin], len(text)-len(parts[2])
			}
		}
		out.WriteString(before)
		offsets = append(offsets, out.Len())
		out.WriteString(masked)
	}
	return out.String() + text[done:], offsets
}
