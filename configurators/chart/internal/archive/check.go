package archive

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/template/parse"

	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

// Refuses a chart that Helm would not install with any values. It skips subcharts, because values can disable them.
func check(chart *v2.Chart) error {
	if version := chart.Metadata.APIVersion; version != v2.APIVersionV1 && version != v2.APIVersionV2 {
		return fmt.Errorf("Chart.yaml: apiVersion %q is unsupported; use v2 or v1", version)
	}
	if chart.Metadata.Type == "library" {
		return fmt.Errorf("Chart.yaml: %s is a library chart, which installs nothing; use a chart that depends on it", chart.Name())
	}
	var missing []string
	for _, wanted := range chart.Metadata.Dependencies {
		if !slices.ContainsFunc(chart.Dependencies(), func(subchart *v2.Chart) bool { return subchart.Name() == wanted.Name }) {
			missing = append(missing, wanted.Name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("charts/ lacks these dependencies: %s; run `helm dependency build`", strings.Join(missing, ", "))
	}
	for _, file := range chart.Templates {
		tree := parse.New(chart.Name() + "/" + file.Name)
		// Helm does not export its functions, so only a render finds an unknown one.
		tree.Mode = parse.SkipFuncCheck
		if _, err := tree.Parse(string(file.Data), "", "", map[string]*parse.Tree{}); err != nil {
			return errors.New(strings.TrimPrefix(err.Error(), "template: "))
		}
	}
	return nil
}
