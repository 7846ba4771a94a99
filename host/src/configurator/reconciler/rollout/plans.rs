//! Runs the plans of a rollout in the background: its rehearsal, and those that show whether the stable version fails where the canary does.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::Configurator;
use configurator_core::rollout::stage::Stage;
use configurator_core::run::RunMember;
use configurator_resource as resource;
use configurator_resource::RehearsalStatus;
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::{BoxFuture, join_all};
use kube::api::ApiResource;
use kube::core::Selector;

use crate::configurator::reconciler::Reconciler;
use crate::configurator::reconciler::load::{LoadedConfigurator, select_namespaces};
use crate::declaration;
use crate::declaration::permissions::WatchedResource;
use crate::host_context::HostContext;
use crate::planner::rehearsal::Rehearsal;
use crate::planner::{PreviewConfigurator, for_plans};
use crate::rollout::tally::Suspect;
use crate::rollout::version::Version;
use crate::watching::mailbox::take_output;

/// The number of suspects that the host plans at once.
const MAX_SUSPECTS: usize = 4;
/// The delay after plans that an outage has made worthless.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// What plans need of a loaded generation.
pub(super) struct Basis {
    pub(super) declared: Arc<resource::Configurator>,
    configurator: Arc<Configurator>,
    resource: ApiResource,
    watched: WatchedResource,
}

/// The result of the work in the background.
pub(in crate::configurator::reconciler) enum Planned {
    /// The summary of a rehearsal, or why the host cannot list the objects.
    Rehearsal(Result<RehearsalStatus, String>),
    /// The number of a step with the uids of the objects that its selector has, or why the host cannot list them.
    Selected(usize, Result<Vec<String>, String>),
    /// The epoch of the canary, and each suspect with its objects that fail on the stable version too.
    Suspects(u64, Vec<(Suspect, Vec<RunMember>)>),
}

#[derive(Default)]
pub(super) struct Plans {
    current: Option<BoxFuture<'static, Planned>>,
    /// The delay before the next rehearsal.
    delay: Duration,
}

impl Plans {
    pub(super) async fn next(&mut self) -> Planned {
        take_output(&mut self.current).await
    }
}

impl Basis {
    pub(super) fn new(
        declared: &Arc<resource::Configurator>,
        loaded: &LoadedConfigurator,
    ) -> Arc<Self> {
        Arc::new(Self {
            declared: declared.clone(),
            configurator: for_plans(loaded.configurator.clone()),
            resource: loaded.resource.clone(),
            watched: loaded.watched.clone(),
        })
    }

    /// Returns what plans a given object with a version.
    fn with(&self, host: &HostContext, version: &Version) -> PreviewConfigurator {
        PreviewConfigurator {
            configurator: self.configurator.clone(),
            ceiling: host
                .tenancy
                .policies
                .of(&self.configurator.key.namespace)
                .ceiling
                .clone(),
            module: version.handle.clone(),
            has_other_module: false,
            sends_reads: true,
            replaced_secrets: Vec::new(),
            resource: self.resource.clone(),
            is_namespaced: self.watched.is_namespaced,
            labels: Selector::default(),
            namespaces: None,
        }
    }

    /// Returns what plans all watched objects with a version.
    async fn with_all(
        &self,
        host: &HostContext,
        version: &Version,
    ) -> Result<PreviewConfigurator, String> {
        let selector = declaration::namespace_selector(&self.declared);
        let namespaces = select_namespaces(host, selector, &self.watched).await;
        Ok(PreviewConfigurator {
            namespaces: namespaces.map_err(|refusal| refusal.message)?,
            ..self.with(host, version)
        })
    }
}

impl Reconciler {
    /// Starts the rehearsal, or proposes what follows from it.
    pub(super) fn rehearse(&mut self, is_leader: bool) {
        let (kept, plans) = (self.rollouts.kept(), &mut self.rollouts.plans);
        let (Some(candidate), Some(worker), true) =
            (&mut self.rollouts.candidate, &self.worker, is_leader)
        else {
            return *plans = Plans::default();
        };
        if !candidate.stages.is_proposed(Stage::Pending) {
            return;
        }
        if !candidate.stages.lacks_rehearsal() {
            candidate.stages.hold_or_proceed(self.host.clock.now());
        } else if plans.current.is_none() {
            let (host, basis, delay) = (self.host.clone(), candidate.basis.clone(), plans.delay);
            let earlier = (kept.into_iter()).map(|(cohort, it)| (cohort, basis.with(&host, &it)));
            let rehearsal = Rehearsal::new(host.clone(), basis.with(&host, &worker.stable))
                .beside(earlier.collect());
            let (new, steps) = (candidate.version.clone(), candidate.stages.spec().steps());
            let rehearsing = async move {
                host.clock.sleep(delay).await;
                let new = basis.with_all(&host, &new).await?;
                let summary = rehearsal.of_all(&new, steps.len().saturating_sub(1)).await;
                summary.map_err(|error| error.to_string())
            };
            plans.current = Some(in_background(rehearsing.map(Planned::Rehearsal).boxed()));
        }
    }

    /// Lists the objects of a step whose selector chooses them.
    pub(super) fn select_objects(&mut self) {
        let plans = &mut self.rollouts.plans;
        let (Some(candidate), None) = (&mut self.rollouts.candidate, &plans.current) else {
            return;
        };
        let Some((step, selector)) = candidate.stages.wanted.take() else {
            return;
        };
        let is_repeated = candidate.stages.stage() == Stage::Step(step);
        let (host, delay) = (
            self.host.clone(),
            if is_repeated {
                RETRY_DELAY
            } else {
                plans.delay
            },
        );
        let (basis, version) = (candidate.basis.clone(), candidate.version.clone());
        let selecting = async move {
            host.clock.sleep(delay).await;
            let selected = PreviewConfigurator {
                labels: Selector::try_from(selector).map_err(|error| error.to_string())?,
                ..basis.with_all(&host, &version).await?
            };
            let uids = Rehearsal::new(host, selected).uids().await;
            uids.map_err(|error| error.to_string())
        };
        plans.current = Some(in_background(
            selecting
                .map(move |uids| Planned::Selected(step, uids))
                .boxed(),
        ));
    }

    /// Starts the rehearsal again at a person's request.
    pub(in crate::configurator::reconciler) fn repeat_rehearsal(&mut self) {
        if let Some(candidate) = self
            .rollouts
            .candidate
            .as_mut()
            .filter(|candidate| candidate.stages.stage() == Stage::Pending)
        {
            candidate.stages.forget_rehearsal();
            self.rollouts.plans = Plans::default();
            self.status_reporter.schedule_write();
        }
    }

    /// Plans the stable version for objects that have failed on the canary.
    pub(super) fn try_suspects(&mut self) {
        let (Some(candidate), Some(worker), None) = (
            &self.rollouts.candidate,
            &self.worker,
            &self.rollouts.plans.current,
        ) else {
            return;
        };
        let (epoch, suspects) = worker.rollout.suspects(MAX_SUSPECTS);
        if suspects.is_empty() {
            return;
        }
        let host = self.host.clone();
        let stable = Rehearsal::new(host.clone(), candidate.basis.with(&host, &worker.stable));
        let trying = async move {
            let tried = suspects.into_iter().map(async |suspect| {
                let mut broken = Vec::new();
                for member in &suspect.members {
                    broken.extend(
                        stable
                            .fails_on_stable(member)
                            .await?
                            .then(|| member.clone()),
                    );
                }
                Some((suspect, broken))
            });
            let verdicts = Vec::from_iter(join_all(tried).await.into_iter().flatten());
            if verdicts.is_empty() {
                host.clock.sleep(RETRY_DELAY).await;
            }
            Planned::Suspects(epoch, verdicts)
        };
        self.rollouts.plans.current = Some(in_background(trying.boxed()));
    }

    pub(in crate::configurator::reconciler) fn on_planned(&mut self, planned: Planned) {
        let (Some(candidate), Some(worker)) = (&mut self.rollouts.candidate, &self.worker) else {
            return;
        };
        match planned {
            Planned::Rehearsal(_) if !candidate.stages.is_proposed(Stage::Pending) => {}
            Planned::Rehearsal(Ok(rehearsal)) => {
                candidate.stages.proposed.rehearsal = Some(rehearsal)
            }
            Planned::Selected(step, Ok(uids)) => candidate.stages.selected = Some((step, uids)),
            Planned::Rehearsal(Err(error)) | Planned::Selected(_, Err(error)) => {
                candidate.stages.proposed.message =
                    format!("the rollout cannot list the objects; the host retries: {error}");
                self.rollouts.plans.delay = RETRY_DELAY;
            }
            Planned::Suspects(epoch, verdicts) => {
                for (suspect, broken) in verdicts {
                    if worker
                        .rollout
                        .decide(epoch, suspect.uid(), !broken.is_empty())
                    {
                        for member in broken {
                            worker.excuse(member.key, member.uid, suspect.symptom.clone());
                        }
                    }
                }
            }
        }
        self.status_reporter.schedule_write();
        self.advance_rollout();
    }
}
