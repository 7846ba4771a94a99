//! The request for a preview.
//!
//! An *owner* is a watched object whose run the preview simulates.

use configurator_core::request::ObjectRef;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The default number of owners in a preview.
pub const DEFAULT_LIMIT: usize = 100;
/// The default deadline of a preview, in seconds.
pub const DEFAULT_TIMEOUT_SECONDS: u64 = 300;

/// A request that selects the owners to preview and the changes to assume.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PreviewRequest {
    /// The Configurator. A ClusterConfigurator has no namespace.
    pub configurator: ObjectRef,
    /// A manifest that replaces the spec of the Configurator. The Configurator need not exist yet.
    pub declaration: Option<Value>,
    /// A component that replaces `spec.module`. It is exempt from the policy for sources and signatures.
    #[serde(skip)]
    pub module: Option<Vec<u8>>,
    /// True to send the handlers' reads to outside servers and containers even if the request has a declaration, a module, manifests or a
    /// user. Any other request sends them anyway.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sends_reads: bool,
    /// The owners.
    pub subject: Subject,
    /// The user whose permissions Kubernetes checks. `None` means the Configurator's ServiceAccount, or else the host.
    pub user: Option<String>,
    /// The groups of `user`.
    pub groups: Vec<String>,
    /// The maximum number of owners that [`Subject::All`] covers.
    pub limit: usize,
    /// The timeout in seconds, including the wait for other previews.
    pub timeout_seconds: u64,
}

/// The owners of a preview. A key without a namespace is in the namespace of the Configurator, or else in `default`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Subject {
    /// All objects that the Configurator watches.
    All,
    /// These objects, as they are stored.
    Stored(Vec<ObjectRef>),
    /// The objects of these manifests, as if they were applied. A ConfigMap with the Configurator's source code changes the module instead.
    /// If there are only such ConfigMaps, the preview covers all objects.
    Applied(Vec<Value>),
    /// These objects, as if they were deleted.
    Deleted(Vec<ObjectRef>),
    /// One object, as if its desired set were restored to an earlier revision.
    Undone {
        /// The object.
        owner: ObjectRef,
        /// The revision. `None` means the newest earlier revision that was ready.
        to: Option<u64>,
    },
    /// One object, as if its set were no longer held at the revision that an undo restored.
    Released(ObjectRef),
}

impl PreviewRequest {
    /// Creates a request for the stored declaration and its modules, with the default limits.
    #[must_use]
    pub const fn new(configurator: ObjectRef, subject: Subject) -> Self {
        Self {
            configurator,
            declaration: None,
            module: None,
            sends_reads: false,
            subject,
            user: None,
            groups: Vec::new(),
            limit: DEFAULT_LIMIT,
            timeout_seconds: DEFAULT_TIMEOUT_SECONDS,
        }
    }
}
