// Package notes removes secrets from a chart's notes and from error messages.
package notes

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const (
	hidden          = "[redacted]"
	cut             = " […] "
	maxNotesBytes   = 4096
	maxMessageBytes = 1024
	// maxInputBytes bounds the text that can reach the result. The search covers twice as much.
	maxInputBytes = 32 << 10
	// long is the length from which a secret does not occur in other words by chance.
	long = 8
)

var (
	encodedPattern  = regexp.MustCompile(`[A-Za-z0-9+/]{4,}={0,2}`)
	wordPattern     = regexp.MustCompile(`[A-Za-z0-9]+`)
	keyPattern      = regexp.MustCompile(`-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]*(-----END [A-Z ]*-----)?`)
	locationPattern = regexp.MustCompile(`[\w./-]*templates/[\w./-]+(:\d+){0,2}`)
)

// Notes returns the start of NOTES.txt without secrets, in at most 4 KiB.
func (r *Redactor) Notes(text string) string {
	if text = r.redact(text); len(text) > maxNotesBytes {
		return strings.TrimSpace(strings.ToValidUTF8(text[:maxNotesBytes-len(cut)], "") + cut)
	}
	return text
}

// Message returns an error message without secrets, in at most 1 KiB. A longer one loses its middle,
// because it starts with the file and ends with the cause.
func (r *Redactor) Message(text string) string {
	if text = r.redact(text); len(text) > maxMessageBytes {
		half := (maxMessageBytes - len(cut)) / 2
		return strings.ToValidUTF8(text[:half]+cut+text[len(text)-half:], "")
	}
	return text
}

func (r *Redactor) redact(text string) string {
	text = text[:min(len(text), 2*maxInputBytes)]
	secret := r.find(text)
	var out strings.Builder
	for i := range min(len(text), maxInputBytes) {
		if !secret[i] {
			out.WriteByte(text[i])
		} else if i == 0 || !secret[i-1] {
			out.WriteString(hidden)
		}
	}
	// Control characters could change what a terminal shows.
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return '\ufffd'
		}
		return r
	}, strings.ReplaceAll(out.String(), "\r\n", "\n")))
}

// find reports for each byte whether it belongs to a secret.
func (r *Redactor) find(text string) []bool {
	secret := make([]bool, len(text))
	folded := fold(text)
	// A user name in a Secret often equals the name of the chart, and so is a part of many public names.
	public := locationPattern.FindAllStringIndex(text, -1)
	for name := range r.names {
		public = append(public, occurrences(text, name)...)
	}
	hide := func(start, end int) {
		if !slices.ContainsFunc(public, func(p []int) bool { return p[0] <= start && end <= p[1] && end-start < p[1]-p[0] }) {
			for i := start; i < end; i++ {
				secret[i] = true
			}
		}
	}
	for value := range r.secrets {
		found := occurrences(text, value)
		if len(value) >= 4 && !ordinary(value) {
			found = occurrences(folded, fold(value))
		}
		for _, at := range found {
			if len(value) >= long || len(value) >= 4 && !ordinary(value) || standsAlone(text, at[0], at[1]) {
				hide(at[0], at[1])
			}
		}
	}
	for _, at := range wordPattern.FindAllStringIndex(text, -1) {
		if r.ends[text[at[0]:at[1]]] {
			hide(at[0], at[1])
		}
		for i := at[0]; i+long <= at[1]; i++ {
			if r.fragments[folded[i:i+long]] {
				hide(i, at[1])
				break
			}
		}
	}
	for _, at := range encodedPattern.FindAllStringIndex(text, -1) {
		decoded, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(text[at[0]:at[1]], "="))
		if len(decoded) > 3 && isText(string(decoded)) && slices.Contains(r.find(string(decoded)), true) {
			hide(at[0], at[1])
		}
	}
	for _, at := range keyPattern.FindAllStringIndex(text, -1) {
		hide(at[0], at[1])
	}
	return secret
}

func occurrences(text, part string) (found [][]int) {
	for start := 0; ; start += len(part) {
		offset := strings.Index(text[start:], part)
		if offset < 0 {
			return found
		}
		start += offset
		found = append(found, []int{start, start + len(part)})
	}
}

// standsAlone reports whether a part of a text is a whole word, or the value of a flag as in "mysql -pabc".
func standsAlone(text string, start, end int) bool {
	inWord := func(i int) bool { return i >= 0 && i < len(text) && wordPattern.MatchString(text[i:i+1]) }
	attached := start >= 2 && (text[start-2] == '\\' || text[start-2] == '-' && !inWord(start-3))
	return (!inWord(start-1) || !inWord(start) || attached) && (!inWord(end) || !inWord(end-1))
}

// fold turns ASCII into lower case, and so keeps all offsets.
func fold(text string) string {
	folded := []byte(text)
	for i, b := range folded {
		if 'A' <= b && b <= 'Z' {
			folded[i] += 'a' - 'A'
		}
	}
	return string(folded)
}
