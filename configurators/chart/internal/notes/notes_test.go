package notes

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"configurator.dev/chart/internal/manifest"
)

const password = "x7Kq2LmZ9pRt4VwB"

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func TestSecretsAreHiddenAndTheRestStays(t *testing.T) {
	var r Redactor
	r.Add(password, "")
	r.AddValues(map[string]any{"pin": 12.0, "on": true, "list": []any{`a "b"&c`}})
	r.AddObjects(manifest.Object{ID: manifest.ID{Kind: "Secret", Name: "my-redis"}, Content: map[string]any{
		"data":       map[string]any{"redis-user": encode("redis"), "short": encode("abc"), "twice": encode(encode("opensesame"))},
		"stringData": map[string]any{"conf": "host: example\npassword: hunter\nurl: db://u:swordfish@db\n"},
	}})
	// The parts between ‹ and › are hidden.
	for _, text := range []string{
		"pg://u:‹" + password + "›@db",
		"‹" + strings.ToUpper(password) + "› ‹" + password[:5] + "› ‹" + password[3:13] + "›",
		"Basic ‹" + encode("user:"+password) + "› ‹" + encode(encode(password)) + "›",
		fmt.Sprintf("‹%x› ‹%x›", password, sha256.Sum256([]byte(password))),
		"mysql -p‹abc› ‹YWJj› abcdef",
		"user ‹redis› is in the key redis-user of my-redis",
		"redis/templates/a.yaml:12:3: the pin ‹12› is true on port 8123",
		`"‹a \"b\"&c›" ‹a+%22b%22%26c›`,
		"example password: see ‹hunter›, ‹swordfish› and ‹opensesame›",
		"cannot unmarshal !!str `‹openses...›`",
		"‹-----BEGIN EC PRIVATE KEY-----\n  AAAA\n-----END EC PRIVATE KEY-----› done",
	} {
		want := ""
		for part := range strings.SplitSeq(text, "‹") {
			if _, rest, ok := strings.Cut(part, "›"); ok {
				part = hidden + rest
			}
			want += part
		}
		if got := r.Message(strings.NewReplacer("‹", "", "›", "").Replace(text)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLongTextIsCutAfterItsRedaction(t *testing.T) {
	var r Redactor
	r.Add(password)
	for padding := range 16 {
		text := "\x1bstart" + strings.Repeat(" ", padding) + strings.Repeat("é"+password, 500) + " cause"
		notes, message := r.Notes(strings.Repeat(text, 10)), r.Message(text)
		if both := notes + message; strings.ContainsAny(both, "xB\x1b") || !utf8.ValidString(both) ||
			len(notes) > maxNotesBytes || len(message) > maxMessageBytes || !strings.HasSuffix(message, "cause") {
			t.Fatalf("got %q and %q", notes, message)
		}
	}
}
