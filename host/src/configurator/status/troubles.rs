//! The conditions that appear only while they are false. `Degraded` has room for one reason, so each thing that the running generation
//! depends on has a condition of its own.

use configurator_core::fault::FaultKind;
use configurator_core::request::SinkName;
use configurator_resource::{HostCondition, HostStatus};

use super::{ObservedState, WEBHOOK_FAILING, objects_trouble};
use crate::telemetry::report::reason::Reason;

const WATCHING: &str = "Watching";
const STORES_AVAILABLE: &str = "StoresAvailable";
const SERVERS_AVAILABLE: &str = "ServersAvailable";
const SOURCE_AVAILABLE: &str = "SourceAvailable";
const WEBHOOKS_READY: &str = "WebhooksReady";
const CONVERSION_GUARDED: &str = "ConversionGuarded";
const STATE_KEY_INTACT: &str = "StateKeyIntact";
const REVISION_STORED: &str = "RevisionStored";
const CALLS_TIMELY: &str = "CallsTimely";
const READS_FOLLOWED: &str = "ReadsFollowed";
const EFFECTIVE: &str = "Effective";
const PARAMETERS_CURRENT: &str = "ParametersCurrent";
const OBJECTS_HEALTHY: &str = "ObjectsHealthy";
const HOSTS_HEALTHY: &str = "HostsHealthy";

pub(super) const ALL: [&str; 14] = [
    WATCHING,
    STORES_AVAILABLE,
    SERVERS_AVAILABLE,
    SOURCE_AVAILABLE,
    WEBHOOKS_READY,
    CONVERSION_GUARDED,
    STATE_KEY_INTACT,
    REVISION_STORED,
    CALLS_TIMELY,
    READS_FOLLOWED,
    EFFECTIVE,
    PARAMETERS_CURRENT,
    OBJECTS_HEALTHY,
    HOSTS_HEALTHY,
];

/// The maximum length of a message, in characters.
const MAX_MESSAGE: usize = 4096;

/// Returns the conditions that are false on any host. `degraded` is the reason of `Degraded`.
pub(super) fn of_all_hosts(
    state: &ObservedState,
    others: &[HostStatus],
    degraded: &str,
) -> Vec<HostCondition> {
    let on = |host: &HostStatus, message: &str| format!("on host {}: {message}", host.name);
    let mut found = of_host(state);
    for host in others {
        found.extend(
            host.conditions
                .iter()
                .map(|other| condition(&other.type_, (&other.reason, on(host, &other.message)))),
        );
    }
    let objects = objects_trouble(state, others)
        .filter(|(reason, _)| *reason != degraded && state.running.is_some());
    found.extend(objects.map(|trouble| condition(OBJECTS_HEALTHY, trouble)));
    // Another host may refuse what this host runs.
    let hidden = others
        .iter()
        .filter(|_| degraded != Reason::HostDegraded.name())
        .find_map(|host| {
            let other = host.degraded.as_ref()?;
            let is_shown = other.reason == degraded
                || Reason::parse(&other.reason).is_some_and(Reason::is_of_objects)
                || state
                    .refusal
                    .as_ref()
                    .is_some_and(|refusal| refusal.reason == other.reason)
                || host
                    .conditions
                    .iter()
                    .any(|shown| shown.message == other.message);
            (!is_shown).then(|| condition(HOSTS_HEALTHY, (&other.reason, on(host, &other.message))))
        });
    found.extend(hidden);
    // What every host says about the manifest must not hide the override of one host.
    found.sort_by_key(|found| found.reason == Reason::FieldsIgnored.name());
    let first = |name: &&str| found.iter().find(|found| found.type_ == *name).cloned();
    ALL.iter().filter_map(first).collect()
}

/// Returns the conditions that are false on this host.
pub(super) fn of_host(state: &ObservedState) -> Vec<HostCondition> {
    let report = &state.report;
    let watch = report
        .watch_error
        .clone()
        .map(|error| match report.watch_status {
            Some(403) => ("WatchForbidden", error),
            _ => (Reason::WatchFailed.name(), error),
        });
    let source = state.running_source_error.as_ref().map(|error| {
        (
            "SourceUnavailable",
            format!("the running module may be stale: {error}"),
        )
    });
    let of_worker = [
        (WATCHING, watch),
        (STORES_AVAILABLE, parked(state, true)),
        (SERVERS_AVAILABLE, parked(state, false)),
        (SOURCE_AVAILABLE, source),
        (REVISION_STORED, state.unstored.clone()),
        (CALLS_TIMELY, report.long_calls.clone()),
        (
            READS_FOLLOWED,
            (report.unfollowed.clone()).map(|message| ("ReadNotFollowed", message)),
        ),
        (EFFECTIVE, state.overridden.clone()),
        (PARAMETERS_CURRENT, state.kept_parameters.clone()),
    ];
    let lasting = [
        (
            WEBHOOKS_READY,
            state
                .unregistered
                .clone()
                .filter(|(reason, _)| *reason != Reason::Registering.name())
                .or_else(|| state.unserved.clone())
                .or_else(|| Some((WEBHOOK_FAILING, state.failing_webhooks.clone()?))),
        ),
        (CONVERSION_GUARDED, state.unguarded_conversion.clone()),
        (STATE_KEY_INTACT, state.key_risk.clone()),
    ];
    let all = of_worker
        .into_iter()
        .filter(|_| state.running.is_some())
        .chain(lasting);
    all.filter_map(|(name, trouble)| Some(condition(name, trouble?)))
        .collect()
}

/// Describes the unavailable stores, or the other unavailable servers. The reason is the kind of fault of the first.
fn parked(state: &ObservedState, of_stores: bool) -> Option<(&'static str, String)> {
    let parked = state.report.parked.iter().filter(|(sink, _)| {
        matches!(sink, SinkName::Configstore | SinkName::Secretstore) == of_stores
    });
    let (first, _) = parked.clone().next()?;
    let kind = FaultKind::ALL
        .into_iter()
        .find(|kind| kind.sink() == Some(*first))?;
    let messages = Vec::from_iter(parked.map(|(sink, cause)| describe_parked(*sink, cause)));
    Some((kind.name(), messages.join("; ")))
}

pub(super) fn describe_parked(sink: SinkName, cause: &str) -> String {
    format!("runs are parked until the {sink} sink is available again: {cause}")
}

fn condition(name: &str, (reason, message): (&str, String)) -> HostCondition {
    HostCondition {
        type_: name.to_owned(),
        reason: reason.to_owned(),
        message: message.chars().take(MAX_MESSAGE).collect(),
    }
}
