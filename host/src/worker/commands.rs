//! Delivers Commands to the machines of their objects, or holds them until the Configurator selects their objects.

use configurator_core::companion::CLUSTER_NAMESPACE;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::command::{Command, CommandTarget};
use configurator_resource::{key_of, spec_error};
use futures::StreamExt;
use futures::future::BoxFuture;
use kube::ResourceExt as _;
use kube::api::ApiResource;

use super::{CommandStream, EndedRun, Worker, WorkerEvent, WorkerParts};
use crate::machine::commands::{
    self, CommandEvent, CommandRef, CommandTask, CommandTasks, PendingCommand,
};
use crate::machine::inbox::InboxEvent;
use crate::machine::pending::{EnqueueOutcome, ExpiredCommand, PendingCommands};
use crate::watching::informers::Subject;
use crate::watching::informers::updates::Update;
use crate::watching::mailbox::take_output;

/// Lists and then watches the Commands, if the Configurator has a machine.
pub(super) fn command_stream(parts: &WorkerParts) -> CommandStream {
    if parts.context.machine.is_none() {
        return futures::stream::pending().boxed();
    }
    let namespaces = match (parts.is_namespaced, &parts.configurator.watch) {
        (true, watch) if watch.namespaces.is_empty() => vec![String::new()],
        (true, watch) => watch.namespaces.clone(),
        (false, _) => vec![CLUSTER_NAMESPACE.to_owned()],
    };
    let streams = namespaces.into_iter().map(|namespace| {
        let subject = Subject::new(None, ApiResource::erase::<Command>(&()), &namespace);
        let events = parts.informers.subscribe(
            subject,
            &parts.context.host_client,
            &parts.tasks,
            parts.seed,
        );
        commands::command_updates(events).map(move |update| (namespace.clone(), update))
    });
    futures::stream::select_all(streams).boxed()
}

pub(super) struct Commands {
    /// The Commands that wait for their object or have finished.
    pending: PendingCommands,
    /// The API requests for those Commands.
    tasks: CommandTasks,
    /// The check of a Command's requester. Later Commands wait for it, so that they keep their order.
    verification: Option<BoxFuture<'static, WorkerEvent<EndedRun>>>,
}

impl Commands {
    pub(super) fn new(parts: &WorkerParts) -> Self {
        let context = &parts.context;
        Self {
            pending: PendingCommands::new(parts.command_limits),
            tasks: CommandTasks::new(
                context.host_client.clone(),
                context
                    .machine
                    .as_ref()
                    .map(|machine| machine.store.clone()),
                context.clock.clone(),
                context.series.clone(),
            ),
            verification: None,
        }
    }

    /// Returns whether the worker can take the next event from the watch of Commands.
    pub(super) fn is_ready(&self) -> bool {
        !self.tasks.is_full() && self.verification.is_none()
    }

    pub(super) async fn next(&mut self) -> WorkerEvent<EndedRun> {
        tokio::select! {
            biased;
            event = take_output(&mut self.verification) => event,
            (command, exists) = self.tasks.next() => WorkerEvent::TargetChecked(command, exists),
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.pending.next_deadline()
    }

    pub(super) fn is_verifying(&self) -> bool {
        self.verification.is_some()
    }

    pub(super) fn cancel_verification(&mut self) {
        self.verification = None;
    }

    pub(super) fn release(&mut self, is_released: impl Fn(&str) -> bool) {
        self.pending.retain(|uid| !is_released(uid));
    }
}

impl Worker {
    pub(super) fn tick_commands(&mut self, now: Timestamp) {
        if self.commands.next_deadline().is_some_and(|at| at <= now) {
            self.expire(now);
        }
        if self.commands.pending.take_relist_request() {
            self.relist_commands();
        }
    }

    /// Reads the pending Commands of an object again, because `configurator restore` may just have deleted them.
    pub(super) fn reread_commands(&mut self, key: &ObjectRef) {
        self.commands.pending.take(key);
        self.relist_commands();
    }

    pub(super) fn relist_commands(&mut self) {
        self.commands.cancel_verification();
        // Stop the old watch first, so that it no longer counts as a subscriber.
        self.watches
            .set_commands(futures::stream::pending().boxed());
        self.watches.set_commands(command_stream(&self.parts));
    }

    pub(super) fn on_command_event(&mut self, (scope, event): CommandEvent) {
        match event {
            Update::Listed(uids) => self.commands.pending.apply_listing(&scope, &uids),
            Update::Deleted(command) => {
                self.commands
                    .pending
                    .remove(&command.uid().unwrap_or_default());
            }
            Update::Applied(command) => self.on_command(command),
            Update::Failed(error) => {
                let error = error.message;
                tracing::warn!(
                    configurator = %self.parts.configurator.key,
                    error,
                    "the Commands cannot be watched; the host retries"
                );
            }
        }
    }

    /// Starts to verify the requester of an unfinished Command.
    fn on_command(&mut self, command: Command) {
        let uid = command.uid().unwrap_or_default();
        let target_uid = commands::target_uid(&command);
        // Until the target's uid is known, the Command's own uid determines which host handles it.
        if commands::configurator_of(&command) != self.parts.configurator.key
            || !self.is_responsible_for(target_uid.unwrap_or(&uid))
        {
            return;
        }
        let now = self.now();
        if let Some(finished) = commands::finished(&command) {
            let (key, at) = (key_of(&command), finished.time.unwrap_or(now));
            return self
                .commands
                .pending
                .record_finished(key, uid, at, finished.ttl);
        }
        let requesters = self.parts.requesters.clone();
        self.commands.verification = Some(Box::pin(async move {
            let is_verified = requesters.is_verified(&command).await;
            WorkerEvent::Verified(Box::new(command), is_verified)
        }));
    }

    /// Delivers a Command to the machine of its object, or keeps it until the Configurator selects that object.
    pub(super) fn on_verified(&mut self, command: &Command, is_verified: bool) {
        let now = self.now();
        let command_ref = CommandRef {
            key: key_of(command),
            uid: command.uid().unwrap_or_default(),
            verb: command.spec.verb,
            is_verified,
        };
        if commands::is_restored(command) {
            let reason = "the Command was restored from a backup, and may already have taken effect; if you still need it, create a new one";
            return self.refuse(command_ref, reason.to_owned());
        }
        if let Some(error) = spec_error(command) {
            return self.refuse(command_ref, error.to_owned());
        }
        if let Err(reason) = self.check_target(&command.spec.target) {
            return self.refuse(command_ref, reason);
        }
        let Some(target_uid) = commands::target_uid(command) else {
            let target = self.target_of(command);
            let version = command.resource_version().unwrap_or_default();
            return self.commands.tasks.push(CommandTask::ResolveTarget(
                command_ref,
                version,
                target,
            ));
        };
        let target = self.target_of(command);
        let Some(command) = commands::parse(command, command_ref, target, target_uid) else {
            return;
        };
        if self.is_known(&command) && self.listing.is_complete() {
            self.commands.pending.remove(&command.reference.uid);
            let PendingCommand {
                reference,
                target,
                action,
                ..
            } = command;
            return self.wake_machine(&target, InboxEvent::Command(reference, action));
        }
        match self.commands.pending.enqueue(command.clone(), now) {
            EnqueueOutcome::Duplicate => {}
            EnqueueOutcome::New => self.check_target_exists(&command),
            EnqueueOutcome::Full => {
                let max_pending = self.commands.pending.limits().max_pending;
                let reason = format!(
                    "{max_pending} Commands of the Configurator wait for objects that it does not select; delete some, or raise the host's setting max_pending_commands"
                );
                self.refuse(command.reference, reason);
            }
        }
    }

    /// Checks that a Command is for an object of the watched kind.
    fn check_target(&self, target: &CommandTarget) -> Result<(), String> {
        let resource = &self.parts.context.resource;
        let is_version = |version: &String| *version == resource.api_version;
        if target.kind == resource.kind && target.api_version.as_ref().is_none_or(is_version) {
            return Ok(());
        }
        let api_version = target.api_version.as_ref();
        let api_version = api_version.map(|version| format!("{version} "));
        Err(format!(
            "the Configurator watches {} {}, not {}{}",
            resource.api_version,
            resource.kind,
            api_version.unwrap_or_default(),
            target.kind
        ))
    }

    /// Returns the target object of a Command.
    fn target_of(&self, command: &Command) -> ObjectRef {
        let namespace = match self.parts.is_namespaced {
            true => command.namespace().unwrap_or_default(),
            false => String::new(),
        };
        ObjectRef {
            namespace,
            name: command.spec.target.name.clone(),
        }
    }

    fn is_known(&self, command: &PendingCommand) -> bool {
        let known = self.queue.known(&command.target);
        known.is_some_and(|(uid, _)| uid == command.target_uid)
    }

    /// Checks whether the target of a Command exists, but only after the worker has listed all objects.
    fn check_target_exists(&mut self, command: &PendingCommand) {
        if self.listing.is_complete() {
            self.commands.tasks.push(CommandTask::CheckTarget(
                command.reference.uid.clone(),
                command.target.clone(),
                command.target_uid.clone(),
            ));
        }
    }

    /// Handles the result of checking whether a Command's target exists.
    pub(super) fn on_target_checked(&mut self, command: &str, exists: bool) {
        if !exists {
            if let Some(pending) = self.commands.pending.remove(command) {
                self.refuse_without_object(pending);
            }
            return;
        }
        if let Some(pending) = self.commands.pending.get_mut(command)
            && !std::mem::replace(&mut pending.is_reported_pending, true)
        {
            let reason = format!(
                "the Configurator does not select the {} {}; the Command waits until it does",
                self.parts.context.resource.kind, pending.target
            );
            self.commands
                .tasks
                .push(CommandTask::MarkPending(pending.reference.clone(), reason));
        }
    }

    /// Delivers the Commands that have waited for an object that the worker has just observed.
    pub(super) fn deliver(&mut self, key: &ObjectRef) {
        if self.queue.known(key).is_none() {
            return;
        }
        for command in self.commands.pending.take(key) {
            match self.is_known(&command) {
                true => {
                    self.wake_machine(key, InboxEvent::Command(command.reference, command.action));
                }
                false => self.refuse_without_object(command),
            }
        }
    }

    /// Delivers the pending Commands of all objects after a complete listing. Starts an existence check for each target that is still
    /// unknown.
    pub(super) fn deliver_all(&mut self) {
        for uid in self.commands.pending.uids() {
            let Some(command) = self.commands.pending.get_mut(&uid).cloned() else {
                continue;
            };
            match self.is_known(&command) {
                true => self.deliver(&command.target),
                false => self.check_target_exists(&command),
            }
        }
    }

    fn refuse_without_object(&mut self, command: PendingCommand) {
        let reason = format!(
            "there is no {} {} with the uid {}",
            self.parts.context.resource.kind, command.target, command.target_uid
        );
        self.refuse(command.reference, reason);
    }

    fn refuse(&mut self, command: CommandRef, reason: String) {
        self.commands
            .tasks
            .push(CommandTask::Refuse(command, reason));
    }

    /// Deletes expired finished Commands, and refuses expired pending ones.
    fn expire(&mut self, now: Timestamp) {
        for expired in self.commands.pending.expire(now) {
            match expired {
                ExpiredCommand::Finished(key, uid) => {
                    self.commands.tasks.push(CommandTask::Delete(key, uid))
                }
                ExpiredCommand::Pending(command) => {
                    let reason = format!(
                        "the Configurator has not selected {} within {:?}",
                        command.target,
                        self.commands.pending.limits().ttl
                    );
                    self.refuse(command.reference, reason);
                }
            }
        }
    }
}
