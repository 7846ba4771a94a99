package generated

import (
	"encoding/base64"
	"strings"
	"unicode"
	"unicode/utf8"
)

// These noncharacters structure an expanded text.
const (
	opening = "\ufdd0"
	closing = "\ufdd1"
	itemEnd = "\ufdd2"
)

// span is a range of bytes.
type span struct{ start, end int }

func (s span) of(text string) string { return text[s.start:s.end] }

func (s span) overlaps(other span) bool { return s.start < other.end && other.start < s.end }

// expand decodes each piece of base64 that encodes text, at any depth, and puts it between opening and closing.
func expand(text string) string {
	var out strings.Builder
	done := 0
	for start := 0; start < len(text); {
		end := start
		for end < len(text) && (isWord(text[end]) || text[end] == '+' || text[end] == '/') {
			end++
		}
		for end < len(text) && text[end] == '=' && (end-start)%4 > 1 {
			end++
		}
		if length := end - start; length%4 == 0 && (length >= 8 || length == len(text)) {
			decoded, err := strictBase64.DecodeString(text[start:end])
			// Short numbers and hexadecimal words often decode to letters outside of ASCII.
			if err == nil && isText(string(decoded)) && (length == len(text) || length > 32 || utf8.RuneCount(decoded) == len(decoded)) {
				out.WriteString(text[done:start] + opening + expand(string(decoded)) + closing)
				done = end
			}
		}
		start = max(end, start+1)
	}
	return out.String() + text[done:]
}

var strictBase64 = base64.StdEncoding.Strict()

// collapse is the inverse of expand.
func collapse(text string) string {
	for {
		start := strings.LastIndex(text, opening)
		if start < 0 {
			return text
		}
		inner, rest, _ := strings.Cut(text[start+len(opening):], closing)
		text = text[:start] + strictBase64.EncodeToString([]byte(inner)) + rest
	}
}

// balanced reports whether a part of an expanded text can be replaced on its own.
func balanced(text string) bool {
	depth := 0
	for _, r := range text {
		switch string(r) {
		case opening:
			depth++
		case closing:
			depth--
		}
		if depth < 0 || string(r) == itemEnd {
			return false
		}
	}
	return depth == 0
}

// unwrap removes one encoding of a whole expanded text.
func unwrap(text string) (string, bool) {
	inner, opened := strings.CutPrefix(text, opening)
	inner, closed := strings.CutSuffix(inner, closing)
	return inner, opened && closed && balanced(inner)
}

func isText(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool {
		return unicode.IsControl(r) && !unicode.IsSpace(r) || r >= 0xfdd0 && r <= 0xfdef
	})
}

func isWord(b byte) bool { return '0' <= b && b <= '9' || 'a' <= b|0x20 && b|0x20 <= 'z' }

// wordSpans returns the runs of letters and digits.
func wordSpans(text string) (spans []span) {
	for i := 0; i < len(text); i++ {
		if isWord(text[i]) {
			word := widen(text, span{i, i})
			spans, i = append(spans, word), word.end
		}
	}
	return spans
}

// widen extends a span to whole words and characters.
func widen(text string, s span) span {
	for s.start > 0 && (isWord(text[s.start-1]) || s.start < len(text) && !utf8.RuneStart(text[s.start])) {
		s.start--
	}
	for s.end < len(text) && (isWord(text[s.end]) || !utf8.RuneStart(text[s.end])) {
		s.end++
	}
	return s
}

func lineAt(text string, offset int) span {
	rest, _, _ := strings.Cut(text[offset:], "\n")
	return span{strings.LastIndexByte(text[:offset], '\n') + 1, offset + len(rest)}
}
