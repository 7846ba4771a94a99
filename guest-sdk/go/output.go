package configurator

// Output is the result of a handler. Omitted fields have the contract's defaults: no requests, no arguments, and the outcome Done.
// Documents are values that [JSONOf] can serialize.
type Output struct {
	// Requests lists the requests for the host to execute.
	Requests []Request
	// Strategy determines the order of the requests. Default: Parallel.
	Strategy ExecuteStrategy
	// BatchErrorStrategy determines how the host handles failed requests that have a GroupBy and no OnError. Default: the failures are
	// caught.
	BatchErrorStrategy BatchErrorStrategy
	// Args are arguments for the next phase, in order.
	Args []Member
	// Outcome reports whether the handler's work is complete. nil means that it is complete.
	Outcome Outcome
	// NextPhase is the phase to move to, regardless of the transitions. Refused in a chain, whose phases run in order.
	NextPhase string
	// Statuses are merged into the object's status by server-side apply, at the end of the run.
	Statuses []StatusUpdate
	// Events are Kubernetes Events about the object.
	Events []Event
	// Data holds the handler's own notes, which its next entry receives. It can be nil. Only in a machine.
	Data any
	// Output is a value for later steps of the same flow, or nil. Only in a machine.
	Output any
	// Details is the value that ViewObjectDetail displays, or nil. Only in a machine.
	Details any
	// Progress is the handler's progress, or nil to report none. Only in a machine.
	Progress *Progress
	// Desired is the complete desired set of the owner, or nil to return no set. The host deletes members that the set omits. In a
	// pipeline, its entries are added to the plan. In a chain, one phase may return a set, if the Configurator has spec.sets. A machine
	// refuses it from a node with once, and from all but one of several parallel nodes.
	Desired *DesiredSet
	// RemovedFromPlan names the requests and entries to remove from the plan of a pipeline.
	RemovedFromPlan []string
	// Reads lists read-only requests. In a pipeline, with [Again], the host executes them immediately, and [Input.Answer] returns their
	// results.
	Reads []Request
}

// ExecuteStrategy is the order of requests.
type ExecuteStrategy uint8

// The execution strategies.
const (
	StrategyDefault ExecuteStrategy = iota
	// Serial sends the requests in order. The first uncaught failure stops the rest.
	Serial
	// Parallel sends the requests in parallel.
	Parallel
	// Graph sends each request when its dependencies in DependsOn are ready.
	Graph
)

// BatchErrorStrategy determines what happens to a failed request that has a GroupBy.
type BatchErrorStrategy uint8

// The strategies for a failed request that has a GroupBy.
const (
	BatchDefault BatchErrorStrategy = iota
	// BatchDropError omits the result from the group.
	BatchDropError
	// BatchCatchError adds the result to the group, with Error set.
	BatchCatchError
)

// StatusUpdate is merged into the object's status. In a batch, Of names the object.
type StatusUpdate struct {
	Of     *ObjectRef
	Status any
}

// Event is a Kubernetes Event about the object. In a batch, Of names the object.
type Event struct {
	Of              *ObjectRef
	Type            EventType
	Reason, Message string
}

// EventType is the severity of an Event.
type EventType uint8

// The severities of an Event.
const (
	EventNormal EventType = iota
	EventWarning
)

// Progress is the progress of a handler, from 0 to 100 percent.
type Progress struct {
	Percent uint8
	Message string
}

// NewOutput returns an output with these requests.
func NewOutput(requests ...Request) *Output { return &Output{Requests: requests} }

// Request adds requests.
func (o *Output) Request(requests ...Request) *Output {
	o.Requests = append(o.Requests, requests...)
	return o
}

// Pass adds an argument for the next phase, which reads it with [Input.Arg].
func (o *Output) Pass(name string, value any) *Output {
	o.Args = append(o.Args, Member{name, value})
	return o
}

// Status adds fields to the object's status.
func (o *Output) Status(status any) *Output {
	o.Statuses = append(o.Statuses, StatusUpdate{Status: status})
	return o
}

// StatusOf adds fields to the status of one object of the batch.
func (o *Output) StatusOf(of ObjectRef, status any) *Output {
	o.Statuses = append(o.Statuses, StatusUpdate{Of: &of, Status: status})
	return o
}

// Event adds an Event about the object.
func (o *Output) Event(kind EventType, reason, message string) *Output {
	o.Events = append(o.Events, Event{Type: kind, Reason: reason, Message: message})
	return o
}

// EventOf adds an Event about one object of the batch.
func (o *Output) EventOf(of ObjectRef, kind EventType, reason, message string) *Output {
	o.Events = append(o.Events, Event{Of: &of, Type: kind, Reason: reason, Message: message})
	return o
}

// RemoveFromPlan removes the requests and entries with these names from the plan of a pipeline.
func (o *Output) RemoveFromPlan(names ...string) *Output {
	o.RemovedFromPlan = append(o.RemovedFromPlan, names...)
	return o
}

// Read adds read-only requests in a pipeline, and ends with [Again]. The host enters this handler again with the results, which
// [Input.Answer] returns.
func (o *Output) Read(requests ...Request) *Output {
	o.Reads = append(o.Reads, requests...)
	return o.End(Again{})
}

// End sets the outcome of the call: [Done], [Again], [Wait], [Failed] or [Stop].
func (o *Output) End(outcome Outcome) *Output {
	o.Outcome = outcome
	return o
}
