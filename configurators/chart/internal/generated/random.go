package generated

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"text/template"
)

const (
	digits       = "0123456789"
	letters      = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	alphanumeric = letters + digits
	printable    = alphanumeric + " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
	// maxLength bounds the characters or bytes of a draw.
	maxLength = 64 << 10
)

var errLength = fmt.Errorf("the length must be between 0 and %d", maxLength)

func (p *pass) randomFuncs() template.FuncMap {
	from := func(alphabet string) func(int) (string, error) {
		return func(length int) (string, error) { return p.randomText(alphabet, length) }
	}
	return template.FuncMap{
		"randAlphaNum": from(alphanumeric),
		"randAlpha":    from(letters),
		"randNumeric":  from(digits),
		"randAscii":    from(printable),
		"randBytes":    p.randomBytes,
		"randInt":      p.randomInt,
		"shuffle":      p.shuffle,
		"uuidv4": func() (string, error) {
			return p.text(kindText, "uuid", digits+"abcdef", false, func(c *call) { c.Value = sprigFuncs["uuidv4"].(func() string)() })
		},
	}
}

// text draws a string. Unless strict is set, a field keeps its secret when the arguments change.
func (p *pass) text(of kind, args, alphabet string, strict bool, generate func(*call)) (string, error) {
	c, err := p.draw(of, args, nil,
		func(d draw) bool { return !strict || d.Args == args },
		func(c *call) error { c.value = value{}; generate(c); return nil })
	if err != nil {
		return "", err
	}
	c.alphabet = alphabet
	c.other = strings.Map(func(r rune) rune {
		if i := strings.IndexRune(alphabet, r); i >= 0 {
			return rune(alphabet[(i+1)%len(alphabet)])
		}
		return r
	}, c.Value)
	return c.Value, nil
}

func (p *pass) randomText(alphabet string, length int) (string, error) {
	if length <= 0 {
		return "", nil
	} else if length > maxLength {
		return "", errLength
	}
	// Templates escape punctuation, which hides a value from the search. A draft has none.
	safe := alphabet[:min(len(alphabet), len(alphanumeric))]
	return p.text(kindText, digest(alphabet, length), safe, false, func(c *call) {
		if p.needs(c.Site) {
			c.Value = randomString(alphabet, length)
		} else {
			c.Value, c.Draft = randomString(safe, length), safe != alphabet
		}
	})
}

func (p *pass) randomBytes(length int) (string, error) {
	if length == 0 {
		return "", nil
	} else if length < 0 || length > maxLength {
		return "", errLength
	}
	return p.text(kindBytes, digest(length), alphanumeric+"+/", false, func(c *call) {
		data := make([]byte, length)
		rand.Read(data)
		c.Value = base64.StdEncoding.EncodeToString(data)
	})
}

func (p *pass) randomInt(low, high int) (int, error) {
	if high <= low || high-low <= 0 {
		return 0, errors.New("the maximum must be greater than the minimum")
	}
	c, err := p.draw(kindNumber, digest(low, high), nil,
		func(d draw) bool { n, err := strconv.Atoi(d.Value); return err == nil && low <= n && n < high },
		func(c *call) error { c.value = value{Value: strconv.Itoa(low + below(high-low))}; return nil })
	if err != nil {
		return 0, err
	}
	n, err := strconv.Atoi(c.Value)
	c.alphabet, c.other = digits, strconv.Itoa(low+(n-low+1)%(high-low))
	return n, err
}

func (p *pass) shuffle(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	// A shuffle of other draws is the secret that a field keeps, whatever becomes of its ingredients.
	calls := p.frame().calls
	random := slices.ContainsFunc(calls[max(0, len(calls)-8):], func(c *call) bool {
		return strings.Contains(strings.ToLower(text), strings.ToLower(c.Value))
	})
	args := "shuffle"
	if !random {
		args = digest(args, text)
	}
	return p.text(kindText, args, alphanumeric, !random, func(c *call) {
		runes := []rune(text)
		for i := range runes {
			j := below(i + 1)
			runes[i], runes[j] = runes[j], runes[i]
		}
		c.Value, c.Draft = string(runes), random && slices.ContainsFunc(calls, func(c *call) bool { return c.Draft && c.Site.Kind == kindText })
	})
}

// fits reports whether the call could have drawn a text. No other live text may reach a template,
// where it could change the structure of the YAML.
func (c *call) fits(text string) bool {
	if c.Site.Kind == kindNumber {
		return text != "" && strings.Trim(text, digits) == ""
	}
	if c.alphabet == "" || len(text) != len(c.Value) {
		return false
	}
	for i := range len(text) {
		if text[i] != c.Value[i] && strings.IndexByte(c.alphabet, text[i]) < 0 {
			return false
		}
	}
	return true
}

func randomString(alphabet string, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = alphabet[below(len(alphabet))]
	}
	return string(text)
}

func below(limit int) int {
	n, _ := rand.Int(rand.Reader, big.NewInt(int64(limit))) // The reader never fails.
	return int(n.Int64())
}
