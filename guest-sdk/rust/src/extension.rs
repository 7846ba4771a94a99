//! Requests to extensions. An *extension* is code that you add to an embedded host to execute custom requests.
//!
//! ```
//! use configurator_sdk::Request;
//! use configurator_sdk::extension::Extension;
//! use serde_json::json;
//!
//! let address = Extension::new("dns").request_with("upsert", "example.org/www", json!({"a": "192.0.2.1"}));
//! let request = Request::new("address", address);
//! assert_eq!(request.to_string(), r#"address: extension dns upsert example.org/www {"a":"192.0.2.1"}"#);
//! ```

use crate::Json;
use crate::bindings::configurator::handler::requests::{ExtensionRequest, Operation};

/// An extension, identified by its name.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Extension {
    name: String,
}

impl Extension {
    /// Refers to the extension with this name. A host without it refuses the request with `UnsupportedResourceOperation`.
    pub fn new(name: impl Into<String>) -> Extension {
        Extension { name: name.into() }
    }

    /// Creates a request for this target. The extension defines the verbs.
    pub fn request(self, verb: impl Into<String>, target: impl Into<String>) -> ExtensionRequest {
        ExtensionRequest {
            extension: self.name,
            verb: verb.into(),
            target: target.into(),
            body: None,
        }
    }

    /// Creates a request like [`request`](Extension::request), with a body.
    pub fn request_with(
        self,
        verb: impl Into<String>,
        target: impl Into<String>,
        body: impl Into<Json>,
    ) -> ExtensionRequest {
        ExtensionRequest {
            body: Some(body.into().into_string()),
            ..self.request(verb, target)
        }
    }
}

impl From<ExtensionRequest> for Operation {
    fn from(request: ExtensionRequest) -> Operation {
        Operation::Extension(request)
    }
}
