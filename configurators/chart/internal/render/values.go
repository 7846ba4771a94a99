package render

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"reflect"
	"slices"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
)

// Helm logs the values that it cannot merge, and they may be secrets.
func init() { log.SetOutput(io.Discard) }

// applyValues removes the disabled subcharts from the chart, and returns .Values.
func applyValues(chart *v2.Chart, given map[string]any) (map[string]any, error) {
	file, _ := asFile(given).(map[string]any)
	err := chartutil.ProcessDependencies(chart, file)
	var values map[string]any
	if err == nil {
		values, err = util.CoalesceValues(chart, file)
	}
	if err != nil {
		return nil, fmt.Errorf("%s/values.yaml: cannot merge the values: %w", chart.Name(), err)
	}
	return values, checkSchemas(chart, values, nil)
}

// asFile copies values as Helm reads them from a file, where each number is a float64. A string keeps its bytes.
func asFile(value any) any {
	switch value := value.(type) {
	case map[string]any:
		table := make(map[string]any, len(value))
		for key, field := range value {
			table[key] = asFile(field)
		}
		return table
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = asFile(item)
		}
		return list
	case json.Number:
		number, _ := value.Float64() // One that is too large is infinite.
		return number
	case int:
		return float64(value)
	}
	return value
}

// copier makes deep copies. A table that occurs twice stays one table: Helm shares some between
// subcharts, and a template's `set` then changes both places.
type copier map[uintptr]map[string]any

func (c copier) table(original map[string]any) map[string]any {
	address := reflect.ValueOf(original).Pointer()
	table, seen := c[address]
	if !seen {
		table = maps.Clone(original)
		c[address] = table
		for key, value := range original {
			table[key] = c.value(value)
		}
	}
	return table
}

func (c copier) value(original any) any {
	switch original := original.(type) {
	case map[string]any:
		return c.table(original)
	case common.Values:
		return common.Values(c.table(original))
	case []any:
		list := slices.Clone(original)
		for i, item := range list {
			list[i] = c.value(item)
		}
		return list
	}
	return original
}
