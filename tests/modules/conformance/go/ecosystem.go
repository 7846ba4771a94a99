package conformance

import (
	"os"
	"time"

	configurator "configurator.dev/sdk"
)

// klog, which k8s.io/api imports, initializes like this.
var program = os.Args[0]

func init() {
	time.Sleep(time.Millisecond)
	configurator.Register(
		configurator.Handler{Name: "ecosystem-libraries", Run: libraries},
		configurator.Handler{Name: "ecosystem-crash", Run: crash},
		configurator.Handler{Name: "ecosystem-awkward", Run: awkward},
	)
}

func libraries(*configurator.Input) (*configurator.Output, error) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		return nil, err
	}
	return &configurator.Output{Output: []any{program, time.Date(2026, 7, 1, 0, 0, 0, 0, berlin)}}, nil
}

func crash(*configurator.Input) (*configurator.Output, error) {
	panic("the sky is falling") // The stack trace names this line.
}
