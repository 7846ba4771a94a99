//! Finds what needs a person, in the statuses of Configurators, sets and machines.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::evidence::Doubt;
use configurator_core::machine::state::State;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::Configurator;
use configurator_resource::object_set::ObjectSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;

use crate::cause::{Cause, Finding};
use crate::queries::hosts;
use crate::queries::machines::{awaits_approval, leaves};
use crate::queries::sets::{configurator_of, hold_of, owner_of};
use crate::watched::{Object, Summary};

/// The time for which a set or a new Configurator may be unready before it counts as a problem.
const GRACE: Duration = Duration::from_secs(10);

/// The place of a problem.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Subject {
    pub configurator: ObjectRef,
    /// `None` stands for the Configurator itself.
    pub object: Option<ObjectRef>,
}

/// Findings by cause and subject. For an object, the first finding of a cause wins, because several statuses may report the same failure.
#[derive(Default)]
pub(crate) struct Problems(pub BTreeMap<Cause, BTreeMap<Subject, Finding>>);

impl Problems {
    pub(crate) fn add(
        &mut self,
        configurator: &ObjectRef,
        object: Option<ObjectRef>,
        finding: Finding,
    ) {
        let is_condition = object.is_none();
        let subject = Subject {
            configurator: configurator.clone(),
            object,
        };
        self.0
            .entry(finding.cause)
            .or_default()
            .entry(subject)
            .and_modify(|known| {
                if is_condition && !known.message.contains(&finding.message) {
                    known.message = format!("{}\n{}", known.message, finding.message);
                }
            })
            .or_insert(finding);
    }

    /// Adds the proven doubts. A banner shows the others.
    pub(crate) fn add_doubts(&mut self, configurator: &ObjectRef, doubts: &[Doubt]) {
        for doubt in doubts {
            let cause = match doubt {
                Doubt::NoHost | Doubt::OnlyOtherHosts => Cause::NoHost,
                Doubt::UnheldShards(..) => Cause::Shards,
                Doubt::Unwatched | Doubt::Unwritten => Cause::Unreported,
                Doubt::Outdated => Cause::Outdated,
                Doubt::Unreadable(_) | Doubt::NoLease => continue,
            };
            self.add(
                configurator,
                None,
                Finding {
                    cause,
                    message: hosts::message(doubt),
                    since: None,
                },
            );
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Subject, &Finding)> {
        self.0.values().flatten()
    }

    fn has_failure(&self, subject: &Subject) -> bool {
        (self.0.iter()).any(|(cause, group)| cause.is_failure() && group.contains_key(subject))
    }

    /// Counts the failing objects of a Configurator that these problems name, and those that they do not.
    pub(crate) fn failing(&self, configurator: &Configurator) -> [u64; 2] {
        let key = configurator.key();
        let own = (self.iter())
            .filter(|(it, finding)| it.configurator == key && finding.cause.is_failure());
        let named = BTreeSet::from_iter(own.filter_map(|(it, _)| it.object.as_ref())).len() as u64;
        let counts = (configurator.status.as_ref()).and_then(|status| status.counts);
        let counted = counts.map_or(0, |it| it.failed.saturating_add(it.delayed));
        [named, counted.saturating_sub(named)]
    }

    /// Keeps the problems of the Configurators themselves, and those of the selected objects.
    pub(crate) fn retain_objects(&mut self, is_selected: impl Fn(&ObjectRef) -> bool) {
        self.0.retain(|_, group| {
            group.retain(|subject, _| subject.object.as_ref().is_none_or(&is_selected));
            !group.is_empty()
        });
    }

    pub(crate) fn add_status(&mut self, configurator: &Configurator, now: Timestamp) {
        let key = configurator.key();
        let Some(status) = &configurator.status else {
            let created = configurator.metadata.creation_timestamp.as_ref();
            let since = created.map(|time| Timestamp::from_millis(time.0.as_millisecond()));
            if is_overdue(since, now) {
                let message = "No host has reported a status. Check that a host runs and selects this Configurator.".to_owned();
                self.add(
                    &key,
                    None,
                    Finding {
                        cause: Cause::NotRunning,
                        message,
                        since,
                    },
                );
            }
            return;
        };
        for finding in status
            .conditions
            .iter()
            .filter_map(|condition| finding_of_condition(condition, &status.conditions))
        {
            self.add(&key, None, finding);
        }
        let failed = status.failures.iter().chain(&status.retrying);
        let failed = failed.map(|item| {
            (
                &item.namespace,
                &item.name,
                (&item.cause, &item.kind),
                &item.message,
                &item.time,
            )
        });
        let delayed = status.delayed.iter().map(|item| {
            (
                &item.namespace,
                &item.name,
                (&item.cause, &item.kind),
                &item.message,
                &item.time,
            )
        });
        for (namespace, name, (cause, kind), message, time) in failed.chain(delayed) {
            let object = ObjectRef {
                namespace: namespace.clone(),
                name: name.clone(),
            };
            let finding = Finding {
                cause: cause
                    .as_ref()
                    .map_or_else(|| Cause::of_fault(kind), Cause::of),
                message: message.clone(),
                since: time.parse().ok(),
            };
            self.add(&key, Some(object), finding);
        }
    }

    pub(crate) fn add_set(&mut self, set: &ObjectSet, now: Timestamp) {
        let Some(status) = &set.status else { return };
        if let Some(hold) = hold_of(set) {
            let finding = Finding {
                cause: Cause::Undone,
                message: hold.message.clone(),
                since: hold.last_transition_time.parse().ok(),
            };
            self.add(&configurator_of(set), Some(owner_of(set)), finding);
        }
        let cause = match status.state.as_str() {
            "Failed" => Cause::MemberFailed,
            "Unconfirmed" | "Kept" | "Drifted" => Cause::SetHeld,
            "Progressing" | "Deleting" => Cause::MemberNotReady,
            _ => return,
        };
        let ready = status
            .conditions
            .iter()
            .find(|condition| condition.type_ == "Ready");
        let since = ready.and_then(|condition| condition.last_transition_time.parse().ok());
        let cause = match status.cause.as_ref().map(Cause::of) {
            // The state says more than these causes.
            None | Some(Cause::MemberFailed | Cause::Request) => cause,
            Some(reported) => reported,
        };
        let subject = Subject {
            configurator: configurator_of(set),
            object: Some(owner_of(set)),
        };
        // A rejected member also fails the run of its owner, which says more.
        let is_explained = self.has_failure(&subject);
        if cause != Cause::MemberNotReady || is_overdue(since, now) && !is_explained {
            let message = match status.state.as_str() {
                "Progressing" | "Failed" => status.waiting_for.clone(),
                state => format!("{state}: {}", status.waiting_for),
            };
            self.add(
                &subject.configurator,
                subject.object,
                Finding {
                    cause,
                    message,
                    since,
                },
            );
        }
    }

    /// Adds what the objects themselves show: their machines, and the failures that the status of the Configurator lacks.
    pub(crate) fn add_objects(
        &mut self,
        configurator: &ObjectRef,
        objects: &[Arc<Object<Summary>>],
    ) {
        for object in objects {
            for finding in object
                .readable_state()
                .into_iter()
                .flat_map(|summary| &summary.findings)
            {
                self.add(configurator, Some(object.key.clone()), finding.clone());
            }
            let subject = Subject {
                configurator: configurator.clone(),
                object: Some(object.key.clone()),
            };
            if let Some(own) = (object.condition.as_ref()).filter(|own| own.state.is_failure())
                && !self.has_failure(&subject)
            {
                let finding = Finding {
                    cause: Cause::Request,
                    message: own.message.clone(),
                    since: own.since,
                };
                self.add(configurator, subject.object, finding);
            }
        }
    }
}

fn is_overdue(since: Option<Timestamp>, now: Timestamp) -> bool {
    since.is_none_or(|since| now.since(since) >= GRACE)
}

fn finding_of_condition(condition: &Condition, all: &[Condition]) -> Option<Finding> {
    let has = |name: &str| all.iter().any(|other| other.type_ == name);
    let fallback = match (
        condition.type_.as_str(),
        condition.status.as_str(),
        condition.reason.as_str(),
    ) {
        // The user chose this state, or another part of the status has the details.
        (
            _,
            _,
            "Suspended" | "PermissionsDenied" | "RunningPrevious" | "ObjectsFailed"
            | "ObjectsRetrying" | "ObjectsDelayed",
        ) => return None,
        ("Degraded", _, "SinkUnavailable") if has("StoresAvailable") || has("ServersAvailable") => {
            return None;
        }
        ("ParametersCurrent", _, "ParametersKept") => return None,
        ("Ready" | "Degraded", _, "WatchFailed") if has("Watching") => return None,
        ("Effective", "False", "FieldsOverridden") => Cause::Overridden,
        ("Reconciling" | "Stalled" | "ModuleLoaded" | "Bootstrapped" | "Effective", _, _)
        | ("Degraded", "False", _) => return None,
        ("Ready" | "Watching", "False", _) => Cause::NotRunning,
        ("Degraded", "True", _) | (_, "False", _) => Cause::Degraded,
        _ => return None,
    };
    Some(Finding {
        cause: Cause::of_condition(&condition.reason).unwrap_or(fallback),
        message: condition.message.clone(),
        since: Some(Timestamp::from_millis(
            condition.last_transition_time.0.as_millisecond(),
        )),
    })
}

/// Returns the steps that have failed or wait for approval, in the current and in the unfinished phase.
pub(crate) fn findings_of_machine(state: &State) -> Vec<Finding> {
    let mut findings = Vec::new();
    let unfinished = state
        .unfinished
        .as_ref()
        .filter(|phase| **phase != state.phase);
    for (path, node) in [&state.phase]
        .into_iter()
        .chain(unfinished)
        .flat_map(|phase| leaves(state, phase))
    {
        let since = node.end_time.or(node.start_time);
        if awaits_approval(node) {
            findings.push(Finding {
                cause: Cause::Approval,
                message: format!("{path} waits for approval"),
                since,
            });
        } else if let Some(error) = node.error() {
            let cause = match node.leaf.is_unknown {
                true => Cause::UnknownOutcome,
                false => Cause::of(&configurator_host::internal::cause_of_step(&error)),
            };
            findings.push(Finding {
                cause,
                message: format!("{path}: {error}"),
                since,
            });
        }
    }
    if let Some(phase) = state.unfinished.as_ref().filter(|_| findings.is_empty()) {
        let root = state.nodes.get(phase);
        let reason = root
            .and_then(|root| root.error())
            .or_else(|| {
                state
                    .history
                    .last()
                    .filter(|last| last.phase == *phase)?
                    .error
                    .clone()
            })
            .unwrap_or_else(|| "it can be resumed".to_owned());
        let message = format!("{phase} was interrupted: {reason}");
        findings.push(Finding {
            cause: Cause::Interrupted,
            message,
            since: root.and_then(|root| root.end_time),
        });
    }
    findings
}
