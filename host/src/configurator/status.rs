//! The status of a Configurator: conditions, counts and failures.

pub(super) mod durability;
mod obstacles;
mod published;
mod troubles;
mod writes;

use configurator_core::time::Timestamp;
use configurator_resource::{
    CanaryStatus, ConfiguratorStatus, CountsStatus, DegradedStatus, DelayStatus, FailureStatus,
    HostCanaryStatus, HostStatus, ModeStatus, RolledBackStatus, RolloutStatus, SecureRandomStatus,
    StageStatus,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use serde::Serialize;

pub use self::published::{PublishedStatus, Transition, transitions};
pub use self::writes::{write, write_host};
use crate::telemetry::report::reason::Reason;
use crate::telemetry::report::verdicts::to_kubernetes_time;
pub use crate::telemetry::report::verdicts::{Refusal, conditions};
use crate::telemetry::report::{MAX_LISTED, WorkerReport};
use crate::tenancy::permissions::PermissionVerdict;

const HOT_LOOP: &str = Reason::HotLoop.name();
pub(super) const PINNED: &str = Reason::Pinned.name();
pub(super) const WEBHOOK_FAILING: &str = Reason::WebhookFailing.name();

/// The maximum size of a list of objects in a status, in bytes. Servers reject objects above about 1.5 MiB.
const MAX_LIST_SIZE: usize = 64 << 10;

/// The maximum combined size of all hosts' object lists, in bytes.
const MAX_HOST_LISTS_SIZE: usize = 512 << 10;

/// The number of digits of a short digest.
const SHORT_DIGEST: usize = 12;

/// The observed state of a Configurator, from which the host builds its status.
#[derive(Debug, Clone, Default)]
pub struct ObservedState {
    /// The newest generation.
    pub generation: i64,
    /// The mode of the newest generation: chain or machine.
    pub mode: Option<ModeStatus>,
    /// True if the newest generation has no chain or machine.
    pub has_only_webhooks: bool,
    /// The generation that runs, with its module's digest.
    pub running: Option<(i64, String)>,
    /// True if the Configurator is suspended, so that no new runs start.
    pub is_suspended: bool,
    /// True if the running generation starts only cleanups, because a store is in memory.
    pub lacks_store: bool,
    /// True if the running generation has `deletion.everyObject`.
    pub claims_every_object: bool,
    /// The reason why the newest generation does not run.
    pub refusal: Option<Refusal>,
    /// The digest of the stable module, or of the module that was stable before the host started.
    pub stable: Option<String>,
    /// The digest of the previous module.
    pub previous: Option<String>,
    /// With a rehearsal, the stable revision.
    pub revision: Option<String>,
    /// With a rehearsal, the previous revision.
    pub previous_revision: Option<String>,
    /// The rollout in progress, or the last one.
    pub rollout: Option<Box<RolloutStatus>>,
    /// The revisions of interrupted rollouts that objects still run.
    pub earlier_revisions: Vec<configurator_resource::EarlierRevisionStatus>,
    /// True if the running generation has a rehearsal or steps.
    pub has_stages: bool,
    /// The reason and the message, while the stable module does not have both its own and the declared parameters.
    pub kept_parameters: Option<(&'static str, String)>,
    /// The secure random numbers that the running modules get.
    pub secure_random: Option<SecureRandomStatus>,
    /// The canary, with its progress on all hosts.
    pub canary: Option<CanaryStatus>,
    /// The progress of the canary on this host.
    pub local_canary: Option<HostCanaryStatus>,
    /// The reason why this host's objects delay the promotion.
    pub canary_hold: Option<configurator_resource::HostCondition>,
    /// The condition with which this host says that its objects wait for the promotion.
    pub canary_deadlock: Option<configurator_resource::HostCondition>,
    /// The canary that was rolled back last.
    pub rolled_back: Option<RolledBackStatus>,
    /// True if a module of the newest generation has `source`. The Configurator is then ready only while the declared code runs.
    pub has_source_code: bool,
    /// The message, while `spec.module.digest` pins another module than the declared one.
    pub pinned: Option<String>,
    /// The reason why the running module may be older than the module at its source.
    pub source_error: Option<String>,
    /// The error of the running generation's source. `source_error` is about the newest generation.
    pub running_source_error: Option<String>,
    /// The reason and the message, while fields of the manifest do not apply.
    pub overridden: Option<(&'static str, String)>,
    /// The reason and the message, while a restart would lose the state key.
    pub key_risk: Option<(&'static str, String)>,
    /// The reason and the message, while a new host could not start from the running revision.
    pub unstored: Option<(&'static str, String)>,
    /// The worker's latest report.
    pub report: WorkerReport,
    /// The result of the latest permission review.
    pub permitted: Option<PermissionVerdict>,
    /// True if the cluster refuses a permission on the watched objects themselves.
    pub lacks_access: bool,
    /// True if the Configurator has rules for a config store that is lost with the host.
    pub has_volatile_keys: bool,
    /// True if the Configurator needs records or secrets that are lost with the host.
    pub has_volatile_state: bool,
    /// The reason and the message, while the cluster may not call the webhooks.
    pub unregistered: Option<(&'static str, String)>,
    /// The reason and the message, while a refusal leaves all declared webhooks without handlers.
    pub unserved: Option<(&'static str, String)>,
    /// The message, while webhook handlers have failed lately on this host.
    pub failing_webhooks: Option<String>,
    /// The reason and the message, while a replacement of the converted CRD would lose fields or go unnoticed.
    pub unguarded_conversion: Option<(&'static str, String)>,
    /// True if the Configurator is being deleted.
    pub is_deleting: bool,
    /// The value of `spec.deletion.sets`, while sets hold up the deletion.
    pub remaining_sets: Option<configurator_resource::SetsDeletionSpec>,
    /// The reason why finalizers remain that the host should remove.
    pub unreleased: Option<String>,
    /// The command that removes the Configurator's finalizers, if it places any.
    pub release_command: Option<String>,
}

impl ObservedState {
    const fn awaits_store(&self) -> bool {
        self.lacks_store && self.running.is_some() && !self.has_only_webhooks
    }

    /// Returns the reason and the message of a rollout with stages that has not reached all objects.
    fn unfinished_rollout(&self) -> Option<(Reason, String)> {
        if self.running.is_none() || self.refusal.is_some() || self.is_suspended {
            return None;
        }
        if let Some(rolled_back) = self.rolled_back.as_ref().filter(|_| self.has_stages) {
            return Some((Reason::RolledBack, rolled_back.message.clone()));
        }
        let rollout = self.rollout.as_ref()?;
        let reason = match rollout.stage {
            // A plain canary has a status only for the objects that it has added.
            StageStatus::Canary if !self.has_stages => return None,
            StageStatus::Promoted
                if [&self.revision, &self.stable].contains(&&Some(rollout.revision.clone())) =>
            {
                return None;
            }
            StageStatus::Rehearsing | StageStatus::Canary | StageStatus::Promoted => {
                Reason::RollingOut
            }
            StageStatus::Held => Reason::RolloutHeld,
            StageStatus::Halted => Reason::RolloutHalted,
        };
        Some((reason, rollout.message.clone()))
    }

    /// Returns the refusal that keeps the newest generation from running. Returns `None` if the host refused only a newer built module of
    /// the running generation, because that generation continues with its current module.
    fn blocking_refusal(&self) -> Option<&Refusal> {
        let runs_newest = self
            .running
            .as_ref()
            .is_some_and(|(generation, _)| *generation == self.generation);
        self.refusal
            .as_ref()
            .filter(|refusal| !runs_newest || self.has_source_code || refusal.is_of_spec())
    }
}

/// Builds the status from this host's state and from the reports of the `others`, the hosts that share the objects. Unchanged conditions
/// keep their transition times from `before`.
#[must_use]
pub fn status_of(
    state: &ObservedState,
    others: &[HostStatus],
    before: &[Transition],
    now: Timestamp,
) -> ConfiguratorStatus {
    let degraded = degraded(state, others);
    let troubles = troubles::of_all_hosts(state, others, degraded.1);
    let conditions = [
        (conditions::READY, ready_condition(ready(state, others))),
        (
            conditions::RECONCILING,
            boolean_condition(reconciling(state, others)),
        ),
        (conditions::STALLED, boolean_condition(stalled(state))),
        (
            conditions::MODULE_LOADED,
            boolean_condition(module_loaded(state)),
        ),
        (
            conditions::BOOTSTRAPPED,
            boolean_condition(bootstrapped(state, others)),
        ),
        (conditions::DEGRADED, boolean_condition(degraded)),
        (conditions::PERMITTED, permitted(state)),
    ];
    let conditions = conditions
        .into_iter()
        .chain(durability::condition(state).map(|durable| (conditions::DURABLE, durable)))
        .chain(cached(state, others).map(|cached| (conditions::CACHED, cached)))
        .chain(troubles.iter().map(|found| {
            (
                &*found.type_,
                ("False", &*found.reason, found.message.clone()),
            )
        }))
        .map(|(name, (status, reason, message))| {
            let message = obstacles::with_way_out(state, others, (name, status, reason), message);
            let since = Transition::of(before, name, status);
            let since = since.cloned().unwrap_or_else(|| to_kubernetes_time(now));
            Condition {
                type_: name.to_owned(),
                status: status.to_owned(),
                reason: reason.to_owned(),
                message,
                observed_generation: Some(state.generation),
                last_transition_time: since,
            }
        })
        .collect();
    let digest = module_digest(state);
    ConfiguratorStatus {
        observed_generation: Some(state.generation),
        mode: state.mode,
        module: digest.as_deref().map(short_digest),
        module_digest: digest,
        previous_module_digest: state.previous.clone(),
        revision: state.revision.clone(),
        previous_revision: state.previous_revision.clone(),
        rollout: state.rollout.clone(),
        earlier_revisions: state.earlier_revisions.clone(),
        secure_random: state.secure_random,
        canary: state.canary.clone(),
        rolled_back: state.rolled_back.clone(),
        conditions,
        counts: Some(counts(state, others)),
        failures: failures(state, others),
        retrying: obstacles::retrying(state, others),
        delayed: delayed(state, others),
        missing_permissions: obstacles::missing_permissions(state),
        hosts: Vec::new(),
    }
}

/// Builds this host's entry in the status. `hosts` is the number of hosts that share the objects.
#[must_use]
pub fn host_status(state: &ObservedState, name: &str, shards: u16, hosts: usize) -> HostStatus {
    // Each host has three lists.
    let max_bytes = MAX_HOST_LISTS_SIZE / hosts.max(1) / 3;
    let report = &state.report;
    let refusal = state.refusal.as_ref();
    let refusal = refusal.map(|refusal| (true, refusal.reason, refusal.message.clone()));
    let (is_degraded, reason, message) = refusal.unwrap_or_else(|| degraded(state, &[]));
    let mut conditions = troubles::of_host(state);
    conditions.extend(state.canary_hold.clone());
    conditions.extend(state.canary_deadlock.clone());
    HostStatus {
        name: name.to_owned(),
        observed_generation: state.generation,
        shards,
        is_listed: report.is_listed,
        is_bootstrapped: report.is_bootstrapped,
        counts: counts(state, &[]),
        degraded: is_degraded.then(|| DegradedStatus {
            reason: reason.to_owned(),
            message,
        }),
        conditions,
        // A CRD that has `spec.cache` has this field too.
        uncached: report.uncached.clone().filter(|_| report.has_cache),
        module_digest: module_digest(state),
        canary: state.local_canary.clone(),
        rolled_back: state.rolled_back.clone(),
        failures: newest(report.failures.clone(), |failure| &failure.time, max_bytes),
        retrying: newest(report.retrying.clone(), |failure| &failure.time, max_bytes),
        delayed: newest(report.delayed.clone(), |delay| &delay.time, max_bytes),
    }
}

/// Returns the digest of the stable module. While nothing runs, returns the digest of the module that ran before the host started, so that
/// a canary can use it as the stable module.
fn module_digest(state: &ObservedState) -> Option<String> {
    let running = state.running.as_ref().map(|(_, digest)| digest);
    running.or(state.stable.as_ref()).cloned()
}

/// Returns the first digits of a digest.
fn short_digest(digest: &str) -> String {
    let digits = digest.rsplit(':').next().unwrap_or_default();
    digits.chars().take(SHORT_DIGEST).collect()
}

fn counts(state: &ObservedState, others: &[HostStatus]) -> CountsStatus {
    let local = state.report.counts;
    let mut counts = CountsStatus {
        objects: local.objects as u64,
        failed: local.failed as u64,
        delayed: local.delayed as u64,
        unready: state.report.unready_sets as u64,
    };
    for other in others {
        counts.objects = counts.objects.saturating_add(other.counts.objects);
        counts.failed = counts.failed.saturating_add(other.counts.failed);
        counts.delayed = counts.delayed.saturating_add(other.counts.delayed);
        counts.unready = counts.unready.saturating_add(other.counts.unready);
    }
    counts
}

fn failures(state: &ObservedState, others: &[HostStatus]) -> Vec<FailureStatus> {
    let others = others.iter().flat_map(|other| &other.failures);
    let all = state.report.failures.iter().chain(others).cloned();
    newest(all.collect(), |failure| &failure.time, MAX_LIST_SIZE)
}

fn delayed(state: &ObservedState, others: &[HostStatus]) -> Vec<DelayStatus> {
    let others = others.iter().flat_map(|other| &other.delayed);
    let all = state.report.delayed.iter().chain(others).cloned();
    newest(all.collect(), |delay| &delay.time, MAX_LIST_SIZE)
}

/// Returns the newest items, oldest first: at most [`MAX_LISTED`], and no more than fit into `max_bytes` bytes.
fn newest<T: Serialize>(
    mut all: Vec<T>,
    time: impl Fn(&T) -> &str,
    mut max_bytes: usize,
) -> Vec<T> {
    all.sort_by(|item, other| time(item).cmp(time(other)));
    let mut fits = |item: &&T| {
        let size = serde_json::to_vec(item).map_or(0, |text| text.len());
        let remaining = max_bytes.checked_sub(size);
        max_bytes = remaining.unwrap_or_default();
        remaining.is_some()
    };
    let kept = all.iter().rev().take(MAX_LISTED);
    let kept = kept.take_while(|item| fits(item)).count();
    all.split_off(all.len().saturating_sub(kept))
}

fn ready<'a>(state: &ObservedState, others: &'a [HostStatus]) -> (bool, &'a str, String) {
    if let Some((reason, message)) = obstacles::to_readiness(state) {
        return (false, reason, message);
    }
    match (&state.running, state.blocking_refusal()) {
        (None, Some(refusal)) => (false, refusal.reason, refusal.message.clone()),
        (None, None) => (
            false,
            Reason::Loading.name(),
            "the module is being loaded".into(),
        ),
        (Some(_), _) if !state.report.is_listed => match &state.report.watch_error {
            Some(error) => (false, Reason::WatchFailed.name(), error.clone()),
            None => (
                false,
                Reason::Listing.name(),
                "the watched objects are being listed".into(),
            ),
        },
        (Some(_), _) if others.iter().any(|other| !other.is_listed) => {
            match others.iter().find_map(obstacles::to_listing) {
                Some((reason, message)) => (false, reason, message),
                None => (
                    false,
                    Reason::Listing.name(),
                    "the watched objects are being listed by other hosts".into(),
                ),
            }
        }
        (Some((generation, _)), Some(refusal)) if *generation == state.generation => {
            match refusal.is_of_spec() {
                true => running_earlier_spec(refusal.reason),
                false => running_earlier_text(refusal.reason),
            }
        }
        (Some((generation, _)), Some(refusal)) => (
            false,
            Reason::RunningPrevious.name(),
            format!(
                "{}, because the newest one cannot{}: {}",
                continuing(state, *generation),
                if state.is_suspended { " run" } else { "" },
                refusal.reason
            ),
        ),
        (Some(_), None) if state.awaits_store() => (
            false,
            Reason::StoreInMemory.name(),
            durability::LACKS_STORE.into(),
        ),
        (Some(_), None) if state.is_suspended && state.has_only_webhooks => (
            false,
            Reason::Suspended.name(),
            "spec.suspend is true, but webhooks continue; to end them, delete the Configurator"
                .into(),
        ),
        (Some(_), None) if state.is_suspended => (
            false,
            Reason::Suspended.name(),
            "spec.suspend is true: no new runs start".into(),
        ),
        (Some(_), None) => match module_loaded(state) {
            (false, reason, _) if state.has_source_code => running_earlier_text(reason),
            _ if state.pinned.is_some() => {
                (false, PINNED, state.pinned.clone().unwrap_or_default())
            }
            _ if state.has_only_webhooks => (true, "Running", "the webhooks are served".into()),
            _ => match state.unfinished_rollout() {
                Some((reason, message)) => (reason == Reason::RollingOut, reason.name(), message),
                None => (true, "Running", "runs start when objects change".into()),
            },
        },
    }
}

/// Describes a spec that has changed within its generation, as it does when an earlier CRD drops fields.
fn running_earlier_spec(reason: &str) -> (bool, &'static str, String) {
    let message =
        format!("an earlier spec continues to run, because the stored one cannot: {reason}");
    (false, Reason::RunningPrevious.name(), message)
}

fn running_earlier_text(reason: &str) -> (bool, &'static str, String) {
    let message = format!("an earlier module runs instead of the declared source code: {reason}");
    (false, Reason::RunningPrevious.name(), message)
}

/// Converts the `Ready` condition like [`boolean_condition`], but returns `Unknown` while the Configurator is starting.
fn ready_condition(
    (is_ready, reason, message): (bool, &str, String),
) -> (&'static str, &str, String) {
    match Reason::parse(reason) {
        Some(Reason::Loading | Reason::Listing | Reason::Registering) => {
            ("Unknown", reason, message)
        }
        _ => boolean_condition((is_ready, reason, message)),
    }
}

fn reconciling<'a>(state: &ObservedState, others: &'a [HostStatus]) -> (bool, &'a str, String) {
    if let Some(refusal) = state.blocking_refusal() {
        return match refusal.is_final() {
            false => (true, refusal.reason, refusal.message.clone()),
            true => (false, "Stalled", String::new()),
        };
    }
    match ready(state, others) {
        (false, reason, message) if !Reason::parse(reason).is_some_and(Reason::is_at_rest) => {
            (true, reason, message)
        }
        (true, reason, message) if reason == Reason::RollingOut.name() => (true, reason, message),
        _ => (false, "AsExpected", String::new()),
    }
}

fn stalled(state: &ObservedState) -> (bool, &'static str, String) {
    match state.blocking_refusal() {
        Some(refusal) if refusal.is_final() => (true, refusal.reason, refusal.message.clone()),
        _ if state.awaits_store() => (
            true,
            Reason::StoreInMemory.name(),
            durability::LACKS_STORE.into(),
        ),
        _ => match state.unfinished_rollout() {
            Some((reason, message)) if reason != Reason::RollingOut => {
                (true, reason.name(), message)
            }
            _ => (false, "AsExpected", String::new()),
        },
    }
}

/// Says what the earlier generation does. A restored revision has the generation 0.
fn continuing(state: &ObservedState, generation: i64) -> String {
    let verb = if state.is_suspended {
        "stays suspended"
    } else if state.lacks_store {
        "waits for a durable store"
    } else {
        "continues to run"
    };
    match generation {
        0 => format!("the restored generation {verb}"),
        _ => format!("generation {generation} {verb}"),
    }
}

fn module_loaded(state: &ObservedState) -> (bool, &'static str, String) {
    match (&state.refusal, &state.running) {
        (Some(refusal), Some((generation, _))) => (
            false,
            refusal.reason,
            format!("{}; {}", refusal.message, continuing(state, *generation)),
        ),
        (Some(refusal), None) => (false, refusal.reason, refusal.message.clone()),
        (None, Some((_, digest))) if state.rolled_back.is_some() => {
            let message = state.rolled_back.as_ref().map(|item| item.message.as_str());
            let message = message.unwrap_or_default();
            (
                false,
                Reason::RolledBack.name(),
                format!("{message}; {digest} continues to run"),
            )
        }
        (None, Some((_, digest))) => match (&state.pinned, &state.source_error) {
            (Some(message), _) => (false, PINNED, message.clone()),
            (None, None) => (true, "Loaded", format!("{digest} is loaded")),
            (None, Some(error)) => (
                true,
                "SourceUnavailable",
                format!("{digest} is loaded, but may be stale: {error}"),
            ),
        },
        (None, None) => (
            false,
            Reason::Loading.name(),
            "the module is being loaded".into(),
        ),
    }
}

fn bootstrapped(state: &ObservedState, others: &[HostStatus]) -> (bool, &'static str, String) {
    if state.report.is_bootstrapped && others.iter().all(|other| other.is_bootstrapped) {
        (
            true,
            "Settled",
            "every object that existed at start has been processed".into(),
        )
    } else {
        (
            false,
            "Settling",
            "not every object that existed at start has been processed".into(),
        )
    }
}

fn degraded(state: &ObservedState, others: &[HostStatus]) -> (bool, &'static str, String) {
    let report = &state.report;
    if let (Some(refusal), Some(_)) = (&state.refusal, &state.running) {
        return (true, refusal.reason, refusal.message.clone());
    }
    if let Some(rolled_back) = &state.rolled_back {
        return (true, Reason::RolledBack.name(), rolled_back.message.clone());
    }
    if let Some((reason, message)) = state.unregistered.clone()
        && let Some(Reason::RegistrationFailed | Reason::CertificateInvalid) = Reason::parse(reason)
    {
        return (true, reason, message);
    }
    if let Some((sink, cause)) = report.parked.first_key_value() {
        return (
            true,
            Reason::SinkUnavailable.name(),
            troubles::describe_parked(*sink, cause),
        );
    }
    if let Some((reason, message)) = report.long_calls.clone() {
        return (true, reason, message);
    }
    if let Some((reason, message)) =
        objects_trouble(state, others).or_else(|| state.key_risk.clone())
    {
        return (true, reason, message);
    }
    if let Some(error) = &report.watch_error {
        return (true, Reason::WatchFailed.name(), error.clone());
    }
    if let (Some(message), Some(_)) = (&state.pinned, &state.running) {
        return (true, PINNED, message.clone());
    }
    if let Some(message) = &state.failing_webhooks {
        return (true, WEBHOOK_FAILING, message.clone());
    }
    if let Some((host, degraded)) = others
        .iter()
        .find_map(|other| Some((&other.name, other.degraded.as_ref()?)))
    {
        // A loop belongs to its object, whichever host runs it.
        if degraded.reason == HOT_LOOP {
            return (true, HOT_LOOP, degraded.message.clone());
        }
        let message = format!("on host {host}: {}: {}", degraded.reason, degraded.message);
        return (true, Reason::HostDegraded.name(), message);
    }
    (false, "AsExpected", String::new())
}

/// Returns the reason and the message of the worst problem with objects.
fn objects_trouble(state: &ObservedState, others: &[HostStatus]) -> Option<(&'static str, String)> {
    let report = &state.report;
    let mut failed = report
        .failures
        .iter()
        .chain(others.iter().flat_map(|other| &other.failures));
    if failed.any(|failure| failure.kind == crate::telemetry::report::RESTORED) {
        let message = "the host holds objects that were restored from a backup; see status.failures, and run `configurator restore`";
        return Some((Reason::ObjectsRestored.name(), message.into()));
    }
    match counts(state, others).failed {
        0 => {}
        1 => {
            let message = "1 object has failed; see status.failures";
            return Some((Reason::ObjectsFailed.name(), message.into()));
        }
        number => {
            let message = format!("{number} objects have failed; see status.failures");
            return Some((Reason::ObjectsFailed.name(), message));
        }
    }
    if let Some(newest) = obstacles::retrying(state, others).pop() {
        return Some((
            Reason::ObjectsRetrying.name(),
            format!(
                "the last attempt for {} has failed; see status.retrying",
                newest.name
            ),
        ));
    }
    if let Some(cause) = &state.unreleased {
        return Some((Reason::FinalizersRemain.name(), cause.clone()));
    }
    match counts(state, others).delayed {
        0 => {}
        1 => {
            let message = "a server has refused 1 object for now; see status.delayed";
            return Some((Reason::ObjectsDelayed.name(), message.into()));
        }
        number => {
            let message =
                format!("the requests of {number} objects have to wait; see status.delayed");
            return Some((Reason::ObjectsDelayed.name(), message));
        }
    }
    if let Some(object) = report.looping.first() {
        let changing = match report.looping.len() - 1 {
            0 => format!("{object} keeps"),
            1 => format!("{object} and 1 other keep"),
            others => format!("{object} and {others} others keep"),
        };
        let message = match &report.loop_cause {
            Some(cause) => {
                format!("{changing} running because {cause}; the host delays these runs")
            }
            None => format!(
                "{changing} changing because each run causes another change; the host delays these runs"
            ),
        };
        return Some((HOT_LOOP, message));
    }
    None
}

fn permitted(state: &ObservedState) -> (&'static str, &'static str, String) {
    match &state.permitted {
        Some(verdict) => verdict.condition(),
        None => (
            "Unknown",
            "Checking",
            "the host checks the permissions when the Configurator runs".into(),
        ),
    }
}

fn cached<'a>(
    state: &'a ObservedState,
    others: &'a [HostStatus],
) -> Option<(&'static str, &'a str, String)> {
    let here = state
        .report
        .uncached
        .iter()
        .map(|cause| (cause, cause.message.clone()));
    let elsewhere = others.iter().filter_map(|host| {
        let cause = host.uncached.as_ref()?;
        Some((cause, format!("on host {}: {}", host.name, cause.message)))
    });
    match here.chain(elsewhere).next() {
        Some((cause, message)) => Some(("False", cause.reason.as_str(), message)),
        None => state
            .report
            .has_cache
            .then(|| ("True", "AsExpected", String::new())),
    }
}

/// Converts the boolean of a condition into `True` or `False`.
fn boolean_condition(
    (is_true, reason, message): (bool, &str, String),
) -> (&'static str, &str, String) {
    (if is_true { "True" } else { "False" }, reason, message)
}

#[cfg(test)]
mod tests;
