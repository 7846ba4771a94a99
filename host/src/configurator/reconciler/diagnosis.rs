//! Gathers the facts that the status needs. None of them decides what runs.

use std::sync::Arc;

use configurator_modules::SourceError;
use configurator_resource::Configurator;
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio::sync::watch;

use super::load::{LoadedConfigurator, discover};
use super::{Reconciler, source};
use crate::configurator::overrides::{Facts, Overrides};
use crate::configurator::status::{Refusal, durability};
use crate::declaration::permissions::WatchedResource;
use crate::declaration::{self, FlowSet};
use crate::host_context::HostContext;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::permissions::{PermissionVerdict, review_refused};
use crate::watching::mailbox::take_output;
use crate::webhooks::Webhooks;
use crate::webhooks::scale_cover::{CustomValidator, ScaleCover};

pub(super) struct Diagnosis {
    key_risk: watch::Receiver<Option<(&'static str, String)>>,
    running: Option<Running>,
    overrides: Overrides,
    /// Reviews all permissions of a generation that the host has refused for lack of one.
    review: Option<BoxFuture<'static, Option<PermissionVerdict>>>,
    verdict: Option<PermissionVerdict>,
    /// Follows the source of the running generation while the host refuses a newer one. It ends when `source_error` changes.
    probe: Option<BoxFuture<'static, Option<String>>>,
    source_error: Option<String>,
    /// Ends when the cover of `scale` changes.
    scale_probe: Option<BoxFuture<'static, ScaleCover>>,
    pub(super) scale: (ScaleCover, Option<CustomValidator>),
}

/// The generation that the host loaded last.
#[derive(Clone)]
struct Running {
    resource: Arc<Configurator>,
    watched: WatchedResource,
    sourced: Vec<Vec<String>>,
    /// The last version that the sources delivered.
    version: Option<String>,
}

impl Diagnosis {
    pub(super) fn new(host: &HostContext) -> Self {
        Self {
            key_risk: host.stores.key_risk.subscribe(),
            running: None,
            overrides: Overrides::default(),
            review: None,
            verdict: None,
            probe: None,
            source_error: None,
            scale_probe: None,
            scale: Default::default(),
        }
    }

    /// Returns the warning that `scale` bypasses the validator, and keeps it up to date.
    fn follow_scale(&mut self, host: &Arc<HostContext>) -> Option<String> {
        let (cover, validator) = self.scale.clone();
        if let (None, Some(validator)) = (&self.scale_probe, validator) {
            let probing = validator.changed(host.client.clone(), host.clock.clone(), cover.clone());
            self.scale_probe = Some(in_background(probing.boxed()));
        }
        match cover {
            ScaleCover::Bypassed(warning) => Some(warning),
            ScaleCover::Needless | ScaleCover::Implied => None,
        }
    }

    /// Waits until a fact changes.
    pub(super) async fn changed(&mut self) {
        tokio::select! {
            biased;
            Ok(()) = self.key_risk.changed() => {}
            verdict = take_output(&mut self.review) => self.verdict = verdict,
            error = take_output(&mut self.probe) => self.source_error = error,
            cover = take_output(&mut self.scale_probe) => self.scale.0 = cover,
        }
    }
}

impl Reconciler {
    pub(super) fn diagnose_loaded(
        &mut self,
        resource: &Arc<Configurator>,
        loaded: &LoadedConfigurator,
    ) {
        self.inputs.diagnosis = Diagnosis {
            running: Some(Running {
                resource: resource.clone(),
                watched: loaded.watched.clone(),
                sourced: loaded
                    .parameters
                    .as_ref()
                    .map(|sources| sources.names.clone())
                    .unwrap_or_default(),
                version: self
                    .source
                    .version
                    .clone()
                    .filter(|_| loaded.fallback_reason.is_none()),
            }),
            scale: loaded.scale.clone(),
            ..Diagnosis::new(&self.host)
        };
        self.find_overrides(&loaded.configurator);
    }

    pub(super) fn diagnose_refusal(&mut self, resource: &Arc<Configurator>, refusal: &Refusal) {
        // The policy may have changed.
        if let Some(running) = self
            .worker
            .as_ref()
            .map(|worker| worker.configurator.clone())
        {
            self.find_overrides(&running);
        }
        let flows = self.shared_flows();
        let diagnosis = &mut self.inputs.diagnosis;
        if !refusal.is_denial
            || !(refusal.is(Reason::ServiceAccountForbidden)
                || refusal.is(Reason::CannotImpersonate))
        {
            (diagnosis.review, diagnosis.verdict) = (None, None);
        } else if diagnosis.review.is_none() {
            let (host, newest, earlier) = (
                self.host.clone(),
                resource.clone(),
                diagnosis.running.clone(),
            );
            let reviewing = async move {
                match review(&host, &flows, &newest).await {
                    None => review(&host, &flows, &earlier?.resource).await,
                    refused => refused,
                }
            };
            diagnosis.review = Some(in_background(reviewing.boxed()));
        }
    }

    /// Adds the facts to the observed state.
    pub(super) fn observe_diagnosis(&mut self, newest: &Configurator) {
        let (diagnosis, observed) = (&mut self.inputs.diagnosis, &mut self.observed);
        observed.key_risk.clone_from(&diagnosis.key_risk.borrow());
        observed.permitted = diagnosis
            .verdict
            .as_ref()
            .or(self.permissions.verdict())
            .cloned();
        let bypass = diagnosis.follow_scale(&self.host);
        let previous = diagnosis.running.as_ref().filter(|running| {
            self.worker.is_some()
                && observed.refusal.is_some()
                && running.resource.metadata.generation != Some(observed.generation)
        });
        let overrides = diagnosis
            .overrides
            .clone()
            .with_bypass(bypass.as_deref())
            .with_commands(newest, previous.map(|_| observed.is_suspended));
        observed.overridden = overrides.condition();
        observed
            .running_source_error
            .clone_from(previous.map_or(&observed.source_error, |_| &diagnosis.source_error));
        let Some(previous) = previous else {
            diagnosis.probe = None;
            return;
        };
        observed.has_volatile_keys |=
            durability::loses_keys(self.host.volatile, &previous.resource.spec);
        observed.has_volatile_state |=
            durability::loses_state(self.host.volatile, &previous.resource.spec);
        if diagnosis.probe.is_none() {
            let probing = previous
                .clone()
                .probe(self.host.clone(), diagnosis.source_error.clone());
            diagnosis.probe = Some(in_background(probing.boxed()));
        }
    }

    fn find_overrides(&mut self, configurator: &configurator_core::configurator::Configurator) {
        let diagnosis = &mut self.inputs.diagnosis;
        let Some(running) = &diagnosis.running else {
            return;
        };
        diagnosis.overrides = Overrides::of(&Facts {
            spec: &running.resource.spec,
            configurator,
            watched: &running.watched,
            ceiling: &self.admission.policy().ceiling,
            can_record: self.host.outputs.recorder.is_some(),
            exempt_namespaces: &self
                .host
                .webhooks
                .as_ref()
                .map(Webhooks::exempt_namespaces)
                .unwrap_or_default(),
            sourced: &running.sourced,
        });
    }
}

/// Returns the permissions that a generation lacks, if it is valid and lacks any.
async fn review(
    host: &HostContext,
    flows: &FlowSet,
    resource: &Configurator,
) -> Option<PermissionVerdict> {
    let mut configurator = declaration::check(resource, flows).ok()?;
    let policy = host.tenancy.policies.of(&configurator.key.namespace);
    // The status must not reveal the permissions of an account that the Configurator may not use.
    super::policy::check_policy(&policy, &mut configurator, resource).ok()?;
    let (_, watched) = discover(host, &resource.spec.watch.group_version_kind()?)
        .await
        .ok()?;
    let _permit = host.tenancy.reviews.acquire().await;
    review_refused(&host.client, configurator, watched, &resource.spec).await
}

impl Running {
    /// Polls the sources until their error differs from `known`, and returns the new one.
    async fn probe(mut self, host: Arc<HostContext>, known: Option<String>) -> Option<String> {
        let Some(interval) = source::interval(&*host.handlers.modules, &self.resource.spec) else {
            return std::future::pending().await;
        };
        // An error whose text varies must not shorten the interval.
        if known.is_some() {
            host.clock.sleep(interval).await;
        }
        loop {
            let error = self
                .check_source(&host)
                .await
                .err()
                .map(|error| error.to_string());
            if error != known {
                return error;
            }
            host.clock.sleep(interval).await;
        }
    }

    /// Checks that the sources still have the modules. Only a fetch tells a new version from a removed module.
    async fn check_source(&mut self, host: &HostContext) -> Result<(), SourceError> {
        let (modules, spec) = (&*host.handlers.modules, &self.resource.spec);
        let policy = host.tenancy.policies.of(&self.resource.key().namespace);
        let version = source::version(modules, spec, &policy.modules).await?;
        if version != self.version {
            for module in source::fetched_modules(spec) {
                if let Some(reason) = modules
                    .fetch(module.spec, &policy.modules)
                    .await?
                    .stale_reason
                {
                    return Err(SourceError::Unavailable(reason));
                }
            }
            self.version = version;
        }
        Ok(())
    }
}
