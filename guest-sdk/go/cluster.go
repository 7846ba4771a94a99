package configurator

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ErrSuspended is the error of a request that the host has not answered yet. Return it like any other error.
var ErrSuspended = errors.New("the call is suspended until the host has answered; return this error")

// Cluster is the access of a straight-line handler to Kubernetes, the stores and HTTP endpoints. Use it from one goroutine.
//
// The host answers a read from its cache at once. A method without an answer returns [ErrSuspended]. The host then executes the request and
// calls the function again from its start. If you ignore the error, the SDK discards the function's result.
type Cluster struct {
	// Input is the input of the call, with the parameters and the time.
	Input *Input
	// Fake answers in place of the host. The package configuratortest sets it.
	Fake func(Request) (RequestResult, error)

	answers    Results
	uses       map[string]int
	suspension *Output
	// tryRead returns the results of all these reads if the host has them at hand, and otherwise nil. It is nil without a host.
	tryRead func([]Request) []RequestResult
}

// Reconciler turns a function of an object and a [Cluster] into the Run of a [Handler]. The function may return nil for an empty output.
func Reconciler[T any](function func(*T, *Cluster) (*Output, error)) func(*Input) (*Output, error) {
	hostPrepare((*T)(nil))
	return func(input *Input) (output *Output, err error) {
		var object T
		if err := input.Object(&object); err != nil {
			return nil, err
		}
		cluster := newCluster(*input)
		defer func() {
			if cluster.suspension != nil {
				// A function that ignores the suspension may panic on the missing value.
				_ = recover()
				output, err = cluster.suspension, nil
			}
		}()
		if output, err = function(&object, cluster); output == nil && err == nil {
			output = NewOutput()
		}
		return output, err
	}
}

// newCluster removes the answers from its copy of the input, so that the function sees the same Last in every round.
func newCluster(input Input) *Cluster {
	cluster := &Cluster{Input: &input, tryRead: hostTryRead}
	if input.Last == nil {
		return cluster
	}
	last := *input.Last
	first := slices.IndexFunc(last.Results, func(entry ResultEntry) bool {
		return strings.HasPrefix(entry.Key, "read#") || strings.HasPrefix(entry.Key, "send#")
	})
	if first >= 0 {
		last.Results, cluster.answers = last.Results[:first:first], last.Results[first:]
		input.Last = &last
	}
	if first == 0 && last.StartTime == "" {
		input.Last = nil
	}
	return cluster
}

// Get decodes the object that an operation reads, and reports whether it exists.
func (c *Cluster) Get(operation Operation, into any) (bool, error) {
	result, err := c.Read(operation)
	if err != nil {
		return false, err
	}
	if text, err := result.Found(); text == "" {
		return false, err
	}
	return true, result.Object(into)
}

// List decodes the objects that an operation reads. It takes a pointer to a slice.
func (c *Cluster) List(operation Operation, into any) error {
	result, err := c.Read(operation)
	if err != nil {
		return err
	}
	objects, err := result.Objects()
	if err != nil {
		return err
	}
	items := make([]string, len(objects))
	for i, object := range objects {
		items[i] = string(object)
	}
	return JSON("["+strings.Join(items, ",")+"]").read(into, "the result `"+result.RequestName+"`")
}

// Member decodes the object of an entry of the desired set as the host last saw it, and reports whether it exists.
func (c *Cluster) Member(entry string, into any) (bool, error) { return c.Get(GetMember(entry), into) }

// Config returns the value of a basic key of the config store, and reports whether it exists.
func (c *Cluster) Config(key string) (string, bool, error) {
	var stored JSON
	found, err := c.Get(BasicOperation{Verb: ConfigGet, Key: key}, &stored)
	return stored.At("value").Text(), found, err
}

// Secret decodes the value of a secret of the secret store, and reports whether it exists.
func (c *Cluster) Secret(name string, into any) (bool, error) {
	var stored JSON
	if found, err := c.Get(SecretOperation{Verb: SecretGet, Name: name}, &stored); !found || err != nil {
		return false, err
	}
	return true, stored.At("value").JSON().read(into, "the stored value")
}

// Fetch returns the response to a GET request, whatever its status. To set headers, use [Cluster.Read].
func (c *Cluster) Fetch(url string) (*HTTPResponse, error) {
	result, err := c.Read(HTTPOperation{Method: "GET", URL: url})
	if err != nil {
		return nil, err
	}
	return result.Response()
}

// Read returns the result of any read.
func (c *Cluster) Read(operation Operation) (*RequestResult, error) {
	return onlyResult(c.ReadAll(operation))
}

// ReadAll returns the results of reads that the host executes together.
func (c *Cluster) ReadAll(operations ...Operation) ([]RequestResult, error) {
	requests := make([]Request, len(operations))
	for i, operation := range operations {
		requests[i].Operation = operation
	}
	return c.ReadRequests(requests...)
}

// ReadRequests works like [Cluster.ReadAll] for requests with options, such as a partition. It ignores their names.
func (c *Cluster) ReadRequests(requests ...Request) ([]RequestResult, error) {
	requests = slices.Clone(requests)
	for i := range requests {
		name := readName(requests[i])
		if count := c.use(name); count > 1 {
			name = fmt.Sprintf("%s#%d", name, count)
		}
		requests[i].Name = name
	}
	return c.answer(requests, (*Output).Read, c.tryRead)
}

// Send executes a write now, and returns its result. The name must be unique within the function. A later run sends the write again, so
// check first whether it is needed.
func (c *Cluster) Send(name string, operation Operation) (*RequestResult, error) {
	return c.SendRequest(Request{Name: name, Operation: operation})
}

// SendRequest works like [Cluster.Send] for a request with options.
func (c *Cluster) SendRequest(request Request) (*RequestResult, error) {
	name := request.Name
	request.Name = "send#" + name
	if c.use(request.Name) > 1 {
		return nil, Fatal(fmt.Sprintf("two writes are named `%s`; give each `send` its own name", name))
	}
	return onlyResult(c.answer([]Request{request}, (*Output).Request, nil))
}

// use counts a use of a name, and returns the number of its uses.
func (c *Cluster) use(name string) int {
	if c.uses == nil {
		c.uses = map[string]int{}
	}
	c.uses[name]++
	return c.uses[name]
}

func (c *Cluster) answer(requests []Request, add func(*Output, ...Request) *Output, try func([]Request) []RequestResult) ([]RequestResult, error) {
	// After an ignored suspension, further requests rest on made-up values.
	if c.suspension != nil {
		return nil, ErrSuspended
	}
	var answers []RequestResult
	var open []Request
	var gaps []int
	for i, request := range requests {
		if c.Fake != nil {
			answer, err := c.Fake(request)
			if err != nil {
				return nil, err
			}
			answers = append(answers, answer)
		} else if answer := c.answers.One(request.Name); answer != nil {
			answers = append(answers, *answer)
		} else {
			answers, open, gaps = append(answers, RequestResult{}), append(open, request), append(gaps, i)
		}
	}
	var cached []RequestResult
	if len(open) > 0 && try != nil {
		cached = try(open)
	}
	if len(cached) != len(open) {
		c.suspension = add(NewOutput(), open...).End(Again{})
		return nil, ErrSuspended
	}
	for i, gap := range gaps {
		answers[gap] = cached[i]
	}
	return answers, nil
}

func onlyResult(results []RequestResult, err error) (*RequestResult, error) {
	if err != nil {
		return nil, err
	}
	return &results[0], nil
}

// Desired returns an output whose desired set has these members, by the names of their entries. A member is a Kubernetes object or a
// [Content].
func Desired(members map[string]any) *Output {
	set := &DesiredSet{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		content, isContent := members[name].(Content)
		if !isContent {
			content = KubernetesContent{Object: members[name]}
		}
		set.Entry(DesiredEntry{Name: name, Content: content})
	}
	return &Output{Desired: set}
}

// GetMember returns the read of a member, for [Cluster.ReadAll].
func GetMember(entry string) Operation {
	return ExtensionOperation{Extension: "configurator.dev/member", Verb: "get", Target: entry}
}
