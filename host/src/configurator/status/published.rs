//! The part of a published status that the host needs later.

use configurator_core::digest::digest_of;
use configurator_resource::ConfiguratorStatus;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

use super::{conditions, troubles};

/// A compact summary of a published status. It suffices to detect a changed status and to preserve the transition times of the conditions.
#[derive(Clone)]
pub struct PublishedStatus {
    digest: String,
    transitions: Box<[Transition]>,
}

/// The last transition time of a condition.
#[derive(Clone)]
pub struct Transition {
    condition: &'static str,
    status: &'static str,
    since: Time,
}

impl PublishedStatus {
    /// Summarizes a status.
    #[must_use]
    pub fn new(status: &ConfiguratorStatus) -> Self {
        Self {
            digest: digest(status),
            transitions: transitions(status),
        }
    }

    /// Returns whether `status` equals the published status.
    #[must_use]
    pub fn matches(&self, status: &ConfiguratorStatus) -> bool {
        self.digest == digest(status)
    }

    /// Returns the last transition time of each condition.
    #[must_use]
    pub fn transitions(&self) -> &[Transition] {
        &self.transitions
    }
}

impl Transition {
    /// Returns when the condition changed to this status, or `None` if it has a different status.
    pub(super) fn of<'a>(all: &'a [Self], condition: &str, status: &str) -> Option<&'a Time> {
        let found = all
            .iter()
            .find(|item| item.condition == condition && item.status == status);
        found.map(|item| &item.since)
    }
}

/// Returns the last transition time of each condition in a status. Omits conditions that a host does not publish.
#[must_use]
pub fn transitions(status: &ConfiguratorStatus) -> Box<[Transition]> {
    const STATUSES: [&str; 3] = ["True", "False", "Unknown"];
    let intern = |all: &[&'static str], text: &str| all.iter().copied().find(|item| *item == text);
    let transitions = status.conditions.iter().filter_map(|condition| {
        Some(Transition {
            condition: intern(&conditions::ALL, &condition.type_)
                .or_else(|| intern(&troubles::ALL, &condition.type_))
                .or_else(|| intern(&[conditions::DURABLE, conditions::CACHED], &condition.type_))?,
            status: intern(&STATUSES, &condition.status)?,
            since: condition.last_transition_time.clone(),
        })
    });
    transitions.collect()
}

fn digest(status: &ConfiguratorStatus) -> String {
    let text = serde_json::to_vec(status).unwrap_or_default();
    digest_of([text.as_slice()])
}
