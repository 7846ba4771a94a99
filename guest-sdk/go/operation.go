package configurator

// Operation is the action of a request. It is one of the types below, which the packages kubernetes, configstore, secretstore, http and
// extension create.
type Operation interface{ isOperation() }

// KubernetesOperation is an operation on the Kubernetes API.
type KubernetesOperation struct {
	// Group is empty for the core group. Namespace is empty for a cluster-scoped resource, or to list all namespaces.
	Group, Version, Plural, Kind, Namespace, Name string
	Verb                                          KubernetesVerb
	Subresource, FieldSelector, LabelSelector     string
	// Body is a value that [JSONOf] can serialize, or nil for no body.
	Body      any
	PatchType PatchType
	// MustNotExist makes a create fail with a conflict if the object exists. By default, the request succeeds and returns the existing
	// object.
	MustNotExist  bool
	Force, Cached bool
	Propagation   PropagationPolicy
	// UID and ResourceVersion are optional preconditions. A stored object that does not match is a conflict.
	UID, ResourceVersion string
	// Live makes a read go to the server, even if the Configurator caches reads by default.
	Live bool
}

// KubernetesVerb is an action on an object.
type KubernetesVerb uint8

// The actions on an object.
const (
	KubernetesGet KubernetesVerb = iota
	KubernetesList
	KubernetesPatch
	KubernetesDelete
	KubernetesCreate
	KubernetesReplace
	KubernetesApply
)

// PatchType is the format of a patch.
type PatchType uint8

// The patch formats. The default is a merge patch.
const (
	PatchDefault PatchType = iota
	PatchMerge
	PatchJSON
	PatchStrategic
)

// PropagationPolicy determines what happens to the dependents of a deleted object.
type PropagationPolicy uint8

// The policies for the dependents of a deleted object. By default, they are deleted in the background.
const (
	PropagationDefault PropagationPolicy = iota
	PropagationBackground
	PropagationForeground
	PropagationOrphan
)

// ConfigOperation is a config store operation that can be part of a transaction.
type ConfigOperation interface {
	Operation
	isConfigOperation()
}

// ConfigVerb is an action in the config store.
type ConfigVerb uint8

// The actions in the config store. Plain keys use put. All other keys use create and update.
const (
	ConfigGet ConfigVerb = iota
	ConfigDelete
	ConfigUpdate
	ConfigCreate
	ConfigPut
)

// ConfigResourceOperation is an operation on the configuration of a cluster resource.
type ConfigResourceOperation struct {
	Type ConfigType
	Verb ConfigVerb
	Name string
	// UID is optional. If it is set, a write replaces the entry of an older uid and its dependent keys, and a get finds only this uid.
	UID string
	// Namespace applies to pods and workloads. WorkloadKind applies to workloads.
	Namespace, WorkloadKind string
	Value                   *string
}

// ConfigType is the kind of resource that a configuration belongs to.
type ConfigType uint8

// The kinds of resource that can have a configuration.
const (
	ConfigPod ConfigType = iota
	ConfigNode
	ConfigNamespace
	ConfigWorkload
)

// AppConfOperation is an operation on a key of a Pod's application configuration. The key is deleted with the Pod's entry.
type AppConfOperation struct {
	Verb ConfigVerb
	Pod  string
	// Namespace defaults to the namespace of the object being handled if it is empty.
	Namespace, Key string
	Value          *string
}

// BasicOperation is an operation on a plain key.
type BasicOperation struct {
	Verb  ConfigVerb
	Key   string
	Value *string
}

// TwoLayersOperation is an operation on a leaf under two levels of path.
type TwoLayersOperation struct {
	Verb          ConfigVerb
	Second, Third string
	Value         *string
}

// TransactionOperation applies these operations atomically.
type TransactionOperation struct{ Operations []ConfigOperation }

// SecretOperation is an operation on the secret store.
type SecretOperation struct {
	Name string
	Verb SecretVerb
	// Value is a value that [JSONOf] can serialize, for create and update. If it is nil, the host generates a value.
	Value any
	// Version is the stored version, which update requires. A different stored version is a conflict. Use 0 for an absent secret.
	Version *uint64
}

// SecretVerb is an action on a secret.
type SecretVerb uint8

// The actions on a secret.
const (
	SecretGet SecretVerb = iota
	SecretCreate
	SecretUpdate
	SecretDelete
)

// HTTPOperation is a request to an HTTP endpoint.
type HTTPOperation struct {
	Method, URL string
	// Headers holds names and values, which the host sends in this order.
	Headers [][2]string
	// Body is nil if the request has no body.
	Body []byte
}

// ExtensionOperation is a request to a sink that you add when you embed the host.
type ExtensionOperation struct {
	// Extension is the name of the extension.
	Extension string
	// Verb is an action that the extension defines. Target is the address within the extension that the verb applies to.
	Verb, Target string
	// Body is a value that [JSONOf] can serialize, or nil for no body.
	Body any
}

func (KubernetesOperation) isOperation()     {}
func (ConfigResourceOperation) isOperation() {}
func (AppConfOperation) isOperation()        {}
func (BasicOperation) isOperation()          {}
func (TwoLayersOperation) isOperation()      {}
func (TransactionOperation) isOperation()    {}
func (SecretOperation) isOperation()         {}
func (HTTPOperation) isOperation()           {}
func (ExtensionOperation) isOperation()      {}

func (ConfigResourceOperation) isConfigOperation() {}
func (AppConfOperation) isConfigOperation()        {}
func (BasicOperation) isConfigOperation()          {}
func (TwoLayersOperation) isConfigOperation()      {}
