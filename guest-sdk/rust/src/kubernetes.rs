//! Requests to the Kubernetes API.
//!
//! A [`Resource`] identifies a kind of object, and its methods create requests. Each verb offers only the options that apply to it.
//!
//! ```
//! use configurator_sdk::Request;
//! use configurator_sdk::kubernetes::{CONFIG_MAP, NODE, POD, Resource};
//! use serde_json::json;
//!
//! const WIDGET: Resource = Resource::new("example.com", "v1", "widgets", "Widget");
//!
//! let node = Request::new("node", NODE.get("worker-1").cached());
//! let pods = Request::new("pods", POD.list("shop").labels("app=web"));
//! let map = Request::new("map", CONFIG_MAP.apply(("shop", "web"), json!({"data": {"a": "1"}})).force());
//! let gone = Request::new("gone", WIDGET.delete(("shop", "old")).uid("6e2d"));
//! assert_eq!(pods.to_string(), "pods: kubernetes list pods shop/, labels app=web");
//! # let _ = (node, map, gone);
//! ```

use std::collections::BTreeMap;
use std::marker::PhantomData;

use serde_json::Value;

use crate::bindings::configurator::handler::requests::{
    KubernetesResourceRequest, KubernetesVerb, Operation,
};
use crate::{Json, ObjectKey, Precondition};

#[doc(inline)]
pub use crate::bindings::configurator::handler::requests::{PatchType, PropagationPolicy};

#[rustfmt::skip]
mod builtin;

pub use self::builtin::*;

/// A kind of object, and where the API serves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Resource {
    /// The API group. Empty for the core group.
    pub group: &'static str,
    /// The API version, such as `v1`.
    pub version: &'static str,
    /// The name in the path, such as `configmaps`.
    pub plural: &'static str,
    /// The name in the object, such as `ConfigMap`.
    pub kind: &'static str,
}

impl Resource {
    /// Creates a resource from its group, version, plural and kind.
    pub const fn new(
        group: &'static str,
        version: &'static str,
        plural: &'static str,
        kind: &'static str,
    ) -> Resource {
        Resource {
            group,
            version,
            plural,
            kind,
        }
    }

    /// Returns the resource for a type of `k8s-openapi`.
    ///
    /// ```
    /// use configurator_sdk::k8s_openapi::api::apps::v1::Deployment;
    /// use configurator_sdk::kubernetes::{DEPLOYMENT, Resource};
    ///
    /// assert_eq!(Resource::of::<Deployment>(), DEPLOYMENT);
    /// ```
    #[cfg(feature = "k8s-openapi")]
    pub const fn of<K: k8s_openapi::Resource>() -> Resource {
        Resource::new(K::GROUP, K::VERSION, K::URL_PATH_SEGMENT, K::KIND)
    }

    /// Returns the `apiVersion` of the objects: `group/version`, or only the version for the core group.
    pub fn api_version(&self) -> String {
        if self.group.is_empty() {
            self.version.to_owned()
        } else {
            [self.group, self.version].join("/")
        }
    }

    /// Names an object for [`Wake`](crate::Wake), to wait until it changes.
    pub fn key(&self, location: impl Into<Location>) -> ObjectKey {
        let Location { namespace, name } = location.into();
        ObjectKey {
            group: self.group.to_owned(),
            version: self.version.to_owned(),
            plural: self.plural.to_owned(),
            namespace,
            name,
        }
    }

    /// Reads one object.
    pub fn get(&self, location: impl Into<Location>) -> Kubernetes<Get> {
        self.request(KubernetesVerb::Get, location, None)
    }

    /// Lists the objects of a namespace, or of the whole cluster if the namespace is empty.
    pub fn list(&self, namespace: impl Into<String>) -> Kubernetes<List> {
        self.request(
            KubernetesVerb::List,
            Location {
                namespace: namespace.into(),
                name: String::new(),
            },
            None,
        )
    }

    /// Patches an object. Uses a merge patch unless you set [`Kubernetes::patch_type`].
    pub fn patch(
        &self,
        location: impl Into<Location>,
        patch: impl Into<Json>,
    ) -> Kubernetes<Patch> {
        self.request(KubernetesVerb::Patch, location, Some(patch.into()))
    }

    /// Deletes an object. The request also succeeds if the object is absent.
    pub fn delete(&self, location: impl Into<Location>) -> Kubernetes<Delete> {
        self.request(KubernetesVerb::Delete, location, None)
    }

    /// Creates an object. The request also succeeds if the object exists, unless you set [`Kubernetes::must_not_exist`].
    pub fn create(
        &self,
        location: impl Into<Location>,
        object: impl Into<Json>,
    ) -> Kubernetes<Create> {
        self.request(KubernetesVerb::Create, location, Some(object.into()))
    }

    /// Replaces a whole object. A custom resource requires its resource version, either in the object or through
    /// [`Kubernetes::resource_version`].
    pub fn replace(
        &self,
        location: impl Into<Location>,
        object: impl Into<Json>,
    ) -> Kubernetes<Replace> {
        self.request(KubernetesVerb::Replace, location, Some(object.into()))
    }

    /// Applies an object with server-side apply. The request takes ownership of the fields in `object`, and removes previously applied
    /// fields that `object` omits.
    pub fn apply(
        &self,
        location: impl Into<Location>,
        object: impl Into<Json>,
    ) -> Kubernetes<Apply> {
        self.request(KubernetesVerb::Apply, location, Some(object.into()))
    }

    fn request<V>(
        &self,
        verb: KubernetesVerb,
        location: impl Into<Location>,
        body: Option<Json>,
    ) -> Kubernetes<V> {
        let Location { namespace, name } = location.into();
        Kubernetes {
            request: KubernetesResourceRequest {
                group: self.group.to_owned(),
                version: self.version.to_owned(),
                plural: self.plural.to_owned(),
                kind: self.kind.to_owned(),
                namespace,
                name,
                verb,
                subresource: None,
                field_selector: None,
                label_selector: None,
                resource_body: body.map(Json::into_string),
                patch_type: None,
                precheck_exist: None,
                force: None,
                cached: None,
                propagation_policy: None,
                precondition: None,
            },
            verb: PhantomData,
        }
    }
}

/// The location of an object: `"name"` if it is cluster-scoped, otherwise `("namespace", "name")`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Location {
    /// The object's namespace. Empty for a cluster-scoped object.
    pub namespace: String,
    /// The object's name.
    pub name: String,
}

impl From<&str> for Location {
    fn from(name: &str) -> Location {
        Location {
            namespace: String::new(),
            name: name.to_owned(),
        }
    }
}

impl From<String> for Location {
    fn from(name: String) -> Location {
        Location {
            namespace: String::new(),
            name,
        }
    }
}

impl<N: Into<String>, M: Into<String>> From<(N, M)> for Location {
    fn from((namespace, name): (N, M)) -> Location {
        Location {
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

/// A request under construction. Pass it to [`Request::new`](crate::Request::new). `V` is its verb.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Kubernetes<V> {
    pub(crate) request: KubernetesResourceRequest,
    verb: PhantomData<V>,
}

macro_rules! verbs {
    ($($(#[$doc:meta])* $verb:ident),* $(,)?) => {
        $($(#[$doc])* #[derive(Clone, Copy, Debug, PartialEq, Eq)] pub enum $verb {})*
    };
}

verbs! {
    /// The verb of [`Resource::get`].
    Get,
    /// The verb of [`Resource::list`].
    List,
    /// The verb of [`Resource::patch`].
    Patch,
    /// The verb of [`Resource::delete`].
    Delete,
    /// The verb of [`Resource::create`].
    Create,
    /// The verb of [`Resource::replace`].
    Replace,
    /// The verb of [`Resource::apply`].
    Apply,
}

/// A verb that reads.
pub trait Reads {}
impl Reads for Get {}
impl Reads for List {}

/// A verb that changes or deletes an object that may exist.
pub trait Changes {}
impl Changes for Patch {}
impl Changes for Delete {}
impl Changes for Replace {}
impl Changes for Apply {}

impl<V> Kubernetes<V> {
    /// Targets a subresource, such as `status` or `scale`.
    pub fn subresource(mut self, subresource: impl Into<String>) -> Self {
        self.request.subresource = Some(subresource.into());
        self
    }
}

impl<V: Reads> Kubernetes<V> {
    /// Allows the host to answer from its watch cache, which can be slightly stale. `spec.cache.reads` makes this the default.
    pub fn cached(mut self) -> Self {
        self.request.cached = Some(true);
        self
    }

    /// Reads from the server, even if the Configurator sets `spec.cache.reads`.
    pub fn live(mut self) -> Self {
        self.request.cached = Some(false);
        self
    }

    /// Runs the object again only if these fields change, such as `.status.phase`. Without fields, the read is not a dependency.
    pub fn follow(self, fields: &[&str]) -> Self {
        self.read_option("follow", fields.into())
    }

    /// Returns only `apiVersion`, `kind` and `metadata` of each object.
    pub fn metadata_only(self) -> Self {
        self.read_option("metadataOnly", true.into())
    }

    /// Sets an option that the contract has no field for. The body holds it, and a precondition marks the body.
    fn read_option(mut self, name: &str, value: Value) -> Self {
        let body = self.request.resource_body.as_deref().unwrap_or("{}");
        let mut options: BTreeMap<String, Value> = serde_json::from_str(body).unwrap_or_default();
        options.insert(name.to_owned(), value);
        self.request.resource_body = Some(Value::from_iter(options).to_string());
        self.request.precondition = Some(Precondition {
            uid: Some("configurator.dev/read-options".to_owned()),
            resource_version: None,
        });
        self
    }
}

impl<V: Changes> Kubernetes<V> {
    /// Fails the request with a conflict unless the stored object has this uid.
    pub fn uid(mut self, uid: impl Into<String>) -> Self {
        self.precondition().uid = Some(uid.into());
        self
    }

    /// Fails the request with a conflict unless the stored object has this resource version.
    pub fn resource_version(mut self, version: impl Into<String>) -> Self {
        self.precondition().resource_version = Some(version.into());
        self
    }

    fn precondition(&mut self) -> &mut Precondition {
        self.request.precondition.get_or_insert(Precondition {
            uid: None,
            resource_version: None,
        })
    }
}

impl Kubernetes<List> {
    /// Lists only objects that match this label selector.
    pub fn labels(mut self, selector: impl Into<String>) -> Self {
        self.request.label_selector = Some(selector.into());
        self
    }

    /// Lists only objects that match this field selector.
    pub fn fields(mut self, selector: impl Into<String>) -> Self {
        self.request.field_selector = Some(selector.into());
        self
    }
}

impl Kubernetes<Patch> {
    /// Sets the format of the patch. Default: merge.
    pub fn patch_type(mut self, patch_type: PatchType) -> Self {
        self.request.patch_type = Some(patch_type);
        self
    }
}

impl Kubernetes<Create> {
    /// Fails the request with a conflict if the object exists. By default, the request succeeds and returns the existing object.
    pub fn must_not_exist(mut self) -> Self {
        self.request.precheck_exist = Some(false);
        self
    }
}

impl Kubernetes<Apply> {
    /// Takes ownership of fields from other managers. By default, a field that another manager owns causes a conflict.
    pub fn force(mut self) -> Self {
        self.request.force = Some(true);
        self
    }
}

impl Kubernetes<Delete> {
    /// Sets what happens to the object's dependents. By default, Kubernetes deletes them in the background.
    pub fn propagation(mut self, policy: PropagationPolicy) -> Self {
        self.request.propagation_policy = Some(policy);
        self
    }
}

impl<V> From<Kubernetes<V>> for Operation {
    fn from(kubernetes: Kubernetes<V>) -> Operation {
        Operation::Kubernetes(kubernetes.request)
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;
    use crate::Request;

    fn check(operation: impl Into<Operation>, line: Expect) {
        line.assert_eq(&Request::new("r", operation).to_string());
    }

    #[test]
    fn each_verb_passes_its_options_to_the_request() {
        let location = ("shop", "web");
        check(
            NODE.get("n-1").cached(),
            expect!["r: kubernetes get nodes n-1, cached"],
        );
        check(
            POD.list("").labels("a=b").fields("spec.nodeName=n-1"),
            expect!["r: kubernetes list pods, fields spec.nodeName=n-1, labels a=b"],
        );
        check(
            DEPLOYMENT
                .patch(location, json!([]))
                .patch_type(PatchType::JsonPatch)
                .subresource("scale")
                .resource_version("7"),
            expect![
                "r: kubernetes json-patch deployments.apps/scale shop/web [], resource-version 7"
            ],
        );
        check(
            POD.create(location, json!({"kind": "Pod"}))
                .must_not_exist(),
            expect![[r#"r: kubernetes create pods shop/web {"kind":"Pod"}, no precheck"#]],
        );
        check(
            POD.replace(location, "{}").uid("u"),
            expect!["r: kubernetes replace pods shop/web {}, uid u"],
        );
        check(
            POD.apply(location, "{}").force(),
            expect!["r: kubernetes apply pods shop/web {}, forced"],
        );
        check(
            POD.delete(location)
                .propagation(PropagationPolicy::Orphan)
                .uid("u"),
            expect!["r: kubernetes delete pods shop/web, propagation orphan, uid u"],
        );
    }

    #[test]
    fn unset_options_use_the_defaults_of_the_host() {
        let Operation::Kubernetes(request) = POD.create("p", "{}").into() else {
            panic!("expected a Kubernetes request")
        };
        assert_eq!(
            (request.precheck_exist, request.force, request.cached),
            (None, None, None)
        );
        assert_eq!(
            (
                request.patch_type,
                request.propagation_policy,
                request.precondition
            ),
            (None, None, None)
        );
    }

    #[test]
    fn api_version_omits_the_core_group() {
        assert_eq!(POD.api_version(), "v1");
        assert_eq!(DEPLOYMENT.api_version(), "apps/v1");
    }
}
