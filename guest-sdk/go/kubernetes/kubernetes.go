// Package kubernetes makes requests to the Kubernetes API.
//
//	widget := kubernetes.Resource{Group: "example.com", Version: "v1", Plural: "widgets", Kind: "Widget"}
//	kubernetes.Node.Get("", "worker-1", kubernetes.Cached())
//	kubernetes.Pod.List("shop", kubernetes.Labels("app=web"))
//	kubernetes.ConfigMap.Apply("shop", "web", body, kubernetes.Force())
//	widget.Delete("shop", "old", kubernetes.UID("6e2d"))
package kubernetes

import configurator "configurator.dev/sdk"

// Resource is a kind of object and its location in the API. Group is empty for the core group. The namespace is empty for a cluster-scoped
// object.
type Resource struct{ Group, Version, Plural, Kind string }

// ResourceOf returns the resource that creates requests for a served kind.
func ResourceOf(kind configurator.ServedKind) Resource {
	return Resource{kind.Group, kind.Version, kind.Plural, kind.Kind}
}

// Option overrides a default of an operation.
type Option func(*configurator.KubernetesOperation)

// Subresource selects a subresource, such as status or scale.
func Subresource(name string) Option {
	return func(o *configurator.KubernetesOperation) { o.Subresource = name }
}

// Cached lets the host answer Get and List from its watch cache, which can be slightly stale. spec.cache.reads makes this the default.
func Cached() Option { return func(o *configurator.KubernetesOperation) { o.Cached = true } }

// Live makes Get and List read from the server, even if the Configurator sets spec.cache.reads.
func Live() Option { return func(o *configurator.KubernetesOperation) { o.Live = true } }

// Labels restricts List to objects whose labels match.
func Labels(selector string) Option {
	return func(o *configurator.KubernetesOperation) { o.LabelSelector = selector }
}

// Fields restricts List to objects whose fields match.
func Fields(selector string) Option {
	return func(o *configurator.KubernetesOperation) { o.FieldSelector = selector }
}

// Force makes Apply take ownership of fields from other managers. By default, a field that another manager owns is a conflict.
func Force() Option { return func(o *configurator.KubernetesOperation) { o.Force = true } }

// MustNotExist makes Create fail with a conflict if the object exists. By default, the request succeeds and returns the existing object.
func MustNotExist() Option {
	return func(o *configurator.KubernetesOperation) { o.MustNotExist = true }
}

// UID makes Patch, Replace, Apply and Delete fail with a conflict unless the stored object has this uid.
func UID(uid string) Option { return func(o *configurator.KubernetesOperation) { o.UID = uid } }

// ResourceVersion makes Patch, Replace, Apply and Delete fail with a conflict unless the stored object has this resource version.
func ResourceVersion(version string) Option {
	return func(o *configurator.KubernetesOperation) { o.ResourceVersion = version }
}

// PatchType sets the patch format for Patch. Default: a merge patch.
func PatchType(kind configurator.PatchType) Option {
	return func(o *configurator.KubernetesOperation) { o.PatchType = kind }
}

// Propagation sets what Delete does with the object's dependents. Default: they are deleted in the background.
func Propagation(policy configurator.PropagationPolicy) Option {
	return func(o *configurator.KubernetesOperation) { o.Propagation = policy }
}

// APIVersion returns the apiVersion of an object: the group and version, or only the version in the core group.
func (r Resource) APIVersion() string {
	if r.Group == "" {
		return r.Version
	}
	return r.Group + "/" + r.Version
}

// Key identifies an object, so that [configurator.Wait] can wait until it changes.
func (r Resource) Key(namespace, name string) configurator.ObjectKey {
	return configurator.ObjectKey{Group: r.Group, Version: r.Version, Plural: r.Plural, Namespace: namespace, Name: name}
}

// Content returns an object as the content for an entry of a desired set. The object is a value that [configurator.JSONOf] can serialize,
// with apiVersion, kind and metadata.name.
func Content(object any) configurator.KubernetesContent {
	return configurator.KubernetesContent{Object: object}
}

// Get reads one object.
func (r Resource) Get(namespace, name string, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesGet, namespace, name, nil, options)
}

// List reads the objects of a namespace, or of the whole cluster if the namespace is empty.
func (r Resource) List(namespace string, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesList, namespace, "", nil, options)
}

// Create creates an object. The request also succeeds if the object exists, unless MustNotExist is set. A body is a value that
// [configurator.JSONOf] can serialize.
func (r Resource) Create(namespace, name string, body any, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesCreate, namespace, name, body, options)
}

// Review creates a review of this kind, such as [TokenReview], which stores nothing. The namespace is empty, except for a
// [LocalSubjectAccessReview]. The spec of a [SelfSubjectReview] is nil.
func (r Resource) Review(namespace string, spec any) configurator.Operation {
	body := map[string]any{}
	if spec != nil {
		body["spec"] = spec
	}
	return r.Create(namespace, "", body)
}

// Apply performs a server-side apply. It takes ownership of the fields in the body, and removes previously applied fields that the body
// omits.
func (r Resource) Apply(namespace, name string, body any, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesApply, namespace, name, body, options)
}

// Replace replaces an entire object. A custom resource needs its resource version, either in the body or from ResourceVersion.
func (r Resource) Replace(namespace, name string, body any, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesReplace, namespace, name, body, options)
}

// Patch changes parts of an object.
func (r Resource) Patch(namespace, name string, body any, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesPatch, namespace, name, body, options)
}

// Delete deletes an object. The request also succeeds if it is absent.
func (r Resource) Delete(namespace, name string, options ...Option) configurator.Operation {
	return r.operation(configurator.KubernetesDelete, namespace, name, nil, options)
}

func (r Resource) operation(verb configurator.KubernetesVerb, namespace, name string, body any, options []Option) configurator.Operation {
	operation := configurator.KubernetesOperation{
		Group: r.Group, Version: r.Version, Plural: r.Plural, Kind: r.Kind,
		Namespace: namespace, Name: name, Verb: verb, Body: body,
	}
	for _, option := range options {
		option(&operation)
	}
	return operation
}
