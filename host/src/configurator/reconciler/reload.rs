//! Loads a Configurator in the background, and then runs or refuses it.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::jittered;
use configurator_core::restore::RESTORE_LABEL;
use configurator_core::rollout::choice::{Start, Worker};
use configurator_core::time::Timestamp;
use configurator_resource::{self as resource, ModeStatus};
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use kube::ResourceExt as _;

use super::Reconciler;
use super::attempt::{Attempt, Fallback, LoadResult, StoredGeneration};
use super::choose::Choice;
use super::load::LoadedConfigurator;
use super::release::has_own_finalizer;
use crate::configurator::status::{Refusal, durability};
use crate::declaration::FlowSet;
use crate::telemetry::observer::Notice;
use crate::telemetry::report::ReconcilerReport;
use crate::telemetry::report::reason::Reason;
use crate::watching::mailbox::take_output;

/// The longest delay before the next check for a missing module or kind.
const MAX_RECHECK_DELAY: Duration = Duration::from_secs(15);
/// The longest delay before the next pull of a refused module, as for the kubelet's pulls of images.
const MAX_PULL_DELAY: Duration = Duration::from_secs(300);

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
        self.attempt(resource, None);
    }

    /// Works like [`load`](Self::load). With a `refusal`, the attempt only finds what runs instead.
    fn attempt(&mut self, resource: &Arc<resource::Configurator>, refusal: Option<Refusal>) {
        self.source.cancel();
        self.loads.generation = resource.metadata.generation;
        self.admission.refresh(&self.host, resource);
        let in_use = self
            .observed
            .stable
            .iter()
            .chain(&self.observed.previous)
            .cloned();
        let attempt = Attempt {
            host: self.host.clone(),
            flows: self.shared_flows(),
            resource: resource.clone(),
            series: self.series.clone(),
            last_digest: self.observed.stable.clone(),
            in_use: in_use.chain(self.last_good.additional_digests()).collect(),
            last_revision: self.observed.revision.clone(),
            refusal,
            worker: match self.worker {
                None => Worker::Stopped,
                Some(_) if self.observed.is_suspended => Worker::Suspended,
                Some(_) => Worker::Running,
            },
            has_webhooks: self.webhooks.is_some(),
            stages: self.rollouts.stages(),
            running: Vec::from_iter(self.rollouts.revisions().map(|it| it.name)),
        };
        self.loads.current = Some(in_background(attempt.run().boxed()));
        self.status_reporter.schedule_write();
    }

    /// Runs the loaded Configurator. If only the module changed, the worker keeps running. If the host refuses the loaded Configurator, the
    /// current worker continues, unless an external rule forbids the Configurator.
    pub(super) async fn on_loaded(&mut self, result: LoadResult) {
        let LoadResult {
            resource,
            flows,
            version,
            edited,
            loaded,
            record,
            fallback,
        } = result;
        self.learn_record(&resource, record);
        self.observed.generation = resource.metadata.generation.unwrap_or_default();
        self.observed.has_only_webhooks = resource.spec.has_only_webhooks();
        self.observed.mode = match resource.spec.machine {
            // The status has no mode for webhooks.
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
        let mut chosen = loaded.and_then(|loaded| self.choose(&resource, loaded));
        if let Ok((_, choice)) = &chosen
            && let Some(refusal) = choice.refusal(&resource)
        {
            // A host that never restarted would keep running the earlier generation.
            if choice.start == Start::Unrehearsed && self.worker.is_none() {
                return self.attempt(&resource, Some(refusal));
            }
            chosen = Err(refusal);
        }
        match chosen {
            Ok((mut loaded, choice)) => {
                self.loads.failures = 0;
                self.observed.refusal = None;
                // The version of a stored copy is unknown, so the host fetches the module again as soon as the source responds.
                if loaded.fallback_reason.is_some() {
                    self.source.forget_version();
                }
                self.report_source_error(loaded.fallback_reason.clone());
                self.report_pin(&resource, &loaded);
                self.adopt(&resource, &flows, &mut loaded, &choice);
                self.roll_out(&resource, loaded, choice).await;
                self.share_cache_with_webhooks();
            }
            Err(refusal) => {
                let is_unknown = matches!(
                    fallback,
                    Fallback::Missing
                        | Fallback::Refused(Refusal {
                            is_denial: false,
                            ..
                        })
                );
                let refusal = Box::pin(self.fall_back(fallback, refusal)).await;
                if refusal.is(Reason::PartitionHeld) || refusal.is(Reason::RevisionHeld) {
                    Box::pin(self.guard_restored(&resource)).await;
                }
                // `configurator restore` may bring a last good revision.
                let is_restored =
                    resource.labels().contains_key(RESTORE_LABEL) || has_own_finalizer(&resource);
                if refusal.may_change || is_unknown && is_restored && self.observed.stable.is_none()
                {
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
                let refusal = self.follow_refusal(&resource, refusal, is_unknown);
                self.refuse(&resource, refusal).await;
            }
        }
    }

    /// Follows the inputs, the grants and the webhooks of a generation that is about to run.
    fn adopt(
        &mut self,
        declared: &Arc<resource::Configurator>,
        flows: &FlowSet,
        loaded: &mut LoadedConfigurator,
        choice: &Choice,
    ) {
        self.diagnose_loaded(declared, loaded);
        self.inputs.follow_parameters(loaded.parameters.take());
        self.follow_grants(declared, loaded);
        self.serve_webhooks(declared, loaded, choice.stable.as_ref());
        self.last_good.on_loaded(declared, flows, loaded);
    }

    /// Starts the last good revision in place of a refused generation, and returns the refusal to report.
    async fn fall_back(&mut self, fallback: Fallback, refusal: Refusal) -> Refusal {
        match fallback {
            Fallback::Loaded(stored) => {
                let StoredGeneration {
                    declared,
                    flows,
                    loaded,
                } = *stored;
                let chosen =
                    self.choose(&declared, loaded).and_then(|(loaded, choice)| {
                        match choice.refusal(&declared) {
                            Some(own) => Err(own),
                            None => Ok((loaded, choice)),
                        }
                    });
                let (mut loaded, choice) = match chosen {
                    Ok(chosen) => chosen,
                    Err(own) => {
                        return Box::pin(self.fall_back(Fallback::Refused(own), refusal)).await;
                    }
                };
                self.adopt(&declared, &flows, &mut loaded, &choice);
                // A denial stops all runs, but not the webhooks of an earlier generation.
                if !refusal.is_denial {
                    if choice.stable.is_some() {
                        self.roll_out(&declared, loaded, choice).await;
                    } else {
                        let earlier = std::mem::take(&mut loaded.earlier);
                        let known = self.rollouts.revisions().chain(earlier).collect();
                        self.end_rollout(self.observed.rolled_back.clone());
                        self.replace(&declared, loaded, choice.loaded).await;
                        self.keep_earlier(&choice.identity, known, true);
                    }
                    self.share_cache_with_webhooks();
                }
                refusal
            }
            Fallback::Refused(own)
                if own == refusal || self.grants.is_revoked() || refusal.is_denial =>
            {
                refusal
            }
            Fallback::Refused(own) if own.is_denial => {
                super::grants::revocation_first(own, &refusal)
            }
            Fallback::Refused(own) => Refusal {
                message: format!(
                    "{}. The last good revision cannot run either: {}",
                    refusal.message, own.message
                ),
                may_change: refusal.may_change || own.may_change,
                ..refusal
            },
            Fallback::Needless | Fallback::Missing => refusal,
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
        if refusal.is_denial && !refusal.is(Reason::QuotaExceeded) {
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
                ..ReconcilerReport::default()
            });
        }
    }

    /// Reports a refusal in the log, to the observer, and in an Event.
    fn report_refusal(&self, resource: &resource::Configurator, refusal: &Refusal) {
        let Refusal {
            reason,
            message,
            may_change,
            ..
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
    let limit = match Reason::parse(reason) {
        Some(Reason::ModuleNotFound | Reason::DigestMismatch | Reason::PolicyDenied) => {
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
        assert_eq!(delays("QuotaExceeded", 3600), [2, 15, 15]);
    }
}
