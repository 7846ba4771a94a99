package inspect

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"configurator.dev/chart/internal/manifest"
	"helm.sh/helm/v4/pkg/chart/common"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
)

// maxAssumed limits the renders for a chart that fails whatever its lookups find.
const maxAssumed = 4

// assumeVersion moves the sample to the nearest version of Kubernetes that the chart accepts.
func (s *survey) assumeVersion(constraint string) {
	own, err := common.ParseKubeVersion(s.sample.KubeVersion)
	if err != nil || constraint == "" || chartutil.IsCompatibleRange(constraint, own.String()) {
		return
	}
	minor, _ := strconv.Atoi(own.Minor)
	for distance := range 100 {
		for _, next := range [][2]int{{minor + distance, 0}, {minor + distance, 99}, {minor - distance, 0}, {minor - distance, 99}} {
			if version := fmt.Sprintf("v1.%d.%d", next[0], next[1]); chartutil.IsCompatibleRange(constraint, version) {
				s.sample.KubeVersion = version
				s.warnings = append(s.warnings, fmt.Sprintf("the chart needs Kubernetes %s, so the rules are those for %s; "+
					"the scenario and `dev` fail on the embedded API, which is %s", constraint, version, own.String()))
				return
			}
		}
	}
}

// tryAssuming tries the sample. After each failure, it assumes that the last lookup finds an object.
func (s *survey) tryAssuming(chart *v2.Chart) ([]manifest.Object, error) {
	installed, err := s.try(s.sample.Values)
	var names []string
	for err != nil && len(s.assumed) < maxAssumed {
		missed := slices.DeleteFunc(slices.Clone(s.lookups), func(l lookup) bool { return s.assumed[l] != nil })
		if len(missed) == 0 {
			break
		}
		last := missed[len(missed)-1]
		s.assumed[last], names = last.standIn(chart, s.sample.Values), append(names, s.sample.inSample(last.String()))
		installed, err = s.try(s.sample.Values)
	}
	switch list := strings.Join(names, ", "); {
	case list == "":
	case err != nil:
		err = fmt.Errorf("%w (without a cluster, lookups find only placeholders for %s)", err, list)
	default:
		s.warnings = append(s.warnings, "the chart renders only if its lookups find "+list+"; create that in the cluster, and in the scenario")
	}
	return installed, err
}

func (l lookup) String() string {
	if l.name == "" {
		return "any " + l.kind
	}
	return "the " + l.kind + " " + path.Join(l.namespace, l.name)
}

// standIn returns an answer with one object. Its data has each key that the values or a template with a lookup may name.
func (l lookup) standIn(chart *v2.Chart, values node) node {
	settings, _ := json.Marshal([]any{chart.Values, values}) // Both are decoded JSON.
	texts := slices.DeleteFunc(templateDocuments(chart), func(text string) bool { return !strings.Contains(text, "lookup ") })
	data := node{}
	for _, key := range regexp.MustCompile(`"[\w.-]+"|\.\w+`).FindAllString(strings.Join(texts, "\n")+string(settings), -1) {
		// This is a plain word both before and after b64dec.
		data[strings.Trim(strings.TrimPrefix(key, "."), `"`)] = "YWJj"
	}
	metadata := node{"name": cmp.Or(l.name, "any"), "namespace": l.namespace, "uid": "uid", "labels": node{}, "annotations": node{}}
	object := node{"apiVersion": l.apiVersion, "kind": l.kind, "metadata": metadata, "data": data, "spec": node{}, "status": node{}}
	if l.name == "" {
		return node{"items": []any{object}}
	}
	return object
}
