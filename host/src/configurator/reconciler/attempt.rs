//! One attempt to load the newest generation, or else the last good revision. It runs in the background, and changes no state.

use std::sync::Arc;

use configurator_core::restore::RESTORE_LABEL;
use configurator_core::rollout::choice::{self, Declared, Refused, Stored, Substitute, Worker};
use configurator_modules::SourceError;
use configurator_resource as resource;
use futures::future::BoxFuture;
use kube::ResourceExt as _;

use super::check::check;
use super::load::{Earlier, LoadedConfigurator, load, predecessor_missing, recorder};
use super::source_code::keep_texts;
use super::{pin, source};
use crate::configurator::status::Refusal;
use crate::declaration::FlowSet;
use crate::host_context::HostContext;
use crate::rollout::canary;
use crate::rollout::earlier::{EarlierRevision, StoredStages};
use crate::rollout::last_good::{AllRecords, Doubt, LastGoodRevision, LastGoodStore, Record};
use crate::rollout::pinned_modules::PinnedModules;
use crate::rollout::version::Identity;
use crate::telemetry::metrics::Series;
use crate::telemetry::report::reason::Reason;

pub(super) struct Attempt {
    pub(super) host: Arc<HostContext>,
    pub(super) flows: Arc<FlowSet>,
    pub(super) resource: Arc<resource::Configurator>,
    pub(super) series: Series,
    /// The digest of the module that ran last.
    pub(super) last_digest: Option<String>,
    /// The name of the revision that ran last, if the status has one.
    pub(super) last_revision: Option<String>,
    /// The refusal that an earlier attempt has led to, although it could load the generation.
    pub(super) refusal: Option<Refusal>,
    /// The digests of the texts that the store must keep.
    pub(super) in_use: Vec<String>,
    pub(super) worker: Worker,
    pub(super) has_webhooks: bool,
    pub(super) stages: StoredStages,
    /// The names of the revisions of rollouts that this host runs.
    pub(super) running: Vec<String>,
}

/// The result of an attempt.
pub(super) struct LoadResult {
    pub(super) resource: Arc<resource::Configurator>,
    pub(super) flows: Arc<FlowSet>,
    /// The version that the source reported before the fetch. A change during the fetch therefore triggers another fetch.
    pub(super) version: Result<Option<String>, SourceError>,
    /// A future that ends when the source code in a ConfigMap changes. A refused text needs it too.
    pub(super) edited: Option<BoxFuture<'static, ()>>,
    pub(super) loaded: Result<LoadedConfigurator, Refusal>,
    /// The record, if the attempt has needed it.
    pub(super) record: Option<Record>,
    pub(super) fallback: Fallback,
}

/// What a host has in place of a refused generation.
pub(super) enum Fallback {
    /// The last good revision could add nothing.
    Needless,
    /// The host does not know what ran before.
    Missing,
    /// The last good revision cannot run either.
    Refused(Refusal),
    Loaded(Box<StoredGeneration>),
}

/// The last good revision, as a load returns it.
pub(super) struct StoredGeneration {
    pub(super) declared: Arc<resource::Configurator>,
    pub(super) flows: Arc<FlowSet>,
    pub(super) loaded: LoadedConfigurator,
}

impl Attempt {
    pub(super) async fn run(self) -> LoadResult {
        let (mut version, mut edited, mut record) = (Ok(None), None, None);
        let (host, resource) = (&*self.host, &self.resource);
        canary::end_rollback(&host.client, resource).await;
        let loading = async {
            // The host sends no request on behalf of a Configurator that is not allowed to run.
            let checked = check(host, &self.flows, resource).await?;
            version = source::version(
                &*host.handlers.modules,
                &pin::unpinned(resource),
                &checked.policy.modules,
            )
            .await;
            edited = checked.texts.edited(&checked.client, host.seed);
            // A running worker already has the stable module, so the host need not fetch it.
            let needs_stable = self.worker == Worker::Stopped && canary::is_gradual(resource);
            let mut unread = None;
            if needs_stable {
                match self.read_record().await {
                    Ok(read) => record = read,
                    Err(refusal) => unread = Some(refusal),
                }
            }
            let stored = record
                .as_ref()
                .and_then(|record| Some(record.revision.as_ref()?.stable.digest()));
            let last = self.last_digest.as_deref();
            let earlier = Earlier {
                stable: last.or(stored).filter(|_| needs_stable),
                last,
                revision: None,
            };
            let started_at = host.clock.now();
            let loaded = load(host, checked, resource, earlier).await;
            self.series
                .module_loaded(host.clock.now().since(started_at));
            let identity = |loaded: &LoadedConfigurator| {
                Identity::new(
                    resource,
                    &loaded.module.digest().to_string(),
                    &resource.spec.parameters,
                )
            };
            // Only the stable version of the status needs no record, which may forbid a canary.
            let is_stable = |loaded: &LoadedConfigurator| {
                let Identity {
                    digest, revision, ..
                } = identity(loaded);
                Some(&*digest) == last && (revision.is_none() || revision == self.last_revision)
            };
            if let Some(refusal) = unread.filter(|_| !loaded.as_ref().is_ok_and(is_stable)) {
                return Err(loaded.err().filter(|own| own.is_denial).unwrap_or(refusal));
            }
            let mut loaded = loaded?;
            if !is_stable(&loaded) {
                self.load_earlier(resource, &mut loaded, &mut record)
                    .await?;
            }
            if needs_stable && last.is_none() && record.is_none() {
                self.check_restored(&identity(&loaded)).await?;
            }
            if let Some(record) = &record {
                check_doubt(resource, record, &identity(&loaded))?;
            }
            if let Some(refusal) = self.refusal.clone() {
                return Err(refusal);
            }
            // The record has the parameters of earlier modules.
            let pins_phases =
                (loaded.configurator.machine.as_ref()).is_some_and(|machine| machine.pins_modules);
            if record.is_none() && pin::is_earlier(resource, &loaded) {
                record = self.read_record().await?;
            } else if record.is_none() && pins_phases && self.worker == Worker::Stopped {
                record = self.read_record().await.ok().flatten();
            }
            keep_texts(host, loaded, &self.in_use).await
        };
        let loaded = loading.await;
        let fallback = match &loaded {
            Err(refusal) => Box::pin(self.fall_back(refusal, &mut record)).await,
            Ok(_) => Fallback::Needless,
        };
        LoadResult {
            resource: self.resource,
            flows: self.flows,
            version,
            edited,
            loaded,
            record,
            fallback,
        }
    }

    /// Loads the revisions that objects keep beside the loaded one.
    async fn load_earlier(
        &self,
        declared: &resource::Configurator,
        loaded: &mut LoadedConfigurator,
        record: &mut Option<Record>,
    ) -> Result<(), Refusal> {
        let digest = loaded.module.digest().to_string();
        let identity = Identity::new(declared, &digest, &declared.spec.parameters);
        let mut wanted = self.stages.beside(&identity);
        wanted.retain(|it| canary::is_gradual(declared) && !self.running.contains(&it.revision));
        for earlier in wanted {
            if record.is_none() {
                *record = self.read_record().await?;
            }
            let recorder = recorder(&self.host, &loaded.configurator);
            let modules = PinnedModules::new(&self.host, declared, recorder);
            let found = EarlierRevision::load(&earlier, record.as_ref(), &modules).await;
            let missing = |why: String| predecessor_missing(declared, &digest, "is new", &why);
            loaded.earlier.push(found.map_err(missing)?);
        }
        Ok(())
    }

    async fn read_record(&self) -> Result<Option<Record>, Refusal> {
        let records = LastGoodStore::new(
            self.host.stores.config_store.clone(),
            &self.resource.uid().unwrap_or_default(),
        );
        records
            .read()
            .await
            .map_err(|fault| unreadable(&fault.message))
    }

    /// Checks that a module without a known predecessor is not the canary of a restored Configurator.
    async fn check_restored(&self, version: &Identity) -> Result<(), Refusal> {
        if !self.host.settings.detects_restores {
            return Ok(());
        }
        let digest = version.name();
        let cause = if self.resource.labels().contains_key(RESTORE_LABEL) {
            format!(
                "the Configurator was restored from a backup, and the module {digest} may be a canary"
            )
        } else {
            let all = AllRecords::read(&*self.host.stores.config_store)
                .await
                .map_err(|fault| unreadable(&fault.message))?;
            if !all
                .latest(&self.resource.key())
                .is_some_and(|(_, record)| record.doubts(version))
            {
                return Ok(());
            }
            format!("an earlier Configurator of this name has not promoted the canary {digest}")
        };
        let remedy = "an administrator runs `configurator restore` to continue with the stable module; to run this one for all objects, remove spec.module.rollout";
        Err(Refusal::temporary(
            Reason::RevisionHeld,
            format!("{cause}; {remedy}"),
        ))
    }

    /// Loads what a host that never restarted would still have. After a denial, those are the webhooks of an earlier generation.
    async fn fall_back(&self, refusal: &Refusal, record: &mut Option<Record>) -> Fallback {
        let (host, newest) = (&*self.host, &self.resource);
        let mut refused = Refused {
            refusal: match refusal {
                Refusal {
                    is_denial: true, ..
                } => choice::Refusal::Denied,
                _ if refusal.is(Reason::RevisionHeld) => choice::Refusal::Held,
                _ => choice::Refusal::Broken,
            },
            suspends: newest.spec.suspend,
            lacks_webhooks: newest.spec.webhooks.is_some() && !self.has_webhooks,
            worker: self.worker,
            stored: Stored::Unread,
        };
        if record.is_none() && Substitute::of(refused) == Substitute::Read {
            *record = match self.read_record().await {
                Ok(record) => record,
                Err(refusal) => return Fallback::Refused(refusal),
            };
        }
        let found = (record.as_ref())
            .and_then(|record| Some((record, record.last_good(newest.status.as_ref())?)));
        refused.stored = found.map_or(Stored::Missing, |(_, revision)| Stored::Found {
            has_earlier_webhooks: Some(revision.generation) != newest.metadata.generation
                && revision.spec.webhooks.is_some(),
            doubt: revision.doubt,
        });
        let (record, revision, is_suspended) = match (Substitute::of(refused), found) {
            (Substitute::Needless, _) => return Fallback::Needless,
            (Substitute::Read | Substitute::Missing, _) | (_, None) => return Fallback::Missing,
            (Substitute::Held(None), _) => return Fallback::Refused(refusal.clone()),
            (Substitute::Held(Some(doubt)), Some((_, revision))) => {
                return Fallback::Refused(held(newest, revision, doubt));
            }
            (Substitute::Webhooks, Some((record, revision))) => (record, revision, false),
            (Substitute::Revision { is_suspended }, Some((record, revision))) => {
                (record, revision, is_suspended)
            }
        };
        let mut declared = resource::Configurator::clone(newest);
        let mut spec = revision.spec.clone();
        spec.suspend |= is_suspended;
        // Without a canary, the stable module takes the place of the declared one, whose parameters are not meant for it.
        if let Some(own) = record
            .parameters()
            .stable
            .filter(|_| revision.canary.is_none())
        {
            spec.parameters.clone_from(&own);
        }
        declared.replace_spec(spec);
        declared.metadata.generation = Some(revision.generation);
        // Only the newest generation decides what a deletion does to the sets.
        declared.metadata.deletion_timestamp = None;
        let (declared, flows) = (
            Arc::new(declared),
            Arc::new(FlowSet::of_flows(revision.flows.clone())),
        );
        let earlier = Earlier {
            revision: Some(revision),
            stable: Some(revision.stable.digest()),
            last: None,
        };
        let loading = async {
            let checked = check(host, &flows, &declared).await?;
            let mut loaded = load(host, checked, &declared, earlier).await?;
            (self.load_earlier(&declared, &mut loaded, &mut Some(record.clone()))).await?;
            Ok(loaded)
        };
        match loading.await {
            Ok(loaded) => Fallback::Loaded(Box::new(StoredGeneration {
                declared,
                flows,
                loaded,
            })),
            Err(refusal) => Fallback::Refused(refusal),
        }
    }
}

/// Refuses to run a revision that a restore has doubted beside the declared version.
fn check_doubt(
    resource: &resource::Configurator,
    record: &Record,
    version: &Identity,
) -> Result<(), Refusal> {
    let Some((revision, doubt)) =
        (record.revision.as_ref()).and_then(|revision| Some((revision, revision.doubt?)))
    else {
        return Ok(());
    };
    let has_own_parameters = version.revision.is_none()
        || (record.parameters().stable).is_none_or(|own| *own == resource.spec.parameters);
    let is_rehearsed = revision.canary.is_none()
        && revision.pending.is_some()
        && revision.pending == version.revision;
    let declared = if revision.stable.digest() == version.digest && has_own_parameters {
        Declared::Stable
    } else if is_rehearsed
        || record
            .rejected
            .iter()
            .any(|rejected| version.is_subject_of(rejected))
    {
        Declared::Unpromoted
    } else {
        Declared::Unknown
    };
    match doubt.holds(declared) {
        true => Err(held(resource, revision, doubt)),
        false => Ok(()),
    }
}

fn held(resource: &resource::Configurator, revision: &LastGoodRevision, doubt: Doubt) -> Refusal {
    let stable = revision.stable.digest();
    let cause = match doubt {
        Doubt::Restored => {
            "the restored revision does not know the declared module, which may have run for all objects before the backup"
        }
        Doubt::Canary => {
            "the restore has interrupted the canary, and new uids would select other objects for it"
        }
        Doubt::UnseenSpec => {
            "the stored revision is older than the restored spec, so a later one may have run"
        }
    };
    let message = format!(
        "{cause}; declare a module that can run, without spec.module.rollout, or give all objects the stored one with `configurator rollback {} --to {stable}`",
        resource.key()
    );
    Refusal::temporary(Reason::RevisionHeld, message)
}

fn unreadable(reason: &str) -> Refusal {
    Refusal::temporary(
        Reason::CheckFailed,
        format!("the last good revision cannot be read; the host retries: {reason}"),
    )
}
