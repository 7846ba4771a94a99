//! Holds a prune back while a Pod of an older template terminates, or a CronJob's Job of an older template runs.
//!
//! The status of a Deployment or a DaemonSet stops counting a Pod when its deletion starts, although the Pod may work until its deadline.
//! The host therefore lists their Pods before it prunes. What it finds expires soon, so that the next plan makes it look again.

use configurator_cluster::faults::fault_of;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::plan::Action;
use configurator_core::graph::pods;
use configurator_core::graph::standing::Drain;
use configurator_tasks::clock::SharedClock;
use kube::Client;
use serde_json::json;

use super::context::SetContext;
use super::events::SetEvents;
use super::live::LiveSet;
use super::planning::Goal;
use super::workload_pods::{get_workload, visit_pods};

const UNFINISHED: &str = "status.phase!=Succeeded,status.phase!=Failed";

/// The check that precedes the prunes of an attempt.
pub(super) struct Drains<'a> {
    client: &'a Client,
    clock: &'a SharedClock,
    events: SetEvents<'a>,
}

/// Returns whether the actions prune a member that has waited for all entries.
pub(super) fn has_prune(set: &LiveSet, goal: Goal<'_>, actions: &[Action]) -> bool {
    let (Goal::Desired(_, _, checked, _), Some(desired)) = (goal, &set.desired) else {
        return false;
    };
    !checked.graph.prunes_early()
        && actions.iter().any(|action| {
            matches!(action, Action::Mark(key, _) | Action::Delete(key, _) if desired.entry_of(key).is_none())
        })
}

fn is_cron_job(key: &MemberKey) -> bool {
    key.group_kind() == ("batch", "CronJob")
}

impl<'a> Drains<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            client: context.client,
            clock: context.clock,
            events: SetEvents::new(context),
        }
    }

    /// Notes the first workload with a Pod that drains, and returns whether there is one.
    ///
    /// # Errors
    /// Fails if the server does not say, so that the host prunes nothing and retries. A missing permission is only an Event, because the
    /// roles of earlier releases lack it.
    pub(super) async fn find(&self, set: &mut LiveSet) -> Result<bool, Fault> {
        // A workload without an entry counts too. Its deletion does not wait for the Pods of a ReplicaSet that is already gone.
        let has_entry = |key| (set.desired.as_ref()).is_some_and(|set| set.entry_of(key).is_some());
        let keys = (set.members.inventory().map(|(key, _)| key))
            .filter(|key| pods::hides_draining_pods(key) || is_cron_job(key) && has_entry(key));
        for key in Vec::from_iter(keys.cloned()) {
            match self.look(&key).await {
                Ok(None) => {}
                Ok(drain) => {
                    set.members.change_standing(&key, |standing| standing.drain = drain);
                    return Ok(true);
                }
                Err(kube::Error::Api(status)) if status.code == 403 => self.events.warn(
                    "DrainUnchecked",
                    format!(
                        "the host prunes without waiting for the terminating Pods of {key}, because it may not list pods; apply the output of `configurator rbac` again"
                    ),
                ),
                Err(error) => return Err(fault_of(&format!("the Pods of {key}"), false, &error)),
            }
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
}
