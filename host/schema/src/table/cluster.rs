//! The columns of the kinds that configure a cluster: storage drivers, address ranges, certificates, flow control and admission policies.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::age::human_duration;
use super::builtin::{
    Cells, age, condition, count, flag, list, name, or_none, or_unset, selector, str, text,
};

/// Returns the columns of a kind in the short form that `Column::read` parses, and the function that builds its cells.
pub(super) fn columns_of(group: &str, kind: &str) -> Option<(&'static str, Cells)> {
    let found: (&'static str, Cells) = match (group, kind) {
        ("certificates.k8s.io", "CertificateSigningRequest") => (
            "Name|Age|SignerName|Requestor|RequestedDuration|Condition",
            signing_request,
        ),
        ("storage.k8s.io", "CSIDriver") => (
            "Name|AttachRequired?|PodInfoOnMount?|StorageCapacity?|TokenRequests|RequiresRepublish?|Modes|Age",
            csi_driver,
        ),
        ("storage.k8s.io", "CSINode") => ("Name|Drivers#|Age", |o, now| {
            vec![name(o), json!(count(o, "/spec/drivers")), age(o, now)]
        }),
        ("storage.k8s.io", "CSIStorageCapacity") => ("Name|StorageClassName|Capacity", |o, _| {
            vec![
                name(o),
                text(o, "/storageClassName"),
                or_unset(o, "/capacity"),
            ]
        }),
        ("storage.k8s.io", "VolumeAttachment") => {
            ("Name|Attacher|PV|Node|Attached?|Age", volume_attachment)
        }
        ("storage.k8s.io", "VolumeAttributesClass") => ("Name|DriverName|Age", |o, now| {
            vec![name(o), text(o, "/driverName"), age(o, now)]
        }),
        ("networking.k8s.io", "IPAddress") => ("Name|ParentRef|Age", ip_address),
        ("networking.k8s.io", "ServiceCIDR") => ("Name|CIDRs|Age", |o, now| {
            vec![name(o), json!(joined(o, "/spec/cidrs", "")), age(o, now)]
        }),
        ("admissionregistration.k8s.io", "ValidatingAdmissionPolicy") => {
            ("Name|Validations#|ParamKind|Age", policy)
        }
        ("admissionregistration.k8s.io", "ValidatingAdmissionPolicyBinding") => {
            ("Name|PolicyName|ParamRef|Age", policy_binding)
        }
        ("flowcontrol.apiserver.k8s.io", "FlowSchema") => (
            "Name|PriorityLevel|MatchingPrecedence|DistinguisherMethod|Age|MissingPL",
            flow_schema,
        ),
        ("flowcontrol.apiserver.k8s.io", "PriorityLevelConfiguration") => (
            "Name|Type|NominalConcurrencyShares|Queues|HandSize|QueueLengthLimit|Age",
            priority_level,
        ),
        _ => return None,
    };
    Some(found)
}

fn flow_schema(o: &Value, now: Timestamp) -> Vec<Value> {
    vec![
        name(o),
        text(o, "/spec/priorityLevelConfiguration/name"),
        value_or_none(o, "/spec/matchingPrecedence"),
        value_or_none(o, "/spec/distinguisherMethod/type"),
        age(o, now),
        json!(condition(o, "Dangling").unwrap_or("?")),
    ]
}

fn priority_level(o: &Value, now: Timestamp) -> Vec<Value> {
    let queuing = |field| value_or_none(o, &format!("/spec/limited/limitResponse/queuing/{field}"));
    vec![
        name(o),
        text(o, "/spec/type"),
        value_or_none(o, "/spec/limited/nominalConcurrencyShares"),
        queuing("queues"),
        queuing("handSize"),
        queuing("queueLengthLimit"),
        age(o, now),
    ]
}

fn value_or_none(o: &Value, pointer: &str) -> Value {
    o.pointer(pointer).cloned().unwrap_or(json!("<none>"))
}

fn signing_request(o: &Value, now: Timestamp) -> Vec<Value> {
    let has_condition = |kind: &&str| condition(o, kind).is_some();
    let decision = ["Denied", "Approved"].into_iter().find(has_condition);
    let mut states = vec![decision.unwrap_or("Pending")];
    states.extend(Some("Failed").filter(has_condition));
    if !str(o, "/status/certificate").is_empty() {
        states.push("Issued");
    }
    let seconds = o.pointer("/spec/expirationSeconds").and_then(Value::as_i64);
    vec![
        name(o),
        age(o, now),
        json!(or_none(str(o, "/spec/signerName").to_owned())),
        text(o, "/spec/username"),
        json!(or_none(seconds.map(human_duration).unwrap_or_default())),
        json!(states.join(",")),
    ]
}

fn csi_driver(o: &Value, now: Timestamp) -> Vec<Value> {
    let attach_required = o.pointer("/spec/attachRequired").and_then(Value::as_bool);
    let audiences = match count(o, "/spec/tokenRequests") {
        0 => "<unset>".to_owned(),
        _ => joined(o, "/spec/tokenRequests", "/audience"),
    };
    vec![
        name(o),
        json!(attach_required.unwrap_or(true)),
        json!(flag(o, "/spec/podInfoOnMount")),
        json!(flag(o, "/spec/storageCapacity")),
        json!(audiences),
        json!(flag(o, "/spec/requiresRepublish")),
        json!(or_none(joined(o, "/spec/volumeLifecycleModes", ""))),
        age(o, now),
    ]
}

fn volume_attachment(o: &Value, now: Timestamp) -> Vec<Value> {
    vec![
        name(o),
        text(o, "/spec/attacher"),
        text(o, "/spec/source/persistentVolumeName"),
        text(o, "/spec/nodeName"),
        json!(flag(o, "/status/attached")),
        age(o, now),
    ]
}

fn ip_address(o: &Value, now: Timestamp) -> Vec<Value> {
    let field = |field: &str| str(o, &format!("/spec/parentRef/{field}"));
    let resource = format!("{}.{}", field("resource"), field("group")).to_lowercase();
    let mut parts = vec![
        resource.trim_end_matches('.'),
        field("namespace"),
        field("name"),
    ];
    parts.retain(|part| !part.is_empty());
    vec![name(o), json!(or_none(parts.join("/"))), age(o, now)]
}

fn policy(o: &Value, now: Timestamp) -> Vec<Value> {
    let parameters = match o.pointer("/spec/paramKind") {
        Some(kind) => format!("{}/{}", str(kind, "/apiVersion"), str(kind, "/kind")),
        None => "<unset>".to_owned(),
    };
    vec![
        name(o),
        json!(count(o, "/spec/validations")),
        json!(parameters),
        age(o, now),
    ]
}

fn policy_binding(o: &Value, now: Timestamp) -> Vec<Value> {
    const SELECTOR: &str = "/spec/paramRef/selector";
    let parameters = match (
        str(o, "/spec/paramRef/namespace"),
        str(o, "/spec/paramRef/name"),
    ) {
        // Kubernetes prints the selector as a Go value here. This table uses the label selector syntax instead.
        (_, "") if o.pointer(SELECTOR).is_some() => selector(o, SELECTOR),
        (_, "") => "<unset>".to_owned(),
        ("", object) => format!("*/{object}"),
        (namespace, object) => format!("{namespace}/{object}"),
    };
    vec![
        name(o),
        text(o, "/spec/policyName"),
        json!(parameters),
        age(o, now),
    ]
}

/// Joins one field of all items of a list with commas. An empty `field` means the item itself.
fn joined(o: &Value, pointer: &str, field: &str) -> String {
    Vec::from_iter(list(o, pointer).iter().map(|item| str(item, field))).join(",")
}
