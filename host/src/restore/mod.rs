//! Carries the state of objects over to the uids that a restore from a backup has given them.
//!
//! Hosts hold a restored object, and write none of its records. [`carry_over`] can therefore work while they run.

mod detection;
mod remains;
mod revisions;
mod transfer;
mod unclaimed;

use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::glob;
use configurator_resource::segment_of;
use configurator_sinks::configstore::ConfigStore;
use configurator_sinks::secretstore::SecretStore;
use futures::TryStreamExt as _;
use futures::future::{BoxFuture, join_all};
use kube::Client;
use kube::core::GroupVersionKind;
use kube::discovery::{self, Scope};

pub(crate) use self::detection::Detector;
use self::remains::Seen;
use self::transfer::Transfer;
use crate::machine::state_store::StateStore;
use crate::records::identity::Origins;
use crate::records::partitions::cluster::Clearance;
use crate::records::seal::{HostKey, StateKey, random};
use crate::reseal;
use crate::rollout::last_good::AllRecords;
use crate::store_restore::{Decisions, StoreRestore};
use crate::watching::informers::{self, Watch};
use crate::watching::watched::LazyObject;

/// The number of objects in transfer at a time.
const CONCURRENCY: usize = 16;

/// The decisions of an administrator. Patterns match names such as `shops:shop/books`.
#[derive(Default, Clone)]
#[non_exhaustive]
pub struct Options {
    /// True to write nothing.
    pub is_dry_run: bool,
    /// The objects to include. Empty means all.
    pub only: Vec<String>,
    /// The objects to leave held.
    pub skip: Vec<String>,
    /// The objects that continue although a part of their state is missing.
    pub accept: Vec<String>,
    /// Patterns of objects, each with the phase for a machine whose progress is lost. The first match wins.
    pub phases: Vec<(String, String)>,
    /// The state key, if hosts do not take it from the secret store.
    pub state_key: Option<StateKey>,
    /// The decisions about the stores.
    pub stores: Decisions,
}

/// The result of [`carry_over`]. Treat the texts as untrusted.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Report {
    /// The changes to the state key and the partitions.
    pub stores: Vec<String>,
    /// The namespaces that stay held, and the invalid Configurators.
    pub obstacles: Vec<String>,
    /// The restored objects, by name.
    pub objects: Vec<(String, Outcome)>,
    /// The restored inventories and records of machines that no object has claimed or waits for, each with the remedy.
    pub unclaimed: Vec<String>,
}

/// The result for one object.
#[derive(Debug)]
pub enum Outcome {
    /// The object continues with these parts of its state.
    Carried(Vec<String>),
    /// The object stays held. The text gives the reason and the remedy.
    Waiting(String),
    /// A request has failed. Another call continues the transfer.
    Failed(Fault),
}

impl From<Fault> for Outcome {
    fn from(fault: Fault) -> Self {
        Self::Failed(fault)
    }
}

/// The servers and the decisions of one call.
struct Restore<'a> {
    client: &'a Client,
    config: Arc<dyn ConfigStore>,
    secrets: Arc<dyn SecretStore>,
    /// The names of all secrets, once a set needs them.
    secret_names: tokio::sync::OnceCell<Vec<String>>,
    key: Arc<HostKey>,
    has_key: bool,
    stores: StoreRestore,
    options: &'a Options,
}

/// Carries over the state key, the partitions, and the records of every restored object. You can repeat and interrupt the call.
///
/// # Errors
/// Fails if the stores or the Configurators are unavailable. The report has the failures of single objects.
pub fn carry_over<'a>(
    client: &'a Client,
    config: Arc<dyn ConfigStore>,
    secrets: Arc<dyn SecretStore>,
    options: &'a Options,
) -> BoxFuture<'a, Result<Report, Fault>> {
    Box::pin(async move {
        let stores =
            StoreRestore::plan(client, config.clone(), secrets.clone(), &options.stores).await?;
        let mut report = Report {
            stores: stores.steps(),
            obstacles: stores.obstacles(),
            ..Report::default()
        };
        if !options.is_dry_run {
            stores.copy().await?;
        }
        let key = options.state_key.clone().or_else(|| stores.key());
        let has_key = key.is_some();
        // The substitute keeps this call from creating a key.
        let key = key.unwrap_or(StateKey::new(random()?));
        let key = Arc::new(HostKey::new(secrets.clone(), Some(key)));
        let restore = Restore {
            client,
            config,
            secrets,
            secret_names: tokio::sync::OnceCell::new(),
            key,
            has_key,
            stores,
            options,
        };
        let mut seen = Seen::default();
        let revisions = AllRecords::read(&*restore.config).await?;
        for (found, checked) in reseal::configurators(client).await? {
            restore
                .carry_revision(&revisions, &found, &mut report)
                .await?;
            let name = format!("{}:*", found.key());
            seen.configurators
                .insert(segment_of(&found.key()), found.key().to_string());
            match checked {
                Ok(configurator) => {
                    if let Some(clearance) = Clearance::of(&found, &configurator) {
                        restore.clear(&name, clearance, &mut report).await?;
                    }
                    if let Err(fault) = restore
                        .carry_objects(configurator, &mut report, &mut seen)
                        .await
                    {
                        report.objects.push((name, fault.into()));
                    }
                }
                Err(problem) => {
                    report.obstacles.push(format!("{name}: {problem}"));
                    seen.reported.insert(name);
                }
            }
        }
        if !options.is_dry_run {
            restore.stores.release().await?;
        }
        seen.reported
            .extend(report.objects.iter().map(|(name, _)| name.clone()));
        report.unclaimed = restore.remains(&seen).await?;
        Ok(report)
    })
}

impl Restore<'_> {
    /// Ends the hold of a ClusterConfigurator whose objects have no marks.
    async fn clear(
        &self,
        name: &str,
        clearance: Clearance,
        report: &mut Report,
    ) -> Result<(), Fault> {
        if self.is_selected(name) && !clearance.exists(&*self.config).await? {
            report.stores.push(format!(
                "{name}: continue with the secrets that the store has now"
            ));
            if !self.options.is_dry_run {
                clearance.write(&*self.config).await?;
            }
        }
        Ok(())
    }

    fn is_selected(&self, name: &str) -> bool {
        let Options { only, skip, .. } = self.options;
        (only.is_empty() || matches(only, name)) && !matches(skip, name)
    }

    /// Examines all objects of the watched kind, because one that is no longer selected keeps its state.
    async fn carry_objects(
        &self,
        configurator: Configurator,
        report: &mut Report,
        seen: &mut Seen,
    ) -> Result<(), Fault> {
        seen.uids.insert(configurator.uid.clone());
        let configurator = Arc::new(configurator);
        let origins = Origins::new(self.config.clone(), &configurator.uid);
        let Some(detector) = Detector::new(
            self.client,
            self.config.clone(),
            self.key.clone(),
            configurator.clone(),
            origins,
        ) else {
            return Ok(());
        };
        let (watch, namespace) = (&configurator.watch, &configurator.key.namespace);
        let failed = |error| fault_of(&format!("the kind {}", watch.kind), false, &error);
        let kind = GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind);
        let resource = match discovery::pinned_kind(self.client, &kind).await {
            Ok((resource, served)) if namespace.is_empty() || served.scope == Scope::Namespaced => {
                resource
            }
            Err(error) if !objects::is_missing(&error) => return Err(failed(error)),
            _ => return Ok(()),
        };
        detector.search_unclaimed().await?;
        // Finish the list first, because its continuation expires.
        let mut pages =
            Watch::<LazyObject>::new(informers::api(self.client, &resource, namespace)).pages();
        let mut candidates = Vec::new();
        while let Some(page) = pages.try_next().await.map_err(failed)? {
            for object in page.items {
                let name = format!("{}:{}", configurator.key, object.key());
                seen.uids.insert(object.uid().to_owned());
                if self.is_selected(&name)
                    && detector.may_hold(&object.key(), &detector.signs(&object))
                {
                    candidates.push((name, object));
                }
            }
        }
        let states = StateStore::new(
            self.client.clone(),
            resource.clone(),
            &configurator,
            self.config.clone(),
            self.key.clone(),
        );
        let states = states.map(|states| states.with_cluster(detector.cluster.clone()));
        for chunk in candidates.chunks(CONCURRENCY) {
            let transfers = Vec::from_iter(chunk.iter().map(|(name, object)| {
                Transfer {
                    restore: self,
                    detector: &detector,
                    states: states.as_ref(),
                    resource: &resource,
                    name,
                    object,
                }
                .run()
            }));
            report
                .objects
                .extend(join_all(transfers).await.into_iter().flatten());
        }
        Ok(())
    }
}

fn matches(patterns: &[String], name: &str) -> bool {
    patterns.iter().any(|pattern| glob::matches(pattern, name))
}

fn invalid(error: impl ToString) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, error.to_string())
}
