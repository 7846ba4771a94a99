//! The handle through which a reconciler controls its worker.
//!
//! An *entry* is one invocation of a handler by a machine, including all attempts. The *upkeep* is the handler that returns an object's
//! desired set in a stable or terminal phase.

use std::sync::Arc;

use configurator_core::canary::Cohort;
use configurator_core::canary::health::Symptom;
use configurator_core::configurator::Configurator;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use configurator_tasks::liveness::unbounded;
use kube::api::ApiResource;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::{Resend, WorkerReport};
use crate::cache::ReadCache;
use crate::rollout::version::Version;
use crate::rollout::{Assignment, Rollout};
use crate::watching::mailbox::Mailbox;

/// A change of the modules of a Configurator.
pub(super) enum ModuleChange {
    /// Makes this version the stable one for all objects.
    Swap(Version),
    /// Starts a canary for these objects.
    StartCanary(Cohort, Version),
    /// Rolls the canary back.
    RollBack,
    /// Lets objects keep the versions of earlier rollouts. If the flag is set, that ends the canary.
    Keep(Vec<(Cohort, Version)>, bool),
    /// The handle has already changed the modules.
    Applied(Box<Switch>),
}

impl ModuleChange {
    /// Changes the modules.
    pub(super) fn apply(self, rollout: &Rollout) -> Box<Switch> {
        let before = rollout.assignment();
        match self {
            Self::Swap(version) => rollout.make_stable(version),
            Self::StartCanary(cohort, version) => rollout.start_cohort(cohort, version),
            Self::RollBack => rollout.roll_back(),
            Self::Keep(earlier, ends_canary) => rollout.keep(earlier, ends_canary),
            Self::Applied(switch) => return switch,
        }
        let after = rollout.assignment();
        Box::new(Switch { before, after })
    }
}

/// What a reconciler tells its worker about the rollout.
pub(super) enum RolloutMessage {
    /// The modules change.
    Change(ModuleChange),
    /// The stable version would also fail for the object with this name and uid, so this symptom does not count against the canary.
    Excuse(ObjectRef, String, Symptom),
}

/// The versions of the objects before and after a change.
pub(super) struct Switch {
    before: Assignment,
    pub(super) after: Assignment,
}

impl Switch {
    /// Returns whether an object needs a run: it has another version, or belongs to a canary, which counts its runs anew.
    pub(super) fn concerns(&self, uid: &str) -> bool {
        let [before, after] = [&self.before, &self.after].map(|it| it.of([uid].into_iter()));
        !before.is(&after.handle)
            || (self.after.canary.as_ref()).is_some_and(|(cohort, _)| cohort.contains(uid))
    }
}

/// The handle of a running worker.
pub struct WorkerHandle {
    /// The declaration that the worker runs.
    pub configurator: Arc<Configurator>,
    /// The watched kind.
    pub resource: ApiResource,
    pub(crate) context: Arc<crate::run::driver::RunContext>,
    pub(crate) cache: ReadCache,
    pub(crate) sets: Option<Arc<crate::sets::Sets>>,
    pub(super) latest_retry: crate::effects::idempotency::LatestRetry,
    /// The worker's latest report.
    pub report: watch::Receiver<WorkerReport>,
    pub(super) stop: CancellationToken,
    pub(super) retry: Arc<Notify>,
    pub(super) resends: Arc<Mailbox<Resend>>,
    /// The modules that the worker's runs use. The worker may not have applied the latest requested change yet.
    pub rollout: Arc<Rollout>,
    pub(crate) stable: Version,
    pub(super) has_canary: bool,
    pub(super) is_machine: bool,
    pub(super) module_changes: Arc<Mailbox<RolloutMessage>>,
    pub(super) task: JoinHandle<Option<()>>,
}

impl WorkerHandle {
    /// Prevents new runs, and waits until the runs in progress have ended.
    pub async fn stop(self) {
        self.stop.cancel();
        // An error means that the task was dropped, so it has also stopped.
        let _ = unbounded(self.task).await;
    }

    /// Switches new runs to this module, and queues a run for every object that used another module. Runs in progress keep their module. In
    /// a machine, each new entry uses this module unless its phase is pinned. If the machine has no upkeep, only failed and waiting objects
    /// run again.
    ///
    /// In a chain, the worker applies the change itself, so that no run starts on the new module before the worker has marked every object
    /// as needing a run.
    pub(crate) fn make_stable(&mut self, version: Version) {
        self.stable = version.clone();
        self.has_canary = false;
        self.change_module(ModuleChange::Swap(version));
    }

    /// Starts a canary. Works like [`make_stable`](Self::make_stable), but only for these objects.
    pub(crate) fn start_cohort(&mut self, cohort: Cohort, version: Version) {
        self.has_canary = true;
        self.change_module(ModuleChange::StartCanary(cohort, version));
    }

    /// Lets objects keep the versions of earlier rollouts. With `ends_canary`, the other objects of the canary return to the stable one.
    pub(crate) fn keep(&mut self, earlier: Vec<(Cohort, Version)>, ends_canary: bool) {
        self.has_canary &= !ends_canary;
        self.change_module(ModuleChange::Keep(earlier, ends_canary));
    }

    /// Tells the worker that the stable version would fail for an object too.
    pub(crate) fn excuse(&self, key: ObjectRef, uid: String, symptom: Symptom) {
        self.module_changes
            .post(RolloutMessage::Excuse(key, uid, symptom));
    }

    /// Rolls the canary back. Each of its objects gets one more run, with the stable module.
    pub fn roll_back(&mut self) {
        if std::mem::take(&mut self.has_canary) {
            self.change_module(ModuleChange::RollBack);
        }
    }

    fn change_module(&self, change: ModuleChange) {
        // In a machine, apply the change now. Each new entry chooses its own module and is not repeated.
        let change = match self.is_machine {
            true => ModuleChange::Applied(change.apply(&self.rollout)),
            false => change,
        };
        self.module_changes.post(RolloutMessage::Change(change));
    }

    /// Returns the module of all objects that the canary does not handle.
    #[must_use]
    pub const fn stable(&self) -> &Arc<Module> {
        &self.stable.module
    }

    /// Returns whether there is a canary.
    #[must_use]
    pub const fn has_canary(&self) -> bool {
        self.has_canary
    }

    /// Immediately retries every object that has failed permanently.
    pub fn retry(&self) {
        // One pending notification covers any number of requests. A worker that has ended has nothing to retry.
        self.retry.notify_one();
    }

    /// Works like [`retry`](Self::retry) for a person's request, which also runs failed Jobs again that have expired, and
    /// releases the HTTP writes that wait for a person.
    pub(crate) fn retry_on_request(&self, now: Timestamp) {
        self.sets.iter().for_each(|sets| sets.retry_jobs(now));
        *self.latest_retry.lock() = Some(now);
        self.retry();
    }

    pub(crate) fn resend(&self, resend: Resend) {
        self.resends.post(resend);
    }
}
