package release

import (
	"encoding/base64"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/set"
	"configurator.dev/sdk/quantities"
)

// changedValues returns the paths at which two trees of values differ.
func changedValues(path string, ours, theirs any) (paths []string) {
	a, isMap := ours.(map[string]any)
	b, isAlsoMap := theirs.(map[string]any)
	if !isMap || !isAlsoMap {
		if reflect.DeepEqual(ours, theirs) {
			return nil
		}
		return []string{path}
	}
	for _, key := range keysOf(a, b) {
		paths = append(paths, changedValues(strings.TrimPrefix(path+"."+key, "."), a[key], b[key])...)
	}
	return paths
}

// changedFields returns the fields that applying the objects would change. `applied` has Helm's manifest, or is nil.
func changedFields(objects []manifest.Object, applied, owned index) (fields []string) {
	for _, object := range withoutHooks(objects) {
		live, exists := owned[object.ID]
		_, wasApplied := applied[object.ID]
		if exists {
			for _, path := range changedPaths("", storedForm(set.Tidied(object)), storedForm(applied[object.ID]), live.Content) {
				fields = append(fields, object.ID.String()+" "+path)
			}
		} else if !wasApplied && object.ID.Kind != "Job" && object.ID.Kind != "Namespace" {
			fields = append(fields, object.ID.String())
		}
	}
	return fields
}

// editedFields returns the live edits whose repair would roll Pods or change a Secret.
func editedFields(objects []manifest.Object, owned index) (fields []string) {
	for _, object := range withoutHooks(objects) {
		var paths []string
		if live, exists := owned[object.ID]; exists && object.ID.Group == "apps" {
			paths = changedPaths(".spec.template", set.Tidied(object).At("spec", "template"), nil, live.At("spec", "template"))
		} else if exists && object.ID.Kind == "Secret" {
			paths = changedPaths(".data", storedForm(object)["data"], nil, live.At("data"))
		}
		for _, path := range paths {
			fields = append(fields, object.ID.String()+" "+path)
		}
	}
	return fields
}

// storedForm returns an object in the form in which a server returns it, without the parts that restart nothing.
func storedForm(object manifest.Object) map[string]any {
	content := maps.Clone(object.Content)
	for _, key := range []string{"apiVersion", "metadata", "status"} {
		delete(content, key)
	}
	if plain, exists := content["stringData"].(map[string]any); exists && object.ID.Kind == "Secret" {
		data := map[string]any{}
		encoded, _ := content["data"].(map[string]any)
		maps.Copy(data, encoded)
		for key := range plain {
			data[key] = base64.StdEncoding.EncodeToString([]byte(object.Text("stringData", key)))
		}
		content["data"], content["stringData"] = data, nil
	}
	return content
}

// changedPaths counts a value that differs both from the applied and from the live one. So the server's defaults are no change.
func changedPaths(path string, ours, applied, live any) (paths []string) {
	if reflect.DeepEqual(ours, applied) {
		return nil
	}
	switch ours := ours.(type) {
	case map[string]any:
		applied, _ := applied.(map[string]any)
		live, _ := live.(map[string]any)
		for _, key := range keysOf(ours, applied) {
			paths = append(paths, changedPaths(path+"."+key, ours[key], applied[key], live[key])...)
		}
	case []any:
		applied, _ := applied.([]any)
		live, _ := live.([]any)
		for i := range max(len(ours), len(applied)) {
			paths = append(paths, changedPaths(fmt.Sprintf("%s[%d]", path, i), itemAt(ours, i), itemAt(applied, i), itemAt(live, i))...)
		}
	default:
		if isDefaulted := applied == nil && ours == ""; !isDefaulted && !isStoredAs(path, ours, live) {
			return []string{path}
		}
	}
	return paths
}

// isStoredAs allows for a server that omits empty values, and rewrites quantities.
func isStoredAs(path string, ours, live any) bool {
	text, stored := fmt.Sprint(ours), fmt.Sprint(live)
	if text == stored || live == nil && slices.Contains([]string{"", "0", "false"}, text) {
		return true
	}
	a, errOurs := quantities.MilliValue(text)
	b, errLive := quantities.MilliValue(stored)
	return errOurs == nil && errLive == nil && a == b && (strings.Contains(path, ".resources.") || strings.HasSuffix(path, ".sizeLimit"))
}

func itemAt(items []any, i int) any {
	if i < len(items) {
		return items[i]
	}
	return nil
}

func keysOf(a, b map[string]any) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// listed joins the first few items.
func listed(items []string) string { return listedUpTo(6, items) }

func listedUpTo(limit int, items []string) string {
	if len(items) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
	}
	return strings.Join(items, ", ")
}
