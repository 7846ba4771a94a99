//! A response from Vault, and the failure that an unsuccessful one maps to.

use std::time::Duration;

use serde::Deserialize;

use crate::failure::{Cause, ErrorHint, VaultFailure};
use crate::options::SecretText;

/// The maximum number of characters that the client shows from a server's error message.
const MAX_MESSAGE: usize = 300;

/// A response from Vault.
pub struct VaultResponse {
    /// The HTTP status.
    pub status: u16,
    /// The body.
    pub body: Vec<u8>,
    /// The address of the responding node, as messages show it.
    pub(super) address: String,
    pub(super) retry_after: Option<Duration>,
    pub(super) location: Option<String>,
    /// The request's token or login credential, so that the client can redact it if the response repeats it.
    pub(super) secret: Option<SecretText>,
}

/// The body of an error response from Vault.
#[derive(Deserialize)]
struct ErrorBody {
    #[serde(default)]
    errors: Vec<String>,
    initialized: Option<bool>,
    sealed: Option<bool>,
}

impl VaultResponse {
    /// Returns whether the response has a success status.
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Reads the body.
    pub fn read<'a, T: Deserialize<'a>>(&'a self) -> Result<T, VaultFailure> {
        // Discard the parse error, because it could quote part of the body.
        serde_json::from_slice(&self.body).map_err(|_| self.unreadable())
    }

    /// Returns the error for a response that is not in Vault's format.
    pub fn unreadable(&self) -> VaultFailure {
        VaultFailure {
            cause: Cause::Unreadable,
            text: format!(
                "Vault at {} responds with {} and a body that is not a Vault response",
                self.address, self.status
            ),
            retry_after: self.retry_after,
        }
    }

    /// Classifies the response's error text, which refines its status.
    pub fn error_hint(&self) -> ErrorHint {
        ErrorHint::of(&self.errors(self.error_body().as_ref()))
    }

    fn error_body(&self) -> Option<ErrorBody> {
        serde_json::from_slice(&self.body).ok()
    }

    /// Returns the response's errors as one line.
    fn errors(&self, body: Option<&ErrorBody>) -> String {
        let Some(body) = body else {
            return String::new();
        };
        let errors = body.errors.join("; ");
        let words: Vec<&str> = errors.split_whitespace().collect();
        let errors = words.join(" ").replace("1 error occurred: * ", "");
        match &self.secret {
            Some(secret) => errors.replace(secret.reveal(), "…"),
            None => errors,
        }
    }

    /// Returns the error for an unsuccessful response.
    pub fn to_failure(&self) -> VaultFailure {
        let body = self.error_body();
        let errors = self.errors(body.as_ref());
        let hint = ErrorHint::of(&errors);
        let is_sealed = body.as_ref().and_then(|body| body.sealed);
        let is_initialized = body.as_ref().and_then(|body| body.initialized);
        let address = &self.address;
        let description = match self.status {
            472 => "is a disaster-recovery replica, which serves no requests".into(),
            _ if is_initialized == Some(false) => {
                "is not initialized: initialize it with `vault operator init`".into()
            }
            503 if is_sealed == Some(true) || errors.contains("is sealed") => {
                "is sealed: unseal it with `vault operator unseal`".into()
            }
            _ if hint == ErrorHint::NoActiveNode => {
                "is a standby, and there is no active node".into()
            }
            status if body.is_none() => {
                format!("responds with {status}, which is not a Vault response")
            }
            status if errors.is_empty() => format!("responds with {status}"),
            status => {
                let errors: String = errors.chars().take(MAX_MESSAGE).collect();
                format!("responds with {status}: {errors}")
            }
        };
        VaultFailure {
            cause: Cause::Status(self.status, hint),
            text: format!("Vault at {address} {description}"),
            retry_after: self.retry_after,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_credential_is_redacted_before_a_long_error_is_truncated() {
        let credential = "x".repeat(2 * MAX_MESSAGE);
        let response = VaultResponse {
            status: 400,
            body: format!(r#"{{"errors": ["invalid jwt {credential}"]}}"#).into(),
            address: "vault".into(),
            retry_after: None,
            location: None,
            secret: Some(credential.into()),
        };
        let expected = "Vault at vault responds with 400: invalid jwt …";
        assert_eq!(response.to_failure().text, expected);
    }
}
