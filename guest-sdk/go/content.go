package configurator

// Content is the member that an entry of a set describes: a [KubernetesContent], a [ConfigContent] or a [SecretContent]. Create it with the
// Content functions and methods of the packages kubernetes, configstore and secretstore.
type Content interface{ isContent() }

// KubernetesContent is a Kubernetes object.
type KubernetesContent struct {
	// Object must have apiVersion, kind and metadata.name. It is a value that [JSONOf] can serialize. In a plan, it is a [JSON].
	Object any
}

// ConfigContent is the value of a key of the config store.
type ConfigContent struct {
	Key   ConfigKey
	Value string
	// Partition has the same meaning as in a [Request].
	Partition string
}

// SecretContent is a secret of the secret store.
type SecretContent struct {
	Name string
	// Value is a value that [JSONOf] can serialize. In a plan, it is a [JSON]. If it is nil, the host generates a value once and keeps it.
	Value any
	// Partition has the same meaning as in a [Request].
	Partition string
}

// InPartition returns the content in the partition of this namespace. Default: the Configurator's own partition.
func (c ConfigContent) InPartition(namespace string) ConfigContent {
	c.Partition = namespace
	return c
}

// InPartition returns the content in the partition of this namespace. Default: the Configurator's own partition.
func (c SecretContent) InPartition(namespace string) SecretContent {
	c.Partition = namespace
	return c
}

// ConfigKey is a leaf of the config store: a [ConfigResourceKey], an [AppConfKey], a [BasicKey] or a [TwoLayersKey]. The host manages the
// levels above it.
type ConfigKey interface{ isConfigKey() }

// ConfigResourceKey is the configuration of one cluster resource.
type ConfigResourceKey struct {
	Type ConfigType
	Name string
	// UID is optional. If it is set, the host replaces an entry with another uid, including its dependent keys.
	UID string
	// Namespace applies to pods and workloads. WorkloadKind applies to workloads, such as Deployment or StatefulSet.
	Namespace, WorkloadKind string
}

// AppConfKey is one key of the application configuration that belongs to a Pod.
type AppConfKey struct {
	Pod string
	// Namespace defaults to the owner's namespace if it is empty.
	Namespace, Key string
}

// BasicKey is a plain key.
type BasicKey string

// TwoLayersKey is a leaf under two levels of path.
type TwoLayersKey struct{ Second, Third string }

func (KubernetesContent) isContent() {}
func (ConfigContent) isContent()     {}
func (SecretContent) isContent()     {}

func (ConfigResourceKey) isConfigKey() {}
func (AppConfKey) isConfigKey()        {}
func (BasicKey) isConfigKey()          {}
func (TwoLayersKey) isConfigKey()      {}
