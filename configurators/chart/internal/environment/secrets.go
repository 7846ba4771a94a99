package environment

import (
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// Secrets returns the values of the Secrets that lookups have found so far, both decoded and in base64.
func (e *Environment) Secrets() []string {
	var secrets []string
	for q, read := range e.lookups.answers {
		if q.api() != "v1/Secret" {
			continue
		}
		for _, object := range read.items.objects() {
			data, _ := object.At("data").(map[string]any)
			for key := range data {
				encoded := object.Text("data", key)
				if plain, _ := base64.StdEncoding.DecodeString(encoded); len(plain) > 0 {
					secrets = append(secrets, encoded, string(plain))
				}
			}
		}
	}
	slices.Sort(secrets)
	return slices.Compact(secrets)
}

// OwnSecrets returns the release's Secrets that the chart looks up, as the revision first saw them. An absent one has no content.
func (s State) OwnSecrets() map[manifest.ID]manifest.Object {
	secrets := map[manifest.ID]manifest.Object{}
	for _, stored := range s.Lookups {
		for key, text := range stored.Own {
			if namespace, name, _ := strings.Cut(key, "/"); stored.Query.api() == "v1/Secret" {
				id := manifest.ID{Kind: "Secret", Namespace: namespace, Name: name}
				secrets[id] = manifest.Object{ID: id, Content: decode(text).Content}
			}
		}
	}
	return secrets
}

// Thawed returns a state in which the next render of the revision sees these Secrets of the release as they are now.
func (s State) Thawed(ids []manifest.ID) State {
	s.Lookups = slices.Clone(s.Lookups)
	for i, stored := range s.Lookups {
		s.Lookups[i].Own = maps.Clone(stored.Own)
		for _, id := range ids {
			if stored.Query.selects(id) {
				delete(s.Lookups[i].Own, itemKey(id.Namespace, id.Name))
			}
		}
	}
	return s
}
