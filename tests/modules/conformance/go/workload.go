package conformance

import (
	"errors"
	"time"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/http"
	"configurator.dev/sdk/kubernetes"
)

func init() {
	configurator.Register(configurator.Handler{Name: "straight-workload", Run: configurator.Reconciler(straightWorkload)})
}

// Uses commands, logs, reviews, discovery and links. The writes have the names that Python and JavaScript derive.
func straightWorkload(_ *struct{}, cluster *configurator.Cluster) (*configurator.Output, error) {
	exec := configurator.Exec{Namespace: "default", Pod: "db-0", Command: []string{"dump", "a b", "é"}, Stdin: []byte{255, 0}, Binary: true}
	result, err := cluster.SendRequest(configurator.Request{Name: "exec default/db-0", Operation: exec.Operation(), Timeout: 5 * time.Second})
	if err != nil {
		return nil, err
	}
	dump, dumpErr := result.ExecOutput()
	load, loadErr := cluster.Exec("exec default/db-0#2", configurator.Exec{
		Namespace: "default", Pod: "db-0", Container: "main", Command: []string{"load"}, Stdin: []byte(dump.Stdout), NoCheck: true, LimitBytes: 2,
	})
	log, _, logErr := cluster.Logs(configurator.Logs{Namespace: "default", Pod: "db-0"})
	tail, _, tailErr := cluster.Logs(configurator.Logs{
		Namespace: "default", Pod: "db-0", Container: "main", TailLines: 2, LimitBytes: 3, SinceSeconds: 60, Previous: true,
	})
	spec := object{"resourceAttributes": object{"namespace": "default", "verb": "get"}, "user": "ada"}
	review, reviewErr := cluster.Review("review localsubjectaccessreviews", kubernetes.LocalSubjectAccessReview.Review("default", spec))
	first, err := cluster.Fetch("endpoint://api/1")
	if err := errors.Join(dumpErr, loadErr, logErr, tailErr, reviewErr, err); err != nil {
		return nil, err
	}
	next, nextErr := cluster.Fetch(http.Follow("api", first.Link("next")))
	version, versionErr := cluster.ServerVersion()
	kinds, err := cluster.Kinds()
	if err := errors.Join(nextErr, versionErr, err); err != nil {
		return nil, err
	}
	var plurals []string
	for _, kind := range kinds {
		if kind.Group == "test.example" {
			plurals = append(plurals, kind.Plural)
		}
	}
	return configurator.NewOutput().Status(object{
		"allowed": review.Allowed,
		"dump":    dump.Stdout,
		"load":    list{load.ExitCode, load.Stderr, load.Truncated},
		"logs":    list{log.Text, tail.Text, tail.Truncated},
		"major":   version.Major,
		"next":    next.Status,
		"plurals": plurals,
	}), nil
}
