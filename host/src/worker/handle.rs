//! The handle through which a reconciler controls its worker.
//!
//! An *entry* is one invocation of a handler by a machine, including all attempts. The *upkeep* is the handler that returns an object's
//! desired set in a stable or terminal phase.

use std::sync::Arc;

use configurator_core::canary::Fraction;
use configurator_core::configurator::Configurator;
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use kube::api::ApiResource;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::WorkerReport;
use crate::cache::ReadCache;
use crate::rollout::Rollout;
use crate::tasks::liveness::unbounded;
use crate::watching::mailbox::Mailbox;

/// A change of the modules of a Configurator.
pub(super) enum ModuleChange {
    /// Makes this module the stable module for all objects.
    Swap(Arc<Module>),
    /// Starts a canary for these objects.
    StartCanary(Fraction, Arc<Module>),
    /// Rolls the canary back.
    RollBack,
    /// The handle has already changed the modules of the selected objects. The fraction, if set, selects the objects that the canary
    /// handles.
    Applied(Selection, Option<Fraction>),
}

impl ModuleChange {
    /// Changes the modules. Returns the objects whose module changed, and the fraction that the canary now handles.
    pub(super) fn apply(self, rollout: &Rollout) -> (Selection, Option<Fraction>) {
        let canary = rollout.canary();
        match self {
            Self::Swap(module) => {
                let is_same_module = |other: &Arc<Module>| other.digest() == module.digest();
                let changed = match canary {
                    Some((fraction, canary)) if is_same_module(&canary) => {
                        Selection::Outside(fraction)
                    }
                    Some((fraction, _)) if is_same_module(&rollout.stable()) => {
                        Selection::Within(fraction)
                    }
                    _ => Selection::All,
                };
                rollout.swap(module);
                (changed, None)
            }
            Self::StartCanary(fraction, module) => {
                // The objects of an earlier, larger canary return to the stable module.
                let before = canary.map_or(fraction, |(before, _)| before);
                rollout.start_canary(fraction, module);
                let changed = Selection::Within(fraction.larger(before));
                (changed, Some(fraction))
            }
            Self::Applied(changed, canary) => (changed, canary),
            Self::RollBack => {
                rollout.roll_back();
                let changed =
                    canary.map_or(Selection::None, |(fraction, _)| Selection::Within(fraction));
                (changed, None)
            }
        }
    }
}

/// A selection of objects.
#[derive(Clone, Copy)]
pub(super) enum Selection {
    None,
    All,
    Within(Fraction),
    Outside(Fraction),
}

impl Selection {
    pub(super) fn contains(self, uid: &str) -> bool {
        match self {
            Self::None => false,
            Self::All => true,
            Self::Within(fraction) => fraction.contains(uid),
            Self::Outside(fraction) => !fraction.contains(uid),
        }
    }
}

/// The handle of a running worker.
pub struct WorkerHandle {
    /// The declaration that the worker runs.
    pub configurator: Arc<Configurator>,
    /// The watched kind.
    pub resource: ApiResource,
    pub(crate) cache: ReadCache,
    pub(crate) sets: Option<Arc<crate::sets::Sets>>,
    pub(super) latest_retry: crate::effects::idempotency::LatestRetry,
    /// The worker's latest report.
    pub report: watch::Receiver<WorkerReport>,
    pub(super) stop: CancellationToken,
    pub(super) retry: Arc<Notify>,
    /// The modules that the worker's runs use. The worker may not have applied the latest requested change yet.
    pub rollout: Arc<Rollout>,
    pub(super) stable: Arc<Module>,
    pub(super) has_canary: bool,
    pub(super) is_machine: bool,
    pub(super) module_changes: Arc<Mailbox<ModuleChange>>,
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
    pub fn swap(&mut self, module: Arc<Module>) {
        self.stable = module.clone();
        self.has_canary = false;
        self.change_module(ModuleChange::Swap(module));
    }

    /// Starts a canary. Works like [`swap`](Self::swap), but only for these objects.
    pub fn start_canary(&mut self, fraction: Fraction, module: Arc<Module>) {
        self.has_canary = true;
        self.change_module(ModuleChange::StartCanary(fraction, module));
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
            true => {
                let (changed, canary) = change.apply(&self.rollout);
                ModuleChange::Applied(changed, canary)
            }
            false => change,
        };
        self.module_changes.post(change);
    }

    /// Returns the module of all objects that the canary does not handle.
    #[must_use]
    pub const fn stable(&self) -> &Arc<Module> {
        &self.stable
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
}
