//! Binds a PersistentVolumeClaim to an existing or a new volume.

use configurator_sdk::kubernetes::STORAGE_CLASS;
use configurator_sdk::{HandlerError, Input, Output};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::api::{Metadata, Object, Selector};
use crate::reconcile::{Reconcile, items, list_all, list_where, read};
use crate::volume::{CLAIM, Capacity, VOLUME, Volume};

type Claim = Object<Spec, Status>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    access_modes: Vec<String>,
    resources: Resources,
    selector: Selector,
    storage_class_name: Option<String>,
    volume_mode: String,
    volume_name: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Resources {
    requests: Capacity,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    phase: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Class {
    metadata: Metadata,
    provisioner: String,
    reclaim_policy: String,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let mut claim: Claim = input.object()?;
    let volumes = match claim.spec.volume_name.as_str() {
        "" => list_all(VOLUME, ""),
        name => list_where(VOLUME, "", "metadata.name", name),
    };
    if let Some(reads) = read(input, [volumes, list_all(STORAGE_CLASS, "")]) {
        return Ok(reads);
    }
    let (volumes, classes): (Vec<Volume>, Vec<Class>) =
        (items(input, VOLUME)?, items(input, STORAGE_CLASS)?);
    if claim.spec.storage_class_name.is_none() {
        let defaults = classes.iter().map(|class| &class.metadata);
        let defaults = defaults.filter(|class| {
            class.annotation("storageclass.kubernetes.io/is-default-class") == "true"
        });
        claim.spec.storage_class_name = defaults
            .max_by_key(|class| class.creation_timestamp)
            .map(|class| class.name.clone());
    }
    let Claim {
        metadata,
        spec,
        status,
    } = &claim;
    let mut reconcile = Reconcile::new(input, CLAIM, metadata)?;
    let report = |status: Value| {
        CLAIM
            .patch(metadata.key(), json!({"status": status}))
            .subresource("status")
            .uid(&metadata.uid)
    };
    let bound = volumes
        .iter()
        .find(|volume| volume.spec.claim_ref.uid == metadata.uid);
    match (bound, status.phase.as_str()) {
        (Some(_), "Bound") | (None, "Lost") => {}
        (None, "Bound") => reconcile.send(
            "status",
            report(json!({"phase": "Lost", "accessModes": null, "capacity": null})),
        ),
        (None, _) => reserve(&mut reconcile, &claim, &volumes, &classes),
        (Some(volume), _) => {
            let binding = json!({"volumeName": volume.metadata.name, "storageClassName": spec.storage_class_name});
            reconcile.patch(CLAIM, metadata, json!({"spec": binding}));
            reconcile.send("status", report(json!({"phase": "Bound", "accessModes": volume.spec.access_modes, "capacity": volume.spec.capacity})));
        }
    }
    Ok(reconcile.finish())
}

/// Assigns the smallest fitting volume to the claim, or provisions one. The next reconcile completes the binding.
fn reserve(reconcile: &mut Reconcile, claim: &Claim, volumes: &[Volume], classes: &[Class]) {
    let Claim { metadata, spec, .. } = claim;
    let reference = json!({"apiVersion": "v1", "kind": CLAIM.kind, "namespace": metadata.namespace, "name": metadata.name, "uid": metadata.uid});
    // Positive floats sort in the same order as their bit patterns.
    let rank = |volume: &&Volume| {
        (
            volume.spec.claim_ref.name.is_empty(),
            volume.spec.capacity.bytes().to_bits(),
        )
    };
    if let Some(volume) = volumes
        .iter()
        .filter(|volume| fits(claim, volume))
        .min_by_key(rank)
    {
        return reconcile.update(
            VOLUME,
            &volume.metadata,
            json!({"spec": {"claimRef": reference}}),
        );
    }
    let class = classes
        .iter()
        .find(|class| spec.storage_class_name.as_ref() == Some(&class.metadata.name));
    if let Some(class) = class
        && class.provisioner != "kubernetes.io/no-provisioner"
        && spec.volume_name.is_empty()
    {
        let name = format!("pvc-{}", metadata.uid);
        let volume = json!({"spec": {
            "accessModes": spec.access_modes,
            "capacity": spec.resources.requests,
            "claimRef": reference,
            "csi": {"driver": "workloads.configurator.dev", "volumeHandle": name},
            "persistentVolumeReclaimPolicy": class.reclaim_policy,
            "storageClassName": class.metadata.name,
            "volumeMode": spec.volume_mode,
        }});
        reconcile.send("provision", VOLUME.create(name, volume));
    }
}

fn fits(Claim { metadata, spec, .. }: &Claim, volume: &Volume) -> bool {
    let reserved = &volume.spec.claim_ref;
    let is_offered = match reserved.name.as_str() {
        "" => {
            spec.storage_class_name.as_deref().unwrap_or_default() == volume.spec.storage_class_name
                && spec.selector.matches(&volume.metadata.labels)
        }
        name => reserved.uid.is_empty() && (reserved.namespace.as_str(), name) == metadata.key(),
    };
    is_offered
        && !volume.metadata.is_deleting()
        && volume.spec.volume_mode == spec.volume_mode
        && volume.spec.capacity.bytes() >= spec.resources.requests.bytes()
        && spec
            .access_modes
            .iter()
            .all(|mode| volume.spec.access_modes.contains(mode))
}
