//! Validating, defaulting and conversion webhooks. `docs/how-to/webhooks.md` describes their behavior.
//!
//! Each reconciler puts its `handlers` into the `registry`. A cluster calls them through the `server`, after the `registrar` has written
//! the `certificate`, the webhook `configuration` and the `conversions`. An `embedded` API calls them directly.
//!
//! Handlers run outside any run. The host executes only their reads, which record no dependency. It serves them before a worker starts, and
//! stops them last. It never turns a conversion off, and owns no field of a converted CRD.

mod certificate;
mod configuration;
mod connections;
mod conversions;
#[cfg(feature = "apiserver")]
mod embedded;
pub(crate) mod failures;
pub(crate) mod handlers;
mod list_items;
mod matching;
mod mutation;
pub(crate) mod reads;
mod registered;
mod registrar;
pub(crate) mod registration;
pub(crate) mod registry;
mod restoration;
mod reviews;
mod route;
pub(crate) mod scale;
pub(crate) mod scale_cover;
mod server;
pub(crate) mod stanza;
mod trust;
mod verdict;

use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::request::ObjectRef;
use configurator_resource as resource;
use configurator_tasks::clock::SharedClock;
use configurator_tasks::{TaskKind, Tasks};
use kube::Client;
use tokio::sync::watch;

use self::handlers::Hook;
use self::registrar::Registrar;
use self::registration::Registration;
use self::registry::Registry;
use self::route::Route;
use crate::shards::Shards;
use crate::telemetry::events::Publisher;

/// The time that reviews in progress get when the host stops.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// The settings for serving webhooks to a cluster. Replicas must agree on all of them except the listener.
#[derive(Debug)]
#[non_exhaustive]
pub struct WebhookOptions {
    /// The socket on which the host serves TLS.
    pub listener: TcpListener,
    /// The namespace of the Service and the Secret. Admission webhooks do not apply in it.
    pub namespace: String,
    /// The name of the ValidatingWebhookConfiguration and the MutatingWebhookConfiguration. The host replaces all their webhooks. The
    /// Service, with the port 443, and the Secret have the name `NAME-webhooks`.
    pub name: String,
    /// The host name and port at which the API server reaches the listener without a Service.
    pub authority: Option<http::uri::Authority>,
    /// A Secret with `tls.crt`, `tls.key` and `ca.crt` that another program renews. Default: the host issues its own certificate.
    pub certificate_secret: Option<String>,
    /// The namespaces in which admission webhooks do not apply, besides `namespace` and `kube-system`.
    pub exclude_namespaces: Vec<String>,
}

impl WebhookOptions {
    /// Creates the options for a host behind a Service, with its own certificate.
    #[must_use]
    pub fn new(listener: TcpListener, namespace: &str, name: &str) -> Self {
        Self {
            listener,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            authority: None,
            certificate_secret: None,
            exclude_namespaces: Vec::new(),
        }
    }

    fn service(&self) -> String {
        format!("{}-webhooks", self.name)
    }

    /// Returns the name that the API server expects in the certificate.
    fn server_name(&self) -> String {
        match &self.authority {
            Some(authority) => authority.host().trim_matches(['[', ']']).to_owned(),
            None => format!("{}.{}.svc", self.service(), self.namespace),
        }
    }
}

/// The API server that calls the webhooks.
pub(crate) enum Caller {
    Cluster(Box<WebhookOptions>),
    #[cfg(feature = "apiserver")]
    Embedded(configurator_apiserver::ApiServer),
}

impl Caller {
    /// Returns the Secret with the host's certificate.
    pub(crate) fn secret(&self) -> Option<configurator_core::request::ObjectRef> {
        match self {
            Self::Cluster(options) => Some(configurator_core::request::ObjectRef {
                namespace: options.namespace.clone(),
                name: options
                    .certificate_secret
                    .clone()
                    .unwrap_or_else(|| options.service()),
            }),
            #[cfg(feature = "apiserver")]
            Self::Embedded(_) => None,
        }
    }
}

/// The webhooks of a host.
#[derive(Clone)]
pub struct Webhooks {
    pub(crate) registry: Registry,
    /// `None` on an embedded API.
    registrar: Option<Arc<Registrar>>,
}

impl Webhooks {
    /// Returns the namespaces whose writes never reach a defaulting or validating handler.
    pub(crate) fn exempt_namespaces(&self) -> Vec<String> {
        let options = self.registrar.iter().map(|registrar| &registrar.options);
        let configured = options.flat_map(|options| {
            options
                .exclude_namespaces
                .iter()
                .chain([&options.namespace])
        });
        configured
            .cloned()
            .chain(["kube-system".to_owned()])
            .collect()
    }

    pub(crate) fn new(caller: Caller, client: Client, clock: SharedClock) -> Self {
        let registry = Registry::default();
        let registrar = match caller {
            Caller::Cluster(options) => Some(Arc::new(Registrar::new(
                *options,
                registry.clone(),
                client,
                clock,
            ))),
            #[cfg(feature = "apiserver")]
            Caller::Embedded(server) => {
                server.set_webhooks(Arc::new(registry.clone()));
                None
            }
        };
        Self {
            registry,
            registrar,
        }
    }

    /// Waits until the host has a valid certificate, and has loaded or refused the webhooks that existed at its start. This does not wait for
    /// watches or runs, which may need the webhooks.
    pub async fn ready(&self) {
        self.registry.started().await;
        if let Some(registrar) = &self.registrar {
            registrar.certificate.usable().await;
        }
    }

    /// Waits until the host serves the webhooks of a Configurator. A cluster starts to call them a moment later.
    pub async fn serving(&self, configurator: &ObjectRef) {
        self.registry.serving(configurator).await;
    }

    /// Subscribes to the state of the cluster's webhook configurations. Returns `None` on an embedded API, which needs none.
    pub(crate) fn registration(&self) -> Option<watch::Receiver<Registration>> {
        Some(self.registrar.as_ref()?.registration.subscribe())
    }

    /// Makes a CustomResourceDefinition use the conversion webhook of a ClusterConfigurator.
    pub(crate) async fn register_conversion(
        &self,
        definition: &str,
        declared: &resource::Configurator,
    ) -> Result<(), String> {
        match &self.registrar {
            Some(registrar) => {
                registrar
                    .prepare_conversion(definition, &Route::new(Hook::Convert, declared))
                    .await
            }
            None => Ok(()),
        }
    }

    /// Starts to serve a cluster.
    pub(crate) fn start(
        &self,
        tasks: &Tasks,
        shards: Option<Arc<Shards>>,
        publisher: Publisher,
        seed: u64,
    ) -> Option<RunningServer> {
        let registrar = self.registrar.clone()?;
        tasks.spawn_until_drained(
            TaskKind::Watch,
            tasks.liveness().essential(
                "the registration of webhooks",
                registrar.clone().run(shards, publisher, seed),
            ),
        );
        let own = Tasks::default();
        own.spawn_until_drained(
            TaskKind::Worker,
            tasks
                .liveness()
                .essential("the webhook server", server::run(registrar, own.clone())),
        );
        Some(RunningServer(own))
    }
}

/// The tasks of the server. They outlive the other tasks of the host, because the last runs may still need the webhooks.
pub(crate) struct RunningServer(Tasks);

impl RunningServer {
    pub(crate) async fn stop(self) {
        self.0.drain();
        let _ = tokio::time::timeout(STOP_TIMEOUT, self.0.wait()).await;
    }
}

impl Drop for RunningServer {
    fn drop(&mut self) {
        self.0.abort();
    }
}
