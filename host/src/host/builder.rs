//! The builder of a host, and the defaults of its settings.
//!
//! A *sink* is the part of the host that executes requests. A *partition* is the part of the config store and the secret store that belongs
//! to one namespace.

use std::sync::Arc;
use std::time::Duration;

use configurator_background::memory::available_memory;
use configurator_background::work::Background;
use configurator_cluster::{self as cluster, Cluster};
use configurator_core::backoff::DEFAULT_MAX_RETRY_AFTER;
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use configurator_core::handler::DEFAULT_MAX_STATUS_SIZE;
use configurator_core::request::ObjectRef;
#[cfg(not(feature = "http"))]
use configurator_core::request::SinkName;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::{GuestError, GuestRuntime};
use configurator_modules::{ModuleDirectory, ModuleSource, PanicGuard, PolicyCheckedSource};
#[cfg(not(feature = "http"))]
use configurator_sinks::AbsentSink;
use configurator_sinks::configstore::{
    ClaimedStore, ConfigStore, ConfigstoreSink, EmbeddedConfigStore,
};
use configurator_sinks::extensions::Extensions;
#[cfg(feature = "http")]
use configurator_sinks::http::{HttpOptions, HttpSink};
use configurator_sinks::kubernetes::KubernetesSink;
use configurator_sinks::response_budget::{RESPONSE_MEMORY, ResponseBudget};
use configurator_sinks::secretstore::{
    EmbeddedSecretStore, RandomSecrets, SealingKey, SecretGenerator, SecretStore, SecretstoreSink,
};
use configurator_sinks::{Sink, Sinks};
use configurator_tasks::Tasks;
use configurator_tasks::clock::{Clock, SharedClock, SystemClock};
use tokio::sync::{Semaphore, watch};

use super::Host;
use crate::cache::{CacheBudgets, CachingSink, READ_CACHE_MEMORY};
use crate::declaration::scope::HostScope;
use crate::effects::call_mode::CallMode;
use crate::effects::declarative::DeclarativeRequests;
use crate::effects::executor::Executor;
use crate::effects::parking::{Availability, Prober};
use crate::first_readiness::FirstReadiness;
use crate::host_context::{
    Handlers, HostContext, HostStores, Outputs, Requests, Settings, Volatile,
};
use crate::machine::pending::CommandLimits;
use crate::recording::Recorder;
use crate::records::partitions::PartitionGate;
use crate::records::partitions::records::Records;
use crate::records::random_keys::RandomKeys;
use crate::records::seal::{HostKey, StateKey};
use crate::shards::{ClaimClient, Sharding, ShardingError, Shards};
use crate::telemetry::events::Publisher;
use crate::telemetry::metrics::Metrics;
use crate::telemetry::observer::{NoObserver, RunObserver, SharedObserver};
use crate::telemetry::report::HostReport;
use crate::tenancy::Tenancy;
use crate::tenancy::namespaces::Namespaces;
use crate::tenancy::permissions::MAX_REVIEWS;
use crate::tenancy::policies::{DefaultPolicy, Policies};
use crate::tenancy::quota_usage::QuotaUsage;
use crate::tenancy::requesters::Requesters;
use crate::tenancy::run_rates::RunRates;
use crate::watching::informers::Informers;
use crate::webhooks::{Caller, WebhookOptions, Webhooks};

/// The reason why building a host failed.
#[derive(Debug, thiserror::Error)]
pub enum BuildError {
    /// The builder has no client.
    #[error("a host needs a Kubernetes client: call `client`")]
    NoClient,
    /// The engine for modules failed to start.
    #[error(transparent)]
    Guest(#[from] GuestError),
    /// The builder could not create the key for the in-memory secret store.
    #[error(transparent)]
    Secrets(#[from] configurator_sinks::secretstore::KeyError),
    /// The sharding settings are invalid.
    #[error(transparent)]
    Sharding(#[from] ShardingError),
    /// The scope is limited, but the host does not claim its Configurators.
    #[error(
        "a host whose scope is limited must claim its Configurators with Leases: call `sharding`, with a name for the hosts that have this scope"
    )]
    Scope,
}

/// The default time for which the states of machines outlive their Configurator.
pub const DEFAULT_STATE_RETENTION: Duration = Duration::from_secs(30 * 24 * 3600);

/// The default time for which the host keeps a partition whose Namespace is missing.
pub const DEFAULT_PARTITION_GRACE: Duration = Duration::from_secs(7 * 24 * 3600);

/// Builds a [`Host`]. Only [`client`](Self::client) is required. If you omit a store, the host uses an in-memory store.
#[derive(Default)]
pub struct HostBuilder {
    cluster: Option<Cluster>,
    config_store: Option<Arc<dyn ConfigStore>>,
    secret_store: Option<Arc<dyn SecretStore>>,
    secret_generator: Option<Arc<dyn SecretGenerator>>,
    sink_decorator: Option<Box<dyn FnOnce(Sinks) -> Sinks + Send>>,
    #[cfg(feature = "http")]
    http: HttpOptions,
    #[cfg(feature = "http")]
    http_sink: Option<Arc<dyn Sink>>,
    extensions: Extensions,
    modules: Option<Arc<dyn ModuleSource>>,
    clock: Option<SharedClock>,
    policy: Option<Capabilities>,
    default_policy: Option<DefaultPolicy>,
    guest: Option<GuestRuntime>,
    guest_options: Option<GuestOptions>,
    response_memory: Option<u64>,
    read_cache_memory: Option<u64>,
    background: Background,
    call_mode: CallMode,
    observer: Option<SharedObserver>,
    recorder: Option<Recorder>,
    identifies_requests: bool,
    unreviewed: Option<ObjectRef>,
    event_delay: Duration,
    grace: Option<Duration>,
    max_retry_after: Option<Duration>,
    max_status_size: Option<u64>,
    command_limits: CommandLimits,
    state_retention: Option<Duration>,
    partition_grace: Option<Duration>,
    seed: Option<u64>,
    sharding: Option<Sharding>,
    incarnation: Option<u32>,
    scope: HostScope,
    state_key: Option<StateKey>,
    has_predictable_random: bool,
    ignores_restores: bool,
    webhooks: Option<Caller>,
    volatile: Volatile,
}

impl HostBuilder {
    /// Sets the Kubernetes API: a cluster from [`cluster::connect`], or the client of another API, such as an embedded one. These clients
    /// do not retry on their own. A custom client should not retry either.
    #[must_use]
    pub fn client(mut self, cluster: impl Into<Cluster>) -> Self {
        self.cluster = Some(cluster.into());
        self
    }

    /// Sets the config store. Default: in memory.
    #[must_use]
    pub fn config_store(mut self, store: impl ConfigStore) -> Self {
        self.config_store = Some(Arc::new(store));
        self
    }

    /// Declares that the keys of handlers are lost with this host, although the objects of its API remain. A Configurator that may write
    /// keys then runs only its webhooks and cleanups, unless you set [`keys_in_memory`](Self::keys_in_memory). Default: false.
    #[must_use]
    pub const fn volatile_config_store(mut self, is_volatile: bool) -> Self {
        self.volatile.keys = is_volatile;
        self
    }

    /// Lets handlers write to a [volatile config store](Self::volatile_config_store), because their keys are only a cache. Default: false.
    #[must_use]
    pub const fn keys_in_memory(mut self, is_allowed: bool) -> Self {
        self.volatile.allows_keys = is_allowed;
        self
    }

    /// Like [`volatile_config_store`](Self::volatile_config_store), for the host's own records. Sets, machines and ledgers need them, and
    /// a Configurator that may send a POST or PATCH waits for them.
    #[must_use]
    pub const fn volatile_records(mut self, is_volatile: bool) -> Self {
        self.volatile.records = is_volatile;
        self
    }

    /// Like [`volatile_config_store`](Self::volatile_config_store), for the secrets of handlers and the state key of sets and machines.
    #[must_use]
    pub const fn volatile_secret_store(mut self, is_volatile: bool) -> Self {
        self.volatile.secrets = is_volatile;
        self
    }

    /// Sets the secret store. Default: in memory, encrypted with a random key.
    #[must_use]
    pub fn secret_store(mut self, store: impl SecretStore) -> Self {
        self.secret_store = Some(Arc::new(store));
        self
    }

    /// Sets the generator for secret values that a request asks the host to create. Default: random values.
    #[must_use]
    pub fn secret_generator(mut self, generator: impl SecretGenerator) -> Self {
        self.secret_generator = Some(Arc::new(generator));
        self
    }

    /// Sets which non-public addresses HTTP requests may reach. Default: none.
    #[cfg(feature = "http")]
    #[must_use]
    pub fn http(mut self, options: HttpOptions) -> Self {
        self.http = options;
        self
    }

    /// Sets a custom sink for HTTP requests.
    #[cfg(feature = "http")]
    #[must_use]
    pub fn http_sink(mut self, sink: impl Sink) -> Self {
        self.http_sink = Some(Arc::new(sink));
        self
    }

    /// Adds a sink for requests to the extension with this name. The sink receives only operations that the Configurator's capabilities and
    /// the host's policy allow. It reads them from [`Operation::Extension`](configurator_core::request::Operation::Extension). Default:
    /// none.
    #[must_use]
    pub fn extension(mut self, name: impl Into<String>, sink: impl Sink) -> Self {
        self.extensions.add(name, Arc::new(sink));
        self
    }

    /// Skips the permission review of one Configurator, which takes up to 256 requests. Its `Permitted` condition then stays `Unknown`.
    #[must_use]
    pub fn skip_permission_review(mut self, configurator: ObjectRef) -> Self {
        self.unreviewed = Some(configurator);
        self
    }

    /// Delays Events for up to this time, or until 64 are queued, so that current runs take priority. A host that stops publishes the
    /// delayed Events immediately, but a crash loses them. Default: no delay.
    #[must_use]
    pub const fn event_delay(mut self, delay: Duration) -> Self {
        self.event_delay = delay;
        self
    }

    /// Wraps the sinks, to observe or change requests and responses.
    #[must_use]
    pub fn decorate_sinks(
        mut self,
        decorate: impl FnOnce(Sinks) -> Sinks + Send + 'static,
    ) -> Self {
        self.sink_decorator = Some(Box::new(decorate));
        self
    }

    /// Adds the Configurator's name to each of its Kubernetes requests, in the header `x-configurator`. Configurators then do not share
    /// watches. Default: off.
    #[must_use]
    pub fn identify_requests(mut self) -> Self {
        self.identifies_requests = true;
        self
    }

    /// Sets the source of modules. Default: files under the current directory.
    #[must_use]
    pub fn modules(mut self, source: impl ModuleSource) -> Self {
        self.modules = Some(Arc::new(source));
        self
    }

    /// Sets the clock. Default: the system clock.
    #[must_use]
    pub fn clock(mut self, clock: impl Clock) -> Self {
        self.clock = Some(Arc::new(clock));
        self
    }

    /// Sets the upper bound on capabilities. A Configurator cannot grant anything outside it. Default: everything is allowed, so a
    /// Configurator's own capabilities decide.
    #[must_use]
    pub fn policy(mut self, policy: Capabilities) -> Self {
        self.policy = Some(policy);
        self
    }

    /// Sets the rule for namespaces that no [`ConfiguratorPolicy`](configurator_resource::policy::ConfiguratorPolicy) selects. Default:
    /// [`DefaultPolicy::Denied`]. Consider [`DefaultPolicy::Allowed`] for an API without RBAC, such as the embedded one.
    #[must_use]
    pub fn default_policy(mut self, default_policy: DefaultPolicy) -> Self {
        self.default_policy = Some(default_policy);
        self
    }

    /// Sets the module runtime, so that several hosts can share it.
    #[must_use]
    pub fn guest(mut self, guest: GuestRuntime) -> Self {
        self.guest = Some(guest);
        self
    }

    /// Sets the options of the module runtime. They have no effect if you set a shared runtime.
    #[must_use]
    pub fn guest_options(mut self, options: GuestOptions) -> Self {
        self.guest_options = Some(options);
        self
    }

    /// Sets the memory budget for responses to runs in progress, in bytes. The minimum is
    /// [`MIN_RESPONSE_MEMORY`](configurator_sinks::response_budget::MIN_RESPONSE_MEMORY). A request waits until memory is available for its
    /// response. Default: an eighth of the process's memory limit.
    #[must_use]
    pub fn response_memory(mut self, bytes: u64) -> Self {
        self.response_memory = Some(bytes);
        self
    }

    /// Sets the memory budget for the objects that answer cached reads, in bytes. One namespace or ClusterConfigurator gets at most half of
    /// what the others leave. Default: an eighth of the process's memory limit, and at least 32 MiB.
    pub fn read_cache_memory(mut self, bytes: u64) -> Self {
        self.read_cache_memory = Some(bytes);
        self
    }

    /// Sets where the host processes large responses. This has no effect if the host calls handlers in virtual time. Default:
    /// [`Background::default`], which an embedded API shares.
    #[must_use]
    pub fn background(mut self, background: Background) -> Self {
        self.background = background;
        self
    }

    /// Sets how the host calls handlers. Default: in parallel.
    #[must_use]
    pub fn call_mode(mut self, mode: CallMode) -> Self {
        self.call_mode = mode;
        self
    }

    /// Records runs, so that you can replay their calls. Default: no recording.
    #[must_use]
    pub fn recorder(mut self, recorder: Recorder) -> Self {
        self.recorder = Some(recorder);
        self
    }

    /// Sets an observer of runs. Default: none.
    #[must_use]
    pub fn observer(mut self, observer: impl RunObserver) -> Self {
        self.observer = Some(Arc::new(observer));
        self
    }

    /// Sets how long runs may take to finish when the host stops. Default: 30 s.
    #[must_use]
    pub fn grace(mut self, grace: Duration) -> Self {
        self.grace = Some(grace);
        self
    }

    /// Sets the longest `Retry-After` that the host honors. The host reduces longer values to this limit. Default: 1 h.
    #[must_use]
    pub fn max_retry_after(mut self, max_retry_after: Duration) -> Self {
        self.max_retry_after = Some(max_retry_after);
        self
    }

    /// Sets the largest status, in bytes, that handlers may give an object. Every client that watches the object receives the status.
    /// Default: [`DEFAULT_MAX_STATUS_SIZE`].
    #[must_use]
    pub fn max_status_size(mut self, bytes: u64) -> Self {
        self.max_status_size = Some(bytes);
        self
    }

    /// Sets how long machine states stay valid after their Configurator is deleted, in case it is recreated with the same name. Zero
    /// invalidates them immediately. Default: 30 days.
    #[must_use]
    pub fn state_retention(mut self, retention: Duration) -> Self {
        self.state_retention = Some(retention);
        self
    }

    /// Sets whether the host prepares for restores from a backup, and detects them. Default: `true`.
    ///
    /// Turn it off only for a throwaway cluster. The host then marks no Namespace, and removes a partition as soon as it sees the deletion of
    /// its Namespace.
    #[must_use]
    pub fn detect_restores(mut self, detects: bool) -> Self {
        self.ignores_restores = !detects;
        self
    }

    /// Sets how long the host keeps the store partition of a deleted Namespace, counted from its first warning. Default: 7 days.
    #[must_use]
    pub fn partition_grace(mut self, grace: Duration) -> Self {
        self.partition_grace = Some(grace);
        self
    }

    /// Sets the Command limits for each Configurator with a machine. Default: 1,000 pending Commands, and the host deletes finished
    /// Commands after seven days.
    #[must_use]
    pub fn command_limits(mut self, limits: CommandLimits) -> Self {
        self.command_limits = limits;
        self
    }

    /// Sets the seed for all jitter. Default: random.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Shares the objects with other hosts of the same cluster. The hosts must also share the config store and the secret store. Default:
    /// this host handles every object.
    #[must_use]
    pub fn sharding(mut self, sharding: Sharding) -> Self {
        self.sharding = Some(sharding);
        self
    }

    /// Sets the number that follows the host's name in its Leases, and so decides its shards. Default: a random one, whatever the seed,
    /// because two processes with the same number would both hold a shard. Only a test that must repeat itself sets it.
    #[must_use]
    pub fn incarnation(mut self, number: u32) -> Self {
        self.incarnation = Some(number);
        self
    }

    /// Limits the Configurators that this host runs. Default: all.
    ///
    /// A limited scope requires [`sharding`](Self::sharding). Hosts with the same [`Sharding::name`] form a group and must have the same
    /// scope. Scopes of different groups may overlap, because one group claims each Configurator with a Lease. If a Configurator moves to
    /// another scope, the first group lets its runs finish before the other group starts.
    #[must_use]
    pub fn scope(mut self, scope: HostScope) -> Self {
        self.scope = scope;
        self
    }

    /// Derives all random numbers of handlers from the `seed` in their input, as scenarios do. Use this only in tests, because anyone who
    /// knows a run's id can compute the numbers. Default: secure random numbers depend on the [state key](Self::state_key).
    #[must_use]
    pub fn predictable_random(mut self) -> Self {
        self.has_predictable_random = true;
        self
    }

    /// Sets the key that seals machine states, and from which handlers get secure random numbers. Default: the key in the secret store
    /// under `configurator.dev/state-key`. The host creates that key if the store has no record of it.
    #[must_use]
    pub fn state_key(mut self, key: StateKey) -> Self {
        self.state_key = Some(key);
        self
    }

    /// Serves the webhooks of Configurators to the cluster. Default: the host refuses a Configurator with `spec.webhooks`.
    #[must_use]
    pub fn webhooks(mut self, options: WebhookOptions) -> Self {
        self.webhooks = Some(Caller::Cluster(Box::new(options)));
        self
    }

    /// Lets an embedded API call the webhooks of this host's Configurators, instead of those of any earlier host.
    #[cfg(feature = "apiserver")]
    #[must_use]
    pub fn embedded_webhooks(mut self, server: configurator_apiserver::ApiServer) -> Self {
        self.webhooks = Some(Caller::Embedded(server));
        self
    }

    /// Builds the host without starting it or contacting any server.
    ///
    /// # Errors
    /// Fails if no client is set or the module engine cannot start. `BuildError` lists the other causes, such as a limited scope without
    /// sharding.
    pub fn build(self) -> Result<Host, BuildError> {
        let mut cluster = self.cluster.ok_or(BuildError::NoClient)?;
        if self
            .config_store
            .as_ref()
            .is_some_and(ConfigStore::is_in_cluster)
            || self
                .secret_store
                .as_ref()
                .is_some_and(SecretStore::is_in_cluster)
        {
            cluster = cluster::reserved_secrets::hide(cluster);
        }
        let clock = self.clock.unwrap_or_else(|| Arc::new(SystemClock));
        let config_store = self
            .config_store
            .unwrap_or_else(|| Arc::new(EmbeddedConfigStore::memory()));
        let seed = self
            .seed
            .unwrap_or_else(|| getrandom::u64().unwrap_or_default());
        let consistent_client = cluster::with_consistent_lists(cluster.client.clone());
        let retrying_client = cluster::with_seeded_retries(&consistent_client, seed);
        let config_store = if config_store.is_shared() {
            Arc::new(ClaimedStore::new(config_store, retrying_client.clone()))
        } else {
            config_store
        };
        let secret_store = match self.secret_store {
            Some(store) => store,
            None => Arc::new(EmbeddedSecretStore::memory(&SealingKey::random()?)),
        };
        let state_key = Arc::new(HostKey::new(secret_store.clone(), self.state_key));
        let random_keys = RandomKeys::new(
            state_key.clone(),
            clock.clone(),
            !self.has_predictable_random,
        );
        let max_retry_after = self.max_retry_after.unwrap_or(DEFAULT_MAX_RETRY_AFTER);
        let generator = self
            .secret_generator
            .unwrap_or_else(|| Arc::new(RandomSecrets));
        let guest = match self.guest {
            Some(guest) => guest,
            None => GuestRuntime::new(self.guest_options.unwrap_or_default())?,
        };
        // Virtual time must not advance while the host reads a response.
        let background = match &self.call_mode {
            CallMode::Parallel => self.background,
            CallMode::Inline | CallMode::Charged(_) => Background::inline(),
        };
        let kubernetes = KubernetesSink::new(&cluster)
            .max_retry_after(max_retry_after)
            .identify_requests(self.identifies_requests)
            .background(background.clone());
        let kubernetes = Arc::new(kubernetes);
        let records = Records {
            client: cluster.client.clone(),
            config: config_store.clone(),
            secrets: secret_store.clone(),
        };
        let partitions = Arc::new(PartitionGate::new(
            records,
            state_key.clone(),
            !self.ignores_restores,
        ));
        let configstore = ConfigstoreSink::new(config_store.clone()).partitions(partitions.clone());
        let secretstore = SecretstoreSink::new(secret_store.clone(), generator.clone())
            .partitions(partitions.clone());
        #[cfg(feature = "http")]
        let (http, endpoints) = {
            let http = (self.http_sink).unwrap_or_else(|| Arc::new(HttpSink::new(self.http)));
            let endpoints = crate::effects::endpoints::with_credentials(
                http.clone(),
                cluster.client.clone(),
                self.webhooks.as_ref().and_then(Caller::secret),
                background.clone(),
                max_retry_after,
            );
            (endpoints.clone().map_or(http, |sink| sink), endpoints)
        };
        #[cfg(not(feature = "http"))]
        let (http, endpoints) = (Arc::new(AbsentSink(SinkName::Http)), None);
        let sinks = Sinks {
            kubernetes: Arc::new(CachingSink(kubernetes.clone())),
            configstore: Arc::new(configstore),
            secretstore: Arc::new(secretstore),
            http,
            extension: Arc::new(self.extensions),
        };
        let sinks = match self.sink_decorator {
            Some(decorate) => decorate(sinks),
            None => sinks,
        };
        let response_memory = self.response_memory;
        let response_memory =
            response_memory.unwrap_or_else(|| RESPONSE_MEMORY.of(available_memory()));
        let response_budget = ResponseBudget::new(response_memory);
        let cache_memory = self
            .read_cache_memory
            .unwrap_or_else(|| READ_CACHE_MEMORY.of(available_memory()));
        let cache_budgets = Arc::new(CacheBudgets::new(cache_memory));
        let metrics = Arc::new(
            Metrics::new(guest.clone(), response_budget.clone(), background.clone())
                .with_cache_memory(cache_budgets.total(), cache_memory)
                .with_configurators(clock.clone()),
        );
        let availability = Availability::new(seed, max_retry_after, clock.clone(), metrics.clone());
        let sinks = availability.observe(sinks);
        let policy = Arc::new(self.policy.unwrap_or_else(Capabilities::everything));
        let default_policy = self.default_policy.unwrap_or(DefaultPolicy::Denied);
        let policies = Policies::new(Ceiling::of_host(policy.clone()), default_policy);
        let sinks = policies.enforce(sinks);
        let tasks = Tasks::default();
        let (publisher, events) = Publisher::new(metrics.clone());
        let declarative = DeclarativeRequests::new(
            sinks.clone(),
            clock.clone(),
            tasks.clone(),
            publisher.clone(),
            metrics.clone(),
            response_budget.clone(),
        );
        let executor = Executor::new(
            sinks.clone(),
            clock.clone(),
            declarative.clone(),
            metrics.clone(),
        )
        .with_endpoints(endpoints)
        .publish_warnings(publisher.clone());
        let prober = Prober {
            sinks,
            availability: availability.clone(),
        };
        let incarnation =
            || (self.incarnation).unwrap_or_else(|| getrandom::u32().unwrap_or_default());
        let shards = self
            .sharding
            .map(|sharding| Shards::new(sharding, clock.clone(), incarnation()))
            .transpose()?;
        if self.scope.is_limited() && shards.is_none() {
            return Err(BuildError::Scope);
        }
        let claims = shards.as_ref().map(|shards| {
            let claims = ClaimClient::new(
                shards.clone(),
                retrying_client.clone(),
                config_store.clone(),
            );
            Arc::new(claims)
        });
        let requesters = Arc::new(Requesters::new(retrying_client.clone(), clock.clone()));
        let run_rates = RunRates::new(shards.clone());
        let informers = Informers::default();
        let webhooks = self
            .webhooks
            .map(|caller| Webhooks::new(caller, retrying_client.clone(), clock.clone()));
        let namespaces = Namespaces::default();
        let context = Arc::new(HostContext {
            arrivals: Arc::default(),
            stable_parameters: Default::default(),
            first_readiness: FirstReadiness::new(shards.clone(), webhooks.clone()),
            webhooks,
            tenancy: Arc::new(Tenancy {
                policies,
                requesters,
                rbac_changes: informers.revocations.rbac_changes.clone(),
                reviews: Arc::new(Semaphore::new(MAX_REVIEWS)),
                run_rates,
                quota_usage: QuotaUsage::default(),
                namespaces: namespaces.clone(),
            }),
            surroundings: crate::sets::Surroundings::new(namespaces),
            shards,
            claims,
            flows: watch::Sender::new(None),
            client: retrying_client,
            cache_budgets,
            kubernetes,
            clock,
            volatile: self.volatile,
            informers,
            lineage: Arc::default(),
            seed,
            stores: HostStores {
                state_key,
                module_turn: Arc::default(),
                key_risk: watch::Sender::default(),
                config_store,
                secret_store,
                secret_generator: generator,
                partitions,
            },
            handlers: Handlers {
                background,
                random_keys: Arc::new(random_keys),
                guest,
                call_mode: self.call_mode,
                modules: Arc::new(PolicyCheckedSource {
                    source: Arc::new(PanicGuard(
                        self.modules
                            .unwrap_or_else(|| Arc::new(ModuleDirectory::new("."))),
                    )),
                    policy,
                }),
            },
            requests: Requests {
                executor,
                response_budget,
                declarative,
                availability,
            },
            outputs: Outputs {
                publisher,
                observer: self.observer.unwrap_or_else(|| Arc::new(NoObserver)),
                recorder: (self.recorder)
                    .map(|recorder| Arc::new(recorder.with_metrics(metrics.recordings()))),
            },
            metrics,
            settings: Settings {
                scope: self.scope,
                identifies_requests: self.identifies_requests,
                detects_restores: !self.ignores_restores,
                max_retry_after,
                max_status_size: self.max_status_size.unwrap_or(DEFAULT_MAX_STATUS_SIZE),
                command_limits: self.command_limits,
                unreviewed: self.unreviewed,
                state_retention: self.state_retention.unwrap_or(DEFAULT_STATE_RETENTION),
                partition_grace: self.partition_grace.unwrap_or(DEFAULT_PARTITION_GRACE),
            },
        });
        let (reports, _) = watch::channel(HostReport::default());
        Ok(Host {
            context,
            tasks,
            reports,
            prober,
            events,
            event_delay: self.event_delay,
            grace: self.grace.unwrap_or(Duration::from_secs(30)),
        })
    }
}
