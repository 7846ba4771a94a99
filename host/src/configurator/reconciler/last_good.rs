//! Keeps the [stored revision](crate::rollout::last_good) up to date. Only the host that writes the status does that, so that both agree.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::Fault;
use configurator_core::last_good::{MAX_PER_NAMESPACE, MAX_TOTAL};
use configurator_core::time::Timestamp;
use configurator_resource::{Configurator, RolledBackStatus};
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use kube::ResourceExt as _;
use tokio::sync::oneshot;

use super::Reconciler;
use super::load::LoadedConfigurator;
use crate::declaration::{FlowSet, Flows, format_bytes};
use crate::host_context::HostContext;
use crate::rollout::last_good::modules::KeptModules;
use crate::rollout::last_good::parameters::OwnParameters;
use crate::rollout::last_good::{KeptModule, KeptRevision, LastGoodRevision, Record, add_rejected};
use crate::rollout::version::revision_of;
use crate::shards::{Permit, Shards};
use crate::watching::mailbox::take_output;

/// The time for which a status waits for the record. A status that is ahead makes the record unusable.
const STATUS_PATIENCE: Duration = Duration::from_secs(2);
/// The time for which a stopping host waits for a write.
const STOP_PATIENCE: Duration = Duration::from_secs(5);
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// The digests of the running modules that do not fit into the store, or the reason why a write has failed.
pub(super) type Outcome = Result<Vec<String>, Fault>;

#[derive(Default)]
pub(super) struct LastGood {
    /// The generation that this host has loaded last.
    loaded: Option<Arc<Loaded>>,
    /// The main modules that may be the stable one, the canary or the previous one.
    known: Vec<KeptModule>,
    /// The digest of the canary, as of the last time that a worker ran.
    canary: Option<String>,
    /// The revision that the hosts rehearse or roll out, as of the same time.
    pending: Option<String>,
    /// The revisions of interrupted rollouts, as of the same time.
    earlier: Vec<KeptRevision>,
    /// Whether this host has had a worker. One that only serves the webhooks of a revision ends no doubt about it.
    has_run: bool,
    pub(super) rejected: Vec<RolledBackStatus>,
    /// Whether the stored revision was the last good one when this host read it. `None` if it has read none.
    is_stored_last: Option<bool>,
    /// The content of the last write, unless that has failed.
    written: Option<Box<Update>>,
    writing: Option<BoxFuture<'static, Outcome>>,
    retry_at: Option<Timestamp>,
}

struct Loaded {
    declared: Arc<Configurator>,
    flows: Flows,
    additional: BTreeMap<String, KeptModule>,
}

// Each load creates another one.
impl PartialEq for Loaded {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

/// The state that the record should show.
#[derive(Clone, PartialEq)]
struct Update {
    /// The running generation, with its stable and its previous module. `None` if only `seen` changes.
    running: Option<(Arc<Loaded>, KeptModule, Option<KeptModule>)>,
    seen: i64,
    /// True if a later revision may have run. A restore drops the status that shows this, so the revision must go.
    is_outdated: bool,
    has_run: bool,
    canary: Option<KeptModule>,
    rejected: Vec<RolledBackStatus>,
    parameters: OwnParameters,
    /// The revision that the hosts rehearse or roll out.
    pending: Option<String>,
    earlier: Vec<KeptRevision>,
}

impl LastGood {
    pub(super) const fn has_loaded(&self) -> bool {
        self.loaded.is_some()
    }

    /// Returns the digests of the canary and of the additional modules.
    pub(super) fn additional_digests(&self) -> impl Iterator<Item = String> {
        let modules = self
            .loaded
            .iter()
            .flat_map(|loaded| loaded.additional.values());
        (modules.chain(self.earlier.iter().map(|earlier| &earlier.module)))
            .map(|module| module.digest().to_owned())
            .chain(self.canary.clone())
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.retry_at
    }

    pub(super) async fn next(&mut self) -> Outcome {
        take_output(&mut self.writing).await
    }

    /// Lets a write end before the host stops.
    pub(super) async fn finish(&mut self) {
        if let Some(writing) = self.writing.take() {
            let _ = tokio::time::timeout(STOP_PATIENCE, writing).await;
        }
    }

    /// Notes a generation that is about to run.
    pub(super) fn on_loaded(
        &mut self,
        declared: &Arc<Configurator>,
        flows: &FlowSet,
        loaded: &LoadedConfigurator,
    ) {
        let (spec, digest) = (&declared.spec, loaded.module.digest().to_string());
        // The source of the spec need not have a stored or a pinned module.
        let is_from_source = spec.module.digest.is_none() && !loaded.is_stored;
        if is_from_source || self.find(&digest).is_none() {
            self.known.retain(|module| module.digest() != digest);
            self.known.push(KeptModule::new(&spec.module, &digest));
        }
        let additional = spec.modules.iter().filter_map(|(key, spec)| {
            Some((
                key.clone(),
                KeptModule::new(spec, loaded.configurator.modules.get(key)?.digest()),
            ))
        });
        self.loaded = Some(Arc::new(Loaded {
            declared: declared.clone(),
            flows: flows.named_in(&declared.key().namespace, spec),
            additional: additional.collect(),
        }));
    }

    fn find(&self, digest: &str) -> Option<&KeptModule> {
        self.known.iter().find(|module| module.digest() == digest)
    }
}

impl Reconciler {
    /// Takes over what earlier hosts have stored.
    pub(super) fn learn_record(&mut self, resource: &Configurator, record: Option<Record>) {
        let Some(record) = record else {
            return;
        };
        let is_last = record.last_good(resource.status.as_ref()).is_some();
        if record.revision.is_some() && !is_last && self.last_good.is_stored_last != Some(false) {
            let message = "the host does not fall back to the stored revision, because the status shows that a later one may have run";
            self.publish_warning(resource, "RevisionOutdated", message.to_owned());
        }
        let own = &mut self.last_good;
        own.is_stored_last = record.revision.as_ref().map(|_| is_last);
        if let Some(revision) = record.revision.clone() {
            if self.observed.stable.is_none() {
                self.observed.stable = Some(revision.stable.digest().to_owned());
                self.observed.previous = revision
                    .previous
                    .as_ref()
                    .map(|module| module.digest().to_owned());
            }
            if self.worker.is_none() {
                own.canary = revision.canary_digest().map(str::to_owned);
                own.pending.clone_from(&revision.pending);
                own.earlier.clone_from(&revision.earlier);
            }
            for module in [revision.stable]
                .into_iter()
                .chain(revision.canary)
                .chain(revision.previous)
                .chain(revision.earlier.into_iter().map(|earlier| earlier.module))
            {
                if own.find(module.digest()).is_none() {
                    own.known.push(module);
                }
            }
        }
        add_rejected(&mut own.rejected, record.rejected.clone());
        self.learn_parameters(&record, resource.status.as_ref());
    }

    fn wanted_update(&mut self) -> Option<Update> {
        let (own, observed) = (&mut self.last_good, &self.observed);
        if self.worker.is_some() {
            own.has_run = true;
            let running = self.rollouts.canary();
            own.canary = running.map(|canary| canary.candidate.digest().to_string());
            let candidate = self.rollouts.candidate.as_ref();
            own.pending = candidate.and_then(|candidate| candidate.identity.revision.clone());
            let spec = &self.desired.borrow().spec.module;
            let earlier = self.rollouts.earlier.revisions.iter().map(|revision| {
                let digest = revision.module.digest().to_string();
                let kept = own.earlier.iter().map(|earlier| &earlier.module);
                let known = (own.known.iter().chain(kept)).find(|it| it.digest() == digest);
                KeptRevision {
                    name: revision.name.clone(),
                    module: known.map_or_else(|| KeptModule::new(spec, &digest), Clone::clone),
                    parameters: BTreeMap::clone(&revision.inline),
                }
            });
            own.earlier = earlier.collect();
        }
        let candidate =
            (self.rollouts.candidate.as_ref()).map(|candidate| candidate.identity.digest.clone());
        let needed = [
            &observed.stable,
            &observed.previous,
            &own.canary,
            &candidate,
        ];
        own.known.retain(|module| {
            needed
                .iter()
                .any(|digest| digest.as_deref() == Some(module.digest()))
        });
        add_rejected(&mut own.rejected, observed.rolled_back.clone());
        let parameters = self.rollouts.own.clone();
        if let Some(stable) = &observed.stable {
            forget_rejection(&mut own.rejected, stable, &parameters);
        }
        let running = own
            .loaded
            .clone()
            .zip(observed.stable.as_ref())
            .map(|(loaded, stable)| {
                let module = |digest: &String| {
                    own.find(digest)
                        .cloned()
                        .unwrap_or_else(|| KeptModule::new(&loaded.declared.spec.module, digest))
                };
                let (stable, previous) = (module(stable), observed.previous.as_ref().map(module));
                (loaded, stable, previous)
            });
        (running.is_some() || own.is_stored_last.is_some()).then(|| Update {
            is_outdated: running.is_none() && own.is_stored_last == Some(false),
            running,
            has_run: own.has_run,
            seen: observed.generation,
            canary: own
                .canary
                .as_ref()
                .and_then(|digest| own.find(digest))
                .cloned(),
            rejected: own.rejected.clone(),
            parameters,
            pending: own.pending.clone(),
            earlier: own.earlier.clone(),
        })
    }

    /// Starts to write the record if it is outdated, and waits briefly for it. The modules follow in the background.
    pub(super) async fn store_revision(&mut self) {
        let now = self.host.clock.now();
        self.last_good.retry_at.take_if(|at| *at <= now);
        let Some(update) = self.wanted_update().filter(|_| !self.host.volatile.records) else {
            return;
        };
        let (own, resource) = (&mut self.last_good, self.desired.borrow().clone());
        if !self.status_reporter.is_status_writer() {
            (own.written, own.retry_at, self.observed.unstored) = (None, None, None);
            return;
        }
        let is_due = own.written.as_deref() != Some(&update)
            && own.retry_at.is_none()
            && own.writing.is_none();
        if !is_due {
            return;
        }
        let Ok(permit) = Shards::permit(
            self.host.shards.as_ref(),
            &resource.uid().unwrap_or_default(),
        ) else {
            return;
        };
        own.written = Some(Box::new(update.clone()));
        let (recorded, has_record) = oneshot::channel();
        let host = self.host.clone();
        let mut writing = in_background(
            async move { update.write(&host, &resource, permit, recorded).await }.boxed(),
        );
        tokio::select! {
            biased;
            outcome = &mut writing => self.on_revision_stored(outcome),
            _ = tokio::time::timeout(STATUS_PATIENCE, has_record) => self.last_good.writing = Some(writing),
        }
    }

    pub(super) fn on_revision_stored(&mut self, outcome: Outcome) {
        self.observed.unstored = match outcome {
            Ok(refused) if refused.is_empty() => None,
            Ok(refused) => {
                let [own, total] = [MAX_PER_NAMESPACE, MAX_TOTAL].map(format_bytes);
                let (resource, refused) = (self.desired.borrow().clone(), refused.join(", "));
                let message = format!(
                    "the store keeps {own} of modules for a namespace and {total} in total, and has no room for {refused}; a new host needs its source"
                );
                self.publish_warning(&resource, "ModuleNotStored", message);
                None
            }
            Err(fault) => {
                self.last_good.written = None;
                self.last_good.retry_at = Some(self.host.clock.now().after(RETRY_DELAY));
                Some((
                    "RevisionNotStored",
                    format!(
                        "a new host could not start from the running revision; the host retries: {}",
                        fault.message
                    ),
                ))
            }
        };
    }
}

/// Forgets the rollback of a version that has become the stable one.
fn forget_rejection(all: &mut Vec<RolledBackStatus>, stable: &str, parameters: &OwnParameters) {
    let name = || Some(revision_of(stable, parameters.stable.as_ref()?));
    all.retain(|rejected| {
        rejected.digest != stable || rejected.revision.is_some() && rejected.revision != name()
    });
}

impl Update {
    /// Writes what the store lacks. Drops `recorded` once the record is current.
    async fn write(
        self,
        host: &HostContext,
        resource: &Configurator,
        permit: Option<Permit>,
        recorded: oneshot::Sender<()>,
    ) -> Outcome {
        let (key, kept) = (
            resource.key(),
            KeptModules::new(host, &resource.uid().unwrap_or_default()),
        );
        // The permit would hold up a hand-over. The fences stop a late write.
        let fences = Permit::fences_of(permit.as_ref()).to_vec();
        drop(permit);
        let policy = host.tenancy.policies.of(&key.namespace);
        let earlier = kept.records.read().await?.unwrap_or_default();
        let mut record = Record {
            seen: self.seen,
            seen_spec: (resource.metadata.generation == Some(self.seen))
                .then(|| crate::rollout::last_good::spec_digest(&resource.spec)),
            ..earlier.clone()
        };
        add_rejected(&mut record.rejected, self.rejected);
        if self.is_outdated {
            // Another host may have stored a revision meanwhile.
            (record.seen, record.seen_spec) = (earlier.seen, earlier.seen_spec.clone());
            record.revision = earlier.last_good(resource.status.as_ref()).cloned();
        }
        let mut exported = None;
        if let Some((loaded, stable, previous)) = self.running {
            forget_rejection(&mut record.rejected, stable.digest(), &self.parameters);
            let mut parameters = self.parameters;
            if let Some(previous) = previous.as_ref().filter(|_| parameters.previous.is_none()) {
                // This host has not read the record, because it did not need it.
                parameters.previous = match (earlier.revision.as_ref())
                    .and_then(|revision| revision.previous.as_ref())
                {
                    Some(same)
                        if same.digest() == previous.digest()
                            && previous.digest() == stable.digest() =>
                    {
                        earlier.parameters().previous
                    }
                    _ => earlier.parameters_of((previous.digest(), None), resource.status.as_ref()),
                };
            }
            let mut revision = LastGoodRevision {
                generation: loaded.declared.metadata.generation.unwrap_or_default(),
                spec: loaded.declared.spec.clone(),
                flows: loaded.flows.clone(),
                additional: loaded.additional.clone(),
                stable,
                canary: self.canary,
                doubt: earlier
                    .revision
                    .as_ref()
                    .and_then(|revision| revision.doubt)
                    .filter(|_| !self.has_run),
                previous,
                parameters: None,
                pending: self.pending,
                earlier: self.earlier,
            };
            exported = Some(
                kept.describe(&mut revision, &earlier, &policy.modules)
                    .await,
            );
            record.name = key.to_string();
            record.created = resource
                .creation_timestamp()
                .map_or(0, |time| time.0.as_second());
            record.revision = Some(revision);
            record.set_parameters(&parameters);
        }
        if record != earlier && (record.revision.is_some() || earlier.revision.is_some()) {
            kept.records.write(&record, &fences).await?;
        }
        drop(recorded);
        let has_bytes = |record: &Record| {
            record
                .revision
                .as_ref()
                .is_some_and(|revision| !revision.sizes().is_empty())
        };
        match record
            .revision
            .as_ref()
            .zip(exported)
            .filter(|_| has_bytes(&record) || has_bytes(&earlier))
        {
            Some((revision, exported)) => {
                kept.store(
                    (&key.namespace, &policy.modules),
                    revision,
                    exported,
                    &fences,
                )
                .await
            }
            None => Ok(Vec::new()),
        }
    }
}
