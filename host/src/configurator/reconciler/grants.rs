//! Stops what runs when it loses a grant. A load checks only the newest generation, which may be broken, slow to load or being deleted.
//!
//! Both checks use the same functions.

mod generation;
mod leftover;

use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::jittered;
use configurator_core::time::Timestamp;
use configurator_resource as resource;
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;

use self::generation::Generation;
use super::Reconciler;
use super::events::ReconcilerEvent;
use super::load::LoadedConfigurator;
use crate::configurator::status::Refusal;
use crate::tenancy::policies::NamespacePolicy;
use crate::watching::mailbox::take_output;

/// The interval between checks. Only roles and policies announce their changes, and a cluster may have other authorizers.
const INTERVAL: Duration = Duration::from_mins(5);
/// The interval while a check fails.
const RETRY_INTERVAL: Duration = Duration::from_secs(20);

/// What uses the grants of a tenant.
#[derive(Clone)]
enum Holder {
    Generation(Arc<Generation>),
    /// The webhooks that an earlier host registered. They block writes while no generation can run.
    Leftover,
}

#[derive(Default)]
pub(super) struct Grants {
    holder: Option<Holder>,
    /// The reason why the host has stopped the holder.
    revoked: Option<Refusal>,
    /// The policy that the host applied last.
    policy: Option<Arc<NamespacePolicy>>,
    due: Option<Timestamp>,
    current: Option<BoxFuture<'static, Result<(), Refusal>>>,
}

impl Grants {
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.due
            .filter(|_| self.holder.is_some() && self.current.is_none())
    }

    pub(super) async fn next(&mut self) -> Result<(), Refusal> {
        take_output(&mut self.current).await
    }

    pub(super) fn check_by(&mut self, latest: Timestamp) {
        self.due = Some(self.due.map_or(latest, |due| due.min(latest)));
    }

    pub(super) const fn is_revoked(&self) -> bool {
        self.revoked.is_some()
    }

    /// Returns whether the webhooks that an earlier host has registered still have their grants, as far as this host knows.
    pub(super) const fn covers_leftover(&self) -> bool {
        matches!(self.holder, Some(Holder::Leftover)) && self.revoked.is_none()
    }

    fn of(holder: Option<Holder>, now: Timestamp) -> Self {
        Self {
            holder,
            due: Some(now),
            ..Self::default()
        }
    }

    fn generation(&self) -> Option<&Generation> {
        match self.holder.as_ref()? {
            Holder::Generation(generation) => Some(generation),
            Holder::Leftover => None,
        }
    }
}

/// Returns the refusal of a Configurator whose earlier generation has lost a grant, and whose `newest` one cannot run.
pub(super) fn revocation_first(revoked: Refusal, newest: &Refusal) -> Refusal {
    let message = format!(
        "{}. The newest generation also has the problem {}: {}",
        revoked.message, newest.reason, newest.message
    );
    Refusal { message, ..revoked }
}

impl Reconciler {
    /// Follows a generation that is about to run. The first check is due at once, because a grant may have ended during the load.
    pub(super) fn follow_grants(
        &mut self,
        declared: &Arc<resource::Configurator>,
        loaded: &LoadedConfigurator,
    ) {
        let is_tenant = !loaded.configurator.key.namespace.is_empty();
        let holder = is_tenant.then(|| {
            let earlier = self.grants.generation().filter(|_| self.worker.is_some());
            Holder::Generation(Arc::new(Generation::new(declared, loaded, earlier)))
        });
        self.grants = Grants::of(holder, self.host.clock.now());
    }

    /// Decides what keeps its grants after a failed load, and returns the refusal to report. A revocation comes first in it, because it is
    /// the reason why nothing runs. `is_unknown` is true if the host cannot tell what ran before it started.
    pub(super) fn follow_refusal(
        &mut self,
        declared: &resource::Configurator,
        refusal: Refusal,
        is_unknown: bool,
    ) -> Refusal {
        // The registered webhooks may be those of an earlier generation, which this denial does not concern.
        let may_be_earlier =
            is_unknown && !self.last_good.has_loaded() && declared.metadata.generation > Some(1);
        if refusal.is_denial && !may_be_earlier {
            // A typo must not turn validation off, so the webhooks of an earlier generation end only with its own grants.
            self.webhooks.take_if(|served| {
                served.declared.metadata.generation == declared.metadata.generation
                    || declared.spec.webhooks.is_none()
            });
            if self.webhooks.is_none() {
                self.grants = Grants::default();
            }
        } else if self.grants.holder.is_none()
            && declared.spec.webhooks.is_some()
            && (refusal.is_denial || !declared.key().namespace.is_empty())
        {
            self.grants = Grants::of(Some(Holder::Leftover), self.host.clock.now());
        }
        match self.grants.revoked.clone() {
            Some(revoked) if revoked != refusal => revocation_first(revoked, &refusal),
            _ => refusal,
        }
    }

    /// Returns the denial of a changed policy at once, and schedules the checks that need a server.
    pub(super) fn take_policy_denial(&mut self) -> Option<ReconcilerEvent> {
        self.grants.holder.as_ref()?;
        let policy = self
            .host
            .tenancy
            .policies
            .of(&self.desired.borrow().key().namespace);
        if self
            .grants
            .policy
            .replace(policy.clone())
            .is_some_and(|last| Arc::ptr_eq(&last, &policy) || last == policy)
        {
            return None;
        }
        self.grants.current = None;
        self.grants.check_by(self.host.clock.now());
        let refusal = self.grants.generation()?.check_policy(&policy).err()?;
        Some(ReconcilerEvent::GrantsChecked(Box::new(Err(refusal))))
    }

    pub(super) fn check_grants(&mut self) {
        self.grants.due = None;
        let (host, newest) = (self.host.clone(), self.desired.borrow().clone());
        if let (Some(generation), Some(worker)) = (self.grants.generation(), &self.worker) {
            generation.forget_predecessor_unless(&worker.stable().digest().to_string());
        }
        let counts_objects = self.exceeds_object_quota(&newest) || self.grants.revoked.is_some();
        let checking = self.grants.holder.clone().map(|holder| async move {
            let policy = host.tenancy.policies.of(&newest.key().namespace);
            match holder {
                Holder::Generation(generation) => {
                    generation.check(&host, &policy, counts_objects).await
                }
                Holder::Leftover => leftover::check(&host, &policy, &newest).await,
            }
        });
        self.grants.current = checking.map(|checking| in_background(checking.boxed()));
    }

    pub(super) async fn on_grants_checked(&mut self, result: Result<(), Refusal>) {
        let now = self.host.clock.now();
        let interval = result.as_ref().map_or(RETRY_INTERVAL, |()| INTERVAL);
        self.grants.check_by(now.after(jittered(
            interval,
            self.host.seed ^ now.as_millis().unsigned_abs(),
        )));
        let revoked = result.err();
        // A server that does not respond has revoked nothing.
        if revoked.as_ref().is_some_and(|refusal| !refusal.is_denial)
            || revoked == self.grants.revoked
        {
            return;
        }
        self.grants.revoked.clone_from(&revoked);
        let resource = self.desired.borrow().clone();
        if let Some(refusal) = revoked {
            self.webhooks = None;
            self.refuse(&resource, refusal).await;
            self.write_status().await;
        }
        // The newest generation may not need the grant.
        if resource.metadata.deletion_timestamp.is_none() {
            self.loads.reset_backoff();
            self.load(&resource);
        }
    }

    /// Stops the worker. Withdraws denied webhooks first, because the worker waits for its runs.
    pub(super) async fn stop_running(&mut self) {
        self.publish_webhooks(false);
        self.inputs.follow_parameters(None);
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
            self.end_rollout(self.observed.rolled_back.clone());
            self.permissions.stop();
            self.observed.running = None;
            self.observed.lacks_access = false;
        }
    }
}
