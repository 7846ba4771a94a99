//! `configurator rollback`.

use std::process::ExitCode;

use clap::Args;
use configurator_console::queries::control;

use super::ConfiguratorArgs;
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
    args.configurator.run(async |client, found| {
        let name = found.key();
        let target = control::roll_back(client, &found, args.to.as_deref()).await?;
        outln!("{NAME}{name}{NAME:#} is pinned to {target}");
        if found.spec.sets.is_some() {
            outln!("that module deletes the members that it does not return, unless they are retained");
        }
        if found.spec.module.source.is_some() {
            outln!("edits of the source code have no effect while the pin lasts, and Ready is false while the text differs");
        }
        outln!("{FAINT}to follow the source again, remove spec.module.digest{FAINT:#}");
        super::doubts::warn_if_unattended(client, &found.key()).await;
        Ok(ExitCode::SUCCESS)
    })
}
