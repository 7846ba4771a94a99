//! Drives the run of one owner on dry-run sinks.
//!
//! An *owner* is a watched object whose run the preview simulates. A *sink* is the part of the host that executes requests.

mod further;
mod steps;

use std::sync::Arc;

use configurator_background::work::Background;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::{CallFault, CallLimits, HandlerOutput, WatchEvent};
use configurator_core::plan::Failure;
use configurator_core::restore::Verdict;
use configurator_core::retry::Attempts;
use configurator_core::rollout::rehearsal::{End, Plan};
use configurator_core::run::{Call, Chain, Run, RunMember, RunOrigin, RunStart, Step};
use configurator_core::time::Timestamp;
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_sinks::configstore::ConfigstoreSink;
use configurator_sinks::secretstore::SecretstoreSink;
use configurator_sinks::{Sink, Sinks};
use configurator_tasks::Tasks;
use kube::Client;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use self::further::Sight;
use self::steps::PreviewRun;
use super::PreviewConfigurator;
use super::machine::Rest;
use super::owners::{Origin, Owner};
use super::{Approximation, ChangeAction, OwnerPreview, machine};
use crate::deletion::finalizer::finalizer_name;
use crate::effects::declarative::DeclarativeRequests;
use crate::effects::dry_run::{
    Answers, AttributingSink, ConfigOverlay, DryRunKubernetes, Journal, OutsideSink, SecretOverlay,
    Target, UnsentSink, diff, dry_run_client,
};
use crate::effects::executor::Executor;
use crate::effects::phrases::FIELD_CONFLICT;
use crate::host_context::HostContext;
use crate::records::identity::Origins;
use crate::records::seal::HostKey;
use crate::restore::Detector;
use crate::rollout::tally::shortened;
use crate::run::steps::run_steps;
use crate::sets::{InventoryStore, ServedKinds, Sets, Stores};
use crate::telemetry::events::{AttributedEvent, Publisher};
use crate::telemetry::metrics::{Metrics, SetMetrics};
use crate::watching::watched::LazyObject;

/// The environment of one owner's preview. Its sinks, stores, metrics and Events are separate from those of the host.
pub(crate) struct Runner<'a> {
    pub(crate) host: &'a HostContext,
    pub(crate) loaded: &'a PreviewConfigurator,
    pub(crate) journal: Arc<Journal>,
    pub(crate) client: Client,
    pub(crate) config: Arc<ConfigOverlay>,
    pub(crate) sets: Sets,
    pub(crate) origins: Arc<Origins>,
    pub(crate) key: Arc<HostKey>,
    kubernetes: Arc<DryRunKubernetes>,
    executor: Executor,
    metrics: Arc<Metrics>,
    publisher: Publisher,
    /// The time that the handlers see.
    now: Mutex<Timestamp>,
    started_at: Timestamp,
    /// What the handlers of the current run have seen and left.
    sight: Mutex<Sight>,
    _events: mpsc::Receiver<AttributedEvent>,
}

/// The clients of a plan.
pub(crate) struct Clients {
    /// Sends the requests of the handlers.
    pub(super) account: Client,
    /// Reads the host's records.
    pub(super) host: Client,
    /// Looks up kinds.
    pub(super) discovery: Client,
    pub(super) answers: Answers,
}

impl Clients {
    pub(crate) fn live(host: &HostContext, account: &Client) -> Self {
        Self {
            account: account.clone(),
            host: host.client.clone(),
            discovery: host.client.clone(),
            answers: Answers::default(),
        }
    }
}

/// The reason why a run ends early.
pub(crate) enum StopReason {
    /// The preview stopped, and a note in the journal explains why.
    Stopped,
    /// The run fails, with these messages.
    Failed(Box<Failure>, Vec<String>),
    /// The host cannot plan the run.
    Impossible(String),
}

impl StopReason {
    pub(crate) fn failed(error: impl ToString) -> Self {
        Self::Impossible(error.to_string())
    }
}

impl<'a> Runner<'a> {
    pub(crate) fn new(
        host: &'a HostContext,
        loaded: &'a PreviewConfigurator,
        clients: &Clients,
        now: Timestamp,
    ) -> Self {
        let client = &clients.account;
        let configurator = &loaded.configurator;
        let journal = Arc::<Journal>::default();
        let kubernetes = Arc::new(DryRunKubernetes::new(client, journal.clone()));
        let config = Arc::new(ConfigOverlay::new(
            host.stores.config_store.clone(),
            journal.clone(),
        ));
        let secrets = Arc::new(SecretOverlay::new(
            host.stores.secret_store.clone(),
            journal.clone(),
            is_chart(loaded),
        ));
        let real = host.requests.executor.sinks();
        let with_reads = |real: &Arc<dyn Sink>, dry: Arc<dyn Sink>| {
            Arc::new(OutsideSink {
                real: loaded.sends_reads.then(|| real.clone()),
                dry,
                answers: clients.answers.clone(),
                journal: journal.clone(),
                declarative: host.requests.declarative.clone(),
                clock: host.clock.clone(),
                retry: configurator.retry,
            })
        };
        let sinks = Sinks {
            kubernetes: with_reads(&real.kubernetes, kubernetes.clone()),
            configstore: Arc::new(
                ConfigstoreSink::new(config.clone()).partitions(host.stores.partitions.clone()),
            ),
            secretstore: Arc::new(
                SecretstoreSink::new(secrets.clone(), host.stores.secret_generator.clone())
                    .partitions(host.stores.partitions.clone()),
            ),
            http: with_reads(&real.http, Arc::new(UnsentSink(journal.clone()))),
            extension: Arc::new(UnsentSink(journal.clone())),
        };
        let sinks = host
            .tenancy
            .policies
            .enforce(sinks.wrap(|sink| AttributingSink {
                sink,
                journal: journal.clone(),
            }));
        let metrics = Arc::new(Metrics::new(
            host.handlers.guest.clone(),
            host.requests.response_budget.clone(),
            Background::inline(),
        ));
        let (publisher, events) = Publisher::new(metrics.clone());
        let declarative = DeclarativeRequests::new(
            sinks.clone(),
            host.clock.clone(),
            Tasks::default(),
            publisher.clone(),
            metrics.clone(),
            host.requests.response_budget.clone(),
        );
        let key = Arc::new(host.stores.state_key.with_store(secrets.clone()));
        let origins = Origins::new(config.clone(), &configurator.uid);
        let inventories = InventoryStore::new(
            dry_run_client(&clients.host),
            config.clone(),
            key.clone(),
            configurator,
            origins.clone(),
        );
        let stores = Stores {
            config: config.clone(),
            secrets,
            key: key.clone(),
            ..host.stores_of(configurator)
        };
        Self {
            sets: Sets::new(
                inventories,
                ServedKinds::new(dry_run_client(&clients.discovery)),
                stores,
                host.surroundings.clone(),
                SetMetrics::default(),
                false,
            ),
            executor: Executor::new(sinks, host.clock.clone(), declarative, metrics.clone()),
            client: dry_run_client(client),
            host,
            loaded,
            journal,
            config,
            key,
            kubernetes,
            metrics,
            publisher,
            now: now.into(),
            started_at: now,
            sight: Mutex::default(),
            _events: events,
            origins,
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        *self.now.lock()
    }

    pub(crate) async fn run(&self, owner: &Owner) -> OwnerPreview {
        let errors = match Box::pin(self.try_run(owner)).await {
            Ok(()) | Err(StopReason::Stopped) => Vec::new(),
            Err(StopReason::Failed(_, errors)) => errors,
            Err(StopReason::Impossible(error)) => vec![error],
        };
        let redactor = Arc::new(self.journal.redactor());
        let (changes, notes) = self.journal.take();
        let preview = OwnerPreview {
            owner: owner.key(),
            irreversible: Vec::new(),
            changes,
            notes,
            errors,
        };
        let size = serde_json::to_vec(&preview).map_or(0, |json| json.len());
        let owner = configurator_guest::owner::owner_of(&self.loaded.configurator.limits);
        let redacting = redactor.run(
            (&self.host.handlers.background, owner),
            size,
            move |redactor| redactor.pass(preview),
        );
        redacting.await.into_inner()
    }

    /// Plans an owner for a comparison with another revision.
    pub(super) async fn rehearse(&self, owner: &Owner) -> Plan {
        self.take_plan(Box::pin(self.try_run(owner)).await).await
    }

    async fn take_plan(&self, end: Result<(), StopReason>) -> Plan {
        let end = match end {
            Ok(()) => End::Complete,
            Err(StopReason::Stopped | StopReason::Impossible(_)) => End::Incomplete,
            Err(StopReason::Failed(failure, _)) if is_passing(&failure.fault) => End::Outage,
            Err(StopReason::Failed(failure, _)) => End::Failed {
                kind: failure.fault.kind.name(),
                // The error of a handler has line numbers, which any edit moves.
                signature: match failure.request_name.as_str() {
                    "" => String::new(),
                    name => format!("{name} {}", failure.fault.message),
                },
                message: shortened(&self.journal.redactor().redact(&failure.fault.message)),
            },
        };
        self.journal.take_plan(end, self.sequel().await)
    }

    async fn try_run(&self, owner: &Owner) -> Result<(), StopReason> {
        let PreviewConfigurator {
            configurator,
            resource,
            ..
        } = self.loaded;
        self.journal.learn(|redactor| {
            redactor.learn(
                configurator
                    .secrets
                    .iter()
                    .chain(&self.loaded.replaced_secrets),
            );
            if resource.group.is_empty() && resource.plural == "secrets" {
                for secret in owner.replaced.iter().chain([&owner.object]) {
                    redactor.learn_secret(secret);
                }
            }
        });
        if self.loaded.has_other_module {
            self.journal.approximate_from_now(Approximation::Module);
        }
        let start = self.start(owner)?;
        self.check_restored(owner).await?;
        if configurator.suspend {
            self.journal
                .note("the Configurator is suspended; these changes happen when you resume it");
        }
        if start.chain == Chain::Phases && !configurator.watch.starts_run(owner.event) {
            self.journal.note(
                "spec.watch.events starts no run for this change; these changes happen at the next resync",
            );
        }
        if matches!(owner.origin, Origin::New | Origin::Unchecked) || configurator.batch.is_some() {
            self.journal.approximate_from_now(Approximation::Input);
        }
        if owner.origin != Origin::Stored {
            self.kubernetes
                .assume_written(resource, owner.object.clone(), owner.origin == Origin::New)
                .await;
        }
        let is_final = start.chain == Chain::Deletion || is_chart(self.loaded);
        let mark = self.journal.begin_run();
        self.run_once(start, owner).await?;
        match is_final {
            true => Ok(()),
            false => Box::pin(self.run_further(owner, mark)).await,
        }
    }

    /// Plans one run of a chain, or one turn of a machine.
    async fn run_once(&self, start: RunStart, owner: &Owner) -> Result<(), StopReason> {
        if start.chain == Chain::Phases && self.loaded.configurator.machine.is_some() {
            let rest = Box::pin(machine::preview(self, owner, start)).await?;
            self.sight.lock().has_moved = rest == Rest::Elsewhere;
            return Ok(());
        }
        let (mut run, step) = Run::start(start, self.now());
        run.set_origins(self.sight.lock().tick.take().map(RunOrigin::of_tick));
        self.drive(&mut run, step, owner).await?;
        self.sight.lock().requeue = run.requeue_at().map(|due| due.since(self.now()));
        Ok(())
    }

    /// Learns the origin of a restored object, and stops if the host holds it.
    async fn check_restored(&self, owner: &Owner) -> Result<(), StopReason> {
        let detector = Detector::new(
            &self.host.client,
            self.config.clone(),
            self.key.clone(),
            self.loaded.configurator.clone(),
            self.origins.clone(),
        );
        let object: LazyObject =
            serde_json::from_str(&owner.object.to_string()).map_err(StopReason::failed)?;
        let Some(detector) =
            detector.filter(|detector| detector.may_hold(&owner.key(), &detector.signs(&object)))
        else {
            return Ok(());
        };
        match detector
            .verdict(&owner.key(), &detector.signs(&object))
            .await
            .map_err(StopReason::failed)?
        {
            Verdict::Run => Ok(()),
            Verdict::Hold(_) => Err(StopReason::failed(
                "the object was restored from a backup; run `configurator restore` first",
            )),
        }
    }

    fn start(&self, owner: &Owner) -> Result<RunStart, StopReason> {
        let PreviewConfigurator {
            configurator,
            ceiling,
            module,
            ..
        } = self.loaded;
        let watched: LazyObject =
            serde_json::from_str(&owner.object.to_string()).map_err(StopReason::failed)?;
        let observed = watched
            .observe(configurator, &finalizer_name(&configurator.key))
            .map_err(StopReason::failed)?;
        let (chain, event) =
            match observed.deleting_since.is_some() || owner.event == WatchEvent::Deleted {
                true => (Chain::Deletion, WatchEvent::Deleted),
                false => (Chain::Phases, owner.event),
            };
        let member = RunMember {
            key: observed.key,
            uid: observed.uid,
            object: observed.object,
            event,
            content: observed.content,
            scheduled_at: None,
        };
        Ok(RunStart {
            configurator: configurator.clone(),
            ceiling: ceiling.clone(),
            members: vec![member],
            chain,
            attempts: Attempts::default(),
            module: module.clone(),
        })
    }

    /// Drives a run to completion or to its first failure.
    pub(crate) async fn drive(
        &self,
        run: &mut Run,
        step: Step,
        owner: &Owner,
    ) -> Result<(), StopReason> {
        let mut preview = PreviewRun::new(self, run, owner);
        let failure = run_steps(&mut preview, step).await?;
        let refusals = preview.into_refusals();
        self.record_status(run, owner).await;
        failure.map_or(Ok(()), |failure| Err(failure_reason(&failure, &refusals)))
    }

    async fn call(
        &self,
        run: &Run,
        call: &Call,
    ) -> Result<Result<HandlerOutput, CallFault>, StopReason> {
        if self.journal.has_unsent() {
            self.journal.note(format!(
                "the plan ends before {}, which needs the response to a request that was not sent",
                call.input.context.node
            ));
            return Err(StopReason::Stopped);
        }
        self.sight.lock().note(&call.input);
        if !self.journal.is_empty() {
            self.journal.approximate_from_now(Approximation::LaterPhase);
        }
        let module = run
            .called_module()
            .get()
            .ok_or_else(|| StopReason::failed("the module is not loaded"))?;
        // Calls of real runs take priority.
        let (guest, limits) = (
            &self.host.handlers.guest,
            CallLimits {
                is_low_priority: true,
                // An instance that has drawn predictable numbers must not serve a real call.
                instance_calls: 1,
                ..run.configurator().limits
            },
        );
        // A preview never gets the key of the real call, so it cannot reveal that call's random values.
        let (mode, handler, input) = (&self.host.handlers.call_mode, &call.handler, &call.input);
        let report = mode
            .call(guest, &module, handler, input, limits, no_log())
            .await;
        if self.host.handlers.random_keys.apply_to(&module) {
            // Any other sequence shows whether the result has random values.
            let guest = guest.with_random_key([0; 32]);
            let other = mode.call(&guest, &module, handler, input, limits, no_log());
            if other.await.result != report.result {
                self.journal.approximate_from_now(Approximation::Generated);
            }
        }
        (report.result.iter()).for_each(|output| self.sight.lock().note_output(output));
        Ok(report.result)
    }

    async fn record_status(&self, run: &mut Run, owner: &Owner) {
        let before =
            json!({"status": owner.object.get("status").cloned().unwrap_or_else(|| json!({}))});
        let mut after: Value = before.clone();
        for update in run.take_statuses() {
            json_patch::merge(&mut after, &json!({"status": update.status.to_value()}));
        }
        let mut fields = diff(Some(&before), Some(&after));
        // Only the schema tells whether a null stays, and a server stores `3.0` as `3`.
        fields.retain(
            |field| match [&field.before, &field.after].map(Option::as_ref) {
                [Some(Value::Number(before)), Some(Value::Number(after))] if after.is_f64() => {
                    before.as_f64() != after.as_f64()
                }
                values => !values.into_iter().flatten().all(Value::is_null),
            },
        );
        let is_shown = {
            let mut sight = self.sight.lock();
            sight.status = (!fields.is_empty()).then_some(after);
            sight.status.is_some() && !sight.is_further
        };
        if is_shown {
            let object = format!("the status of {}", owner.key());
            let recording = async {
                self.journal.record(
                    ChangeAction::Update,
                    (Target::Bookkeeping, object),
                    (fields, None),
                    Some(Approximation::Status),
                )
            };
            self.journal
                .with_reason(format!("phase {:?}", run.phase()), recording)
                .await;
        }
    }
}

/// A chart returns its whole release at once, so it needs no further run.
fn is_chart(loaded: &PreviewConfigurator) -> bool {
    (loaded.module.get::<Module>()).is_some_and(|module| module.chart().is_some())
}

/// Returns whether another plan may get past a fault: an outage, or a write that has met a newer version of its object.
fn is_passing(fault: &Fault) -> bool {
    fault.kind.is_outage()
        || fault.kind == FaultKind::ResourceConflict && !fault.message.contains(FIELD_CONFLICT)
}

/// Reports a failure, together with every other permission that the same plan lacks.
fn failure_reason(failure: &Failure, refusals: &[Fault]) -> StopReason {
    let others = refusals.iter().filter(|fault| {
        fault.kind == FaultKind::ResourcePermission
            && !failure.fault.message.contains(&fault.message)
    });
    StopReason::Failed(
        Box::new(failure.clone()),
        [&failure.fault]
            .into_iter()
            .chain(others)
            .map(Fault::to_string)
            .collect(),
    )
}
