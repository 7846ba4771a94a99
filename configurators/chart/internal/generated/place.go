package generated

import (
	"bytes"
	"slices"
	"strings"
)

// masked stands for a hole in the name of an object, and in the surroundings of another hole.
const masked = "\x00"

// place is where a draw lands, in terms that outlast a revision.
type place struct {
	fieldID
	context
}

// context has the words around a hole, with the nearest first. It is empty if the hole fills its field.
type context struct {
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Scope has the words of the section headers and the parent keys.
	Scope string `json:"scope,omitempty"`
	// Near has the words of neighboring lines in the same block.
	Near string `json:"near,omitempty"`
}

// place derives the places of each call from its holes. Those in Secrets come first.
func (p *pass) place() {
	names := p.maskedNames()
	for _, f := range p.secretsFirst() {
		f.holes = merged(f.holes)
		contexts := contextsOf(f.text, spansOf(f.holes))
		for i, h := range f.holes {
			at := place{f.fieldID, contexts[i]}
			if name, ok := names[f.index]; ok {
				at.Object.Name = name
			}
			for _, c := range h.calls {
				if !h.checksum() && len(c.places) < maxPlaces {
					c.places = union(c.places, []place{at})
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

var unstructured = strings.NewReplacer(opening, "", closing, "", itemEnd, "")

// contextsOf returns the context of each of the ordered spans.
func contextsOf(text string, spans []span) (contexts []context) {
	const window = 4096
	text, offsets := mask(text, spans)
	for _, offset := range offsets {
		above := strings.Split(unstructured.Replace(text[max(0, offset-window):offset]), "\n")
		below := strings.SplitN(unstructured.Replace(text[offset+1:min(len(text), offset+window)]), "\n", 4)
		slices.Reverse(above)
		after := below[0][:strings.IndexAny(below[0]+masked, "}"+masked)]
		before := words(withoutClosedBlocks(above[0]))
		slices.Reverse(before)
		scope, near := surroundings(above, first(below, 3)[1:])
		join := func(all []string) string { return strings.Join(first(all, 8), " ") }
		contexts = append(contexts, context{join(before), join(words(after)), join(scope), join(near)})
	}
	return contexts
}

// withoutClosedBlocks removes the JSON objects that end within a line, and their keys.
func withoutClosedBlocks(line string) string {
	var kept []byte
	var starts []int
	for _, b := range []byte(line) {
		if b == '{' {
			starts = append(starts, len(kept))
		} else if last := len(starts) - 1; b == '}' && last >= 0 {
			kept, starts = kept[:bytes.LastIndexAny(kept[:starts[last]], ",[{}")+1], starts[:last]
		}
		kept = append(kept, b)
	}
	return string(kept)
}

// surroundings reads the lines from a hole's own line upwards, and those below it, as YAML, INI or the like.
func surroundings(above, below []string) (scope, near []string) {
	indent := func(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }
	starts := func(line, prefix string) bool { return strings.HasPrefix(line[indent(line):], prefix) }
	own := indent(above[0])
	endsBlock := func(line string) bool {
		return strings.TrimSpace(line) == "" || indent(line) < own || starts(line, "[") || starts(line, "- ") || strings.Contains(line, masked)
	}
	depth, inBlock := own, !starts(above[0], "- ")
	for i, line := range above[1:] {
		if inBlock = inBlock && i < 2 && !endsBlock(line); inBlock {
			near = append(near, words(line)...)
		}
		if starts(line, "[") {
			scope = append(scope, words(line)...)
			break
		} else if indent(line) < depth && strings.TrimSpace(line) != "" && !starts(line, "#") {
			scope, depth = append(scope, words(line)...), indent(line)
		}
	}
	for _, line := range below {
		if endsBlock(line) {
			break
		}
		near = append(near, words(line)...)
	}
	return scope, near
}

// weights tells how much each word of a context says about the hole.
type weights map[string]float64

func (c context) weights() weights {
	all := weights{}
	add := func(prefix, text string, weight float64) {
		for i, word := range strings.Fields(text) {
			// Powers of two keep the sums exact, whatever the order of the map.
			share := max(1, weight/float64(int(1)<<((i+1)/2)))
			if strings.Trim(word, digits) == "" {
				share /= 8 // A number is usually a setting.
			}
			all[prefix+word] = max(all[prefix+word], share)
		}
	}
	add("", c.Before, 8)
	add("", c.Scope, 8)
	add(">", c.After, 2)
	add("~", c.Near, 1)
	return all
}

// similarity is between 0 for no common word and 1 for equal weights. An added word lowers it less than a replaced one.
func (w weights) similarity(other weights) float64 {
	var common, ours, theirs float64
	for word, weight := range w {
		common, ours = common+min(weight, other[word]), ours+weight
	}
	for _, weight := range other {
		theirs += weight
	}
	if common == 0 {
		return points(ours+theirs == 0, 1)
	}
	return 0.75*common/min(ours, theirs) + 0.25*common/max(ours, theirs)
}

// name returns the words that say which secret a place holds, such as "admin" and "password".
func (p place) name() []string {
	path := strings.TrimSuffix(p.Path, "#0/value")
	return union(nil, words(path[strings.LastIndexByte(path, '/')+1:]+" "+p.Before+" "+p.Scope+" "+p.After))
}

func (p place) whole() bool { return p.context == context{} }
