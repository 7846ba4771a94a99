//! The embedded Kubernetes-style API.
//!
//! [`ApiServer`] implements the Kubernetes API over HTTP messages. kube-rs, kubectl and client-go informers use it like a real server. It
//! is a [`tower::Service`], so a client in the same process needs no socket. [`ApiServer::serve`] exposes it to other processes over TLS.
//!
//! Requests and responses use JSON or, for built-in kinds and for metadata, protobuf. Request bodies may also be YAML.
//!
//! The server stores objects and enforces their rules. It collects garbage and deletes namespaces, but it has no workload controllers, so a
//! Deployment creates no Pods.
//!
//! # Examples
//! ```
//! # tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
//! use configurator_apiserver::{ApiServer, ApiServerOptions};
//! use configurator_store::Store;
//! use k8s_openapi::api::core::v1::Namespace;
//!
//! let server = ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await.unwrap();
//! let client = kube::Client::new(server, "default");
//! let namespaces = kube::Api::<Namespace>::all(client).list(&Default::default()).await.unwrap();
//! assert_eq!(namespaces.items.len(), 4);
//! # });
//! ```

mod admission;
mod autoscaler;
mod body;
mod bootstrap;
mod builtin;
mod call;
mod certificate;
mod chunks;
mod cleanup;
mod continuation;
mod conversion;
mod crd;
mod create;
mod custom_resource;
mod delete;
mod discovery;
mod document;
mod dynamic_admission;
mod error;
mod event;
mod eviction;
mod field_terms;
mod garbage;
mod grace;
mod history;
mod json;
mod json_body;
mod keys;
mod log;
mod media;
mod namespace_defaults;
mod object;
mod openapi;
mod openapi_cache;
mod options;
mod output;
mod patch;
mod protobuf;
mod query;
mod quota;
mod read;
mod registry;
mod request;
mod resize;
mod resource;
mod review;
mod scale;
mod selector;
mod serve;
mod server;
mod state;
mod status;
mod stored_labels;
mod stored_metadata;
mod strict;
mod target;
mod update;
mod watch;
mod webhooks;
mod wire;
mod write;

use configurator_schema::{labels, names};

pub use body::ApiBody;
pub use error::{OpenServerError, ServeError};
pub use options::{ApiServerOptions, Clock};
pub use request::ResourcePath;
pub use serve::{Endpoint, Servable, ServeOptions, serve_proxy};
pub use server::ApiServer;
pub use webhooks::{Admission, WebhookError, Webhooks};

/// Converts a label selector from text to a `LabelSelector` object, as [`labels::label_selector`] does.
///
/// # Errors
/// Fails if the text is invalid, or contains `<` or `>`.
pub fn label_selector(text: &str) -> Result<serde_json::Value, String> {
    labels::label_selector(text)
}
