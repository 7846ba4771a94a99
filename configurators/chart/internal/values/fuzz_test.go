package values

import (
	"strings"
	"testing"
)

// The keys that lead to the text spell the path again, and the text is unchanged.
func FuzzTargetPath(f *testing.F) {
	f.Add(`podAnnotations.example\.org/team`, "a,b={c}")
	f.Add("a[0]..b", "null")
	f.Fuzz(func(t *testing.T, path, text string) {
		nested, err := nest(path, text)
		if err != nil {
			return
		}
		var keys []string
		var value any
		for len(nested) == 1 {
			for key, inner := range nested {
				keys, value = append(keys, strings.ReplaceAll(key, ".", `\.`)), inner
			}
			nested, _ = value.(map[string]any)
		}
		if got := strings.Join(keys, "."); got != path || value != text {
			t.Errorf("got %q at %q", value, got)
		}
	})
}
