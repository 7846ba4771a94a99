//! `configurator run`.

mod args;
mod components;
mod pod_volume;
mod presence;
mod refusals;
mod startup;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use configurator_apiserver::{Endpoint, ServeOptions};
use configurator_cluster::{self as cluster, Cluster};
use configurator_core::count::counted;
use configurator_host::host::DefaultPolicy;
use configurator_host::internal::shards::strangers;
use configurator_host::internal::workloads;
use configurator_modules::ModuleDirectory;
use tokio_util::sync::CancellationToken;

pub use self::args::{RunArgs, WatchedManifest};
use self::components::{builder, module_sources, recorder, test_support};
use self::presence::Presence;
use self::startup::Startup;
use crate::probes::Probes;
use crate::settings::{LogFormat, Settings};
use crate::signals::StopSignals;
use crate::stores::Stores;
use crate::style::{FAINT, GOOD, NAME};
use crate::{
    admin, builtin_modules, embedded, load_spinner, manifests, policy, probes, servers, telemetry,
    webhooks,
};

/// The time without activity after which the host counts as settled. A settled host has no run that is in progress, queued or waiting for a
/// retry.
const SETTLE_TIME: Duration = Duration::from_millis(500);

/// Runs the host until it receives a stop signal or, with `--until-settled`, until the host has settled.
///
/// # Errors
/// Fails if a setting is invalid, a store cannot be opened, a port is in use, or a manifest is invalid.
pub fn run(args: RunArgs) -> anyhow::Result<ExitCode> {
    let mut settings = args.settings()?;
    if args.watched_manifest.is_some() && settings.log_format == LogFormat::Text {
        // This target logs only refusals, which the terminal of `dev` already shows.
        let quiet = "configurator_host::configurator::reconciler::reload=error";
        let filter = format!("{},{quiet}", settings.log_filter());
        settings.log.get_or_insert(filter);
    }
    let telemetry = telemetry::start(&settings)?;
    for warning in &settings.warnings {
        tracing::warn!("{warning}");
    }
    crate::migrate::folder::migrate_at_start(&settings)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()?;
    let done = runtime.block_on(run_host(&args, &settings));
    runtime.shutdown_timeout(settings.grace());
    telemetry.end();
    done
}

async fn run_host(args: &RunArgs, settings: &Settings) -> anyhow::Result<ExitCode> {
    let is_interactive = settings.log_format == LogFormat::Text;
    let stop = CancellationToken::new();
    let is_cluster = settings.is_cluster();
    crate::consistency::check(settings)?;
    // A host without embedded stores still writes its socket and its recordings to the data folder.
    if let Some(folder) = &settings.data_dir {
        configurator_store::format::check_folder(folder)?;
    }
    let objects = match is_cluster {
        true => manifests::read(&args.files)?,
        false => manifests::read_with_definitions(&args.files)?,
    };
    crate::source_code::warn_about_sources(&objects);
    crate::validate::check(&objects)?;
    let stores = Stores::outside_cluster(settings).await?;
    let mut awaited_url = None;
    let mut embedded_api = None;
    let background = embedded::background(settings);
    let (cluster, listener) = if is_cluster {
        let source = servers::cluster_source(settings)?;
        // With `--until-settled`, fail at once instead of waiting for the cluster.
        awaited_url = (!args.until_settled).then(|| source.config().cluster_url.to_string());
        (cluster::connect_to(source)?, None)
    } else {
        let server = embedded::open_api(settings, background.clone()).await?;
        let cluster = Cluster::from(embedded::client(&server));
        embedded_api = Some(server.clone());
        let listener = match settings.listen {
            Some(addr) => {
                let options = ServeOptions { addr, token: None };
                Some(
                    server
                        .serve(options, stop.clone().cancelled_owned())
                        .await?,
                )
            }
            None => None,
        };
        (cluster, listener)
    };
    let mut module_folders =
        Vec::from_iter(args.dev_modules.iter().chain(&settings.modules).cloned());
    let mut keys = Vec::new();
    for manifest in objects.iter().filter(|manifest| manifest.is_configurator()) {
        keys.push(manifest.configurator()?.key());
        let folder = manifest
            .file
            .parent()
            .map(PathBuf::from)
            .unwrap_or_default();
        if !module_folders.contains(&folder) {
            module_folders.push(folder);
        }
    }
    let mut declared = Vec::from_iter(keys.iter().map(ToString::to_string));
    if module_folders.is_empty() {
        module_folders.push(PathBuf::from("."));
    }
    if settings.workloads {
        builtin_modules::provide(&mut module_folders, &[workloads::MODULE], "--workloads")?;
    }
    builtin_modules::add_released(&mut module_folders);
    let client = cluster.client.clone();
    let modules = ModuleDirectory::of(module_folders);
    let modules = match args.poll_interval {
        Some(interval) => modules.poll_interval(interval),
        None => modules,
    };
    let policy = settings.policy.as_deref().map(policy::read).transpose()?;
    let policy = policy.unwrap_or_default();
    let modules = module_sources(settings, modules, policy.modules, &client)?;
    let default_policy = match is_cluster {
        true => DefaultPolicy::Denied,
        // The embedded API has no RBAC, so any client that reaches it has full access.
        false => DefaultPolicy::Allowed,
    };
    let host = builder(settings, cluster, args.functions.clone(), is_interactive)?
        .background(background)
        .default_policy(default_policy)
        .modules(modules);
    let host = match policy.capabilities {
        Some(ceiling) => host.policy(ceiling),
        None => host,
    };
    let host = match recorder(settings)? {
        Some(recorder) => host.recorder(recorder),
        None => host,
    };
    let sharding = servers::sharding(settings, client.default_namespace());
    let host = match sharding.clone() {
        Some(sharding) => host.sharding(sharding),
        None => host,
    };
    let host = host.scope(servers::scope(settings)?);
    let host = match embedded_api {
        Some(server) => host.embedded_webhooks(server),
        None if settings.webhooks.enabled => host.webhooks(webhooks::options(settings, &client)?),
        None => host,
    };
    let probes = Arc::<Probes>::default();
    let mut signals = StopSignals::listen()?;
    if let Some(address) = settings.metrics_listen {
        let bound = probes::serve(address, probes.clone(), stop.clone()).await?;
        if is_cluster {
            probes.check_api_server(client.clone(), stop.clone());
        }
        if is_interactive {
            outln!("{FAINT}metrics and health at http://{bound}/metrics, /livez, /readyz{FAINT:#}");
        }
    }
    let mut startup = Startup {
        client: &client,
        awaited_url,
        probes: &probes,
        has_definitions: false,
    };
    let stores = tokio::select! {
        stores = startup.select_stores(settings, stores) => stores?,
        () = signals.next() => {
            stop.cancel();
            return Ok(ExitCode::SUCCESS);
        }
    };
    if let Some(sharding) = sharding.filter(|_| is_cluster) {
        tokio::select! {
            found = strangers::find(&client, &*stores.config, &sharding) => found.map_or(Ok(()), Err)?,
            () = signals.next() => {
                stop.cancel();
                return Ok(ExitCode::SUCCESS);
            }
        }
    }
    let uses_cluster_store = stores.layout.uses_cluster();
    let host = stores.configure(settings, host);
    let host = match test_support(settings, &client) {
        Some(support) => {
            let host = support.configure(host, |sinks| sinks).build()?;
            support.observe(&host);
            host
        }
        None => host.build()?,
    };
    let start_presence = || {
        (is_cluster && settings.sharding.shards.is_none())
            .then(|| Presence::start(&host, &client, settings, uses_cluster_store))
    };
    // `configurator store` must see a host as soon as it has the store. Any other host counts as alive only once it can start.
    let presence = uses_cluster_store.then(start_presence).flatten();
    let mut report = host.report();
    probes.observe(&host);
    tokio::select! {
        defined = startup.apply_definitions() => defined?,
        () = signals.next() => {
            stop.cancel();
            return Ok(ExitCode::SUCCESS);
        }
    }
    let presence = presence.or_else(start_presence);
    if settings.workloads {
        declared.extend(workloads::install(&client).await?);
    }
    // Serve only now, so that even the first client finds the definitions and the Nodes.
    let mut serving = None;
    if let Some((served, accepting)) = listener {
        announce(&served, settings, is_interactive)?;
        let (webhooks, stop) = (host.webhooks(), stop.clone());
        serving = Some(tokio::spawn(async move {
            // After a restart, the first write must not bypass the webhooks.
            if let Some(webhooks) = webhooks {
                stop.run_until_cancelled(webhooks.ready()).await;
            }
            accepting.await;
        }));
    }
    let _admin_socket = admin::serve(settings, host.previewer()).await;
    // Only `dev` watches a manifest. The URL has a token, which must not reach a log collector.
    if args.watched_manifest.is_some() && is_interactive {
        crate::console::serve_with_host(settings, client.clone(), host.previewer(), stop.clone())
            .await;
    }
    let tasks = host.tasks();
    let host_webhooks = host.webhooks();
    let running = tokio::spawn(host.run(stop.clone().cancelled_owned()));
    if !objects.is_empty() {
        let number = objects.len();
        let retrying = cluster::with_retries(&client);
        let applied = tokio::select! {
            applied = webhooks::apply(&retrying, settings, host_webhooks, objects) => applied,
            () = signals.next() => {
                stop.cancel();
                running.await.context("the host stopped unexpectedly")?;
                return Ok(ExitCode::SUCCESS);
            }
        };
        if let Err(error) = applied {
            stop.cancel();
            running.await.context("the host stopped unexpectedly")?;
            return Err(error);
        }
        if is_interactive {
            let objects = counted(number, "object");
            load_spinner::suspend(|| outln!("{FAINT}{objects} applied{FAINT:#}"));
        }
    }
    let settled = async {
        if !args.until_settled {
            std::future::pending::<()>().await;
        }
        // The host may not have observed the last applied objects yet, so it must stay settled for a while.
        loop {
            // The sender lives as long as the host.
            let _ = report
                .wait_for(|report| {
                    let is_seen = |name: &String| {
                        report.reconcilers.contains_key(name) || report.out_of_scope.contains(name)
                    };
                    declared.iter().all(is_seen) && report.is_ready() && report.is_settled()
                })
                .await;
            let unsettled = report.wait_for(|report| !report.is_settled());
            if tokio::time::timeout(SETTLE_TIME, unsettled).await.is_err() {
                break;
            }
        }
        for name in declared
            .iter()
            .filter(|name| report.borrow().out_of_scope.contains(*name))
        {
            tracing::warn!(
                configurator = name,
                "this host does not run the Configurator: its `namespaces` or `selector` setting excludes it"
            );
        }
    };
    let reapplying = async {
        match args.watched_manifest.clone() {
            Some(watched) => watched.reapply_on_change(&client).await,
            None => std::future::pending().await,
        }
    };
    let has_settled = tokio::select! {
        () = settled => true,
        () = reapplying => false,
        () = signals.next() => false,
    };
    let last_report = report.borrow().clone();
    if is_interactive && !args.until_settled {
        load_spinner::suspend(|| {
            outln!("{FAINT}stopping; a second signal stops immediately{FAINT:#}")
        });
    }
    stop.cancel();
    tokio::select! {
        ended = running => ended.context("the host stopped unexpectedly")?,
        () = signals.next() => tasks.abort(),
    }
    if let Some(presence) = presence {
        presence.end().await;
    }
    if let Some(serving) = serving {
        serving
            .await
            .context("the embedded API stopped unexpectedly")?;
    }
    if has_settled {
        refusals::check(&client, &keys).await?;
        refusals::check_objects(&last_report)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Writes the kubeconfig of the embedded API, and prints its address.
fn announce(served: &Endpoint, settings: &Settings, is_interactive: bool) -> anyhow::Result<()> {
    if let Some(folder) = &settings.data_dir {
        let file = folder.join("kubeconfig");
        embedded::write_private(&file, &served.kubeconfig())?;
        if is_interactive {
            outln!(
                "{GOOD}▶{GOOD:#} the API is served at {}; try {NAME}kubectl --kubeconfig {} get clusterconfigurators{NAME:#}",
                served.url,
                file.display()
            );
        }
    } else if is_interactive {
        outln!(
            "{GOOD}▶{GOOD:#} the API is served at {}; pass --data-dir to get a kubeconfig",
            served.url
        );
    }
    tracing::info!(url = served.url, "the embedded API is served");
    Ok(())
}
