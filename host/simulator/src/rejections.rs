//! The members of sets that a server still rejects when a scenario ends. A scenario settles while the host waits to retry them.

use configurator_core::request::ObjectRef;
use configurator_resource::Cause;
use configurator_resource::object_set::ObjectSet;

use crate::golden::GoldenFile;
use crate::outcome::Outcome;
use crate::scenario::Scenario;

/// The explanations of the rejected members that a scenario does not expect.
#[derive(Default)]
pub struct Rejections {
    /// Those that fail the scenario.
    pub failures: Vec<String>,
    /// Those that a matching golden file with `runs` has accepted. Such a file may be older than `expect.rejected`.
    pub warnings: Vec<String>,
}

impl Rejections {
    /// Judges the rejected members of an outcome.
    #[must_use]
    pub fn of(outcome: &Outcome, scenario: &Scenario, golden: &GoldenFile) -> Self {
        let unexpected = outcome
            .unreported_rejections()
            .filter(|member| !scenario.expect.rejected.contains(&member.name));
        let texts = Vec::from_iter(unexpected.map(RejectedMember::explain));
        let is_accepted =
            !texts.is_empty() && golden.has_runs && golden.differences(outcome).is_empty();
        let (warnings, failures) = texts.into_iter().partition(|_| is_accepted);
        Self { failures, warnings }
    }
}

/// A member whose last action a server rejected.
#[derive(Debug, Clone)]
pub(crate) struct RejectedMember {
    /// The owner, as in `expect.failures`.
    pub(crate) owner: String,
    /// The member, as in `expect.rejected`.
    pub(crate) name: String,
    pub(crate) reason: String,
}

impl RejectedMember {
    /// Returns the rejected members that the status of a set lists.
    pub(crate) fn all_of(set: &ObjectSet) -> Vec<Self> {
        let Some(status) = &set.status else {
            return Vec::new();
        };
        let owner = ObjectRef {
            namespace: set.spec.owner.namespace.clone(),
            name: set.spec.owner.name.clone(),
        };
        status
            .causes
            .iter()
            .filter(|listed| {
                matches!(
                    listed.cause,
                    Cause::Request | Cause::Permission | Cause::Quota
                )
            })
            .filter_map(|listed| {
                status
                    .members
                    .iter()
                    .find(|member| member.object == listed.object)
            })
            .map(|member| Self {
                owner: owner.to_string(),
                name: member.object.clone(),
                reason: member.reason.clone(),
            })
            .collect()
    }

    /// Returns the cause, and what to do about it.
    fn explain(&self) -> String {
        let Self {
            owner,
            name,
            reason,
        } = self;
        format!(
            "a member of {owner} is rejected: {reason}\nfix the cause, or add {name:?} to expect.rejected"
        )
    }
}
