package configurator

// Plan holds the requests and the set that the handlers of a pipeline have planned so far. The host executes it after the last handler
// returns. You can change its requests and entries and add them to an output, where they replace those with the same names. Their documents
// are [JSON].
type Plan struct {
	// Requests lists the requests that the handlers have planned.
	Requests []Request
	// Strategy is the order in which the host executes the requests.
	Strategy ExecuteStrategy
	// BatchErrorStrategy determines how the host handles failed requests that have a GroupBy and no OnError.
	BatchErrorStrategy BatchErrorStrategy
	// Desired is the desired set of the owner, or nil.
	Desired *DesiredSet
}
