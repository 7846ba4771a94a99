//! The phrases of an API server that both sets and previews look for. Kubernetes gives these distinctions only in its messages.

/// An apply conflicts with another field manager.
pub(crate) const FIELD_CONFLICT: &str = "Apply failed with";
/// A webhook or an endpoint refuses dry runs.
pub(crate) const NO_DRY_RUN: &str = "does not support dry run";
