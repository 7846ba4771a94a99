//! `configurator retry`, `suspend` and `resume`.

use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::Args;
use configurator_cluster::objects;
use configurator_console::queries::control;
use configurator_core::request::ObjectRef;
use configurator_resource::Configurator;
use kube::Client;

use super::ConfiguratorArgs;
use super::doubts::warn_if_unattended;
use crate::style::{GOOD, NAME};

/// The arguments of `configurator retry`.
#[derive(Args)]
pub struct RetryArgs {
    #[command(flatten)]
    configurator: ConfiguratorArgs,
    /// Send this HTTP write once more, although it has succeeded, and retry nothing else. It can take effect twice.
    #[arg(long, value_name = "REQUEST", requires = "object")]
    resend: Option<String>,
    /// The object whose write to send.
    #[arg(long, value_name = "[NAMESPACE/]NAME", requires = "resend")]
    object: Option<String>,
}

/// Asks the hosts to retry all objects that failed permanently, or to resend one write. Does not wait for the runs.
///
/// # Errors
/// Fails if the Configurator is missing or suspended, if the object or its write is missing, or if the cluster rejects the change.
pub fn retry(args: &RetryArgs) -> Result<ExitCode> {
    args.configurator.run(async |client, found| {
        let key = found.key();
        if let (Some(request), Some(object)) = (&args.resend, &args.object) {
            let object = ObjectRef::parse(object);
            ensure!(
                may_exist(client, &found, &object).await,
                "the {} {object} does not exist; write NAMESPACE/NAME for an object in a namespace",
                found.spec.watch.kind
            );
            control::resend(client, &found, object.to_string(), request.clone()).await?;
            outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: {object} runs, and sends {request:?} once more if its handler still asks for it");
        } else {
            control::retry(client, &found).await?;
            outln!("{GOOD}✓{GOOD:#} {NAME}{key}{NAME:#}: retry requested");
        }
        warn_if_unattended(client, &key).await;
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns false if the server lacks an object, and the status has no failed cleanup of it either.
async fn may_exist(client: &Client, found: &Configurator, object: &ObjectRef) -> bool {
    let mut failures =
        (found.status.iter()).flat_map(|status| status.failures.iter().chain(&status.retrying));
    if failures
        .any(|failure| (&failure.namespace, &failure.name) == (&object.namespace, &object.name))
    {
        return true;
    }
    let watch = &found.spec.watch;
    match objects::api(client, &watch.api_version, &watch.kind, &object.namespace).await {
        Ok(api) => !matches!(api.get_metadata_opt(&object.name).await, Ok(None)),
        Err(_) => true,
    }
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
