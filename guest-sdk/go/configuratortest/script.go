package configuratortest

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

const (
	execLimit, maxExecLimit = 1 << 20, 16 << 20
	logLimit, maxLogLimit   = 256 << 10, 4 << 20
)

// FakeExec is the answer to the commands that start with Command.
type FakeExec struct {
	Command []string
	// Pod matches only in the Pod with this name, and Stdin only if the standard input contains this text. Both are optional.
	Pod, Stdin string
	// Once matches only one command.
	Once           bool
	ExitCode       int
	Stdout, Stderr string
	// Lost loses the response, so that the outcome is unknown.
	Lost bool
}

// FakeReview is the status for the reviews of a kind whose spec has the fields of Spec.
type FakeReview struct {
	Kind         kubernetes.Resource
	Spec, Status map[string]any
}

// script answers HTTP requests, commands, logs, reviews and discovery. It returns nil for other requests.
func (f *FakeCluster) script(request configurator.Request) (*configurator.RequestResult, error) {
	switch call := request.Operation.(type) {
	case configurator.ExtensionOperation:
		if call.Extension == "configurator.dev/exec" {
			result, err := f.exec(request.Name, call)
			if err == nil && request.OnError != configurator.OnErrorCatch {
				err = result.Succeeded()
			}
			return result, err
		}
	case configurator.HTTPOperation:
		return f.http(request, call)
	case configurator.KubernetesOperation:
		isReview := call.Group == "authentication.k8s.io" || call.Group == "authorization.k8s.io"
		switch {
		case isReview && call.Verb == configurator.KubernetesCreate && call.Name == "":
			return f.review(request.Name, call)
		case call.Plural == "pods" && call.Subresource == "log":
			return f.log(request.Name, call)
		case call.Plural == "" && call.Kind == "":
			return f.discover(request.Name, call)
		}
	}
	return nil, nil
}

// http fails a write by the status of its response, as the host does.
func (f *FakeCluster) http(request configurator.Request, call configurator.HTTPOperation) (*configurator.RequestResult, error) {
	key := call.Method + " " + call.URL
	response, exists := f.Responses[key]
	if !exists {
		return nil, configurator.Fatal("the fake cluster has no response to `" + key + "`")
	}
	result, status := Responded(request.Name, response.Status, response.Body), int(response.Status)
	result.HTTPResponse.Headers = f.Headers[key]
	has := func(mark string) bool {
		return slices.Contains(call.Headers, [2]string{"configurator-repeatable", mark})
	}
	onlyReads := !has("false") && (has("read") || slices.Contains([]string{"GET", "HEAD", "OPTIONS", "TRACE"}, call.Method))
	if onlyReads || status/100 == 2 || slices.Contains([]string{"POST 303", "DELETE 404", "DELETE 410"}, fmt.Sprint(call.Method, " ", status)) {
		return &result, nil
	}
	kind := configurator.ResourceMutation
	if slices.Contains([]int{302, 408, 429, 502, 504, 520, 524}, status) {
		kind = configurator.HTTPUnavailable
	}
	refused, _ := failed(request.Name, kind, fmt.Sprint("the server responded with ", status))
	result.Error = refused.Error
	if request.OnError != configurator.OnErrorCatch {
		return nil, result.Succeeded()
	}
	return &result, nil
}

func (f *FakeCluster) exec(name string, call configurator.ExtensionOperation) (*configurator.RequestResult, error) {
	body := struct {
		configurator.Exec
		Stdin       string
		StdinBase64 []byte
		Check       bool
	}{Check: true}
	if err := JSON(call.Body).Read(&body); err != nil {
		return nil, err
	}
	sent := body.Exec
	sent.Namespace, sent.Pod, _ = strings.Cut(call.Target, "/")
	sent.Stdin, sent.NoCheck = append(body.StdinBase64, body.Stdin...), !body.Check
	if !strings.HasPrefix(name, "send#") || len(sent.Command) == 0 || len(sent.Command) == 1 && strings.ContainsAny(sent.Command[0], " \t\n") {
		return refuse(name, "pass a command to `send`, and list the program and each argument separately")
	}
	f.Commands = append(f.Commands, sent)
	for i, answer := range f.Execs {
		if slices.Equal(answer.Command, sent.Command[:min(len(answer.Command), len(sent.Command))]) &&
			cmp.Or(answer.Pod, sent.Pod) == sent.Pod && strings.Contains(string(sent.Stdin), answer.Stdin) {
			if answer.Once {
				f.Execs = slices.Concat(f.Execs[:i], f.Execs[i+1:])
			}
			return answer.respond(name, sent)
		}
	}
	return refuse(name, "script one")
}

// respond applies the options of a command to its answer, as the host does.
func (e FakeExec) respond(name string, sent configurator.Exec) (*configurator.RequestResult, error) {
	limit := cmp.Or(sent.LimitBytes, execLimit)
	switch {
	case limit < 1 || limit > maxExecLimit:
		return refuse(name, fmt.Sprint("set a limit between 1 and ", maxExecLimit))
	case e.Lost:
		return failed(name, configurator.OutcomeUnknown, "the response was lost, so the command may have run")
	case e.ExitCode != 0 && !sent.NoCheck:
		return failed(name, configurator.ResourceMutation, fmt.Sprint("exit code ", e.ExitCode))
	case sent.LimitBytes == 0 && len(e.Stdout) > limit:
		return failed(name, configurator.ResourceGeneric, "the standard output exceeds 1 MiB; set LimitBytes")
	}
	output := map[string]any{"exitCode": e.ExitCode, "stderr": head(e.Stderr, limit), "truncated": max(len(e.Stdout), len(e.Stderr)) > limit}
	if sent.Binary {
		output["stdoutBase64"] = []byte(e.Stdout[:min(limit, len(e.Stdout))])
	} else {
		output["stdout"] = head(e.Stdout, limit)
	}
	return answered(name, output)
}

func (f *FakeCluster) review(name string, call configurator.KubernetesOperation) (*configurator.RequestResult, error) {
	spec := JSON(call.Body).At("spec")
	for _, answer := range f.Reviews {
		matches := answer.Kind.Kind == call.Kind
		for field, value := range answer.Spec {
			var wanted, found any
			matches = matches && JSON(value).Read(&wanted) == nil && spec.At(field).Read(&found) == nil && reflect.DeepEqual(wanted, found)
		}
		if matches {
			return answered(name, map[string]any{"status": answer.Status})
		}
	}
	return refuse(name, "script one")
}

func (f *FakeCluster) log(name string, call configurator.KubernetesOperation) (*configurator.RequestResult, error) {
	options := configurator.Logs{LimitBytes: logLimit}
	if err := JSON(call.Body).Read(&options); err != nil {
		return nil, err
	}
	if options.LimitBytes < 1 || options.LimitBytes > maxLogLimit {
		return refuse(name, fmt.Sprint("set a limit between 1 and ", maxLogLimit))
	}
	key := strings.TrimSuffix(call.Namespace+"/"+call.Name+"/"+options.Container, "/")
	if options.Previous {
		key += " previous"
	}
	log, exists := f.Logs[key]
	if !exists {
		return failed(name, configurator.ResourceNotFound, "the fake cluster has no log `"+key+"`")
	}
	if options.TailLines > 0 {
		lines := slices.Collect(strings.Lines(log))
		log = strings.Join(lines[max(0, len(lines)-options.TailLines):], "")
	}
	return answered(name, map[string]any{"log": head(log, options.LimitBytes), "truncated": len(log) > options.LimitBytes})
}

func (f *FakeCluster) discover(name string, call configurator.KubernetesOperation) (*configurator.RequestResult, error) {
	if call.Name == "" {
		var kinds []any
		for _, kind := range f.Kinds {
			kinds = append(kinds, kind)
		}
		return answered(name, kinds...)
	}
	parts := strings.Split(strings.TrimPrefix(f.ServerVersion, "v"), ".")
	if len(parts) < 2 {
		return refuse(name, "script one")
	}
	return answered(name, map[string]any{"major": parts[0], "minor": parts[1], "gitVersion": f.ServerVersion})
}

// head returns the start of a stream, without a character that the limit splits.
func head(text string, limit int) string {
	for limit > 0 && limit < len(text) && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:min(limit, len(text))]
}

func answered(name string, documents ...any) (*configurator.RequestResult, error) {
	result := Answered(name, configurator.SinkKubernetes, documents...)
	return &result, nil
}

func failed(name string, kind configurator.ErrorKind, message string) (*configurator.RequestResult, error) {
	result := Failed(name, configurator.SinkKubernetes, kind, message)
	return &result, nil
}

func refuse(name, advice string) (*configurator.RequestResult, error) {
	return nil, configurator.Fatal("the fake cluster has no answer to `" + name + "`; " + advice)
}
