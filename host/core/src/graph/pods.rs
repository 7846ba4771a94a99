//! Tells which Pods belong to a workload, and which of them have an older template.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;

use super::data::Holding;
use super::member::MemberKey;
use super::standing::{Drain, Holder};
use crate::field::{self, text};
use crate::time::Timestamp;

/// The group and the kind of everything that is a Pod, or has the template of one.
pub const WORKLOADS: [(&str, &str); 8] = [
    ("apps", "DaemonSet"),
    ("apps", "Deployment"),
    ("apps", "ReplicaSet"),
    ("apps", "StatefulSet"),
    ("batch", "CronJob"),
    ("batch", "Job"),
    ("", "Pod"),
    ("", "ReplicationController"),
];
/// The length at which a Deployment cuts its name to make room for the hash in the name of a ReplicaSet.
const MAX_PREFIX: usize = 242;
/// The bounds of the pause between two looks at a Pod that drains. No watch of the host shows its end.
const DRAIN_PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(30));

pub(super) fn items<'a>(value: &'a Value, pointer: &str) -> &'a [Value] {
    field::at(value, pointer)
        .and_then(Value::as_array)
        .map_or(&[], Vec::as_slice)
}

/// Returns whether a workload controls a Pod. Equal labels do not show that.
///
/// A Deployment controls its Pods through ReplicaSets, which the host may not read. It names each after itself and the Pods' hash.
#[must_use]
pub fn is_pod_of(workload: &Value, pod: &Value) -> bool {
    let mut owners = items(pod, "/metadata/ownerReferences").iter();
    let Some(controller) = owners.find(|owner| owner.get("controller") == Some(&true.into()))
    else {
        return false;
    };
    if text(workload, "/kind") != "Deployment" {
        return text(controller, "/uid") == text(workload, "/metadata/uid");
    }
    let name = text(workload, "/metadata/name");
    let prefix = text(controller, "/name")
        .rsplit_once('-')
        .map(|(prefix, _)| prefix);
    text(controller, "/kind") == "ReplicaSet"
        && prefix.is_some_and(|prefix| {
            prefix == name || prefix.len() >= MAX_PREFIX && name.starts_with(prefix)
        })
}

/// Returns a text that is equal for those Pods of a workload that have the same template.
pub(super) fn template_of(pod: &Value) -> [&str; 2] {
    ["pod-template-hash", "controller-revision-hash"].map(|name| label(pod, name))
}

pub(super) fn label<'a>(pod: &'a Value, name: &str) -> &'a str {
    field::at(pod, "/metadata/labels")
        .and_then(|labels| labels.get(name)?.as_str())
        .unwrap_or_default()
}

/// Returns the time at which the kubelet kills a terminating Pod.
pub(super) fn deadline_of(pod: &Value) -> Option<Timestamp> {
    text(pod, "/metadata/deletionTimestamp").parse().ok()
}

/// Returns whether a member runs Pods, or is one. Its deletion ends only after theirs.
#[must_use]
pub fn is_workload(key: &MemberKey) -> bool {
    WORKLOADS.contains(&key.group_kind())
}

/// Returns whether a member is a workload, or a custom object, whose operator may run Pods for it.
pub(super) fn may_run_pods(key: &MemberKey) -> bool {
    is_workload(key) || Holding::of(key) == Holding::Custom
}

/// Returns whether a Pod can need a member that its workload's latest template no longer names. A claim even waits for its Pods.
#[must_use]
pub fn is_pod_input(key: &MemberKey) -> bool {
    matches!(
        key.group_kind(),
        (
            "",
            "ConfigMap" | "PersistentVolumeClaim" | "Secret" | "Service" | "ServiceAccount"
        )
    )
}

/// Returns whether the status of a member can show a complete rollout while old Pods still terminate. A StatefulSet counts them.
#[must_use]
pub fn hides_draining_pods(key: &MemberKey) -> bool {
    matches!(key.group_kind(), ("apps", "Deployment" | "DaemonSet"))
}

/// Returns a terminating Pod of an older template whose deletion deadline has not passed.
///
/// The workload's status must show a complete rollout, so that all Pods that stay have the newest template. `pods` are its unfinished Pods.
#[must_use]
pub fn draining(pods: &[Value], now: Timestamp) -> Option<Drain> {
    let staying = pods.iter().filter(|pod| deadline_of(pod).is_none());
    let newest = BTreeSet::from_iter(staying.map(template_of));
    let old = pods
        .iter()
        .filter(|pod| !newest.contains(&template_of(pod)));
    let (deadline, pod) = old
        .filter_map(|pod| Some((deadline_of(pod).filter(|deadline| *deadline > now)?, pod)))
        .max_by_key(|(deadline, _)| *deadline)?;
    let grace = field::at(pod, "/metadata/deletionGracePeriodSeconds").and_then(Value::as_u64);
    let drained = Duration::from_secs(grace.unwrap_or(0)).saturating_sub(deadline.since(now));
    Some(Drain {
        holder: Holder::Pod(text(pod, "/metadata/name").to_owned()),
        look_at: now.after(pause_after(drained)).min(deadline),
    })
}

/// Returns the wait for a Pod that uses one of these members. A Pod that does not terminate counts only before `grace_end`, because the
/// garbage collector may not have reached it yet.
#[must_use]
pub fn user_of<'k>(
    pod: &Value,
    inputs: &[&'k MemberKey],
    (now, grace_end): (Timestamp, Timestamp),
) -> Option<(&'k MemberKey, Drain)> {
    let end = Some(deadline_of(pod).unwrap_or(grace_end)).filter(|end| *end > now)?;
    let input = inputs.iter().find(|key| {
        let fields: &[&str] = match key.group_kind().1 {
            "ConfigMap" => &["configMap", "configMapRef", "configMapKeyRef"],
            "Secret" => &["secret", "secretRef", "secretKeyRef"],
            "ServiceAccount" => &["serviceAccountName"],
            _ => &[],
        };
        key.namespace() == text(pod, "/metadata/namespace")
            && pod
                .get("spec")
                .is_some_and(|spec| names(spec, fields, key.name()))
    })?;
    let drain = Drain {
        holder: Holder::User(text(pod, "/metadata/name").to_owned()),
        look_at: now.after(DRAIN_PAUSES.0 * 2).min(end),
    };
    Some((input, drain))
}

/// Returns whether one of these fields, at any depth, refers to an object with this name.
fn names(value: &Value, fields: &[&str], name: &str) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| names(item, fields, name)),
        Value::Object(all) => all.iter().any(|(field, value)| {
            let found = ["", "/name", "/secretName"].map(|path| value.pointer(path));
            fields.contains(&field.as_str()) && found.into_iter().flatten().any(|it| it == name)
                || names(value, fields, name)
        }),
        _ => false,
    }
}

/// Returns an active Job that a CronJob may have started before its latest change. A later Job holds nothing, so Jobs that overlap cannot
/// hold a prune for ever.
///
/// The name of a Job ends with the minute at which it was due, counted from 1970.
#[must_use]
pub fn old_job(cron_job: &Value, now: Timestamp) -> Option<Drain> {
    let writes = items(cron_job, "/metadata/managedFields").iter();
    let changed_at = writes
        .filter(|write| text(write, "/subresource").is_empty())
        .filter_map(|write| text(write, "/time").parse::<Timestamp>().ok())
        .max()?;
    let mut jobs = (items(cron_job, "/status/active").iter()).map(|job| text(job, "/name"));
    let job = jobs.find(|name| {
        let minute = name
            .rsplit('-')
            .next()
            .and_then(|end| end.parse::<i64>().ok());
        minute.is_none_or(|minute| minute <= changed_at.as_millis() / 60_000)
    })?;
    Some(Drain {
        holder: Holder::Job(job.to_owned()),
        look_at: now.after(pause_after(now.since(changed_at))),
    })
}

fn pause_after(wait: Duration) -> Duration {
    (wait / 8).clamp(DRAIN_PAUSES.0, DRAIN_PAUSES.1)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_controller_of_a_pod_owns_it() {
        let long = "a".repeat(253);
        for (kind, name, (owner_kind, owner, uid), expected) in [
            ("Deployment", "web", ("ReplicaSet", "web-5d4f", "2"), true),
            (
                "Deployment",
                "web",
                ("ReplicaSet", "web-canary-5d4f", "2"),
                false,
            ),
            (
                "Deployment",
                "web-canary",
                ("ReplicaSet", "web-5d4f", "2"),
                false,
            ),
            ("Deployment", "web", ("Job", "web-migrate", "2"), false),
            (
                "Deployment",
                &*long,
                ("ReplicaSet", &*format!("{}-5d4f5d4f5d", &long[..242]), "2"),
                true,
            ),
            ("StatefulSet", "db", ("StatefulSet", "db", "1"), true),
            ("Job", "migrate", ("Job", "migrate", "2"), false),
        ] {
            let workload = json!({"kind": kind, "metadata": {"name": name, "uid": "1"}});
            let pod = |is_controller: bool| json!({"metadata": {"ownerReferences": [{"kind": owner_kind, "name": owner, "uid": uid, "controller": is_controller}]}});
            assert_eq!(is_pod_of(&workload, &pod(true)), expected, "{owner}");
            assert!(!is_pod_of(&workload, &pod(false)), "{owner}");
        }
    }

    #[test]
    fn only_an_old_pod_drains_and_only_until_its_deadline() {
        let at = |second: i64| Timestamp::from_millis(second * 1000);
        let pod = |hash: &str, deadline: Option<i64>| {
            let deadline = deadline.map(|second| at(second).to_string());
            json!({"metadata": {"name": hash, "labels": {"pod-template-hash": hash}, "deletionTimestamp": deadline, "deletionGracePeriodSeconds": 600}})
        };
        let look = |pods: &[Value], now| {
            draining(pods, at(now)).map(|drain| (drain.holder, drain.look_at))
        };
        let pods = [
            pod("new", None),
            pod("new", Some(900)),
            pod("old", Some(600)),
        ];
        for (now, next) in [(0, 1), (80, 90), (400, 430), (590, 600)] {
            assert_eq!(
                look(&pods, now),
                Some((Holder::Pod("old".into()), at(next)))
            );
        }
        assert_eq!(look(&pods, 600), None);
        // Without replicas, no Pod shows the newest template.
        assert_eq!(
            look(&pods[2..], 0),
            Some((Holder::Pod("old".into()), at(1)))
        );
    }
}
