package configurator

import "time"

// Context describes a call. It does not change during the call.
type Context struct {
	// Configurator is the name of the Configurator.
	Configurator string
	// Phase is the name of the phase.
	Phase string
	// Node is the path of the handler's node in the phase's tree, such as `install/prepare/create-pods`. Without a tree, it is the phase's
	// name.
	Node string
	// Entry counts from 1. The end of an [Again] or a [Wait] increments it, but a retry does not.
	Entry uint32
	// Attempt counts from 1 within an entry. A retry increments it.
	Attempt uint32
	// Cause is the reason for this call.
	Cause Cause
	// Now is the time when this entry began. It is the same on a retry. [time.Now] returns the same time in a module, but not in a test.
	Now Timestamp
	// Seed is a random seed derived from the run. It is the same on a retry. It seeds math/rand in a module, but not in a test.
	Seed uint64
	// Parameters is the Configurator's spec.parameters, overlaid with the parameters of the node. Missing parameters count as an empty
	// object.
	Parameters JSON
	// RunID is stable for one run of one object. Use it in names that must not change on a retry.
	RunID string
}

// Timestamp is a time in RFC 3339, UTC, with milliseconds: 2026-01-31T08:00:00.000Z.
type Timestamp string

// Time parses the timestamp. It returns a fatal [HandlerError] if the text is invalid.
func (t Timestamp) Time() (time.Time, error) {
	at, err := time.Parse(time.RFC3339, string(t))
	if err != nil {
		return time.Time{}, Fatal(err.Error())
	}
	return at, nil
}

// Cause is the reason for this call.
type Cause struct {
	Kind CauseKind
	// Signal is the signal that arrived, for CauseSignal.
	Signal Signal
	// Changed is the object that changed, for CauseChanged.
	Changed ObjectKey
}

// Signal is a signal that a handler waited for. Data is its payload, or empty.
type Signal struct {
	Name string
	Data JSON
}

// CauseKind is the reason for a call.
type CauseKind uint8

// The reasons for a call.
const (
	// CauseEntered is the first call in this phase.
	CauseEntered CauseKind = iota
	// CauseRetry means that the previous call or one of its requests failed.
	CauseRetry
	// CauseAgain means that the previous call ended with [Again].
	CauseAgain
	// CauseTimer means that the delay of a [Wait] elapsed.
	CauseTimer
	// CauseSignal means that a signal of a [Wait] arrived.
	CauseSignal
	// CauseChanged means that an object of a [Wait] changed.
	CauseChanged
	// CauseRecovered means that the host restarted or another host took over. [Input.Last] is the stored state, without results.
	CauseRecovered
)

func (k CauseKind) String() string {
	return enumName(k, "entered", "retry", "again", "timer", "signal", "changed", "recovered")
}

// Returns the contract's name for an enum case.
func enumName[K ~uint8](kind K, cases ...string) string {
	if int(kind) < len(cases) {
		return cases[kind]
	}
	return "unknown"
}
