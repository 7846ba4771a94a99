//! The label, annotations, names and informational fields of a group's Leases.
//!
//! A *group* consists of the hosts with the same `sharding.name`. A *fence* is a config store key that names the host that may write.

use configurator_core::ring::census::Profile;
use configurator_tasks::clock::SharedClock;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, DeleteParams, Preconditions};
use serde_json::{Value, json};

pub use crate::telemetry::metrics::lapses::{UNWATCHED, UNWRITTEN};

/// The label on a group's Leases. Its value is the name of the group.
pub const GROUP_LABEL: &str = "configurator.dev/ring";
/// The label on the Lease of a host without shards.
pub const UNSHARDED_LABEL: &str = "configurator.dev/unsharded";

const SHARDS: &str = "configurator.dev/shards";
const STARTING: &str = "configurator.dev/starting";
/// The host that the other annotations describe. They count only while it holds the Lease.
const ANNOTATED_BY: &str = "configurator.dev/annotated-by";

pub(super) fn annotations(host: &str, profile: Profile) -> Value {
    json!({ANNOTATED_BY: host, SHARDS: profile.shards.to_string(), STARTING: profile.is_starting.to_string()})
}

/// Returns the profile of a Lease's holder.
pub fn profile_of(lease: &Lease) -> Option<Profile> {
    let annotations = lease.metadata.annotations.as_ref()?;
    let holder = lease.spec.as_ref()?.holder_identity.as_ref()?;
    (annotations.get(ANNOTATED_BY)? == holder).then_some(Profile {
        shards: annotations.get(SHARDS)?.parse().ok()?,
        is_starting: annotations.get(STARTING)?.parse().ok()?,
    })
}

/// Returns the shard number in a Lease's name, or `None` if the Lease is not one of this group's shard Leases.
pub fn shard_of(group: &str, lease: &str) -> Option<u16> {
    let shard = lease.strip_prefix(group)?.strip_prefix("-shard-")?;
    shard.parse().ok()
}

/// Returns the name of a shard's fence in the config store.
pub(super) fn fence_name(group: &str, shard: u16) -> String {
    format!("{group}/{shard}")
}

/// Returns the current time in the format of Leases. It is informational, and no decision depends on it.
pub(super) fn wall_clock(clock: &SharedClock) -> Value {
    let millis = clock.now().as_millis();
    let now = Timestamp::from_millisecond(millis).unwrap_or_default();
    format!("{now:.6}").into()
}

/// Deletes a Lease, unless it has changed since this version.
pub(super) async fn delete(
    leases: &Api<Lease>,
    name: &str,
    version: Option<String>,
) -> Result<(), kube::Error> {
    let params = DeleteParams {
        preconditions: Some(Preconditions {
            resource_version: version,
            uid: None,
        }),
        ..DeleteParams::default()
    };
    leases.delete(name, &params).await.map(drop)
}
