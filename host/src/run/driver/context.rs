//! The state that all runs of one Configurator share.

use std::sync::Arc;

use configurator_core::run::Run;
use configurator_guest::runtime::GuestRuntime;
use configurator_sinks::response_budget::{ResponseBudget, RunResponses};
use configurator_tasks::clock::SharedClock;
use kube::Client;
use kube::api::ApiResource;

use crate::cache::ReadCache;
use crate::deletion::finalizer::Finalizer;
use crate::effects::call_mode::CallMode;
use crate::effects::executor::Executor;
use crate::effects::idempotency::Effects;
use crate::effects::suspect_requests::SuspectRequests;
use crate::recording::Recorder;
use crate::records::ledger::Ledger;
use crate::records::random_keys::{FreshKeys, RandomKeys};
use crate::rollout::Rollout;
use crate::run::turn::MachineContext;
use crate::sets::{SetContext, SetRun, Sets};
use crate::shards::Permit;
use crate::telemetry::events::Publisher;
use crate::telemetry::metrics::{HandlerMetrics, Metrics, Series};
use crate::telemetry::observer::SharedObserver;
use crate::telemetry::redaction::Redactor;

/// The state that all runs of one Configurator share.
pub struct RunContext {
    /// Calls handlers.
    pub guest: GuestRuntime,
    /// The mode in which the host calls handlers.
    pub call_mode: CallMode,
    /// True if each watched object gets its finalizer or its record before any handler runs.
    pub(crate) claims_every_object: bool,
    /// Runs large redactions.
    pub(crate) background: configurator_background::work::Background,
    /// The keys from which calls get secure random numbers.
    pub(crate) random_keys: Arc<RandomKeys>,
    /// The keys of the calls that get new numbers in each run.
    pub(crate) fresh_keys: FreshKeys,
    /// Selects the module for each new run.
    pub rollout: Arc<Rollout>,
    /// Executes the requests that handlers return.
    pub executor: Executor,
    /// Answers cached reads, and tracks dependencies.
    pub(crate) cache: ReadCache,
    /// The memory budget for responses.
    pub responses: ResponseBudget,
    /// Limits the requests of suspects, which are objects that may slow down others.
    pub suspects: SuspectRequests,
    /// The clock.
    pub clock: SharedClock,
    /// Watches and reads objects, and writes their statuses, as the Configurator's ServiceAccount.
    pub client: Client,
    /// Reads Commands and writes their statuses, with the host's identity.
    pub host_client: Client,
    /// The watched kind.
    pub resource: ApiResource,
    /// Records the handled objects. Present with `deletion.by: Ledger` if deletions require any work.
    pub ledger: Option<Ledger>,
    /// Makes each HTTP request take effect once.
    pub(crate) effects: Effects,
    /// The uids that restored objects had at first.
    pub(crate) origins: Arc<crate::records::identity::Origins>,
    /// Marks objects, and detects restored ones. Present if the objects have state.
    pub(crate) restores: Option<Arc<crate::restore::Detector>>,
    /// The signs of a restore that any worker of the host has seen.
    pub(crate) arrivals: Arc<crate::records::identity::Arrivals>,
    /// The time until which the states of an earlier Configurator with this name wait for their objects to be restored.
    pub(crate) awaits_restore_until: configurator_core::time::Timestamp,
    /// Delays the deletion of handled objects. Present with `deletion.by: Finalizer`.
    pub finalizer: Option<Box<Finalizer>>,
    /// The desired sets of the objects. Present with `spec.sets`.
    pub(crate) sets: Option<Arc<Sets>>,
    /// The state that the machines of all objects share.
    pub(crate) machine: Option<Arc<MachineContext>>,
    /// The record of each object.
    pub(crate) objects: Arc<crate::run::object_records::ObjectRecords>,
    /// The record of the Configurator's writes.
    pub(crate) writes: Arc<crate::cache::own_writes::OwnWrites>,
    /// The ticks that the objects have had. Present with `watch.schedule`.
    pub(crate) ticks: Option<crate::run::tick_records::TickRecords>,
    /// Publishes Events.
    pub publisher: Publisher,
    /// Records runs, if recording is enabled.
    pub recorder: Option<Arc<Recorder>>,
    /// Observes all activity.
    pub observer: SharedObserver,
    /// The metrics.
    pub metrics: Arc<Metrics>,
    /// The metrics of this Configurator.
    pub(crate) series: Series,
    /// The warning about the first read that nothing follows.
    pub(crate) unfollowed: std::sync::OnceLock<String>,
    /// The metrics that handlers report.
    pub(crate) handler_metrics: HandlerMetrics,
}

impl RunContext {
    /// Returns the context in which a run reconciles its object's set, or `None` if the Configurator has no sets.
    pub(crate) fn set_run<'a>(
        &'a self,
        run: &'a Run,
        responses: &'a RunResponses,
        permit: Option<&'a Permit>,
        redactor: &'a Arc<Redactor>,
    ) -> Option<SetRun<'a>> {
        Some(SetRun::new(SetContext {
            run,
            sets: self.sets.as_deref()?,
            background: &self.background,
            executor: &self.executor,
            responses,
            permit,
            metrics: &self.metrics,
            clock: &self.clock,
            publisher: self.publisher.for_runs(),
            redactor,
            yields: matches!(self.call_mode, CallMode::Parallel),
            client: &self.client,
            resource: &self.resource,
            trial: self.rollout.trial(run.module()),
            journal: None,
        }))
    }
}
