package configurator

import "time"

// Outcome is the way a call ends. It is one of the types below. A chain without a pipeline supports only Done and Failed.
type Outcome interface{ isOutcome() }

// Done means that the handler's work is complete.
type Done struct{}

// Again enters the handler again with the results of the requests, after this delay or immediately if it is zero. In a chain, it
// requeues the object after the delay.
type Again struct{ After time.Duration }

// Wait waits without occupying memory in the host. The host enters the handler again at the first of these events.
type Wait struct {
	// After is a delay. Zero disables the timer, so only Signals and Objects apply. To be entered again immediately, end with Again.
	After time.Duration
	// Signals lists the names of the signals to wait for.
	Signals []string
	// Objects lists the objects to watch for a change. Create the keys with the Key methods of the package kubernetes.
	Objects []ObjectKey
}

// Failed is like returning the error, but keeps statuses, events, data and progress. Requests and reads are dropped, because the contract
// allows none in a failed output.
type Failed struct{ Error *HandlerError }

// Stop stops a pipeline. The host skips the remaining handlers.
type Stop struct{}

func (Done) isOutcome()   {}
func (Again) isOutcome()  {}
func (Wait) isOutcome()   {}
func (Failed) isOutcome() {}
func (Stop) isOutcome()   {}
