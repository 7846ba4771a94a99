//! What keeps a Configurator from working or its objects from being deleted, as its conditions describe it.

use configurator_core::fault::FaultKind;
use configurator_core::request::SinkName;
use configurator_resource::{FailureStatus, HostStatus, MissingPermission, SetsDeletionSpec};

use super::conditions::{DEGRADED, READY};
use super::{MAX_LIST_SIZE, ObservedState, newest};
use crate::telemetry::report::reason::Reason;
use crate::tenancy::permissions::PermissionVerdict;

/// Returns the reason and the message for a Configurator that is not ready, although its newest generation may run.
pub(super) fn to_readiness(state: &ObservedState) -> Option<(&'static str, String)> {
    if let (true, Some(cause)) = (state.is_deleting, &state.unreleased) {
        // With `Block`, an earlier generation can do the work.
        let needs_load = state
            .remaining_sets
            .is_some_and(|policy| policy != SetsDeletionSpec::Block || state.running.is_none());
        let message = match state.blocking_refusal().filter(|_| needs_load) {
            Some(refusal) => format!(
                "{cause}. The host removes no set until you resolve {}: {}",
                refusal.reason, refusal.message
            ),
            None => cause.clone(),
        };
        return Some(("DeletionBlocked", message));
    }
    if state.running.is_none() || state.blocking_refusal().is_some() || state.is_suspended {
        return None;
    }
    if state.unregistered.is_some() {
        return state.unregistered.clone();
    }
    if let Some(error) = &state.report.watch_error
        && matches!(state.report.watch_status, Some(403..=405))
    {
        let advice = match state.report.watch_status {
            Some(403) => "; `configurator rbac --separate -f FILE` prints the roles to apply",
            _ => "",
        };
        return Some((Reason::WatchFailed.name(), format!("{error}{advice}")));
    }
    let Some(verdict @ PermissionVerdict::Refused { .. }) = &state.permitted else {
        return None;
    };
    // Capabilities may declare more than the handlers use.
    let is_needed = state.lacks_access
        || state.report.parked.contains_key(&SinkName::Kubernetes)
        || state
            .report
            .failures
            .iter()
            .any(|failed| failed.kind == FaultKind::ResourcePermission.name());
    is_needed.then(|| ("PermissionsDenied", verdict.condition().2))
}

/// Returns the reason and the message of another host that cannot list its objects: it refuses the Configurator, or its watch fails.
pub(super) fn to_listing(host: &HostStatus) -> Option<(&str, String)> {
    let degraded = host.degraded.as_ref().filter(|_| !host.is_listed)?;
    let reason = degraded.reason.as_str();
    // A host that is merely starting can report these.
    let is_unrelated = Reason::parse(reason).is_some_and(Reason::allows_listing);
    (!is_unrelated).then(|| {
        (
            reason,
            format!("on host {}: {}", host.name, degraded.message),
        )
    })
}

pub(super) fn missing_permissions(state: &ObservedState) -> Vec<MissingPermission> {
    if let Some(PermissionVerdict::Refused { permissions, .. }) = &state.permitted {
        return Vec::from_iter(permissions.iter().cloned().map(Into::into));
    }
    let refusal = state.refusal.as_ref();
    Vec::from_iter(refusal.and_then(|refusal| refusal.missing.as_deref().cloned()))
}

/// Adds the command that ends deletions to the message of a condition that may hold them up.
pub(super) fn with_way_out(
    state: &ObservedState,
    others: &[HostStatus],
    condition: (&str, &str, &str),
    message: String,
) -> String {
    let (name, status, reason) = condition;
    let holds_up = match (name, status, Reason::parse(reason)) {
        (
            _,
            _,
            Some(
                Reason::HotLoop
                | Reason::Pinned
                | Reason::RunningPrevious
                | Reason::RolloutHeld
                | Reason::RolloutHalted,
            ),
        ) => false,
        // The previous revision still runs the deletions.
        _ if state.running.is_some()
            && (state.refusal.as_ref()).is_some_and(|refusal| refusal.reason == reason) =>
        {
            state.report.has_deletions
        }
        // In these states, the host does not see which objects are being deleted.
        (READY, "False", _)
        | (DEGRADED, "True", Some(Reason::ObjectsRestored | Reason::WatchFailed)) => true,
        (DEGRADED, "True", _) => {
            // Other hosts do not report their deletions.
            let is_unknown = |host: &HostStatus| host.shards > 0 && host.degraded.is_some();
            state.report.has_deletions
                || state.unreleased.is_some()
                || others.iter().any(is_unknown)
        }
        _ => false,
    };
    match &state.release_command {
        Some(command) if holds_up => format!(
            "{message}. If this holds up a deletion, `{command}` ends it without the cleanup"
        ),
        _ => message,
    }
}

pub(super) fn retrying(state: &ObservedState, others: &[HostStatus]) -> Vec<FailureStatus> {
    let all = state
        .report
        .retrying
        .iter()
        .chain(others.iter().flat_map(|other| &other.retrying));
    newest(
        all.cloned().collect(),
        |failure| &failure.time,
        MAX_LIST_SIZE,
    )
}
