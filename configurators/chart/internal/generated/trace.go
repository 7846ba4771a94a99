package generated

import (
	"slices"
	"strings"
	"text/template"

	"github.com/Masterminds/sprig/v3"
)

// minTraceable is the length from which a random text does not occur by chance.
const minTraceable = 8

var sprigFuncs = sprig.TxtFuncMap()

// form describes a text that derives from draws, or is a digest.
type form struct {
	calls []*call
	// plain is the call whose value is the text itself, if any.
	plain *call
	// key is true for a private key.
	key bool
	// sum is the input of the digest from which the text derives, if any.
	sum string
}

// hole is a part of a field that has a form.
type hole struct {
	form
	span
	field  *field
	probed bool
	// places has the place for each of the calls. traced has those that are known without probes.
	places, traced []place
}

func (h *hole) text() string { return h.of(h.field.text) }

func (h *hole) isPEM() bool { return h.plain != nil && (h.key || h.plain.Site.Kind.certificate()) }

// checksum reports whether the hole is a digest of a document, as opposed to a hashed secret.
func (h *hole) checksum() bool {
	return !h.field.inData() && slices.ContainsFunc([]string{"\n", ": ", `":`, "map["}, func(sign string) bool {
		return strings.Contains(strings.TrimSpace(h.sum), sign)
	})
}

// forms has the texts that a pass has produced.
type forms struct {
	byText map[string]form
	// byPrefix has the texts that are long enough for a search, with the longest first.
	byPrefix map[string][]string
}

func (s *forms) add(text string, f form) {
	if s.byText == nil {
		s.byText, s.byPrefix = map[string]form{}, map[string][]string{}
	}
	if _, known := s.byText[text]; known || len(text) < minTraceable && f.sum == "" {
		return
	}
	s.byText[text] = f
	if len(text) >= minTraceable {
		texts := append(s.byPrefix[text[:minTraceable]], text)
		slices.SortFunc(texts, func(a, b string) int { return len(b) - len(a) })
		s.byPrefix[text[:minTraceable]] = texts
	}
}

func (s *forms) addCall(c *call) {
	if c.Site.Kind == kindTime {
		return
	}
	own := form{calls: append([]*call{c}, c.inputs...), plain: c, key: c.Site.Kind == kindKey}
	s.add(marker(c.Value), own)
	s.add(expand(marker(c.Value)), own)
	if c.Key != "" {
		s.add(marker(c.Key), form{calls: []*call{c}, plain: c, key: true})
	}
}

// marker returns the part of a value that survives the usual edits, such as indentation.
func marker(text string) string {
	if lines := strings.SplitN(text, "\n", 3); len(lines) == 3 && strings.HasPrefix(text, "-----BEGIN") {
		return lines[1]
	}
	return strings.TrimPrefix(text, hashVersion)
}

func (s *forms) find(text string) (holes []*hole) {
	for i := 0; i+minTraceable <= len(text); i++ {
		for _, candidate := range s.byPrefix[text[i:i+minTraceable]] {
			if strings.HasPrefix(text[i:], candidate) {
				holes = append(holes, &hole{form: s.byText[candidate], span: span{i, i + len(candidate)}})
				i += len(candidate) - 1
				break
			}
		}
	}
	return holes
}

func (s *forms) callsIn(text string) (calls []*call) {
	for _, h := range s.find(expand(text)) {
		calls = union(calls, h.calls)
	}
	return calls
}

func union[T comparable](a, b []T) []T {
	a = slices.Clip(a)
	for _, item := range b {
		if !slices.Contains(a, item) {
			a = append(a, item)
		}
	}
	return a
}

// trace finds the holes that a search can find.
func (p *pass) trace() {
	if len(p.forms.byPrefix) == 0 {
		return
	}
	for _, f := range p.fields() {
		f.holes = p.forms.find(f.text)
		if len(f.holes) == 0 {
			continue
		}
		for i, places := range placesIn(f) {
			h := f.holes[i]
			h.field, h.traced = f, places
			for _, c := range h.calls {
				c.holes = append(c.holes, h)
			}
		}
	}
}

// tracingFuncs returns the common functions that disguise a draw, with a record of their results.
// Probes find the results of all others.
func (p *pass) tracingFuncs() template.FuncMap {
	derive := func(input, output string) string {
		if f, ok := p.forms.byText[input]; ok {
			p.forms.add(output, form{calls: f.calls, sum: f.sum})
		}
		return output
	}
	funcs := template.FuncMap{}
	for _, name := range []string{"lower", "upper", "b64enc", "b32enc"} {
		original := sprigFuncs[name].(func(string) string)
		funcs[name] = func(text string) string { return derive(text, original(text)) }
	}
	trunc, substr := sprigFuncs["trunc"].(func(int, string) string), sprigFuncs["substr"].(func(int, int, string) string)
	funcs["trunc"] = func(length int, text string) string { return derive(text, trunc(length, text)) }
	funcs["substr"] = func(start, end int, text string) string { return derive(text, substr(start, end, text)) }
	for _, name := range []string{"sha1sum", "sha256sum", "sha512sum", "adler32sum"} {
		original := sprigFuncs[name].(func(string) string)
		funcs[name] = func(text string) string {
			sum, f := original(p.substitute(text)), form{sum: text}
			if len(p.calls) > 0 {
				f.calls = p.forms.callsIn(text)
			}
			p.forms.add(sum, f)
			return sum
		}
	}
	return funcs
}
