//! Ends the waits for members that no change of the member would ever end.

use std::collections::BTreeSet;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{self, text};
use configurator_core::desired::marks::annotation;
use configurator_core::fault::Fault;
use configurator_core::graph::health::STATUS_GRACE;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Health, Presence};
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use k8s_openapi::api::storage::v1::StorageClass;
use kube::Client;
use kube::core::ApiResource;
use serde_json::Value;

use super::context::SetContext;
use super::live::LiveSet;

/// A wait for a status that may never come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wait {
    /// The object has no status, and `spec.sets.waitForStatus` is set.
    FirstStatus,
    /// The status is older than the last change.
    NewerStatus,
    /// A Configurator has yet to report on the object, according to this version of the surroundings.
    Report(u32),
}

/// Returns the StorageClass of an unbound volume claim that no Pod has asked for.
pub(super) fn class_of_unused_claim(object: &Value) -> Option<&str> {
    let is_unused = text(object, "/kind") == "PersistentVolumeClaim"
        && text(object, "/spec/volumeName").is_empty()
        && annotation(object, "volume.kubernetes.io/selected-node").is_none();
    is_unused
        .then(|| text(object, "/spec/storageClassName"))
        .filter(|class| !class.is_empty())
}

/// Returns the members that are not ready yet, each with its reason and the start of its wait.
fn waiting(set: &LiveSet) -> impl Iterator<Item = (&MemberKey, Option<Wait>, Timestamp)> {
    set.members.iter().filter_map(|(key, known)| {
        let Presence::Present(present) = &known.observation.found else {
            return None;
        };
        matches!(present.health, Health::Waiting(_)).then(|| {
            (
                key,
                set.seen.get(key).and_then(|seen| seen.wait),
                present.unready_since,
            )
        })
    })
}

/// The rules that end a wait without an event of the member.
pub(super) struct Waits<'a> {
    clock: &'a SharedClock,
    host_client: &'a Client,
}

impl<'a> Waits<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            clock: context.clock,
            host_client: &context.sets.kinds.client,
        }
    }

    /// Has the host read the members again whose wait is over. Returns whether there are any.
    pub(super) async fn end_futile(&self, set: &mut LiveSet) -> Result<bool, Fault> {
        let class_of = |key: &MemberKey| set.seen.get(key)?.unused_class.clone();
        let classes = BTreeSet::from_iter(waiting(set).filter_map(|(key, ..)| class_of(key)));
        let mut delayed = BTreeSet::new();
        for class in classes {
            if !set.delayed_classes.contains(&class) && self.waits_for_consumer(&class).await? {
                delayed.insert(class);
            }
        }
        let kind_of = |key| set.desired.as_ref()?.entry_of(key)?.1.kind.as_ref();
        let over = waiting(set).filter(|&(key, reason, since)| {
            self.end_of_grace(reason, since)
                .is_some_and(|end| end <= self.clock.now())
                || reason == Some(Wait::FirstStatus)
                    && kind_of(key).is_some_and(|kind| !kind.has_status)
                || matches!(reason, Some(Wait::Report(version)) if version != set.surroundings.version())
                || class_of(key).is_some_and(|class| delayed.contains(&class))
        });
        let over = Vec::from_iter(over.map(|(key, ..)| key.clone()));
        set.delayed_classes.extend(delayed);
        for key in &over {
            if let Some(seen) = set.seen.get_mut(key) {
                seen.status_before = None;
            }
            set.invalidate(key);
        }
        Ok(!over.is_empty())
    }

    /// Returns the time at which the next wait is over.
    pub(super) fn next_end(&self, set: &LiveSet) -> Option<Timestamp> {
        waiting(set)
            .filter_map(|(_, reason, since)| self.end_of_grace(reason, since))
            .min()
    }

    fn end_of_grace(&self, reason: Option<Wait>, since: Timestamp) -> Option<Timestamp> {
        (reason == Some(Wait::NewerStatus)).then(|| since.after(STATUS_GRACE))
    }

    /// Returns whether a StorageClass binds a claim only when a Pod uses it. Returns false if the host may not read the class.
    async fn waits_for_consumer(&self, class: &str) -> Result<bool, Fault> {
        let api = objects::api_for(
            self.host_client.clone(),
            &ApiResource::erase::<StorageClass>(&()),
            "",
        );
        match objects::get_json::<Value>(&api, class).await {
            Ok(found) => Ok(found
                .is_some_and(|found| text(&found, "/volumeBindingMode") == "WaitForFirstConsumer")),
            Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => Ok(false),
            Err(error) => Err(fault_of(
                &format!("the StorageClass {class}"),
                false,
                &error,
            )),
        }
    }
}
