package metrics

import (
	"math"
	"testing"

	configurator "configurator.dev/sdk"
)

func TestSamplesAreRequestsToTheReservedExtension(t *testing.T) {
	labels := Labels{"k": "v"}
	samples := map[string]configurator.Request{
		`add a {"buckets":[],"labels":{"k":"v"},"value":1}`: Counter("a", 1, labels),
		`set a {"buckets":[],"labels":{},"value":1}`:        Gauge("a", 1, nil),
		`observe a {"buckets":[2.5],"labels":{},"value":1}`: Histogram("a", 1, []float64{2.5}, nil),
		`remove a {"buckets":[],"labels":{},"value":0}`:     Remove("a", nil),

		`set ? {}`:     Gauge("\xff", math.NaN(), nil),
		`observe a {}`: Histogram("a", 1, []float64{math.Inf(1)}, nil),
	}
	labels["k"] = "reused"
	for want, request := range samples {
		if got := request.String(); got != "metric: extension configurator.dev/metrics "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
