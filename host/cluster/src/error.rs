//! The error of a kubeconfig, a credential or a proxy.

use std::fmt::Display;

use crate::messages::describe_error;

/// The reason why the client cannot use a kubeconfig, a credential or a proxy. The message contains no secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct AccessError(String);

impl AccessError {
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }

    pub(crate) fn caused(what: impl Display, cause: &(dyn std::error::Error + 'static)) -> Self {
        Self(format!("{what}: {}", describe_error(cause)))
    }
}
