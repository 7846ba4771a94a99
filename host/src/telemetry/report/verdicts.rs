//! The conditions of statuses, and the reasons why a Configurator does not run.

use configurator_core::time::Timestamp;
use configurator_resource::MissingPermission;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

use super::reason::Reason;

/// Names of conditions.
pub mod conditions {
    /// The newest generation runs, and its objects are listed.
    pub const READY: &str = "Ready";
    /// The host is working toward running the newest generation.
    pub(crate) const RECONCILING: &str = "Reconciling";
    /// The newest generation cannot run until a user changes the Configurator or the rule that forbids it.
    pub(crate) const STALLED: &str = "Stalled";
    /// The host has fetched and checked the module of this generation, and has read its description.
    pub(crate) const MODULE_LOADED: &str = "ModuleLoaded";
    /// Every object that existed at startup has settled, which means that it no longer delays the host's readiness.
    pub(crate) const BOOTSTRAPPED: &str = "Bootstrapped";
    /// Something is wrong, but the Configurator keeps running.
    pub(crate) const DEGRADED: &str = "Degraded";
    /// The cluster grants the permissions that the Configurator needs.
    pub(crate) const PERMITTED: &str = "Permitted";
    /// The handlers' data and the host's own state outlive the host. The status has this condition only while it is false.
    pub(crate) const DURABLE: &str = "Durable";
    /// The read cache works. Present with `spec.cache`, and while cached reads go to the server.
    pub const CACHED: &str = "Cached";
    /// The names of the conditions that every status has.
    pub const ALL: [&str; 7] = [
        READY,
        RECONCILING,
        STALLED,
        MODULE_LOADED,
        BOOTSTRAPPED,
        DEGRADED,
        PERMITTED,
    ];
}

/// The reason why the newest generation of a Configurator does not run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The reason, in CamelCase.
    pub reason: &'static str,
    /// A description of the problem and how to fix it.
    pub message: String,
    /// True if the cause may disappear without a change to the Configurator. The host then retries.
    pub may_change: bool,
    /// True if an external rule forbids the Configurator, so that an earlier generation must stop as well.
    pub is_denial: bool,
    /// True if the host denies only because it cannot read the rules. Runs stop, but webhooks stay registered.
    pub is_doubt: bool,
    /// The permission whose absence is the cause.
    pub missing: Option<Box<MissingPermission>>,
}

impl Refusal {
    /// Creates a refusal that only a change to the Configurator resolves.
    pub(crate) fn new(reason: Reason, message: String) -> Self {
        Self {
            reason: reason.name(),
            message,
            may_change: false,
            is_denial: false,
            is_doubt: false,
            missing: None,
        }
    }

    /// Creates a temporary refusal. The host retries, and an earlier generation keeps running.
    pub(crate) fn temporary(reason: Reason, message: String) -> Self {
        Self {
            may_change: true,
            ..Self::new(reason, message)
        }
    }

    /// Creates a refusal for a Configurator that an external rule forbids. The host stops an earlier generation, and retries.
    pub(crate) fn denied(reason: Reason, message: String) -> Self {
        Self {
            is_denial: true,
            ..Self::temporary(reason, message)
        }
    }

    pub(crate) fn is(&self, reason: Reason) -> bool {
        self.reason == reason.name()
    }

    /// Returns whether the spec itself is wrong, whatever module it names.
    pub(crate) fn is_of_spec(&self) -> bool {
        self.is(Reason::Invalid)
    }

    /// Returns whether the refusal lasts until a user changes something. The host still retries if the fix may be outside the Configurator.
    pub(crate) fn is_final(&self) -> bool {
        self.is_denial || !self.may_change
    }
}

pub(crate) fn to_kubernetes_time(now: Timestamp) -> Time {
    Time(
        k8s_openapi::jiff::Timestamp::from_second(now.as_millis().div_euclid(1000))
            .unwrap_or_default(),
    )
}
