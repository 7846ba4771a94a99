// Package manifest has the objects that a chart renders.
package manifest

import "strings"

// ID identifies an object in every version of its kind.
type ID struct {
	Group string `json:"group,omitempty"`
	Kind  string `json:"kind"`
	// Namespace is empty for a cluster-scoped object.
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
}

// String returns a name such as "Deployment.apps shop/web".
func (id ID) String() string {
	return strings.TrimSuffix(id.Kind+"."+id.Group, ".") + " " + strings.TrimPrefix(id.Namespace+"/"+id.Name, "/")
}

// Object is a rendered or a live object.
type Object struct {
	ID ID `json:"id"`
	// Source is the path of the template. It is empty for a live object.
	Source string `json:"source,omitempty"`
	// Content has json.Number for each number, so that large integers stay exact.
	Content map[string]any `json:"content"`
}

// At returns the value below these keys, or nil.
func (o Object) At(keys ...string) any {
	var value any = o.Content
	for _, key := range keys {
		fields, _ := value.(map[string]any)
		value = fields[key]
	}
	return value
}

// Text returns the string below these keys, or an empty string.
func (o Object) Text(keys ...string) string {
	text, _ := o.At(keys...).(string)
	return text
}

// Annotation returns the value of an annotation, or an empty string.
func (o Object) Annotation(name string) string {
	return o.Text("metadata", "annotations", name)
}

// IsHook reports whether the object has Helm's annotation for hooks.
func (o Object) IsHook() bool { return o.Annotation("helm.sh/hook") != "" }

// Manifest is the result of a render.
type Manifest struct {
	// Objects has the ordinary objects in Helm's order of installation, and then the hooks.
	Objects []Object `json:"objects"`
	// Notes is the text of NOTES.txt. It may contain secrets.
	Notes string `json:"notes,omitempty"`
}
