//! The PersistentVolumeClaims of a StatefulSet.

use configurator_sdk::kubernetes::POD;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Replicas, Spec, ordinal};
use crate::api::{Object, Template};
use crate::reconcile::{Reconcile, controller_reference};
use crate::volume::CLAIM;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct RetentionPolicy {
    when_deleted: String,
    when_scaled: String,
}

/// Creates each of a Pod's claims that `known` lacks. A claim that already exists stays unchanged.
pub(super) fn create_missing(
    reconcile: &mut Reconcile,
    spec: &Spec,
    pod_name: &str,
    known: &[Object],
) {
    for template in &spec.volume_claim_templates {
        let name = format!("{}-{pod_name}", template.metadata.name);
        if known.iter().all(|claim| claim.metadata.name != name) {
            let mut claim = template.clone();
            claim
                .metadata
                .labels
                .extend(spec.selector.match_labels.clone());
            reconcile.send(
                "claim",
                CLAIM.create(
                    (&reconcile.object.namespace, &name),
                    claim.instantiate(None),
                ),
            );
        }
    }
}

/// Adds the claims of a Pod to its volumes.
pub(super) fn attach(spec: &Spec, pod_name: &str, pod: Template) -> Template {
    let mut volumes: Vec<Value> = pod.items("volumes").cloned().collect();
    for claim in &spec.volume_claim_templates {
        let volume = claim.metadata.name.as_str();
        let name = format!("{volume}-{pod_name}");
        volumes.retain(|other| other.get("name").is_none_or(|other| other != volume));
        volumes.push(json!({"name": volume, "persistentVolumeClaim": {"claimName": name}}));
    }
    pod.with_field("volumes", volumes)
}

/// Sets the owners of the claims, so that the garbage collector enforces the retention policy.
pub(super) fn set_owners(
    reconcile: &mut Reconcile,
    spec: &Spec,
    claims: &[Object],
    replicas: &Replicas,
) {
    let (set, policy) = (
        reconcile.object,
        &spec.persistent_volume_claim_retention_policy,
    );
    for Object {
        metadata: claim, ..
    } in claims
    {
        let mut prefixes = spec
            .volume_claim_templates
            .iter()
            .map(|template| format!("{}-{}", template.metadata.name, set.name));
        let ordinal = prefixes.find_map(|prefix| ordinal(&claim.name, &prefix));
        let Some((ordinal, pod)) = ordinal.and_then(|ordinal| replicas.get_key_value(&ordinal))
        else {
            continue;
        };
        let mut owners = claim.owner_references.clone();
        owners.retain(|owner| owner.uid != set.uid && owner.uid != pod.metadata.uid);
        if owners.iter().any(|owner| owner.controller) {
            continue;
        }
        if policy.when_scaled == "Delete" && !spec.ordinals().contains(ordinal) {
            owners.push(controller_reference(POD, &pod.metadata));
        } else if policy.when_deleted == "Delete" {
            owners.push(reconcile.reference());
        }
        if owners != claim.owner_references {
            reconcile.update(
                CLAIM,
                claim,
                json!({"metadata": {"ownerReferences": owners}}),
            );
        }
    }
}
