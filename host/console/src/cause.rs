//! The causes for which a person must act, and their remedies.

use configurator_core::fault::FaultKind;
use configurator_core::time::Timestamp;
use configurator_resource::Cause as Reported;

/// One observation that needs a person.
#[derive(Clone)]
pub(crate) struct Finding {
    pub cause: Cause,
    pub message: String,
    pub since: Option<Timestamp>,
}

/// A group of findings with one remedy. Pages show the causes in this order, in which a cause precedes its usual effects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Cause {
    NoHost,
    Shards,
    Unreported,
    Store,
    Server,
    Permission,
    Quota,
    StateKey,
    NotRunning,
    Restored,
    Handler,
    Request,
    UnknownOutcome,
    Step,
    MemberFailed,
    Outdated,
    RolledBack,
    RolloutHalted,
    RolloutHeld,
    Degraded,
    MemberNotReady,
    SetHeld,
    Undone,
    Interrupted,
    Approval,
    Overridden,
}

impl Cause {
    /// Returns the group for the cause that a host has reported.
    pub(crate) const fn of(reported: &Reported) -> Self {
        match reported {
            Reported::Handler => Self::Handler,
            Reported::Permission => Self::Permission,
            Reported::Quota => Self::Quota,
            Reported::Store => Self::Store,
            Reported::Server => Self::Server,
            Reported::UnknownOutcome => Self::UnknownOutcome,
            Reported::Step => Self::Step,
            Reported::Member => Self::MemberFailed,
            Reported::Restored => Self::Restored,
            _ => Self::Request,
        }
    }

    /// Classifies a failed or delayed object in a status without causes.
    pub(crate) fn of_fault(kind: &str) -> Self {
        let cause = FaultKind::from_name(kind).and_then(Self::of_kind);
        cause.unwrap_or(Self::Request)
    }

    const fn of_kind(kind: FaultKind) -> Option<Self> {
        match kind {
            FaultKind::ConfigstoreUnavailable | FaultKind::SecretstoreUnavailable => {
                Some(Self::Store)
            }
            FaultKind::ApiServerUnavailable
            | FaultKind::HttpUnavailable
            | FaultKind::ExtensionUnavailable => Some(Self::Server),
            FaultKind::ResourcePermission => Some(Self::Permission),
            FaultKind::OutcomeUnknown => Some(Self::UnknownOutcome),
            FaultKind::RetryExceedLimit
            | FaultKind::ResourceGeneric
            | FaultKind::ResourceNotFound
            | FaultKind::ResourceConflict
            | FaultKind::ResourceMutation
            | FaultKind::UnsupportedResourceOperation
            | FaultKind::NotSent => None,
        }
    }

    /// Classifies the reason of a condition.
    pub(crate) fn of_condition(reason: &str) -> Option<Self> {
        match reason {
            "Refused"
            | "ServiceAccountForbidden"
            | "CannotImpersonate"
            | "CapabilityMissing"
            | "WatchNotAllowed"
            | "WatchForbidden"
            | "PolicyDenied" => Some(Self::Permission),
            "QuotaExceeded" => Some(Self::Quota),
            "RolledBack" => Some(Self::RolledBack),
            "Pinned" => Some(Self::Overridden),
            "RolloutHeld" => Some(Self::RolloutHeld),
            "RolloutHalted" => Some(Self::RolloutHalted),
            "StateKeyLost" | "StateKeyReplaced" => Some(Self::StateKey),
            "ObjectsRestored" => Some(Self::Restored),
            "SourceUnavailable" => Some(Self::Server),
            _ => FaultKind::from_name(reason).and_then(Self::of_kind),
        }
    }

    /// Returns whether something has failed, as opposed to waiting.
    pub(crate) fn is_failure(self) -> bool {
        self <= Self::MemberFailed
    }

    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::NoHost => "No host is alive",
            Self::Shards => "Shards without a holder",
            Self::Unreported => "Status unknown",
            Self::Outdated => "Status outdated",
            Self::Store => "Store unavailable",
            Self::Server => "Server unavailable",
            Self::Permission => "Missing permission",
            Self::Quota => "Quota exceeded",
            Self::StateKey => "State key at risk",
            Self::Restored => "Held after a restore",
            Self::NotRunning => "Configurator not running",
            Self::Handler => "Handler failed",
            Self::Request => "Run failed",
            Self::UnknownOutcome => "Outcome unknown",
            Self::Step => "Step failed",
            Self::MemberFailed => "Member failed",
            Self::RolledBack => "Canary rolled back",
            Self::RolloutHalted => "Rollout halted",
            Self::RolloutHeld => "Rollout needs an approval",
            Self::Degraded => "Configurator degraded",
            Self::MemberNotReady => "Member not ready",
            Self::SetHeld => "Set needs a decision",
            Self::Undone => "Held by an undo",
            Self::Interrupted => "Work interrupted",
            Self::Approval => "Waiting for approval",
            Self::Overridden => "Manifest overridden",
        }
    }

    /// Returns the remedy, in Markdown.
    pub(crate) const fn remedy(self) -> &'static str {
        match self {
            Self::NoHost => {
                "Start the hosts, or restore their credentials and their permission for Leases. Until then, nothing runs, and all states are outdated."
            }
            Self::Shards => {
                "The other hosts take over the shards of a dead host by themselves. If this lasts, check that they can write Leases and reach the store."
            }
            Self::Unreported => {
                "The hosts need to list and watch Configurators, to patch their status, and to create a Lease for each. Their logs have the error."
            }
            Self::Outdated => {
                "A host usually reports a change within seconds. If this lasts, check that the hosts can watch Configurators and write their status."
            }
            Self::Store => {
                "Check the store's server, disk and credentials. The runs continue by themselves when it responds again."
            }
            Self::Server => {
                "Check the server that the message names, and the network to it. The host retries without a limit."
            }
            Self::Permission => {
                "Grant the permission in RBAC, in `spec.capabilities` or in the policy. The Configurator's page has the rule to copy."
            }
            Self::Quota => {
                "Raise the quota that the message names, or free some of it. Then retry the Configurator, or wait for its next attempt."
            }
            Self::StateKey => {
                "Keep the hosts running, and repair the secret as the message says. Without the key, the host refuses the stored sets and machines."
            }
            Self::Restored => "Run `configurator restore` when the restore has ended.",
            Self::Overridden => "Remove the obstacle that the message names, or the field.",
            Self::NotRunning => {
                "Correct the field, the module or the source that the message names. The host then starts the Configurator."
            }
            Self::Handler => {
                "Fix the handler or the object, or roll the Configurator back to its previous module. The handler writes to the host's log, which `configurator logs` reads from the host's Pods."
            }
            Self::Request => {
                "Correct what the message names, then retry the Configurator. A change to the object also starts a new run."
            }
            Self::UnknownOutcome => {
                "Check on the server whether the request took effect. If it did, skip the step on the object's page. Then resume."
            }
            Self::Step => {
                "Follow the guidance of the step on the object's page. If the work has stopped, resume it there."
            }
            Self::MemberFailed => {
                "Correct the member, or the owner from which the handler derives it. The members that depend on it wait until then."
            }
            Self::RolledBack => {
                "Publish a corrected module. `configurator replay --module` compares it with recorded runs."
            }
            Self::RolloutHalted => {
                "Mend the object that the message names, publish a corrected revision, or roll back."
            }
            Self::RolloutHeld => {
                "Review the rehearsal on the Configurator's page. `configurator plan` shows each change."
            }
            Self::Degraded => {
                "Correct what the message names. The Configurator keeps running meanwhile."
            }
            Self::MemberNotReady => {
                "`configurator sets why` shows what the member waits for. The set continues by itself when the member is ready."
            }
            Self::SetHeld => {
                "Confirm the prune, change the termination policy or undo the external change, as the message says."
            }
            Self::Undone => {
                "The members differ from what the owner asks for. Correct the owner, or run `configurator undo --release --yes` for it."
            }
            Self::Interrupted => {
                "Resume the work on the object's page, or start over with `configurator flow restart`."
            }
            Self::Approval => "Review the steps on the object's page, then approve or cancel.",
        }
    }
}
