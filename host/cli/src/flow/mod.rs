//! `configurator flow`: inspects machines and sends Commands to them.
//!
//! A machine is the state machine that moves an object through its phases. A Command is the resource that controls a machine.

mod drawing;
mod target;
mod watch;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, bail};
use clap::{Args, Subcommand, ValueEnum};
use configurator_console::queries::commands;
use configurator_console::queries::machines::position_of;
use configurator_core::machine::phase::PhaseKind;
use configurator_core::machine::state::State;
use configurator_core::request::ObjectRef;
use configurator_resource::command::CommandPhase;
use configurator_resource::key_of;
use configurator_tasks::clock::{Clock as _, SystemClock};
use kube::{Client, ResourceExt};
use serde_json::json;

use self::target::Target;
use super::configurators::doubts::{Doubts, warn_if_unattended};
use super::connection::{NamespaceArgs, ScopeArgs};
use super::escape::Escaped;
use super::listing::{Listing, OutputArgs, Row};
use crate::style::{BAD, GOOD, NAME};

/// The time to wait for the host to respond to a Command.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);

/// Inspect and control the machines of objects.
#[derive(Args)]
pub struct FlowArgs {
    #[command(flatten)]
    cluster: NamespaceArgs,
    #[command(subcommand)]
    command: FlowCommand,
}

/// An object of a Configurator.
#[derive(Args)]
pub struct Object {
    /// Configurator or ClusterConfigurator: NAME or NAMESPACE/NAME.
    configurator: String,
    /// Object: NAME or NAMESPACE/NAME.
    object: String,
}

/// Options that set the requester of a Command and whether to wait for its result.
#[derive(Args)]
pub struct RequesterArgs {
    /// User to record as the requester. Default: the user that the API server authenticates, or else the current shell user. The admission
    /// policy for Commands accepts only the authenticated user.
    #[arg(long, value_name = "USER")]
    requested_by: Option<String>,
    /// Do not wait for the host to respond.
    #[arg(long)]
    no_wait: bool,
}

#[derive(Args)]
struct ListArgs {
    /// List only objects of this Configurator.
    configurator: Option<String>,
    /// List only objects with unfinished work: running, canceled or failed.
    #[arg(long)]
    unfinished: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Subcommand)]
enum FlowCommand {
    /// List objects and their progress.
    List(ListArgs),
    /// Show the steps of an object: state, times, attempts, progress, and what to do about failures.
    Show(Object),
    /// Show the steps again on every change, until the object reaches a terminal phase.
    Watch(Object),
    /// Approve an object that waits for approval. This sends the signal `approved` to its steps.
    Approve {
        #[command(flatten)]
        object: Object,
        #[command(flatten)]
        requester: RequesterArgs,
    },
    /// Cancel the running work. You can resume it later.
    Cancel {
        #[command(flatten)]
        object: Object,
        #[command(flatten)]
        requester: RequesterArgs,
    },
    /// Resume canceled or failed work.
    Resume {
        #[command(flatten)]
        object: Object,
        /// Step at which to resume a flow. Default: the resume point that the flow declares.
        #[arg(long, value_enum)]
        from: Option<ResumeFrom>,
        #[command(flatten)]
        requester: RequesterArgs,
    },
    /// Restart the phase. In a terminal phase, or if the host does not trust the stored state, restart from the initial phase.
    Restart {
        #[command(flatten)]
        object: Object,
        #[command(flatten)]
        requester: RequesterArgs,
    },
    /// Send a signal to the steps that wait for it.
    Signal {
        #[command(flatten)]
        object: Object,
        /// Name of the signal.
        name: String,
        /// Data of the signal, as JSON.
        #[arg(long)]
        data: Option<String>,
        #[command(flatten)]
        requester: RequesterArgs,
    },
    /// Mark a step as done without running it.
    Skip {
        #[command(flatten)]
        object: Object,
        /// Path of the step, starting with its phase, for example InFlight/attach/bind-eips.
        node: String,
        /// Reason for skipping. The host stores it with the step.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        requester: RequesterArgs,
    },
}

/// The step at which a flow resumes.
#[derive(Clone, Copy, ValueEnum)]
enum ResumeFrom {
    /// Resume at the step that failed.
    FailedStep,
    /// Resume at the first step.
    FirstStep,
}

/// Runs the `flow` subcommand.
///
/// # Errors
/// Fails if the cluster is unreachable, the object does not exist, or the API server or the host rejects a Command.
pub fn flow(args: &FlowArgs) -> anyhow::Result<ExitCode> {
    args.cluster
        .run(async |client| dispatch(client, &args.command).await)
}

/// Runs `configurator approve`.
///
/// # Errors
/// Fails in the same cases as [`flow`].
pub fn approve(
    cluster: NamespaceArgs,
    object: Object,
    requester_args: RequesterArgs,
) -> anyhow::Result<ExitCode> {
    flow(&FlowArgs {
        cluster,
        command: FlowCommand::Approve {
            object,
            requester: requester_args,
        },
    })
}

/// Runs `configurator show`.
///
/// # Errors
/// Fails in the same cases as [`flow`].
pub fn show(cluster: NamespaceArgs, object: Object) -> anyhow::Result<ExitCode> {
    flow(&FlowArgs {
        cluster,
        command: FlowCommand::Show(object),
    })
}

async fn dispatch(client: &Client, subcommand: &FlowCommand) -> anyhow::Result<ExitCode> {
    let (object, requester_args, spec) = match subcommand {
        FlowCommand::List(args) => {
            list(client, args).await?;
            return Ok(ExitCode::SUCCESS);
        }
        FlowCommand::Show(object) => {
            let target = Target::named(client, &object.configurator).await?;
            let found = target.get(&target.key(&object.object)?).await?;
            let drawing = render(&target, &key_of(&found), &target.state(&found).await?);
            let doubts = Doubts::about(client, [target.configurator.key]).await;
            out!("{}", doubts.tint(drawing));
            doubts.warn();
            return Ok(ExitCode::SUCCESS);
        }
        FlowCommand::Watch(object) => {
            let target = Target::named(client, &object.configurator).await?;
            let key = target.key(&object.object)?;
            let doubts = Doubts::about(client, [target.configurator.key.clone()]).await;
            doubts.warn();
            let doubts = tokio::sync::watch::Sender::new(doubts);
            tokio::select! {
                watched = watch::watch(&target, &key, &doubts) => watched?,
                () = watch::watch_hosts(client, &target.configurator.key, &doubts) => {}
            }
            return Ok(ExitCode::SUCCESS);
        }
        FlowCommand::Approve { object, requester } => {
            (object, requester, json!({"verb": "Approve"}))
        }
        FlowCommand::Cancel { object, requester } => (object, requester, json!({"verb": "Cancel"})),
        FlowCommand::Resume {
            object,
            from,
            requester,
        } => {
            let from = from.map(|from| match from {
                ResumeFrom::FailedStep => "FailedStep",
                ResumeFrom::FirstStep => "FirstStep",
            });
            (object, requester, json!({"verb": "Resume", "from": from}))
        }
        FlowCommand::Restart { object, requester } => {
            (object, requester, json!({"verb": "Restart"}))
        }
        FlowCommand::Signal {
            object,
            name,
            data,
            requester,
        } => {
            let data: Option<serde_json::Value> = data
                .as_deref()
                .map(serde_json::from_str)
                .transpose()
                .context("--data is not valid JSON")?;
            let signal = json!({"name": name, "data": data});
            (
                object,
                requester,
                json!({"verb": "Signal", "signal": signal}),
            )
        }
        FlowCommand::Skip {
            object,
            node,
            reason,
            requester,
        } => {
            let skip = json!({"node": node, "reason": reason});
            (object, requester, json!({"verb": "Skip", "skip": skip}))
        }
    };
    send_command(client, object, requester_args, spec).await
}

/// Creates a Command and prints its result.
async fn send_command(
    client: &Client,
    object: &Object,
    requester_args: &RequesterArgs,
    spec: serde_json::Value,
) -> anyhow::Result<ExitCode> {
    let target = Target::named(client, &object.configurator).await?;
    let key = target.key(&object.object)?;
    let found = target.get(&key).await?;
    let uid = found.uid().unwrap_or_default();
    let verb = configurator_cluster::objects::text(&spec, "/verb").to_owned();
    let target = commands::Target {
        configurator: &target.configurator.key,
        resource: &target.resource,
        key: &key,
        uid: &uid,
    };
    let command = commands::create(client, &target, requester_args.requested_by.clone(), spec)
        .await
        .context("the Command was refused")?;
    warn_if_unattended(client, target.configurator).await;
    if requester_args.no_wait {
        outln!("{NAME}{command}{NAME:#}");
        return Ok(ExitCode::SUCCESS);
    }
    let processed =
        tokio::time::timeout(RESPONSE_TIMEOUT, commands::response(client, &command)).await;
    let Ok(processed) = processed else {
        bail!(
            "no host responded within {RESPONSE_TIMEOUT:?}; the Command {command} remains pending until a host processes it"
        );
    };
    let status = processed?;
    if status.phase == Some(CommandPhase::Done) {
        outln!("{GOOD}✓{GOOD:#} {verb} {key}");
        return Ok(ExitCode::SUCCESS);
    }
    outln!("{BAD}✗{BAD:#} {verb} {key}: {}", Escaped(&status.message));
    Ok(ExitCode::FAILURE)
}

async fn list(client: &Client, args: &ListArgs) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    let selected = args.scope.namespace(client);
    let targets = Target::all(client, args.configurator.as_deref(), selected).await?;
    let keys = targets.iter().map(|target| target.configurator.key.clone());
    Doubts::about(client, keys).await.warn();
    for target in targets {
        let configurator = &target.configurator.key;
        let namespace = match configurator.namespace.as_str() {
            "" => selected,
            namespace => namespace,
        };
        for object in target.list(namespace).await? {
            let name = key_of(&object).to_string();
            let (phase, at) = match target.state(&object).await {
                Ok(state) if args.unfinished && !is_unfinished(&target, &state) => continue,
                Ok(state) => (state.phase.clone(), position_of(&state)),
                Err(error) => ("?".to_owned(), error.to_string()),
            };
            let (configurator, kind) = (configurator.to_string(), target.resource.kind.clone());
            rows.push(Row {
                item: json!({"configurator": configurator, "object": name, "phase": phase, "at": at, "kind": kind}),
                cells: [configurator, name.clone(), phase, at, kind],
                name,
            });
        }
    }
    let listing = Listing {
        header: ["CONFIGURATOR", "OBJECT", "PHASE", "AT", "KIND"],
        wide_columns: 1,
        rows,
    };
    listing.print(args.output)
}

/// Returns whether work is in progress, was interrupted, or has failed.
fn is_unfinished(target: &Target, state: &State) -> bool {
    let phase = target.mode.machine.phase(&state.phase);
    let is_active = phase.is_none_or(|phase| matches!(phase.kind, PhaseKind::Active { .. }));
    is_active || state.unfinished.is_some()
}

fn render(target: &Target, key: &ObjectRef, state: &State) -> String {
    let tree = drawing::draw(&target.mode.machine, state, SystemClock.now());
    format!("{} {NAME}{key}{NAME:#}\n{tree}", target.resource.kind)
}
