//! Builds the components of the host from the settings.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use configurator_background::platform::own_program;
use configurator_cluster::Cluster;
use configurator_guest::code_size::CodeLimits;
use configurator_guest::compiler::{Compiler, CompilerLimits, CompilerProcess};
use configurator_guest::functions::CompiledFunctions;
use configurator_guest::options::GuestOptions;
use configurator_host::host::{Host, HostBuilder};
use configurator_host::internal::recording::create_folder;
use configurator_host::recording::Recorder;
use configurator_host::testplane::{FaultMode, TestSupport};
use configurator_modules::oci::{CaCertificates, Registries, RegistryOptions};
use configurator_modules::{
    ConfigMaps, DEFAULT_COPIES_SIZE, ModuleCopies, ModuleDirectory, ModulePolicy, ModuleSources,
};
use configurator_network::EgressPolicy;
use configurator_sinks::http::HttpOptions;
use configurator_tasks::clock::SystemClock;
use kube::Client;

use crate::settings::RegistrySettings;
use crate::settings::{Settings, user_folder};
use crate::terminal::Terminal;
use crate::{builtin_modules, user_cache};

/// Returns a host builder configured from the settings.
pub(super) fn builder(
    settings: &Settings,
    cluster: Cluster,
    functions: Option<CompiledFunctions>,
    is_interactive: bool,
) -> anyhow::Result<HostBuilder> {
    let mut guest = GuestOptions {
        // Only `dev` shares functions.
        on_compile: functions
            .as_ref()
            .and(Some(crate::guest::announce_compilation)),
        functions,
        interpreters: builtin_modules::interpreters(&settings.modules),
        ..GuestOptions::default()
    };
    if let Some(calls) = settings.parallel_calls {
        guest.parallel_calls = calls;
    }
    if let Some(calls) = settings.parallel_long_calls {
        guest.parallel_long_calls = calls;
    }
    if let Some(memory) = settings.guest_memory {
        guest.memory = memory.0;
    }
    guest.max_module_size = settings.max_module_size.0;
    guest.code = CodeLimits {
        function_size: settings.max_function_size.0,
        functions: settings.max_functions,
        code_size: settings.max_code_size.0,
    };
    guest.parallel_compilations = settings.parallel_compilations;
    guest.compiler = Compiler::Process(CompilerProcess {
        program: own_program()?,
        arguments: vec!["compile-module".into()],
        limits: CompilerLimits {
            memory: settings.compile_memory.0,
            time: Duration::from_secs(settings.compile_seconds),
        },
    });
    let cache = settings.module_cache.clone().or_else(user_cache::modules);
    guest.module_cache =
        cache.and_then(|folder| super::pod_volume::usable(folder, settings.in_cluster));
    let builder = Host::builder()
        .client(cluster)
        .guest_options(guest)
        .http(HttpOptions {
            internal_hosts: settings.http_internal_hosts.clone(),
            endpoint_proxies: settings.endpoint_proxies.clone(),
            servers: settings.http_servers,
            idle_connections: settings.http_idle_connections,
            idle_timeout: Duration::from_secs(settings.http_idle_seconds),
            ..HttpOptions::default()
        })
        .max_retry_after(settings.max_retry_after())
        .max_status_size(settings.max_status_size.0)
        .command_limits(settings.command_limits())
        .state_retention(settings.state_retention())
        .partition_grace(settings.partition_grace())
        .grace(settings.grace());
    let builder = match settings.read_cache_memory {
        Some(memory) => builder.read_cache_memory(memory.0),
        None => builder,
    };
    let builder = match settings.response_memory {
        Some(memory) => builder.response_memory(memory.0),
        None => builder,
    };
    Ok(if is_interactive {
        builder.observer(Terminal::default())
    } else {
        builder
    })
}

/// Returns the recorder, which covers either all Configurators or only those that request recording.
pub(super) fn recorder(settings: &Settings) -> anyhow::Result<Option<Recorder>> {
    let max_age = Duration::from_secs(settings.max_recording_age_seconds);
    let open = |folder: PathBuf| {
        anyhow::Ok(Recorder::new(folder, settings.max_recordings_size.0)?.max_age(max_age))
    };
    if let Some(folder) = &settings.record {
        create_folder(folder)
            .with_context(|| format!("cannot record runs in {}", folder.display()))?;
        return open(folder.clone()).map(Some);
    }
    let folder = settings.recordings_folder();
    folder
        .map(|folder| Ok(open(folder)?.opt_in_only()))
        .transpose()
}

/// Returns the fault injection and measurement support for tests, if the settings allow either.
pub(super) fn test_support(settings: &Settings, client: &Client) -> Option<TestSupport> {
    let mode = match (settings.allow_faults, settings.is_cluster()) {
        (true, true) => FaultMode::Proxy,
        (true, false) => FaultMode::Embedded,
        (false, _) if settings.allow_measurements => FaultMode::Forbidden,
        (false, _) => return None,
    };
    Some(TestSupport::new(
        client.clone(),
        Arc::new(SystemClock),
        mode,
    ))
}

/// Returns the module sources: `files`, ConfigMaps and registries.
pub(super) fn module_sources(
    settings: &Settings,
    files: ModuleDirectory,
    policy: ModulePolicy,
    client: &Client,
) -> anyhow::Result<ModuleSources> {
    let policy = Arc::new(policy);
    let RegistrySettings {
        ca,
        plain_http,
        internal_hosts,
        proxy_hosts,
    } = &settings.registries;
    // The source reads the files whenever it connects. Report a mistake at startup.
    for file in ca {
        let describe = || format!("cannot use registries.ca {}", file.display());
        let pem = configurator_files::read_utf8(file).with_context(describe)?;
        CaCertificates::from_pem(&pem).with_context(describe)?;
    }
    let options = RegistryOptions {
        ca: Vec::new(),
        egress: EgressPolicy::Public(internal_hosts.clone()),
        plain_http: plain_http.clone(),
    };
    let registries = Registries::new(&options, policy.clone())
        .ca_files(ca.clone())
        .proxy_hosts(proxy_hosts.clone())
        .pull_secrets(client.clone());
    let sources = ModuleSources::new()
        .files(files)
        .config_maps(ConfigMaps::new(client.clone()))
        .policy(policy);
    let folder = settings.module_copies.clone();
    let folder = folder.or_else(|| Some(user_folder("XDG_CACHE_HOME", ".cache")?.join("copies")));
    let folder = folder.and_then(|folder| super::pod_volume::usable(folder, settings.in_cluster));
    let copies = folder.map(|folder| ModuleCopies::open(folder, DEFAULT_COPIES_SIZE));
    match copies {
        Some(Ok(copies)) => {
            let copies = Arc::new(copies);
            let registries = registries.copies(copies.clone());
            return Ok(sources.registries(registries).copies(copies));
        }
        Some(Err(error)) => tracing::warn!("cannot keep local copies of modules: {error}"),
        None => {}
    }
    Ok(sources.registries(registries))
}
