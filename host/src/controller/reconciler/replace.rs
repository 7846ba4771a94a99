//! Replaces the running worker.

use std::sync::Arc;

use configurator_core::configurator::{Configurator, DeletionDetection};

use super::Reconciler;
use super::load::{Loaded, recorder};
use super::release::add_own_finalizer;
use crate::controller::driver::RunContext;
use crate::controller::finalizer::Finalizer;
use crate::controller::machine_run::MachineContext;
use crate::controller::object_watches::ObjectWatches;
use crate::controller::pinned_modules::PinnedModules;
use crate::controller::report::ReconcilerReport;
use crate::controller::rollout::Rollout;
use crate::controller::state_store::StateStore;
use crate::controller::worker::{self, WorkerParts, WorkerReport, needs_ledger};
use crate::idempotency::Effects;
use crate::identification::identified;
use crate::impersonation::acting_as;
use crate::ledger::Ledger;
use crate::observer::Notice;
use crate::sets::{InventoryStore, ServedKinds, Sets};
use crate::suspect_requests::SuspectRequests;

impl Reconciler {
    /// Returns whether the running Configurator differs from `loaded` at most in its module.
    pub(super) fn is_same_except_module(&self, loaded: &Loaded) -> bool {
        let Some(worker) = &self.worker else {
            return false;
        };
        let running = &worker.configurator;
        loaded.resource == worker.resource
            && **running
                == Configurator {
                    generation: running.generation,
                    ..loaded.configurator.clone()
                }
    }

    /// Replaces the worker. The old worker ends before the new one starts, so that an object is never in two runs at once.
    pub(super) async fn replace(&mut self, loaded: Loaded) {
        let Loaded {
            configurator,
            module,
            resource,
            watched,
            related,
            namespaces,
            ..
        } = loaded;
        let is_namespaced = watched.is_namespaced;
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
        }
        let key = configurator.key.clone();
        let digest = module.digest().to_string();
        let shared = &self.shared;
        let by_finalizer = configurator.deletion.detection == DeletionDetection::Finalizer;
        if by_finalizer && let Err(error) = add_own_finalizer(&shared.client, &key).await {
            tracing::warn!(configurator = %key, %error, "cannot add the finalizer to the Configurator");
        }
        self.kind_to_release = (!by_finalizer).then(|| Box::new(resource.clone()));
        if shared.shards.is_none() {
            self.release_stale_finalizers().await;
        }
        let shared = &self.shared;
        let ledger = needs_ledger(&configurator)
            .then(|| Ledger::new(shared.config_store.clone(), &configurator.uid));
        let client = acting_as(&shared.client, configurator.service_account.as_ref());
        let (client, object_watches) = match shared.identifies_requests {
            true => (identified(client, key.clone()), ObjectWatches::default()),
            false => (client, shared.object_watches.clone()),
        };
        let finalizer =
            by_finalizer.then(|| Box::new(Finalizer::new(client.clone(), resource.clone(), &key)));
        let configurator = Arc::new(configurator);
        let sets = configurator.sets.is_some().then(|| {
            let inventories = InventoryStore::new(
                shared.client.clone(),
                shared.config_store.clone(),
                shared.state_key.clone(),
                &configurator,
            );
            let kinds = ServedKinds::new(shared.client.clone());
            let metrics = shared.metrics.sets_of(&key);
            let stores = shared.stores_of(&configurator);
            let reruns = configurator.reruns_on_member_change();
            Arc::new(Sets::new(inventories, kinds, stores, metrics, reruns))
        });
        let store = StateStore::new(
            client.clone(),
            resource.clone(),
            &configurator,
            shared.config_store.clone(),
            shared.state_key.clone(),
        );
        let recorder = recorder(shared, &configurator);
        let pinned_modules = PinnedModules::new(shared, &self.desired.borrow(), recorder.clone());
        let rolled_back = self.observed.rolled_back.as_ref();
        let rolled_back = rolled_back.map(|rolled_back| rolled_back.digest.clone());
        let context = Arc::new(RunContext {
            machine: store.map(|store| Arc::new(MachineContext::new(store, pinned_modules))),
            guest: shared.guest.clone(),
            call_mode: shared.call_mode.clone(),
            rollout: Arc::new(Rollout::new(module, rolled_back)),
            executor: shared.executor.clone(),
            responses: shared.response_budget.clone(),
            suspects: SuspectRequests::new(configurator.concurrency),
            clock: shared.clock.clone(),
            client,
            host_client: shared.client.clone(),
            resource,
            effects: Effects::new(
                shared.config_store.clone(),
                shared.state_key.clone(),
                &configurator,
                shared.clock.clone(),
            ),
            ledger,
            finalizer,
            sets,
            publisher: shared.publisher.clone(),
            recorder,
            observer: shared.observer.clone(),
            metrics: shared.metrics.clone(),
        });
        let before = self.observed.stable.replace(digest.clone());
        if before.as_ref().is_some_and(|before| *before != digest) {
            self.observed.previous = before;
        }
        self.observed.running = Some((configurator.generation, digest.clone()));
        self.observed.is_suspended = configurator.suspend;
        self.observed.report = WorkerReport::default();
        if self.shared.unreviewed.as_ref() != Some(&configurator.key) {
            self.rights.start(configurator.clone(), watched);
        }
        self.reporter.publish(ReconcilerReport::default());
        tracing::info!(
            configurator = %key,
            digest,
            generation = configurator.generation,
            "started"
        );
        self.worker = Some(worker::start(WorkerParts {
            configurator,
            policies: shared.policies.clone(),
            run_rates: shared.run_rates.clone(),
            context,
            is_namespaced,
            related,
            namespaces: namespaces.map(Box::new),
            object_watches,
            declarative: shared.declarative.clone(),
            availability: shared.availability.clone(),
            command_limits: shared.command_limits,
            requesters: shared.requesters.clone(),
            tasks: self.tasks.clone(),
            seed: shared.seed,
            claim: self.claim.clone(),
            reporter: self.reporter.clone(),
        }));
        self.shared
            .observer
            .on_notice(&key, &Notice::Started { digest, objects: 0 });
    }
}
