//! Records the outcomes of actions in a set.

use std::sync::Arc;

use configurator_core::backoff::mix;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::graph::data::{Holding, claim_prefixes, takes_claims_along};
use configurator_core::graph::entry::{OnDelete, OnImmutable};
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Rejection, RejectionKind};
use configurator_core::plan::Failure;
use configurator_core::retry::{self, Decision};
use configurator_core::run::Run;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;

use super::actions::{ActionOutcome, object_in};
use super::containers::hold_container;
use super::context::SetContext;
use super::drift_events::DriftEvents;
use super::events::SetEvents;
use super::live::LiveSet;
use super::refusals::Refusal;
use super::snapshot::ReadSource;
use crate::telemetry::cause::canary::is_conclusive;
use crate::telemetry::redaction::Redactor;

/// The reason of the Event about data that stays although its entry does not ask for that.
pub(super) const DATA_KEPT: &str = "DataKept";

/// The recorder of what actions found or did. It also decides on their retries.
pub(super) struct OutcomeRecorder<'a> {
    run: &'a Run,
    clock: &'a SharedClock,
    redactor: &'a Arc<Redactor>,
    is_canary: bool,
    events: SetEvents<'a>,
    drift: DriftEvents<'a>,
}

impl<'a> OutcomeRecorder<'a> {
    /// Warns about a member with data that the host has created again, after someone else has deleted it.
    fn report_loss(&self, set: &mut LiveSet, key: &MemberKey, created: Option<&serde_json::Value>) {
        let member = set.members.get(key).and_then(|known| known.member.as_ref());
        let has_existed = member.is_some_and(|member| member.uid.is_some());
        let takes_claims = |it| takes_claims_along(it) && !claim_prefixes(it).is_empty();
        let loss = match Holding::of(key) {
            _ if set.replaced.remove(key) || !has_existed => return,
            Holding::Volume => "without its data",
            Holding::Claims if created.is_some_and(takes_claims) => {
                "but its claims have gone with it, unless that deletion has orphaned them"
            }
            _ => return,
        };
        let message = format!("{key} was deleted, so the host has created it again, {loss}");
        self.events.warn("DataLost", message);
    }

    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            clock: context.clock,
            redactor: context.redactor,
            is_canary: context.trial == configurator_core::rollout::steps::Trial::Canary,
            events: SetEvents::new(context),
            drift: DriftEvents::new(context),
        }
    }

    pub(super) fn record(&self, set: &mut LiveSet, key: &MemberKey, outcome: ActionOutcome) {
        let now = self.clock.now();
        let rejection = match outcome {
            ActionOutcome::Observed(object, source) => {
                set.observe(key, object.as_deref(), source, now);
                if let (Some(object), ReadSource::Write) = (&object, source) {
                    self.drift.report_dropped(set, key, object);
                }
                None
            }
            ActionOutcome::Created(response) => {
                self.report_loss(set, key, object_in(&response).as_ref());
                match object_in(&response) {
                    Some(object) => {
                        set.observe(key, Some(&object), ReadSource::Write, now);
                        self.drift.report_dropped(set, key, &object);
                    }
                    None => set.invalidate(key),
                }
                None
            }
            ActionOutcome::Repaired(object, message) => {
                set.observe(key, Some(&object), ReadSource::Write, now);
                let starts_contention = set.record_correction(key, now);
                self.drift
                    .report_repair(set, key, message.as_deref(), starts_contention);
                None
            }
            ActionOutcome::Unrepaired(object, fields) => {
                set.observe(key, Some(&object), ReadSource::Write, now);
                self.drift.report_unrepaired(key, &fields);
                None
            }
            ActionOutcome::NoKind => {
                set.mark_kind_unserved(key);
                None
            }
            ActionOutcome::NoVersion => {
                set.mark_kind_unserved(key);
                set.invalidate(key);
                None
            }
            ActionOutcome::Kept(reason) => {
                if let Some(member) = &mut set.members.get_mut(key).member {
                    member.facts.on_delete = OnDelete::Retain;
                }
                if Holding::of(key) == Holding::Secret {
                    set.kept_keys.insert(key.clone());
                }
                let kind = if key.is_container() {
                    "ContainerKept"
                } else {
                    DATA_KEPT
                };
                self.events.warn(kind, reason);
                None
            }
            ActionOutcome::Waits(message) => {
                let kind = RejectionKind::RetryAt(now.after(super::pre_terminate::POLL_INTERVAL));
                return set.end_action(key, Some(Rejection { kind, message }));
            }
            ActionOutcome::Held(hold) => return hold_container(set, key, hold, self.clock.now()),
            ActionOutcome::Replaceable(fault, template) => {
                set.edit_receipt(key, |receipt| receipt.template = template);
                Some(fault)
            }
            ActionOutcome::Rejected(fault) => Some(fault),
        };
        let is_rejected = rejection.is_some();
        // The member may need a watch of another version.
        set.is_watched &= rejection
            .as_ref()
            .is_none_or(|fault| fault.status != Some(404));
        let rejection = rejection.map(|fault| self.rejection(set, key, fault, now));
        if !is_rejected {
            set.attempts.remove(key);
            set.causes.remove(key);
        }
        set.end_action(key, rejection);
    }

    /// Decides whether to retry an action that the server rejected.
    fn rejection(
        &self,
        set: &mut LiveSet,
        key: &MemberKey,
        fault: Fault,
        now: Timestamp,
    ) -> Rejection {
        set.causes
            .insert(key.clone(), crate::telemetry::cause::of_fault(&fault));
        let attempts = set.attempts.entry(key.clone()).or_default();
        let refusal = Refusal::of(&fault);
        let is_member = set
            .members
            .get(key)
            .and_then(|known| known.member.as_ref())
            .is_some_and(|member| member.uid.is_some());
        // Waiting does not resolve a conflict with another field manager.
        let is_conflict = fault.kind == FaultKind::ResourceConflict;
        let mut failure = Failure::of_request(key.to_string(), fault);
        if is_conflict {
            failure.reaction = Reaction::Fail;
        }
        let jitter = mix(u64::from(attempts.failures) ^ now.as_millis().unsigned_abs());
        let policy = &self.run.configurator().retry;
        let verdict = retry::decide(failure, *attempts, policy, jitter);
        *attempts = verdict.attempts;
        // The host recreates a member only after the promotion.
        let awaits_recreation = refusal == Refusal::Immutable
            && set
                .desired
                .as_ref()
                .and_then(|desired| desired.entry_of(key))
                .is_some_and(|(entry, _)| entry.on_immutable == OnImmutable::Recreate);
        set.has_faulty_entry |= !awaits_recreation && is_conclusive(&verdict.failure);
        if awaits_recreation && self.is_canary {
            // A retrying member would delay the promotion that it waits for.
            set.attempts.remove(key);
        }
        let mut message = refusal.explain(
            key,
            &self.redactor.redact(&verdict.failure.fault.message),
            is_member,
            super::is_chart(self.run),
        );
        self.run.module().spelling().apply(&mut message);
        Rejection {
            kind: match verdict.decision {
                _ if refusal == Refusal::Immutable => RejectionKind::Immutable,
                Decision::Resend { after }
                | Decision::Restart { after }
                | Decision::Park { after } => RejectionKind::RetryAt(now.after(after)),
                Decision::Fail => RejectionKind::Permanent,
            },
            message,
        }
    }
}
