package values

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

const maxSources = 64

// source is an item of spec.valuesFrom.
type source struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Key  string `json:"key"`
	// ValuesKey is the name that Flux has for Key.
	ValuesKey  string `json:"valuesKey"`
	TargetPath string `json:"targetPath"`
	Optional   bool   `json:"optional"`
}

// readSources reads all sources in one round. The host tracks these reads, so a change of a source starts a run.
func readSources(cluster *configurator.Cluster, namespace string, list configurator.JSON) ([]Values, error) {
	var sources []source
	decoder := json.NewDecoder(strings.NewReader(string(cmp.Or(list, "null"))))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&sources); err != nil {
		return nil, fmt.Errorf("spec.valuesFrom must be a list of {kind, name, key or valuesKey, targetPath, optional}: %w", err)
	}
	if len(sources) > maxSources {
		return nil, fmt.Errorf("spec.valuesFrom has %d items; use at most %d", len(sources), maxSources)
	}
	reads := make([]configurator.Operation, len(sources))
	for i, source := range sources {
		resource, isKnown := map[string]kubernetes.Resource{"Secret": kubernetes.Secret, "ConfigMap": kubernetes.ConfigMap}[source.Kind]
		if !isKnown || source.Name == "" || strings.ContainsAny(source.Name, "/%") {
			return nil, fmt.Errorf("spec.valuesFrom[%d] needs the kind Secret or ConfigMap, and a name in the namespace %s", i, namespace)
		}
		if source.Key != "" && source.ValuesKey != "" && source.Key != source.ValuesKey {
			return nil, fmt.Errorf("spec.valuesFrom[%d] has both key and valuesKey; remove one", i)
		}
		reads[i] = resource.Get(namespace, source.Name, kubernetes.Follow(".data", ".binaryData"))
	}
	results, err := cluster.ReadAll(reads...)
	if err != nil {
		return nil, err
	}
	layers := make([]Values, len(sources))
	for i, source := range sources {
		object, err := results[i].Found()
		if err != nil {
			return nil, err
		}
		if layers[i], err = source.valuesIn(object); err != nil {
			return nil, fmt.Errorf("spec.valuesFrom[%d], the %s %s/%s: %w", i, source.Kind, namespace, source.Name, err)
		}
	}
	return layers, nil
}

// valuesIn returns the values in an object, which is empty if it does not exist.
func (s source) valuesIn(object configurator.JSON) (values Values, err error) {
	key := cmp.Or(s.Key, s.ValuesKey, "values.yaml")
	field, isEncoded := object.At("data", key), s.Kind == "Secret"
	if field.JSON() == "" {
		field, isEncoded = object.At("binaryData", key), true
	}
	switch {
	case field.JSON() == "" && s.Optional:
		return values, nil
	case object == "":
		return values, errors.New("it does not exist; create it, or set `optional`")
	case field.JSON() == "":
		return values, fmt.Errorf("it lacks the key %q; add the key, or set `key` or `optional`", key)
	}
	text := field.Text()
	if isEncoded {
		decoded, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return values, fmt.Errorf("the key %q is not in base64", key)
		}
		text = string(decoded)
	}
	if s.TargetPath == "" {
		values.Merged, err = parse(text, fmt.Sprintf("the key %q has no `targetPath`, and", key))
	} else {
		values.Merged, err = nest(s.TargetPath, text)
		if !utf8.ValidString(text) {
			values.Binary = []any{[]byte(text)}
		}
	}
	if s.Kind == "Secret" {
		values.Secrets = leaves(values.Merged)
	}
	return values, err
}

// nest puts a text at a path such as `podAnnotations.example\.org/team`. Unlike `--set`, it never interprets the text.
func nest(path, text string) (nested map[string]any, err error) {
	const escapedDot = "\x00"
	var value any = text
	for _, key := range slices.Backward(strings.Split(strings.ReplaceAll(path, `\.`, escapedDot), ".")) {
		if key == "" || strings.ContainsAny(key, "[]") || strings.Contains(path, escapedDot) {
			return nil, fmt.Errorf("the targetPath %q is invalid; use keys with dots between them, and no index", path)
		}
		nested = map[string]any{strings.ReplaceAll(key, escapedDot, "."): value}
		value = nested
	}
	return nested, nil
}
