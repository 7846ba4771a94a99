package release

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"

	"configurator.dev/chart/internal/environment"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
)

// passwordGuard stands in for a chart's demand that the values of an upgrade have all passwords. Helm would otherwise generate
// them again. Here the demand applies only if that really happens.
type passwordGuard struct{ complaints string }

func (g *passwordGuard) around(pass environment.Pass) environment.Pass {
	return func(funcs template.FuncMap) (manifest.Manifest, error) {
		g.complaints = ""
		all := template.FuncMap{render.MissingPasswords: func(complaints []string) []string {
			g.complaints += strings.Join(complaints, "")
			return nil
		}}
		maps.Copy(all, funcs)
		return pass(all)
	}
}

// check also counts a new key, because a volume may know the password of a Secret that the chart used before.
func (g *passwordGuard) check(objects []manifest.Object, before index, drawn []string) error {
	if g.complaints == "" {
		return nil
	}
	for _, object := range withoutHooks(objects) {
		data, earlier := secretData(object), secretData(before[object.ID])
		for _, key := range slices.Sorted(maps.Keys(data)) {
			if slices.ContainsFunc(drawn, func(secret string) bool {
				return !strings.HasPrefix(secret, "-----BEGIN") && strings.Contains(data[key], secret) && !strings.Contains(earlier[key], secret)
			}) {
				return fmt.Errorf("%s: the upgrade would generate a new value for the key %s of the %s, which the chart refuses; put the passwords into the values: %s",
					object.Source, key, object.ID, strings.Join(strings.Fields(g.complaints), " "))
			}
		}
	}
	return nil
}

// secretData returns the decoded data of a Secret, and nothing for another object.
func secretData(object manifest.Object) map[string]string {
	if object.ID.Kind != "Secret" {
		return nil
	}
	data := map[string]string{}
	encoded, _ := storedForm(object)["data"].(map[string]any)
	for key, value := range encoded {
		plain, _ := base64.StdEncoding.DecodeString(fmt.Sprint(value))
		data[key] = string(plain)
	}
	return data
}
