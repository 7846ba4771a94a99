package render

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
)

// The version of Helm in go.mod, and the version of Kubernetes that its `template` assumes.
const helmVersion, defaultKubeVersion = "v4.2.0", "v1.36.0"

// Capabilities describes a cluster. The zero value is a recent one with the stable built-in API versions.
type Capabilities struct {
	// KubeVersion is a version such as v1.30.2-eks-1.
	KubeVersion string
	// Minor is the server's own spelling, such as 30+. It is optional.
	Minor string
	APIs  APIs
}

// version returns .Capabilities.KubeVersion, if the chart's constraint allows it.
func (c Capabilities) version(constraint string) (common.KubeVersion, error) {
	parsed, err := common.ParseKubeVersion(cmp.Or(c.KubeVersion, defaultKubeVersion))
	if err != nil {
		return common.KubeVersion{}, fmt.Errorf("cannot read the version of Kubernetes: %w", err)
	}
	// String drops a provider's suffix, which would count as a prerelease.
	if constraint != "" && !chartutil.IsCompatibleRange(constraint, parsed.String()) && !chartutil.IsCompatibleRange(constraint, parsed.Version) {
		return common.KubeVersion{}, fmt.Errorf("Chart.yaml: kubeVersion is %s, but the cluster has %s; use another version of the chart", constraint, parsed.Version)
	}
	return common.KubeVersion{Version: parsed.Version, Major: parsed.Major, Minor: cmp.Or(c.Minor, parsed.Minor)}, nil
}

// templateCapabilities has the fields of Helm's type in their order, because charts match its printed form.
type templateCapabilities struct {
	KubeVersion common.KubeVersion
	APIVersions versionSet
	HelmVersion any
}

func newTemplateCapabilities(version common.KubeVersion, apis APIs) *templateCapabilities {
	build := common.DefaultCapabilities.HelmVersion
	build.Version = helmVersion
	return &templateCapabilities{version, slices.Sorted(maps.Keys(apis)), build}
}

// versionSet is .Capabilities.APIVersions. Templates also use it as a list, so it can hold no state.
type versionSet []string

// Has reports whether the cluster serves an API, and records the question.
func (v versionSet) Has(api string) bool {
	questions.asked[api] = true
	return slices.Contains(v, api)
}

// questions belongs to the render in progress.
var questions struct {
	sync.Mutex
	asked map[string]bool
}

func recordQuestions(into map[string]bool) (stop func()) {
	questions.Lock()
	questions.asked = into
	return questions.Unlock
}

// Asked returns the APIs that the renders so far depend on, and whether a template may also read the whole list.
func (r *Renderer) Asked() (apis []string, all bool) {
	return slices.Sorted(maps.Keys(r.asked)), listsAPIs(r.chart)
}

func listsAPIs(chart *v2.Chart) bool {
	return slices.ContainsFunc(chart.Dependencies(), listsAPIs) || slices.ContainsFunc(chart.Templates, func(file *common.File) bool {
		return bytes.Count(file.Data, []byte(".APIVersions")) > bytes.Count(file.Data, []byte(".APIVersions.Has"))
	})
}
