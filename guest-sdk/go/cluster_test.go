package configurator_test

import (
	"slices"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
	"configurator.dev/sdk/http"
	"configurator.dev/sdk/kubernetes"
)

func TestPlainObjectsAnswerReads(t *testing.T) {
	pod := configurator.JSON(`{"kind":"Pod","metadata":{"namespace":"shop","name":"web","labels":{"app":"web"}}}`)
	fake := configuratortest.FakeCluster{
		Objects: []any{pod}, Members: map[string]any{"web": pod}, Config: map[string]string{"zone": "a"}, Secrets: map[string]any{"token": "t"},
		Responses: map[string]configuratortest.Response{"POST https://example.org": {Status: 201}},
	}
	cluster := fake.Cluster()
	var object, member configurator.JSON
	var token string
	cluster.Get(kubernetes.Pod.Get("shop", "web"), &object)
	cluster.Member("web", &member)
	cluster.Secret("token", &token)
	if zone, _, _ := cluster.Config("zone"); object != pod || member != pod || token != "t" || zone != "a" {
		t.Error(object, member, token, zone)
	}
	if found, err := cluster.Get(kubernetes.Secret.Get("shop", "web"), &object); found || err != nil {
		t.Error(found, err)
	}
	for labels, count := range map[string]int{"app=web,!x": 1, "app in (db, web),app": 1, "app!=web": 0, "app notin (web)": 0, "x": 0} {
		var pods []configurator.JSON
		list := kubernetes.Pod.List("", kubernetes.Labels(labels), kubernetes.Fields("metadata.name=web"))
		if err := cluster.List(list, &pods); err != nil || len(pods) != count {
			t.Error(labels, pods, err)
		}
	}
	if result, err := cluster.Send("create", http.Post("https://example.org")); err != nil || result.HTTPResponse.Status != 201 || fake.Sent[0].Name != "create" {
		t.Error(result, err, fake.Sent)
	}
}

func TestReadsFindTheirAnswersInAnyOrder(t *testing.T) {
	urls := []string{"https://example.org/a", "https://example.org/b"}
	run := configurator.Reconciler(func(_ *struct{}, cluster *configurator.Cluster) (*configurator.Output, error) {
		slices.Reverse(urls)
		for _, url := range urls {
			// The ignored suspension makes this line panic.
			if response, _ := cluster.Fetch(url); string(response.Body) != `"`+url+`"` {
				t.Errorf("%s got %s", url, response.Body)
			}
		}
		return nil, nil
	})
	input := configuratortest.Input(configurator.JSON("{}"))
	input.Last = &configurator.HandlerState{}
	for _, reads := range []int{1, 1, 0} {
		output, err := run(input)
		if err != nil || len(output.Reads) != reads {
			t.Fatal(output, err)
		}
		for _, read := range output.Reads {
			answer := configuratortest.Responded(read.Name, 200, read.Operation.(configurator.HTTPOperation).URL)
			input.Last.Results = append(input.Last.Results, configuratortest.Results(answer)...)
		}
	}
}

func TestATestSetsTheTriggerAndReadsOnlyMetadata(t *testing.T) {
	tick := configurator.Trigger{Kind: configurator.TriggerTick, Time: "2026-01-31T08:00:00.000Z"}
	fake := configuratortest.FakeCluster{Objects: []any{configurator.JSON(`{"kind":"Pod","metadata":{},"spec":{}}`)}, Trigger: tick}
	cluster := fake.Cluster()
	var pods []configurator.JSON
	err := cluster.List(kubernetes.Pod.List("", kubernetes.MetadataOnly(), kubernetes.Follow()), &pods)
	if err != nil || cluster.Trigger() != tick || !slices.Equal(pods, []configurator.JSON{`{"kind":"Pod","metadata":{}}`}) {
		t.Fatal(err, cluster.Trigger(), pods)
	}
}
