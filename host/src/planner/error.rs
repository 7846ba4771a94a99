//! Errors that prevent a preview.

use configurator_cluster::objects;
use configurator_core::fault::Fault;

/// The reason why a preview failed. A run that would fail is not a preview error. See
/// [`OwnerPreview::errors`](super::OwnerPreview::errors).
#[derive(Debug, thiserror::Error)]
pub enum PreviewError {
    /// The request refers to something that does not exist, or the host rejects the Configurator.
    #[error("{0}")]
    Invalid(String),
    /// A manifest is malformed.
    #[error("a manifest is malformed: {0}")]
    Manifest(#[from] serde_json::Error),
    /// The API refused a request or is unavailable.
    #[error("{}", objects::describe_error(.0))]
    Api(#[from] kube::Error),
    /// A store is unavailable.
    #[error("{0}")]
    Store(#[from] Fault),
    /// The deadline has passed.
    #[error("the plan took longer than {0} s; select fewer owners, or raise the timeout")]
    Timeout(u64),
    /// The host has stopped.
    #[error("the host has stopped")]
    Stopped,
}
