//! The error of a page, a query or an action.

use axum::http::StatusCode;
use configurator_cluster::objects;

/// A failure, with a message for the user.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub(crate) status: StatusCode,
    message: String,
}

impl Error {
    pub(crate) fn new(status: StatusCode, message: impl ToString) -> Self {
        Self {
            status,
            message: message.to_string(),
        }
    }

    pub(crate) fn not_found(message: impl ToString) -> Self {
        Self::new(StatusCode::NOT_FOUND, message)
    }

    /// Creates the error for an action that does not fit the current state.
    pub(crate) fn conflict(message: impl ToString) -> Self {
        Self::new(StatusCode::CONFLICT, message)
    }

    /// Creates the error for a failure of a server, a file or a module.
    pub(crate) fn unavailable(message: impl ToString) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, message)
    }
}

impl From<kube::Error> for Error {
    fn from(error: kube::Error) -> Self {
        let status = match &error {
            kube::Error::Api(status) => StatusCode::from_u16(status.code).ok(),
            _ => None,
        };
        Self::new(
            status.unwrap_or(StatusCode::SERVICE_UNAVAILABLE),
            objects::describe_error(&error),
        )
    }
}
