//! Summarizes an object in one line, without the names, addresses and times that differ between clusters.

use configurator_cluster::objects::text;
use serde_json::Value;

pub const TEMPLATE_IMAGE: &str = "/spec/template/spec/containers/0/image";
const REVISION: &str = "/metadata/annotations/deployment.kubernetes.io~1revision";

/// The kinds, each with the extra fields that its summary shows. Every summary also shows the conditions and the numeric status fields.
pub const KINDS: [(&str, &str, &[&str]); 17] = [
    (
        "v1",
        "Pod",
        &[
            "/spec/containers/0/image",
            "/spec/subdomain",
            "/status/phase",
        ],
    ),
    ("v1", "Node", &[]),
    ("v1", "ReplicationController", &[]),
    ("v1", "Service", &[]),
    ("v1", "Endpoints", &[]),
    ("v1", "ResourceQuota", &["/status/hard", "/status/used"]),
    (
        "v1",
        "PersistentVolume",
        &["/spec/capacity/storage", "/status/phase"],
    ),
    (
        "v1",
        "PersistentVolumeClaim",
        &["/status/capacity/storage", "/status/phase"],
    ),
    ("apps/v1", "Deployment", &[REVISION]),
    ("apps/v1", "ReplicaSet", &[REVISION, TEMPLATE_IMAGE]),
    ("apps/v1", "StatefulSet", &[]),
    ("apps/v1", "DaemonSet", &[]),
    (
        "apps/v1",
        "ControllerRevision",
        &["/revision", "/data/spec/template/spec/containers/0/image"],
    ),
    ("batch/v1", "Job", &["/status/completedIndexes"]),
    ("batch/v1", "CronJob", &["/status/active/0/kind"]),
    ("policy/v1", "PodDisruptionBudget", &[]),
    ("discovery.k8s.io/v1", "EndpointSlice", &["/ports/0/port"]),
];

pub fn line(kind: &str, object: &Value) -> String {
    let mut words = vec![kind.to_owned()];
    if matches!(kind, "Pod" | "PersistentVolumeClaim") {
        words.push(name(object).to_owned());
    }
    // Simulated Endpoints have an owner, so that the garbage collector deletes them.
    if kind != "Endpoints" {
        words.extend(
            items(&object["metadata"]["ownerReferences"])
                .map(|owner| format!("of {}", text(owner, "/kind"))),
        );
    }
    let (.., fields) = KINDS.iter().find(|(_, name, _)| *name == kind).unwrap();
    words.extend(
        fields
            .iter()
            .filter_map(|field| object.pointer(field))
            .map(|value| value.to_string().replace('"', "")),
    );
    for (field, value) in object["status"].as_object().into_iter().flatten() {
        match field.as_str() {
            "observedGeneration" if kind != "Pod" && *value != object["metadata"]["generation"] => {
                words.push("stale".into())
            }
            "observedGeneration" => {}
            _ if value.is_number() && value != 0 => words.push(format!("{field}={value}")),
            _ => {}
        }
    }
    match kind {
        // KWOK leaves a completed Pod ready.
        "Pod" if object["status"]["phase"] != "Running" => {}
        "Pod" => words.extend(
            conditions(object)
                .into_iter()
                .filter(|found| found == "Ready=True"),
        ),
        "Node" => words.push(format!(
            "taints={}",
            items(&object["spec"]["taints"]).count()
        )),
        "Endpoints" => words.extend(items(&object["subsets"]).map(|subset| {
            let [ready, unready] =
                ["addresses", "notReadyAddresses"].map(|field| items(&subset[field]).count());
            format!(
                "{} ready={ready} unready={unready}",
                subset["ports"][0]["port"]
            )
        })),
        "EndpointSlice" => {
            let endpoints = items(&object["endpoints"]);
            let mut endpoints: Vec<_> = endpoints
                .map(|endpoint| {
                    format!(
                        "{}({})",
                        text(endpoint, "/hostname"),
                        endpoint["conditions"]["ready"]
                    )
                })
                .collect();
            endpoints.sort();
            words.extend(endpoints);
        }
        _ => words.extend(conditions(object)),
    }
    words.join(" ")
}

/// Returns the name of an object, or `*` if it ends in a generated suffix.
pub fn name(object: &Value) -> &str {
    let name = text(object, "/metadata/name");
    match name.rsplit_once('-') {
        Some((_, suffix)) if suffix.len() == 5 => "*",
        _ => name,
    }
}

pub fn conditions(object: &Value) -> Vec<String> {
    let conditions = items(&object["status"]["conditions"]).map(|condition| {
        let [kind, status, reason] =
            ["/type", "/status", "/reason"].map(|field| text(condition, field));
        // In the real Deployment controller, a race decides between these reasons.
        let reason = match reason {
            "NewReplicaSetCreated" | "FoundNewReplicaSet" => "ReplicaSetUpdated",
            reason => reason,
        };
        format!("{kind}={status}/{reason}")
            .trim_end_matches('/')
            .to_owned()
    });
    let mut conditions: Vec<String> = conditions.collect();
    conditions.sort();
    conditions
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
