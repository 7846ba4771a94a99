//! Delays a promotion while objects fail on the canary, on any host.

use configurator_core::canary::CanaryProgress;
use configurator_core::canary::health::Hold;

use crate::resource::{HostCondition, HostStatus};

/// The condition in a host's entry with which it delays the promotion.
const CANARY_HEALTHY: &str = "CanaryHealthy";

/// Returns the condition that tells the other hosts about a hold.
pub(crate) fn condition(hold: Hold) -> HostCondition {
    let (reason, message) = match hold {
        Hold::Failing(count) => (
            "ObjectsFailing",
            format!("{count} of the canary's objects have failed, are retrying or are delayed"),
        ),
        Hold::Running(count) => (
            "ObjectsRunning",
            format!("{count} of the canary's objects are in their first attempt"),
        ),
    };
    HostCondition {
        type_: CANARY_HEALTHY.to_owned(),
        reason: reason.to_owned(),
        message,
    }
}

/// Returns why the promotion must wait, however many runs have succeeded.
pub(crate) fn reason(
    local: Option<&HostCondition>,
    others: &[HostStatus],
    progress: CanaryProgress,
) -> Option<String> {
    let of_host = |host: &HostStatus| {
        let hold = host
            .conditions
            .iter()
            .find(|found| found.type_ == CANARY_HEALTHY)?;
        Some(format!("{} on host {}", hold.message, host.name))
    };
    let unknown = || "a host has not reported on the canary".to_owned();
    local
        .map(|hold| hold.message.clone())
        .or_else(|| others.iter().find_map(of_host))
        .or_else(|| progress.objects.is_none().then(unknown))
}

#[cfg(test)]
mod tests {
    use configurator_core::queue::CanaryObjects;

    use super::*;
    use crate::configurator::status::{ObservedState, host_status};

    #[test]
    fn any_host_holds_a_canary() {
        let host = |hold: Option<Hold>| {
            let state = ObservedState {
                canary_hold: hold.map(condition),
                ..ObservedState::default()
            };
            [host_status(&state, "b", 1, 2)]
        };
        let unknown = CanaryProgress::default();
        let known = CanaryProgress {
            objects: Some(CanaryObjects::default()),
            ..unknown
        };
        assert_eq!(reason(None, &host(None), known), None);
        assert!(reason(None, &host(None), unknown).is_some());
        assert_eq!(
            reason(None, &host(Some(Hold::Failing(3))), known).unwrap(),
            "3 of the canary's objects have failed, are retrying or are delayed on host b"
        );
    }
}
