package environment

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
)

// items has the JSON of objects by their itemKey. An empty text stands for an absent object.
type items map[string]string

func itemKey(namespace, name string) string { return namespace + "/" + name }

func itemsOf(q query, documents []configurator.JSON) items {
	found := items{}
	for _, document := range documents {
		object := decode(string(document))
		metadata, ok := object.At("metadata").(map[string]any)
		if !ok {
			continue
		}
		delete(metadata, "managedFields")
		// The items of a list may lack these.
		object.Content["apiVersion"], object.Content["kind"] = q.APIVersion, q.Kind
		found[itemKey(object.Text("metadata", "namespace"), object.Text("metadata", "name"))] = string(encode(object))
	}
	return found
}

// objects returns fresh copies, in the order of a server's list.
func (i items) objects() (objects []manifest.Object) {
	for _, key := range slices.Sorted(maps.Keys(i)) {
		if i[key] != "" {
			objects = append(objects, decode(i[key]))
		}
	}
	return objects
}

// digest leaves out the fields that change while an object stays the same.
func (i items) digest() string {
	hash := sha256.New()
	for _, object := range i.objects() {
		remove(object.At("metadata"), "resourceVersion")
		conditions, _ := object.At("status", "conditions").([]any)
		for _, condition := range conditions {
			remove(condition, "lastHeartbeatTime", "lastProbeTime", "lastUpdateTime")
		}
		if object.Text("kind") == "Lease" {
			remove(object.At("spec"), "renewTime")
		}
		hash.Write(encode(object))
	}
	return hex.EncodeToString(hash.Sum(nil))
}

// result returns what Helm's lookup returns.
func (i items) result(q query) map[string]any {
	list := []any{}
	for _, object := range i.objects() {
		if q.Name != "" {
			return object.Content
		}
		list = append(list, object.Content)
	}
	if q.Name != "" {
		return map[string]any{}
	}
	return map[string]any{"apiVersion": q.APIVersion, "kind": q.Kind + "List", "metadata": map[string]any{}, "items": list}
}

func remove(table any, keys ...string) {
	fields, _ := table.(map[string]any)
	for _, key := range keys {
		delete(fields, key)
	}
}

// decode reads JSON from the host or from encode, which is valid. As in Kubernetes' client, a number is an int64 or else a float64.
func decode(text string) (object manifest.Object) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&object.Content)
	convertNumbers(object.Content)
	return object
}

func encode(object manifest.Object) []byte {
	text, _ := json.Marshal(object.Content)
	return text
}

func convertNumbers(value any) any {
	switch value := value.(type) {
	case map[string]any:
		for key, field := range value {
			value[key] = convertNumbers(field)
		}
	case []any:
		for i, item := range value {
			value[i] = convertNumbers(item)
		}
	case json.Number:
		if integer, err := value.Int64(); err == nil {
			return integer
		}
		if float, err := value.Float64(); err == nil {
			return float
		}
	}
	return value
}
