//! Publishes the Events and statuses that a run's handlers return.

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_core::fault::{Fault, Reaction};
use configurator_core::handler::EventType;
use configurator_core::machine::action::Role;
use configurator_core::plan::Failure;
use configurator_core::request::ObjectRef;
use configurator_core::run::{Chain, Finish, RunMember};
use configurator_core::run::{DepartedMember, RunEnd};
use serde_json::{Value, json};

use super::Driver;
use crate::run::object_status::{is_being_deleted, merge};
use crate::run::progress::{HELD_BY_OTHERS, Progress};
use crate::run::steps::Performer as _;
use crate::sets::Unattended;
use crate::telemetry::events::{CONFIGURE, HostEvent, Subject};
use crate::telemetry::redaction::Redacted;

/// The time after which a run writes deferred conditions, if no event has started one.
const MAX_DEFERRAL: Duration = Duration::from_secs(1);

impl Driver {
    /// Publishes the handlers' statuses, and then their Events. If a status write fails, an otherwise successful run restarts.
    pub(super) async fn publish_results(&mut self, mut finish: Finish) -> Finish {
        if matches!(finish, Finish::Succeeded)
            && self.reports_earlier_set()
            && let Some(set_run) = self.set_run()
            && let Err(failure) = Box::pin(set_run.inspect(Unattended::NoSet)).await
        {
            finish = self.run.restart(failure);
        }
        if let (Some(failure), Finish::Succeeded) = (
            self.publish_statuses(&RunEnd::Finished(finish.clone()))
                .await,
            &finish,
        ) {
            return self.fail_status(failure).await;
        }
        self.publish_events().await;
        finish
    }

    /// Returns whether the conditions of a chain depend on a set that this attempt has left alone.
    fn reports_earlier_set(&self) -> bool {
        self.run.configurator().status_conditions
            && self.context.machine.is_none()
            && self.run.chain() == Chain::Phases
            && !self.has_reconciled
    }

    /// Ends an attempt whose status write failed. Drops its Events if a retry will return them again.
    pub(super) async fn fail_status(&mut self, failure: Failure) -> Finish {
        let is_permanent = failure.reaction == Reaction::Fail && self.run.is_leaf();
        let finish = self.run.restart(failure);
        if is_permanent || matches!(finish, Finish::Failed { .. }) {
            self.publish_events().await;
        }
        finish
    }

    /// Publishes the Events and the samples of metrics.
    pub(super) async fn publish_events(&mut self) {
        let samples = self.run.take_samples();
        let events = Vec::from_iter(self.run.take_events().into_iter().filter_map(|event| {
            Some(HostEvent {
                subject: self.subject(event.of.as_ref())?,
                is_warning: event.event_type == EventType::Warning,
                reason: event.reason,
                action: String::new(),
                message: event.message,
            })
        }));
        let labels = samples.iter().flat_map(|sample| &sample.labels);
        let texts = events
            .iter()
            .map(|event| (&event.reason, &event.message))
            .chain(labels);
        let size = texts.map(|(name, text)| name.len() + text.len()).sum();
        let redacting = self.with_redactor(size, move |redactor| {
            (
                Vec::from_iter(samples.into_iter().map(|sample| redactor.pass(sample))),
                Vec::from_iter(events.into_iter().map(|event| redactor.pass(event))),
            )
        });
        let (samples, events) = redacting.await;
        for sample in samples {
            self.context.handler_metrics.record(sample);
        }
        for event in events {
            // An Event series keeps only its first message, so a different message must start a new series.
            self.emit(event.map(|event| HostEvent {
                action: format!("{CONFIGURE}: {}", event.message),
                ..event
            }));
        }
    }

    pub(super) fn emit(&self, event: Redacted<HostEvent>) {
        self.context.publisher.for_runs().emit(event);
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
        // A status tells users that the operator has the object in hand, so its cleanup must not be missed.
        if self.run.configurator().deletion.is_handled() && !statuses.is_empty() {
            let members = self.run.members().iter();
            let reported = members.filter(|member| statuses.contains_key(&member.key));
            if let Err(fault) = Box::pin(self.claim(&Vec::from_iter(reported.cloned()))).await {
                return Some(Failure::of_request("status", fault));
            }
        }
        let length = end
            .failure()
            .map_or(0, |failure| failure.fault.message.len());
        self.with_redactor(length, move |redactor| redactor.prepare(length))
            .await;
        if self.defers_conditions(end, &statuses) {
            self.has_reported = true;
            self.conditions_due_at = Some(self.context.clock.now().after(MAX_DEFERRAL));
            return None;
        }
        let mut failure = None;
        for member in self.run.members() {
            let status = match statuses.remove(&member.key) {
                Some(status) => Some(self.redact_status(member, status).await),
                None => None,
            };
            if let Err(fault) = self.publish_status(member, status, end).await {
                failure = Some(Failure::of_request("status", fault));
            }
        }
        self.has_reported = failure.is_none();
        failure
    }

    /// Returns whether the next run confirms the object's generation instead of this one, whose handler has seen a member before its
    /// change. The event of that member starts the run. Whatever is new in the handler's own fields is never deferred.
    fn defers_conditions(&self, end: &RunEnd, statuses: &BTreeMap<ObjectRef, Value>) -> bool {
        let (RunEnd::Finished(Finish::Succeeded), Some(sets), [member]) =
            (end, &self.context.sets, self.run.members())
        else {
            return false;
        };
        let (configurator, fields) = (self.run.configurator(), statuses.get(&member.key));
        configurator.status_conditions
            && self.has_reconciled
            && self.machine.is_none()
            && sets.defers_conditions(&member.uid)
            && fields.is_some_and(|fields| {
                (self.context).only_confirms_generation(configurator, member, fields)
            })
    }

    /// Redacts a status. Leaves the text that the rest of the object shows to the same readers, and warns about any other change.
    async fn redact_status(&self, member: &RunMember, status: Value) -> Redacted<Value> {
        let object = member.object.clone();
        let visible = move || {
            let mut visible = object.to_value();
            if let Value::Object(fields) = &mut visible {
                fields.remove("status");
            }
            visible.to_string()
        };
        if self.redactor.is_empty() {
            return self.redactor.pass_status(status, visible);
        }
        let (size, copy) = (
            member.object.size() + status.to_string().len(),
            status.clone(),
        );
        let clean = self
            .with_redactor(size, move |redactor| redactor.pass_status(copy, visible))
            .await;
        if *clean != status {
            let subject = Subject::watched(self.run.configurator(), &member.key, &member.uid);
            let message = "the status contained the value of a secret, which the host replaced with [redacted]; leave the value out, or keep it outside the secret";
            let event = HostEvent::warning(subject, "StatusRedacted", message.to_owned());
            self.emit(self.redactor.pass(event));
        }
        clean
    }

    /// Returns the progress of an object that stayed in the run, or `None` if its batch is split and the outcome is open.
    fn progress_of(&self, member: &RunMember, end: &RunEnd) -> Option<Redacted<Progress>> {
        let is_split = matches!(end, RunEnd::Finished(Finish::Split { .. }));
        (!is_split).then(|| {
            let mut progress = Progress::of(end, self.run.failures(), &self.context, &member.uid);
            if let (Progress::Waiting(awaited), Chain::Phases) = (&mut progress, self.run.chain())
                && is_being_deleted(member)
            {
                HELD_BY_OTHERS.clone_into(awaited);
            }
            self.redactor.pass(match self.reports_earlier_set() {
                true => progress.with_set(&self.context, &member.uid),
                false => progress,
            })
        })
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
                true => Progress::Failed(failure.fault.describe()),
                false => Progress::Retrying(
                    Box::new(failure.clone()),
                    attempts,
                    crate::telemetry::cause::of_failure(failure),
                ),
            };
            let progress = self.redactor.pass(progress);
            self.context
                .record_progress(self.run.configurator(), member, &progress);
            self.publish_conditions(member, &progress).await;
        }
    }

    /// Writes the conditions for an attempt that has failed already, so another fault changes nothing.
    async fn publish_conditions(&self, member: &RunMember, progress: &Redacted<Progress>) {
        if let Err(fault) = self.report(member, None, Some(progress)).await {
            if fault.status == Some(422) {
                let subject = Subject::watched(self.run.configurator(), &member.key, &member.uid);
                let message = format!(
                    "the conditions are not current, because the server refuses them; make the other fields of the status optional: {fault}"
                );
                self.emit(self.redactor.pass(HostEvent::warning(
                    subject,
                    "StatusRefused",
                    message,
                )));
            }
            tracing::debug!(object = %member.key, fault = %self.redactor.display(fault), "the conditions could not be written");
        }
    }

    async fn report(
        &self,
        member: &RunMember,
        status: Option<Redacted<Value>>,
        progress: Option<&Redacted<Progress>>,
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
        status: Option<Redacted<Value>>,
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
