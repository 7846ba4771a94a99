//! Tells users what the host did about a member that another client changed.

use configurator_core::graph::member::MemberKey;

use super::live::LiveSet;
use super::reconcile::SetRun;
use super::refusals::FIELD_CONFLICT_MESSAGE;
use crate::telemetry::events::HostEvent;

impl SetRun<'_> {
    /// Reports drift that only a replacement could repair.
    pub(super) fn report_unrepaired(self, key: &MemberKey, fields: &[String]) {
        let fields = fields.join(", ");
        let message = format!(
            "{key} differs from its entry at {fields}, which the server does not let the host change; to have it created again, delete it"
        );
        self.actions().warn("DriftKept", message);
    }

    /// Reports that the host corrected a member, and names the field manager from which it took fields back.
    pub(super) fn report_repair(
        self,
        set: &LiveSet,
        key: &MemberKey,
        conflict: Option<&str>,
        starts_contention: bool,
    ) {
        let (Some(owner), None) = (self.run.members().first(), self.journal) else {
            return;
        };
        self.sets.metrics.repaired();
        let conflicts = match conflict {
            None if key.partition().is_some() => " the store does not record the writer",
            None => " no field manager owns the fields that differed",
            Some(conflict) => conflict
                .split(FIELD_CONFLICT_MESSAGE)
                .nth(1)
                .unwrap_or(conflict),
        };
        tracing::info!(configurator = %self.run.configurator().key, object = %owner.key, member = %self.redactor.display(key), "a member had drifted and was repaired");
        let emit_event = |reason: &'static str, message: String| {
            self.publisher.emit(self.redactor.pass(HostEvent {
                action: key.to_string(),
                ..HostEvent::warning(self.subject(owner), reason, message)
            }));
        };
        emit_event(
            "DriftRepaired",
            format!("{key} was repaired after an external change:{conflicts}"),
        );
        let next_repair = set
            .corrections
            .get(key)
            .and_then(|corrections| corrections.next());
        if let Some((next_repair, loops)) = next_repair.zip(self.executor.cache().loops()) {
            let cause = format!(
                "another client changes the member {key}, and the host changes it back:{conflicts}"
            );
            loops.on_contention(&owner.key, &self.redactor.pass(cause), next_repair);
        }
        if starts_contention {
            self.sets.metrics.contention_started();
            let advice = match key.partition() {
                None => "list the fields in `ignored-paths` of the entry, or stop the other writer",
                Some(_) => "stop the other writer, or remove the entry",
            };
            emit_event(
                "DriftContention",
                format!(
                    "{key} keeps being changed externally, so the host repairs it with a backoff; {advice}:{conflicts}"
                ),
            );
        }
    }
}
