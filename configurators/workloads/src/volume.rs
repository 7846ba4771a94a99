//! Reports the phase of a PersistentVolume, and reclaims it.

use configurator_sdk::kubernetes::Resource;
use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};

use crate::api::Object;
use crate::reconcile::{Reconcile, items, list_where, read};

pub const VOLUME: Resource = Resource::new("", "v1", "persistentvolumes", "PersistentVolume");
pub const CLAIM: Resource =
    Resource::new("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim");

pub type Volume = Object<Spec, Status>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Spec {
    pub capacity: Capacity,
    pub access_modes: Vec<String>,
    pub storage_class_name: String,
    pub volume_mode: String,
    pub claim_ref: ClaimReference,
    persistent_volume_reclaim_policy: String,
}

/// The claim of a volume. A reference with a name but no uid reserves the volume for that claim.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ClaimReference {
    pub namespace: String,
    pub name: String,
    pub uid: String,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Capacity {
    storage: String,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Status {
    phase: String,
}

impl Capacity {
    /// Returns the approximate size. The API has validated the quantity.
    pub fn bytes(&self) -> f64 {
        let number = self.storage.trim_end_matches(char::is_alphabetic);
        let unit = self.storage.strip_prefix(number).unwrap_or_default();
        let base: f64 = if unit.ends_with('i') { 1024.0 } else { 1000.0 };
        let power = match unit.trim_end_matches('i') {
            "m" => -1,
            "k" | "K" => 1,
            "M" => 2,
            "G" => 3,
            "T" => 4,
            "P" => 5,
            "E" => 6,
            _ => 0,
        };
        number.parse().unwrap_or(0.0) * base.powi(power)
    }
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Volume {
        metadata,
        spec,
        status,
    } = input.object()?;
    let claim = &spec.claim_ref;
    let mut phase = "Available";
    if !claim.uid.is_empty() {
        if let Some(reads) = read(
            input,
            [list_where(
                CLAIM,
                &claim.namespace,
                "metadata.name",
                &claim.name,
            )],
        ) {
            return Ok(reads);
        }
        let claims: Vec<Object> = items(input, CLAIM)?;
        let is_bound = claims.iter().any(|found| found.metadata.uid == claim.uid);
        phase = if is_bound { "Bound" } else { "Released" };
    }
    let mut reconcile = Reconcile::new(input, VOLUME, &metadata)?;
    reconcile.set_status(
        &status,
        &Status {
            phase: phase.to_owned(),
        },
    );
    if phase == "Released" && spec.persistent_volume_reclaim_policy == "Delete" {
        reconcile.delete(VOLUME, &metadata);
    }
    Ok(reconcile.finish())
}
