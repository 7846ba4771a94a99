//! `configurator retry`, `suspend` and `resume`.

use std::process::ExitCode;

use anyhow::{Result, ensure};
use configurator_host::configurator::reconciler::RETRY_ANNOTATION;
use serde_json::json;

use super::{ConfiguratorArgs, patch};
use crate::style::{GOOD, NAME};

/// Asks the hosts to retry all objects that failed permanently. Does not wait for the runs.
///
/// # Errors
/// Fails if the Configurator is missing or suspended, or if the cluster rejects the change.
pub fn retry(args: &ConfiguratorArgs) -> Result<ExitCode> {
    args.run(async |client, found| {
        let key = found.key();
        ensure!(
            !found.spec.suspend,
            "{key} is suspended; run `configurator resume {key}` first"
        );
        let now = jiff::Timestamp::now().to_string();
        let change = json!({"metadata": {"annotations": {RETRY_ANNOTATION: now}}});
        patch(client, &key, &change).await?;
        outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: retry requested");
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
        patch(client, &key, &json!({"spec": {"suspend": suspend}})).await?;
        let result = match (found.spec.suspend, suspend) {
            (false, true) => "suspended",
            (true, true) => "already suspended",
            (true, false) => "resumed",
            (false, false) => "not suspended",
        };
        outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: {result}");
        Ok(ExitCode::SUCCESS)
    })
}
