package configuratortest

import (
	"reflect"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/http"
	"configurator.dev/sdk/kubernetes"
)

var psql = []string{"psql", "a b"}

func equal(t *testing.T, found, wanted any) {
	t.Helper()
	if !reflect.DeepEqual(found, wanted) {
		t.Errorf("found %+v, wanted %+v", found, wanted)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestTheFirstMatchAnswersUnderTheOptionsOfTheCommand(t *testing.T) {
	fake := FakeCluster{Execs: []FakeExec{
		{Pod: "db-1", Lost: true},
		{Stdin: "DROP", Lost: true},
		{Once: true, ExitCode: 3, Stderr: "né"},
		{Command: psql[:1], Stdout: "\xff\x00"},
	}}
	cluster := fake.Cluster()
	unchecked := configurator.Exec{Command: psql, NoCheck: true, LimitBytes: 2}
	equal(t, must(cluster.Exec("a", unchecked)), configurator.ExecOutput{ExitCode: 3, Stderr: "n", Truncated: true})
	binary := configurator.Exec{Namespace: "shop", Pod: "db-0", Container: "main", Command: psql, Stdin: []byte{0xfe}, Binary: true}
	equal(t, must(cluster.Exec("b", binary)).Stdout, "\xff\x00")
	drop := configurator.Exec{Command: psql, Stdin: []byte("DROP x")}
	lost := must(cluster.SendRequest(configurator.Request{Name: "c", Operation: drop.Operation(), OnError: configurator.OnErrorCatch}))
	equal(t, lost.Error.Kind, configurator.OutcomeUnknown)
	equal(t, fake.Commands, []configurator.Exec{unchecked, binary, drop})
}

func TestAnUncaughtFailureEndsTheAttempt(t *testing.T) {
	for _, answer := range []FakeExec{{ExitCode: 1}, {Lost: true}, {Command: []string{"ls"}}} {
		cluster := (&FakeCluster{Execs: []FakeExec{answer}}).Cluster()
		_, err := cluster.Send("a", configurator.Exec{Command: psql}.Operation())
		equal(t, err.(*configurator.HandlerError).Fatal, answer.ExitCode == 0)
		_, _, later := cluster.Config("zone")
		equal(t, later, err)
	}
}

func TestACommandThatAHostRefusesIsAnError(t *testing.T) {
	for _, exec := range []configurator.Exec{{}, {Command: []string{"ls -l"}}, {Command: psql, LimitBytes: -1}} {
		_, err := (&FakeCluster{Execs: []FakeExec{{}}}).Cluster().Exec("a", exec)
		equal(t, err != nil, true)
	}
}

func TestLogsReviewsAndDiscoveryFollowTheScript(t *testing.T) {
	good := map[string]any{"token": "good"}
	fake := FakeCluster{
		Logs:          map[string]string{"shop/db-0/main previous": "a\nb\nc\n"},
		Reviews:       []FakeReview{{Kind: kubernetes.TokenReview, Spec: good, Status: map[string]any{"authenticated": true}}},
		Kinds:         []configurator.ServedKind{{Version: "v1", Plural: "pods", Kind: "Pod"}},
		ServerVersion: "v1.34+",
		WriteOnly:     true,
	}
	cluster := fake.Cluster()
	log, _, _ := cluster.Logs(configurator.Logs{Namespace: "shop", Pod: "db-0", Container: "main", Previous: true, TailLines: 2, LimitBytes: 3})
	equal(t, log, configurator.ContainerLog{Text: "b\nc", Truncated: true})
	_, found, err := cluster.Logs(configurator.Logs{Namespace: "shop", Pod: "db-0"})
	equal(t, must(found, err), false)
	equal(t, must(cluster.ServerVersion()).Minor, 34)
	equal(t, kubernetes.ResourceOf(must(cluster.Kinds())[0]), kubernetes.Pod)
	review := kubernetes.TokenReview.Review("", good)
	equal(t, must(cluster.Review("good", review)), configurator.Review{Authenticated: true, Status: `{"authenticated":true}`})
	equal(t, must(cluster.Read(review)).RequestName, "read#tokenreviews.authentication.k8s.io /")
	equal(t, len(must(cluster.Read(kubernetes.TokenReview.List(""))).QueryObjects), 0)
	_, err = cluster.Review("bad", kubernetes.TokenReview.Review("", map[string]any{"token": "bad"}))
	equal(t, err != nil, true)
}

func TestALinkIsFoundDespiteDelimitersInURLsAndTitles(t *testing.T) {
	const request = "GET endpoint://api@/1"
	links := [][2]string{{"link", `</0>; title="\", </x>; rel=next"; rel=prev; rel=next`}, {"link", `</y>; flag, </A?b=1,2;3>; REL = "last Next"`}}
	fake := FakeCluster{Responses: map[string]Response{request: {Status: 200}}, Headers: map[string][][2]string{request: links}}
	response := must(fake.Cluster().Fetch(http.Follow("api", "/1")))
	equal(t, []string{response.Link("prev"), response.Link("next"), response.Link("nex")}, []string{"/0", "/A?b=1,2;3", ""})
}
