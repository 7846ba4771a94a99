package configuratortest

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	configurator "configurator.dev/sdk"
)

// FakeCluster holds plain objects that answer the reads of a unit test.
type FakeCluster struct {
	// Input becomes the Input of the cluster. It is optional.
	Input *configurator.Input
	// Objects are Kubernetes objects, which need a kind and metadata.
	Objects []any
	// Members and Secrets are objects and values by name.
	Members, Secrets map[string]any
	// Config has the values of the config store by key.
	Config map[string]string
	// Responses has the response to each request, such as "GET https://example.org/users/ada".
	Responses map[string]Response
	// Sent collects the requests of Send, which change nothing else.
	Sent []configurator.Request
	// Trigger is the reason for the run. It is optional.
	Trigger configurator.Trigger
	// WriteOnly answers each write like a host without a rule that grants get: with only an identity.
	WriteOnly bool
	// Headers has the headers of Responses, with names in lower case.
	Headers map[string][][2]string
	// Execs and Reviews are answers, of which the first match applies. A request without a match fails fatally.
	Execs   []FakeExec
	Reviews []FakeReview
	// Commands collects the commands.
	Commands []configurator.Exec
	// Logs has texts by "NAMESPACE/POD". Append "/CONTAINER" and " previous" for a read with these options.
	Logs map[string]string
	// Kinds are the served kinds.
	Kinds []configurator.ServedKind
	// ServerVersion is a version such as v1.34.1.
	ServerVersion string
}

// Response is the status and the JSON body of an HTTP response.
type Response struct {
	Status uint16
	Body   any
}

// Cluster returns the cluster to pass to the function.
func (f *FakeCluster) Cluster() *configurator.Cluster {
	input := cmp.Or(f.Input, Input(configurator.JSON("{}")))
	if f.Trigger.Kind != "" {
		input = input.WithTriggers(f.Trigger)
	}
	// The error that has ended the attempt. A host does not call the handler again, so ignoring it must not help.
	var failure error
	return &configurator.Cluster{Input: input, Fake: func(request configurator.Request) (configurator.RequestResult, error) {
		var scripted *configurator.RequestResult
		if failure == nil {
			f.record(request)
			scripted, failure = f.script(request)
		}
		switch {
		case failure != nil:
			return configurator.RequestResult{}, failure
		case scripted != nil:
			return *scripted, nil
		}
		return f.answer(request)
	}}
}

func (f *FakeCluster) record(request configurator.Request) {
	if own, isWrite := strings.CutPrefix(request.Name, "send#"); isWrite {
		request.Name = own
		f.Sent = append(f.Sent, request)
	}
}

func (f *FakeCluster) answer(request configurator.Request) (configurator.RequestResult, error) {
	name := request.Name
	sink := configurator.SinkConfigstore
	withholds := f.WriteOnly && strings.HasPrefix(name, "send#")
	var found []any
	switch operation := request.Operation.(type) {
	case configurator.KubernetesOperation:
		sink, found = configurator.SinkKubernetes, f.objects(operation)
		if withholds {
			version := strings.TrimPrefix(operation.Group+"/"+operation.Version, "/")
			metadata := map[string]any{"name": operation.Name, "namespace": operation.Namespace, "uid": "uid", "resourceVersion": "1"}
			found = []any{map[string]any{"apiVersion": version, "kind": operation.Kind, "metadata": metadata}}
		}
	case configurator.ExtensionOperation:
		sink = configurator.SinkKubernetes
		if member, exists := f.Members[operation.Target]; exists {
			found = []any{member}
		}
	case configurator.SecretOperation:
		sink = configurator.SinkSecretstore
		if withholds {
			found = []any{map[string]any{"name": operation.Name, "version": 1}}
		} else if value, exists := f.Secrets[operation.Name]; exists {
			found = []any{map[string]any{"name": operation.Name, "version": 1, "value": value}}
		}
	case configurator.BasicOperation:
		found = f.config(operation.Key, withholds)
	case configurator.TwoLayersOperation:
		found = f.config(operation.Second+"/"+operation.Third, withholds)
	case configurator.ConfigResourceOperation:
		found = f.config(operation.Namespace+"/"+operation.Name, withholds)
	}
	return Answered(name, sink, found...), nil
}

func (f *FakeCluster) config(key string, withholds bool) []any {
	if withholds {
		return []any{map[string]any{"key": key}}
	}
	if value, exists := f.Config[key]; exists {
		return []any{map[string]any{"key": key, "value": value}}
	}
	return nil
}

func (f *FakeCluster) objects(request configurator.KubernetesOperation) (found []any) {
	isList := request.Verb == configurator.KubernetesList
	if !isList && request.Verb != configurator.KubernetesGet {
		if request.Body != nil {
			return []any{request.Body}
		}
		return nil
	}
	for _, candidate := range f.Objects {
		object := JSON(candidate)
		label := func(key string) (string, bool) {
			value := object.At("metadata", "labels", key)
			return value.Text(), value.JSON() != ""
		}
		field := func(path string) (string, bool) {
			return strings.Trim(string(object.At(strings.Split(path, ".")...).JSON()), `"`), true
		}
		if object.At("kind").Text() == request.Kind &&
			(object.At("metadata", "namespace").Text() == request.Namespace || isList && request.Namespace == "") &&
			(isList || object.At("metadata", "name").Text() == request.Name) &&
			selects(request.LabelSelector, label) && selects(request.FieldSelector, field) {
			if JSON(request.Body).At("metadataOnly").JSON() == "true" {
				object = metadataOf(object)
			}
			found = append(found, object)
		}
	}
	return found
}

func metadataOf(object configurator.JSON) configurator.JSON {
	kept := map[string]any{}
	for name, value := range object.At().Members() {
		if name == "apiVersion" || name == "kind" || name == "metadata" {
			kept[name] = value.JSON()
		}
	}
	return JSON(kept)
}

var (
	selectorTerm = regexp.MustCompile(`[^,(]+(\([^)]*\))?`)
	selectorWord = regexp.MustCompile(`[^ !=(),]+`)
)

// selects evaluates a label selector or a field selector.
func selects(selector string, valueOf func(string) (string, bool)) bool {
	for _, term := range selectorTerm.FindAllString(selector, -1) {
		words := selectorWord.FindAllString(term, -1)
		if len(words) == 0 {
			continue
		}
		value, holds := valueOf(words[0])
		isNegated := strings.Contains(term, "!")
		if strings.Contains(term, "(") && len(words) > 1 {
			holds, isNegated = slices.Contains(words[2:], value), words[1] != "in"
		} else if strings.Contains(term, "=") {
			holds = holds && value == strings.Join(words[1:], "")
		}
		if holds == isNegated {
			return false
		}
	}
	return true
}
