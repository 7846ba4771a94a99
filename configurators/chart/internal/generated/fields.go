package generated

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

const namePath = "/metadata/name"

// fieldID names a field. Its path selects the items of a list by name where possible.
type fieldID struct {
	Object manifest.ID `json:"object"`
	Path   string      `json:"path"`
}

// field is a string, a number or a list of strings. A Secret's stringData appears as its data.
type field struct {
	fieldID
	// index is the position of the object in the manifest.
	index int
	// isOfEvent is true in a hook other than a Secret or a ConfigMap. Such an object serves one event.
	isOfEvent bool
	// text is the expanded content.
	text  string
	set   func(string)
	holes []*hole
}

func isSecret(id manifest.ID) bool { return id.Group == "" && id.Kind == "Secret" }

func isConfig(id manifest.ID) bool { return isSecret(id) || id.Group == "" && id.Kind == "ConfigMap" }

func isOfEvent(object manifest.Object) bool { return object.IsHook() && !isConfig(object.ID) }

// guardsData reports whether another text in the field would lose a password, or the way to stored data.
func (f *field) guardsData() bool {
	stores := []string{"PersistentVolumeClaim", "PersistentVolume", "StatefulSet", "Namespace"}
	return f.inSecret() || f.Path == namePath && !f.isOfEvent && slices.Contains(stores, f.Object.Kind)
}

func (f fieldID) inData() bool {
	return isConfig(f.Object) && (strings.HasPrefix(f.Path, "/data/") || strings.HasPrefix(f.Path, "/binaryData/"))
}

func (f fieldID) inSecret() bool { return isSecret(f.Object) && f.inData() }

func (f fieldID) namesJob() bool { return f.Object.Kind == "Job" && f.Path == namePath }

func (f fieldID) inPodMetadata() bool {
	return slices.ContainsFunc([]string{"/template/metadata/", "/podTemplate/metadata/", "/podMetadata/", "/podAnnotations/", "/podLabels/"},
		func(part string) bool { return strings.Contains(f.Path, part) })
}

// document is a manifest whose fields are listed on demand.
type document struct {
	manifest manifest.Manifest
	all      []*field
	byID     map[fieldID][]*field
}

func (d *document) fields() []*field {
	if d.byID == nil {
		d.byID = map[fieldID][]*field{}
		for index, object := range d.manifest.Objects {
			walk("", object.Content, nil, func(path, text string, set func(string)) {
				if key, ok := strings.CutPrefix(path, "/stringData/"); ok && isSecret(object.ID) {
					setPlain := set
					path, text = "/data/"+key, strictBase64.EncodeToString([]byte(text))
					set = func(text string) { plain, _ := strictBase64.DecodeString(text); setPlain(string(plain)) }
				} else if isSecret(object.ID) && strings.HasPrefix(path, "/data/") {
					text = strings.ReplaceAll(text, "\n", "") // The server ignores line breaks in base64.
				}
				if !strings.Contains(text, opening) && !strings.Contains(text, closing) {
					f := &field{fieldID: fieldID{object.ID, path}, index: index, isOfEvent: isOfEvent(object), text: expand(text), set: set}
					d.all, d.byID[f.fieldID] = append(d.all, f), append(d.byID[f.fieldID], f)
				}
			})
		}
	}
	return d.all
}

func (d *document) field(id fieldID) *field {
	if d.fields(); len(d.byID[id]) == 0 {
		return nil
	}
	return d.byID[id][0]
}

func (d *document) has(id manifest.ID) bool {
	return slices.ContainsFunc(d.manifest.Objects, func(object manifest.Object) bool { return object.ID == id })
}

func (d *document) hasFields(ids []fieldID) bool {
	return !slices.ContainsFunc(ids, func(id fieldID) bool { return d.field(id) == nil })
}

// counterpart returns the field that corresponds to one of another pass, even if its object has a random name.
func (d *document) counterpart(other *field) *field {
	id := other.fieldID
	if d.field(fieldID{id.Object, namePath}) == nil && other.index < len(d.manifest.Objects) {
		id.Object.Name = d.manifest.Objects[other.index].ID.Name
	}
	// A hook may share its ID with another object.
	for _, f := range d.byID[id] {
		if f.index == other.index {
			return f
		}
	}
	return d.field(id)
}

func walk(path string, node any, set func(any), visit func(path, text string, set func(string))) {
	switch node := node.(type) {
	case string:
		visit(path, node, func(text string) { set(text) })
	case json.Number:
		visit(path, node.String(), func(text string) {
			if _, err := strconv.ParseFloat(text, 64); err == nil && json.Valid([]byte(text)) {
				set(json.Number(text))
			} else {
				set(text)
			}
		})
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(node)) {
			walk(path+"/"+key, node[key], func(value any) { node[key] = value }, visit)
		}
	case []any:
		if !slices.ContainsFunc(node, func(item any) bool { _, ok := item.(string); return !ok }) {
			walkStrings(path, node, visit)
			return
		}
		seen := map[string]int{}
		for i, item := range node {
			name := itemName(item)
			walk(path+"/"+name+"#"+strconv.Itoa(seen[name]), item, func(value any) { node[i] = value }, visit)
			seen[name]++
		}
	}
}

// walkStrings visits a list as one text, because the arguments of a command shift like the lines of a file.
func walkStrings(path string, items []any, visit func(path, text string, set func(string))) {
	var joined strings.Builder
	for _, item := range items {
		joined.WriteString(item.(string) + itemEnd + "\n")
	}
	visit(path, joined.String(), func(text string) {
		if parts := strings.Split(text, itemEnd+"\n"); len(parts) == len(items)+1 {
			for i := range items {
				items[i] = parts[i]
			}
		}
	})
}

func itemName(item any) string {
	fields, _ := item.(map[string]any)
	for _, key := range []string{"name", "username", "user", "key"} {
		if name, ok := fields[key].(string); ok {
			return name
		}
	}
	return ""
}
