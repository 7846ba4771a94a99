//! Delays a promotion while objects fail on the canary, on any host.

use configurator_core::canary::CanaryProgress;
use configurator_core::canary::health::Hold;
use configurator_resource::{HostCanaryStatus, HostCondition, HostStatus};

/// The condition in a host's entry with which it delays the promotion.
const CANARY_HEALTHY: &str = "CanaryHealthy";

/// The condition with which a host says that its objects can finish no further run before the promotion.
const CANARY_PROGRESSING: &str = "CanaryProgressing";

/// Returns that condition, if all objects without a finished run wait for the promotion. `waiting` has their number, and one member.
pub(crate) fn deadlock(
    local: &HostCanaryStatus,
    waiting: Option<(usize, String)>,
) -> Option<HostCondition> {
    let (_, member) = waiting
        .filter(|(count, _)| local.awaited > 0 && *count as u64 >= u64::from(local.awaited))?;
    Some(HostCondition {
        type_: CANARY_PROGRESSING.to_owned(),
        reason: "AwaitsPromotion".to_owned(),
        message: format!("it must recreate {member}, which only a promoted module may do"),
    })
}

/// Returns the cause, if every host that lacks runs has such a condition.
pub(crate) fn deadlock_of_all(
    local: &HostCanaryStatus,
    own: Option<&HostCondition>,
    others: &[HostStatus],
) -> Option<String> {
    let lacking = others.iter().filter(|host| {
        host.shards > 0
            && host
                .canary
                .as_ref()
                .is_some_and(|canary| canary.awaited > 0)
    });
    let others = lacking.map(|host| {
        host.conditions
            .iter()
            .find(|found| found.type_ == CANARY_PROGRESSING)
    });
    let all: Option<Vec<_>> = (local.awaited > 0)
        .then_some(own)
        .into_iter()
        .chain(others)
        .collect();
    Some(all?.first()?.message.clone())
}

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

/// Returns that condition while the host has yet to learn whether failures count against the canary.
pub(crate) fn of_suspects(count: usize) -> Option<HostCondition> {
    (count > 0).then(|| HostCondition {
        type_: CANARY_HEALTHY.to_owned(),
        reason: "ObjectsFailing".to_owned(),
        message: format!("{count} of the canary's objects have failed, and the host plans whether the stable module would too"),
    })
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
