//! Loads a Configurator for a preview. This publishes nothing, records nothing and uses no quota.

use configurator_guest::bytes::ModuleBytes;
use configurator_resource as resource;
use configurator_resource::StageStatus;
use kube::ResourceExt as _;
use kube::core::Selector;
use serde_json::Value;

use super::check::{CheckedConfigurator, check};
use super::load::{check_state, select_namespaces, watched_kinds};
use super::modules::ModuleLoader;
use crate::configurator::status::Refusal;
use crate::declaration;
use crate::host_context::HostContext;
use crate::parameters::SourcedParameters;
use crate::planner::{PreviewConfigurator, for_plans};
use crate::rollout::version::merged;
use crate::telemetry::report::reason::Reason;

/// Checks and loads a Configurator. `stored` is its spec in the cluster. `module` replaces its main module. The function takes
/// the ConfigMaps with its source code out of `manifests`, and assumes that they are applied. With `shows_rollout`, it loads the new revision
/// of a rollout with stages, and otherwise the stable one.
pub(crate) async fn load(
    host: &HostContext,
    declared: &resource::Configurator,
    stored: &resource::ConfiguratorSpec,
    module: Option<ModuleBytes>,
    (manifests, shows_rollout): (&mut Vec<Value>, bool),
) -> Result<PreviewConfigurator, Refusal> {
    let flows = host.flows.borrow().clone().unwrap_or_default();
    let CheckedConfigurator {
        mut configurator,
        policy,
        client,
        mut texts,
        parameters,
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
    let status = declared.status.as_ref().filter(|_| {
        module.is_none()
            && !is_edited
            && stored.module == declared.spec.module
            && stored.parameters == declared.spec.parameters
    });
    let is_staged = declared.spec.module.rollout.is_staged()
        && status
            .and_then(|status| status.rollout.as_ref())
            .is_some_and(|rollout| rollout.stage != StageStatus::Promoted);
    let running = status.filter(|_| !(is_staged && shows_rollout));
    let mut modules = loader.load_all(&declared.spec, module).await?;
    super::check_webhook_handlers(declared, &modules.main)?;
    // During a canary and after a rollback, the source does not have the stable module.
    if let Some(status) = running
        && (is_staged || status.canary.is_some() || status.rolled_back.is_some())
        && let Some(stable) = &status.module_digest
    {
        modules.main = host.handlers.guest.loaded(stable).ok_or_else(|| Refusal::new(Reason::ModuleNotFound, format!("this host has not loaded the stable module {stable}; name a module with --module")))?;
    }
    let stable = running.and_then(|_| {
        host.stable_parameters
            .of(&declared.uid()?, &modules.main.digest().to_string())
    });
    if let Some(inline) = stable {
        let sourced = parameters
            .map(|parameters| parameters.values())
            .unwrap_or_default();
        configurator.parameters = merged(&sourced, &inline)?;
    }
    // Tolerate a failed read, because the previewed change may repair an unreadable source.
    let replaced = SourcedParameters::read(&client, &policy.ceiling, &stored.parameters_from).await;
    configurator.modules = modules.additional;
    let (resource, watched, _) = watched_kinds(host, &configurator, &policy.ceiling).await?;
    check_state(&host.client, &configurator, &resource).await?;
    let labels = Selector::try_from(declared.spec.watch.label_selector.clone());
    Ok(PreviewConfigurator {
        sends_reads: false,
        has_other_module: is_staged && shows_rollout
            || status.is_some_and(|status| status.canary.is_some())
            || configurator
                .machine
                .as_ref()
                .is_some_and(|machine| machine.pins_modules),
        replaced_secrets: replaced
            .map(|parameters| parameters.secrets())
            .unwrap_or_default(),
        labels: labels.map_err(|error| Refusal::new(Reason::Invalid, error.to_string()))?,
        namespaces: select_namespaces(host, declaration::namespace_selector(declared), &watched)
            .await?,
        configurator: for_plans(configurator),
        ceiling: policy.ceiling.clone(),
        module: modules.main.for_runs(),
        resource,
        is_namespaced: watched.is_namespaced,
    })
}
