//! The host as a library: [`HostBuilder`] builds a [`Host`], which you run in your own program.

pub(crate) mod builder;
mod key_monitor;
mod store_watches;

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

pub use configurator_core::capability::Capabilities;
use configurator_core::request::SinkName;
use configurator_tasks::{TaskKind, Tasks};
use tokio::sync::{mpsc, watch};

pub use self::builder::{BuildError, HostBuilder};
use crate::configurator::supervisor::Supervisor;
use crate::deletion::partitions;
use crate::effects::parking::Prober;
use crate::host_context::HostContext;
pub use crate::machine::pending::CommandLimits;
use crate::preview::Previewer;
use crate::shards::Election;
use crate::telemetry::events;
use crate::telemetry::metrics::Metrics;
use crate::telemetry::report::HostReport;
use crate::tenancy::namespaces;
use crate::tenancy::policies;
pub use crate::tenancy::policies::DefaultPolicy;
use crate::tenancy::rbac_changes;
use crate::webhooks::Webhooks;

/// A host that has not started yet.
pub struct Host {
    context: Arc<HostContext>,
    tasks: Tasks,
    reports: watch::Sender<HostReport>,
    prober: Prober,
    events: mpsc::Receiver<events::AttributedEvent>,
    event_delay: Duration,
    grace: Duration,
}

impl Host {
    /// Returns a builder for a host.
    ///
    /// # Example
    /// ```no_run
    /// # async fn embed(client: kube::Client) -> Result<(), Box<dyn std::error::Error>> {
    /// use configurator_host::host::Host;
    /// use configurator_host::modules::ModuleDirectory;
    ///
    /// let host = Host::builder().client(client).modules(ModuleDirectory::new("modules")).build()?;
    /// host.run(async { tokio::signal::ctrl_c().await.unwrap_or_default() }).await;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn builder() -> HostBuilder {
        HostBuilder::default()
    }

    /// Subscribes to the host's status reports.
    #[must_use]
    pub fn report(&self) -> watch::Receiver<HostReport> {
        self.reports.subscribe()
    }

    /// Returns a handle that previews changes before the host makes them. It works while the host runs.
    #[must_use]
    pub fn previewer(&self) -> Previewer {
        Previewer::new(&self.context)
    }

    /// Returns a check for a liveness probe. It names the loops that make no progress. A loop that waits for a server does not count.
    pub fn liveness_check(&self) -> impl Fn() -> Vec<String> + Clone + Send + Sync + use<> {
        let liveness = self.tasks.liveness().clone();
        let unavailable = self.context.requests.availability.unavailable();
        move || {
            // Only runs wait for HTTP endpoints.
            if unavailable
                .borrow()
                .keys()
                .any(|server| server.sink != SinkName::Http)
            {
                liveness.record_outage();
            }
            liveness.stalled()
        }
    }

    /// Returns a check for a readiness probe, in addition to [`HostReport::is_ready`] or [`Webhooks::ready`]. It names what a new replica
    /// lacks to replace another one. Once it has returned `None`, it always does.
    pub fn first_readiness_check(
        &self,
    ) -> impl Fn() -> Option<String> + Clone + Send + Sync + use<> {
        let readiness = self.context.first_readiness.clone();
        move || readiness.awaited()
    }

    /// Returns a source of annotations for the Lease of a host without shards. They name the statuses that the host cannot keep current.
    pub fn lease_annotations(&self) -> impl Fn() -> BTreeMap<String, String> + Send + Sync + use<> {
        let metrics = self.metrics();
        move || metrics.lapse_annotations()
    }

    /// Returns the host's webhooks, if it serves any.
    #[must_use]
    pub fn webhooks(&self) -> Option<Webhooks> {
        self.context.webhooks.clone()
    }

    /// Returns the host's metrics.
    #[must_use]
    pub fn metrics(&self) -> Arc<Metrics> {
        self.context.metrics.clone()
    }

    /// Returns the host's tasks. Call [`Tasks::abort`] on them to stop the host immediately, for example on a second signal.
    #[must_use]
    pub fn tasks(&self) -> Tasks {
        self.tasks.clone()
    }

    /// Runs until `shutdown` resolves, then stops in two stages. First, nothing new starts and current runs may finish. After the grace
    /// period, the host drops the remaining tasks. The next start repairs any unfinished work.
    pub async fn run(self, shutdown: impl Future<Output = ()>) {
        let (tasks, clock, grace) = (self.tasks(), self.context.clock.clone(), self.grace);
        let webhook_server = self.webhooks().and_then(|webhooks| {
            webhooks.start(
                &tasks,
                self.context.shards.clone(),
                self.context.outputs.publisher.clone(),
                self.context.seed,
            )
        });
        self.start();
        shutdown.await;
        tasks.drain();
        let is_finished = tokio::select! {
            biased;
            () = tasks.wait() => true,
            () = clock.sleep(grace) => false,
        };
        if !is_finished {
            tracing::warn!(?grace, "runs are still in progress; the host cancels them");
            tasks.abort();
            tasks.wait().await;
        }
        if let Some(server) = webhook_server {
            server.stop().await;
        }
    }

    /// Spawns the tasks of the host. This function is neither generic nor async, so the crates that run a host do not compile it again.
    fn start(self) {
        let Self {
            context,
            tasks,
            reports,
            prober,
            events,
            event_delay,
            grace: _,
        } = self;
        context.stores.partitions.start();
        let liveness = tasks.liveness();
        tasks.spawn(
            TaskKind::Publisher,
            events::drain(
                context.client.clone(),
                context.clock.clone(),
                events,
                event_delay,
            ),
        );
        tasks.spawn(
            TaskKind::Worker,
            liveness.essential("the probes of servers", prober.run(tasks.clone())),
        );
        if let Some(shards) = &context.shards {
            let election = Election::new(
                shards.clone(),
                context.client.clone(),
                context.stores.config_store.clone(),
                context.metrics.clone(),
                context.outputs.publisher.clone(),
            );
            tasks.spawn(
                TaskKind::Election,
                liveness.essential("the election", election.run(tasks.clone(), context.seed)),
            );
        }
        if let Some(recorder) = context.outputs.recorder.clone() {
            let expiry = recorder.expire_periodically(context.clock.clone());
            tasks.spawn_until_drained(TaskKind::Worker, expiry);
        }
        let watch = TaskKind::Watch;
        let (tenancy, client, seed) = (&context.tenancy, &context.client, context.seed);
        tasks.spawn_until_drained(
            watch,
            liveness.essential(
                "the watch of roles",
                rbac_changes::run(tenancy.clone(), client.clone(), seed),
            ),
        );
        tasks.spawn_until_drained(
            watch,
            liveness.essential(
                "the watch of policies",
                policies::run(tenancy.clone(), client.clone(), seed),
            ),
        );
        tasks.spawn_until_drained(
            watch,
            liveness.essential(
                "the watch of namespaces",
                namespaces::run(tenancy.clone(), client.clone(), seed),
            ),
        );
        let readiness = context.first_readiness.clone();
        let client = context.client.clone();
        let write_entry = move |key, entry: configurator_resource::HostStatus| {
            let client = client.clone();
            async move {
                crate::configurator::status::write_host(&client, &key, &entry.name, Some(&entry))
                    .await
            }
        };
        tasks.spawn_until_drained(
            watch,
            readiness.run(reports.subscribe(), context.metrics.clone(), write_entry),
        );
        tasks.spawn_until_drained(watch, partitions::run(context.clone()));
        tasks.spawn_until_drained(watch, crate::host::store_watches::run(context.clone()));
        tasks.spawn_until_drained(watch, crate::host::key_monitor::run(context.clone()));
        tasks.spawn(
            TaskKind::Worker,
            liveness.essential(
                "the supervisor",
                Supervisor::new(context, tasks.clone(), reports).run(),
            ),
        );
    }
}
