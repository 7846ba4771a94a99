//! Publishes Events about the owner of a set.

use std::sync::Arc;

use configurator_core::graph::member::MemberKey;
use configurator_core::run::{Run, RunMember};
use configurator_resource::object_set::ObjectSetStatus;

use super::context::SetContext;
use super::live::LiveSet;
use super::states::State;
use crate::effects::dry_run::Journal;
use crate::telemetry::events::{HostEvent, RunPublisher, Subject};
use crate::telemetry::redaction::Redactor;

/// The publisher of the Events of one set. It redacts each Event.
#[derive(Clone, Copy)]
pub(super) struct SetEvents<'a> {
    run: &'a Run,
    publisher: &'a RunPublisher,
    redactor: &'a Arc<Redactor>,
    journal: Option<&'a Journal>,
}

impl<'a> SetEvents<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            publisher: context.publisher,
            redactor: context.redactor,
            journal: context.journal,
        }
    }

    /// Publishes a warning about the owner, or notes it in a preview.
    pub(super) fn warn(&self, reason: &'static str, message: String) {
        if let Some(journal) = self.journal {
            journal.note(message);
        } else if let Some(owner) = self.run.members().first() {
            let subject = self.subject(owner);
            let event = self
                .redactor
                .pass(HostEvent::warning(subject, reason, message));
            self.publisher.emit(event.map(HostEvent::distinct));
        }
    }

    pub(super) fn emit(&self, event: HostEvent) {
        self.publisher.emit(self.redactor.pass(event));
    }

    pub(super) fn subject(&self, member: &RunMember) -> Subject {
        Subject::watched(self.run.configurator(), &member.key, &member.uid)
    }

    /// Names a volume that is about to leave its set, if only the loss of its entry keeps it.
    pub(super) fn report_pruned_volume(&self, set: &LiveSet, key: &MemberKey) {
        if set.is_pruned_volume(key) {
            let message =
                format!("{key} has lost its entry, and is kept, because a prune deletes no data");
            self.warn(super::recorder::DATA_KEPT, message);
        }
    }

    /// Publishes an Event if the status asks for a new confirmation.
    pub(super) fn report_unconfirmed(&self, set: &LiveSet, status: &ObjectSetStatus) {
        if State::of(status) == Some(State::Unconfirmed) && status.waiting_for != set.waiting_for()
        {
            self.warn("PruneUnconfirmed", status.waiting_for.clone());
        }
    }
}
