package configurator

import (
	"fmt"
	"strings"
)

// The source of results and arguments, as error messages name it.
const previous = "the previous phase"

// Input is the input of a handler. The same input must produce the same output.
type Input struct {
	// Context describes this call.
	Context Context
	// Objects holds the single object of the run, or the objects of the batch. It is never empty.
	Objects []WatchedObject
	// IsBatch reports whether the run handles a batch.
	IsBatch bool
	// Results holds the results of the previous phase, in the order of its requests.
	Results Results
	// Args holds the arguments that the previous phase passed on, in order.
	Args []Named
	// Outputs holds the outputs of earlier steps of the same flow, by path. Only in a machine.
	Outputs []Named
	// Last is the state of the handler's previous entry, or nil in the first entry. Only in a machine.
	Last *HandlerState
	// Plan is the plan that earlier handlers and this handler have built. It is nil outside a pipeline.
	Plan *Plan

	triggers []Trigger
	lastTick Timestamp
}

// Named is a document with a name.
type Named struct {
	Name string
	JSON JSON
}

// WatchedObject is an object of the run.
type WatchedObject struct {
	// Event is the event that put the object in the run.
	Event WatchEvent
	// JSON is the object as the watch delivered it.
	JSON JSON
}

// WatchEvent is the event that put an object in a run. Several changes since the last run count as one WatchModified.
type WatchEvent uint8

// The events that put an object in a run.
const (
	WatchAdded WatchEvent = iota
	WatchModified
	WatchDeleted
	WatchResync
)

func (e WatchEvent) String() string { return enumName(e, "added", "modified", "deleted", "resync") }

// HandlerState is the state that the previous entry of the same handler stored.
type HandlerState struct {
	// StartTime is the time of the first entry, and EndTime is the time when the handler ended. Each is empty until then.
	StartTime, EndTime Timestamp
	Done               bool
	Failed             bool
	Fatal              bool
	// Error is the handler's failure, or nil.
	Error *HandlerError
	// Data holds the handler's own notes. It is empty if the handler stored none.
	Data JSON
	// Results holds the results of the previous entry's requests.
	Results Results
}

// Read parses the object into a value, like [JSON.Read].
func (o *WatchedObject) Read(into any) error { return o.JSON.read(into, "the object") }

// Object parses the object into a value, such as a struct with the fields you need, a type of k8s.io/api, or a map. For a batch, it parses
// the first object.
//
// It returns a fatal [HandlerError] if the object does not fit the value. The errors of the methods below are also fatal.
func (i *Input) Object(into any) error { return i.ObjectJSON().read(into, "the object") }

// ObjectJSON returns the object as the watch delivered it. For a batch, it returns the first object.
func (i *Input) ObjectJSON() JSON {
	if len(i.Objects) == 0 {
		return "null"
	}
	return i.Objects[0].JSON
}

// Event returns the event that caused the run. For a batch, it returns the event of the first object.
func (i *Input) Event() WatchEvent {
	if len(i.Objects) == 0 {
		return WatchModified
	}
	return i.Objects[0].Event
}

// Result returns the result of the request with this name, or an error if it is missing. A request that failed with OnErrorDrop has no
// result, so use [Input.ResultOpt] for such requests.
func (i *Input) Result(requestName string) (*RequestResult, error) {
	entry := i.Results.find(requestName)
	if entry == nil {
		return nil, missing(previous, "result", requestName, i.Results.keys())
	}
	if entry.IsGroup {
		return nil, Fatal(fmt.Sprintf("`%s` is a group of results, not the result of one request: read it as a group", requestName))
	}
	return entry.one(), nil
}

// ResultOpt returns the result of the request with this name. It returns nil if the result is missing or the name refers to a group.
func (i *Input) ResultOpt(requestName string) *RequestResult { return i.Results.One(requestName) }

// Group returns the results of all requests with this GroupBy, in the order of the requests. It returns an error if the group is missing.
func (i *Input) Group(groupBy string) ([]RequestResult, error) {
	entry := i.Results.find(groupBy)
	if entry == nil {
		return nil, missing(previous, "result", groupBy, i.Results.keys())
	}
	if !entry.IsGroup {
		return nil, Fatal(fmt.Sprintf("`%s` is the result of one request, not a group: read it as a result", groupBy))
	}
	return entry.Results, nil
}

// GroupOpt returns the results of all requests with this GroupBy, or no results if no request had it.
func (i *Input) GroupOpt(groupBy string) []RequestResult { return i.Results.Group(groupBy) }

// Arg parses the argument that the previous phase passed under this name. It returns an error if the argument is missing.
func (i *Input) Arg(name string, into any) error {
	text := find(i.Args, name)
	if text == "" {
		return missing(previous, "argument", name, names(i.Args))
	}
	return text.read(into, "the argument `"+name+"`")
}

// ArgJSON returns the argument that the previous phase passed under this name. It is empty if the argument is missing.
func (i *Input) ArgJSON(name string) JSON { return find(i.Args, name) }

// Answer returns the result of the previous entry's request with this name, in a machine. It returns nil in the first entry, if the request
// was not sent, or if the host no longer has the result. In that case, send the request again.
func (i *Input) Answer(requestName string) *RequestResult {
	if i.Last == nil {
		return nil
	}
	return i.Last.Results.One(requestName)
}

// Answers returns the results of the previous entry's requests with this GroupBy, in a machine. It returns no results in the cases in which
// Answer returns nil.
func (i *Input) Answers(groupBy string) []RequestResult {
	if i.Last == nil {
		return nil
	}
	return i.Last.Results.Group(groupBy)
}

// Notes parses the notes that this handler stored in [Output.Data], in a machine. It reports whether there are any.
func (i *Input) Notes(into any) (bool, error) {
	if i.Last == nil || i.Last.Data == "" {
		return false, nil
	}
	return true, i.Last.Data.read(into, "the notes")
}

// OutputOf parses the value that the step at this path stored in [Output.Output], in a machine. The path is relative to the flow. Outside a
// flow, it starts with the phase. OutputOf returns an error if the step has no output.
func (i *Input) OutputOf(path string, into any) error {
	text := find(i.Outputs, path)
	if text == "" {
		return missing("earlier steps", "output", path, names(i.Outputs))
	}
	return text.read(into, "the output of `"+path+"`")
}

// Parameters reads the Configurator's spec.parameters, overlaid with the parameters of the node.
func (i *Input) Parameters(into any) error { return i.Context.Parameters.read(into, "the parameters") }

func find(documents []Named, name string) JSON {
	for _, document := range documents {
		if document.Name == name {
			return document.JSON
		}
	}
	return ""
}

func names(documents []Named) []string {
	names := make([]string, 0, len(documents))
	for _, document := range documents {
		names = append(names, document.Name)
	}
	return names
}

// Returns the error for a missing key. kind is the kind of value, such as "result".
func missing(producer, kind, key string, known []string) *HandlerError {
	if len(known) == 0 {
		return Fatal(fmt.Sprintf("no %s `%s`: %s left no %ss", kind, key, producer, kind))
	}
	return Fatal(fmt.Sprintf("no %s `%s`: %s left %s", kind, key, producer, strings.Join(known, ", ")))
}
