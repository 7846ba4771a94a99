//! Holds a prune or a deletion back while something may still need the members that leave.
//!
//! The status of a Deployment or a DaemonSet stops counting a Pod when its deletion starts, although the Pod may work until its deadline.
//! The host therefore lists their Pods first. A custom object goes before its Pods, so the host looks for the Pods that use the members.
//! What it finds expires soon, so that the next plan makes it look again.

use std::collections::BTreeSet;
use std::time::Duration;

use configurator_cluster::faults::fault_of;
use configurator_core::fault::Fault;
use configurator_core::graph::data::Holding;
use configurator_core::graph::health::Evidence;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Presence;
use configurator_core::graph::plan::Action;
use configurator_core::graph::pods;
use configurator_core::graph::standing::{Drain, Holder};
use configurator_core::request::Readiness;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use kube::Client;
use kube::api::ListParams;
use serde_json::json;

use super::context::SetContext;
use super::expectations::readiness_of;
use super::live::LiveSet;
use super::planning::Goal;
use super::workload_pods::{get_workload, visit_all, visit_pods};

const UNFINISHED: &str = "status.phase!=Succeeded,status.phase!=Failed";
/// The time between two looks at something that only a person changes.
const RECHECK: Duration = Duration::from_secs(20);
/// The time that the garbage collector gets to reach the Pods of a custom object.
const COLLECTION: Duration = Duration::from_secs(5);

/// Whether the Pods of a deleted custom object may still run.
#[derive(Debug, Clone, Copy, Default)]
pub(super) enum CustomPods {
    #[default]
    None,
    /// The host has yet to look for them.
    Unseen,
    /// Those that do not terminate by this time belong to something else.
    Until(Timestamp),
}

/// The check that precedes the prunes or the deletions of an attempt.
pub(super) struct Drains<'a> {
    client: &'a Client,
    clock: &'a SharedClock,
}

/// Returns whether the actions remove a member that must wait for the drains.
pub(super) fn has_removal(set: &LiveSet, goal: Goal<'_>, actions: &[Action]) -> bool {
    let mut removed = actions.iter().filter_map(|action| match action {
        Action::Mark(key, _) | Action::Delete(key, _) => Some(key),
        _ => None,
    });
    match goal {
        Goal::Desired(_, _, checked, _) => {
            !checked.graph.prunes_early() && removed.any(|key| !set.has_entry(key))
        }
        Goal::Empty(..) => {
            removed.next().is_some()
                && set
                    .members
                    .inventory()
                    .any(|(key, _)| pods::is_pod_input(key))
        }
    }
}

fn is_cron_job(key: &MemberKey) -> bool {
    key.group_kind() == ("batch", "CronJob")
}

fn is_forbidden(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == 403)
}

impl LiveSet {
    fn has_entry(&self, key: &MemberKey) -> bool {
        (self.desired.as_ref()).is_some_and(|set| set.entry_of(key).is_some())
    }

    /// Returns whether nothing may wait for a member, because its namespace or that of its owner is being deleted.
    fn is_hurried(&self, key: &MemberKey) -> bool {
        [key.namespace(), &self.stored.owner.namespace]
            .into_iter()
            .any(|namespace| self.surroundings.is_terminating(namespace))
    }

    /// Notes a custom member whose status says less than that of a member of its kind which one of these actions prunes.
    pub(super) fn note_silence(&mut self, actions: &[Action], now: Timestamp) -> bool {
        let evidence = |key| self.seen.get(key).map(|seen| seen.evidence);
        let silent = actions.iter().find_map(|action| {
            let (Action::Mark(old, _) | Action::Delete(old, _)) = action else {
                return None;
            };
            if Holding::of(old) != Holding::Custom || self.has_entry(old) {
                return None;
            }
            let before = evidence(old)?;
            let (_, new, _) = self.desired.as_ref()?.members().find(|(entry, key, _)| {
                let enough = || match readiness_of(entry) {
                    Readiness::Exists => Evidence::None,
                    Readiness::Healthy => before,
                    Readiness::Observed | Readiness::Expression(_) => before.min(Evidence::Status),
                };
                key.group_kind() == old.group_kind()
                    && evidence(key).is_some_and(|found| found < enough())
            })?;
            Some((new.clone(), old.clone()))
        });
        let Some((new, old)) = silent else {
            return false;
        };
        self.set_drain(
            &new,
            Drain {
                holder: Holder::Predecessor(Box::new(old)),
                look_at: now.after(RECHECK),
            },
        )
    }

    fn set_drain(&mut self, key: &MemberKey, drain: Drain) -> bool {
        (self.members).change_standing(key, |standing| standing.drain = Some(drain));
        true
    }
}

impl<'a> Drains<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            client: context.client,
            clock: context.clock,
        }
    }

    /// Notes the first workload with a Pod that drains, or whose Pods the host may not list. Returns whether there is one.
    ///
    /// # Errors
    /// Fails if the server does not say, so that the host deletes nothing and retries.
    pub(super) async fn find(&self, set: &mut LiveSet, goal: Goal<'_>) -> Result<bool, Fault> {
        // A workload without an entry counts too. Its deletion does not wait for the Pods of a ReplicaSet that is already gone.
        let keys = set.members.iter().filter(|(key, known)| {
            let counts = match (goal, &known.member, &known.observation.found) {
                (_, None, _) => false,
                (Goal::Desired(..), ..) => {
                    pods::hides_draining_pods(key) || is_cron_job(key) && set.has_entry(key)
                }
                (Goal::Empty(..), _, Presence::Present(it)) if it.is_terminating => false,
                (Goal::Empty(..), ..) => pods::hides_draining_pods(key),
            };
            counts && !set.is_hurried(key)
        });
        for key in Vec::from_iter(keys.map(|(key, _)| key.clone())) {
            let drain = match self.look(&key).await {
                Ok(None) => continue,
                Ok(Some(drain)) => drain,
                Err(error) if is_forbidden(&error) => Drain {
                    holder: Holder::Unseen,
                    look_at: self.clock.now().after(RECHECK),
                },
                Err(error) => return Err(fault_of(&format!("the Pods of {key}"), false, &error)),
            };
            return Ok(set.set_drain(&key, drain));
        }
        Ok(false)
    }

    async fn look(&self, key: &MemberKey) -> kube::Result<Option<Drain>> {
        let Some(workload) = get_workload(self.client, key).await? else {
            return Ok(None);
        };
        if is_cron_job(key) {
            return Ok(pods::old_job(&workload, self.clock.now()));
        }
        let mut unfinished = Vec::new();
        visit_pods(self.client, &workload, UNFINISHED, |pod| {
            unfinished.push(json!({"metadata": pod.get("metadata")}));
            true
        })
        .await?;
        Ok(pods::draining(&unfinished, self.clock.now()))
    }

    /// Notes a Pod of a deleted custom object that uses a member which these actions delete. Returns whether there is one.
    ///
    /// Most custom objects have no Pods, so the host does not wait for the permission to list them.
    pub(super) async fn find_user(
        &self,
        set: &mut LiveSet,
        actions: &[Action],
    ) -> Result<bool, Fault> {
        let inputs = Vec::from_iter(actions.iter().filter_map(|action| match action {
            Action::Delete(key, _) if pods::is_pod_input(key) && !set.is_hurried(key) => Some(key),
            _ => None,
        }));
        let now = self.clock.now();
        let end = match set.custom_pods {
            CustomPods::Unseen if !inputs.is_empty() => now.after(COLLECTION),
            CustomPods::Until(end) => end,
            CustomPods::None | CustomPods::Unseen => return Ok(false),
        };
        set.custom_pods = CustomPods::Until(end);
        let mut found = None;
        for namespace in BTreeSet::from_iter(inputs.iter().map(|key| key.namespace())) {
            let params = ListParams::default().fields(UNFINISHED);
            let visiting = visit_all(self.client, namespace, params, |pod| {
                found = found
                    .take()
                    .or_else(|| pods::user_of(&pod, &inputs, (now, end)));
                found.is_none()
            });
            if let Err(error) = visiting.await
                && !is_forbidden(&error)
            {
                return Err(fault_of("the Pods of a custom member", false, &error));
            }
        }
        Ok(found.is_some_and(|(key, drain)| set.set_drain(key, drain)))
    }
}
