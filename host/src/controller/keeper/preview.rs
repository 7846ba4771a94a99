//! Loads a Configurator for a preview. This publishes nothing, records nothing and uses no quota.

use std::sync::Arc;

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_core::module::RunModule;
use configurator_guest::bytes::ModuleBytes;
use kube::api::ApiResource;
use kube::core::{GroupVersionKind, Selector};

use super::check::{Checked, check};
use super::load::{check_watch, discover, select};
use super::modules::ModuleLoader;
use crate::controller::namespaces::SelectedNamespaces;
use crate::controller::status::Refusal;
use crate::host::Shared;
use crate::{declaration, resource};

/// A Configurator that has passed the checks of the host, but does not run.
pub(crate) struct Previewed {
    pub(crate) configurator: Arc<Configurator>,
    pub(crate) ceiling: Arc<Ceiling>,
    pub(crate) module: RunModule,
    /// The watched kind.
    pub(crate) resource: ApiResource,
    pub(crate) is_namespaced: bool,
    pub(crate) labels: Selector,
    /// `None`: all namespaces.
    pub(crate) namespaces: Option<SelectedNamespaces>,
}

/// Checks and loads a Configurator. `module` replaces its main module.
pub(crate) async fn load(
    shared: &Shared,
    declared: &resource::Configurator,
    module: Option<ModuleBytes>,
) -> Result<Previewed, Refusal> {
    let flows = shared.flows.borrow().clone().unwrap_or_default();
    let Checked {
        mut configurator,
        policy,
        ..
    } = check(shared, &flows, declared).await?;
    let loader = ModuleLoader {
        shared,
        policy: &policy,
        configurator: &configurator,
        recorder: None,
    };
    let modules = loader.load_all(&declared.spec, module).await?;
    configurator.modules = modules.further;
    // One request at a time gives a stable order. A fresh instance keeps assumed inputs away from real runs.
    configurator.concurrency = 1;
    configurator.limits.instance_calls = 1;
    let watch = &configurator.watch;
    let (resource, watched) = discover(
        shared,
        &GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind),
    )
    .await?;
    check_watch(&configurator, &watched, &policy.ceiling)?;
    let labels = Selector::try_from(declared.spec.watch.label_selector.clone());
    Ok(Previewed {
        labels: labels.map_err(|error| Refusal::new("Invalid", error.to_string()))?,
        namespaces: select(shared, declaration::namespace_selector(declared), &watched).await?,
        configurator: Arc::new(configurator),
        ceiling: policy.ceiling.clone(),
        module: RunModule::new(&modules.main.digest().to_string(), modules.main),
        resource,
        is_namespaced: watched.is_namespaced,
    })
}
