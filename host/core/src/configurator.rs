//! A validated Configurator declaration, which is the input to the decisions of this crate.
//!
//! `docs/reference/glossary.md` defines the terms, such as chain, machine, desired set and memento.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::backoff::RetryPolicy;
use crate::capability::Capabilities;
use crate::desired::history::UndoOptions;
use crate::document::Document;
use crate::glob;
use crate::handler::{CallLimits, WatchEvent};
use crate::machine::phase::Machine;
use crate::module::RunModule;
use crate::partition::Partition;
use crate::pipeline::{HandlerName, HandlerRef};
use crate::projection::Projection;
use crate::related::RelatedKind;
use crate::request::ObjectRef;
use crate::service_account::ServiceAccount;
use crate::time::Timestamp;

/// A validated declaration. Its chain or machine has at least one phase, and its phases have unique names.
#[derive(Debug, Clone, PartialEq)]
pub struct Configurator {
    /// The namespace and name. A ClusterConfigurator has no namespace.
    pub key: ObjectRef,
    /// The store partition that the Configurator can access.
    pub partition: Partition,
    /// The service account for reading and writing objects. If `None`, the host uses its own identity.
    pub service_account: Option<ServiceAccount>,
    /// The value of `metadata.uid`.
    pub uid: String,
    /// The value of `metadata.generation`.
    pub generation: i64,
    /// True if no new runs may start.
    pub suspend: bool,
    /// True if only cleanups may start, because a restart would lose the keys that handlers write.
    pub lacks_store: bool,
    /// True if the host records runs. If `None`, the host's setting applies.
    pub record: Option<bool>,
    /// The objects to watch.
    pub watch: Watch,
    /// The batch options. If set, handlers receive a list of objects. Otherwise they receive one object.
    pub batch: Option<BatchOptions>,
    /// The parameters that every call receives.
    pub parameters: Document,
    /// The secret parameters, in the format of secret store responses.
    pub secrets: Vec<Document>,
    /// The chain of phases, starting with the root phase. Empty if the Configurator has a machine, or only webhooks.
    pub phases: Vec<Phase>,
    /// The modules of `spec.modules`. Empty until the host has loaded them.
    pub modules: BTreeMap<String, RunModule>,
    /// The machine, or `None` if the Configurator has a chain.
    pub machine: Option<MachineMode>,
    /// The handling of deleted objects.
    pub deletion: Deletion,
    /// The limits of desired sets. If `None`, handlers may not return a set.
    pub sets: Option<Box<SetOptions>>,
    /// The rules that allow the Configurator's requests.
    pub capabilities: Capabilities,
    /// The limits of one call.
    pub limits: CallLimits,
    /// The maximum number of requests in one output.
    pub max_requests: usize,
    /// The maximum number of [rounds](crate::rounds) of a straight-line handler.
    pub max_rounds: usize,
    /// The maximum number of concurrent runs, and of concurrent requests within one run.
    pub concurrency: usize,
    /// The policy for retrying failures.
    pub retry: RetryPolicy,
    /// The use of the read cache.
    pub cache: CacheOptions,
    /// True if the host keeps conditions and `observedGeneration` in the status of the watched objects.
    pub status_conditions: bool,
    /// The value of `spec.secureRandom`, which overrides what the modules declare.
    pub secure_random: Option<SecureRandom>,
}

/// The runs that share their secure random numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SecureRandom {
    /// Only the rounds and retries of one run.
    Fresh,
    /// All runs with the same id.
    Stable,
}

/// The selection of objects that a Configurator watches.
#[derive(Debug, Clone, PartialEq)]
pub struct Watch {
    /// The API group. Empty for the core group.
    pub group: String,
    /// The version.
    pub version: String,
    /// The kind.
    pub kind: String,
    /// The namespaces to watch. Empty for all namespaces.
    pub namespaces: Vec<String>,
    /// The namespaces to exclude. `*` matches any number of characters.
    pub exclude_namespaces: Vec<String>,
    /// Selects namespaces by their labels, as in `kubectl -l`. An empty selector matches all namespaces.
    pub namespace_selector: String,
    /// The label selector, as in `kubectl -l`.
    pub label_selector: String,
    /// The field selector, as in `kubectl --field-selector`.
    pub field_selector: String,
    /// The events that start runs.
    pub events: Vec<WatchEvent>,
    /// The resync interval. `None` disables resyncs.
    pub resync_period: Option<Duration>,
    /// The times at which every object runs.
    pub schedule: Option<Schedule>,
    /// The parts of each object to keep.
    pub fields: Projection,
    /// Other kinds whose changes start runs.
    pub related: Vec<RelatedKind>,
}

impl Watch {
    /// Returns whether the watched objects are Namespaces.
    #[must_use]
    pub fn is_of_namespaces(&self) -> bool {
        self.group.is_empty() && self.kind == "Namespace"
    }

    /// Returns whether this namespace is excluded.
    #[must_use]
    pub fn excludes(&self, namespace: &str) -> bool {
        self.exclude_namespaces
            .iter()
            .any(|pattern| glob::matches(pattern, namespace))
    }

    /// Returns whether this event starts a run. A resync always starts a run. For deletions, see [`Deletion`].
    #[must_use]
    pub fn starts_run(&self, event: WatchEvent) -> bool {
        event == WatchEvent::Resync || self.events.contains(&event)
    }
}

/// A cron expression with its time zone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Schedule {
    /// The cron expression.
    pub cron: String,
    /// The IANA name of the time zone.
    pub time_zone: String,
    /// True if an object gets the last tick that passed while no host watched it.
    pub catch_up: bool,
    /// The age beyond which the host does not catch up a tick.
    pub starting_deadline: Option<Duration>,
}

/// The options of the read cache.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CacheOptions {
    /// True if reads are cached by default, and if the host skips writes that would change nothing.
    pub reads: bool,
    /// True if an object runs again when something changes that its last run read.
    pub dependencies: bool,
}

impl CacheOptions {
    /// Returns whether any option is set. Otherwise only the requests that ask for it use the cache.
    #[must_use]
    pub const fn is_enabled(self) -> bool {
        self.reads || self.dependencies
    }
}

/// The options for collecting batches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchOptions {
    /// The maximum number of objects in one batch.
    pub max_size: usize,
    /// The maximum time that an object waits for others to join its batch.
    pub max_delay: Duration,
}

/// The options of desired sets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetOptions {
    /// The largest share of the members, in percent, that one change of a set may prune.
    pub max_prune_percent: u8,
    /// The minimum number of pruned members for `max_prune_percent` to apply. Pruning fewer is always allowed.
    pub prune_limit_threshold: usize,
    /// The maximum number of entries in a set.
    pub max_entries: usize,
    /// The poll interval for members that no watch covers.
    pub poll_interval: Duration,
    /// The maximum number of watches on members.
    pub max_watches: usize,
    /// The idle timeout of a complete set. After this time without events, the host keeps only a summary of the set in memory.
    pub idle_after: Duration,
    /// The field managers whose fields a set takes over when it adopts an object. `*` matches any number of characters.
    pub adopted_managers: Arc<[String]>,
    /// Starts a new run on every change of a member. The new run replaces a run that waits for members.
    pub rerun_on_member_change: bool,
    /// True if pruning does not wait until the entries are ready.
    pub prune_early: bool,
    /// True if an object is not healthy before it has a status, provided that its kind has the subresource.
    pub wait_for_status: bool,
    /// The limits of the history of each set. If `None`, the host keeps no history.
    pub undo: Option<UndoOptions>,
    /// The teardown of the sets, while the Configurator is being deleted. The sets terminate, although their owners remain.
    pub teardown: Option<SetTeardown>,
}

/// The termination of the sets of a Configurator that is being deleted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SetTeardown {
    /// The time when the Configurator's deletion started.
    pub started_at: Timestamp,
    /// True if the members remain and only lose the [marks](crate::desired::marks) of their sets. Otherwise the host deletes them.
    pub keeps_members: bool,
    /// True if a later Configurator with the same name continues with the members that remain.
    pub awaits_successor: bool,
}

/// One stage of the chain.
#[derive(Debug, Clone, PartialEq)]
pub struct Phase {
    /// The name, which is unique within the chain.
    pub name: String,
    /// The handler or the pipeline.
    pub handler: HandlerRef,
}

/// A machine and the settings for storing its objects' state.
#[derive(Debug, Clone, PartialEq)]
pub struct MachineMode {
    /// The phases and their transitions.
    pub machine: Arc<Machine>,
    /// The storage location of an object's state.
    pub location: StateLocation,
    /// True if the entries of a phase keep using the module that the phase started with, even after a module swap.
    pub pins_modules: bool,
    /// The maximum time between two writes of the state while entries run back to back.
    /// If zero, the host stores the state after each entry.
    pub checkpoint_interval: Duration,
}

/// The storage location of an object's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StateLocation {
    /// The object's status.
    Status {
        /// The field path from the object's root to the phase, such as `["status", "phase"]`.
        phase: Vec<String>,
        /// The field path to the state of the nodes.
        state: Vec<String>,
        /// The field path to the memento, which only the host reads.
        memento: Vec<String>,
    },
    /// A ConfigMap next to the object. Kubernetes deletes the ConfigMap with the object.
    ConfigMap,
    /// The config store.
    ConfigStore,
}

impl Configurator {
    /// Returns whether the Configurator has a chain or a machine. Otherwise it has only webhooks.
    #[must_use]
    pub const fn has_runs(&self) -> bool {
        !self.phases.is_empty() || self.machine.is_some()
    }

    /// Returns every handler that the Configurator names, each with its location for use in messages.
    pub fn handlers(&self) -> impl Iterator<Item = (String, HandlerName<'_>)> {
        let phases = self.phases.iter().chain(&self.deletion.phases);
        let phases = phases.flat_map(|phase| {
            let names = phase.handler.names();
            names.map(|name| (format!("phase {:?}", phase.name), name))
        });
        phases.chain(self.machine.iter().flat_map(|mode| mode.machine.handlers()))
    }

    /// Returns whether deleting an object starts a run, either for the `deletion` phases or for the object's set.
    #[must_use]
    pub fn handles_deletion(&self) -> bool {
        self.deletion.is_handled() || self.sets.is_some()
    }

    /// Returns whether Namespaces own the sets. Their deletion starts as if they had the finalizer, but they never get it.
    #[must_use]
    pub fn has_namespace_sets(&self) -> bool {
        self.sets.is_some() && self.watch.is_of_namespaces()
    }

    /// Returns [`SetOptions::rerun_on_member_change`], or `false` without sets.
    #[must_use]
    pub fn reruns_on_member_change(&self) -> bool {
        self.sets
            .as_ref()
            .is_some_and(|sets| sets.rerun_on_member_change)
    }

    /// Returns [`SetOptions::undo`], or `None` without sets.
    #[must_use]
    pub fn undo(&self) -> Option<UndoOptions> {
        self.sets.as_ref()?.undo
    }

    /// Returns [`SetOptions::teardown`], or `None` without sets.
    #[must_use]
    pub fn teardown(&self) -> Option<SetTeardown> {
        self.sets.as_ref()?.teardown
    }
}

/// The handling of deleted objects.
#[derive(Debug, Clone, PartialEq)]
pub struct Deletion {
    /// The mechanism that detects a deletion.
    pub detection: DeletionDetection,
    /// The chain to run. If it is empty, nothing runs.
    pub phases: Vec<Phase>,
    /// The maximum time that a finalizer may hold an object. [`Duration::MAX`] means no limit.
    pub timeout: Duration,
}

/// The mechanism that detects a deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeletionDetection {
    /// The host records handled objects in the config store. It detects missing objects at startup and on each relist.
    Ledger,
    /// A finalizer holds the object until the phases are done.
    Finalizer,
}

impl Deletion {
    /// Returns whether there are deletion phases.
    #[must_use]
    pub fn is_handled(&self) -> bool {
        !self.phases.is_empty()
    }
}
