//! Loads a Configurator in the background, and then runs or refuses it.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::jittered;
use configurator_core::time::Timestamp;
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};

use super::check::{PARTITION_HELD, check};
use super::load::{LoadedConfigurator, load};
use super::quotas::QUOTA_EXCEEDED;
use super::source_code::keep_text;
use super::{Reconciler, source};
use crate::configurator::status::{Refusal, durability};
use crate::modules::SourceError;
use crate::resource::{self, ModeStatus};
use crate::tasks::in_background;
use crate::telemetry::observer::Notice;
use crate::telemetry::report::ReconcilerReport;
use crate::watching::mailbox::take_output;

/// The longest delay before the next check for a missing module or kind.
const MAX_RECHECK_DELAY: Duration = Duration::from_secs(15);
/// The longest delay before the next pull of a refused module, as for the kubelet's pulls of images.
const MAX_PULL_DELAY: Duration = Duration::from_secs(300);

/// The result of fetching and checking the module of a resource.
pub(super) struct LoadResult {
    resource: Arc<resource::Configurator>,
    /// The version that the source reported before the fetch. A change during the fetch therefore triggers another fetch.
    version: Result<Option<String>, SourceError>,
    /// A future that ends when the source code in a ConfigMap changes. A refused text needs it too.
    edited: Option<BoxFuture<'static, ()>>,
    loaded: Result<LoadedConfigurator, Refusal>,
}

#[derive(Default)]
pub(super) struct Loads {
    current: Option<BoxFuture<'static, LoadResult>>,
    /// The generation of the latest load.
    generation: Option<i64>,
    /// The number of consecutive refusals.
    failures: u32,
    /// The time at which the reconciler looks at the Configurator again.
    recheck_at: Option<Timestamp>,
}

impl Loads {
    pub(super) fn is_idle(&self) -> bool {
        self.current.is_none()
    }

    pub(super) fn is_loading(&self, generation: i64) -> bool {
        !self.is_idle() && self.generation == Some(generation)
    }

    pub(super) async fn next(&mut self) -> LoadResult {
        take_output(&mut self.current).await
    }

    pub(super) fn cancel(&mut self) {
        self.current = None;
    }

    pub(super) fn reset_backoff(&mut self) {
        self.failures = 0;
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.recheck_at
    }

    pub(super) fn schedule_recheck(&mut self, at: Timestamp) {
        self.recheck_at = Some(at);
    }

    pub(super) fn advance_recheck(&mut self, latest: Timestamp) {
        self.recheck_at = self.recheck_at.map(|due| due.min(latest));
    }

    pub(super) fn cancel_recheck(&mut self) {
        self.recheck_at = None;
    }
}

impl Reconciler {
    /// Starts to fetch and check the module while the worker keeps running. Replaces any load in progress.
    pub(super) fn load(&mut self, resource: &Arc<resource::Configurator>) {
        self.source.cancel();
        self.loads.generation = resource.metadata.generation;
        self.admission.refresh(&self.host, resource);
        let (host, flows) = (self.host.clone(), self.shared_flows());
        let resource = resource.clone();
        let last_digest = self.observed.stable.clone();
        // A running worker already has the stable module, so the host need not fetch it.
        let stable_digest = last_digest.clone().filter(|_| self.worker.is_none());
        let in_use = Vec::from_iter(
            self.observed
                .stable
                .iter()
                .chain(&self.observed.previous)
                .cloned(),
        );
        let series = self.series.clone();
        let loading = async move {
            // The host sends no request on behalf of a Configurator that is not allowed to run.
            let checked = match check(&host, &flows, &resource).await {
                Ok(checked) => checked,
                Err(refusal) => {
                    return LoadResult {
                        resource,
                        version: Ok(None),
                        edited: None,
                        loaded: Err(refusal),
                    };
                }
            };
            let modules = &checked.policy.modules;
            let version = source::version(&*host.handlers.modules, &resource.spec, modules).await;
            let edited = checked.texts.edited(&checked.client, host.seed);
            let started_at = host.clock.now();
            let loaded = load(
                &host,
                checked,
                &resource,
                stable_digest,
                last_digest.as_deref(),
            )
            .and_then(|loaded| keep_text(&host, loaded, &in_use))
            .await;
            series.module_loaded(host.clock.now().since(started_at));
            LoadResult {
                resource,
                version,
                edited,
                loaded,
            }
        };
        self.loads.current = Some(in_background(loading.boxed()));
        self.status_reporter.schedule_write();
    }

    /// Runs the loaded Configurator. If only the module changed, the worker keeps running. If the host refuses the loaded Configurator, the
    /// current worker continues, unless an external rule forbids the Configurator.
    pub(super) async fn on_loaded(&mut self, result: LoadResult) {
        let LoadResult {
            resource,
            version,
            edited,
            loaded,
        } = result;
        self.observed.generation = resource.metadata.generation.unwrap_or_default();
        self.observed.has_only_webhooks = resource.spec.has_only_webhooks();
        self.observed.mode = match resource.spec.machine {
            // An earlier release could not read a third mode.
            None if self.observed.has_only_webhooks => None,
            None => Some(ModeStatus::Chain),
            Some(_) => Some(ModeStatus::Machine),
        };
        self.observed.has_volatile_keys =
            durability::loses_keys(self.host.volatile, &resource.spec);
        self.observed.has_volatile_state =
            durability::loses_state(self.host.volatile, &resource.spec);
        self.observed.has_source_code = resource
            .spec
            .all_modules()
            .any(|module| module.spec.source.is_some());
        self.on_fetched(version);
        self.inputs.edited = edited.map(in_background);
        match loaded.and_then(|loaded| self.attach_stable_module(&resource, loaded)) {
            Ok(mut loaded) => {
                self.diagnose_loaded(&resource, &loaded);
                self.inputs.follow_parameters(loaded.parameters.take());
                self.loads.failures = 0;
                self.observed.refusal = None;
                // The version of a stored copy is unknown, so the host fetches the module again as soon as the source responds.
                if loaded.fallback_reason.is_some() {
                    self.source.forget_version();
                }
                self.report_source_error(loaded.fallback_reason.clone());
                self.report_pin(&resource, &loaded);
                self.follow_grants(&resource, &loaded);
                self.serve_webhooks(&resource, &loaded);
                self.roll_out(&resource, loaded).await;
                self.share_cache_with_webhooks();
            }
            Err(refusal) => {
                if refusal.reason == PARTITION_HELD {
                    Box::pin(self.guard_restored(&resource)).await;
                }
                if refusal.may_change {
                    let previous = self.observed.refusal.as_ref();
                    if previous.is_some_and(|previous| previous.reason != refusal.reason) {
                        self.loads.failures = 0;
                    }
                    self.loads.failures = self.loads.failures.saturating_add(1);
                    let wait =
                        recheck_delay(refusal.reason, self.loads.failures, self.source_interval());
                    let wait = jittered(wait, self.host.seed ^ u64::from(self.loads.failures));
                    self.loads.recheck_at = Some(self.host.clock.now().after(wait));
                }
                let refusal = self.follow_refusal(&resource, refusal);
                self.refuse(&resource, refusal).await;
            }
        }
    }

    /// Records a refusal. A denial stops the worker.
    pub(super) async fn refuse(
        &mut self,
        resource: &Arc<resource::Configurator>,
        refusal: Refusal,
    ) {
        let is_new = self.observed.refusal.replace(refusal.clone()).as_ref() != Some(&refusal);
        if refusal.is_denial {
            self.stop_running().await;
        }
        if refusal.is_denial && refusal.reason != QUOTA_EXCEEDED {
            let usage = &self.host.tenancy.quota_usage;
            usage.set_objects(&resource.key(), &resource.metadata, 0);
        }
        self.diagnose_refusal(resource, &refusal);
        if is_new {
            self.report_refusal(resource, &refusal);
        }
        if self.worker.is_none() {
            self.reporter.publish(ReconcilerReport {
                is_bootstrapped: true,
                is_settled: true,
                has_stalled_poll: false,
            });
        }
    }

    /// Reports a refusal in the log, to the observer, and in an Event.
    fn report_refusal(&self, resource: &resource::Configurator, refusal: &Refusal) {
        let Refusal {
            reason,
            message,
            may_change,
            is_denial: _,
        } = refusal;
        let key = resource.key();
        tracing::warn!(configurator = %key, reason, "{message}");
        let notice = if *may_change {
            Notice::Waiting {
                message: message.clone(),
            }
        } else {
            Notice::Refused {
                reason: (*reason).to_owned(),
                message: message.clone(),
            }
        };
        self.announce(&notice);
        self.publish_warning(resource, reason, message.clone());
    }
}

/// Returns the delay before the next load after consecutive refusals. Refusals of the module back off up to the interval of its source.
fn recheck_delay(reason: &str, failures: u32, interval: Duration) -> Duration {
    let limit = match reason {
        "ModuleNotFound" | "DigestMismatch" | "PolicyDenied" => {
            interval.clamp(MAX_RECHECK_DELAY, MAX_PULL_DELAY)
        }
        _ => MAX_RECHECK_DELAY,
    };
    Duration::from_secs(2_u64.saturating_pow(failures)).min(limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refused_module_backs_off_up_to_its_interval() {
        let delays = |reason, interval| {
            [1, 5, u32::MAX].map(|failures| {
                recheck_delay(reason, failures, Duration::from_secs(interval)).as_secs()
            })
        };
        assert_eq!(delays("ModuleNotFound", 1), [2, 15, 15]);
        assert_eq!(delays("ModuleNotFound", 60), [2, 32, 60]);
        assert_eq!(delays("ModuleNotFound", 3600), [2, 32, 300]);
        assert_eq!(delays(QUOTA_EXCEEDED, 3600), [2, 15, 15]);
    }
}
