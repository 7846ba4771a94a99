package render

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

const maxViolations = 5

// checkSchemas enforces values.schema.json of a chart and its subcharts. The chart's values are below the keys `at`.
func checkSchemas(chart *v2.Chart, values map[string]any, at []string) error {
	if chart.Schema != nil {
		if err := checkSchema(chart.Schema, values, at); err != nil {
			return fmt.Errorf("%s/values.schema.json: %w", chart.ChartFullPath(), err)
		}
	}
	for _, sub := range chart.Dependencies() {
		if table, ok := values[sub.Name()].(map[string]any); ok {
			if err := checkSchemas(sub, table, append(slices.Clip(at), sub.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}

// CompileSchema reads a values.schema.json.
func CompileSchema(text []byte) (*jsonschema.Schema, error) {
	const url = "file:///values.schema.json"
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("invalid JSON: %w", err)
	}
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(jsonschema.SchemeURLLoader{"urn": acceptAll{}})
	if err := compiler.AddResource(url, document); err != nil {
		return nil, err
	}
	schema, err := compiler.Compile(url)
	if remote, ok := errors.AsType[*jsonschema.LoadURLError](err); ok {
		return nil, fmt.Errorf("the $ref to %s is unsupported, because a chart reaches no network or disk; copy its target into the schema", remote.URL)
	}
	return schema, err
}

func checkSchema(text []byte, values map[string]any, at []string) error {
	schema, err := CompileSchema(text)
	if err != nil {
		return err
	}
	err = schema.Validate(values)
	invalid, ok := errors.AsType[*jsonschema.ValidationError](err)
	if !ok {
		return err
	}
	found := violations(invalid, at)
	slices.Sort(found)
	if found = slices.Compact(found); len(found) > maxViolations {
		found = append(found[:maxViolations], fmt.Sprintf("and %d more", len(found)-maxViolations))
	}
	return errors.New(strings.Join(found, "; "))
}

// violations describes the innermost causes. It quotes no string of the values, which may be a secret.
func violations(invalid *jsonschema.ValidationError, at []string) (found []string) {
	for _, cause := range invalid.Causes {
		found = append(found, violations(cause, at)...)
	}
	if found != nil {
		return found
	}
	if unknown, ok := invalid.ErrorKind.(*kind.AdditionalProperties); ok {
		slices.Sort(unknown.Properties)
	}
	text := invalid.ErrorKind.LocalizedString(message.NewPrinter(language.English))
	switch rule := invalid.ErrorKind.(type) {
	case *kind.Pattern:
		text = "must match " + rule.Want
	case *kind.Format:
		text = "must have the format " + rule.Want
	}
	return []string{strings.Join(slices.Concat([]string{".Values"}, at, invalid.InstanceLocation), ".") + ": " + text}
}

// acceptAll resolves a URN as Helm does.
type acceptAll struct{}

func (acceptAll) Load(string) (any, error) { return true, nil }
