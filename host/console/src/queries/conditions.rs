//! What the host says about an object in the object's own condition `Ready`. Unlike the status of a Configurator, that has room for all.

use configurator_cluster::objects::{self, items, text};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_host::internal::worker::MAX_LISTED;
use configurator_resource::{Configurator, key_of};
use kube::api::{DynamicObject, ListParams};
use kube::core::Selector;
use kube::{Client, discovery};

use crate::Error;

/// The state of an object's latest run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunState {
    /// It has failed for good.
    Failed,
    /// It has failed, and the host tries again.
    Retrying,
    /// It waits, as for a member.
    Waiting,
    /// It has succeeded, but the object has changed since.
    Outdated,
    /// It has succeeded.
    Ready,
}

impl RunState {
    /// Returns the word for people.
    #[must_use]
    pub const fn title(self) -> &'static str {
        match self {
            Self::Failed => "Failed",
            Self::Retrying => "Retrying",
            Self::Waiting => "Not ready",
            Self::Outdated => "Outdated",
            Self::Ready => "Ready",
        }
    }

    pub(crate) const fn is_failure(self) -> bool {
        matches!(self, Self::Failed | Self::Retrying)
    }
}

/// The condition of an object.
#[derive(Debug, Clone)]
pub struct OwnCondition {
    /// The state.
    pub state: RunState,
    /// The error, or what the object waits for.
    pub message: String,
    pub(crate) since: Option<Timestamp>,
}

impl OwnCondition {
    /// Reads the condition. It is the host's only if the Configurator has `statusConditions`.
    pub(crate) fn of(object: &DynamicObject) -> Option<Self> {
        let all = items(&object.data, "/status/conditions");
        let find = |name: &str| all.iter().find(|it| text(it, "/type") == name);
        let ready = find("Ready")?;
        let observed = object.data.pointer("/status/observedGeneration");
        let is_outdated = (observed.and_then(serde_json::Value::as_i64))
            .is_some_and(|it| Some(it) < object.metadata.generation);
        let is_stalled = find("Stalled").is_some_and(|it| text(it, "/status") == "True");
        Some(Self {
            state: match (text(ready, "/status"), text(ready, "/reason")) {
                ("True", _) if is_outdated => RunState::Outdated,
                ("True", _) => RunState::Ready,
                _ if is_stalled => RunState::Failed,
                (_, "Retrying") => RunState::Retrying,
                _ => RunState::Waiting,
            },
            message: text(ready, "/message").to_owned(),
            since: text(ready, "/lastTransitionTime").parse().ok(),
        })
    }
}

/// Returns whether objects may be failing that the status of their Configurator does not name. A suspended one has forgotten all.
#[must_use]
pub fn may_omit_failures(configurator: &Configurator) -> bool {
    configurator.spec.suspend
        || configurator.status.as_ref().is_some_and(|status| {
            let counts = status.counts.unwrap_or_default();
            let listed = status.failures.len() + status.delayed.len();
            counts.failed.saturating_add(counts.delayed) > listed as u64
                || status.retrying.len() >= MAX_LISTED
        })
}

/// Returns the objects of a Configurator with `statusConditions` whose own condition shows a failure.
///
/// # Errors
/// Fails if the objects cannot be listed.
pub async fn failing_objects(
    client: &Client,
    configurator: &Configurator,
) -> Result<Vec<(ObjectRef, OwnCondition)>, Error> {
    let (watch, mut found) = (&configurator.spec.watch, Vec::new());
    let Some(kind) = watch.group_version_kind() else {
        return Ok(found);
    };
    let (resource, _) = discovery::pinned_kind(client, &kind).await?;
    let api = objects::api_for(client.clone(), &resource, &configurator.key().namespace);
    let labels = Selector::try_from(watch.label_selector.clone()).unwrap_or_default();
    let params = ListParams::default().labels_from(&labels);
    let mut next = Some(params.fields(&watch.field_selector).limit(500));
    while let Some(params) = next {
        let page = api.list(&params).await?;
        next = objects::next_page(params, &page.metadata);
        let all = (page.iter()).filter_map(|it| Some((key_of(it), OwnCondition::of(it)?)));
        found.extend(all.filter(|(key, own)| {
            own.state.is_failure()
                && (watch.namespaces.is_empty() || watch.namespaces.contains(&key.namespace))
        }));
    }
    Ok(found)
}
