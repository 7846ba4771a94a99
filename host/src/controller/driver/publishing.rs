//! Publishes the Events and statuses that a run's handlers return.

use std::collections::BTreeMap;

use configurator_core::fault::{Fault, Reaction};
use configurator_core::handler::EventType;
use configurator_core::plan::Failure;
use configurator_core::request::ObjectRef;
use configurator_core::run::{Finish, RunMember};
use serde_json::{Value, json};

use super::Driver;
use crate::events::{CONFIGURE, HostEvent, Subject};

impl Driver {
    /// Publishes the handlers' statuses, and then their Events. If a status write fails, an otherwise successful run restarts.
    pub(super) async fn publish_results(&mut self, finish: Finish) -> Finish {
        if let (Some(failure), Finish::Succeeded) = (self.publish_statuses().await, &finish) {
            return self.fail_status(failure);
        }
        self.publish_events();
        finish
    }

    /// Ends an attempt whose status write failed. Drops its Events if a retry will return them again.
    pub(super) fn fail_status(&mut self, failure: Failure) -> Finish {
        let is_permanent = failure.reaction == Reaction::Fail && self.run.is_leaf();
        let finish = self.run.restart(failure);
        if is_permanent || matches!(finish, Finish::Failed { .. }) {
            self.publish_events();
        }
        finish
    }

    pub(super) fn publish_events(&mut self) {
        for event in self.run.take_events() {
            let Some(subject) = self.subject(event.of.as_ref()) else {
                continue;
            };
            let message = self.redactor.redact(&event.message);
            self.context.publisher.publish(HostEvent {
                subject,
                is_warning: event.event_type == EventType::Warning,
                reason: self.redactor.redact(&event.reason),
                // An Event series keeps only its first message, so a different message must start a new series.
                action: format!("{CONFIGURE}: {message}"),
                message,
            });
        }
    }

    /// Publishes the statuses of the run in one apply per object, because each apply must contain all fields.
    pub(super) async fn publish_statuses(&mut self) -> Option<Failure> {
        let mut statuses: BTreeMap<ObjectRef, Value> = BTreeMap::new();
        for update in self.run.take_statuses() {
            let Some(subject) = self.subject(update.of.as_ref()) else {
                continue;
            };
            let fields = self.redactor.redact_value(update.status.to_value());
            merge_json(
                statuses.entry(subject.key).or_insert_with(|| json!({})),
                fields,
            );
        }
        let mut failure = None;
        for member in self.run.members() {
            let status = statuses.remove(&member.key);
            if let Err(fault) = self.publish_status(member, status).await {
                failure = Some(Failure::of_request("status", fault));
            }
        }
        failure
    }

    async fn publish_status(&self, member: &RunMember, status: Option<Value>) -> Result<(), Fault> {
        let write = |status| async move {
            self.wait_for_permit().await;
            let configurator = self.run.configurator();
            self.context
                .write_status(configurator, member, status)
                .await
        };
        match (&self.machine, status) {
            (None, None) => {}
            (None, Some(status)) => drop(write(status).await?),
            (Some(machine), status)
                if self.run.continues_immediately()
                    && !machine.checkpoint.is_due(self.context.clock.now()) =>
            {
                if let Some(status) = status {
                    machine.status.defer(&status).await;
                }
            }
            (Some(machine), status) => machine.status.apply(status.as_ref(), write).await?,
        }
        Ok(())
    }

    /// Returns the subject of a status or an Event, or `None` if that object has left the batch.
    fn subject(&self, key: Option<&ObjectRef>) -> Option<Subject> {
        let mut members = self.run.members().iter();
        let member = match key {
            Some(key) => members.find(|member| member.key == *key),
            None => members.next(),
        }?;
        Some(Subject::watched(
            self.run.configurator(),
            &member.key,
            &member.uid,
        ))
    }
}

/// Merges `patch` into `base`. Merges objects recursively, and replaces all other values.
fn merge_json(base: &mut Value, patch: Value) {
    match (base, patch) {
        (Value::Object(base), Value::Object(patch)) => {
            for (name, field) in patch {
                match base.get_mut(&name) {
                    Some(existing) => merge_json(existing, field),
                    None => {
                        base.insert(name, field);
                    }
                }
            }
        }
        (base, patch) => *base = patch,
    }
}
