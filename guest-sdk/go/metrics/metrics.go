// Package metrics reports metrics that the host exports to Prometheus. A sample is a request that needs no capability and has no result.
//
//	configurator.NewOutput(metrics.Counter("backups", 1, metrics.Labels{"tier": "gold"}))
package metrics

import (
	"math"
	"strings"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/extension"
)

// Labels identify a series of a metric. They may be nil.
type Labels = map[string]string

// Counter increases a counter. The host appends _total to its name.
func Counter(name string, value float64, labels Labels) configurator.Request {
	return sample("add", name, value, nil, labels)
}

// Gauge sets a gauge.
func Gauge(name string, value float64, labels Labels) configurator.Request {
	return sample("set", name, value, nil, labels)
}

// Histogram adds a value to a histogram. The buckets are its upper bounds, in increasing order.
func Histogram(name string, value float64, buckets []float64, labels Labels) configurator.Request {
	return sample("observe", name, value, buckets, labels)
}

// Remove removes the series with exactly these labels.
func Remove(name string, labels Labels) configurator.Request {
	return sample("remove", name, 0, nil, labels)
}

func sample(verb, name string, value float64, buckets []float64, labels Labels) configurator.Request {
	// A copy, because the SDK serializes the body after the handler returns.
	copied := Labels{}
	for label, text := range labels {
		copied[label] = text
	}
	body := map[string]any{"buckets": append([]float64{}, buckets...), "labels": copied, "value": value}
	for _, number := range append([]float64{value}, buckets...) {
		// JSON has no such numbers. The host drops and reports a sample without a value.
		if math.IsNaN(number) || math.IsInf(number, 0) {
			clear(body)
		}
	}
	name = strings.ToValidUTF8(name, "?")
	return configurator.Request{Name: "metric", Operation: extension.Extension("configurator.dev/metrics").RequestWith(verb, name, body)}
}
