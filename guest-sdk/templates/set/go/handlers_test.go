package handlers

import (
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

func TestTheOwnerIsGreeted(t *testing.T) {
	shop := configurator.JSON(`{"metadata": {"name": "shop"}}`)
	team := object{"kind": "ConfigMap", "metadata": object{"namespace": "shop", "name": "team"}, "data": object{"owner": "ann"}}
	fake := configuratortest.FakeCluster{Objects: []any{team}}
	output, err := reconcile(&shop, fake.Cluster())
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(output.String(), "hello, ann") {
		t.Errorf("got %s, want a greeting for ann", output)
	}
}
