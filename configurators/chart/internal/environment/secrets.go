package environment

import (
	"encoding/base64"
	"slices"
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
