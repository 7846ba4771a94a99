// Package values merges the values of a release, as Helm merges the files of `--values`.
package values

import (
	"encoding/json"
	"errors"
	"regexp"
	"strconv"
	"strings"

	configurator "configurator.dev/sdk"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
)

// Values overrides the defaults of a chart.
type Values struct {
	// Merged keeps each null, which removes a default of the chart. Its numbers are float64, as in Helm.
	Merged map[string]any
	// Secrets has the texts and numbers that may have come from a Secret.
	Secrets []string
	// Binary has the bytes of each value that is no text. JSON would confuse two of them.
	Binary []any
}

// Read merges the parameter `values`, the sources of spec.valuesFrom and the rest of the spec, in this order.
func Read(cluster *configurator.Cluster, namespace string, parameter, spec configurator.JSON) (Values, error) {
	values, err := defaults(parameter)
	if err != nil {
		return Values{}, err
	}
	var own map[string]any
	if spec != "" && json.Unmarshal([]byte(spec), &own) != nil {
		return Values{}, errors.New("the spec must be a map of values")
	}
	delete(own, "valuesFrom")
	layers, err := readSources(cluster, namespace, spec.At("valuesFrom").JSON())
	for _, layer := range append(layers, Values{Merged: own}) {
		values = Values{loader.MergeMaps(values.Merged, layer.Merged), append(values.Secrets, layer.Secrets...), append(values.Binary, layer.Binary...)}
	}
	return values, err
}

// defaults reads a map, or the text that spec.parametersFrom supplies.
func defaults(parameter configurator.JSON) (values Values, err error) {
	if parameter == "" || json.Unmarshal([]byte(parameter), &values.Merged) == nil {
		return values, nil
	}
	var text string
	if json.Unmarshal([]byte(parameter), &text) != nil {
		return values, errors.New("the parameter `values` must be a map, or YAML text")
	}
	parsed, err := parse(text, "the parameter `values`")
	return Values{Merged: parsed, Secrets: leaves(parsed)}, err
}

// parse reads a file of values. Its error has only the line, because the parser quotes its input.
func parse(text, subject string) (map[string]any, error) {
	parsed, err := loader.LoadValues(strings.NewReader(text))
	if err == nil {
		return parsed, nil
	}
	message := subject + " is not a YAML map"
	if line := regexp.MustCompile(`yaml: (line \d+):`).FindStringSubmatch(err.Error()); line != nil {
		message += "; correct " + line[1]
	}
	return nil, errors.New(message)
}

func leaves(value any) (texts []string) {
	switch value := value.(type) {
	case map[string]any:
		for _, field := range value {
			texts = append(texts, leaves(field)...)
		}
	case []any:
		for _, item := range value {
			texts = append(texts, leaves(item)...)
		}
	case string:
		return []string{value}
	case float64:
		return []string{strconv.FormatFloat(value, 'f', -1, 64), strconv.FormatFloat(value, 'g', -1, 64)}
	}
	return texts
}
