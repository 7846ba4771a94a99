//! Tracks Commands that wait for their object, and finished Commands until they expire.
//!
//! This module makes no API calls. It tells the caller which calls to make.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;

use super::commands::PendingCommand;

/// The maximum number of finished Commands tracked per Configurator. A later listing finds the rest.
const MAX_FINISHED: usize = 10_000;

/// The limits on one Configurator's Commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CommandLimits {
    /// The maximum number of Commands that wait for their object.
    pub max_pending: usize,
    /// The retention time of a finished Command, and the maximum wait of a pending Command. Zero means no limit.
    pub ttl: Duration,
}

impl Default for CommandLimits {
    fn default() -> Self {
        Self {
            max_pending: 1000,
            ttl: Duration::from_secs(7 * 24 * 3600),
        }
    }
}

/// The result of queuing a Command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EnqueueOutcome {
    /// The Command was queued.
    New,
    /// The Command was already queued.
    Duplicate,
    /// Too many Commands are pending.
    Full,
}

/// The pending and finished Commands of one Configurator.
#[derive(Debug, Default)]
pub(crate) struct PendingCommands {
    limits: CommandLimits,
    /// The pending Commands by uid, each with its expiry time.
    commands: BTreeMap<String, (PendingCommand, Option<Timestamp>)>,
    /// The uids of the pending Commands, by target object.
    by_target: BTreeMap<ObjectRef, Vec<String>>,
    /// The Commands, ordered by expiry time and uid.
    expiries: BTreeMap<(Timestamp, String), ObjectRef>,
    /// True if the host stopped tracking a finished Command because of the limit.
    has_more: bool,
}

/// An expired Command.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ExpiredCommand {
    /// A Command that has been pending for too long.
    Pending(PendingCommand),
    /// The name and uid of a finished Command whose TTL has expired.
    Finished(ObjectRef, String),
}

impl PendingCommands {
    pub(crate) fn new(limits: CommandLimits) -> Self {
        Self {
            limits,
            ..Self::default()
        }
    }

    pub(crate) fn limits(&self) -> CommandLimits {
        self.limits
    }

    /// Queues a Command to wait for its object.
    pub(crate) fn enqueue(&mut self, command: PendingCommand, now: Timestamp) -> EnqueueOutcome {
        let uid = command.reference.uid.clone();
        if let Some((known, _)) = self.commands.get_mut(&uid) {
            known.is_reported_pending |= command.is_reported_pending;
            return EnqueueOutcome::Duplicate;
        }
        if self.commands.len() >= self.limits.max_pending {
            return EnqueueOutcome::Full;
        }
        let expires = (!self.limits.ttl.is_zero()).then(|| now.after(self.limits.ttl));
        if let Some(at) = expires {
            self.expiries
                .insert((at, uid.clone()), command.reference.key.clone());
        }
        let target = self.by_target.entry(command.target.clone());
        target.or_default().push(uid.clone());
        self.commands.insert(uid, (command, expires));
        EnqueueOutcome::New
    }

    /// Returns the pending Command with this uid.
    pub(crate) fn get_mut(&mut self, uid: &str) -> Option<&mut PendingCommand> {
        self.commands.get_mut(uid).map(|(command, _)| command)
    }

    /// Returns the uids of the pending Commands.
    pub(crate) fn uids(&self) -> Vec<String> {
        self.commands.keys().cloned().collect()
    }

    /// Removes and returns a pending Command.
    pub(crate) fn remove(&mut self, uid: &str) -> Option<PendingCommand> {
        let (command, expires) = self.commands.remove(uid)?;
        if let Some(at) = expires {
            self.expiries.remove(&(at, uid.to_owned()));
        }
        if let Some(uids) = self.by_target.get_mut(&command.target) {
            uids.retain(|known| known != uid);
            if uids.is_empty() {
                self.by_target.remove(&command.target);
            }
        }
        Some(command)
    }

    /// Removes and returns the Commands that wait for an object with this name, in order of arrival.
    pub(crate) fn take(&mut self, target: &ObjectRef) -> Vec<PendingCommand> {
        let uids = self.by_target.get(target).cloned().unwrap_or_default();
        uids.iter().filter_map(|uid| self.remove(uid)).collect()
    }

    /// Drops the pending Commands whose uids a listing did not contain. An empty namespace means all namespaces.
    pub(crate) fn apply_listing(&mut self, namespace: &str, seen: &BTreeSet<String>) {
        for uid in self.uids() {
            let is_in_scope = self.commands.get(&uid).is_some_and(|(command, _)| {
                namespace.is_empty() || command.reference.key.namespace == namespace
            });
            if is_in_scope && !seen.contains(&uid) {
                self.remove(&uid);
            }
        }
    }

    /// Keeps only the Commands whose target uid matches the predicate.
    pub(crate) fn retain(&mut self, matches: impl Fn(&str) -> bool) {
        for uid in self.uids() {
            let command = self.commands.get(&uid);
            if !command.is_some_and(|(command, _)| matches(&command.target_uid)) {
                self.remove(&uid);
            }
        }
    }

    /// Records that a Command finished at this time. The Command expires after its own TTL or the host's TTL, whichever is shorter.
    pub(crate) fn record_finished(
        &mut self,
        key: ObjectRef,
        uid: String,
        at: Timestamp,
        ttl: Option<Duration>,
    ) {
        self.remove(&uid);
        let max_ttl = (!self.limits.ttl.is_zero()).then_some(self.limits.ttl);
        let Some(ttl) = ttl.into_iter().chain(max_ttl).min() else {
            return;
        };
        self.expiries.insert((at.after(ttl), uid), key);
        if self.expiries.len() > MAX_FINISHED.saturating_add(self.limits.max_pending) {
            // A later listing restores the expiry of a finished Command, but not the expiry of a pending Command.
            let mut keys = self.expiries.keys();
            let last_finished = keys.rfind(|(_, uid)| !self.commands.contains_key(uid));
            if let Some(expiry) = last_finished.cloned() {
                self.expiries.remove(&expiry);
            }
            self.has_more = true;
        }
    }

    /// Returns the next time at which [`expire`](Self::expire) returns a Command.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        self.expiries.keys().next().map(|(at, _)| *at)
    }

    /// Removes and returns the expired Commands.
    pub(crate) fn expire(&mut self, now: Timestamp) -> Vec<ExpiredCommand> {
        let mut expired = Vec::new();
        while let Some(entry) = self.expiries.first_entry() {
            if entry.key().0 > now {
                break;
            }
            let ((_, uid), key) = entry.remove_entry();
            expired.push(match self.remove(&uid) {
                Some(command) => ExpiredCommand::Pending(command),
                None => ExpiredCommand::Finished(key, uid),
            });
        }
        expired
    }

    /// Returns whether the caller must list the Commands again because some finished Commands are untracked.
    pub(crate) fn take_relist_request(&mut self) -> bool {
        self.expiries.is_empty() && std::mem::take(&mut self.has_more)
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::machine::command::{Command as MachineCommand, Requester, Verb};

    use super::*;
    use crate::machine::commands::CommandRef;

    fn key(name: &str) -> ObjectRef {
        ObjectRef {
            namespace: "shop".into(),
            name: name.into(),
        }
    }

    fn command(uid: &str, target: &str) -> PendingCommand {
        PendingCommand {
            reference: CommandRef {
                key: key(uid),
                verb: configurator_resource::command::CommandVerb::Cancel,
                uid: uid.into(),
                is_verified: true,
            },
            target: key(target),
            target_uid: format!("{target}-uid"),
            action: MachineCommand {
                uid: uid.into(),
                requester: Requester {
                    name: "ann".into(),
                    is_verified: true,
                },
                verb: Verb::Cancel,
            },
            is_reported_pending: false,
        }
    }

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_millis(seconds * 1000)
    }

    fn limits(max_pending: usize, seconds: u64) -> CommandLimits {
        CommandLimits {
            max_pending,
            ttl: Duration::from_secs(seconds),
        }
    }

    #[test]
    fn commands_are_queued_once_and_up_to_the_limit() {
        let mut pending = PendingCommands::new(limits(2, 60));
        let outcomes: Vec<EnqueueOutcome> = ["a", "a", "b", "c", "a"]
            .map(|uid| pending.enqueue(command(uid, "one"), at(0)))
            .into();
        assert_eq!(
            outcomes,
            [
                EnqueueOutcome::New,
                EnqueueOutcome::Duplicate,
                EnqueueOutcome::New,
                EnqueueOutcome::Full,
                EnqueueOutcome::Duplicate
            ]
        );
        let uids: Vec<String> = pending.take(&key("one")).iter().map(uid_of).collect();
        assert_eq!(uids, ["a", "b"]);
        assert_eq!(pending.take(&key("one")), []);
        assert_eq!(
            pending.enqueue(command("c", "one"), at(0)),
            EnqueueOutcome::New
        );
    }

    fn uid_of(command: &PendingCommand) -> String {
        command.reference.uid.clone()
    }

    #[test]
    fn a_command_expires_whether_it_waits_or_has_finished() {
        let mut pending = PendingCommands::new(limits(10, 60));
        pending.enqueue(command("waits", "one"), at(0));
        pending.enqueue(command("delivered", "two"), at(1));
        assert_eq!(pending.take(&key("two")).len(), 1);
        pending.record_finished(key("done"), "done".into(), at(-30), None);
        assert_eq!(pending.next_deadline(), Some(at(30)));
        assert_eq!(pending.expire(at(29)), []);
        let done = ExpiredCommand::Finished(key("done"), "done".into());
        assert_eq!(pending.expire(at(30)), [done]);
        let waits = ExpiredCommand::Pending(command("waits", "one"));
        assert_eq!(pending.expire(at(60)), [waits]);
        assert_eq!(pending.take(&key("one")), []);
        assert_eq!(pending.next_deadline(), None);
    }

    #[test]
    fn a_command_missing_from_a_listing_is_dropped() {
        let mut pending = PendingCommands::new(limits(10, 60));
        pending.enqueue(command("gone", "one"), at(0));
        pending.enqueue(command("there", "one"), at(0));
        pending.apply_listing("other", &BTreeSet::new());
        pending.apply_listing("shop", &BTreeSet::from(["there".to_owned()]));
        assert_eq!(pending.uids(), ["there"]);
    }

    #[test]
    fn without_a_host_ttl_only_commands_with_their_own_ttl_expire() {
        let mut pending = PendingCommands::new(limits(10, 0));
        pending.enqueue(command("waits", "one"), at(0));
        pending.record_finished(key("done"), "done".into(), at(0), None);
        pending.record_finished(
            key("soon"),
            "soon".into(),
            at(0),
            Some(Duration::from_secs(5)),
        );
        let soon = ExpiredCommand::Finished(key("soon"), "soon".into());
        assert_eq!(pending.expire(at(5)), [soon]);
        assert_eq!(pending.next_deadline(), None);
    }

    #[test]
    fn a_pending_command_expires_despite_too_many_finished_commands() {
        let mut pending = PendingCommands::new(limits(1, 60));
        pending.enqueue(command("waits", "one"), at(1));
        for number in 0..=MAX_FINISHED {
            let uid = number.to_string();
            pending.record_finished(key(&uid), uid, at(0), None);
        }
        assert_eq!(pending.expire(at(60)).len(), MAX_FINISHED);
        let waits = ExpiredCommand::Pending(command("waits", "one"));
        assert_eq!(pending.expire(at(61)), [waits]);
    }

    #[test]
    fn too_many_finished_commands_trigger_another_listing() {
        let mut pending = PendingCommands::new(limits(0, 60));
        for number in 0..=MAX_FINISHED {
            let uid = number.to_string();
            pending.record_finished(key(&uid), uid, at(0), None);
        }
        assert!(!pending.take_relist_request());
        assert_eq!(pending.expire(at(60)).len(), MAX_FINISHED);
        assert!(pending.take_relist_request());
        assert!(!pending.take_relist_request());
    }
}
