//! The metrics of a Configurator's webhooks.

use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;

use super::Series;
use super::definitions::Metric;

/// A review in progress. It counts when it is dropped, and as failed unless it got a verdict, because a timeout cancels it.
pub(crate) struct ReviewTimer {
    series: Series,
    webhook: &'static str,
    clock: SharedClock,
    started_at: Timestamp,
    outcome: &'static str,
}

impl ReviewTimer {
    pub(crate) fn finish(mut self, is_allowed: bool) {
        self.outcome = if is_allowed { "allowed" } else { "denied" };
    }
}

impl Drop for ReviewTimer {
    fn drop(&mut self) {
        let elapsed = self.clock.now().since(self.started_at);
        let mut table = self.series.table();
        table.add(Metric::WebhookReviews, &[self.webhook, self.outcome], 1);
        table.observe(Metric::WebhookReviewDuration, &[self.webhook], elapsed);
    }
}

impl Series {
    /// Creates the counters of a webhook, because Prometheus sees no increase in a series that starts at 1.
    pub(crate) fn webhook_served(&self, webhook: &str) {
        for outcome in ["allowed", "denied", "failed"] {
            self.table()
                .add(Metric::WebhookReviews, &[webhook, outcome], 0);
        }
    }

    pub(crate) fn start_review(&self, webhook: &'static str, clock: &SharedClock) -> ReviewTimer {
        ReviewTimer {
            series: self.clone(),
            webhook,
            clock: clock.clone(),
            started_at: clock.now(),
            outcome: "failed",
        }
    }

    /// Replaces the expiry of the certificate, and the reasons for which the cluster may be unable to call the webhooks.
    pub(crate) fn webhook_health(&self, expiry: Option<Timestamp>, reasons: &[(&str, bool)]) {
        let mut table = self.table();
        table.remove(&[Metric::WebhookCertificateExpiry, Metric::WebhookBroken]);
        if let Some(expiry) = expiry {
            table.set(
                Metric::WebhookCertificateExpiry,
                &[],
                expiry.as_millis() / 1000,
            );
        }
        for &(reason, applies) in reasons {
            table.set(Metric::WebhookBroken, &[reason], applies);
        }
    }
}
