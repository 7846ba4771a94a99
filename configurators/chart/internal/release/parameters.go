package release

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"slices"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
	"sigs.k8s.io/yaml"
)

// parameters has spec.parameters of the Configurator.
type parameters struct {
	values     configurator.JSON
	namespaces []string
	rules      []set.Rule
	skipHooks  []string
}

func parseParameters(document configurator.JSON) (p parameters, err error) {
	lists := map[string]any{"namespaces": &p.namespaces, "rules": &p.rules, "skipHooks": &p.skipHooks}
	for name, value := range document.At().Members() {
		if name == "values" {
			p.values = value.JSON()
		} else if lists[name] == nil {
			return p, fmt.Errorf("the Configurator has the unknown parameter %q; a chart takes values, namespaces, rules and skipHooks", name)
		} else if err := parseList(value, lists[name]); err != nil {
			return p, fmt.Errorf("the Configurator's parameter %s is not a valid list: %w", name, err)
		}
	}
	for _, pattern := range p.namespaces {
		if _, err := path.Match(pattern, ""); err != nil {
			return p, fmt.Errorf("the Configurator's parameter namespaces has the invalid pattern %q; use a name, with * for any characters", pattern)
		}
	}
	return p, nil
}

// parseList also takes YAML text, because spec.parametersFrom supplies only strings.
func parseList(value configurator.Value, into any) (err error) {
	text := []byte(value.JSON())
	if bytes.HasPrefix(text, []byte(`"`)) {
		if text, err = yaml.YAMLToJSON([]byte(value.Text())); err != nil {
			return err
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// allows reports whether a release in the namespace `own` may have this object. Only capabilities limit cluster-scoped objects.
func (p parameters) allows(own string, id manifest.ID) bool {
	return id.Namespace == "" || id.Namespace == own || slices.ContainsFunc(p.namespaces, func(pattern string) bool {
		matches, _ := path.Match(pattern, id.Namespace)
		return matches
	})
}

func (p parameters) confine(own string, objects ...manifest.Object) error {
	for _, object := range objects {
		if !p.allows(own, object.ID) {
			return fmt.Errorf("%s: the %s is outside the namespace of the release; change the values, or add %q to the Configurator's parameter namespaces",
				object.Source, object.ID, object.ID.Namespace)
		}
	}
	return nil
}
