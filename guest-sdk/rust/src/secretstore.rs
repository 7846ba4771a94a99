//! Requests to the secret store.
//!
//! ```
//! use configurator_sdk::Request;
//! use configurator_sdk::secretstore::Secret;
//!
//! let request = Request::new("secret", Secret::new("pod-shop-web-1").create());
//! assert_eq!(request.to_string(), "secret: secret create pod-shop-web-1");
//! ```

use crate::Json;
use crate::bindings::configurator::handler::desired::SecretContent;
use crate::bindings::configurator::handler::requests::{Operation, SecretRequest, SecretVerb};

/// A secret, identified by its name.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Secret {
    name: String,
}

impl Secret {
    /// Refers to the secret with this name.
    pub fn new(name: impl Into<String>) -> Secret {
        Secret { name: name.into() }
    }

    /// Reads the secret as `{"name", "version", "value"}`. Keep the value out of log lines, Events and statuses. As a second line of
    /// defense, the host redacts it there and in fault messages.
    pub fn get(self) -> SecretRequest {
        self.request(SecretVerb::Get, None)
    }

    /// Creates the secret with a value that the host generates. The request also succeeds if the secret exists.
    pub fn create(self) -> SecretRequest {
        self.request(SecretVerb::Create, None)
    }

    /// Creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value.
    pub fn create_with(self, value: impl Into<Json>) -> SecretRequest {
        self.request(SecretVerb::Create, Some(value.into()))
    }

    /// Replaces this version of the secret with a value that the host generates. Version 0 means that the secret is absent. Any other stored
    /// version causes a conflict.
    pub fn update(self, version: u64) -> SecretRequest {
        SecretRequest {
            version: Some(version),
            ..self.request(SecretVerb::Update, None)
        }
    }

    /// Replaces this version of the secret with this value. Version 0 means that the secret is absent. Any other stored version causes a
    /// conflict, unless it already has this value.
    pub fn update_with(self, version: u64, value: impl Into<Json>) -> SecretRequest {
        SecretRequest {
            version: Some(version),
            ..self.request(SecretVerb::Update, Some(value.into()))
        }
    }

    /// Returns the content for an entry of a [desired set](crate::DesiredSet), with a value that the host generates once.
    pub fn content(self) -> SecretContent {
        SecretContent {
            secret_name: self.name,
            value: None,
            partition: None,
        }
    }

    /// Returns the content for an entry of a desired set, with this value.
    pub fn content_with(self, value: impl Into<Json>) -> SecretContent {
        SecretContent {
            value: Some(value.into().into_string()),
            ..self.content()
        }
    }

    /// Deletes the secret. The request also succeeds if the secret is absent.
    pub fn delete(self) -> SecretRequest {
        self.request(SecretVerb::Delete, None)
    }

    fn request(self, verb: SecretVerb, value: Option<Json>) -> SecretRequest {
        SecretRequest {
            secret_name: self.name,
            verb,
            value: value.map(Json::into_string),
            version: None,
        }
    }
}

impl From<SecretRequest> for Operation {
    fn from(request: SecretRequest) -> Operation {
        Operation::Secret(request)
    }
}
