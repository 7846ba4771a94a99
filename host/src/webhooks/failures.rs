//! Remembers which webhook handlers have failed lately, for the status. It keeps no error, because an error may quote the reviewed object.

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_resource as resource;
use configurator_resource::webhooks::FailurePolicySpec;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::handlers::{Hook, WebhookHandlers};

/// The time for which a failure shows although the handler works again. It bounds the status writes if only some calls fail.
const MIN_SHOWN: Duration = Duration::from_secs(10);
/// The time for which a failure shows without a further call. The calls that succeed may all reach other replicas.
const MAX_SHOWN: Duration = Duration::from_secs(300);

/// The last failure of each webhook of one generation and module.
#[derive(Default)]
pub(crate) struct Failures {
    last: Mutex<BTreeMap<Hook, Failure>>,
    changed: Notify,
}

struct Failure {
    at: Timestamp,
    shown_for: Duration,
}

impl Failures {
    fn record(&self, hook: Hook, has_failed: bool, at: Timestamp) {
        let mut last = self.last.lock();
        if has_failed {
            let shown_for = MAX_SHOWN;
            last.insert(hook, Failure { at, shown_for });
            self.changed.notify_one();
        } else if let Some(failure) = last.get_mut(&hook)
            && failure.shown_for != MIN_SHOWN
        {
            failure.shown_for = MIN_SHOWN;
            self.changed.notify_one();
        }
    }

    /// Returns the webhooks whose failure shows, and until when.
    pub(crate) fn shown(&self, now: Timestamp) -> BTreeMap<Hook, Timestamp> {
        let last = self.last.lock();
        last.iter()
            .map(|(hook, failure)| (*hook, failure.at.after(failure.shown_for)))
            .filter(|(_, end)| now < *end)
            .collect()
    }

    /// Waits until a call has changed what shows.
    pub(crate) async fn changed(&self) {
        self.changed.notified().await;
    }
}

/// Names a failed handler and the consequence.
pub(crate) fn describe(hook: Hook, declared: &resource::Configurator) -> String {
    let consequence = match hook.admission(declared) {
        Some(spec) if spec.failure_policy == FailurePolicySpec::Ignore => "writes pass unchecked",
        Some(_) => "writes are refused",
        None => "requests for another version are refused",
    };
    format!(
        "the handler {:?} of spec.webhooks.{} has failed, and {consequence} whenever it does",
        hook.handler(declared).unwrap_or_default(),
        hook.name()
    )
}

/// A call in progress. It counts when it is dropped, because the API server's timeout cancels it.
pub(super) struct Attempt<'a> {
    handlers: &'a WebhookHandlers,
    hook: Hook,
    started_at: Timestamp,
    has_failed: Option<bool>,
}

impl<'a> Attempt<'a> {
    pub(super) fn start(handlers: &'a WebhookHandlers, hook: Hook) -> Self {
        Self {
            handlers,
            hook,
            started_at: handlers.clock.now(),
            has_failed: None,
        }
    }

    pub(super) fn finish<T>(mut self, result: Result<T, String>) -> Result<T, String> {
        self.has_failed = Some(result.is_err());
        result
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        let now = self.handlers.clock.now();
        // A client that gives up early says nothing about the handler.
        let is_late = now.since(self.started_at) >= self.handlers.timeout(self.hook) / 2;
        if let Some(has_failed) = self.has_failed.or(is_late.then_some(true)) {
            self.handlers.failures.record(self.hook, has_failed, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_ends_soon_after_a_success_of_the_same_webhook_or_expires() {
        let at = |seconds: i64| Timestamp::from_millis(seconds * 1000);
        let failures = Failures::default();
        for (now, hook, has_failed, end) in [
            (0, Hook::Validate, false, None),
            (1, Hook::Validate, true, Some(301)),
            (2, Hook::Default, false, Some(301)),
            (3, Hook::Validate, false, Some(11)),
            (4, Hook::Validate, true, Some(304)),
            (14, Hook::Validate, false, None),
            (20, Hook::Validate, true, Some(320)),
            (320, Hook::Default, false, None),
        ] {
            failures.record(hook, has_failed, at(now));
            let expected = BTreeMap::from_iter(end.map(|end| (Hook::Validate, at(end))));
            assert_eq!(failures.shown(at(now)), expected, "at {now}");
        }
    }
}
