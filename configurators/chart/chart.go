// Package chart is the interpreter of Helm charts. The host calls [Compile] once for each chart, and [Start] in each instance.
package chart

import (
	"encoding/base64"
	"errors"
	"math"
	"runtime/debug"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/inspect"
	"configurator.dev/chart/internal/release"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
)

// The chart of this instance. It is empty until Start, so a handler must read it only when it runs.
var current = new(archive.Chart)

func init() {
	configurator.Register(
		configurator.Handler{
			Name:        "release",
			Description: "Keeps a release of the chart, with the object's spec as its values.",
			Run: configurator.Reconciler(func(owner *release.Owner, cluster *configurator.Cluster) (*configurator.Output, error) {
				return release.Release(current, owner, cluster)
			}),
		},
		configurator.Handler{
			Name:        "uninstall",
			Description: "Removes the record of a deleted release.",
			Run:         configurator.Reconciler(release.Uninstall),
		},
		configurator.Handler{
			Name:        "template",
			Description: "Renders the chart without a cluster, like `helm template`.",
			Run:         func(input *configurator.Input) (*configurator.Output, error) { return render.Template(current, input) },
		},
		configurator.Handler{
			Name:        "inspect",
			Description: "Reports what the chart needs, for `configurator new --from-chart`.",
			Run:         func(input *configurator.Input) (*configurator.Output, error) { return inspect.Inspect(current, input) },
		},
	)
}

// Compile returns the program of a chart. The only file is its archive, in base64.
func Compile(files [][2]string) (program string, err error) {
	if len(files) != 1 {
		return "", errors.New("a chart must be a single archive")
	}
	paceCollector()
	packed, err := base64.StdEncoding.DecodeString(files[0][1])
	if err != nil {
		return "", err
	}
	return archive.Compile(packed)
}

// Start makes a result of [Compile] the chart of all handlers.
func Start(program string) error {
	paceCollector()
	opened, err := archive.Open(program)
	if err == nil {
		*current = *opened
	}
	return err
}

// Lets the heap grow to twice the live data. Other Go modules have a fixed goal, which the live data of a large chart would
// exceed. The collector would then run without pause, whatever limits.memory allows.
func paceCollector() {
	debug.SetMemoryLimit(math.MaxInt64)
	debug.SetGCPercent(100)
}
