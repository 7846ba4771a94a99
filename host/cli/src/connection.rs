//! The options that select a cluster and a namespace. They follow kubectl's rules.

use std::env;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use clap::Args;
use configurator_cluster::{self as cluster, ConfigSource};
use http::{Request, Response, StatusCode, header};
use kube::client::Body;
use kube::{Client, Config};

/// The number of times that a command repeats a throttled request.
const MAX_RETRIES: usize = 10;
/// The longest `Retry-After` that a command waits for.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(30);

/// The cluster that a command connects to.
#[derive(Args, Clone, Default)]
pub struct ConnectionArgs {
    /// Kubeconfig file. Default: the files in KUBECONFIG, then ~/.kube/config, then the cluster of the current Pod.
    #[arg(long, value_name = "FILE", global = true)]
    pub kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig. Default: the current context.
    #[arg(long, value_name = "NAME", global = true)]
    pub context: Option<String>,
}

/// The cluster and the namespace that a command works in.
#[derive(Args)]
pub struct NamespaceArgs {
    #[command(flatten)]
    connection: ConnectionArgs,
    /// Namespace. Default: the namespace of the context.
    #[arg(short, long, value_name = "NAMESPACE", global = true)]
    namespace: Option<String>,
}

/// The namespaces that a list covers.
#[derive(Args, Clone, Copy)]
pub struct ScopeArgs {
    /// List across all namespaces.
    #[arg(short = 'A', long)]
    all_namespaces: bool,
}

impl ConnectionArgs {
    /// Returns the kubeconfig files in order of precedence. Skips missing files, unless `--kubeconfig` names them.
    pub fn files(&self) -> Vec<PathBuf> {
        if let Some(file) = &self.kubeconfig {
            return vec![file.clone()];
        }
        let mut files = match env::var_os("KUBECONFIG").filter(|list| !list.is_empty()) {
            Some(list) => env::split_paths(&list).collect(),
            None => Vec::from_iter(env::home_dir().map(|home| home.join(".kube/config"))),
        };
        files.retain(|file| file.exists());
        files
    }

    /// Returns the address and credentials of the cluster.
    ///
    /// # Errors
    /// Fails if a kubeconfig is invalid, if the context is missing, or if there is neither a kubeconfig nor a service account.
    pub fn source(&self) -> Result<ConfigSource> {
        let files = self.files();
        if files.is_empty() && self.context.is_none() {
            return Config::incluster().ok().map(ConfigSource::from).context(
                "no kubeconfig found, and this process does not run in a Pod; pass --kubeconfig or set KUBECONFIG",
            );
        }
        Ok(ConfigSource::kubeconfig(files, self.context.as_deref())?)
    }

    /// Returns a kubectl command that selects the same cluster.
    pub fn kubectl(&self, subcommand: &str) -> Command {
        let mut command = Command::new("kubectl");
        command.arg(subcommand);
        if let Some(file) = &self.kubeconfig {
            command.arg("--kubeconfig").arg(file);
        }
        if let Some(context) = &self.context {
            command.args(["--context", context]);
        }
        command
    }

    /// Returns a client for the cluster.
    ///
    /// # Errors
    /// Fails like [`source`](Self::source), or if a certificate is unusable.
    pub async fn client(&self) -> Result<Client> {
        Ok(cluster::connect_to(self.source()?)?.client)
    }
}

impl From<ConnectionArgs> for NamespaceArgs {
    fn from(connection: ConnectionArgs) -> Self {
        Self {
            connection,
            namespace: None,
        }
    }
}

impl NamespaceArgs {
    /// Returns a client whose default namespace is the selected one.
    ///
    /// # Errors
    /// Fails like [`ConnectionArgs::client`].
    pub async fn client(&self) -> Result<Client> {
        let mut source = self.connection.source()?;
        if let Some(namespace) = self.namespace.clone().filter(|name| !name.is_empty()) {
            source.set_namespace(namespace);
        }
        Ok(waiting_when_throttled(cluster::connect_to(source)?.client))
    }

    /// Connects to the cluster and runs a command on the current thread.
    ///
    /// # Errors
    /// Fails like [`client`](Self::client), or if the command fails.
    pub fn run<T>(&self, command: impl AsyncFnOnce(&Client) -> Result<T>) -> Result<T> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        runtime.block_on(async { command(&self.client().await?).await })
    }
}

impl ScopeArgs {
    /// Returns the namespace to list. It is empty for all namespaces.
    pub fn namespace(self, client: &Client) -> &str {
        match self.all_namespaces {
            true => "",
            false => client.default_namespace(),
        }
    }
}

/// Returns a client that waits and repeats a request after a 429 with `Retry-After`. An API server also gives that response while it fills
/// the cache of a new kind.
fn waiting_when_throttled(client: Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let service = tower::service_fn(move |request: Request<Body>| send(client.clone(), request));
    Client::new(service, namespace)
}

async fn send(client: Client, request: Request<Body>) -> kube::Result<Response<Body>> {
    let (head, body) = request.into_parts();
    let body = body.collect_bytes().await?;
    let copy = || Request::from_parts(head.clone(), Body::from(body.clone()));
    for _ in 0..MAX_RETRIES {
        let response = client.send(copy()).await?;
        let Some(delay) = retry_after(&response) else {
            return Ok(response);
        };
        tokio::time::sleep(delay).await;
    }
    client.send(copy()).await
}

fn retry_after(response: &Response<Body>) -> Option<Duration> {
    let seconds = response.headers().get(header::RETRY_AFTER)?.to_str().ok()?;
    let delay = Duration::from_secs(seconds.parse().ok()?);
    (response.status() == StatusCode::TOO_MANY_REQUESTS && delay <= MAX_RETRY_AFTER)
        .then_some(delay)
}
