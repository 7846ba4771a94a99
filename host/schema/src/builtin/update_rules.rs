//! The fields of built-in kinds that an update must not change, apart from those of workloads.

use std::collections::BTreeSet;

use serde_json::Value;

use super::rules::Report;
use crate::FieldError;
use crate::quantity::Quantity;

/// The fields of a volume's `spec` that do not belong to its source.
const BESIDE_SOURCE: [&str; 9] = [
    "accessModes",
    "capacity",
    "claimRef",
    "mountOptions",
    "nodeAffinity",
    "persistentVolumeReclaimPolicy",
    "storageClassName",
    "volumeAttributesClassName",
    "volumeMode",
];

pub(super) fn validate(report: &mut Report, (group, kind): (&str, &str), new: &Value, old: &Value) {
    let fixed: &[&str] = match (group, kind) {
        ("", "PersistentVolumeClaim") => return claim(report, new, old),
        ("", "Service") => return load_balancer_class(report, new, old),
        ("", "PersistentVolume") => {
            volume(report, new, old);
            &["spec.volumeMode"]
        }
        ("", "ResourceQuota") if scopes(new) != scopes(old) => &["spec.scopes"],
        ("networking.k8s.io", "IngressClass") => &["spec.controller"],
        ("storage.k8s.io", "StorageClass") => &[
            "parameters",
            "provisioner",
            "reclaimPolicy",
            "volumeBindingMode",
        ],
        _ => &[],
    };
    for path in fixed {
        report.immutable(at(new, path), at(old, path), path);
    }
}

/// Returns the field at a path with dots. An empty list or map counts as absent.
fn at<'a>(object: &'a Value, path: &str) -> Option<&'a Value> {
    let found = path
        .split('.')
        .try_fold(object, |value, name| value.get(name))?;
    let is_empty = found.as_array().is_some_and(Vec::is_empty)
        || found.as_object().is_some_and(serde_json::Map::is_empty);
    (!is_empty).then_some(found)
}

/// Returns the scopes of a quota, whose order and repetitions mean nothing.
fn scopes(quota: &Value) -> BTreeSet<&str> {
    let scopes = at(quota, "spec.scopes").and_then(Value::as_array);
    BTreeSet::from_iter(scopes.into_iter().flatten().filter_map(Value::as_str))
}

fn claim(report: &mut Report, new: &Value, old: &Value) {
    let size = |object, path| Quantity::from_json(at(object, path)?).ok();
    let [wanted, before] = [new, old].map(|claim| size(claim, "spec.resources.requests.storage"));
    let is_bound = at(old, "status.phase").is_some_and(|phase| phase == "Bound");
    let fixed_part = |claim: &Value| {
        let mut spec = claim.get("spec").cloned().unwrap_or_default();
        if let Some(Value::Object(requests)) = spec.pointer_mut("/resources/requests") {
            requests.remove("storage");
        }
        if let Value::Object(fields) = &mut spec {
            // A controller sets the first two when it binds the claim.
            let is_unset = |name: &&str| {
                old.pointer(&format!("/spec/{name}"))
                    .is_none_or(|value| *name == "volumeName" && value == "")
            };
            let open = ["volumeName", "storageClassName"]
                .into_iter()
                .filter(is_unset);
            for name in open.chain(is_bound.then_some("volumeAttributesClassName")) {
                fields.remove(name);
            }
        }
        spec
    };
    if fixed_part(new) != fixed_part(old) || !is_bound && wanted != before {
        let detail = "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims";
        report.errors.push(FieldError::forbidden("spec", detail));
    }
    if wanted < before && wanted <= size(old, "status.capacity.storage") {
        let detail = "field can not be less than status.capacity";
        report.errors.push(FieldError::forbidden(
            "spec.resources.requests.storage",
            detail,
        ));
    }
}

fn volume(report: &mut Report, new: &Value, old: &Value) {
    let source = |volume: &Value| {
        let mut spec = volume.get("spec")?.as_object()?.clone();
        spec.retain(|name, _| !BESIDE_SOURCE.contains(&name.as_str()));
        if let (Some(Value::Object(csi)), None) = (
            spec.get_mut("csi"),
            at(old, "spec.csi.controllerExpandSecretRef"),
        ) {
            csi.remove("controllerExpandSecretRef");
        }
        Some(spec)
    };
    if source(new) != source(old) {
        let detail = "spec.persistentvolumesource is immutable after creation";
        report
            .errors
            .push(FieldError::forbidden("spec.persistentvolumesource", detail));
    }
    let path = "spec.nodeAffinity";
    if let Some(before) = at(old, path) {
        report.immutable(at(new, path), Some(before), "nodeAffinity");
    }
}

fn load_balancer_class(report: &mut Report, new: &Value, old: &Value) {
    let path = "spec.loadBalancerClass";
    let is_balanced = |service| at(service, "spec.type").is_some_and(|kind| kind == "LoadBalancer");
    if is_balanced(new) && is_balanced(old) && at(new, path) != at(old, path) {
        report.invalid(
            path,
            at(new, path).unwrap_or(&Value::Null),
            "may not change once set",
        );
    }
}
