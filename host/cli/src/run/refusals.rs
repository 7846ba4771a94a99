//! The verdict of `--until-settled` on the Configurators in the files, and on all objects.

use anyhow::{Result, bail, ensure};
use configurator_core::request::ObjectRef;
use configurator_host::report::HostReport;
use configurator_resource as resource;
use kube::Client;

/// The reasons for which `validate` also refuses a Configurator.
const REASONS: [&str; 8] = [
    "CapabilityMissing",
    "DigestMismatch",
    "HandlerMismatch",
    "HandlerMissing",
    "Invalid",
    "MemoryLimitTooHigh",
    "ModuleInvalid",
    "ModuleNotFound",
];

/// Fails if a host that has stopped left one of these reasons in the status of a Configurator.
pub(super) async fn check(client: &Client, configurators: &[ObjectRef]) -> Result<()> {
    for key in configurators {
        // The host needs no permission to get a Configurator, and has already logged each refusal.
        let stored = resource::get(client, key).await.ok().flatten();
        let status = stored.and_then(|stored| stored.status).unwrap_or_default();
        for condition in status.conditions {
            if condition.type_ == "ModuleLoaded" && REASONS.contains(&condition.reason.as_str()) {
                bail!("the Configurator {key} did not run: {}", condition.message);
            }
        }
    }
    Ok(())
}

/// Fails if a host has settled with objects that have failed, or that wait.
pub(super) fn check_objects(report: &HostReport) -> Result<()> {
    let unfinished = (report.reconcilers.iter())
        .filter(|(_, it)| it.failed + it.waiting > 0)
        .map(|(name, it)| format!("{name} ({} failed, {} waiting)", it.failed, it.waiting));
    let unfinished = Vec::from_iter(unfinished).join(", ");
    ensure!(
        unfinished.is_empty(),
        "some objects are not done: {unfinished}; `configurator status` and `configurator sets list -A` say why"
    );
    Ok(())
}
