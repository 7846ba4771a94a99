//! Finds out why the workloads of a set are not ready, and adds that to their reasons.
//!
//! The host reads as the Configurator's account, and only for a member that has failed or has waited for [`PATIENCE`]. Without the
//! permission, a reason stays as it is.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::{self, text};
use configurator_core::graph::Graph;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Health, Presence};
use configurator_core::graph::plan::{EntryState, Plan};
use configurator_core::graph::pod_cause::{self, Finding};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::{SharedClock, sleep_until};
use futures::{Stream, StreamExt as _, stream};
use k8s_openapi::api::core::v1::Event;
use kube::Client;
use kube::api::{ApiResource, ListParams};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::Notify;

use super::live::LiveSet;
use super::registry::Sets;
use super::workload_pods::{get_workload, shows_pods, visit_pods};

/// The time for which a member waits before the first look. The pauses then grow to [`MAX_PAUSE`].
const PATIENCE: Duration = Duration::from_secs(10);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// The budget of a Configurator: the time between two looks, each of which usually takes three requests.
const SPACING: Duration = Duration::from_millis(250);
/// The number of looks that failed members may take ahead of that budget.
const BURST: u32 = 20;
const TIMEOUT: Duration = Duration::from_secs(5);
/// The number of unready Pods after which a look stops reading.
const MAX_SUSPECTS: usize = 50;
const MAX_EVENTS: u32 = 200;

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
            let (Some(Presence::Present(present)), true) = (found, shows_pods(&entry.key)) else {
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
                workload.cause = look(client, &entry.key, now).await.or(workload.cause);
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
        let cause = look(client, &key, clock.now()).await;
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
async fn look(client: &Client, key: &MemberKey, now: Timestamp) -> Option<String> {
    tokio::time::timeout(TIMEOUT, Box::pin(read_cause(client, key, now)))
        .await
        .ok()?
}

async fn read_cause(client: &Client, key: &MemberKey, now: Timestamp) -> Option<String> {
    let workload = get_workload(client, key).await.ok()??;
    if let Some(cause) = pod_cause::of_workload(&workload) {
        return Some(cause);
    }
    let (mut suspects, mut last_creation) = (Vec::new(), String::new());
    let mut add = |pod: Value| {
        last_creation = text(&pod, "/metadata/creationTimestamp")
            .max(&last_creation)
            .to_owned();
        suspects.extend(pod_cause::is_suspect(&workload, &pod).then_some(pod));
        suspects.len() < MAX_SUSPECTS
    };
    let kind = text(&workload, "/kind");
    match kind {
        "Pod" => _ = add(workload.clone()),
        _ => visit_pods(client, &workload, "", add).await.ok()?,
    }
    match pod_cause::of_pods(&workload, &suspects, now) {
        Some(Finding::Cause(cause)) => Some(cause),
        Some(Finding::Unprepared(pod)) => match events_of(client, pod).await {
            Ok(events) => pod_cause::of_pod_events(&workload, pod, &events),
            Err(kube::Error::Api(status)) if status.code == 403 => Some(format!(
                "ContainerCreating: the Pod {} has started no container; to see why, the host needs to list events: apply the output of `configurator rbac` again",
                text(pod, "/metadata/name")
            )),
            Err(_) => None,
        },
        None if matches!(kind, "StatefulSet" | "DaemonSet" | "Job") => {
            pod_cause::of_workload_events(&events_of(client, &workload).await.ok()?, &last_creation)
        }
        None => None,
    }
}

async fn events_of(client: &Client, object: &Value) -> kube::Result<Vec<Value>> {
    let [namespace, uid] = ["/metadata/namespace", "/metadata/uid"].map(|path| text(object, path));
    let api = objects::api_for(client.clone(), &ApiResource::erase::<Event>(&()), namespace);
    let params = ListParams::default()
        .fields(&format!("involvedObject.uid={uid}"))
        .limit(MAX_EVENTS);
    Ok(Vec::from_iter(
        api.list(&params).await?.into_iter().map(|event| event.data),
    ))
}
