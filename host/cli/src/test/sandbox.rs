//! Runs each test on its own embedded API and host.

mod http;
mod modules;
mod observer;
mod template;
mod test_environment;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use configurator_apiserver::ApiServerOptions;
use configurator_background::memory::available_memory;
use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::time::Timestamp;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::recording::{Backlog, DEFAULT_RECORDINGS_SIZE, Index};
use configurator_host::internal::testplane::RequestClass;
use configurator_host::internal::workloads;
use configurator_host::recording::Recorder;
use configurator_modules::ModuleDirectory;
use configurator_simulator::api::seeded;
use configurator_sinks::http::{HttpOptions, HttpSink};
use configurator_sinks::response_budget::RESPONSE_MEMORY;
use configurator_tasks::clock::{Clock as _, SystemClock};
use serde_json::Value;
use tokio::runtime::Handle;

use self::http::InstantHttp;
use self::modules::SharedModules;
use self::template::{Controller, Template};
use self::test_environment::TestEnvironment;
use super::case::{Case, Control};
use super::mutation::Mutator;
use super::options::{Environment, Options};
use super::suite::Suite;
use crate::builtin_modules;
use crate::user_cache;

/// The start of virtual time: 2026-01-01.
const START: Timestamp = Timestamp::from_millis(1_767_225_600_000);
/// The seed for the uids in a [`Template`]. It must differ from a test's seed, or the test would generate duplicate uids.
const TEMPLATE_SEED: u64 = 0x7465_6d70_6c61_7465;

/// The configuration and resources that all test sandboxes share.
#[derive(Clone)]
pub struct Sandbox {
    is_virtual: bool,
    allows_faults: bool,
    /// The number of simulated Nodes, or `None` if the sandbox does not simulate workloads.
    nodes: Option<u16>,
    guest: GuestRuntime,
    response_memory: u64,
    modules: SharedModules,
    http: InstantHttp,
    secrets: Arc<[(String, Document)]>,
    templates: BTreeMap<Controller, Template>,
    configurators: Arc<[String]>,
}

/// The settings of one run.
pub struct Attempt {
    pub seed: u64,
    pub recordings: Recordings,
    pub mutator: Option<Arc<Mutator>>,
}

/// The recording mode of a run, with the target folder. The new recording replaces those already in the folder.
pub enum Recordings {
    Never,
    OnFailure(PathBuf),
    Always(PathBuf),
}

/// The request counts of the Configurators under test.
pub type Requests = BTreeMap<(String, RequestClass), u64>;

/// The results of one run.
pub struct TestRunResult {
    /// The last status of the test.
    pub status: anyhow::Result<Value>,
    /// The requests since the sandbox created the test.
    pub requests: Requests,
    /// The folder with the recordings of the run.
    pub recording: Option<PathBuf>,
}

impl Attempt {
    pub const fn with_seed(seed: u64) -> Self {
        Self {
            seed,
            recordings: Recordings::Never,
            mutator: None,
        }
    }
}

impl TestRunResult {
    pub const fn new(status: anyhow::Result<Value>) -> Self {
        Self {
            status,
            requests: Requests::new(),
            recording: None,
        }
    }
}

impl Sandbox {
    /// Starts the engine, compiles the modules, and applies the setup.
    ///
    /// # Errors
    /// Fails if a required built-in module is unavailable, a secret file is unreadable, or the API rejects an object.
    pub async fn new(
        options: &Options,
        suite: &Suite,
        allows_faults: bool,
    ) -> anyhow::Result<Self> {
        let mut folders = options.modules.clone();
        let configurators = Vec::from_iter(suite.setup.iter().filter(|one| one.is_configurator()));
        folders.extend(
            configurators
                .iter()
                .map(|manifest| manifest.file.with_file_name(".")),
        );
        let built_in = suite.cases.iter().map(|case| case.kind.module);
        let built_in = built_in.chain((!options.no_workloads).then_some(workloads::MODULE));
        let built_in = Vec::from_iter(BTreeSet::from_iter(built_in));
        builtin_modules::provide(&mut folders, &built_in, "the test")?;
        builtin_modules::add_released(&mut folders);
        folders.extend(builtin_modules::checkout_folder());
        let mut files = BTreeSet::from_iter(built_in.into_iter().map(str::to_owned));
        for configurator in configurators
            .iter()
            .filter_map(|one| one.configurator().ok())
        {
            files.extend(
                configurator
                    .spec
                    .all_modules()
                    .filter_map(|module| module.spec.file.clone()),
            );
        }
        let guest = GuestRuntime::new(GuestOptions {
            module_cache: user_cache::modules(),
            interpreters: builtin_modules::interpreters(&options.modules),
            ..GuestOptions::default()
        })?;
        let secrets = options.secret.iter().map(|(name, file)| {
            let text = configurator_files::read_text(file)
                .with_context(|| format!("cannot read {file}"))?;
            Ok((
                name.clone(),
                Document::of(&text.trim_end_matches(['\r', '\n']))?,
            ))
        });
        let http = HttpOptions {
            internal_hosts: options.internal_host.clone(),
            ..HttpOptions::default()
        };
        let (is_virtual, nodes) = (
            options.on == Environment::Virtual,
            (!options.no_workloads).then_some(options.nodes),
        );
        let mut templates = BTreeMap::new();
        for case in &suite.cases {
            if let Entry::Vacant(missing) = templates.entry(Controller::of(case)) {
                let api = match is_virtual {
                    true => seeded(ApiServerOptions::new(|| timestamp(START)), TEMPLATE_SEED),
                    false => ApiServerOptions::new(|| timestamp(SystemClock.now())),
                };
                missing.insert(template::open(case, nodes, suite, allows_faults, api).await?);
            }
        }
        Ok(Self {
            is_virtual,
            allows_faults,
            nodes,
            templates,
            secrets: secrets.collect::<anyhow::Result<_>>()?,
            modules: SharedModules::load(ModuleDirectory::of(folders), files, &guest).await,
            guest,
            response_memory: RESPONSE_MEMORY.of(available_memory()),
            http: InstantHttp {
                sink: Arc::new(HttpSink::new(http)),
                runtime: Handle::current(),
            },
            configurators: suite.configurators().into(),
        })
    }

    fn template(&self, case: &Case) -> anyhow::Result<&Template> {
        self.templates
            .get(&Controller::of(case))
            .context("the test is not part of the suite")
    }

    /// Runs a test on its own thread.
    pub async fn run(
        &self,
        case: &Case,
        attempt: Attempt,
        control: &Control,
    ) -> anyhow::Result<TestRunResult> {
        let (sandbox, case, control) = (self.clone(), case.clone(), control.clone());
        let running = tokio::task::spawn_blocking(move || {
            let runtime = |is_paused| {
                tokio::runtime::Builder::new_current_thread()
                    .enable_all()
                    .start_paused(is_paused)
                    .build()
            };
            if let Recordings::OnFailure(folder) | Recordings::Always(folder) = &attempt.recordings
                && Index::exists_in(folder)
            {
                std::fs::remove_dir_all(folder).with_context(|| {
                    format!("cannot remove the earlier recording {}", folder.display())
                })?;
            }
            let backlog = Arc::new(Backlog::default());
            let recorder = || match &attempt.recordings {
                Recordings::Never => Ok(None),
                Recordings::OnFailure(folder) | Recordings::Always(folder) => Ok(Some(
                    Recorder::new(folder, DEFAULT_RECORDINGS_SIZE)?.deferred(&backlog),
                )),
            };
            // The host stops when its runtime is dropped.
            let mut result = runtime(sandbox.is_virtual)?.block_on(async {
                TestEnvironment::open(&sandbox, &case, &attempt)
                    .await?
                    .run(&case, &control, recorder)
                    .await
            })?;
            let has_passed =
                (result.status.as_ref()).is_ok_and(|status| text(status, "/phase") == "Succeeded");
            let folder = match attempt.recordings {
                Recordings::OnFailure(folder) if !has_passed => folder,
                Recordings::Always(folder) => folder,
                Recordings::OnFailure(_) | Recordings::Never => return Ok(result),
            };
            let lost = runtime(false)?.block_on(backlog.write());
            if lost > 0 {
                errln!(
                    "the recording in {} lacks its first {lost} runs",
                    folder.display()
                );
            }
            result.recording = folder.is_dir().then_some(folder);
            Ok(result)
        });
        running.await?
    }
}

fn timestamp(time: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::from_millisecond(time.as_millis()).unwrap_or_default()
}
