//! Loads a Configurator for a preview. This publishes nothing, records nothing and uses no quota.

use std::sync::Arc;

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_core::document::Document;
use configurator_core::module::RunModule;
use configurator_guest::bytes::ModuleBytes;
use kube::api::ApiResource;
use kube::core::Selector;
use serde_json::Value;

use super::check::{CheckedConfigurator, check};
use super::load::{check_state, select_namespaces, watched_kinds};
use super::modules::ModuleLoader;
use crate::configurator::status::Refusal;
use crate::host_context::HostContext;
use crate::parameters::SourcedParameters;
use crate::tenancy::namespaces::SelectedNamespaces;
use crate::{declaration, resource};

/// A Configurator that has passed the checks of the host, but does not run.
pub(crate) struct PreviewConfigurator {
    pub(crate) configurator: Arc<Configurator>,
    pub(crate) ceiling: Arc<Ceiling>,
    pub(crate) module: RunModule,
    /// True if some watched objects may use a canary or a pinned module instead.
    pub(crate) has_other_module: bool,
    /// The secret parameters of the stored declaration, which the objects may still contain.
    pub(crate) replaced_secrets: Vec<Document>,
    /// The watched kind.
    pub(crate) resource: ApiResource,
    pub(crate) is_namespaced: bool,
    pub(crate) labels: Selector,
    /// The selected namespaces. `None` means all namespaces.
    pub(crate) namespaces: Option<SelectedNamespaces>,
}

/// Checks and loads a Configurator. `stored` is its spec in the cluster. `module` replaces its main module. The function takes
/// the ConfigMaps with its source code out of `manifests`, and assumes that they are applied.
pub(crate) async fn load(
    host: &HostContext,
    declared: &resource::Configurator,
    stored: &resource::ConfiguratorSpec,
    module: Option<ModuleBytes>,
    manifests: &mut Vec<Value>,
) -> Result<PreviewConfigurator, Refusal> {
    let flows = host.flows.borrow().clone().unwrap_or_default();
    let CheckedConfigurator {
        mut configurator,
        policy,
        client,
        mut texts,
        ..
    } = check(host, &flows, declared).await?;
    let source = declared.spec.module.source.as_ref();
    let stored_text = source.map(|source| texts.module(source));
    manifests.retain(|manifest| !texts.assume(manifest));
    let is_edited = stored_text != source.map(|source| texts.module(source));
    let loader = ModuleLoader {
        host,
        policy: &policy,
        configurator: &configurator,
        recorder: None,
        texts: &texts,
        status: declared.status.as_ref(),
        revision: None,
    };
    let status = declared
        .status
        .as_ref()
        .filter(|_| module.is_none() && !is_edited && stored.module == declared.spec.module);
    let mut modules = loader.load_all(&declared.spec, module).await?;
    super::check_webhook_handlers(declared, &modules.main)?;
    // During a canary and after a rollback, the source does not have the stable module.
    if let Some(status) = status
        && (status.canary.is_some() || status.rolled_back.is_some())
        && let Some(stable) = &status.module_digest
    {
        modules.main = host.handlers.guest.loaded(stable).ok_or_else(|| Refusal::new("ModuleNotFound", format!("this host has not loaded the stable module {stable}; name a module with --module")))?;
    }
    // Tolerate a failed read, because the previewed change may repair an unreadable source.
    let replaced = SourcedParameters::read(&client, &policy.ceiling, &stored.parameters_from).await;
    configurator.modules = modules.additional;
    // One request at a time gives a stable order. A fresh instance isolates simulated inputs from real runs.
    configurator.concurrency = 1;
    configurator.limits.instance_calls = 1;
    let (resource, watched, _) = watched_kinds(host, &configurator, &policy.ceiling).await?;
    check_state(&host.client, &configurator, &resource).await?;
    let labels = Selector::try_from(declared.spec.watch.label_selector.clone());
    Ok(PreviewConfigurator {
        has_other_module: status.is_some_and(|status| status.canary.is_some())
            || configurator
                .machine
                .as_ref()
                .is_some_and(|machine| machine.pins_modules),
        replaced_secrets: replaced
            .map(|parameters| parameters.secrets())
            .unwrap_or_default(),
        labels: labels.map_err(|error| Refusal::new("Invalid", error.to_string()))?,
        namespaces: select_namespaces(host, declaration::namespace_selector(declared), &watched)
            .await?,
        configurator: Arc::new(configurator),
        ceiling: policy.ceiling.clone(),
        module: RunModule::new(&modules.main.digest().to_string(), modules.main),
        resource,
        is_namespaced: watched.is_namespaced,
    })
}
