//! `configurator console`, and the console of `configurator dev`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_console::{Console, Options, Planner};
use configurator_host::preview::{Preview, PreviewRequest, Previewer};
use futures::future::BoxFuture;
use kube::Client;
use rustix::fs::{Access, access};
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use crate::connection::{ConnectionArgs, NamespaceArgs};
use crate::plan::HostArgs;
use crate::settings::Settings;
use crate::signals::StopSignals;
use crate::style::{GOOD, NAME};
use crate::{admin, embedded, guest, servers};

/// Serve the web console.
#[derive(Args, Serialize)]
pub struct ConsoleArgs {
    /// Port on 127.0.0.1. Default: a free port.
    #[arg(long, value_name = "NUMBER")]
    #[serde(skip)]
    port: Option<u16>,
    #[command(flatten)]
    #[serde(skip)]
    pods: admin::pod::Pods,
    /// Show only this namespace. Default: all namespaces if you may list their Configurators, or else the namespace of the context.
    #[arg(short, long, value_name = "NAMESPACE")]
    #[serde(skip)]
    namespace: Option<String>,
    #[command(flatten)]
    #[serde(flatten)]
    host: HostArgs,
    /// Folder of recordings. Default: recordings in the data folder.
    #[arg(long, value_name = "DIR")]
    #[serde(rename = "record", skip_serializing_if = "Option::is_none")]
    recordings: Option<PathBuf>,
    /// Offer this module for replays and plans. Repeatable.
    #[arg(long = "module", value_name = "FILE")]
    #[serde(skip)]
    modules: Vec<PathBuf>,
    /// Settings file of the host, for the paths of its data folder, its admin socket and its recordings.
    #[arg(long, value_name = "FILE", env = "CONFIGURATOR_CONFIG")]
    #[serde(skip)]
    config: Option<PathBuf>,
}

/// Serves the console until a stop signal arrives.
///
/// # Errors
/// Fails if a path does not exist, the kubeconfig is invalid, or the port is in use.
pub fn console(args: &ConsoleArgs) -> Result<ExitCode> {
    let settings = Settings::read(args.config.as_deref(), args)?;
    for path in args
        .modules
        .iter()
        .chain(&args.recordings)
        .chain(&settings.data_dir)
    {
        path.metadata()
            .with_context(|| format!("cannot find {}", path.display()))?;
    }
    let runtime = tokio::runtime::Runtime::new()?;
    let served = runtime.block_on(async {
        let mut options = connect(args, &settings).await?;
        options.namespace = args.namespace.clone().filter(|name| !name.is_empty());
        options
            .host_namespace
            .clone_from(&settings.sharding.namespace);
        options.modules.clone_from(&args.modules);
        options.recordings = settings.recordings_folder();
        let host = match admin::path_of(&settings) {
            Some(path) => Some(admin::Host::Local(path)),
            None => (args.pods.are_permitted(&options.client).await)
                .then(|| admin::Host::InPod(Box::new(args.pods.clone()))),
        };
        if let Some(host) = host {
            options.planner = Some(Arc::new(AdminPlanner(host)));
        }
        let mut signals = StopSignals::listen()?;
        let console = bind(options, args.port.unwrap_or(0)).await?;
        tokio::select! {
            () = console.serve(CancellationToken::new()) => {}
            () = signals.next() => {}
        }
        anyhow::Ok(ExitCode::SUCCESS)
    });
    // A replay may still be compiling its module.
    runtime.shutdown_background();
    served
}

/// Serves the console of a host in this process, until `stop` is canceled. The host works without it, so a failure is only a warning.
pub async fn serve_with_host(
    settings: &Settings,
    client: Client,
    previewer: Previewer,
    stop: CancellationToken,
) {
    let mut options = Options::new(client);
    let source = settings
        .is_cluster()
        .then(|| servers::cluster_source(settings).ok())
        .flatten();
    options.cluster_name = source.map_or_else(
        || "Embedded API".to_owned(),
        |source| server_name(source.config()),
    );
    options.recordings = settings.recordings_folder();
    options.host_namespace = Some(crate::cluster_store::namespace(settings, &options.client));
    options.planner = Some(Arc::new(previewer));
    match bind(options, 0).await {
        Ok(console) => drop(tokio::spawn(console.serve(stop))),
        Err(error) => tracing::warn!("{error:#}"),
    }
}

async fn bind(mut options: Options, port: u16) -> Result<Console> {
    options.guest = guest::options();
    let console = Console::bind(options, port)
        .await
        .with_context(|| format!("cannot serve the console at 127.0.0.1:{port}"))?;
    outln!(
        "{GOOD}▶{GOOD:#} the console is at {NAME}{}{NAME:#}",
        console.url()
    );
    Ok(console)
}

/// Connects to the embedded API of the data folder, or else to the cluster of the user's kubeconfig.
async fn connect(args: &ConsoleArgs, settings: &Settings) -> Result<Options> {
    let connection = &args.pods.cluster;
    let is_cluster =
        connection.kubeconfig.is_some() || connection.context.is_some() || settings.is_cluster();
    match &settings.data_dir {
        Some(folder) if !is_cluster => open_folder(settings, folder).await,
        _ => {
            let mut options = Options::new(NamespaceArgs::from(connection.clone()).client().await?);
            options.cluster_name = server_name(connection.source()?.config());
            Ok(options)
        }
    }
}

async fn open_folder(settings: &Settings, folder: &Path) -> Result<Options> {
    let snapshot = embedded::snapshot_api(settings, folder).await?;
    let client = match &snapshot {
        Some(server) => embedded::client(server),
        None => {
            let file = folder.join("kubeconfig");
            ensure!(
                file.exists(),
                "the host on {} does not serve its API; start it with --listen 127.0.0.1:6480",
                folder.display()
            );
            ConnectionArgs {
                kubeconfig: Some(file),
                context: None,
            }
            .client()
            .await?
        }
    };
    let mut options = Options::new(client);
    options.cluster_name = format!("Data folder {}", folder.display());
    options.is_snapshot = snapshot.is_some();
    Ok(options)
}

fn server_name(config: &kube::Config) -> String {
    let url = &config.cluster_url;
    let port = url.port().map(|port| format!(":{port}"));
    format!(
        "Cluster {}{}",
        url.host().unwrap_or_default(),
        port.unwrap_or_default()
    )
}

/// The host behind an admin socket.
struct AdminPlanner(admin::Host);

impl Planner for AdminPlanner {
    fn is_reachable(&self) -> bool {
        match &self.0 {
            admin::Host::Local(path) => access(path, Access::WRITE_OK).is_ok(),
            // Only the attempt can tell, and its error says what is missing.
            admin::Host::InPod(_) => true,
        }
    }

    fn preview(&self, request: PreviewRequest) -> BoxFuture<'_, Result<Preview, String>> {
        Box::pin(async move {
            self.0
                .preview(request, false)
                .await
                .map_err(|error| format!("{error:#}"))
        })
    }
}
