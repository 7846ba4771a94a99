//! The sources of a console.

use std::path::PathBuf;
use std::sync::Arc;

use configurator_guest::options::GuestOptions;
use configurator_host::preview::{Preview, PreviewRequest, Previewer};
use futures::future::BoxFuture;
use kube::Client;

/// The sources of a console.
#[non_exhaustive]
pub struct Options {
    /// The user's client. Its permissions decide what the console shows and offers.
    pub client: Client,
    /// The name of the cluster, which every page shows.
    pub cluster_name: String,
    /// The only namespace to show. Default: all namespaces if the user may list their Configurators, or else the client's namespace.
    pub namespace: Option<String>,
    /// The namespace of the hosts' Leases, for a user who may not list Leases cluster-wide. Default: `configurator`.
    pub host_namespace: Option<String>,
    /// True if the client reads a copy of a stopped host's data. The console then offers no action.
    pub is_snapshot: bool,
    /// The folder of recordings. The pages of runs appear while it exists.
    pub recordings: Option<PathBuf>,
    /// The host that computes plans.
    pub planner: Option<Arc<dyn Planner>>,
    /// Module files to offer for replays and plans.
    pub modules: Vec<PathBuf>,
    /// The options of the runtime for replays.
    pub guest: GuestOptions,
}

impl Options {
    /// Creates the options for a console without runs and plans.
    #[must_use]
    pub fn new(client: Client) -> Self {
        Self {
            client,
            cluster_name: "Kubernetes".to_owned(),
            namespace: None,
            host_namespace: None,
            is_snapshot: false,
            recordings: None,
            planner: None,
            modules: Vec::new(),
            guest: GuestOptions::default(),
        }
    }

    pub(crate) fn reachable_recordings(&self) -> Option<PathBuf> {
        self.recordings
            .clone()
            .filter(|folder| folder.read_dir().is_ok())
    }

    pub(crate) fn reachable_planner(&self) -> Option<Arc<dyn Planner>> {
        self.planner
            .clone()
            .filter(|planner| planner.is_reachable())
    }

    /// Returns the module files, each with the name that selects it in a URL.
    pub(crate) fn named_modules(&self) -> Vec<(String, PathBuf)> {
        self.modules
            .iter()
            .map(|file| (file.display().to_string(), file.clone()))
            .collect()
    }
}

/// A host that computes plans.
pub trait Planner: Send + Sync {
    /// Returns whether the console should offer plans now. Must return quickly.
    fn is_reachable(&self) -> bool;

    /// Computes a plan, and changes nothing. The error is a message for the user.
    fn preview(&self, request: PreviewRequest) -> BoxFuture<'_, Result<Preview, String>>;
}

impl Planner for Previewer {
    fn is_reachable(&self) -> bool {
        true
    }

    fn preview(&self, request: PreviewRequest) -> BoxFuture<'_, Result<Preview, String>> {
        Box::pin(async move { self.plan(request).await.map_err(|error| error.to_string()) })
    }
}
