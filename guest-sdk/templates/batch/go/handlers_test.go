package handlers

import (
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

func TestPodsOnOneNodeShareARead(t *testing.T) {
	pod := object{"spec": object{"nodeName": "worker-1"}}
	output, err := configurator.Call("read-nodes", configuratortest.Batch(pod, pod))
	if err != nil {
		t.Fatal(err)
	}
	if len(output.Requests) != 1 || output.Requests[0].GroupBy != "nodes" {
		t.Errorf("got %s, want one read in the group", output)
	}
}
