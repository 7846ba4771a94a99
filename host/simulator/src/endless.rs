//! Ends a scenario in which a fault without `times` keeps the host retrying.

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_resource::duration;
use configurator_sinks::Scope;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::SetOnce;
use tokio::time::Instant;

use crate::scenario::InjectedFault;

/// The number of failures of one request, beyond the retries that the manifests allow, after which a fault counts as endless.
const FAILURES: u64 = 100;

/// The start and the number of the failures of each request and object.
type Streaks = BTreeMap<(String, String), (Instant, u64)>;

/// Counts the failures that faults without `times` cause while the scenario waits for the host.
pub(super) struct EndlessFaults {
    /// `None` if the scenario sets its own limit.
    patience: Option<Mutex<Patience>>,
    /// `None` while a step executes.
    streaks: Mutex<Option<Streaks>>,
    found: SetOnce<String>,
}

/// The longest timeout and the highest number of retries in the manifests. Either may end the retries.
#[derive(Default)]
struct Patience {
    time: Duration,
    retries: u64,
}

impl Patience {
    fn learn(&mut self, value: &Value) {
        let fields = value.as_object().into_iter().flatten();
        for (name, inner) in fields {
            match &**name {
                "timeout" => {
                    let timeout = duration::required(inner).map(Duration::from);
                    self.time = self.time.max(timeout.unwrap_or_default());
                }
                "attempts" | "maxAttempts" | "threshold" => {
                    self.retries = self.retries.max(inner.as_u64().unwrap_or_default());
                }
                _ => self.learn(inner),
            }
        }
        for item in value.as_array().into_iter().flatten() {
            self.learn(item);
        }
    }
}

impl EndlessFaults {
    pub(super) fn new(has_limit: bool) -> Self {
        Self {
            patience: (!has_limit).then(Mutex::default),
            streaks: Mutex::default(),
            found: SetOnce::new(),
        }
    }

    /// Notes the timeouts and retries of an object that the scenario applies.
    pub(super) fn learn(&self, object: &Value) {
        if let Some(patience) = &self.patience {
            patience.lock().learn(object);
        }
    }

    /// Starts or stops counting.
    pub(super) fn set_waiting(&self, is_waiting: bool) {
        *self.streaks.lock() = is_waiting.then(Streaks::new);
    }

    pub(super) fn count(&self, fault: &InjectedFault, scope: &Scope) {
        let mut streaks = self.streaks.lock();
        let (Some(streaks), None, Some(_)) = (&mut *streaks, fault.times, fault.kind) else {
            return;
        };
        let key = (scope.request_name.clone(), scope.object.clone());
        let (start, count) = streaks.entry(key).or_insert((Instant::now(), 0));
        *count += 1;
        let is_endless = self.patience.as_ref().is_some_and(|patience| {
            let patience = patience.lock();
            *count > FAILURES.saturating_add(patience.retries)
                && start.elapsed() > patience.time.saturating_mul(2)
        });
        if is_endless {
            let _ = self.found.set(worst(streaks).unwrap_or_default());
        }
    }

    /// Describes the request that has failed most often in the current wait.
    pub(super) fn worst(&self) -> Option<String> {
        worst(self.streaks.lock().as_ref()?)
    }

    /// Waits for an endless fault, and returns its description.
    pub(super) async fn found(&self) -> String {
        self.found.wait().await.clone()
    }
}

fn worst(streaks: &Streaks) -> Option<String> {
    let ((request, object), (_, count)) = streaks.iter().max_by_key(|(_, (_, count))| *count)?;
    Some(format!(
        "a fault without `times` has failed the request {request:?} of {object} {count} times, and the host keeps retrying"
    ))
}
