//! Plans what a new revision would do differently from the stable one.
//!
//! Both plans of an object see the same cluster and the same time, so that only the revisions differ. Their calls have a low priority.

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_core::canary::Cohort;
use configurator_core::document::Document;
use configurator_core::handler::WatchEvent;
use configurator_core::rollout::rehearsal::{Effect, End, Finding, Plan, Running, Sequel, Summary};
use configurator_core::run::RunMember;
use configurator_resource::{EffectSpec, EffectStatus, RehearsalStatus};
use futures::{StreamExt as _, stream};
use kube::Client;

use super::owners::{Owner, OwnerFinder};
use super::runner::{Clients, Runner};
use super::{PreviewConfigurator, PreviewError};
use crate::effects::dry_run::{Answers, snapshot_client};
use crate::host_context::HostContext;
use crate::rollout::stages::MAX_UIDS;
use crate::run::object_status::conditions::closed_gate;

/// The number of objects that the host plans concurrently. Each sends one request at a time.
const CONCURRENCY: usize = 4;
/// The delays before the host plans an object again during an outage. After the last, its effect is unknown.
const RETRY_DELAYS: [Duration; 3] = [
    Duration::from_secs(1),
    Duration::from_secs(4),
    Duration::from_secs(15),
];
/// The time after which the plan of one object counts as an outage.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The number of changed objects that can replace the deleted ones of a step.
const RESERVE: usize = 8;
/// The maximum length of a path in the status, in characters.
const MAX_PATH: usize = 200;

/// The plans of one Configurator, as its account.
pub(crate) struct Rehearsal {
    host: Arc<HostContext>,
    stable: PreviewConfigurator,
    /// The revisions of earlier rollouts, each with the objects that run it.
    earlier: Vec<(Cohort, PreviewConfigurator)>,
    account: Client,
    discovery: Client,
}

impl Rehearsal {
    pub(crate) fn new(host: Arc<HostContext>, stable: PreviewConfigurator) -> Self {
        Self {
            account: acting_as(&host.client, stable.configurator.service_account.as_ref()),
            discovery: snapshot_client(&host.client),
            host,
            stable,
            earlier: Vec::new(),
        }
    }

    /// Compares these objects with their own revisions instead of the stable one.
    pub(crate) fn beside(self, earlier: Vec<(Cohort, PreviewConfigurator)>) -> Self {
        Self { earlier, ..self }
    }

    fn finder<'a>(&'a self, loaded: &'a PreviewConfigurator) -> OwnerFinder<'a> {
        OwnerFinder {
            loaded,
            client: &self.account,
            now: self.host.clock.now(),
            is_restarted: false,
        }
    }

    /// Returns the uids of the objects that the stable revision's selectors have.
    pub(crate) async fn uids(&self) -> Result<Vec<String>, PreviewError> {
        let uid = |owner: Owner| Some(owner.uid().to_owned());
        self.finder(&self.stable).list_all(MAX_UIDS, uid).await
    }

    /// Returns the revision that an object runs.
    fn running(&self, uid: &str) -> (&PreviewConfigurator, Running) {
        match self.earlier.iter().find(|(cohort, _)| cohort.contains(uid)) {
            None => (&self.stable, Running::Stable),
            Some((cohort, own)) if cohort.added.contains(uid) => (own, Running::EarlierByName),
            Some((_, own)) => (own, Running::Earlier),
        }
    }

    /// Plans every object that is not being deleted. The result has a witness for each of the `steps`, as far as objects change.
    pub(crate) async fn of_all(
        &self,
        new: &PreviewConfigurator,
        steps: usize,
    ) -> Result<RehearsalStatus, PreviewError> {
        let finder = self.finder(new);
        // Text is much smaller than a tree.
        let as_text = |owner: Owner| {
            let is_live = owner
                .object
                .pointer("/metadata/deletionTimestamp")
                .is_none();
            is_live.then(|| {
                (
                    owner.key().to_string(),
                    owner.uid().to_owned(),
                    Document::of(&owner.object),
                )
            })
        };
        let owners = finder.list_all(usize::MAX, as_text).await?;
        let findings = stream::iter(owners).map(|(name, uid, object)| async move {
            let finding = match object {
                Ok(object) => {
                    let owner = Owner::stored(object.to_value(), WatchEvent::Resync);
                    let [mut stable, new] = self.plan_both(new, &owner).await;
                    stable.waits |= closed_gate(&object).is_some();
                    Finding::of(&stable, &new)
                }
                Err(_) => Finding::of(&lost(), &lost()),
            };
            (name, uid, finding)
        });
        let mut findings: Vec<_> = findings.buffer_unordered(CONCURRENCY).collect().await;
        Finding::relate(&mut Vec::from_iter(findings.iter_mut().map(|(.., it)| it)));
        let mut summary = Summary::default();
        for (name, uid, finding) in findings {
            summary.add((&name, &uid), self.running(&uid).1, finding);
        }
        Ok(RehearsalStatus {
            generation: new.configurator.generation,
            time: self.host.clock.now().to_string(),
            ..status_of(&summary, steps)
        })
    }

    /// Returns whether the run of an object would fail on the stable revision, or `None` during an outage.
    pub(crate) async fn fails_on_stable(&self, member: &RunMember) -> Option<bool> {
        let owner = Owner::stored(member.object.to_value(), member.event);
        let [plan] = self.plan([&self.stable], &owner).await;
        match plan.end {
            End::Outage => None,
            end => Some(matches!(end, End::Failed { .. })),
        }
    }

    async fn plan_both(&self, new: &PreviewConfigurator, owner: &Owner) -> [Plan; 2] {
        let mut delays = RETRY_DELAYS.into_iter();
        loop {
            let [stable, new] = self.plan([self.running(owner.uid()).0, new], owner).await;
            match delays
                .next()
                .filter(|_| [&stable.end, &new.end].contains(&&End::Outage))
            {
                Some(delay) => self.host.clock.sleep(delay).await,
                None => return [stable, new],
            }
        }
    }

    async fn plan<const N: usize>(
        &self,
        revisions: [&PreviewConfigurator; N],
        owner: &Owner,
    ) -> [Plan; N] {
        let clients = Clients {
            account: snapshot_client(&self.account),
            host: snapshot_client(&self.host.client),
            discovery: self.discovery.clone(),
            answers: Answers::default(),
        };
        let (now, mut plans) = (self.host.clock.now(), revisions.map(|_| lost()));
        let runners = revisions.map(|it| Box::new(Runner::new(&self.host, it, &clients, now)));
        for (plan, runner) in plans.iter_mut().zip(&runners) {
            if let Ok(planned) = tokio::time::timeout(TIMEOUT, runner.rehearse(owner)).await {
                *plan = planned;
            }
        }
        // A handler may note the time, and act in whichever run comes after its wait.
        if let ([_, new], [_, runner]) = (&plans[..], &runners[..])
            && new.end == End::Complete
            && runner.may_act_later()
        {
            for (plan, runner) in plans.iter_mut().zip(&runners) {
                match tokio::time::timeout(TIMEOUT, Box::pin(runner.rehearse_later())).await {
                    Ok(later) if later.end != End::Outage => plan.sequel.later = Some(later.into()),
                    _ => plan.end = End::Outage,
                }
            }
        }
        plans
    }
}

/// Returns a plan that says nothing.
fn lost() -> Plan {
    Plan {
        writes: Vec::new(),
        end: End::Outage,
        waits: false,
        sequel: Sequel::default(),
    }
}

fn status_of(summary: &Summary, steps: usize) -> RehearsalStatus {
    let effects = summary
        .groups()
        .into_iter()
        .map(|(topic, group)| EffectStatus {
            effect: match topic.effect {
                Effect::Delete => EffectSpec::Delete,
                Effect::Restart => EffectSpec::Restart,
                Effect::Update => EffectSpec::Update,
                Effect::Create => EffectSpec::Create,
                Effect::Unknown => EffectSpec::Unknown,
                Effect::Failure => EffectSpec::Failure,
            },
            kind: topic.kind.clone(),
            stays: topic.stays,
            error: group.error.clone(),
            objects: group.objects,
            paths: (group.paths())
                .map(|path| path.chars().take(MAX_PATH).collect())
                .collect(),
            examples: group.examples.iter().cloned().collect(),
        });
    RehearsalStatus {
        objects: summary.objects,
        unchanged: summary.unchanged,
        broken: summary.broken,
        denied: summary.denied,
        deferred: summary.deferred,
        busy: summary.busy,
        effects: effects.collect(),
        first: summary.first().take(MAX_UIDS).map(str::to_owned).collect(),
        failing: summary.failing.iter().take(MAX_UIDS).cloned().collect(),
        witnesses: summary
            .witnesses()
            .take(steps + RESERVE * steps.min(1))
            .map(str::to_owned)
            .collect(),
        ..RehearsalStatus::default()
    }
}
