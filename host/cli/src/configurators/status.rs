//! `configurator status`.

use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, ValueEnum};
use configurator_console::queries::conditions::{failing_objects, may_omit_failures};
use configurator_console::queries::hosts;
use configurator_console::queries::sets::{configurator_of, hold_of};
use configurator_core::evidence::Doubt;
use configurator_core::request::ObjectRef;
use configurator_resource::{self as resource, Configurator, ConfiguratorStatus, StageStatus};
use serde_json::Value;

use super::{ConfiguratorArgs, doubts};
use crate::escape::Escaped;
use crate::serialized::Serialized;
use crate::style::{NAME, WAITING};
use crate::table::table;

/// Show the status of a Configurator.
#[derive(Args)]
pub struct StatusArgs {
    /// Output format.
    #[arg(short, long, value_name = "FORMAT", default_value = "text")]
    output: Format,
    #[command(flatten)]
    target: ConfiguratorArgs,
}

#[derive(Clone, Copy, ValueEnum)]
enum Format {
    /// A summary and tables.
    Text,
    /// The Configurator with its status, in JSON.
    Json,
    /// The Configurator with its status, in YAML.
    Yaml,
}

/// Prints the conditions, the modules, and the failed, delayed and held objects of a Configurator.
///
/// # Errors
/// Fails if the command cannot read the Configurator. An unhealthy Configurator does not cause an error.
pub fn status(args: &StatusArgs) -> Result<ExitCode> {
    args.target.run(async |client, found| {
        let doubts = hosts::doubts(&doubts::gather(client).await, Some(&found));
        match args.output {
            Format::Text => {
                let held = held_objects(client, &found).await;
                let others = other_failures(client, &found).await;
                out!("{}{others}{held}", describe(&found, &doubts));
            }
            Format::Json => crate::output::data(&Serialized::json(&manifest(&found, &doubts)?)?),
            Format::Yaml => crate::output::data(&Serialized::yaml(&manifest(&found, &doubts)?)?),
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns the section for the failures that only the objects' own conditions show.
async fn other_failures(client: &kube::Client, configurator: &Configurator) -> String {
    let (Some(status), true) = (&configurator.status, may_omit_failures(configurator)) else {
        return String::new();
    };
    let found = match configurator.spec.status_conditions {
        true => failing_objects(client, configurator).await.ok(),
        false => None,
    };
    let Some(found) = found else {
        return "\nThe state of the objects that this status does not name is unknown.\n"
            .to_owned();
    };
    let failed =
        (status.failures.iter().chain(&status.retrying)).map(|it| (&it.namespace, &it.name));
    let named =
        Vec::from_iter(failed.chain(status.delayed.iter().map(|it| (&it.namespace, &it.name))));
    let others = found
        .iter()
        .filter(|(key, _)| !named.contains(&(&key.namespace, &key.name)));
    let rows = others.map(|(key, own)| {
        [
            key.to_string(),
            own.state.title().to_owned(),
            own.message.clone(),
        ]
    });
    section(
        ["ALSO FAILING", "STATE", "MESSAGE"],
        Vec::from_iter(rows).into_iter(),
    )
}

/// Returns the section for the objects whose set an undo holds.
async fn held_objects(client: &kube::Client, configurator: &Configurator) -> String {
    let (key, options) = (configurator.key(), configurator.spec.sets.as_ref());
    if options.is_none_or(|options| options.undo.is_none()) {
        return String::new();
    }
    let sets = match crate::sets::all_sets(client, &key.namespace).await {
        Ok(sets) => sets,
        Err(error) => {
            return format!(
                "\n{WAITING}warning:{WAITING:#} {error}, which show whether an undo holds an object\n"
            );
        }
    };
    let own = sets.iter().filter(|set| configurator_of(set) == key);
    let rows = Vec::from_iter(own.filter_map(|set| {
        let (owner, hold) = (&set.spec.owner, hold_of(set)?);
        Some([
            object_name(&owner.namespace, &owner.name),
            hold.message.clone(),
        ])
    }));
    section(["HELD", "MESSAGE"], rows.into_iter())
}

/// Returns the object with its actual kind, because the type `Configurator` also holds ClusterConfigurators.
fn manifest(configurator: &Configurator, doubts: &[Doubt]) -> Result<Value> {
    let mut manifest = serde_json::to_value(configurator)?;
    if let Some(kind) = manifest.get_mut("kind") {
        *kind = resource::kind_of(&configurator.key()).kind.into();
    }
    doubts::amend(&mut manifest, doubts);
    Ok(manifest)
}

fn describe(configurator: &Configurator, doubts: &[Doubt]) -> String {
    let key = configurator.key();
    let mut text = format!("{} {NAME}{key}{NAME:#}\n", resource::kind_of(&key).kind);
    for doubt in doubts {
        text += &format!(
            "{WAITING}warning:{WAITING:#} {}\n",
            Escaped(hosts::message(doubt))
        );
    }
    let Some(status) = &configurator.status else {
        return text
            + "No host has reported a status. Check that a host runs and selects this Configurator.\n";
    };
    text += &escaped_table(summary(status).into_iter());
    let rehearsal = status.rollout.iter().flat_map(|rollout| &rollout.rehearsal);
    let groups = Vec::from_iter(rehearsal.flat_map(|rehearsal| rehearsal.phrases()).map(
        |(phrase, effect)| match effect {
            Some(effect) => {
                let details = effect
                    .error
                    .clone()
                    .unwrap_or_else(|| effect.paths.join("\n"));
                [phrase, effect.examples.join(", "), details]
            }
            None => [phrase, String::new(), String::new()],
        },
    ));
    text += &section(["REHEARSAL", "FOR EXAMPLE", "DETAILS"], groups.into_iter());
    let conditions = status.conditions.iter().map(|condition| {
        if condition.type_ == "Ready"
            && condition.status == "True"
            && let Some([status, reason, message]) = doubts::readiness(&condition.status, doubts)
        {
            return [condition.type_.clone(), status, reason, message];
        }
        [
            &condition.type_,
            &condition.status,
            &condition.reason,
            &condition.message,
        ]
        .map(String::clone)
    });
    text += &section(["CONDITION", "STATUS", "REASON", "MESSAGE"], conditions);
    for (title, failures) in [("RETRYING", &status.retrying), ("FAILED", &status.failures)] {
        let rows = failures.iter().map(|failure| {
            [
                object_name(&failure.namespace, &failure.name),
                failure.kind.clone(),
                failure.request.clone(),
                failure.attempts.to_string(),
                failure.message.clone(),
            ]
        });
        text += &section([title, "FAULT", "REQUEST", "ATTEMPTS", "MESSAGE"], rows);
    }
    let delays = status.delayed.iter().map(|delay| {
        [
            object_name(&delay.namespace, &delay.name),
            delay.kind.clone(),
            delay.request.clone(),
            delay.refusals.to_string(),
            delay.message.clone(),
        ]
    });
    text += &section(
        ["DELAYED", "FAULT", "REQUEST", "REFUSALS", "MESSAGE"],
        delays,
    );
    let missing = status.missing_permissions.iter().cloned().map(|item| {
        let account = Some(item.service_account).filter(|account| !account.is_empty());
        let resource = format!("{}/{}", item.resource, item.subresource);
        [
            account.unwrap_or_else(|| "the host".to_owned()),
            item.verb,
            item.group,
            resource.trim_end_matches('/').to_owned(),
            item.namespace,
            item.name,
        ]
    });
    text += &section(
        [
            "ACCOUNT",
            "MAY NOT",
            "GROUP",
            "RESOURCE",
            "NAMESPACE",
            "NAME",
        ],
        missing,
    );
    if !status.failures.is_empty() {
        text += &format!("\nAfter you fix the cause, run `configurator retry {key}`.\n");
    }
    text
}

/// Returns a label and a value for each summary field that is set.
fn summary(status: &ConfiguratorStatus) -> Vec<[String; 2]> {
    let retrying = match status.retrying.len() {
        0 => String::new(),
        listed @ configurator_host::internal::worker::MAX_LISTED.. => {
            format!("{listed} or more retrying, ")
        }
        listed => format!("{listed} retrying, "),
    };
    let counts = status.counts.map(|counts| {
        let unready = match counts.unready {
            0 => String::new(),
            count => format!(", {count} with an unready set"),
        };
        format!(
            "{} ({retrying}{} failed, {} delayed{unready})",
            counts.objects, counts.failed, counts.delayed
        )
    });
    let canary = status.canary.as_ref().map(|canary| {
        let waits = match canary.awaits.as_str() {
            "" => String::new(),
            awaits => format!("; the promotion waits {awaits}"),
        };
        format!(
            "{} on {}; {} of {} runs were faulty{waits}",
            canary.digest,
            configurator_core::canary::share_of(canary.percent),
            canary.faults,
            canary.runs
        )
    });
    let rolled_back = (status.rolled_back.as_ref())
        .map(|canary| format!("{}: {}", canary.digest, canary.message));
    let hosts = Vec::from_iter(status.hosts.iter().map(|host| host.name.as_str()));
    let earlier = Vec::from_iter(
        status
            .earlier_revisions
            .iter()
            .map(|it| it.revision.as_str()),
    );
    let fields = [
        ("Objects:", counts),
        ("Module:", status.module_digest.clone()),
        ("Previous module:", status.previous_module_digest.clone()),
        ("Revision:", status.revision.clone()),
        (
            "Rollout:",
            status.rollout.as_ref().map(|rollout| match rollout.stage {
                // The table and the conditions have the rest.
                StageStatus::Held if rollout.held_step.is_none() => {
                    format!("{} waits for approval", rollout.revision)
                }
                _ => rollout.message.clone(),
            }),
        ),
        ("Canary:", canary),
        (
            "Earlier revisions:",
            (!earlier.is_empty()).then(|| earlier.join(", ")),
        ),
        ("Rolled back:", rolled_back),
        ("Hosts:", (!hosts.is_empty()).then(|| hosts.join(", "))),
    ];
    let known = |(label, value): (&str, Option<String>)| Some([label.to_owned(), value?]);
    fields.into_iter().filter_map(known).collect()
}

/// Returns a table after a blank line, or nothing for an empty list.
fn section<const N: usize>(
    header: [&str; N],
    rows: impl ExactSizeIterator<Item = [String; N]>,
) -> String {
    match rows.len() {
        0 => String::new(),
        _ => format!(
            "\n{}",
            escaped_table(std::iter::once(header.map(str::to_owned)).chain(rows))
        ),
    }
}

/// Formats a table. Further lines of a last cell stay in its column, so a message cannot imitate a row.
fn escaped_table<const N: usize>(rows: impl Iterator<Item = [String; N]>) -> String {
    let mut lines = Vec::new();
    for row in rows {
        let Some((last, first)) = row.split_last() else {
            continue;
        };
        let mut first = Vec::from_iter(first.iter().map(|cell| Escaped(cell).to_string()));
        for line in last.trim_end().replace("\r\n", "\n").split('\n') {
            let line = Escaped(line.replace('\t', "    ")).to_string();
            lines.push(Vec::from_iter(
                first.iter_mut().map(std::mem::take).chain([line]),
            ));
        }
    }
    table(&lines)
}

fn object_name(namespace: &str, name: &str) -> String {
    let key = ObjectRef {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    };
    key.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_of_a_message_stay_in_its_column() {
        let rows = [["a\nb", "trap\r\n\tat \x1b[2J\rf\n"], ["c", ""]];
        assert_eq!(
            escaped_table(rows.into_iter().map(|row| row.map(String::from))),
            "a\\nb  trap\n          at \\u{1b}[2J\\rf\nc\n"
        );
    }
}
