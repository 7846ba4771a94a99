//! Transient entries, which describe a step toward a set instead of its state. A migration Job is an example.
//!
//! Their names start with `transient#`. They are not part of a revision, and no limit on pruning applies to their members.
//!
//! A *gate* is one without `ready-when`. With `recreate`, it replaces an existing object when its turn has come, instead of updating it.
//!
//! A transient entry changes neither the digest of another entry nor a revision of the set.

use configurator_core::desired::{DesiredEntry, DesiredSet};
use configurator_core::graph::Graph;
use configurator_core::graph::deletion::{DeletionInput, DeletionState, TerminationPolicy, delete};
use configurator_core::graph::entry::{OnExisting, OnImmutable};
use configurator_core::graph::labels::hook_of;
use configurator_core::graph::members::Members;
use configurator_core::graph::observation::{MemberOwner, Presence, Rejection, RejectionKind};
use configurator_core::graph::plan::{Action, EntryState, Plan, PlanInput, SetState, plan};

use super::jobs::can_complete;
use super::live::LiveSet;

pub(super) fn is_transient(name: &str) -> bool {
    name.starts_with("transient#")
}

/// Returns whether an entry holds back its dependents until the handler returns another set.
pub(super) fn is_gate(entry: &DesiredEntry) -> bool {
    is_transient(&entry.name) && entry.ready_when.is_none()
}

/// Returns whether an entry is a step that has ended, so that the host neither creates nor writes its member.
pub(super) fn is_over(entry: &DesiredEntry) -> bool {
    is_transient(&entry.name) && entry.on_existing == OnExisting::CreateOnly
}

/// Describes the hook of a chart that starts when the other members are ready.
pub(super) fn held_back_hook(set: &LiveSet) -> Option<String> {
    let checked = &set.desired.as_ref()?.checked;
    let mut entries = checked.set.entries.iter().zip(checked.graph.entries());
    let (entry, node) = entries.find(|(entry, _)| is_gate(entry))?;
    let event = (hook_of(&entry.name))
        .filter(|(event, _)| event.starts_with("post-"))?
        .0;
    let is_absent = set.members.get(&node.key)?.observation.found == Presence::Absent;
    is_absent.then(|| format!("{event} hook {}", node.key))
}

pub(super) fn has_transient_dependency(entry: &DesiredEntry) -> bool {
    entry.depends_on.iter().any(|name| is_transient(name))
}

/// Returns an entry as it is once the transient entries have left its set.
pub(super) fn lasting_entry(entry: &DesiredEntry) -> DesiredEntry {
    let mut entry = entry.clone();
    entry.depends_on.retain(|name| !is_transient(name));
    entry
}

/// Returns a set without its transient entries, or `None` if it has none.
pub(super) fn lasting_set(set: &DesiredSet) -> Option<DesiredSet> {
    set.entries.iter().find(|entry| is_transient(&entry.name))?;
    let mut set = set.clone();
    set.entries.retain(|entry| !is_transient(&entry.name));
    set.allow_empty |= set.entries.is_empty();
    for entry in &mut set.entries {
        entry.depends_on.retain(|name| !is_transient(name));
    }
    if let Some(orders) = &mut set.orders {
        for order in [
            &mut orders.provision,
            &mut orders.update,
            &mut orders.terminate,
        ] {
            order.retain_mut(|group| {
                let was_empty = group.is_empty();
                group.retain(|name| !is_transient(name));
                was_empty || !group.is_empty()
            });
        }
    }
    Some(set)
}

impl LiveSet {
    /// Plans the next actions. The members of past steps go before anything else changes.
    pub(super) fn plan(&mut self, input: &PlanInput<'_>) -> Plan {
        self.prevent_repetitions(input.graph);
        let mut plan = plan(input, &mut self.members);
        self.replace_gates(&mut plan.actions);
        let deletion = delete(&DeletionInput {
            members: &self.past_steps(),
            policy: match input.policy {
                // This policy is about the deletion of the owner.
                TerminationPolicy::DoNotTerminate => TerminationPolicy::Delete,
                policy => policy,
            },
            is_prepared: true,
            parallel: input.parallel,
            now: input.now,
        });
        let Some((first, _)) = deletion.members.first() else {
            return plan;
        };
        for state in &mut plan.entries {
            if !matches!(state, EntryState::Ready | EntryState::Blocked { .. }) {
                *state = EntryState::Waiting(format!("waits for the deletion of {first}"));
            }
        }
        Plan {
            actions: deletion.actions,
            entries: plan.entries,
            removals: deletion.members,
            state: match deletion.state {
                DeletionState::Failed => SetState::Failed,
                _ => SetState::Progressing,
            },
            wake_at: deletion.wake_at,
        }
    }

    /// Turns the update of a gate with `recreate` into a deletion, except for a claim or a volume. A later plan creates the object.
    fn replace_gates(&self, actions: &mut [Action]) {
        let Some(set) = &self.desired else {
            return;
        };
        for action in actions {
            if let Action::Apply {
                entry,
                uid: Some(uid),
            } = action
                && let Some(gate) = set
                    .checked
                    .set
                    .entries
                    .get(*entry)
                    .filter(|entry| is_gate(entry))
                && let Some(node) = set.checked.graph.entries().get(*entry)
                && gate.on_immutable == OnImmutable::Recreate
                && !(node.key.is_volume() && node.key.group_kind().0.is_empty())
            {
                *action = Action::Delete(node.key.clone(), uid.clone());
            }
        }
    }

    /// Forgets the terminating objects of gates that no watch of the set follows, such as a hook of an earlier release. Returns whether
    /// there are any, in which case the host must look again soon.
    pub(super) fn forget_unwatched_gates(&mut self) -> bool {
        let mut has_any = false;
        let desired = self.desired.iter();
        let entries = desired.flat_map(|set| {
            set.checked
                .set
                .entries
                .iter()
                .zip(set.checked.graph.entries())
        });
        for (_, node) in entries.filter(|(entry, _)| is_gate(entry)) {
            let found = &mut self.members.get_mut(&node.key).observation.found;
            if matches!(found, Presence::Present(present) if present.is_terminating && present.owner == MemberOwner::Unowned)
            {
                (*found, has_any) = (Presence::Unknown, true);
            }
        }
        has_any
    }

    /// Keeps plans from creating the members of transient entries with `create-only`.
    fn prevent_repetitions(&mut self, graph: &Graph) {
        let entries = self.desired.iter().flat_map(|set| &set.checked.set.entries);
        for (entry, node) in entries
            .zip(graph.entries())
            .filter(|(entry, _)| is_transient(&entry.name))
        {
            let known = self.members.get_mut(&node.key);
            let is_over = is_over(entry);
            known.is_done = is_over && entry.failed_when.is_none();
            if is_over && !known.is_done && known.observation.found == Presence::Absent {
                known.observation.rejection = Some(Rejection {
                    kind: RejectionKind::Permanent,
                    message: format!(
                        "{} has failed and was deleted; see the Events of the owner",
                        node.key
                    ),
                });
            }
        }
    }

    /// Returns the transient members whose entry has left or has another name, and the Jobs that a transient entry must run again.
    fn past_steps(&self) -> Members {
        let mut past = Members::default();
        for (key, known) in self.members.iter() {
            let Some(name) = known.member.as_ref().map(|member| &member.facts.entry) else {
                continue;
            };
            if !is_transient(name) && !can_complete(key) {
                continue;
            }
            let is_past = match self.desired.as_ref().and_then(|set| set.entry_of(key)) {
                Some((entry, _)) => {
                    entry.name != *name && (is_transient(name) || is_transient(&entry.name))
                }
                None => is_transient(name) && !self.is_partial,
            };
            if !is_past {
                continue;
            }
            let copy = past.get_mut(key);
            copy.clone_from(known);
            // A volume stays, as in a prune, unless it is a snapshot whose step must run again.
            let has_entry = (self.desired.as_ref()).is_some_and(|set| set.entry_of(key).is_some());
            let stays = key.is_volume() && (!has_entry || key.group_kind().0.is_empty());
            if let Some(member) = copy.member.as_mut().filter(|_| stays) {
                member.removed_in.get_or_insert(self.stored.version);
            }
        }
        past
    }
}
