//! Publishes the Events and statuses that a run's handlers return.

use std::collections::BTreeMap;

use configurator_core::fault::{Fault, Reaction};
use configurator_core::handler::EventType;
use configurator_core::machine::action::Role;
use configurator_core::plan::Failure;
use configurator_core::request::ObjectRef;
use configurator_core::run::{DepartedMember, RunEnd};
use configurator_core::run::{Finish, RunMember};
use serde_json::{Value, json};

use super::Driver;
use crate::events::{CONFIGURE, HostEvent, Subject};
use crate::run::object_status::merge;
use crate::run::progress::Progress;

impl Driver {
    /// Publishes the handlers' statuses, and then their Events. If a status write fails, an otherwise successful run restarts.
    pub(super) async fn publish_results(&mut self, finish: Finish) -> Finish {
        if let (Some(failure), Finish::Succeeded) = (
            self.publish_statuses(&RunEnd::Finished(finish.clone()))
                .await,
            &finish,
        ) {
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

    /// Publishes the Events and the samples of metrics.
    pub(super) fn publish_events(&mut self) {
        for sample in self.run.take_samples() {
            self.context.handler_metrics.record(sample, &self.redactor);
        }
        for event in self.run.take_events() {
            let Some(subject) = self.subject(event.of.as_ref()) else {
                continue;
            };
            let message = self
                .redactor
                .except_in(&subject.key.to_string())
                .redact(&event.message);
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
    pub(super) async fn publish_statuses(&mut self, end: &RunEnd) -> Option<Failure> {
        let mut statuses: BTreeMap<ObjectRef, Value> = BTreeMap::new();
        for update in self.run.take_statuses() {
            let Some(subject) = self.subject(update.of.as_ref()) else {
                continue;
            };
            let fields = update.status.to_value();
            merge(
                statuses.entry(subject.key).or_insert_with(|| json!({})),
                fields,
            );
        }
        let mut failure = None;
        for member in self.run.members() {
            let status = statuses
                .remove(&member.key)
                .map(|status| self.redact_status(member, status));
            if let Err(fault) = self.publish_status(member, status, end).await {
                failure = Some(Failure::of_request("status", fault));
            }
        }
        self.has_reported = failure.is_none();
        failure
    }

    /// Redacts a status. Leaves the text that the rest of the object shows to the same readers, and warns about any other change.
    fn redact_status(&self, member: &RunMember, status: Value) -> Value {
        if self.redactor.is_empty() {
            return status;
        }
        let mut visible = member.object.to_value();
        if let Value::Object(fields) = &mut visible {
            fields.remove("status");
        }
        let clean = self
            .redactor
            .except_in(&visible.to_string())
            .redact_value(status.clone());
        if clean != status {
            let subject = Subject::watched(self.run.configurator(), &member.key, &member.uid);
            let message = "the status contained the value of a secret, which the host replaced with [redacted]; leave the value out, or keep it outside the secret";
            self.context.publisher.publish(HostEvent::warning(
                subject,
                "StatusRedacted",
                message.to_owned(),
            ));
        }
        clean
    }

    /// Returns the progress of an object that stayed in the run, or `None` if its batch is split and the outcome is open.
    fn progress_of(&self, member: &RunMember, end: &RunEnd) -> Option<Progress> {
        let is_split = matches!(end, RunEnd::Finished(Finish::Split { .. }));
        (!is_split).then(|| Progress::of(end, self.run.failures(), &self.context, &member.uid))
    }

    /// Reports how the attempt has ended for each object of a chain.
    pub(super) async fn publish_progress(&self, end: &RunEnd, departed: &[DepartedMember]) {
        for member in self.run.members() {
            if let Some(progress) = self.progress_of(member, end) {
                self.context
                    .record_progress(self.run.configurator(), member, &progress);
                if !self.has_reported {
                    self.publish_conditions(member, &progress).await;
                }
            }
        }
        for DepartedMember { member, failure } in departed {
            let attempts = self.run.failures().saturating_add(1);
            let is_last = failure.reaction != Reaction::Park
                && attempts >= self.run.configurator().retry.max_attempts;
            let progress = match is_last || failure.reaction == Reaction::Fail {
                true => Progress::Failed(failure.fault.to_string()),
                false => Progress::Retrying(
                    Box::new(failure.clone()),
                    attempts,
                    crate::cause::of_failure(failure),
                ),
            };
            self.context
                .record_progress(self.run.configurator(), member, &progress);
            self.publish_conditions(member, &progress).await;
        }
    }

    /// Writes the conditions for an attempt that has failed already, so another fault changes nothing.
    async fn publish_conditions(&self, member: &RunMember, progress: &Progress) {
        if let Err(fault) = self.report(member, None, Some(progress)).await {
            tracing::debug!(object = %member.key, %fault, "the conditions could not be written");
        }
    }

    async fn report(
        &self,
        member: &RunMember,
        status: Option<Value>,
        progress: Option<&Progress>,
    ) -> Result<(), Fault> {
        let configurator = self.run.configurator();
        if status.is_some() || configurator.status_conditions {
            self.wait_for_permit().await;
            Box::pin(
                self.context
                    .report_status(configurator, member, status, progress),
            )
            .await?;
        }
        Ok(())
    }

    async fn publish_status(
        &self,
        member: &RunMember,
        status: Option<Value>,
        end: &RunEnd,
    ) -> Result<(), Fault> {
        let write = |status| async move {
            self.wait_for_permit().await;
            let configurator = self.run.configurator();
            match self.run.role() {
                Some(Role::Upkeep) => {
                    Box::pin(
                        self.context
                            .report_status(configurator, member, Some(status), None),
                    )
                    .await
                }
                _ => {
                    self.context
                        .write_status(configurator, member, status)
                        .await
                }
            }
        };
        match (&self.machine, status) {
            // The halves of a split batch return their statuses again.
            (None, status) => {
                if let Some(progress) = self.progress_of(member, end) {
                    self.report(member, status, Some(&progress)).await?;
                }
            }
            (Some(machine), status)
                if self.run.continues_immediately()
                    && !machine.checkpoint.is_due(self.context.clock.now()) =>
            {
                if let Some(status) = status {
                    machine.status.defer(&status).await;
                }
            }
            (Some(machine), status) => {
                Box::pin(machine.status.apply(status.as_ref(), write)).await?
            }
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
