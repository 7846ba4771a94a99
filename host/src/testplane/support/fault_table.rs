//! The faults that tests have injected, with their leases.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::glob;
use configurator_core::request::SinkName;
use kube::api::{ApiResource, GroupVersionKind};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use super::request::{EXEC, RequestInfo};
use super::trigger::Trigger;

/// The time for which a fault outlives its last renewal.
const LEASE: Duration = Duration::from_secs(30);
/// The time for which the table keeps the counts of an ended fault, for a test that was paused or sends a request twice.
const RETENTION: Duration = Duration::from_secs(600);
/// The maximum number of faults for all Configurators in one namespace.
const MAX_FAULTS: usize = 1_000;
/// The time for which `timeout` holds a request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
/// The retry delay that `throttle` requests.
pub(super) const RETRY_AFTER: Duration = Duration::from_secs(1);

/// A request to inject, renew or clear one fault.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct FaultRequest {
    pub(super) configurator: String,
    pub(super) id: String,
    pub(super) rule: Rule,
    pub(super) clears: bool,
}

/// A fault, as the step of a test describes it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Rule {
    pub(super) target: SinkName,
    #[serde(rename = "match")]
    filter: Option<Filter>,
    #[serde(rename = "do")]
    effect: Effect,
    /// The maximum number of hits (affected requests). Zero means unlimited.
    times: u32,
    #[serde(default)]
    after: u32,
    duration_seconds: Option<u32>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Filter {
    verb: Option<String>,
    kind: Option<String>,
    resource: Option<String>,
    namespace: Option<String>,
    name: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Effect {
    Conflict,
    Throttle,
    Error,
    Timeout,
    LostAnswer,
    WatchCut,
    StaleRead,
    RestartHost,
}

/// The faults by Configurator, oldest first. Clones share them.
#[derive(Clone, Default)]
pub(super) struct FaultTable {
    faults: Arc<Mutex<BTreeMap<String, Vec<Trigger<InjectedFault>>>>>,
    /// A channel that signals when a test injects a `watch-cut`.
    pub(super) watch_cuts: watch::Sender<()>,
    restart: Option<Arc<Notify>>,
}

struct InjectedFault {
    id: String,
    rule: Rule,
    injected_at: Instant,
    expires_at: Instant,
}

impl Rule {
    /// Returns whether the fault is for commands. No other fault hits them.
    pub(super) fn is_for_exec(&self) -> bool {
        self.filter
            .as_ref()
            .is_some_and(|filter| filter.resource.as_deref() == Some(EXEC))
    }
}

impl Filter {
    fn matches(&self, request: &RequestInfo) -> bool {
        let matches_pattern = |pattern: &Option<String>, text| {
            pattern.as_ref().is_none_or(|p| glob::matches(p, text))
        };
        let is_kind = |kind: &String| {
            let plural = ApiResource::from_gvk(&GroupVersionKind::gvk("", "", kind)).plural;
            request.resource.split('/').next() == Some(&plural)
        };
        matches_pattern(&self.verb, &request.verb)
            && matches_pattern(&self.resource, &request.resource)
            && matches_pattern(&self.namespace, &request.namespace)
            && matches_pattern(&self.name, &request.name)
            && self.kind.as_ref().is_none_or(is_kind)
    }
}

impl InjectedFault {
    fn applies_to(&self, request: &RequestInfo, now: Instant) -> bool {
        let Rule { target, filter, .. } = &self.rule;
        now < self.expires_at
            && *target == request.target
            && (request.resource != EXEC || self.rule.is_for_exec())
            && filter.as_ref().is_none_or(|filter| filter.matches(request))
    }
}

impl FaultTable {
    /// Returns a table that can restart the host.
    pub(super) fn restarting(restart: Arc<Notify>) -> Self {
        Self {
            restart: Some(restart),
            ..Self::default()
        }
    }

    /// Injects, renews or clears a fault, and returns its number of hits. Repeating an injection only renews the lease.
    pub(super) fn execute(&self, request: FaultRequest) -> Result<u32, String> {
        let FaultRequest {
            configurator,
            id,
            rule,
            clears,
        } = request;
        if rule.effect == Effect::RestartHost && self.restart.is_none() {
            return Err("restart-host needs a host that `configurator test` has started; run the test with --on virtual or --on embedded".to_owned());
        }
        let (mut all, now) = (self.faults.lock(), Instant::now());
        all.retain(|_, faults| {
            faults.retain(|fault| now < fault.rule.expires_at + RETENTION);
            !faults.is_empty()
        });
        let namespace = |key: &'_ str| {
            key.split_once('/')
                .map(|(namespace, _)| namespace.to_owned())
        };
        let neighbors = all
            .iter()
            .filter(|(key, _)| namespace(key) == namespace(&configurator));
        let is_full = neighbors.map(|(_, faults)| faults.len()).sum::<usize>() >= MAX_FAULTS;
        let faults = all.entry(configurator).or_default();
        let expires_at = |injected_at: Instant, rule: &Rule| {
            let end = rule
                .duration_seconds
                .map(|seconds| injected_at + Duration::from_secs(seconds.into()));
            end.unwrap_or(now + LEASE)
                .min(if clears { now } else { now + LEASE })
        };
        if let Some(existing) = faults.iter_mut().find(|fault| fault.rule.id == id) {
            let fault = &mut existing.rule;
            fault.expires_at = expires_at(fault.injected_at, &fault.rule);
            return Ok(existing.hits());
        }
        if clears {
            return Ok(0);
        }
        if is_full {
            return Err(format!(
                "this namespace has reached the limit of {MAX_FAULTS} faults within {RETENTION:?}; try again later"
            ));
        }
        // Without a `match`, the host restarts immediately and only once.
        let restarts = rule.effect == Effect::RestartHost && rule.filter.is_none();
        let effect = rule.effect;
        let (after, times) = match restarts {
            true => (0, Some(1)),
            false => (rule.after, (rule.times > 0).then_some(rule.times)),
        };
        let fault = InjectedFault {
            id,
            expires_at: expires_at(now, &rule),
            rule,
            injected_at: now,
        };
        faults.push(Trigger::new(fault, after, times));
        Trigger::fire(faults.last_mut(), |_| restarts);
        match effect {
            Effect::WatchCut => self.watch_cuts.send_replace(()),
            _ if restarts => self.restart_host(),
            _ => {}
        }
        Ok(restarts.into())
    }

    /// Returns the effect to apply to a request. Only faults whose effect satisfies `is_possible` count the request.
    pub(super) fn hit(
        &self,
        request: &RequestInfo,
        is_possible: impl Fn(Effect) -> bool,
    ) -> Option<Effect> {
        let (mut all, now) = (self.faults.lock(), Instant::now());
        let faults = all.get_mut(&request.configurator)?.iter_mut();
        let fault = Trigger::fire(faults, |fault| {
            is_possible(fault.rule.effect) && fault.applies_to(request, now)
        })?;
        Some(fault.rule.effect)
    }

    pub(super) fn restart_host(&self) {
        self.restart.iter().for_each(|restart| restart.notify_one());
    }
}
