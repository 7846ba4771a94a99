//! The commands that inspect and control the Configurators of a cluster.

pub mod control;
pub mod doubts;
pub mod events;
pub mod get;
pub mod logs;
pub mod release;
pub mod rollback;
pub mod rollout;
pub mod status;

use anyhow::{Result, anyhow, bail};
use clap::Args;
use configurator_cluster::objects;
use configurator_core::request::ObjectRef;
use configurator_resource::{self as resource, Configurator};
use kube::Client;

use crate::connection::NamespaceArgs;
use crate::errors::is_forbidden;

/// One Configurator of a cluster.
#[derive(Args)]
pub struct ConfiguratorArgs {
    /// Configurator or ClusterConfigurator: NAME, NAMESPACE/NAME, or /NAME to select the ClusterConfigurator.
    configurator: String,
    #[command(flatten)]
    cluster: NamespaceArgs,
}

impl ConfiguratorArgs {
    /// Fetches the Configurator and runs a command with it.
    fn run<T>(&self, command: impl AsyncFnOnce(&Client, Configurator) -> Result<T>) -> Result<T> {
        (self.cluster)
            .run(async |client| command(client, find(client, &self.configurator).await?).await)
    }
}

/// Parses `NAMESPACE/NAME` as the key of a Configurator, and `NAME` or `/NAME` as the key of a ClusterConfigurator.
///
/// # Errors
/// Fails if the name is malformed.
pub fn key_of(text: &str) -> Result<ObjectRef> {
    let key = ObjectRef::parse(text);
    if key.name.is_empty() || key.name.contains('/') {
        bail!("invalid Configurator name {text:?}; write NAME or NAMESPACE/NAME");
    }
    Ok(key)
}

/// Fetches a Configurator by the name that a user gave. A plain `NAME` is a Configurator in the client's namespace or a ClusterConfigurator.
/// The user needs permission to read only the one that exists.
///
/// # Errors
/// Fails if the name is malformed or ambiguous, if the Configurator does not exist, or if a request fails.
pub async fn find(client: &Client, text: &str) -> Result<Configurator> {
    let namespace = client.default_namespace();
    let parsed = key_of(text)?;
    let name = parsed.name.as_str();
    let namespaces = match text.contains('/') {
        true => vec![parsed.namespace.as_str()],
        false => vec![namespace, ""],
    };
    let (mut found, mut denied) = (Vec::new(), None);
    for namespace in &namespaces {
        let key = ObjectRef {
            namespace: (*namespace).to_owned(),
            name: name.to_owned(),
        };
        match resource::get(client, &key).await {
            Ok(configurator) => found.extend(configurator),
            Err(error) if is_forbidden(&error) => denied = denied.or(Some(explain(&error))),
            Err(error) => return Err(explain(&error).context(format!("cannot read {key}"))),
        }
    }
    let missing = || {
        let searched = match namespaces[..] {
            [_, _] => format!(" in the namespace {namespace:?} or among the ClusterConfigurators"),
            _ => String::new(),
        };
        format!("{text:?} not found{searched}; `configurator get -A` lists the Configurators")
    };
    match (found.pop(), found.pop(), denied) {
        (Some(only), None, _) => Ok(only),
        (Some(_), Some(_), _) => bail!(
            "{name:?} is ambiguous; write {namespace}/{name} for the Configurator, or /{name} for the ClusterConfigurator"
        ),
        (None, _, Some(denied)) => Err(denied.context(missing())),
        (None, _, None) => bail!(missing()),
    }
}

/// Converts an error of the API client to one that shows the server's message.
pub fn explain(error: &kube::Error) -> anyhow::Error {
    anyhow!(objects::describe_error(error))
}
