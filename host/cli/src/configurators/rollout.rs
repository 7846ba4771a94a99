//! `configurator rollout`.

use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Subcommand};
use configurator_console::queries::control;

use super::ConfiguratorArgs;
use super::doubts::warn_if_unattended;
use crate::escape::Escaped;
use crate::style::{GOOD, NAME};

/// Approve a new revision of a Configurator, or try one again.
#[derive(Args)]
pub struct RolloutArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Let a revision proceed that its rehearsal holds. Sets spec.module.rollout.approved.
    Approve {
        #[command(flatten)]
        configurator: ConfiguratorArgs,
        /// Revision to approve, as `configurator status` names it. Default: the one that waits.
        revision: Option<String>,
    },
    /// Try the module again that the hosts have rolled back. Raises spec.module.rollout.attempt.
    Retry(ConfiguratorArgs),
}

/// Changes `spec.module.rollout`. Does not wait for the hosts.
///
/// # Errors
/// Fails if the Configurator has nothing to approve or to retry, or if the cluster rejects the change.
pub fn rollout(args: &RolloutArgs) -> Result<ExitCode> {
    let (Command::Approve { configurator, .. } | Command::Retry(configurator)) = &args.command;
    configurator.run(async |client, found| {
        let result = match &args.command {
            Command::Approve { revision, .. } => {
                let revision = control::approve(client, &found, revision.as_deref()).await?;
                let rehearsal =
                    control::held_rollout(&found).and_then(|rollout| rollout.rehearsal.as_ref());
                let summary = rehearsal.map(|rehearsal| format!(": {}", rehearsal.summary()));
                format!("approved {revision}{}", summary.unwrap_or_default())
            }
            Command::Retry(_) => {
                control::retry_rollout(client, &found).await?;
                "another attempt requested".to_owned()
            }
        };
        let key = found.key();
        outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: {}", Escaped(result));
        warn_if_unattended(client, &key).await;
        Ok(ExitCode::SUCCESS)
    })
}
