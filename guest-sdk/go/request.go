package configurator

import "time"

// Request is a change or a read that a handler asks the host to execute. An omitted field has the contract's default.
type Request struct {
	// Name names the request and its result. It must be unique within the output and must differ from every GroupBy.
	Name string
	// Operation is the action to execute. See the packages kubernetes, configstore, secretstore, http and extension.
	Operation Operation
	// Declarative means that the phase does not wait for the request, and the host retries it until a later request for the same target
	// replaces it. Only for requests that change something.
	Declarative bool
	// GroupBy collects the results of all requests with this key under the key.
	GroupBy string
	// BootstrapDep means that the host is not ready until this request has succeeded for every object that existed at startup.
	BootstrapDep bool
	// Of identifies the object of a batch that the request is for. A failure then affects only that object.
	Of *ObjectRef
	// OnError determines how the host handles a failure of the request. By default, the phase fails. With GroupBy, the output's
	// BatchErrorStrategy applies by default.
	OnError OnError
	// DependsOn names requests that must be ready first. Only with the strategy Graph.
	DependsOn []string
	// ReadyWhen determines when dependent requests may proceed. Default: WhenObserved. Only with the strategy Graph.
	ReadyWhen Readiness
	// Once means that the request is never sent twice, even if the response was lost.
	Once bool
	// Timeout limits one attempt, in whole milliseconds. Zero selects 30 s, or 5 min for an HTTP write.
	Timeout time.Duration
	// Partition is the namespace that selects the partition of the config store or the secret store. A Configurator may name only its own
	// namespace. A ClusterConfigurator may name the namespaces that a rule of its capabilities lists. Empty: the Configurator's own
	// partition.
	Partition string
}

// OnError determines how the host handles a failed request.
type OnError uint8

// The ways to handle a failed request. An outage of the Kubernetes API or of a store is neither caught nor dropped, because the server sent
// no response. The run waits instead.
const (
	OnErrorDefault OnError = iota
	// OnErrorFail fails the phase.
	OnErrorFail
	// OnErrorCatch passes the failure to the next handler as a result with Error set. In the last phase, a caught failure fails the run.
	OnErrorCatch
	// OnErrorDrop ignores the failure, so the next handler gets no result.
	OnErrorDrop
)

// ObjectRef identifies one object of a batch. Namespace is empty for a cluster-scoped object.
type ObjectRef struct{ Namespace, Name string }

// ObjectKey identifies any object in the cluster.
type ObjectKey struct{ Group, Version, Plural, Namespace, Name string }

// Readiness is the condition that a request or an entry must meet before its dependents proceed. Create it with [WhenExists],
// [WhenObserved], [WhenHealthy] or [When]. The zero value selects the host's default.
type Readiness struct {
	Kind ReadinessKind
	// Expression is a CEL expression over `object`, for ReadinessExpression.
	Expression string
}

// ReadinessKind is the way the host checks readiness.
type ReadinessKind uint8

// The readiness checks.
const (
	ReadinessDefault ReadinessKind = iota
	ReadinessExists
	ReadinessObserved
	ReadinessHealthy
	ReadinessExpression
)

// WhenExists is met when the object exists.
func WhenExists() Readiness { return Readiness{Kind: ReadinessExists} }

// WhenObserved is met when the object exists and status.observedGeneration, if present, equals its generation.
func WhenObserved() Readiness { return Readiness{Kind: ReadinessObserved} }

// WhenHealthy is met when the object is observed, and healthy by the rules of its kind. For example, a Deployment has its replicas, a Job
// is complete, or a volume claim is bound.
func WhenHealthy() Readiness { return Readiness{Kind: ReadinessHealthy} }

// When returns a readiness condition that is met if this CEL expression over `object` is true.
func When(expression string) Readiness {
	return Readiness{Kind: ReadinessExpression, Expression: expression}
}
