//! `configurator retry`, `suspend` and `resume`.

use std::process::ExitCode;

use anyhow::Result;
use configurator_console::queries::control;

use super::ConfiguratorArgs;
use super::doubts::warn_if_unattended;
use crate::style::{GOOD, NAME};

/// Asks the hosts to retry all objects that failed permanently. Does not wait for the runs.
///
/// # Errors
/// Fails if the Configurator is missing or suspended, or if the cluster rejects the change.
pub fn retry(args: &ConfiguratorArgs) -> Result<ExitCode> {
    args.run(async |client, found| {
        let key = found.key();
        control::retry(client, &found).await?;
        outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: retry requested");
        warn_if_unattended(client, &key).await;
        Ok(ExitCode::SUCCESS)
    })
}

/// Sets `spec.suspend`. Does not wait for the hosts.
///
/// # Errors
/// Fails if the Configurator is missing, or if the cluster rejects the change.
pub fn set_suspended(args: &ConfiguratorArgs, suspend: bool) -> Result<ExitCode> {
    args.run(async |client, found| {
        let key = found.key();
        control::set_suspended(client, &found, suspend).await?;
        let result = match (found.spec.suspend, suspend) {
            (false, true) => "suspended",
            (true, true) => "already suspended",
            (true, false) => "resumed",
            (false, false) => "not suspended",
        };
        outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: {result}");
        warn_if_unattended(client, &key).await;
        Ok(ExitCode::SUCCESS)
    })
}
