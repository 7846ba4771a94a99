//! The requests that a handler sends to the host. The types mirror `wit/requests.wit`, but some names differ.
//!
//! A *sink* is the part of the host that executes requests. A *partition* is the part of a store that belongs to the Configurators of one
//! namespace, or to all ClusterConfigurators.

use std::fmt;
use std::time::Duration;

pub use config::{
    ConfigAppConf, ConfigBasic, ConfigOperation, ConfigRequest, ConfigResource, ConfigTwoLayers,
    ConfigType, ConfigVerb,
};
pub use exec::ExecRequest;
pub use inquiry::Inquiry;
pub use kubernetes::{
    KubernetesRequest, KubernetesVerb, PatchType, Precondition, PropagationPolicy,
};
use serde::{Deserialize, Serialize};

use crate::document::Document;

mod config;
mod exec;
mod inquiry;
mod kubernetes;

/// The sink that executes a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum SinkName {
    /// The Kubernetes API.
    Kubernetes,
    /// The config store.
    Configstore,
    /// The secret store.
    Secretstore,
    /// An HTTP endpoint.
    Http,
    /// A sink that the embedding program adds.
    Extension,
}

impl SinkName {
    /// Every sink.
    pub const ALL: [Self; 5] = [
        Self::Kubernetes,
        Self::Configstore,
        Self::Secretstore,
        Self::Http,
        Self::Extension,
    ];

    /// Returns the name used in messages, metrics and documentation.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Kubernetes => "kubernetes",
            Self::Configstore => "configstore",
            Self::Secretstore => "secretstore",
            Self::Http => "http",
            Self::Extension => "extension",
        }
    }
}

impl fmt::Display for SinkName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The namespace and name of an object.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ObjectRef {
    /// The namespace. Empty for a cluster-scoped object.
    pub namespace: String,
    /// The object's name.
    pub name: String,
}

impl ObjectRef {
    /// Creates a reference to the cluster-scoped object with this name.
    #[must_use]
    pub fn cluster_scoped(name: &str) -> Self {
        Self {
            namespace: String::new(),
            name: name.to_owned(),
        }
    }

    /// Parses `NAMESPACE/NAME` or `NAME`, as a reference displays itself. Checks neither part.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        let (namespace, name) = text.split_once('/').unwrap_or(("", text));
        Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }
}

impl fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.namespace.is_empty() {
            f.write_str(&self.name)
        } else {
            write!(f, "{}/{}", self.namespace, self.name)
        }
    }
}

/// The full identifier of any object in the cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ObjectKey {
    /// The API group. Empty for the core group.
    pub group: String,
    /// The version.
    pub version: String,
    /// The resource's plural name.
    pub plural: String,
    /// The namespace. Empty for a cluster-scoped object.
    pub namespace: String,
    /// The object's name.
    pub name: String,
}

/// Formats a group and version as an `apiVersion`: `apps/v1`, or `v1` for the core group.
#[must_use]
pub fn api_version(group: &str, version: &str) -> String {
    if group.is_empty() {
        version.to_owned()
    } else {
        format!("{group}/{version}")
    }
}

/// Returns the group of an `apiVersion`. Empty for the core group.
#[must_use]
pub fn group_of(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}

/// The order in which the host executes requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ExecuteStrategy {
    /// The requests run one after another. The first uncaught failure stops the rest.
    Serial,
    /// The requests run concurrently.
    #[default]
    Parallel,
    /// Each request runs as soon as its dependencies are ready.
    Graph,
}

/// The error handling for a request with `group-by`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum BatchErrorStrategy {
    /// The host omits the failed result from the group.
    DropError,
    /// The failed result joins the group with its error set.
    #[default]
    CatchError,
}

/// The error handling for a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum OnError {
    /// The phase fails.
    Fail,
    /// The next handler gets the request's result with the error set.
    CatchError,
    /// The next handler gets no result.
    DropError,
}

/// The requests of one output.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Requests {
    /// The order of execution.
    pub execute_strategy: ExecuteStrategy,
    /// The requests.
    pub resource_requests: Vec<Request>,
    /// The error handling for requests that have `group-by` but no `on-error`.
    pub batch_error_strategy: BatchErrorStrategy,
}

/// The condition under which an object is ready, so that its dependents may proceed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Readiness {
    /// The object exists.
    Exists,
    /// The object exists, and its `status.observedGeneration`, if present, equals its generation.
    Observed,
    /// The object is observed, and healthy by the rules of its kind. See [`graph::health`](crate::graph::health).
    Healthy,
    /// A CEL expression over `object` is true.
    Expression(String),
}

/// A change or a read that a handler requests.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Request {
    /// The name of the request and of its result.
    pub name: String,
    /// True if the host sends the request without waiting for its result.
    pub is_declarative: bool,
    /// The group name. The results of a group arrive together as one array.
    pub group_by: Option<String>,
    /// True if the host is not ready until this request has settled (see `wit/protocol.md`, section 10).
    pub bootstrap_dep: bool,
    /// The object of a batch to which the host attributes a failure.
    pub of: Option<ObjectRef>,
    /// The error handling. The default is [`OnError::Fail`], or the output's strategy if `group_by` is set.
    pub on_error: Option<OnError>,
    /// Names of requests that must be ready first.
    pub depends_on: Vec<String>,
    /// The condition under which dependent requests may proceed.
    pub ready_when: Option<Readiness>,
    /// True if the host sends the request at most once.
    pub once: bool,
    /// The time limit for one attempt. The default is the sink's timeout.
    pub timeout: Option<Duration>,
    /// The operation to execute.
    pub operation: Operation,
}

impl Request {
    /// Creates a request with the protocol's defaults.
    #[must_use]
    pub fn new(name: impl Into<String>, operation: Operation) -> Self {
        Self {
            name: name.into(),
            is_declarative: false,
            group_by: None,
            bootstrap_dep: false,
            of: None,
            on_error: None,
            depends_on: Vec::new(),
            ready_when: None,
            once: false,
            timeout: None,
            operation,
        }
    }

    /// Returns the error handling of the request, with the defaults of its output applied.
    #[must_use]
    pub fn effective_on_error(&self, batch: BatchErrorStrategy) -> OnError {
        match (self.on_error, &self.group_by, batch) {
            (Some(on_error), _, _) => on_error,
            (None, None, _) => OnError::Fail,
            (None, Some(_), BatchErrorStrategy::CatchError) => OnError::CatchError,
            (None, Some(_), BatchErrorStrategy::DropError) => OnError::DropError,
        }
    }
}

/// The operation of a request, by sink.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[allow(
    clippy::large_enum_variant,
    reason = "most requests go to Kubernetes, and the variants are released"
)]
pub enum Operation {
    /// A request to the Kubernetes API.
    Kubernetes(KubernetesRequest),
    /// An atomic transaction on the config store. A single operation is a transaction with one operation.
    Config(ConfigRequest),
    /// A request to the secret store.
    Secret(SecretRequest),
    /// A request to an HTTP endpoint.
    Http(HttpRequest),
    /// A request to a sink that the embedding program adds.
    Extension(ExtensionRequest),
    /// A command in a container, which the Kubernetes API starts.
    Exec(ExecRequest),
}

impl Operation {
    /// Returns the sink that executes the operation.
    #[must_use]
    pub const fn sink(&self) -> SinkName {
        match self {
            Self::Kubernetes(_) | Self::Exec(_) => SinkName::Kubernetes,
            Self::Config(_) => SinkName::Configstore,
            Self::Secret(_) => SinkName::Secretstore,
            Self::Http(_) => SinkName::Http,
            Self::Extension(_) => SinkName::Extension,
        }
    }

    /// Returns the namespace whose store partition the operation targets. Returns `None` for the Configurator's own partition, and for
    /// operations that use no store.
    #[must_use]
    pub fn partition(&self) -> Option<&str> {
        match self {
            Self::Config(request) => request.partition.as_deref(),
            Self::Secret(request) => request.partition.as_deref(),
            Self::Kubernetes(_) | Self::Http(_) | Self::Extension(_) | Self::Exec(_) => None,
        }
    }

    /// Returns the name of the target Kubernetes object. Returns `None` if the operation has no such target, or if the host will generate
    /// the name.
    #[must_use]
    pub fn object_name(&self) -> Option<&str> {
        match self {
            Self::Kubernetes(request) => Some(&*request.name).filter(|name| !name.is_empty()),
            Self::Config(_)
            | Self::Secret(_)
            | Self::Http(_)
            | Self::Extension(_)
            | Self::Exec(_) => None,
        }
    }

    /// Returns whether the operation deletes a Kubernetes object.
    #[must_use]
    pub const fn deletes_object(&self) -> bool {
        matches!(self, Self::Kubernetes(request) if matches!(request.verb, KubernetesVerb::Delete))
    }

    /// Returns whether the operation reads or writes a single Kubernetes object that exists afterward.
    #[must_use]
    pub const fn returns_object(&self) -> bool {
        match self {
            Self::Kubernetes(request) => {
                !matches!(request.verb, KubernetesVerb::List | KubernetesVerb::Delete)
            }
            Self::Config(_)
            | Self::Secret(_)
            | Self::Http(_)
            | Self::Extension(_)
            | Self::Exec(_) => false,
        }
    }

    /// Returns whether the operation may change something on its server. All `http`, exec and extension requests count as mutating.
    #[must_use]
    pub fn is_mutating(&self) -> bool {
        match self {
            Self::Kubernetes(request) => request.is_mutating(),
            Self::Config(request) => request.operations.iter().any(ConfigOperation::is_mutating),
            Self::Secret(request) => request.verb != SecretVerb::Get,
            Self::Http(_) | Self::Extension(_) | Self::Exec(_) => true,
        }
    }
}

/// Formats the operation as one line for people and traces. Shows the target, never the payload. Shows only the scheme and host of a URL,
/// because the rest may hold credentials.
impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kubernetes(request) => write!(f, "{} {request}", request.verb.name()),
            Self::Config(request) => match request.operations.len() {
                1 => f.write_str("1 operation"),
                number => write!(f, "{number} operations"),
            },
            Self::Secret(request) => write!(f, "{} {}", request.verb.name(), request.name),
            Self::Http(request) => {
                let (scheme, rest) = request.url.split_once("://").unwrap_or(("", ""));
                let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
                let host = authority
                    .rsplit_once('@')
                    .map_or(authority, |(_, host)| host);
                let host =
                    crate::endpoint::link::split(&request.url).map_or(host, |(name, _)| name);
                write!(f, "{} {scheme}://{host}", request.method)
            }
            Self::Exec(request) => write!(f, "{request}"),
            Self::Extension(request) => write!(
                f,
                "{} {} {}",
                request.extension, request.verb, request.target
            ),
        }?;
        match self.partition() {
            None => Ok(()),
            Some(namespace) => write!(f, " in the partition of {namespace}"),
        }
    }
}

/// An operation on a secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum SecretVerb {
    /// Read the secret.
    Get,
    /// Write the secret if it is missing. Otherwise return the existing secret unchanged.
    Create,
    /// Replace a given version of the secret with a new value.
    Update,
    /// Delete the secret. Succeeds if the secret is missing.
    Delete,
}

impl SecretVerb {
    /// Every verb.
    pub const ALL: [Self; 4] = [Self::Get, Self::Create, Self::Update, Self::Delete];

    /// Returns the name used in the protocol and in `capabilities`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Get => "get",
            Self::Create => "create",
            Self::Update => "update",
            Self::Delete => "delete",
        }
    }
}

/// A request to the secret store.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SecretRequest {
    /// The secret's name.
    pub name: String,
    /// The operation to perform.
    pub verb: SecretVerb,
    /// The value for `create` and `update`. If the request has no value, the host generates one.
    pub value: Option<Document>,
    /// The version that is stored, or 0 if the secret does not exist. Required for `update`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// The namespace whose partition the request targets. The default is the Configurator's own partition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<String>,
}

/// A request to an HTTP endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HttpRequest {
    /// The method, in upper case.
    pub method: String,
    /// The URL.
    pub url: String,
    /// The headers, as names and values.
    pub headers: Vec<(String, String)>,
    /// The body.
    #[serde(with = "crate::text_or_bytes::optional", default)]
    pub body: Option<Vec<u8>>,
}

/// A request to a sink that the embedding program adds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ExtensionRequest {
    /// The name of the extension.
    pub extension: String,
    /// A verb that the extension defines.
    pub verb: String,
    /// An address within the extension. Capability rules refer to it.
    pub target: String,
    /// A document that the extension reads.
    pub body: Option<Document>,
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(operation: Operation, expected: Expect) {
        expected.assert_eq(&operation.to_string());
    }

    #[test]
    fn display_shows_the_target_and_omits_the_payload() {
        let mut status = KubernetesRequest::new(KubernetesVerb::Apply, "apps", "v1", "deployments");
        status.namespace = "shop".into();
        status.name = "web".into();
        status.subresource = Some("status".into());
        check(
            Operation::Kubernetes(status),
            expect!["apply deployments.apps/status shop/web"],
        );
        let nodes = KubernetesRequest::new(KubernetesVerb::List, "", "v1", "nodes");
        check(Operation::Kubernetes(nodes), expect!["list nodes"]);
        let http = HttpRequest {
            method: "POST".into(),
            url: "https://user:word@api.example:8443/v1/tokens?key=word".into(),
            headers: Vec::new(),
            body: Some(b"word".to_vec()),
        };
        check(
            Operation::Http(http),
            expect!["POST https://api.example:8443"],
        );
        let mut secret = SecretRequest {
            name: "pods/web".into(),
            verb: SecretVerb::Get,
            value: None,
            version: None,
            partition: None,
        };
        check(Operation::Secret(secret.clone()), expect!["get pods/web"]);
        secret.partition = Some("shop".into());
        check(
            Operation::Secret(secret),
            expect!["get pods/web in the partition of shop"],
        );
    }

    #[test]
    fn api_version_omits_the_core_group() {
        assert_eq!(api_version("", "v1"), "v1");
        assert_eq!(api_version("apps", "v1"), "apps/v1");
    }
}
