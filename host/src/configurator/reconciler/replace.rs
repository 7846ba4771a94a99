//! Replaces the running worker. A *worker* watches the objects of one Configurator and starts their runs.

use std::sync::Arc;

use configurator_cluster::identification::identified;
use configurator_cluster::impersonation::acting_as;
use configurator_core::configurator::{Configurator, DeletionDetection};
use configurator_core::time::Timestamp;
use configurator_resource as resource;

use super::Reconciler;
use super::load::{LoadedConfigurator, recorder};
use super::release::has_own_finalizer;
use crate::cache::own_writes::OwnWrites;
use crate::cache::{CacheParts, ReadCache};
use crate::declaration::schedule_past;
use crate::deletion::finalizer::Finalizer;
use crate::deletion::holders::finalized_kinds;
use crate::effects::idempotency::Effects;
use crate::effects::suspect_requests::SuspectRequests;
use crate::machine::state_store::StateStore;
use crate::records::identity::Origins;
use crate::records::ledger::Ledger;
use crate::restore::Detector;
use crate::rollout::Rollout;
use crate::rollout::pinned_modules::PinnedModules;
use crate::rollout::version::{Version, merged};
use crate::run::driver::RunContext;
use crate::run::object_records::ObjectRecords;
use crate::run::tick_records::TickRecords;
use crate::run::turn::MachineContext;
use crate::sets::{InventoryStore, ServedKinds, Sets};
use crate::telemetry::metrics::SetMetrics;
use crate::telemetry::observer::Notice;
use crate::telemetry::report::ReconcilerReport;
use crate::worker::{self, WorkerParts, WorkerReport, needs_ledger};

impl Reconciler {
    /// Returns whether the running Configurator differs from `loaded` at most in what a rollout changes. With a rehearsal, that includes
    /// the inline parameters.
    pub(super) fn is_same_except_version(
        &self,
        declared: &resource::Configurator,
        loaded: &LoadedConfigurator,
    ) -> bool {
        let Some(worker) = &self.worker else {
            return false;
        };
        let running = &worker.configurator;
        let is_rehearsed = declared.spec.module.rollout.rehearse.is_some();
        let parameters = match is_rehearsed && self.rollouts.sourced == loaded.sourced {
            true => &running.parameters,
            false => &loaded.configurator.parameters,
        };
        loaded.resource == worker.resource
            && self.observed.claims_every_object == declared.spec.deletion.every_object
            && **running
                == Configurator {
                    generation: running.generation,
                    parameters: parameters.clone(),
                    ..loaded.configurator.clone()
                }
    }

    /// Replaces the worker. The old worker ends before the new one starts, so that an object is never in two runs at once.
    ///
    /// `declared` is the resource that `loaded` came from. A newer resource has not passed the checks, and may name a foreign module.
    pub(super) async fn replace(
        &mut self,
        declared: &resource::Configurator,
        loaded: LoadedConfigurator,
        stable: Version,
    ) {
        let running = self.worker.as_ref().map(|worker| &worker.configurator);
        let had_schedule = running.map(|running| running.watch.schedule.is_some());
        if had_schedule == Some(true) && loaded.configurator.watch.schedule.is_none() {
            schedule_past::forget(&*self.host.stores.config_store, &declared.key()).await;
        }
        let LoadedConfigurator {
            configurator,
            sourced,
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
        let digest = stable.digest().to_owned();
        let is_new = self.observed.stable.is_none() && configurator.generation == 1;
        self.note_stable(declared, configurator.generation, &stable);
        let previous = self
            .observed
            .previous
            .clone()
            .zip(self.rollouts.own.previous.as_ref());
        let previous =
            previous.and_then(|(digest, inline)| Some((digest, merged(&sourced, inline).ok()?)));
        self.rollouts.sourced = sourced;
        let by_finalizer = configurator.deletion.detection == DeletionDetection::Finalizer;
        let kind = crate::deletion::holders::kind_name(&resource.api_version, &resource.kind);
        if by_finalizer {
            self.guard(kind.clone()).await;
        } else if has_own_finalizer(declared) && finalized_kinds(declared).is_none() {
            self.finalizers.assume(kind.clone());
        } else {
            self.guard_ledger(&configurator).await;
        }
        if self.host.shards.is_none() && declared.metadata.deletion_timestamp.is_none() {
            self.release_stale_finalizers(by_finalizer.then_some(kind))
                .await;
        }
        let host = &self.host;
        let objects = Arc::<ObjectRecords>::default();
        let ledger = needs_ledger(&configurator).then(|| {
            Ledger::new(host.stores.config_store.clone(), &configurator.uid)
                .of_worker(objects.part(|record| &mut record.ledger))
        });
        let client = acting_as(&host.client, configurator.service_account.as_ref());
        let (client, informers) = match host.settings.identifies_requests {
            true => (identified(client, key.clone()), host.informers.separate()),
            false => (client, host.informers.clone()),
        };
        let configurator = Arc::new(configurator);
        let writes = Arc::new(OwnWrites::new(
            &key,
            resource.clone(),
            host.lineage.clone(),
            host.clock.clone(),
        ));
        let cache = ReadCache::new(CacheParts {
            writes: writes.clone(),
            configurator: configurator.clone(),
            client: client.clone(),
            informers: informers.clone(),
            kubernetes: host.kubernetes.clone(),
            budgets: host.cache_budgets.clone(),
            series: self.series.clone(),
            clock: host.clock.clone(),
            tasks: self.tasks.clone(),
            seed: host.seed,
        });
        let finalizer = by_finalizer.then(|| {
            Box::new(
                Finalizer::new(client.clone(), resource.clone(), &key)
                    .for_resource(declared)
                    .of_worker(cache.clone(), objects.part(|record| &mut record.finalizer)),
            )
        });
        let origins = Origins::new(host.stores.config_store.clone(), &configurator.uid);
        let detector = Detector::new(
            &host.client,
            host.stores.config_store.clone(),
            host.stores.state_key.clone(),
            configurator.clone(),
            origins.clone(),
        );
        let created = declared.metadata.creation_timestamp.as_ref();
        let created = Timestamp::from_millis(created.map_or(0, |time| time.0.as_millisecond()));
        let sets = configurator.sets.is_some().then(|| {
            let inventories = InventoryStore::new(
                host.client.clone(),
                host.stores.config_store.clone(),
                host.stores.state_key.clone(),
                &configurator,
                origins.clone(),
            );
            let kinds = ServedKinds::new(host.client.clone());
            let metrics = SetMetrics::new(self.series.clone());
            let stores = host.stores_of(&configurator);
            let reruns = configurator.reruns_on_member_change();
            Arc::new(
                Sets::new(
                    inventories,
                    kinds,
                    stores,
                    host.surroundings.clone(),
                    metrics,
                    reruns,
                )
                .with_predictable_nonces(host.handlers.random_keys.are_predictable())
                .of_worker(cache.budget(), objects.part(|record| &mut record.set)),
            )
        });
        let store = StateStore::new(
            client.clone(),
            resource.clone(),
            &configurator,
            host.stores.config_store.clone(),
            host.stores.state_key.clone(),
        );
        let cluster = detector
            .as_ref()
            .map(|detector| detector.cluster.clone())
            .unwrap_or_default();
        let store = store.map(|store| store.with_cache(cache.clone()).with_cluster(cluster));
        let recorder = recorder(host, &configurator);
        let pinned_modules = PinnedModules::new(host, declared, recorder.clone());
        let rolled_back = self.observed.rolled_back.as_ref();
        let rolled_back = rolled_back.map(|rolled_back| rolled_back.digest.clone());
        let context = Arc::new(RunContext {
            unfollowed: std::sync::OnceLock::new(),
            machine: store.map(|store| Arc::new(MachineContext::new(store, pinned_modules))),
            guest: host.handlers.guest.clone(),
            call_mode: host.handlers.call_mode.clone(),
            background: host.handlers.background.clone(),
            random_keys: host.handlers.random_keys.clone(),
            fresh_keys: crate::records::random_keys::FreshKeys::default(),
            rollout: Arc::new(Rollout::of(stable, previous, rolled_back)),
            executor: host.requests.executor.with_cache(cache.clone()),
            cache,
            responses: host.requests.response_budget.clone(),
            suspects: SuspectRequests::new(configurator.concurrency),
            clock: host.clock.clone(),
            client,
            host_client: host.client.clone(),
            resource,
            effects: Effects::new(
                host.stores.config_store.clone(),
                host.stores.state_key.clone(),
                &configurator,
                host.clock.clone(),
                origins.clone(),
                objects.part(|record| &mut record.effects),
            ),
            origins,
            restores: detector
                .filter(|_| host.settings.detects_restores)
                .map(|detector| Arc::new(detector.with_arrivals(host.arrivals.clone()))),
            arrivals: host.arrivals.clone(),
            awaits_restore_until: created.after(host.settings.state_retention),
            claims_every_object: declared.spec.deletion.every_object
                && configurator.teardown().is_none(),
            ledger,
            finalizer,
            sets,
            objects,
            writes,
            ticks: TickRecords::new(
                host.stores.config_store.clone(),
                &configurator,
                created,
                // A host that has run until now knows better when the schedule changed.
                match had_schedule {
                    Some(_) => Some(host.clock.now()),
                    None => schedule_past::changed_at(&declared.metadata),
                },
            ),
            handler_metrics: host.metrics.handlers_of(&key),
            publisher: host.outputs.publisher.of(&configurator),
            recorder,
            observer: host.outputs.observer.clone(),
            metrics: host.metrics.clone(),
            series: self.series.clone(),
        });
        self.observed.is_suspended = configurator.suspend;
        self.observed.lacks_store = configurator.lacks_store;
        self.observed.claims_every_object = declared.spec.deletion.every_object;
        self.observed.report = WorkerReport::default();
        if self.host.settings.unreviewed.as_ref() != Some(&configurator.key) {
            self.permissions.start(configurator.clone(), watched);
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
            policies: host.tenancy.policies.clone(),
            run_rates: host.tenancy.run_rates.clone(),
            context,
            is_namespaced,
            is_new,
            related,
            namespaces: namespaces.map(Box::new),
            informers,
            declarative: host.requests.declarative.clone(),
            availability: host.requests.availability.clone(),
            command_limits: host.settings.command_limits,
            requesters: host.tenancy.requesters.clone(),
            tasks: self.tasks.clone(),
            seed: host.seed,
            claim: self.claim.handle(),
            reporter: self.reporter.clone(),
        }));
        self.announce(&Notice::Started { digest });
    }
}
