package configurator

import (
	"slices"
	"strings"
	"testing"
)

func TestTheHostIsAskedForExactlyTheReadsOfASuspension(t *testing.T) {
	const prefix = "read#member "
	var asked, seen []string
	hostTryRead = func(reads []Request) (results []RequestResult) {
		var names []string
		for _, read := range reads {
			names = append(names, strings.TrimPrefix(read.Name, prefix))
			results = append(results, RequestResult{RequestName: read.Name})
		}
		if asked = append(asked, strings.Join(names, " ")); slices.Contains(names, "cold") {
			return nil
		}
		return results
	}
	defer func() { hostTryRead = nil }()
	last := &HandlerState{}
	for _, name := range []string{prefix + "known", prefix + "b"} {
		last.Results = append(last.Results, ResultEntry{Key: name, Results: []RequestResult{{RequestName: name}}})
	}
	cluster := newCluster(Input{Last: last})
	for _, round := range []string{"", "known", "a b a", "c cold", "d"} {
		var reads []Operation
		for _, name := range strings.Fields(round) {
			reads = append(reads, GetMember(name))
		}
		results, _ := cluster.ReadAll(reads...)
		for _, result := range results {
			seen = append(seen, strings.TrimPrefix(result.RequestName, prefix))
		}
	}
	if !slices.Equal(seen, []string{"known", "a", "b", "a#2"}) || len(cluster.suspension.Reads) != 2 {
		t.Error(seen, cluster.suspension)
	}
	_, err := newCluster(Input{}).Send("x", BasicOperation{Verb: ConfigDelete, Key: "a"})
	if err != ErrSuspended || !slices.Equal(asked, []string{"a a#2", "c cold"}) {
		t.Error(err, asked)
	}
}
