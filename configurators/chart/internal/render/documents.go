package render

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"

	"configurator.dev/chart/internal/manifest"
	"sigs.k8s.io/yaml"
)

// documents splits and trims a template's output as Helm does for its manifest. Helm's own functions
// run a slow regular expression, and parse each document only for its head.
func documents(text string) []string {
	parts := strings.Split("\n"+strings.TrimLeftFunc(text, unicode.IsSpace), "\n---")
	var found []string
	for i, part := range parts {
		if i < len(parts)-1 {
			part = strings.TrimRight(part, " \t\r\n\f")
		}
		if part = strings.TrimLeftFunc(part, unicode.IsSpace); part != "" {
			found = append(found, part+"\n")
		}
	}
	return found
}

// parse returns the objects of a document. Their IDs lack the namespace.
func parse(source, document string) ([]manifest.Object, error) {
	text, err := yaml.YAMLToJSON([]byte(document))
	if err != nil {
		return nil, yamlError(source, err)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return nil, yamlError(source, err)
	}
	return flatten(source, value)
}

func flatten(source string, value any) ([]manifest.Object, error) {
	if value == nil {
		return nil, nil
	}
	content, _ := value.(map[string]any)
	object := manifest.Object{Source: source, Content: content}
	apiVersion, kind := object.Text("apiVersion"), object.Text("kind")
	if apiVersion == "" || kind == "" {
		return nil, fmt.Errorf("%s: a document lacks apiVersion or kind; each must be a Kubernetes object", source)
	}
	items, isList := content["items"].([]any)
	field, hasItems := content["items"]
	if !strings.HasSuffix(kind, "List") || !hasItems {
		object.ID = manifest.ID{Group: groupOf(apiVersion), Kind: kind, Name: object.Text("metadata", "name")}
		return []manifest.Object{object}, nil
	}
	if !isList && field != nil {
		return nil, fmt.Errorf("%s: the items of a %s must be a list", source, kind)
	}
	var objects []manifest.Object
	for _, item := range items {
		if fields, ok := item.(map[string]any); ok && fields["kind"] == nil && fields["apiVersion"] == nil {
			fields["apiVersion"], fields["kind"] = apiVersion, strings.TrimSuffix(kind, "List")
		}
		inner, err := flatten(source, item)
		if err != nil {
			return nil, err
		}
		objects = append(objects, inner...)
	}
	for _, item := range objects {
		inheritHook(item, object)
	}
	return objects, nil
}

// inheritHook makes an item a hook exactly if its list is one. Helm reads these annotations only from the document.
func inheritHook(item, list manifest.Object) {
	metadata, _ := item.At("metadata").(map[string]any)
	annotations, _ := metadata["annotations"].(map[string]any)
	delete(annotations, hookAnnotation)
	inherited, _ := list.At("metadata", "annotations").(map[string]any)
	for name, value := range inherited {
		if metadata != nil && strings.HasPrefix(name, hookAnnotation) {
			if annotations == nil {
				annotations = map[string]any{}
				metadata["annotations"] = annotations
			}
			annotations[name] = value
		}
	}
}

// Parse returns the objects in the manifest of a Helm release. Their IDs lack the namespace.
func Parse(text string) (all []manifest.Object, err error) {
	for _, document := range documents(text) {
		objects, err := parse("the manifest", document)
		if err != nil {
			return nil, err
		}
		all = append(all, objects...)
	}
	return all, nil
}
