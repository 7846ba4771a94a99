//! Finds out why the workloads of a set are not ready, and adds that to their reasons.
//!
//! The host reads as the Configurator's account, and only for a member that has failed or has waited for [`PATIENCE`]. Without the
//! permission, a reason stays as it is.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::graph::Graph;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Health, Presence};
use configurator_core::graph::plan::{EntryState, Plan};
use configurator_core::graph::pod_cause;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use futures::{Stream, StreamExt as _, stream};
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::api::{ApiResource, ListParams};
use kube::core::{GroupVersionKind, Selector};
use kube::{Api, Client};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::Notify;

use super::live::LiveSet;
use super::registry::Sets;
use crate::clock::{SharedClock, sleep_until};
use crate::objects::{self, text};

/// The time for which a member waits before the first look. The pauses then grow to [`MAX_PAUSE`].
const PATIENCE: Duration = Duration::from_secs(10);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// The budget of a Configurator: the time between two looks, each of which takes up to three requests.
const SPACING: Duration = Duration::from_millis(250);
/// The number of looks that failed members may take ahead of that budget.
const BURST: u32 = 20;
const TIMEOUT: Duration = Duration::from_secs(5);
/// The number of Pods that a look reads.
const MAX_PODS: u32 = 50;

/// The unready workloads of one Configurator.
#[derive(Default)]
pub(crate) struct PodCauses {
    state: Mutex<State>,
    added: Notify,
}

#[derive(Default)]
struct State {
    /// By the uid of the owner.
    owners: BTreeMap<String, (ObjectRef, BTreeMap<MemberKey, Workload>)>,
    /// The time until which the budget is used up.
    spent_until: Timestamp,
}

#[derive(Clone)]
struct Workload {
    since: Timestamp,
    /// The time of the next look. `None` for a failed member, which gets one look before its run ends.
    due: Option<Timestamp>,
    cause: Option<String>,
}

impl State {
    /// Takes one look from the budget, unless that is more than `ahead` in the future.
    fn spend(&mut self, now: Timestamp, ahead: Duration) -> bool {
        let is_free = self.spent_until <= now.after(ahead);
        if is_free {
            self.spent_until = self.spent_until.max(now).after(SPACING);
        }
        is_free
    }

    fn workload(&mut self, uid: &str, key: &MemberKey) -> Option<&mut Workload> {
        self.owners.get_mut(uid)?.1.get_mut(key)
    }

    fn next(&self) -> Option<(Timestamp, String, MemberKey)> {
        let all = self.owners.iter().flat_map(|(uid, (_, members))| {
            members
                .iter()
                .filter_map(move |(key, member)| Some((member.due?, uid, key)))
        });
        all.min()
            .map(|(due, uid, key)| (due.max(self.spent_until), uid.clone(), key.clone()))
    }
}

fn resource_of(key: &MemberKey) -> Option<ApiResource> {
    let (group, kind) = key.group_kind();
    let is_workload = matches!(
        (group, kind),
        (
            "apps",
            "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet"
        ) | ("batch", "Job")
            | ("", "Pod")
    );
    is_workload.then(|| ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind)))
}

impl PodCauses {
    pub(super) fn forget(&self, owner_uid: &str) {
        self.state.lock().owners.remove(owner_uid);
    }

    /// Adds the known causes to a plan that has no action left, and notes the workloads that need a look.
    pub(super) async fn explain(
        &self,
        client: &Client,
        set: &LiveSet,
        (plan, graph): (&mut Plan, &Graph),
        now: Timestamp,
    ) {
        let owner = &set.stored.owner;
        let mut before = self
            .state
            .lock()
            .owners
            .remove(&owner.uid)
            .unwrap_or_default()
            .1;
        let mut members = BTreeMap::new();
        for (entry, state) in graph.entries().iter().zip(&mut plan.entries) {
            let has_failed = matches!(state, EntryState::Failed(_));
            let (EntryState::Waiting(reason) | EntryState::Failed(reason)) = state else {
                continue;
            };
            let found = set
                .members
                .get(&entry.key)
                .map(|known| &known.observation.found);
            let (Some(Presence::Present(present)), Some(_)) = (found, resource_of(&entry.key))
            else {
                continue;
            };
            if present.health == Health::Ready || present.differs {
                continue;
            }
            let since = present.unready_since;
            let known = before
                .remove(&entry.key)
                .filter(|known| known.since == since);
            let mut workload = known.unwrap_or(Workload {
                since,
                due: None,
                cause: None,
            });
            workload.due = (!has_failed).then(|| workload.due.unwrap_or(since.after(PATIENCE)));
            if has_failed && self.state.lock().spend(now, SPACING * BURST) {
                workload.cause = look(client, &entry.key).await.or(workload.cause);
            }
            if let Some(cause) = &workload.cause {
                *reason = format!("{reason}; {cause}");
            }
            members.insert(entry.key.clone(), workload);
        }
        if members.values().any(|member| member.due.is_some()) {
            let key = ObjectRef {
                namespace: owner.namespace.clone(),
                name: owner.name.clone(),
            };
            self.state
                .lock()
                .owners
                .insert(owner.uid.clone(), (key, members));
            self.added.notify_one();
        }
    }

    /// Takes the next look when it is due. Returns the owner if the cause has changed.
    async fn look_next(
        &self,
        sets: &Sets,
        client: &Client,
        clock: &SharedClock,
    ) -> Option<ObjectRef> {
        let next = self.state.lock().next();
        tokio::select! {
            biased;
            () = self.added.notified() => return None,
            () = sleep_until(clock.clone(), next.as_ref().map(|(due, ..)| *due)) => {}
        }
        let (_, uid, key) = next?;
        if !sets.knows(&uid) {
            self.forget(&uid);
        }
        let since = self.state.lock().workload(&uid, &key)?.since;
        self.state.lock().spend(clock.now(), SPACING * BURST);
        let cause = look(client, &key).await;
        let (mut state, now) = (self.state.lock(), clock.now());
        let workload = state
            .workload(&uid, &key)
            .filter(|workload| workload.since == since)?;
        workload.due = Some(now.after((now.since(since) / 4).clamp(PATIENCE, MAX_PAUSE)));
        let has_changed = std::mem::replace(&mut workload.cause, cause) != workload.cause;
        state
            .owners
            .get(&uid)
            .filter(|_| has_changed)
            .map(|(owner, _)| owner.clone())
    }
}

/// Yields the owners that have a workload with a new cause.
pub(crate) fn changes(
    sets: Arc<Sets>,
    client: Client,
    clock: SharedClock,
) -> impl Stream<Item = ObjectRef> {
    let looks = stream::unfold((sets, client, clock), async |(sets, client, clock)| {
        let owner = Box::pin(sets.pod_causes.look_next(&sets, &client, &clock)).await;
        Some((stream::iter(owner), (sets, client, clock)))
    });
    looks.flatten()
}

/// Returns `None` if there is no cause, or if a request fails.
async fn look(client: &Client, key: &MemberKey) -> Option<String> {
    tokio::time::timeout(TIMEOUT, Box::pin(read_cause(client, key)))
        .await
        .ok()?
}

async fn read_cause(client: &Client, key: &MemberKey) -> Option<String> {
    let (resource, namespace) = (resource_of(key)?, key.namespace());
    let workload: Value = objects::get_json(
        &objects::api_for(client.clone(), &resource, namespace),
        key.name(),
    )
    .await
    .ok()??;
    if resource.kind == "Pod" {
        return pod_cause::of_pods(&[workload]);
    }
    if let Some(cause) = pod_cause::of_workload(&workload) {
        return Some(cause);
    }
    let selector: LabelSelector =
        serde_json::from_value(workload.pointer("/spec/selector")?.clone()).ok()?;
    let selector = Selector::try_from(selector)
        .ok()
        .filter(|selector| !selector.selects_all())?;
    let pods = objects::api_for(client.clone(), &ApiResource::erase::<Pod>(&()), namespace);
    let pods = pods
        .list(&ListParams::default().labels_from(&selector).limit(MAX_PODS))
        .await
        .ok()?
        .items;
    let pods = Vec::from_iter(pods.iter().filter_map(|pod| serde_json::to_value(pod).ok()));
    if let Some(cause) = pod_cause::of_pods(&pods) {
        return Some(cause);
    }
    // These kinds report a refused Pod only in an Event. A Pod that is newer shows that the refusal has ended.
    matches!(&*resource.kind, "StatefulSet" | "DaemonSet" | "Job").then_some(())?;
    let fields = format!(
        "involvedObject.uid={},reason=FailedCreate",
        text(&workload, "/metadata/uid")
    );
    let events = Api::<Event>::namespaced(client.clone(), namespace)
        .list(&ListParams::default().fields(&fields).limit(MAX_PODS))
        .await
        .ok()?;
    let latest = events
        .into_iter()
        .max_by_key(|event| event.last_timestamp.clone())?;
    let refused_at = serde_json::to_value(&latest.last_timestamp).ok()?;
    let is_over = pods
        .iter()
        .any(|pod| Some(text(pod, "/metadata/creationTimestamp")) > refused_at.as_str());
    (!is_over).then(|| format!("FailedCreate: {}", latest.message.unwrap_or_default()))
}
