//! One attempt to load the newest generation, or else the last good revision. It runs in the background, and changes no state.

use std::sync::Arc;

use configurator_core::restore::RESTORE_LABEL;
use futures::future::BoxFuture;
use kube::ResourceExt as _;

use super::check::check;
use super::load::{Earlier, LoadedConfigurator, load};
use super::source_code::keep_texts;
use super::{pin, source};
use crate::configurator::status::Refusal;
use crate::declaration::FlowSet;
use crate::host_context::HostContext;
use crate::modules::SourceError;
use crate::resource;
use crate::rollout::canary;
use crate::rollout::last_good::{AllRecords, Doubt, Record, RevisionStore};
use crate::telemetry::metrics::Series;

/// The reason of a refusal that `configurator restore` ends.
pub(super) const REVISION_HELD: &str = "RevisionHeld";

pub(super) struct Attempt {
    pub(super) host: Arc<HostContext>,
    pub(super) flows: Arc<FlowSet>,
    pub(super) resource: Arc<resource::Configurator>,
    pub(super) series: Series,
    /// The digest of the module that ran last.
    pub(super) last_digest: Option<String>,
    /// The digests of the texts that the store must keep.
    pub(super) in_use: Vec<String>,
    pub(super) has_worker: bool,
    pub(super) is_suspended: bool,
    pub(super) has_webhooks: bool,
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
            let needs_stable = !self.has_worker && canary::policy(resource).is_some();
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
            // Only the stable module of the status needs no record, which may forbid a canary.
            let is_stable =
                |loaded: &LoadedConfigurator| Some(&*loaded.module.digest().to_string()) == last;
            if let Some(refusal) = unread.filter(|_| !loaded.as_ref().is_ok_and(is_stable)) {
                return Err(loaded.err().filter(|own| own.is_denial).unwrap_or(refusal));
            }
            let loaded = loaded?;
            if needs_stable && last.is_none() && record.is_none() {
                self.check_restored(loaded.module.digest().to_string())
                    .await?;
            }
            if let Some(record) = &record {
                check_doubt(resource, record, Some(&loaded.module.digest().to_string()))?;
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

    async fn read_record(&self) -> Result<Option<Record>, Refusal> {
        let records = RevisionStore::new(
            self.host.stores.config_store.clone(),
            &self.resource.uid().unwrap_or_default(),
        );
        records
            .read()
            .await
            .map_err(|fault| unreadable(&fault.message))
    }

    /// Checks that a module without a known predecessor is not the canary of a restored Configurator.
    async fn check_restored(&self, digest: String) -> Result<(), Refusal> {
        if !self.host.settings.detects_restores {
            return Ok(());
        }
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
                .is_some_and(|(_, record)| record.doubts(&digest))
            {
                return Ok(());
            }
            format!("an earlier Configurator of this name has not promoted the canary {digest}")
        };
        let remedy = "an administrator runs `configurator restore` to continue with the stable module; to run this one for all objects, remove spec.module.rollout";
        Err(Refusal::temporary(
            REVISION_HELD,
            format!("{cause}; {remedy}"),
        ))
    }

    /// Loads what a host that never restarted would still have. After a denial, those are the webhooks of an earlier generation.
    async fn fall_back(&self, refusal: &Refusal, record: &mut Option<Record>) -> Fallback {
        let (host, newest) = (&*self.host, &self.resource);
        // A suspension must stop the runs of any generation, so a running one starts again with it.
        let must_suspend = newest.spec.suspend && !self.is_suspended && !refusal.is_denial;
        if self.has_worker && !must_suspend
            || refusal.is_denial && (self.has_webhooks || newest.spec.webhooks.is_none())
        {
            return Fallback::Needless;
        }
        if record.is_none() {
            *record = match self.read_record().await {
                Ok(record) => record,
                Err(refusal) => return Fallback::Refused(refusal),
            };
        }
        let Some(revision) = record
            .as_ref()
            .and_then(|record| record.last_good(newest.status.as_ref()))
        else {
            return Fallback::Missing;
        };
        if refusal.is_denial
            && (Some(revision.generation) == newest.metadata.generation
                || revision.spec.webhooks.is_none())
        {
            return Fallback::Needless;
        }
        // Running the revision would end the doubt that holds the declared module.
        if refusal.reason == REVISION_HELD {
            return Fallback::Refused(refusal.clone());
        }
        if let Some(record) = record.as_ref().filter(|_| !refusal.is_denial)
            && let Err(held) = check_doubt(newest, record, None)
        {
            return Fallback::Refused(held);
        }
        let mut declared = resource::Configurator::clone(newest);
        let mut spec = revision.spec.clone();
        spec.suspend |= newest.spec.suspend;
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
        match async {
            load(
                host,
                check(host, &flows, &declared).await?,
                &declared,
                earlier,
            )
            .await
        }
        .await
        {
            Ok(loaded) => Fallback::Loaded(Box::new(StoredGeneration {
                declared,
                flows,
                loaded,
            })),
            Err(refusal) => Fallback::Refused(refusal),
        }
    }
}

/// Refuses to use a revision that a restore has doubted: beside the `declared` module, or else in its place.
fn check_doubt(
    resource: &resource::Configurator,
    record: &Record,
    declared: Option<&str>,
) -> Result<(), Refusal> {
    let Some((revision, doubt)) = record
        .revision
        .as_ref()
        .and_then(|revision| Some((revision, revision.doubt?)))
    else {
        return Ok(());
    };
    let stable = revision.stable.digest();
    let is_rejected = record
        .rejected
        .iter()
        .any(|rejected| Some(&*rejected.digest) == declared);
    let cause = match doubt {
        _ if declared == Some(stable) => return Ok(()),
        Doubt::Canary | Doubt::Restored if is_rejected => return Ok(()),
        Doubt::Restored if declared.is_none() => return Ok(()),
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
    Err(Refusal::temporary(REVISION_HELD, message))
}

fn unreadable(reason: &str) -> Refusal {
    Refusal::temporary(
        "CheckFailed",
        format!("the last good revision cannot be read; the host retries: {reason}"),
    )
}
