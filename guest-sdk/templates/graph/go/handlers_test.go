package handlers

import (
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

func TestTheServiceWaitsForTheDeployment(t *testing.T) {
	myobject := object{"metadata": object{"namespace": "shop", "name": "web"}, "spec": object{"image": "nginx:1"}}
	output, err := configurator.Call("root", configuratortest.Input(myobject))
	if err != nil {
		t.Fatal(err)
	}
	if got := output.Desired.Entries[1].DependsOn; len(got) != 1 || got[0] != "deployment" {
		t.Errorf("got %v, want [deployment]", got)
	}
}
