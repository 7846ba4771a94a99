//! The host as a library: the builder for embedders, and the host that it runs.

mod builder;

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::Configurator;
use configurator_core::request::ObjectRef;
use configurator_guest::runtime::GuestRuntime;
use kube::Client;
use tokio::sync::{Semaphore, mpsc, watch};

pub use self::builder::{
    BuildError, DEFAULT_PARTITION_GRACE, DEFAULT_STATE_RETENTION, HostBuilder,
};
use crate::clock::SharedClock;
use crate::controller::call_mode::CallMode;
use crate::controller::namespace_changes::NamespaceChanges;
use crate::controller::namespaces::{self, Namespaces};
use crate::controller::object_watches::ObjectWatches;
use crate::controller::parking::{Availability, Prober};
use crate::controller::partitions;
use crate::controller::pending::CommandLimits;
pub use crate::controller::policies::Unselected;
use crate::controller::policies::{self, Policies};
use crate::controller::quota_usage::QuotaUsage;
use crate::controller::rbac_changes;
use crate::controller::report::HostReport;
use crate::controller::requesters::Requesters;
use crate::controller::run_rates::RunRates;
use crate::controller::supervisor::Supervisor;
use crate::declaration::FlowSet;
use crate::declarative::DeclarativeRequests;
use crate::events::{self, Publisher};
use crate::executor::Executor;
use crate::metrics::Metrics;
use crate::module_source::ModuleSource;
use crate::observer::SharedObserver;
use crate::preview::Previewer;
use crate::recording::Recorder;
use crate::response_budget::ResponseBudget;
use crate::scope::HostScope;
use crate::seal::HostKey;
use crate::sets::Stores;
use crate::shards::{ClaimClient, Election, Shards};
use crate::sinks::configstore::ConfigStore;
use crate::sinks::partitions::Partitions;
use crate::sinks::secretstore::{SecretGenerator, SecretStore};
use crate::tasks::{TaskKind, Tasks};

/// The state that all Configurators of a host share.
pub(crate) struct Shared {
    pub(crate) client: Client,
    pub(crate) config_store: Arc<dyn ConfigStore>,
    pub(crate) secret_store: Arc<dyn SecretStore>,
    pub(crate) secret_generator: Arc<dyn SecretGenerator>,
    pub(crate) partitions: Arc<dyn Partitions>,
    pub(crate) response_budget: ResponseBudget,
    pub(crate) guest: GuestRuntime,
    pub(crate) call_mode: CallMode,
    pub(crate) modules: Arc<dyn ModuleSource>,
    pub(crate) executor: Executor,
    pub(crate) declarative: DeclarativeRequests,
    pub(crate) clock: SharedClock,
    /// The policies for the Configurators of each namespace.
    pub(crate) policies: Policies,
    pub(crate) publisher: Publisher,
    pub(crate) observer: SharedObserver,
    pub(crate) recorder: Option<Arc<Recorder>>,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) availability: Arc<Availability>,
    pub(crate) max_retry_after: Duration,
    pub(crate) max_status_size: u64,
    pub(crate) command_limits: CommandLimits,
    pub(crate) requesters: Arc<Requesters>,
    /// Changes of roles and their bindings.
    pub(crate) rbac_changes: NamespaceChanges,
    /// Limits concurrent permission reviews.
    pub(crate) reviews: Arc<Semaphore>,
    /// The Configurator whose permissions are not reviewed.
    pub(crate) unreviewed: Option<ObjectRef>,
    /// Limits the rate at which runs start in each namespace.
    pub(crate) run_rates: RunRates,
    /// The quota usage of the Configurators in each namespace.
    pub(crate) quota_usage: QuotaUsage,
    pub(crate) namespaces: Namespaces,
    /// The watches of objects.
    pub(crate) object_watches: ObjectWatches,
    /// True if requests to Kubernetes name their Configurator. Configurators then share no watch.
    pub(crate) identifies_requests: bool,
    pub(crate) state_retention: Duration,
    /// The time for which a partition is kept after it is found without its Namespace.
    pub(crate) partition_grace: Duration,
    pub(crate) seed: u64,
    /// The shards that this host holds, if sharding is enabled.
    pub(crate) shards: Option<Arc<Shards>>,
    /// Claims Configurators for this host's group. `None` if sharding is disabled.
    pub(crate) claims: Option<Arc<ClaimClient>>,
    /// The Configurators that this host runs.
    pub(crate) scope: HostScope,
    /// The key that seals machine states.
    pub(crate) state_key: Arc<HostKey>,
    /// The flows that are defined as separate resources. `None` until they are known.
    pub(crate) flows: watch::Sender<Option<Arc<FlowSet>>>,
}

impl Shared {
    /// Returns the stores as the sets of a Configurator use them.
    pub(crate) fn stores_of(&self, configurator: &Configurator) -> Stores {
        Stores {
            config: self.config_store.clone(),
            secrets: self.secret_store.clone(),
            generator: self.secret_generator.clone(),
            partitions: self.partitions.clone(),
            key: self.state_key.clone(),
            namespace: configurator.key.namespace.clone(),
            partition: configurator.partition.clone(),
        }
    }
}

/// A host that has not been started.
pub struct Host {
    shared: Arc<Shared>,
    tasks: Tasks,
    reports: watch::Sender<HostReport>,
    prober: Prober,
    events: mpsc::Receiver<events::HostEvent>,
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
    /// use configurator_host::module_source::ModuleDirectory;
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
        Previewer::new(&self.shared)
    }

    /// Returns the host's metrics.
    #[must_use]
    pub fn metrics(&self) -> Arc<Metrics> {
        self.shared.metrics.clone()
    }

    /// Returns the host's tasks. Call [`Tasks::abort`] on them to stop the host immediately, for example on a second signal.
    #[must_use]
    pub fn tasks(&self) -> Tasks {
        self.tasks.clone()
    }

    /// Runs until `shutdown` resolves, then stops in two stages. First, nothing new starts and current runs may finish. After the grace
    /// period, the remaining tasks are dropped. The next start repairs any unfinished work.
    pub async fn run(self, shutdown: impl Future<Output = ()>) {
        let Self {
            shared,
            tasks,
            reports,
            prober,
            events,
            event_delay,
            grace,
        } = self;
        let clock = shared.clock.clone();
        tasks.spawn(
            TaskKind::Publisher,
            events::publish(shared.client.clone(), events, event_delay),
        );
        tasks.spawn(TaskKind::Worker, prober.run(tasks.clone()));
        if let Some(shards) = &shared.shards {
            let election = Election::new(
                shards.clone(),
                shared.client.clone(),
                shared.config_store.clone(),
                shared.metrics.clone(),
                shared.publisher.clone(),
            );
            tasks.spawn(TaskKind::Election, election.run(tasks.clone()));
        }
        if let Some(recorder) = shared.recorder.clone() {
            let expiry = recorder.expire_periodically(clock.clone());
            tasks.spawn_until_drained(TaskKind::Worker, expiry);
        }
        let watch = TaskKind::Watch;
        tasks.spawn_until_drained(watch, rbac_changes::run(shared.clone()));
        tasks.spawn_until_drained(watch, policies::run(shared.clone()));
        tasks.spawn_until_drained(watch, namespaces::run(shared.clone()));
        tasks.spawn_until_drained(watch, partitions::run(shared.clone()));
        tasks.spawn(
            TaskKind::Worker,
            Supervisor::new(shared, tasks.clone(), reports).run(),
        );
        shutdown.await;
        tasks.drain();
        let is_finished = tokio::select! {
            () = tasks.wait() => true,
            () = clock.sleep(grace) => false,
        };
        if !is_finished {
            tracing::warn!(?grace, "runs are still in progress; the host cancels them");
            tasks.abort();
            tasks.wait().await;
        }
    }
}
