//! `configurator release`: removes the finalizers of a Configurator from deleted objects, under the user's own identity.

use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::Args;
use configurator_console::queries::control::patch;
use configurator_host::internal::deletion::holders::{self, Holder, KINDS_ANNOTATION, kind_name};
use configurator_host::internal::end_conditions;
use kube::ResourceExt as _;
use serde_json::json;

use super::ConfiguratorArgs;
use crate::escape::Escaped;

/// End the deletions that wait for a Configurator, without their cleanup.
#[derive(Args)]
pub struct ReleaseArgs {
    /// Release only this object. By default, the command releases every object that is being deleted. If the Configurator is being deleted,
    /// it releases all objects and the Configurator.
    #[arg(long, value_name = "[NAMESPACE/]NAME")]
    object: Option<String>,
    /// Print what would be released, and change nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    target: ConfiguratorArgs,
}

/// Releases the objects, and prints the members that their sets leave behind.
///
/// # Errors
/// Fails if the API refuses a request, or if the named object waits for no deletion.
pub fn release(args: &ReleaseArgs) -> Result<ExitCode> {
    args.target.run(async |client, found| {
        let key = found.key();
        let is_deleted = found.metadata.deletion_timestamp.is_some();
        let watched = kind_name(&found.spec.watch.api_version, &found.spec.watch.kind);
        let is_due = |holder: &Holder| {
            (is_deleted || holder.is_deleted() || holder.kind != watched && !holder.has_set())
                && args.object.as_ref().is_none_or(|object| *object == holder.key.to_string())
        };
        let (due, others): (Vec<Holder>, Vec<Holder>) = Holder::find(client, &found, &key.namespace).await?.into_iter().partition(is_due);
        if let Some(object) = &args.object {
            ensure!(!due.is_empty(), "no deletion of {object} waits for {key}; to list the waiting objects, pass --dry-run without --object");
        }
        let verb = if args.dry_run { "would release" } else { "released" };
        for holder in &due {
            if !is_deleted && holder.awaits_restore(client, &key).await? {
                outln!("kept {}: a restored object waits for its set; run `configurator restore`, or declare the object new", Escaped(format!("{} {}", holder.kind, holder.key)));
                continue;
            }
            let mut conditions = Ok(());
            if !args.dry_run {
                conditions = end_conditions(client, holder, &found).await;
                holder.delete_inventory(client).await?;
                holder.release(client).await?;
            }
            outln!("{verb} {}", Escaped(format!("{} {}", holder.kind, holder.key)));
            // The command is the last way out of a deletion, so a refused status must not stop it.
            if let Err(fault) = conditions {
                outln!("  not removed: the condition Ready, which is now outdated: {}", Escaped(&fault.message));
            }
            for member in holder.remaining_members(client).await {
                outln!("  not deleted: {}", Escaped(member));
            }
        }
        if is_deleted && others.is_empty() {
            if !args.dry_run {
                holders::release_configurator(client, &found).await?;
            }
            outln!("{verb} the Configurator {key}");
            if found.spec.webhooks.as_ref().is_some_and(|webhooks| webhooks.convert.is_some()) {
                outln!("  not removed: the conversion of {}; `configurator conversions list` shows how to end it", Escaped(&watched));
            }
            return Ok(ExitCode::SUCCESS);
        }
        let lists_other_kinds = found.annotations().get(KINDS_ANNOTATION).is_some_and(|kinds| !kinds.is_empty() && *kinds != watched);
        if !args.dry_run && lists_other_kinds && others.iter().all(|holder| holder.kind == watched) {
            patch(client, &found, json!({"metadata": {"annotations": {KINDS_ANNOTATION: watched}}})).await?;
        }
        if due.is_empty() {
            outln!("no deletion waits for {key}");
        }
        Ok(ExitCode::SUCCESS)
    })
}
