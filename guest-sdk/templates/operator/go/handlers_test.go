package handlers

import (
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var web = &MyKind{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "1"}, Spec: MyKindSpec{Image: "nginx:1"}}

func TestAvailabilityFollowsTheDeployment(t *testing.T) {
	for _, want := range []string{"True", "False"} {
		member := configurator.JSON(`{"status": {"conditions": [{"type": "Available", "status": "` + want + `"}]}}`)
		fake := configuratortest.FakeCluster{Members: map[string]any{"deployment": member}}
		output, err := reconcile(web, fake.Cluster())
		if err != nil {
			t.Fatal(err)
		}
		if got := output.Statuses[0].Status.(MyKindStatus).Conditions[0].Status; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTheCleanupDeletesTheConfigMap(t *testing.T) {
	output, err := cleanup(web, nil)
	if err != nil || output.Requests[0].String() != "unpublish: kubernetes delete configmaps default/mykinds.shop.web" {
		t.Errorf("got %v, %v", output, err)
	}
}
