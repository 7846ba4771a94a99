//! Sinks send requests to their servers and classify the failures.
//!
//! The core decides whether to retry. The sinks for Kubernetes and HTTP send a request once, and only the cluster's client repeats it after
//! a 401, with a renewed credential. A store may resend a request within one operation, where that is safe:
//!
//! - Every store repeats a conditional write that conflicts with another writer.
//! - The stores in the cluster resend a write up to three times after a 409 from admission.
//! - The store on etcd resends after a transient error until the timeout expires, and after a new login. If etcd refuses a batch, it
//!   resends each request separately.
//! - The store on Vault resends a request that Vault did not execute, to another node or after a new login.
//!
//! Each failure of a command that may follow its start is an unknown outcome, which no run resends unless the command is repeatable. Only
//! commands and HTTP writes have timeouts that may exceed half a Lease. A failure behind a kubelet is never an outage of the API.

pub mod cipher;
pub mod configstore;
pub mod credentials;
pub mod exchange;
pub mod extensions;
#[cfg(feature = "http")]
pub mod http;
pub mod kubernetes;
pub mod partitions;
pub mod random;
pub mod response_budget;
pub mod secretstore;
pub mod throttle;
pub mod warnings;

mod blobs;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_background::owners::Owner;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::partition::Partition;
use configurator_core::request::{ObjectRef, SinkName};
use configurator_core::result::SinkResponse;
use configurator_core::service_account::ServiceAccount;

pub use self::blobs::StoreWatch;
pub use self::blobs::{WatchFeed, WatchedVersion};
use self::configstore::{Companion, Fence};
use crate::response_budget::ResponseReservation;

/// Executes the operations of one server.
///
/// # Guarantees
/// - One call is one attempt, although a store may resend a request where that is safe. The caller decides whether and when to retry.
/// - The sink classifies every failure. The fault states what happened and where.
/// - Dropping the future may leave the outcome unknown, but never causes a partial write.
#[async_trait]
pub trait Sink: Send + Sync + 'static {
    /// Executes one operation. Sends exactly the operation that the host authorized.
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault>;

    /// Returns whether the host must read [`Scope::credentials`] for this HTTP sink. A sink with scripted responses needs none.
    fn needs_credentials(&self) -> bool {
        true
    }

    /// Checks that the server is reachable.
    async fn probe(&self) -> Result<(), Fault>;
}

/// The context in which a sink executes an operation.
#[derive(Debug, Clone, Default)]
pub struct Scope {
    /// The Configurator's namespace and name.
    pub configurator: ObjectRef,
    /// The Configurator's own [`Partition`] of the stores.
    pub partition: Partition,
    /// The ServiceAccount to impersonate in Kubernetes. With `None`, the sink uses the host's identity.
    pub service_account: Option<ServiceAccount>,
    /// Identifies the Configurator as the owner of background work. Its handler calls have the same `owner`.
    pub owner: Owner,
    /// The request's name.
    pub request_name: String,
    /// The object for which the host sends the request, as `namespace/name`.
    pub object: String,
    /// True if the request belongs to the deletion of that object.
    pub is_cleanup: bool,
    /// The run's attempt number, starting at 1.
    pub attempt: u32,
    /// Identifies the effect of an HTTP request, as its `Idempotency-Key`. Empty for a request without one.
    pub idempotency_key: String,
    /// The timeout for one attempt. `None` uses the sink's default.
    pub timeout: Option<Duration>,
    /// The memory reservation for the response.
    pub reservation: ResponseReservation,
    /// The [fences](Fence) that must still be current for a config store write to succeed.
    pub fences: Vec<Fence>,
    /// Additional keys to write in the same config store transaction.
    pub companion: Companion,
    /// Receives the warnings that a server attaches to its response.
    pub warnings: warnings::WarningHandler,
    /// Tells the host's read cache on whose behalf the request is sent. A sink that wraps another passes it on unchanged.
    pub cache: Option<configurator_core::run::Attachment>,
    /// The credentials for a request to a [named endpoint](AuthorizedOperation::endpoint). Only the HTTP sink itself receives them.
    pub credentials: Option<Arc<credentials::Credentials>>,
    /// Receives what the host's own sinks know about an HTTP request. A sink that wraps another passes it on unchanged.
    pub exchange: exchange::Exchange,
}

/// The sinks of a host.
#[derive(Clone)]
pub struct Sinks {
    /// The Kubernetes API.
    pub kubernetes: Arc<dyn Sink>,
    /// The config store.
    pub configstore: Arc<dyn Sink>,
    /// The secret store.
    pub secretstore: Arc<dyn Sink>,
    /// HTTP endpoints.
    pub http: Arc<dyn Sink>,
    /// The extensions, which a program adds when it embeds the host.
    pub extension: Arc<dyn Sink>,
}

impl Sinks {
    /// Wraps each sink in another sink.
    #[must_use]
    pub fn wrap<S: Sink>(self, wrap: impl Fn(Arc<dyn Sink>) -> S) -> Self {
        Self {
            kubernetes: Arc::new(wrap(self.kubernetes)),
            configstore: Arc::new(wrap(self.configstore)),
            secretstore: Arc::new(wrap(self.secretstore)),
            http: Arc::new(wrap(self.http)),
            extension: Arc::new(wrap(self.extension)),
        }
    }

    /// Returns the sink with this name.
    #[must_use]
    pub fn get(&self, name: SinkName) -> &Arc<dyn Sink> {
        match name {
            SinkName::Kubernetes => &self.kubernetes,
            SinkName::Configstore => &self.configstore,
            SinkName::Secretstore => &self.secretstore,
            SinkName::Http => &self.http,
            SinkName::Extension => &self.extension,
        }
    }
}

/// A placeholder for a sink that the host was built without.
#[derive(Debug, Clone, Copy)]
pub struct AbsentSink(pub SinkName);

#[async_trait]
impl Sink for AbsentSink {
    async fn execute(&self, _: &AuthorizedOperation, _: &Scope) -> Result<SinkResponse, Fault> {
        Err(Fault::new(
            FaultKind::UnsupportedResourceOperation,
            format!(
                "this host has no {} sink; use a host that includes this sink",
                self.0
            ),
        ))
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// Returns whether an HTTP method is safe, meaning that it changes nothing (RFC 9110, section 9.2.1).
pub fn is_safe(method: &str) -> bool {
    configurator_core::effect::is_safe(method)
}

/// Returns the fault for an operation that reached the wrong sink.
pub fn misrouted(operation: &AuthorizedOperation, sink: SinkName) -> Fault {
    Fault::new(
        FaultKind::UnsupportedResourceOperation,
        format!(
            "a request for the {} sink was routed to the {sink} sink",
            operation.sink()
        ),
    )
}
