//! The fields of the resource that handlers read.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input};
use serde::Deserialize;

/// A `MoveToVpc`.
#[derive(Debug, Deserialize)]
pub struct MoveToVpc {
    /// The desired move.
    pub spec: Spec,
    /// The observed state.
    #[serde(default)]
    status: Status,
}

/// The spec of a `MoveToVpc`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Spec {
    /// The account ID.
    pub app_id: String,
    /// The ID of the account's access key.
    pub secret_id: String,
    /// The name of the secret that holds the secret part of the access key.
    pub secret_key: String,
    /// The region of both networks.
    pub region: String,
    /// The source network.
    pub src_vpc_id: String,
    /// The target network.
    pub dst_vpc_id: String,
    /// The instances to move. If empty, the move includes all instances of the source network.
    #[serde(default)]
    pub instances: Vec<String>,
    /// True if private addresses stay the same.
    pub keep_ips: bool,
    /// True if a person must approve the move before anything changes.
    #[serde(default)]
    pub manually_confirm: bool,
}

#[derive(Debug, Default, Deserialize)]
struct Status {
    #[serde(default)]
    reasons: BTreeMap<String, String>,
}

impl MoveToVpc {
    /// Returns whether the status has a failure reason for this phase.
    pub fn has_reason(&self, phase: &str) -> bool {
        self.status.reasons.contains_key(phase)
    }

    /// Parses the object of the call.
    ///
    /// # Errors
    /// Fails fatally if the object lacks a field.
    pub fn of(input: &Input) -> Result<MoveToVpc, HandlerError> {
        input.object()
    }
}
