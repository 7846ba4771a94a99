//! Runs a scenario.
//!
//! A scenario has *settled* when no run is in progress, queued or waiting for a retry.

mod audit;
mod denials;
mod final_state;
mod ignored;
mod inputs;
mod pod_needs;
pub(super) mod template;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::run::MAX_POLL_INTERVAL;
use configurator_core::time::Timestamp;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::call_mode::CallMode;
use configurator_host::host::{DefaultPolicy, Host};
use configurator_host::seal::StateKey;
use configurator_resource as resource;
use configurator_resource::object_set::ObjectSet;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretGenerator};
use configurator_tasks::clock::VirtualClock;
use kube::Client;
use kube::api::{Api, ListParams};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use self::template::Template;
use crate::SimulatorError;
use crate::cluster::ClusterScript;
use crate::diagnosis::Audit;
use crate::endless::EndlessFaults;
use crate::extensions::ScriptedExtensions;
use crate::faults::{FaultScript, ScriptedHttp, SeenRequest};
use crate::modules::PreparedModules;
use crate::observer::ScenarioObserver;
use crate::outcome::Outcome;
use crate::record::Recorder;
use crate::rules::MissingRules;
use crate::scenario::{InjectedFault, Scenario, Step};
use crate::ties::break_ties;

/// The virtual time allowed for a change to propagate to all components.
const PROPAGATION_DELAY: Duration = Duration::from_secs(2);

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Runs the scenario to completion.
pub(super) fn play(
    guest: &GuestRuntime,
    template: &Template<'_>,
    recorder: &Arc<Recorder>,
    audit: Option<&mut Audit>,
) -> Result<Outcome, SimulatorError> {
    let played = play_with_faults(guest, template, &[], recorder, false, audit)?;
    match played.end {
        Ok(end) => Ok(end.outcome),
        Err(unsettled) => Err(SimulatorError::Setup {
            scenario: template.scenario.file.display().to_string(),
            message: unsettled.to_string(),
        }),
    }
}

/// The result of running a scenario.
pub(super) struct ScenarioResult {
    /// True if a Configurator has a machine.
    pub(super) is_machine: bool,
    /// The requests that reached the sinks.
    pub(super) requests: Vec<SeenRequest>,
    pub(super) end: Result<FinalState, SettleError>,
}

/// The final state of a scenario that settled.
pub(super) struct FinalState {
    pub(super) outcome: Outcome,
    /// The outcome of the repeat pass, in which a restarted host processes the objects again. `None` if there was no repeat pass.
    pub(super) after_restart: Option<Outcome>,
}

/// The reason why a scenario did not settle.
#[derive(Debug, thiserror::Error)]
pub(super) enum SettleError {
    #[error(
        "the scenario did not settle within {0:?} of virtual time; check for endless retries, or raise `limit`"
    )]
    TimeLimit(Duration),
    #[error(
        "the scenario does not settle: {0}; give the fault `times`, or set a longer `limit` to wait"
    )]
    EndlessFault(String),
    #[error(
        "the scenario did not settle within {0} handler calls; check for endless retries or loops"
    )]
    CallLimit(usize),
    #[error("NoProgress: {0}; let the handler wait, or raise maxCallsPerInstant")]
    NoProgress(String),
}

/// Runs the scenario on its own runtime with a paused clock, which jumps to the next timer whenever all tasks are idle. The faults in
/// `injected` take precedence over the scenario's own faults. With `with_repeat_pass`, the simulator restarts the host at the end, and only
/// the scenario's own faults apply to the new host.
pub(super) fn play_with_faults(
    guest: &GuestRuntime,
    template: &Template<'_>,
    injected: &[InjectedFault],
    recorder: &Arc<Recorder>,
    with_repeat_pass: bool,
    audit: Option<&mut Audit>,
) -> Result<ScenarioResult, SimulatorError> {
    let scenario = template.scenario;
    let setup = |message: String| SimulatorError::Setup {
        scenario: scenario.file.display().to_string(),
        message,
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .start_paused(true)
        .build()
        .map_err(|error| setup(error.to_string()))?;
    let played = runtime.block_on(async {
        let pasted = audit
            .as_ref()
            .map(|audit| audit.pasted.clone())
            .unwrap_or_default();
        let world = World::new(guest, template, injected, recorder.clone(), pasted).await?;
        let limit: Duration = scenario.limit.into();
        let end = tokio::select! {
            end = tokio::time::timeout(limit, world.play(with_repeat_pass)) => {
                end.map_err(|_| world.faults.endless.worst().map_or(SettleError::TimeLimit(limit), SettleError::EndlessFault))
            }
            found = world.faults.endless.found() => Err(SettleError::EndlessFault(found)),
            max = recorder.too_many_calls() => Err(SettleError::CallLimit(max)),
            found = world.observer.loops.found_loop() => Err(SettleError::NoProgress(found)),
        };
        if let Some(audit) = audit {
            audit.gaps = world.gaps().await;
        }
        Ok::<_, BoxError>(ScenarioResult {
            is_machine: world.is_machine(),
            requests: world.faults.requests(),
            end: match end {
                // A step that needs a webhook fails if the Configurator does not run.
                Ok(end) => Ok(end.map_err(|error| {
                    match world.refusals(&recorder.seen().notices).pop() {
                        Some(refusal) => format!("{error}\n{refusal}"),
                        None => error.to_string(),
                    }
                })?),
                Err(unsettled) => Err(unsettled),
            },
        })
    });
    played.map_err(|error| setup(error.to_string()))
}

struct World<'a> {
    scenario: &'a Scenario,
    guest: &'a GuestRuntime,
    clock: VirtualClock,
    client: Client,
    server: configurator_apiserver::ApiServer,
    config: EmbeddedConfigStore,
    secrets: EmbeddedSecretStore,
    recorder: Arc<Recorder>,
    observer: Arc<ScenarioObserver>,
    faults: Arc<FaultScript>,
    /// True if the simulator injects faults in addition to the scenario's own.
    has_injected_faults: bool,
    cluster: Arc<ClusterScript>,
    http: ScriptedHttp,
    extensions: ScriptedExtensions,
    /// The manifests of the Configurators under test.
    manifests: Vec<Value>,
    configurators: Vec<resource::Configurator>,
    /// The file that declares them. The paths of all modules start at its folder.
    declared_in: PathBuf,
    /// The other objects in their file.
    companions: Vec<Value>,
    /// The rules to add to each Configurator that the scenario applies.
    pasted: MissingRules,
    modules: PreparedModules,
    /// True if a Configurator has the short form. A part without an effect then fails the scenario.
    is_short: bool,
    ignored: Mutex<ignored::Ignored>,
    /// The CustomResourceDefinitions that the scenario has applied.
    definitions: Mutex<Vec<Value>>,
    /// What the steps `expect` have missed so far.
    unmet_steps: Mutex<Vec<String>>,
}

struct RunningHost {
    stop: CancellationToken,
    task: tokio::task::JoinHandle<()>,
    report: tokio::sync::watch::Receiver<configurator_host::report::HostReport>,
}

impl<'a> World<'a> {
    async fn play(&self, with_repeat_pass: bool) -> Result<FinalState, BoxError> {
        self.recorder.effects.lock().begin(None);
        self.create_initial_state().await?;
        let mut running = self.start()?;
        for manifest in &self.manifests {
            self.apply(manifest).await?;
        }
        self.settle(&mut running).await?;
        for (index, step) in self.scenario.steps.iter().enumerate() {
            // It takes no time, and the golden file does not show it.
            if let Step::Expect(expectation) = step {
                self.check(expectation, &format!("step {}", index + 1))
                    .await?;
                continue;
            }
            self.recorder.effects.lock().begin(Some(step));
            match step {
                Step::Restart { while_stopped } => {
                    running = self.restart(running, while_stopped).await?
                }
                step => self.execute_step(step).await?,
            }
            self.settle(&mut running).await?;
        }
        let outcome = self.outcome(&self.scenario.expect).await?;
        let mut after_restart = None;
        if with_repeat_pass {
            self.faults.start_repeat_pass();
            running = self.restart(running, &[]).await?;
            self.settle(&mut running).await?;
            after_restart = Some(self.outcome(&self.scenario.expect).await?);
        }
        running.stop.cancel();
        running.task.await?;
        Ok(FinalState {
            outcome,
            after_restart,
        })
    }

    async fn restart(
        &self,
        running: RunningHost,
        while_stopped: &[Step],
    ) -> Result<RunningHost, BoxError> {
        running.stop.cancel();
        running.task.await?;
        for step in while_stopped {
            self.execute_step(step).await?;
        }
        self.start()
    }

    async fn new(
        guest: &'a GuestRuntime,
        template: &Template<'a>,
        injected: &[InjectedFault],
        recorder: Arc<Recorder>,
        pasted: MissingRules,
    ) -> Result<Self, BoxError> {
        let scenario = template.scenario;
        let start: Timestamp = scenario
            .start
            .parse()
            .map_err(|error| format!("start: {:?} is not a valid time: {error}", scenario.start))?;
        let clock = VirtualClock::starting_at(start);
        let server = template.fork(clock).await?;
        let client = Client::new(server.clone(), "default");
        let declared = crate::files::declared(scenario)?;
        let manifests = declared.configurators;
        let configurators: Vec<_> = manifests
            .iter()
            .cloned()
            .map(resource::read)
            .collect::<Result<_, _>>()?;
        let modules = PreparedModules::fetch(scenario, &configurators, &declared.file).await?;
        let endless = EndlessFaults::new(scenario.has_limit());
        Ok(Self {
            is_short: manifests.iter().any(resource::short_form::is_short),
            ignored: Mutex::default(),
            definitions: Mutex::default(),
            scenario,
            guest,
            clock,
            faults: FaultScript::new(&scenario.faults, injected, endless, client.clone()),
            has_injected_faults: !injected.is_empty(),
            client,
            server,
            config: EmbeddedConfigStore::memory(),
            secrets: EmbeddedSecretStore::memory(&SealingKey::random()?),
            observer: Arc::new(ScenarioObserver::new(
                recorder.clone(),
                scenario.max_calls_per_instant,
            )),
            recorder,
            cluster: ClusterScript::new(scenario),
            http: ScriptedHttp::new(&scenario.http),
            extensions: ScriptedExtensions::new(&scenario.extensions),
            manifests,
            configurators,
            companions: declared.others,
            declared_in: declared.file,
            unmet_steps: Mutex::default(),
            pasted,
            modules,
        })
    }

    fn start(&self) -> Result<RunningHost, BoxError> {
        // All simulated hosts share one `GuestRuntime`, but a new host must not reuse the instances of an earlier host.
        self.guest.drop_idle_instances();
        let (faults, cluster) = (self.faults.clone(), self.cluster.clone());
        let Scenario {
            workloads, seed, ..
        } = *self.scenario;
        let mut builder = Host::builder();
        for response in &self.scenario.extensions {
            builder = builder.extension(&response.extension, self.extensions.clone());
        }
        let host = builder
            .client(self.client.clone())
            .embedded_webhooks(self.server.clone())
            .config_store(self.config.clone())
            .secret_store(self.secrets.clone())
            .secret_generator(NamedSecrets)
            .state_key(StateKey::new([0; 32]))
            .detect_restores(false)
            .predictable_random()
            .default_policy(DefaultPolicy::Allowed)
            .http_sink(self.http.clone())
            .decorate_sinks(move |sinks| match workloads {
                true => break_ties(faults.decorate(cluster.decorate(sinks)), seed),
                false => faults.decorate(cluster.decorate(sinks)),
            })
            .modules(self.modules.clone())
            .clock(self.clock)
            .guest(self.guest.clone())
            .call_mode(CallMode::Inline)
            .observer(self.observer.clone())
            .seed(seed)
            .build()?;
        let report = host.report();
        let stop = CancellationToken::new();
        let task = tokio::spawn(host.run(stop.clone().cancelled_owned()));
        Ok(RunningHost { stop, task, report })
    }

    /// Waits until the latest change has propagated and no work is left. If a run waits for an object, also waits until the
    /// host has read that object again.
    async fn settle(&self, running: &mut RunningHost) -> Result<(), BoxError> {
        self.note_namespaces().await?;
        self.faults.endless.set_waiting(true);
        self.settle_once(running).await?;
        if self.scenario.workloads {
            self.settle_workloads(running).await?;
        }
        let has_stalled_poll = running.report.borrow().has_stalled_poll();
        if has_stalled_poll {
            tokio::time::sleep(MAX_POLL_INTERVAL).await;
            self.settle_once(running).await?;
        }
        self.faults.endless.set_waiting(false);
        self.note_namespaces().await
    }

    /// Waits until the API stops changing. Waiting for idle controllers is not enough, because they are also idle between two steps of a
    /// rollout.
    async fn settle_workloads(&self, running: &mut RunningHost) -> Result<(), BoxError> {
        // Any list carries the revision of the whole API.
        let sets: Api<ObjectSet> = Api::all(self.client.clone());
        let mut revision = None;
        loop {
            let list = sets.list(&ListParams::default().limit(1)).await?;
            if list.metadata.resource_version == revision {
                return Ok(());
            }
            revision = list.metadata.resource_version;
            self.settle_once(running).await?;
        }
    }

    /// Waits until the only remaining work is polling unchanged objects.
    async fn settle_once(&self, running: &mut RunningHost) -> Result<(), BoxError> {
        tokio::time::sleep(PROPAGATION_DELAY).await;
        let names = Vec::from_iter(self.configurators.iter().map(|one| one.key().to_string()));
        running
            .report
            .wait_for(|report| {
                report.is_ready()
                    && report.is_settled()
                    && names
                        .iter()
                        .all(|name| report.reconcilers.contains_key(name))
            })
            .await?;
        tokio::time::sleep(PROPAGATION_DELAY).await;
        Ok(())
    }

    fn is_machine(&self) -> bool {
        self.configurators
            .iter()
            .any(|one| one.spec.machine.is_some())
    }
}

/// A generator of predictable secrets, derived from their names.
pub struct NamedSecrets;

impl SecretGenerator for NamedSecrets {
    fn generate(&self, name: &str) -> Result<Document, Fault> {
        Document::of(&json!(format!("generated for {name}"))).map_err(|error| {
            Fault::new(
                configurator_core::fault::FaultKind::ResourceGeneric,
                error.to_string(),
            )
        })
    }
}
