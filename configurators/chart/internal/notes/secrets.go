package notes

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base32"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"configurator.dev/chart/internal/manifest"
)

// maxPasswordBytes is the length above which a secret counts as a file.
const maxPasswordBytes = 512

// credentialPattern finds the passwords within a file or a URL.
var credentialPattern = regexp.MustCompile(`(?i)(?:pass|pw|secret|token|key|auth|credential)\w*["']?[ \t]*[:=][ \t]*(?:"([^"]+)"|'([^']+)'|([^\s"',;&]+))|://[^\s:/@]*:(\S+)@|^[\w.@-]+:([^\s/]\S*)$|^\w*pass\w* +(\S+)$`)

// Redactor hides the secrets that it was given. The zero value is ready for use.
type Redactor struct {
	// given has the secrets as they were added, and secrets also their parts and encodings.
	given, secrets map[string]bool
	// fragments has each piece of the length long of a random word, in lower case.
	fragments map[string]bool
	// ends has the shorter starts and ends of random words.
	ends map[string]bool
	// names has the names of objects, which are public.
	names map[string]bool
}

// Add adds secrets.
func (r *Redactor) Add(secrets ...string) {
	for _, secret := range secrets {
		if strings.TrimSpace(secret) == "" || r.given[secret] {
			continue
		}
		insert(&r.given, secret)
		if decoded, err := base64.StdEncoding.DecodeString(secret); err == nil && isText(string(decoded)) {
			r.Add(string(decoded))
		}
		insert(&r.secrets, base64.StdEncoding.EncodeToString([]byte(secret)))
		secret = strings.TrimSpace(secret)
		r.addPassword(secret)
		for line := range strings.Lines(secret) {
			if line = strings.TrimSpace(line); len(line) >= long {
				insert(&r.secrets, line)
			}
			if !strings.ContainsAny(line, ":= ") {
				continue
			}
			for _, groups := range credentialPattern.FindAllStringSubmatch(line, -1) {
				if value := strings.Join(groups[1:], ""); wordPattern.MatchString(value) && value != "true" && value != "false" {
					r.addPassword(value)
				}
			}
			for _, word := range wordPattern.FindAllString(line, -1) {
				if len(word) >= long && strings.ContainsAny(word, "0123456789") {
					insert(&r.secrets, word)
				}
			}
		}
	}
}

// addPassword adds a secret with the forms in which a template may print it.
func (r *Redactor) addPassword(secret string) {
	quoted := strconv.Quote(secret)
	escaped, _ := json.Marshal(secret) // A string always has a JSON form.
	insert(&r.secrets, secret, quoted[1:len(quoted)-1], string(escaped[1:len(escaped)-1]))
	if len(secret) > maxPasswordBytes {
		return
	}
	data := []byte(secret)
	insert(&r.secrets, url.QueryEscape(secret), url.PathEscape(secret), strings.ReplaceAll(url.QueryEscape(secret), "+", "%20"), strings.ReplaceAll(secret, "'", "''"),
		base64.StdEncoding.EncodeToString(data), base32.StdEncoding.EncodeToString(data), fmt.Sprintf("%x", data))
	for _, sum := range []any{sha1.Sum(data), sha256.Sum256(data), sha512.Sum512(data)} {
		insert(&r.fragments, fmt.Sprintf("%x", sum)[:long])
	}
	if strings.Contains(secret, "\n") {
		return
	}
	// YAML's errors show the first seven characters of a value.
	if len(secret) > long {
		insert(&r.secrets, secret[:7]+"...")
	}
	for _, word := range wordPattern.FindAllString(secret, -1) {
		if len(word) < long || ordinary(word) && (word != secret || len(word) < 2*long) {
			continue
		}
		for i := 0; i+long <= len(word); i++ {
			insert(&r.fragments, fold(word[i:i+long]))
		}
		for length := 4; length < long; length++ {
			insert(&r.ends, word[:length], word[len(word)-length:])
		}
	}
}

// AddValues adds each string and number in values that came from a Secret.
func (r *Redactor) AddValues(values any) {
	switch values := values.(type) {
	case map[string]any:
		for _, value := range values {
			r.AddValues(value)
		}
	case []any:
		for _, value := range values {
			r.AddValues(value)
		}
	case float64:
		r.Add(fmt.Sprint(values), strconv.FormatFloat(values, 'f', -1, 64))
	case nil, bool:
	default:
		r.Add(fmt.Sprint(values))
	}
}

// AddObjects adds the data of the Secrets among the objects. The names of all objects stay readable.
func (r *Redactor) AddObjects(objects ...manifest.Object) {
	for _, object := range objects {
		insert(&r.names, object.ID.Name)
		if object.ID.Group != "" || object.ID.Kind != "Secret" {
			continue
		}
		for _, name := range []string{"data", "stringData"} {
			entries, _ := object.At(name).(map[string]any)
			for key, value := range entries {
				insert(&r.names, key)
				r.AddValues(value)
				if decoded, err := base64.StdEncoding.DecodeString(object.Text("data", key)); err == nil {
					r.Add(string(decoded))
				}
			}
		}
	}
}

// ordinary reports whether a text could be a word of a sentence.
func ordinary(text string) bool {
	return !strings.ContainsFunc(fold(text[:1])+text[1:], func(r rune) bool { return !unicode.IsLower(r) })
}

func isText(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) })
}

func insert(set *map[string]bool, items ...string) {
	if *set == nil {
		*set = map[string]bool{}
	}
	for _, item := range items {
		if item != "" {
			(*set)[item] = true
		}
	}
}
