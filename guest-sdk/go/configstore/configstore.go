// Package configstore makes requests to the config store. A request names only the leaf, and the host manages the levels above it. Deleting
// an absent key succeeds.
//
//	pod := configstore.Pod("shop", "web-1").UID("6e2d")
//	write := configstore.Transaction(
//		pod.Update(`{"tier":"gold"}`),
//		configstore.AppConf("web-1", "tier").Namespace("shop").Update("gold"),
//		configstore.TwoLayers("shop/web", "web-1").Create("6e2d"),
//	)
package configstore

import configurator "configurator.dev/sdk"

// Entry is the configuration of one cluster resource.
type Entry struct {
	operation configurator.ConfigResourceOperation
}

// Pod refers to the entry of a Pod.
func Pod(namespace, name string) Entry {
	return Entry{configurator.ConfigResourceOperation{Type: configurator.ConfigPod, Namespace: namespace, Name: name}}
}

// Node refers to the entry of a Node.
func Node(name string) Entry {
	return Entry{configurator.ConfigResourceOperation{Type: configurator.ConfigNode, Name: name}}
}

// Namespace refers to the entry of a Namespace.
func Namespace(name string) Entry {
	return Entry{configurator.ConfigResourceOperation{Type: configurator.ConfigNamespace, Name: name}}
}

// Workload refers to the entry of a workload of this kind, such as Deployment or StatefulSet.
func Workload(namespace, kind, name string) Entry {
	return Entry{configurator.ConfigResourceOperation{
		Type: configurator.ConfigWorkload, Namespace: namespace, WorkloadKind: kind, Name: name,
	}}
}

// UID sets the resource's uid. A write then replaces the entry of an older uid and its dependent keys. Get finds only an entry with this
// uid.
func (e Entry) UID(uid string) Entry {
	e.operation.UID = uid
	return e
}

// Get reads the entry: {"key", "uid"?, "value"}.
func (e Entry) Get() configurator.ConfigOperation { return e.with(configurator.ConfigGet, nil) }

// Create writes the entry unless it exists. The request also succeeds if it exists.
func (e Entry) Create(value string) configurator.ConfigOperation {
	return e.with(configurator.ConfigCreate, &value)
}

// Update writes the entry.
func (e Entry) Update(value string) configurator.ConfigOperation {
	return e.with(configurator.ConfigUpdate, &value)
}

// Delete removes the entry and its dependent keys.
func (e Entry) Delete() configurator.ConfigOperation { return e.with(configurator.ConfigDelete, nil) }

// Content returns the content for an entry of a desired set, with this value.
func (e Entry) Content(value string) configurator.ConfigContent {
	return configurator.ConfigContent{Value: value, Key: configurator.ConfigResourceKey{
		Type: e.operation.Type, Name: e.operation.Name, UID: e.operation.UID,
		Namespace: e.operation.Namespace, WorkloadKind: e.operation.WorkloadKind,
	}}
}

func (e Entry) with(verb configurator.ConfigVerb, value *string) configurator.ConfigOperation {
	e.operation.Verb, e.operation.Value = verb, value
	return e.operation
}

// AppConfKey is one key of the application configuration that belongs to a Pod and is deleted with its entry.
type AppConfKey struct{ operation configurator.AppConfOperation }

// AppConf refers to a key of this Pod, in the namespace of the object being handled.
func AppConf(pod, key string) AppConfKey {
	return AppConfKey{configurator.AppConfOperation{Pod: pod, Key: key}}
}

// Namespace sets the Pod's namespace, if it differs from the namespace of the object being handled.
func (a AppConfKey) Namespace(namespace string) AppConfKey {
	a.operation.Namespace = namespace
	return a
}

// Create writes the key unless it exists. The request also succeeds if it exists.
func (a AppConfKey) Create(value string) configurator.ConfigOperation {
	return a.with(configurator.ConfigCreate, &value)
}

// Update writes the key.
func (a AppConfKey) Update(value string) configurator.ConfigOperation {
	return a.with(configurator.ConfigUpdate, &value)
}

// Delete removes the key.
func (a AppConfKey) Delete() configurator.ConfigOperation {
	return a.with(configurator.ConfigDelete, nil)
}

// Content returns the content for an entry of a desired set, with this value.
func (a AppConfKey) Content(value string) configurator.ConfigContent {
	return configurator.ConfigContent{Value: value, Key: configurator.AppConfKey{
		Pod: a.operation.Pod, Namespace: a.operation.Namespace, Key: a.operation.Key,
	}}
}

func (a AppConfKey) with(verb configurator.ConfigVerb, value *string) configurator.ConfigOperation {
	a.operation.Verb, a.operation.Value = verb, value
	return a.operation
}

// Basic is a standalone key.
type Basic string

// Get reads the key: {"key", "value"}.
func (b Basic) Get() configurator.ConfigOperation { return b.with(configurator.ConfigGet, nil) }

// Put writes the key.
func (b Basic) Put(value string) configurator.ConfigOperation {
	return b.with(configurator.ConfigPut, &value)
}

// Delete removes the key.
func (b Basic) Delete() configurator.ConfigOperation { return b.with(configurator.ConfigDelete, nil) }

// Content returns the content for an entry of a desired set, with this value.
func (b Basic) Content(value string) configurator.ConfigContent {
	return configurator.ConfigContent{Value: value, Key: configurator.BasicKey(b)}
}

func (b Basic) with(verb configurator.ConfigVerb, value *string) configurator.ConfigOperation {
	return configurator.BasicOperation{Verb: verb, Key: string(b), Value: value}
}

// Leaf is a key under two levels of path. The host creates and removes the levels.
type Leaf struct {
	operation configurator.TwoLayersOperation
}

// TwoLayers refers to the leaf third under second.
func TwoLayers(second, third string) Leaf {
	return Leaf{configurator.TwoLayersOperation{Second: second, Third: third}}
}

// Get reads the leaf: {"key", "value"}.
func (l Leaf) Get() configurator.ConfigOperation { return l.with(configurator.ConfigGet, nil) }

// Create writes the leaf unless it exists. The request also succeeds if it exists.
func (l Leaf) Create(value string) configurator.ConfigOperation {
	return l.with(configurator.ConfigCreate, &value)
}

// Update writes the leaf.
func (l Leaf) Update(value string) configurator.ConfigOperation {
	return l.with(configurator.ConfigUpdate, &value)
}

// Delete removes the leaf.
func (l Leaf) Delete() configurator.ConfigOperation { return l.with(configurator.ConfigDelete, nil) }

// Content returns the content for an entry of a desired set, with this value.
func (l Leaf) Content(value string) configurator.ConfigContent {
	return configurator.ConfigContent{Value: value, Key: configurator.TwoLayersKey{
		Second: l.operation.Second, Third: l.operation.Third,
	}}
}

func (l Leaf) with(verb configurator.ConfigVerb, value *string) configurator.ConfigOperation {
	l.operation.Verb, l.operation.Value = verb, value
	return l.operation
}

// Transaction applies these operations atomically.
func Transaction(operations ...configurator.ConfigOperation) configurator.Operation {
	return configurator.TransactionOperation{Operations: operations}
}
