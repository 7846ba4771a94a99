package configurator_test

import (
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configstore"
	"configurator.dev/sdk/configuratortest"
	"configurator.dev/sdk/kubernetes"
	"configurator.dev/sdk/secretstore"
)

func TestWithheldContentNamesItsRule(t *testing.T) {
	for rule, write := range map[string]configurator.Operation{
		"secretstore: {names: [db], verbs: [get]}":                   secretstore.Secret("db").Create(),
		"configstore: {prefixes: [zone], verbs: [get]}":              configstore.Basic("zone").Put("1"),
		"[secrets], namespaces: [shop], names: [web], verbs: [get]}": kubernetes.Secret.Apply("shop", "web", configurator.JSON("{}")),
	} {
		fake := configuratortest.FakeCluster{WriteOnly: true}
		result, err := fake.Cluster().Send("write", write)
		if err != nil {
			t.Fatal(err)
		}
		if err := result.Object(&struct{ Value, Data any }{}); err == nil || !strings.HasSuffix(err.Error(), rule) {
			t.Errorf("want %s, got %v", rule, err)
		}
		if _, err := result.ObjectJSON(); (err == nil) != (result.Sink == configurator.SinkConfigstore) {
			t.Errorf("%s: the text gives %v", rule, err)
		}
		if err := result.Object(&struct{ Version, Metadata any }{}); err != nil {
			t.Error(err)
		}
	}
}

func TestATypeForTheWholeObjectReadsItsIdentity(t *testing.T) {
	fake := configuratortest.FakeCluster{WriteOnly: true}
	result, err := fake.Cluster().Send("write", kubernetes.Pod.Apply("shop", "web", configurator.JSON("{}")))
	if err != nil {
		t.Fatal(err)
	}
	if err := result.Object(&struct{ Metadata, Spec any }{}); err != nil {
		t.Error(err)
	}
	if result.Object(&struct{ Spec any }{}) == nil {
		t.Error("the withheld spec is readable")
	}
}
