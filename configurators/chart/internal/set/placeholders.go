package set

import (
	"encoding/base64"
	"maps"
	"path"
	"slices"
	"strings"
)

// leavePlaceholders finds the keys that a Secret declares for a hook or a controller to fill in, and that drift repair would empty again.
// They are the empty keys for certificates, or all keys if all are empty. A key never counts once a revision has given it a value.
func (r *release) leavePlaceholders(p *Progress) {
	filled := map[string]bool{}
	for _, o := range slices.Concat(r.ordinary, r.hooks) {
		if !o.is("", "Secret") {
			continue
		}
		hasValue := map[string]bool{}
		for _, field := range []string{"data", "stringData"} {
			values, _ := o.At(field).(map[string]any)
			for key, value := range values {
				hasValue[key] = hasValue[key] || value != nil && value != "" || r.Progress.Filled[o.ID.String()+" "+key]
			}
		}
		isEmpty := !slices.Contains(slices.Collect(maps.Values(hasValue)), true)
		for _, key := range slices.Sorted(maps.Keys(hasValue)) {
			if hasValue[key] {
				filled[o.ID.String()+" "+key] = true
			} else if isEmpty || slices.Contains([]string{".crt", ".key", ".pem"}, path.Ext(key)) {
				o.placeholders = append(o.placeholders, ".data['"+key+"']")
			}
		}
	}
	if r.Progress.Revision != r.Revision {
		p.Filled = filled
	}
}

// isPlaceholderCA reports whether a field is a caBundle that holds no certificate, or that cert-manager replaces.
func (o *object) isPlaceholderCA(field string, value any) bool {
	text, isText := value.(string)
	if field != "caBundle" || !isText || !o.intercepts() && !o.isDefinition() {
		return false
	}
	bundle, err := base64.StdEncoding.DecodeString(text)
	return err == nil && !strings.Contains(string(bundle), "-----BEGIN") ||
		o.Annotation("cert-manager.io/inject-ca-from") != "" || o.Annotation("cert-manager.io/inject-ca-from-secret") != ""
}
