//! The grants that a running generation needs.

use std::sync::Arc;

use configurator_core::configurator::Configurator;
use configurator_guest::module::Module;
use configurator_resource as resource;
use kube::api::ApiResource;
use parking_lot::Mutex;

use crate::configurator::reconciler::account::{check_account, check_watching};
use crate::configurator::reconciler::load::{LoadedConfigurator, check_related, check_watch};
use crate::configurator::reconciler::policy::check_policy;
use crate::configurator::reconciler::quotas::{check_configurators, check_objects};
use crate::configurator::reconciler::webhooks::{check_patching, check_write_grant};
use crate::configurator::status::Refusal;
use crate::declaration::permissions::WatchedResource;
use crate::host_context::HostContext;
use crate::parameters;
use crate::rollout::admitted::AdmittedModule;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::policies::NamespacePolicy;
use crate::worker::related::RelatedWatch;

pub(super) struct Generation {
    declared: Arc<resource::Configurator>,
    configurator: Configurator,
    resource: ApiResource,
    watched: WatchedResource,
    related: Vec<RelatedWatch>,
    modules: Vec<Arc<AdmittedModule>>,
    /// The stable module beside a canary. It may come from another source.
    predecessor: Mutex<Option<Arc<AdmittedModule>>>,
}

impl Generation {
    pub(super) fn new(
        declared: &Arc<resource::Configurator>,
        loaded: &LoadedConfigurator,
        earlier: Option<&Self>,
    ) -> Self {
        let admitted = |spec: &resource::ModuleSpec, module: &Module| {
            Arc::new(AdmittedModule::new(
                spec,
                module,
                loaded.admitted_by.clone(),
            ))
        };
        let mut modules = vec![admitted(&declared.spec.module, &loaded.module)];
        modules.extend(declared.spec.modules.iter().filter_map(|(key, spec)| {
            Some(admitted(
                spec,
                &*loaded.configurator.modules.get(key)?.get::<Module>()?,
            ))
        }));
        let predecessor = loaded.stable.as_ref().map(|stable| {
            let digest = stable.digest().to_string();
            let known = earlier
                .into_iter()
                .flat_map(Self::modules)
                .find(|module| module.has_digest(&digest));
            known.unwrap_or_else(|| admitted(&declared.spec.module, stable))
        });
        Self {
            declared: declared.clone(),
            configurator: loaded.configurator.clone(),
            resource: loaded.resource.clone(),
            watched: loaded.watched.clone(),
            related: loaded.related.clone(),
            modules,
            predecessor: Mutex::new(predecessor),
        }
    }

    fn modules(&self) -> Vec<Arc<AdmittedModule>> {
        self.modules
            .iter()
            .cloned()
            .chain(self.predecessor.lock().clone())
            .collect()
    }

    /// Forgets the module that a promoted canary has replaced.
    pub(super) fn forget_predecessor_unless(&self, stable: &str) {
        self.predecessor
            .lock()
            .take_if(|module| !module.has_digest(stable));
    }

    /// Checks the grants that need no request.
    pub(super) fn check_policy(&self, policy: &NamespacePolicy) -> Result<(), Refusal> {
        let mut current = self.configurator.clone();
        check_policy(policy, &mut current, &self.declared)?;
        if let Some(account) = &self.configurator.service_account
            && current.service_account.as_ref() != Some(account)
        {
            return Err(Refusal::denied(
                Reason::PolicyDenied,
                format!("the policies no longer assign the {account}"),
            ));
        }
        parameters::check_sources(&policy.ceiling, &self.declared.spec.parameters_from)
            .map_err(|refusal| Refusal::denied(Reason::PolicyDenied, refusal.message))?;
        check_watch(&current, &self.watched, &policy.ceiling)?;
        for (index, related) in self.related.iter().enumerate() {
            check_related(&current, &policy.ceiling, index, related)?;
        }
        check_write_grant(policy, &self.declared, &current, &self.watched).map(drop)
    }

    /// Checks all grants. A check that fails does not hide the denial of a later one.
    pub(super) async fn check(
        &self,
        host: &HostContext,
        policy: &NamespacePolicy,
        counts_objects: bool,
    ) -> Result<(), Refusal> {
        let Self {
            declared,
            configurator,
            watched,
            ..
        } = self;
        self.check_policy(policy)?;
        check_configurators(host, policy, declared).await?;
        let mut failure = Ok(());
        let mut unless_denied = |result: Result<(), Refusal>| match result {
            Err(refusal) if !refusal.is_denial => {
                failure = Err(refusal);
                Ok(())
            }
            result => result,
        };
        let permit = host.tenancy.reviews.acquire().await;
        unless_denied(check_account(host, configurator, &declared.spec).await)?;
        unless_denied(check_watching(host, configurator, watched).await)?;
        unless_denied(check_patching(host, policy, declared, configurator, watched).await)?;
        drop(permit);
        if counts_objects {
            unless_denied(
                check_objects(host, policy, declared, configurator, &self.resource).await,
            )?;
        }
        let modules = self.modules();
        let checks = modules
            .iter()
            .map(|module| module.check(&*host.handlers.modules, &policy.modules));
        let checked = futures::future::try_join_all(checks).await;
        checked.map_err(|message| Refusal::denied(Reason::PolicyDenied, message))?;
        failure
    }
}
