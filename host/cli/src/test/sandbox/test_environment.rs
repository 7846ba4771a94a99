//! The API and the stores of one test. They outlive the restarts of its host.

use std::sync::Arc;
use std::time::Duration;

use anyhow::anyhow;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_cluster::objects::ObjectError;
use configurator_cluster::objects::apply_patch;
use configurator_core::request::ObjectRef;
use configurator_host::call_mode::CallMode;
use configurator_host::host::{DefaultPolicy, Host};
use configurator_host::recording::Recorder;
use configurator_host::seal::StateKey;
use configurator_host::testplane::{FaultMode, TestSupport};
use configurator_simulator::api::api_options;
use configurator_simulator::play::NamedSecrets;
use configurator_simulator::ties::break_ties;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore as _};
use configurator_tasks::clock::{Clock as _, SharedClock, SystemClock, VirtualClock};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::PatchParams;
use kube::client::Body;
use kube::{Api, Client};
use tokio::sync::Notify;
use tower::ServiceExt as _;

use super::observer::SandboxObserver;
use super::{Attempt, Requests, START, Sandbox, TestRunResult, template, timestamp};
use crate::test::case::{Case, Control};

/// The delay of Events in virtual time. It elapses only when all tasks wait. If a test never waits and never reads Events, the host never
/// writes them.
const EVENT_DELAY: Duration = Duration::from_millis(1);

pub struct TestEnvironment<'a> {
    sandbox: &'a Sandbox,
    controller: ObjectRef,
    seed: u64,
    /// The virtual clock, or `None` in real time.
    clock: Option<VirtualClock>,
    client: Client,
    api: configurator_apiserver::ApiServer,
    config: EmbeddedConfigStore,
    secrets: EmbeddedSecretStore,
    support: TestSupport,
    restart: Arc<Notify>,
    observer: Arc<SandboxObserver>,
}

impl<'a> TestEnvironment<'a> {
    /// Opens the API and the stores, and fills them.
    pub async fn open(
        sandbox: &'a Sandbox,
        case: &Case,
        attempt: &Attempt,
    ) -> anyhow::Result<Self> {
        let clock = sandbox.is_virtual.then(|| VirtualClock::starting_at(START));
        let (mut options, shared_clock): (_, SharedClock) = match clock {
            Some(clock) => (api_options(clock, attempt.seed), Arc::new(clock)),
            None => (
                ApiServerOptions::new(|| timestamp(SystemClock.now())),
                Arc::new(SystemClock),
            ),
        };
        options.namespace_defaults = sandbox.nodes.is_some();
        let template = sandbox.template(case)?;
        let api = template.api.fork(options).await?;
        let client = client(api.clone(), event_delay(sandbox));
        let restart = Arc::new(Notify::new());
        let faults = match sandbox.allows_faults {
            true => FaultMode::Restartable(restart.clone()),
            false => FaultMode::Forbidden,
        };
        let environment = Self {
            sandbox,
            controller: template.controller.clone(),
            seed: attempt.seed,
            clock,
            support: TestSupport::new(client.clone(), shared_clock, faults),
            client,
            api,
            config: EmbeddedConfigStore::memory(),
            secrets: EmbeddedSecretStore::memory(&SealingKey::random()?),
            restart,
            observer: SandboxObserver::new(attempt.mutator.clone()),
        };
        environment.fill(case).await?;
        Ok(environment)
    }

    async fn fill(&self, case: &Case) -> anyhow::Result<()> {
        let name = case.namespace();
        if !name.is_empty() {
            let own_namespace = case
                .own_namespace
                .as_ref()
                .map(|own_namespace| own_namespace.object.clone());
            let namespace = own_namespace.unwrap_or_else(|| template::namespace(name));
            Api::<Namespace>::all(self.client.clone())
                .patch(
                    name,
                    &PatchParams::apply("testplane"),
                    &apply_patch(namespace),
                )
                .await
                .map_err(ObjectError::from)?;
        }
        for (name, value) in &*self.sandbox.secrets {
            self.secrets.create(name, value.clone()).await?;
        }
        Ok(())
    }

    /// Runs a host and the test. `recorder` creates the recorder for each host.
    pub async fn run(
        &self,
        case: &Case,
        control: &Control,
        recorder: impl Fn() -> anyhow::Result<Option<Recorder>>,
    ) -> anyhow::Result<TestRunResult> {
        let mut host = self.host(recorder()?)?;
        let mut report = host.report();
        let hosting = async {
            loop {
                let tasks = host.tasks();
                let running = tokio::spawn(host.run(std::future::pending()));
                self.restart.notified().await;
                // Simulate a crash. No task gets time to finish.
                running.abort();
                tasks.abort();
                tasks.wait().await;
                host = self.host(recorder()?)?;
            }
        };
        let testing = async {
            let started = report.wait_for(|report| report.is_ready());
            // A Configurator under test may never settle. Run the test anyway, so that it shows the effect.
            let _ = tokio::time::timeout(control.timeout, started).await;
            self.observer.check_refusals()?;
            let before = self.requests();
            let mut result = TestRunResult::new(case.run(&self.client, control).await);
            for (class, count) in self.requests() {
                let count = count - before.get(&class).unwrap_or(&0);
                result
                    .requests
                    .extend((count > 0).then_some((class, count)));
            }
            Ok(result)
        };
        tokio::select! {
            biased;
            found = self.observer.loops.found_loop() => Ok(TestRunResult::new(Err(anyhow!("NoProgress: {found}; let the handler wait")))),
            failed = hosting => failed,
            result = testing => result,
        }
    }

    fn requests(&self) -> Requests {
        let requests_of = |name: &String| {
            let name = name.clone();
            self.support
                .requests(&name)
                .into_iter()
                .map(move |(class, count)| ((name.clone(), class), count))
        };
        self.sandbox
            .configurators
            .iter()
            .flat_map(requests_of)
            .collect()
    }

    fn host(&self, recorder: Option<Recorder>) -> anyhow::Result<Host> {
        let (sandbox, seed) = (self.sandbox, self.seed);
        let builder = match self.clock {
            None => self.support.configure(Host::builder(), |sinks| sinks),
            Some(clock) => (self
                .support
                .configure(Host::builder(), move |sinks| break_ties(sinks, seed)))
            .clock(clock)
            .call_mode(CallMode::Inline)
            .event_delay(event_delay(sandbox))
            .state_key(StateKey::new([0; 32]))
            .detect_restores(false)
            .predictable_random()
            .secret_generator(NamedSecrets)
            .seed(seed),
        };
        let builder = builder
            .embedded_webhooks(self.api.clone())
            .config_store(self.config.clone())
            .secret_store(self.secrets.clone())
            .http_sink(sandbox.http.clone())
            .default_policy(DefaultPolicy::Allowed)
            .skip_permission_review(self.controller.clone())
            .response_memory(sandbox.response_memory)
            .modules(sandbox.modules.clone())
            .guest(sandbox.guest.clone())
            .observer(self.observer.clone());
        let host = match recorder {
            Some(recorder) => builder.recorder(recorder).build()?,
            None => builder.build()?,
        };
        self.support.observe(&host);
        Ok(host)
    }
}

/// Returns the delay of Events. It is zero in real time. It is also zero if the test may inject faults, because a restart of the host would
/// lose the delayed Events.
const fn event_delay(sandbox: &Sandbox) -> Duration {
    match sandbox.is_virtual && !sandbox.allows_faults {
        true => EVENT_DELAY,
        false => Duration::ZERO,
    }
}

/// Returns a client that reads Events only after the host has written the delayed Events.
fn client(api: ApiServer, event_delay: Duration) -> Client {
    let send = tower::service_fn(move |request: http::Request<Body>| {
        let waits = !event_delay.is_zero()
            && request.method() == http::Method::GET
            && request.uri().path().split('/').any(|part| part == "events");
        let api = api.clone();
        async move {
            if waits {
                tokio::time::sleep(event_delay * 2).await;
            }
            api.oneshot(request).await
        }
    });
    Client::new(send, "default")
}
