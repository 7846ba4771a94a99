//! The clients, stores and settings that all Configurators of a host share.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::Configurator;
use configurator_core::request::ObjectRef;
use configurator_guest::runtime::GuestRuntime;
use configurator_modules::ModuleSource;
use configurator_sinks::configstore::ConfigStore;
use configurator_sinks::response_budget::ResponseBudget;
use configurator_sinks::secretstore::{SecretGenerator, SecretStore};
use configurator_tasks::clock::SharedClock;
use kube::Client;
use tokio::sync::watch;

use crate::declaration::FlowSet;
use crate::declaration::scope::HostScope;
use crate::effects::call_mode::CallMode;
use crate::effects::declarative::DeclarativeRequests;
use crate::effects::executor::Executor;
use crate::effects::parking::Availability;
use crate::machine::pending::CommandLimits;
use crate::recording::Recorder;
use crate::records::partitions::PartitionGate;
use crate::records::random_keys::RandomKeys;
use crate::records::seal::HostKey;
use crate::sets::Stores;
use crate::shards::{ClaimClient, Shards};
use crate::telemetry::events::Publisher;
use crate::telemetry::metrics::Metrics;
use crate::telemetry::observer::SharedObserver;
use crate::tenancy::Tenancy;
use crate::watching::informers::Informers;

/// The state that all Configurators of a host share.
pub(crate) struct HostContext {
    pub(crate) client: Client,
    pub(crate) arrivals: Arc<crate::records::identity::Arrivals>,
    pub(crate) cache_budgets: Arc<crate::cache::CacheBudgets>,
    /// The sink without its guards, from which caches poll discovery.
    pub(crate) kubernetes: Arc<configurator_sinks::kubernetes::KubernetesSink>,
    pub(crate) clock: SharedClock,
    pub(crate) stores: HostStores,
    pub(crate) handlers: Handlers,
    pub(crate) requests: Requests,
    pub(crate) outputs: Outputs,
    pub(crate) settings: Settings,
    pub(crate) tenancy: Arc<Tenancy>,
    pub(crate) surroundings: crate::sets::Surroundings,
    pub(crate) metrics: Arc<Metrics>,
    /// The watches of objects.
    pub(crate) informers: Informers,
    /// The recent changes of busy objects, which show loops between Configurators.
    pub(crate) lineage: crate::cache::own_writes::SharedLineage,
    pub(crate) stable_parameters: StableParameters,
    pub(crate) volatile: Volatile,
    pub(crate) seed: u64,
    /// `None` if the host serves no webhooks.
    pub(crate) webhooks: Option<crate::webhooks::Webhooks>,
    pub(crate) first_readiness: Arc<crate::first_readiness::FirstReadiness>,
    /// The shards that this host holds, if sharding is enabled.
    pub(crate) shards: Option<Arc<Shards>>,
    /// Claims Configurators for this host's group. `None` if sharding is disabled.
    pub(crate) claims: Option<Arc<ClaimClient>>,
    /// The flows that are defined as separate resources. `None` until they are known.
    pub(crate) flows: watch::Sender<Option<Arc<FlowSet>>>,
}

/// The stores, and the key that seals the records in them.
pub(crate) struct HostStores {
    pub(crate) config_store: Arc<dyn ConfigStore>,
    pub(crate) secret_store: Arc<dyn SecretStore>,
    pub(crate) secret_generator: Arc<dyn SecretGenerator>,
    pub(crate) partitions: Arc<PartitionGate>,
    /// Lets one Configurator at a time change the list of stored modules.
    pub(crate) module_turn: Arc<tokio::sync::Mutex<()>>,
    /// The key that seals machine states with a checksum.
    pub(crate) state_key: Arc<HostKey>,
    /// The reason and the message, while a restart would lose that key.
    pub(crate) key_risk: watch::Sender<Option<(&'static str, String)>>,
}

/// What the host needs to load modules and to call their handlers.
pub(crate) struct Handlers {
    pub(crate) guest: GuestRuntime,
    pub(crate) call_mode: CallMode,
    /// Runs large redactions.
    pub(crate) background: configurator_background::work::Background,
    /// The keys from which calls get secure random numbers.
    pub(crate) random_keys: Arc<RandomKeys>,
    pub(crate) modules: Arc<dyn ModuleSource>,
}

/// What the host needs to execute the requests of handlers.
pub(crate) struct Requests {
    pub(crate) response_budget: ResponseBudget,
    pub(crate) executor: Executor,
    pub(crate) declarative: DeclarativeRequests,
    pub(crate) availability: Arc<Availability>,
}

/// The recipients of what happens in a host.
pub(crate) struct Outputs {
    pub(crate) publisher: Publisher,
    pub(crate) observer: SharedObserver,
    pub(crate) recorder: Option<Arc<Recorder>>,
}

/// The settings that apply to all Configurators.
pub(crate) struct Settings {
    pub(crate) max_retry_after: Duration,
    pub(crate) max_status_size: u64,
    pub(crate) command_limits: CommandLimits,
    /// The Configurator whose permissions the host does not review.
    pub(crate) unreviewed: Option<ObjectRef>,
    /// True if requests to Kubernetes name their Configurator. Configurators then share no watch.
    pub(crate) identifies_requests: bool,
    pub(crate) state_retention: Duration,
    /// The time for which the host keeps a namespace's part of the stores after finding that the Namespace is missing.
    pub(crate) partition_grace: Duration,
    /// False if nothing is ever restored into the cluster.
    pub(crate) detects_restores: bool,
    /// The Configurators that this host runs.
    pub(crate) scope: HostScope,
}

/// A value of `spec.parameters`.
type Parameters = Arc<BTreeMap<String, serde_json::Value>>;

/// The digest and the parameters of each Configurator's stable version on this host, by uid. Plans need them.
#[derive(Default)]
pub(crate) struct StableParameters(parking_lot::Mutex<HashMap<String, (String, Parameters)>>);

impl StableParameters {
    pub(crate) fn set(&self, uid: &str, stable: Option<(String, Parameters)>) {
        match stable {
            Some(stable) => self.0.lock().insert(uid.to_owned(), stable),
            None => self.0.lock().remove(uid),
        };
    }

    /// Returns the parameters, if the stable version has this module.
    pub(crate) fn of(&self, uid: &str, digest: &str) -> Option<Parameters> {
        let all = self.0.lock();
        let (_, inline) = all.get(uid).filter(|(stable, _)| stable == digest)?;
        Some(inline.clone())
    }
}

impl HostContext {
    /// Returns the stores that a Configurator's sets use.
    pub(crate) fn stores_of(&self, configurator: &Configurator) -> Stores {
        Stores {
            config: self.stores.config_store.clone(),
            secrets: self.stores.secret_store.clone(),
            generator: self.stores.secret_generator.clone(),
            partitions: self.stores.partitions.clone(),
            key: self.stores.state_key.clone(),
            namespace: configurator.key.namespace.clone(),
            partition: configurator.partition.clone(),
            last_reads: Default::default(),
        }
    }
}

/// The data that is lost with this host, although the objects of its API remain.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Volatile {
    /// The keys of handlers.
    pub(crate) keys: bool,
    /// True if handlers may write keys even so.
    pub(crate) allows_keys: bool,
    /// The host's own records.
    pub(crate) records: bool,
    /// The secrets of handlers, and the state key.
    pub(crate) secrets: bool,
}
