//! `configurator rollback`.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use clap::Args;
use configurator_host::cluster;
use configurator_host::controller::canary::ROLLBACK_ANNOTATION;
use configurator_host::objects;
use configurator_host::resource;
use kube::ResourceExt as _;
use kube::api::{Patch, PatchParams};
use serde_json::json;

use crate::key_of;
use crate::servers;
use crate::terminal::{FAINT, NAME};

/// Pin a Configurator to its previous module.
#[derive(Args)]
pub struct RollbackArgs {
    /// Configurator: NAMESPACE/NAME, or NAME of a ClusterConfigurator.
    configurator: String,
    /// Digest of the module to pin. Default: the previous module or, during a canary, the module that most objects use.
    #[arg(long, value_name = "DIGEST")]
    to: Option<String>,
    /// Kubeconfig of the cluster. Default: the cluster of the Pod this runs in.
    #[arg(long, value_name = "FILE", env = "KUBECONFIG")]
    kubeconfig: Option<PathBuf>,
}

/// Pins the Configurator to a module that it ran earlier. The module takes effect immediately and stays in use even if the source changes.
///
/// # Errors
/// Fails if no earlier module is known or the cluster rejects the change.
pub fn rollback(args: &RollbackArgs) -> anyhow::Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_current_thread();
    { runtime }.enable_all().build()?.block_on(go_back(args))
}

async fn go_back(args: &RollbackArgs) -> anyhow::Result<ExitCode> {
    let config = servers::cluster_config(args.kubeconfig.as_deref()).await?;
    let client = cluster::connect(&config)?.client;
    let name = &args.configurator;
    let key = key_of(name)?;
    let kind = resource::kind_of(&key);
    let found = resource::get(&client, &key).await;
    let found = found.map_err(|error| anyhow::anyhow!(objects::explained(&error)))?;
    let found = found.with_context(|| format!("there is no {} {name:?}", kind.kind))?;
    let status = found.status.clone().unwrap_or_default();
    let back = match (&args.to, &status.canary) {
        (Some(digest), _) => Some(digest.clone()),
        (None, Some(_)) => status.module_digest.clone(),
        (None, None) => status.previous_module_digest.clone(),
    };
    let Some(back) = back else {
        bail!(
            "no other module of {name} is known: none has run before; name one by --to, as `configurator inspect` prints its digest"
        );
    };
    // A pinned module may still be a canary, or may have been rejected because no module is known for the other objects. A rollback to that
    // module applies it to all objects.
    let has_asked = found.annotations().get(ROLLBACK_ANNOTATION) == Some(&back);
    if has_asked && found.spec.module.digest.as_ref() == Some(&back) {
        bail!("{name} is pinned to {back} already");
    }
    let pinned = json!({
        "metadata": {
            "resourceVersion": found.resource_version(),
            "annotations": {ROLLBACK_ANNOTATION: back},
        },
        "spec": {"module": {"digest": back}},
    });
    let api = objects::of(client, &kind, &key.namespace);
    let patched = api
        .patch(&key.name, &PatchParams::default(), &Patch::Merge(&pinned))
        .await;
    patched.map_err(|error| anyhow::anyhow!(objects::explained(&error)))?;
    anstream::println!("{NAME}{name}{NAME:#} is pinned to {back}");
    anstream::println!(
        "{FAINT}what its source has is taken again once spec.module.digest is removed, or names another{FAINT:#}"
    );
    Ok(ExitCode::SUCCESS)
}
