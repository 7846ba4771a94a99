//! Runs each test on an embedded API and a host of its own.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{bail, ensure};
use async_trait::async_trait;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::request::ObjectRef;
use configurator_core::result::Answer;
use configurator_core::run::{Call, Run};
use configurator_core::time::Timestamp;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_store::Store;
use kube::Client;
use kube::api::PatchParams;
use serde_json::{Value, json};

use super::case::{Case, Limits};
use super::{Place, TestArgs};
use crate::cli::embedded;
use crate::cli::manifests::{self, Manifest};
use crate::cli::settings::user_folder;
use crate::clock::{Clock as _, SystemClock, VirtualClock};
use crate::controller::call_mode::CallMode;
use crate::host::{Host, HostBuilder, Unselected};
use crate::module_source::ModuleDirectory;
use crate::network::InnerHost;
use crate::observer::{Notice, RunObserver};
use crate::seal::StateKey;
use crate::simulator::loops::LoopDetector;
use crate::simulator::play::api_options;
use crate::simulator::ties::break_ties;
use crate::sinks::http::HttpOptions;
use crate::sinks::{Scope, Sink};
use crate::{objects, resource, workloads};

/// The start of virtual time: 2026-01-01.
const START: Timestamp = Timestamp::from_millis(1_767_225_600_000);
/// More calls for one object at one instant of virtual time are a loop. A test with the most steps stays below this.
const MAX_CALLS_PER_INSTANT: usize = 10_000;
/// Modules do not change during a test.
const MODULE_INTERVAL: Duration = Duration::from_hours(24 * 365);

/// The things that the sandboxes of all tests share.
#[derive(Clone)]
pub struct Sandbox {
    is_virtual: bool,
    has_workloads: bool,
    guest: GuestRuntime,
    folders: Vec<PathBuf>,
    inner_hosts: Vec<InnerHost>,
    setup: Arc<[Manifest]>,
}

impl Sandbox {
    /// Starts the engine for modules.
    ///
    /// # Errors
    /// When no folder has a module that the tests need.
    pub fn new(args: &TestArgs, cases: &[Case], setup: Vec<Manifest>) -> anyhow::Result<Self> {
        let mut folders = args.modules.clone();
        let files = setup.iter().filter(|manifest| manifest.is_configurator());
        folders.extend(files.map(|manifest| manifest.file.with_file_name(".")));
        folders.extend(embedded::built_modules());
        let modules = cases.iter().map(|case| case.kind.module);
        for module in modules.chain((!args.no_workloads).then_some(workloads::MODULE)) {
            ensure!(
                folders.iter().any(|folder| folder.join(module).is_file()),
                "no folder has the module {module}: build it with `cargo xtask guests integration-test load-test workloads`, or name its folder with --modules"
            );
        }
        let cache = user_folder("XDG_CACHE_HOME", ".cache");
        let guest = GuestRuntime::new(GuestOptions {
            module_cache: cache.map(|cache| cache.join("modules")),
            ..GuestOptions::default()
        })?;
        Ok(Self {
            is_virtual: args.on == Place::Virtual,
            has_workloads: !args.no_workloads,
            guest,
            folders,
            inner_hosts: args.inner_host.clone(),
            setup: setup.into(),
        })
    }

    /// Runs a test on a thread of its own, and returns its last status.
    pub async fn run(&self, case: &Case, seed: u64, limits: &Limits) -> anyhow::Result<Value> {
        let (sandbox, case, limits) = (self.clone(), case.clone(), limits.clone());
        let running = tokio::task::spawn_blocking(move || {
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            let runtime = runtime
                .enable_all()
                .start_paused(sandbox.is_virtual)
                .build()?;
            runtime.block_on(sandbox.play(&case, seed, &limits))
        });
        running.await?
    }

    async fn play(&self, case: &Case, seed: u64, limits: &Limits) -> anyhow::Result<Value> {
        let (mut options, builder) = self.in_time(seed);
        options.namespace_defaults = self.has_workloads;
        let client = embedded::client(&ApiServer::open(Store::memory(), options).await?);
        self.fill(&client, case).await?;
        let observer = Arc::new(SandboxObserver {
            loops: LoopDetector::new(MAX_CALLS_PER_INSTANT),
            refusals: Mutex::default(),
        });
        let host = builder
            .client(client.clone())
            .unselected(Unselected::Allowed)
            .modules(ModuleDirectory::of(self.folders.clone()).every(MODULE_INTERVAL))
            .guest(self.guest.clone())
            .observer(observer.clone())
            .build()?;
        let mut report = host.report();
        // The host ends with the runtime.
        tokio::spawn(host.run(std::future::pending()));
        let testing = async {
            let started = report.wait_for(|report| report.is_ready());
            // A Configurator under test may never settle. The test then shows what that means.
            let _ = tokio::time::timeout(limits.timeout, started).await;
            observer.check_refusals()?;
            case.run(&client, limits).await
        };
        tokio::select! {
            biased;
            found = observer.loops.found_loop() => bail!("NoProgress: {found}; let the handler wait"),
            status = testing => status,
        }
    }

    /// Returns the options of the API and the host that depend on the kind of time.
    fn in_time(&self, seed: u64) -> (ApiServerOptions, HostBuilder) {
        if !self.is_virtual {
            let now = || jiff::Timestamp::from_millisecond(SystemClock.now().as_millis());
            let http = HttpOptions {
                inner_hosts: self.inner_hosts.clone(),
                ..HttpOptions::default()
            };
            let options = ApiServerOptions::new(move || now().unwrap_or_default());
            return (options, Host::builder().http(http));
        }
        let clock = VirtualClock::starting_at(START);
        let builder = Host::builder()
            .clock(clock)
            .call_mode(CallMode::Inline)
            .state_key(StateKey::new([0; 32]))
            .http_sink(NoHttp)
            .decorate_sinks(move |sinks| break_ties(sinks, seed))
            .seed(seed);
        (api_options(clock, seed), builder)
    }

    async fn fill(&self, client: &Client, case: &Case) -> anyhow::Result<()> {
        let namespace = Some(case.namespace()).filter(|name| !name.is_empty());
        let namespace = namespace.map(
            |name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}),
        );
        for object in resource::definitions().into_iter().chain(namespace) {
            objects::apply(client, &object, &PatchParams::apply("testplane")).await?;
        }
        case.kind.install(client).await?;
        if self.has_workloads {
            workloads::install(client).await?;
        }
        manifests::apply(client, self.setup.to_vec()).await
    }
}

struct SandboxObserver {
    loops: LoopDetector,
    /// The reasons why Configurators cannot run.
    refusals: Mutex<BTreeMap<ObjectRef, String>>,
}

impl SandboxObserver {
    /// Fails if a Configurator cannot run. A test without its subject would wait for its timeouts, or pass for the wrong reason.
    fn check_refusals(&self) -> anyhow::Result<()> {
        let refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        match refusals.first_key_value() {
            Some((key, message)) => bail!("the Configurator {key} cannot run: {message}"),
            None => Ok(()),
        }
    }
}

impl RunObserver for Arc<SandboxObserver> {
    fn may_call(&self, _: &Run) -> bool {
        !self.loops.has_found()
    }

    fn called(&self, run: &Run, call: &Call, _: &Result<HandlerOutput, CallFault>) {
        self.loops.count(run, call);
    }

    fn noticed(&self, configurator: &ObjectRef, notice: &Notice) {
        let mut refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        match notice {
            // The test may apply the definition itself.
            Notice::Refused { reason, .. } if reason == "WatchedKindMissing" => {}
            Notice::Refused { message, .. } => {
                drop(refusals.insert(configurator.clone(), message.clone()))
            }
            Notice::Started { .. } => drop(refusals.remove(configurator)),
            _ => {}
        }
    }
}

/// Refuses all HTTP requests. An endpoint lives in real time, and virtual time would run away while it answers.
struct NoHttp;

#[async_trait]
impl Sink for NoHttp {
    async fn execute(&self, _: &AuthorizedOperation, _: &Scope) -> Result<Answer, Fault> {
        let message = "HTTP is unavailable in virtual time; run the test with --on embedded";
        Err(Fault::new(FaultKind::ResourceGeneric, message))
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
