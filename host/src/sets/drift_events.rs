//! Tells users what the host did about a member that another client changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Presence;
use configurator_core::run::{Run, RunMember};

use super::context::SetContext;
use super::events::SetEvents;
use super::live::LiveSet;
use crate::cache::ReadCache;
use crate::effects::phrases::FIELD_CONFLICT;
use crate::telemetry::events::HostEvent;
use crate::telemetry::metrics::SetMetrics;
use crate::telemetry::redaction::Redactor;

/// The reporter of drift, in Events, metrics and the log.
pub(super) struct DriftEvents<'a> {
    run: &'a Run,
    metrics: &'a SetMetrics,
    redactor: &'a Arc<Redactor>,
    is_preview: bool,
    events: SetEvents<'a>,
    cache: &'a ReadCache,
}

impl<'a> DriftEvents<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            metrics: &context.sets.metrics,
            redactor: context.redactor,
            is_preview: context.journal.is_some(),
            events: SetEvents::new(context),
            cache: context.executor.cache(),
        }
    }

    /// Reports drift that only a replacement could repair.
    pub(super) fn report_unrepaired(&self, key: &MemberKey, fields: &[String]) {
        let fields = fields.join(", ");
        let message = format!(
            "{key} differs from its entry at {fields}, which the server does not let the host change; to have it created again, delete it"
        );
        self.events.warn("DriftKept", message);
    }

    /// Reports the fields that the server has accepted and not stored, as behind a disabled feature gate.
    pub(super) fn report_dropped(
        &self,
        set: &LiveSet,
        key: &MemberKey,
        written: &serde_json::Value,
    ) {
        if let Some(fields) = set
            .dropped_fields(key, written)
            .filter(|_| !self.is_preview)
        {
            let fields = fields.join(", ");
            let message = format!(
                "the server has accepted {key} without {fields}; check its version, its feature gates and its webhooks"
            );
            self.events.warn("FieldsDropped", message);
        }
    }

    /// Reports that the host corrected a member, and names the field manager from which it took fields back.
    pub(super) fn report_repair(
        &self,
        set: &LiveSet,
        key: &MemberKey,
        conflict: Option<&str>,
        starts_contention: bool,
    ) {
        let (Some(owner), false) = (self.run.members().first(), self.is_preview) else {
            return;
        };
        self.metrics.repaired();
        let conflicts = match conflict {
            None if key.partition().is_some() => " the store does not record the writer",
            None => " no field manager owns the fields that differed",
            Some(conflict) => conflict.split(FIELD_CONFLICT).nth(1).unwrap_or(conflict),
        };
        tracing::info!(configurator = %self.run.configurator().key, object = %owner.key, member = %self.redactor.display(key), "a member had drifted and was repaired");
        let emit_event = |reason: &'static str, message: String| {
            self.events.emit(HostEvent {
                action: key.to_string(),
                ..HostEvent::warning(self.events.subject(owner), reason, message)
            });
        };
        emit_event(
            "DriftRepaired",
            format!("{key} was repaired after an external change:{conflicts}"),
        );
        let next_repair = set
            .corrections
            .get(key)
            .and_then(|corrections| corrections.next());
        if let Some((next_repair, loops)) = next_repair.zip(self.cache.loops()) {
            let cause = format!(
                "another client changes the member {key}, and the host changes it back:{conflicts}"
            );
            loops.on_contention(&owner.key, &self.redactor.pass(cause), next_repair);
        }
        if starts_contention {
            self.metrics.contention_started();
            let mut advice = String::from(match key.partition() {
                None if super::is_chart(self.run) => {
                    "list the fields in `ignoredPaths` of an item of the parameter `rules`, or stop the other writer"
                }
                None => "list the fields in `ignored-paths` of the entry, or stop the other writer",
                Some(_) => "stop the other writer, or remove the entry",
            });
            self.run.module().spelling().apply(&mut advice);
            emit_event(
                "DriftContention",
                format!(
                    "{key} keeps being changed externally, so the host repairs it with a backoff; {advice}:{conflicts}"
                ),
            );
        }
    }

    /// Publishes an Event for each member that another client changed or deleted, once per drift.
    pub(super) fn report_drift(
        &self,
        set: &mut LiveSet,
        owner: &RunMember,
        drifted: BTreeSet<MemberKey>,
    ) {
        for key in drifted.difference(&set.drifted) {
            let found = set.members.get(key).map(|known| &known.observation.found);
            let verb = match found {
                Some(Presence::Present(present)) if !present.is_terminating => "changed",
                _ => "deleted",
            };
            self.events.emit(HostEvent {
                action: key.to_string(),
                ..HostEvent::warning(
                    self.events.subject(owner),
                    "Drifted",
                    format!("{key} was {verb} externally; the host does not repair it, because the object's current phase has no upkeep handler"),
                )
            });
        }
        set.drifted = drifted;
    }
}
