package configurator

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Returns an error if the host has reduced a document to its identity, because no rule grants get, and the reader expects content. The
// reader is nil if it takes the text.
func (r *RequestResult) checkWithheld(document JSON, reader any) error {
	rule := r.missingRule(document)
	if rule == "" {
		return nil
	}
	// The deletion of a key has the same response, so only a reader that names the value fails there.
	expectsContent := r.Sink == SinkSecretstore || document.At("kind").Text() == "Secret"
	target := reflect.TypeOf(reader)
	for target != nil && target.Kind() == reflect.Pointer {
		target = target.Elem()
	}
	if target != nil && target.Kind() == reflect.Struct {
		// A type for the whole object is the usual way to read its uid.
		mayWantIdentity := !expectsContent && hasField(target, "metadata")
		expectsContent = !mayWantIdentity && hasField(target, "value", "spec", "status", "data", "binarydata")
	}
	if !expectsContent {
		return nil
	}
	return Fatal(fmt.Sprintf("the content of the result `%s` is withheld: a write returns it only if spec.capabilities allows %s, verbs: [get]}",
		r.RequestName, rule))
}

func hasField(target reflect.Type, names ...string) bool {
	return slices.ContainsFunc(reflect.VisibleFields(target), func(field reflect.StructField) bool {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		return slices.Contains(names, strings.ToLower(cmp.Or(name, field.Name)))
	})
}

// Returns the start of the rule for a document that has only its identity, or else an empty string.
func (r *RequestResult) missingRule(document JSON) string {
	text := func(path ...string) string { return document.At(path...).Text() }
	switch {
	case strings.HasPrefix(r.RequestName, "read#"):
	case r.Sink == SinkSecretstore && hasOnly(document.At(), "name", "version") && text("name") != "":
		return "secretstore: {names: [" + text("name") + "]"
	case r.Sink == SinkConfigstore && hasOnly(document.At(), "key", "uid") && text("key") != "":
		return "configstore: {prefixes: [" + text("key") + "]"
	case r.Sink == SinkKubernetes && hasOnly(document.At(), "apiVersion", "kind", "metadata") &&
		hasOnly(document.At("metadata"), "name", "namespace", "uid", "resourceVersion"):
		version, kind, name := text("apiVersion"), text("kind"), text("metadata", "name")
		isStored := text("metadata", "uid") != "" && text("metadata", "resourceVersion") != ""
		if version != "" && kind != "" && name != "" && (kind == "Secret" || isStored) {
			group := version[:max(0, strings.Index(version, "/"))]
			scope := ""
			if namespace := text("metadata", "namespace"); namespace != "" {
				scope = "namespaces: [" + namespace + "], "
			}
			return fmt.Sprintf("kubernetes: {apiGroups: [%q], resources: [%s], %snames: [%s]", group, pluralOf(group, kind), scope, name)
		}
	}
	return ""
}

// Returns the plural of a built-in kind. A CRD may choose any plural.
func pluralOf(group, kind string) string {
	word := strings.ToLower(kind)
	switch {
	case strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io"):
		return "<plural of " + kind + ">"
	case word == "endpoints":
		return word
	case strings.HasSuffix(word, "s"):
		return word + "es"
	case strings.HasSuffix(word, "y") && !strings.HasSuffix(word, "ay"):
		return word[:len(word)-1] + "ies"
	}
	return word + "s"
}

func hasOnly(object Value, names ...string) bool {
	for name := range object.Members() {
		if !slices.Contains(names, name) {
			return false
		}
	}
	return true
}
