package kubernetes

import (
	"testing"

	configurator "configurator.dev/sdk"
)

func TestTheCoreGroupHasNoSlash(t *testing.T) {
	if Pod.APIVersion() != "v1" || Deployment.APIVersion() != "apps/v1" {
		t.Errorf("got %s, %s", Pod.APIVersion(), Deployment.APIVersion())
	}
}

func TestKeyIdentifiesAnObject(t *testing.T) {
	want := configurator.ObjectKey{Group: "apps", Version: "v1", Plural: "deployments", Namespace: "shop", Name: "web"}
	if got := Deployment.Key("shop", "web"); got != want {
		t.Errorf("got %+v", got)
	}
}

func TestUnsetOptionsKeepTheirDefaults(t *testing.T) {
	got, ok := Pod.Create("shop", "p", "{}").(configurator.KubernetesOperation)
	if !ok || got.PatchType != configurator.PatchDefault || got.Propagation != configurator.PropagationDefault || got.Force || got.MustNotExist {
		t.Errorf("got %+v", got)
	}
}
