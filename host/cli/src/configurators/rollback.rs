//! `configurator rollback`.

use std::process::ExitCode;

use anyhow::bail;
use clap::Args;
use configurator_host::resource::Configurator;
use configurator_host::rollout::canary::ROLLBACK_ANNOTATION;
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::{ConfiguratorArgs, patch};
use crate::style::{FAINT, NAME};

/// Pin a Configurator to its previous module.
#[derive(Args)]
pub struct RollbackArgs {
    #[command(flatten)]
    configurator: ConfiguratorArgs,
    /// Digest of the module to pin. Default: the previous module. While a canary handles some of the objects, the default is the module
    /// that handles the others.
    #[arg(long, value_name = "DIGEST")]
    to: Option<String>,
}

/// Pins the Configurator to a module that it ran earlier. The module takes effect immediately and stays in use even if the source changes.
///
/// # Errors
/// Fails if no earlier module is known or the cluster rejects the change.
pub fn rollback(args: &RollbackArgs) -> anyhow::Result<ExitCode> {
    (args.configurator).run(async |client, found| pin(client, &found, args.to.as_deref()).await)
}

async fn pin(client: &Client, found: &Configurator, to: Option<&str>) -> anyhow::Result<ExitCode> {
    let name = found.key();
    let status = found.status.clone().unwrap_or_default();
    let target = match (to, &status.canary) {
        (Some(digest), _) => Some(digest.to_owned()),
        (None, Some(_)) => status.module_digest.clone(),
        (None, None) => status.previous_module_digest.clone(),
    };
    let Some(target) = target else {
        bail!("{name} has no previous module; pass --to with a digest from `configurator inspect`");
    };
    // The digest alone is not enough. A pinned module may still be a canary. The host may also have rejected it because it knows no stable
    // module. A rollback applies the module to all objects.
    let is_already_requested = found.annotations().get(ROLLBACK_ANNOTATION) == Some(&target);
    if is_already_requested && found.spec.module.digest.as_ref() == Some(&target) {
        bail!("{name} is already pinned to {target}");
    }
    let pinned = json!({
        "metadata": {
            "resourceVersion": found.resource_version(),
            "annotations": {ROLLBACK_ANNOTATION: target},
        },
        "spec": {"module": {"digest": target}},
    });
    patch(client, &name, &pinned).await?;
    outln!("{NAME}{name}{NAME:#} is pinned to {target}");
    outln!("{FAINT}to follow the source again, remove spec.module.digest{FAINT:#}");
    Ok(ExitCode::SUCCESS)
}
