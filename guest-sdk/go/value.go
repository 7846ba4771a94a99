package configurator

import (
	"iter"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Value is a position in the text of a document. [JSON.At] returns it. It is parsed only on access.
//
// The host always sends valid JSON. On invalid JSON, the results of these methods are unspecified, but they never panic.
type Value struct {
	// The text of the document, from the start of the value.
	text string
}

// Kind is the JSON type of a value.
type Kind uint8

// The JSON types.
const (
	// KindNothing is the kind of an absent value.
	KindNothing Kind = iota
	KindNull
	KindBool
	KindNumber
	KindText
	KindList
	KindObject
)

// Kind returns the JSON type of the value.
func (v Value) Kind() Kind {
	if v.text == "" {
		return KindNothing
	}
	switch v.text[0] {
	case '{':
		return KindObject
	case '[':
		return KindList
	case '"':
		return KindText
	case 't', 'f':
		return KindBool
	case 'n':
		return KindNull
	default:
		return KindNumber
	}
}

// At returns the value at this path of names, starting from the outermost object. The value is absent if a name is missing. If an object
// has duplicate names, the last one wins, as in Read.
func (v Value) At(path ...string) Value {
	at := 0
	for _, name := range path {
		if at = memberOf(v.text, at, name); at < 0 {
			return Value{}
		}
	}
	return Value{v.text[at:]}
}

// JSON returns the value's text as it appears in the document. It is empty for an absent value.
func (v Value) JSON() JSON { return JSON(v.text[:skipValue(v.text, 0)]) }

// Read parses the JSON into a Go value, like [JSON.Read].
func (v Value) Read(into any) error { return v.JSON().Read(into) }

// Text returns the value as a string, or an empty string for any other type.
func (v Value) Text() string {
	if v.Kind() != KindText {
		return ""
	}
	end := skipText(v.text, 0)
	return unquoted(v.text[1:max(1, end-1)])
}

// Int returns the value as a signed 64-bit integer, or zero if it has another type or does not fit. Use [Value.Uint] for integers above
// 2^63-1.
func (v Value) Int() int64 {
	number, err := strconv.ParseInt(v.number(), 10, 64)
	if err != nil {
		return 0
	}
	return number
}

// Uint returns the value as an unsigned 64-bit integer, or zero if it has another type, is negative or does not fit.
func (v Value) Uint() uint64 {
	number, err := strconv.ParseUint(v.number(), 10, 64)
	if err != nil {
		return 0
	}
	return number
}

// Float returns the value as a number, or zero for any other type.
func (v Value) Float() float64 {
	number, err := strconv.ParseFloat(v.number(), 64)
	if err != nil {
		return 0
	}
	return number
}

func (v Value) number() string {
	if v.Kind() != KindNumber {
		return ""
	}
	return v.text[:skipValue(v.text, 0)]
}

// Bool reports whether the value is true.
func (v Value) Bool() bool { return strings.HasPrefix(v.text, "true") }

// Items returns the items of an array, or no items for any other type.
func (v Value) Items() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		text := v.text
		at := begin(text, 0, '[')
		for at < len(text) && text[at] != ']' && yield(Value{text[at:]}) {
			at = skipComma(text, skipValue(text, at))
		}
	}
}

// Members returns the names and values of an object in document order, or no members for any other type.
func (v Value) Members() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		at := begin(v.text, 0, '{')
		for {
			name, value := member(v.text, at)
			if value < 0 || !yield(unquoted(name), Value{v.text[value:]}) {
				return
			}
			at = skipComma(v.text, skipValue(v.text, value))
		}
	}
}

// Returns the offset of the first item or member of the array or object that starts here with this character. Returns the end of the text
// if none starts here.
func begin(text string, at int, char byte) int {
	if at == len(text) || text[at] != char {
		return len(text)
	}
	return skipSpace(text, at+1)
}

// Returns the raw name of the member that starts here, without quotes, and the offset of its value. Without a member, the offset is -1.
func member(text string, at int) (string, int) {
	if at == len(text) || text[at] != '"' {
		return "", -1
	}
	end := skipText(text, at)
	colon := skipSpace(text, end)
	if colon == len(text) || text[colon] != ':' {
		return "", -1
	}
	return text[at+1 : end-1], skipSpace(text, colon+1)
}

// Returns the offset of this member's value in the object that starts here, or -1 if it is missing. The last duplicate wins.
func memberOf(text string, at int, wanted string) int {
	found := -1
	for at = begin(text, at, '{'); ; {
		name, value := member(text, at)
		if value < 0 {
			return found
		}
		if isText(name, wanted) {
			found = value
		}
		at = skipComma(text, skipValue(text, value))
	}
}

func skipSpace(text string, at int) int {
	for at < len(text) && isSpace(text[at]) {
		at++
	}
	return at
}

func isSpace(char byte) bool {
	return char <= ' ' && (char == ' ' || char == '\n' || char == '\t' || char == '\r')
}

// Advances from the end of an item to the next item, or to the end of the array or object.
func skipComma(text string, at int) int {
	at = skipSpace(text, at)
	if at < len(text) && text[at] == ',' {
		return skipSpace(text, at+1)
	}
	return at
}

// Advances from the opening quote of a string past its closing quote.
func skipText(text string, at int) int {
	for at++; at < len(text); at++ {
		switch text[at] {
		case '"':
			return at + 1
		case '\\':
			at++
		}
	}
	return len(text)
}

// The characters that start or end a token.
var delimiters = [256]bool{'"': true, '{': true, '[': true, '}': true, ']': true}

// Advances past a value. It advances at least one byte, except at the end of the text.
func skipValue(text string, at int) int {
	if at < len(text) && !delimiters[text[at]] {
		for at++; at < len(text) && !endsScalar(text[at]); at++ {
		}
		return at
	}
	for depth := 0; at < len(text); {
		char := text[at]
		if !delimiters[char] {
			at++
			continue
		}
		switch char {
		case '"':
			at = skipText(text, at)
		case '{', '[':
			depth++
			at++
		default:
			depth--
			at++
		}
		if depth <= 0 {
			return at
		}
	}
	return at
}

// Reports whether this character ends a number or a literal.
func endsScalar(char byte) bool {
	switch char {
	case ',', '}', ']', ' ', '\n', '\t', '\r', ':':
		return true
	}
	return false
}

// Reports whether the raw string decodes to this string. A raw string is never shorter than its decoded form.
func isText(quoted, text string) bool {
	if len(quoted) <= len(text) {
		return quoted == text && strings.IndexByte(quoted, '\\') < 0
	}
	return strings.IndexByte(quoted, '\\') >= 0 && unquoted(quoted) == text
}

// Decodes the raw string between the quotes.
func unquoted(quoted string) string {
	escape := strings.IndexByte(quoted, '\\')
	if escape < 0 {
		return quoted
	}
	text := make([]byte, 0, len(quoted))
	for escape >= 0 {
		text = append(text, quoted[:escape]...)
		quoted = quoted[escape+1:]
		if quoted == "" {
			break
		}
		char := quoted[0]
		quoted = quoted[1:]
		switch char {
		case 'b':
			text = append(text, '\b')
		case 'f':
			text = append(text, '\f')
		case 'n':
			text = append(text, '\n')
		case 'r':
			text = append(text, '\r')
		case 't':
			text = append(text, '\t')
		case 'u':
			var point rune
			point, quoted = codePoint(quoted)
			text = utf8.AppendRune(text, point)
		default:
			text = append(text, char)
		}
		escape = strings.IndexByte(quoted, '\\')
	}
	return string(append(text, quoted...))
}

// Returns the code point of the digits after \u, and the remaining text. It combines a surrogate pair with the escape that follows.
func codePoint(quoted string) (rune, string) {
	first, rest := codeUnit(quoted)
	if !utf16.IsSurrogate(first) {
		return first, rest
	}
	if digits, follows := strings.CutPrefix(rest, `\u`); follows {
		second, after := codeUnit(digits)
		if point := utf16.DecodeRune(first, second); point != utf8.RuneError {
			return point, after
		}
	}
	return utf8.RuneError, rest
}

func codeUnit(digits string) (rune, string) {
	if len(digits) < 4 {
		return utf8.RuneError, ""
	}
	unit, err := strconv.ParseUint(digits[:4], 16, 16)
	if err != nil {
		return utf8.RuneError, digits[4:]
	}
	return rune(unit), digits[4:]
}
