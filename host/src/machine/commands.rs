//! Commands, which let people and other controllers control machines.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::faults::fault_of;
use configurator_cluster::race::Race;
use configurator_core::companion::companion_namespace;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::handler::Signal;
use configurator_core::machine::command::{Command as MachineCommand, Requester, Verb};
use configurator_core::machine::tree::RecoverFrom;
use configurator_core::request::ObjectRef;
use configurator_core::restore::RESTORE_LABEL;
use configurator_core::time::Timestamp;
use configurator_resource::Stored;
use configurator_resource::command::{
    Command, CommandPhase, CommandStatus, CommandVerb, ConfiguratorKind, ConfiguratorReference,
    RequesterStatus,
};
use configurator_resource::machine::RecoverFromSpec;
use configurator_tasks::clock::SharedClock;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use kube::api::{Api, DeleteParams, Patch, PatchParams, Preconditions};
use kube::{Client, ResourceExt};
use serde_json::json;

use super::state_store::StateStore;
use crate::telemetry::metrics::Series;
use crate::watching::informers::updates::{self, Update, Updates};
use crate::watching::informers::{Events, WatchError, try_map};
use crate::watching::watched::LazyObject;

/// The maximum number of concurrent Command tasks of one worker.
const MAX_CONCURRENT_TASKS: usize = 8;
/// The number of queued tasks at which the worker stops accepting Commands.
const MAX_QUEUED_TASKS: usize = 1024;
/// The delay before the host retries a failed read of a Command's target.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// A watch event for Commands, with the watched namespace (empty for all namespaces).
pub(crate) type CommandEvent = (String, Update<Command, BTreeSet<String>>);

/// Parses the events of a watch of Commands. A listing consists of uids.
pub(crate) fn command_updates(events: Events<LazyObject>) -> Updates<Command, BTreeSet<String>> {
    let read = |object: LazyObject| match serde_json::to_value(&object)
        .and_then(serde_json::from_value::<Stored<Command>>)
    {
        Ok(Stored(command)) => Ok(command),
        Err(error) => Err(WatchError {
            status: None,
            message: format!("the Command {} cannot be read: {error}", object.key()),
        }),
    };
    let events = events.map(move |event| try_map(event?, read)).boxed();
    updates::incremental(events, |command: &Command| {
        command.uid().unwrap_or_default()
    })
}

/// A reference to a Command, with which the host writes the Command's status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CommandRef {
    /// The Command's namespace and name.
    pub(crate) key: ObjectRef,
    /// The Command's uid.
    pub(crate) uid: String,
    pub(crate) verb: CommandVerb,
    /// True if the API server verified the requester.
    pub(crate) is_verified: bool,
}

/// A Command that waits for its object.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct PendingCommand {
    /// The Command itself.
    pub(crate) reference: CommandRef,
    /// The target object.
    pub(crate) target: ObjectRef,
    /// The uid of the target object.
    pub(crate) target_uid: String,
    /// The action to execute.
    pub(crate) action: MachineCommand,
    /// True if the Command's status already reports that it is pending.
    pub(crate) is_reported_pending: bool,
}

/// Returns the Configurator that a Command names.
pub(crate) fn configurator_of(command: &Command) -> ObjectRef {
    let ConfiguratorReference { kind, name } = command.spec.configurator.clone();
    let namespace = match kind {
        ConfiguratorKind::Configurator => command.namespace().unwrap_or_default(),
        ConfiguratorKind::ClusterConfigurator => String::new(),
    };
    ObjectRef { namespace, name }
}

/// The completion time and TTL of a finished Command.
pub(crate) struct FinishedCommand {
    /// The completion time from the status.
    pub(crate) time: Option<Timestamp>,
    /// The time to keep the Command after it finished.
    pub(crate) ttl: Option<Duration>,
}

/// Returns the completion time and TTL of a Command that a host executed or refused, or `None` if it is still pending.
pub(crate) fn finished(command: &Command) -> Option<FinishedCommand> {
    let status = command.status.as_ref()?;
    match status.phase? {
        CommandPhase::Pending => None,
        CommandPhase::Done | CommandPhase::Refused => Some(FinishedCommand {
            time: status.time.as_ref().and_then(|time| time.parse().ok()),
            ttl: command
                .spec
                .ttl_seconds_after_finished
                .map(|seconds| Duration::from_secs(seconds.into())),
        }),
    }
}

/// Returns whether a Command comes from a backup: it has Velero's label, or the field manager of a status that it has lost.
pub(crate) fn is_restored(command: &Command) -> bool {
    let mut managers = command.managed_fields().iter();
    command.labels().contains_key(RESTORE_LABEL)
        || command.status.is_none()
            && managers.any(|entry| entry.subresource.as_deref() == Some("status"))
}

/// Returns the uid of a Command's target, if the Command states it or a host has looked it up.
pub(crate) fn target_uid(command: &Command) -> Option<&str> {
    let looked_up = || command.status.as_ref()?.target_uid.as_deref();
    command.spec.target.uid.as_deref().or_else(looked_up)
}

/// Parses a Command for this object. Returns `None` if it contains no executable action.
pub(crate) fn parse(
    command: &Command,
    reference: CommandRef,
    target: ObjectRef,
    target_uid: &str,
) -> Option<PendingCommand> {
    let spec = &command.spec;
    let verb = match spec.verb {
        CommandVerb::Approve => Verb::Approve,
        CommandVerb::Cancel => Verb::Cancel,
        CommandVerb::Resume => Verb::Resume(spec.from.map(|from| match from {
            RecoverFromSpec::FailedStep => RecoverFrom::FailedStep,
            RecoverFromSpec::FirstStep => RecoverFrom::FirstStep,
        })),
        CommandVerb::Restart => Verb::Restart,
        CommandVerb::Signal => {
            let signal = spec.signal.as_ref()?;
            let data = signal.data.as_ref().map(Document::of).transpose();
            Verb::Signal(Signal {
                name: signal.name.clone(),
                data: data.ok()?,
            })
        }
        CommandVerb::Skip => {
            let skip = spec.skip.as_ref()?;
            Verb::Skip {
                node: skip.node.clone(),
                reason: skip.reason.clone(),
            }
        }
    };
    let status = command.status.as_ref();
    Some(PendingCommand {
        action: MachineCommand {
            uid: reference.uid.clone(),
            requester: Requester {
                name: spec.requested_by.clone(),
                is_verified: reference.is_verified,
            },
            verb,
        },
        reference,
        target,
        target_uid: target_uid.to_owned(),
        is_reported_pending: status.is_some_and(|status| status.phase.is_some()),
    })
}

/// The outcome of a Command.
#[derive(Debug, Clone, Copy)]
pub(crate) enum CommandOutcome<'a> {
    /// The host executed the Command.
    Done,
    /// The host refused the Command for this reason.
    Refused(&'a str),
    /// The Command is pending for this reason.
    Pending(&'a str),
}

/// Writes the outcome of a Command to its status. If the write fails, the host repeats it when it next sees the Command.
pub(crate) async fn report_outcome(
    client: &Client,
    series: &Series,
    command: &CommandRef,
    outcome: CommandOutcome<'_>,
    now: Timestamp,
) {
    let (phase, message) = match outcome {
        CommandOutcome::Done => (CommandPhase::Done, ""),
        CommandOutcome::Refused(reason) => (CommandPhase::Refused, reason),
        CommandOutcome::Pending(reason) => (CommandPhase::Pending, reason),
    };
    match outcome {
        CommandOutcome::Done => series.command(command.verb, "done"),
        CommandOutcome::Refused(_) => series.command(command.verb, "refused"),
        CommandOutcome::Pending(_) => {}
    }
    let status = CommandStatus {
        phase: Some(phase),
        message: message.to_owned(),
        time: Some(now.to_string()),
        requester: Some(match command.is_verified {
            true => RequesterStatus::Verified,
            false => RequesterStatus::Unverified,
        }),
        target_uid: None,
    };
    let body = json!({"metadata": {"uid": command.uid}, "status": status});
    patch_status(client, &command.key, &body).await;
}

/// Deletes the unfinished Commands for a restored object, unless they state its current uid. A restored Command has lost its status, and
/// would take effect again.
pub(crate) async fn delete_restored(
    client: &Client,
    configurator: &ObjectRef,
    object: &ObjectRef,
    uid: &str,
) -> Result<(), Fault> {
    let api: Api<Stored<Command>> =
        Api::namespaced(client.clone(), companion_namespace(&object.namespace));
    let failed = |error| fault_of("the Commands", true, &error);
    for Stored(command) in api
        .list(&kube::api::ListParams::default())
        .await
        .map_err(failed)?
    {
        let target = &command.spec.target;
        if configurator_of(&command) == *configurator
            && target.name == object.name
            && target.uid.as_deref() != Some(uid)
            && finished(&command).is_none()
        {
            let deleted = api
                .delete(&command.name_any(), &DeleteParams::default())
                .await;
            configurator_cluster::objects::if_exists(deleted).map_err(failed)?;
        }
    }
    Ok(())
}

/// Applies a merge patch to a Command's status. Skips a Command that was deleted or has changed meanwhile.
async fn patch_status(client: &Client, key: &ObjectRef, body: &serde_json::Value) {
    let api: Api<Stored<Command>> = Api::namespaced(client.clone(), &key.namespace);
    let params = PatchParams::default();
    match api
        .patch_status(&key.name, &params, &Patch::Merge(body))
        .await
    {
        Ok(_) => {}
        Err(kube::Error::Api(status)) if status.code == 422 => {}
        Err(error) if Race::of(&error, "commands").is_some() => {}
        Err(error) => {
            tracing::warn!(command = %key, %error, "the status of a Command could not be written");
        }
    }
}

/// An API request to make for a Command.
#[derive(Debug)]
pub(crate) enum CommandTask {
    /// Checks whether the target exists. Holds the Command's uid, then the target's key and uid.
    CheckTarget(String, ObjectRef, String),
    /// Marks a Command as refused for this reason.
    Refuse(CommandRef, String),
    /// Marks a Command as pending for this reason.
    MarkPending(CommandRef, String),
    /// Looks up the target's uid and writes it to the Command's status, unless the Command has changed. Holds the Command, its resource
    /// version, and the target.
    ResolveTarget(CommandRef, String, ObjectRef),
    /// Deletes a finished Command, identified by name and uid, whose TTL has expired.
    Delete(ObjectRef, String),
}

/// Runs Command tasks concurrently with a worker's loop, a limited number at a time.
pub(crate) struct CommandTasks {
    client: Client,
    store: Option<Arc<StateStore>>,
    clock: SharedClock,
    series: Series,
    waiting: VecDeque<CommandTask>,
    in_flight: FuturesUnordered<BoxFuture<'static, Option<(String, bool)>>>,
}

impl CommandTasks {
    pub(crate) fn new(
        client: Client,
        store: Option<Arc<StateStore>>,
        clock: SharedClock,
        series: Series,
    ) -> Self {
        Self {
            client,
            store,
            clock,
            series,
            waiting: VecDeque::new(),
            in_flight: FuturesUnordered::new(),
        }
    }

    pub(crate) fn push(&mut self, task: CommandTask) {
        self.waiting.push_back(task);
        self.start_queued();
    }

    /// Returns whether the queue is so long that the worker should stop accepting Commands.
    pub(crate) fn is_full(&self) -> bool {
        self.waiting.len() >= MAX_QUEUED_TASKS
    }

    /// Returns the result of the next existence check: the Command's uid, and whether its target exists. Stays pending while the queue is
    /// empty.
    pub(crate) async fn next(&mut self) -> (String, bool) {
        loop {
            match self.in_flight.next().await {
                Some(result) => {
                    self.start_queued();
                    if let Some(result) = result {
                        return result;
                    }
                }
                None => std::future::pending().await,
            }
        }
    }

    fn start_queued(&mut self) {
        while self.in_flight.len() < MAX_CONCURRENT_TASKS {
            let Some(task) = self.waiting.pop_front() else {
                return;
            };
            let run = run(
                task,
                self.client.clone(),
                self.store.clone(),
                self.clock.clone(),
                self.series.clone(),
            );
            self.in_flight.push(run.boxed());
        }
    }
}

async fn run(
    task: CommandTask,
    client: Client,
    store: Option<Arc<StateStore>>,
    clock: SharedClock,
    series: Series,
) -> Option<(String, bool)> {
    match task {
        CommandTask::CheckTarget(command, target, uid) => {
            let store = store?;
            loop {
                match store.object(&target, &uid).await {
                    Ok(found) => return Some((command, found.is_some())),
                    Err(fault) => {
                        tracing::debug!(%fault, "cannot check whether the object of a Command exists; the host retries");
                        clock.sleep(RETRY_DELAY).await;
                    }
                }
            }
        }
        CommandTask::Refuse(command, reason) => {
            report_outcome(
                &client,
                &series,
                &command,
                CommandOutcome::Refused(&reason),
                clock.now(),
            )
            .await;
        }
        CommandTask::MarkPending(command, reason) => {
            report_outcome(
                &client,
                &series,
                &command,
                CommandOutcome::Pending(&reason),
                clock.now(),
            )
            .await;
        }
        CommandTask::ResolveTarget(command, version, target) => {
            let store = store?;
            let uid = loop {
                match store.uid(&target).await {
                    Ok(uid) => break uid,
                    Err(fault) => {
                        tracing::debug!(%fault, "cannot read the object of a Command; the host retries");
                        clock.sleep(RETRY_DELAY).await;
                    }
                }
            };
            let Some(uid) = uid else {
                let reason = format!("there is no {} {target}", store.kind());
                report_outcome(
                    &client,
                    &series,
                    &command,
                    CommandOutcome::Refused(&reason),
                    clock.now(),
                )
                .await;
                return None;
            };
            // If two hosts or two events race, the first one wins, because a status write changes the resource version.
            let body = json!({
                "metadata": {"uid": command.uid, "resourceVersion": version},
                "status": {"targetUid": uid},
            });
            patch_status(&client, &command.key, &body).await;
        }
        CommandTask::Delete(key, uid) => {
            let api: Api<Stored<Command>> = Api::namespaced(client, &key.namespace);
            let params = DeleteParams::default().preconditions(Preconditions {
                uid: Some(uid),
                resource_version: None,
            });
            match api.delete(&key.name, &params).await {
                Ok(_) => {}
                Err(error) if Race::of(&error, "commands").is_some() => {}
                Err(error) => {
                    tracing::warn!(command = %key, %error, "a finished Command could not be deleted; the host retries after the next listing");
                }
            }
        }
    }
    None
}
