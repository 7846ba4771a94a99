//! Configures Deployments in batches.
//!
//! Each Deployment gets an entry in the config store. The entry has the replicas, the service account, and each container's image, ports
//! and environment variable names. It also has the configuration from the annotations `config.configurator.dev/<key>: <value>`. The
//! Deployment's annotations override those of its Namespace.
//!
//! | phase | handler | does, for a whole batch |
//! |---|---|---|
//! | root | [`root`](root::root) | requests each Namespace once, and the entry of each Deployment |
//! | write | [`write`](write::write) | writes the entries that have changed |
//! | (deletion) | [`cleanup`](cleanup::cleanup) | deletes the entries |
//!
//! Every request about a single Deployment names it with `of`, so a failure affects only that Deployment and the rest of the batch
//! completes. Every handler is idempotent. A Deployment whose entry is up to date costs one read and no write.

pub mod cleanup;
pub mod root;
pub mod write;

pub mod deployment;
pub mod summary;

use configurator_sdk::{Accepts, Handler};

configurator_sdk::module! {
    handlers: [
        Handler::new("root", root::root).accepts(Accepts::Batch).description("Requests the Namespaces and stored configuration of Deployments."),
        Handler::new("write", write::write).accepts(Accepts::Batch).description("Writes the changed configuration of Deployments."),
        Handler::new("cleanup", cleanup::cleanup).accepts(Accepts::Batch).description("Deletes the configuration of deleted Deployments."),
    ],
}
