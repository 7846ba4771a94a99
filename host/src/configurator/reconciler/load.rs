//! Loads the module of a Configurator. Checks that the Configurator is compatible with the module, the host and the cluster.
//!
//! A *refusal* is the reason why the host does not run a Configurator's newest generation.

use std::sync::Arc;

use configurator_cluster::objects;
use configurator_core::authorization::check_all_rules;
use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::{Configurator, StateLocation};
use configurator_core::request::{ObjectRef, api_version};
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::module::Module;
use configurator_modules::ModulePolicies;
use configurator_resource as resource;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::ApiResource;
use kube::core::{GroupVersionKind, Selector};
use kube::{Client, discovery};

use super::account::check_watching;
use super::check::CheckedConfigurator;
use super::modules::{LoadedModules, ModuleLoader};
use super::quotas::check_objects;
use crate::configurator::status::Refusal;
use crate::declaration::permissions::WatchedResource;
use crate::declaration::{self, format_bytes};
use crate::host_context::HostContext;
use crate::machine::state_schema;
use crate::parameters::{ParameterSources, SourcedParameters};
use crate::recording::Recorder;
use crate::rollout::canary;
use crate::rollout::earlier::EarlierRevision;
use crate::rollout::last_good::LastGoodRevision;
use crate::rollout::pinned_modules::PinnedModules;
use crate::telemetry::observer::Notice;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::namespaces::SelectedNamespaces;
use crate::webhooks::scale_cover::{CustomValidator, ScaleCover};
use crate::worker::related::RelatedWatch;

/// A Configurator that can run.
pub(super) struct LoadedConfigurator {
    /// The reason for using a stored copy of an earlier version of the module. `None` if the host uses no such copy.
    pub(super) fallback_reason: Option<String>,
    /// The module that ran before the host started, if the loaded module will be a canary.
    pub(super) stable: Option<Arc<Module>>,
    /// The revisions of interrupted rollouts that this host did not run.
    pub(super) earlier: Vec<EarlierRevision>,
    pub(super) configurator: Configurator,
    pub(super) module: Arc<Module>,
    /// The texts of the loaded modules, as far as the spec declares them. The main one comes first.
    pub(super) texts: Vec<ModuleBytes>,
    /// A description of the declared module, if a pin keeps it from running.
    pub(super) hidden: Option<String>,
    /// True if this is the stored revision.
    pub(super) is_stored: bool,
    /// The policies that allowed the modules.
    pub(super) admitted_by: ModulePolicies,
    pub(super) resource: ApiResource,
    pub(super) watched: WatchedResource,
    pub(super) scale: (ScaleCover, Option<CustomValidator>),
    pub(super) related: Vec<RelatedWatch>,
    /// The namespaces that `spec.watch.namespaceSelector` selects. `None` means all namespaces.
    pub(super) namespaces: Option<SelectedNamespaces>,
    /// The values from `spec.parametersFrom`.
    pub(super) sourced: serde_json::Map<String, serde_json::Value>,
    /// Watches the sources in `spec.parametersFrom`, if there are any.
    pub(super) parameters: Option<ParameterSources>,
}

/// A guard that reports the end of a load to the observer, even if the load is canceled.
struct LoadGuard<'a> {
    host: &'a HostContext,
    key: ObjectRef,
}

impl Drop for LoadGuard<'_> {
    fn drop(&mut self) {
        self.host.outputs.observer.on_load_end(&self.key);
    }
}

/// What ran before a load.
#[derive(Clone, Copy, Default)]
pub(super) struct Earlier<'a> {
    /// The digest of the module to load beside a canary.
    pub(super) stable: Option<&'a str>,
    /// The digest of the module that ran last.
    pub(super) last: Option<&'a str>,
    /// The stored revision, if that is what the host loads.
    pub(super) revision: Option<&'a LastGoodRevision>,
}

/// Fetches the module of a checked Configurator. Checks that the Configurator is compatible with the module and the cluster.
pub(super) async fn load(
    host: &HostContext,
    checked: CheckedConfigurator,
    resource: &resource::Configurator,
    earlier: Earlier<'_>,
) -> Result<LoadedConfigurator, Refusal> {
    let CheckedConfigurator {
        mut configurator,
        policy,
        client,
        parameters,
        texts,
    } = checked;
    let key = resource.key();
    let selector = declaration::namespace_selector(resource);
    host.outputs.observer.on_notice(
        &key,
        &Notice::Loading {
            module: resource.spec.module.display_name(),
        },
    );
    let _guard = LoadGuard {
        host,
        key: key.clone(),
    };
    let recorder = recorder(host, &configurator);
    if recorder.is_none() && configurator.record == Some(true) {
        tracing::warn!(
            configurator = %key,
            "the Configurator's runs are not recorded: this host has no folder for recordings; start it with --data-dir or --record"
        );
    }
    let loader = ModuleLoader {
        host,
        policy: &policy,
        configurator: &configurator,
        recorder: recorder.as_ref(),
        texts: &texts,
        status: resource.status.as_ref(),
        revision: earlier.revision,
    };
    let LoadedModules {
        main: module,
        additional,
        fallback_reason,
    } = match earlier.last.filter(|_| configurator.teardown().is_some()) {
        Some(last) => Box::pin(loader.load_for_teardown(resource, last)).await?,
        None => loader.load_all(&resource.spec, None).await?,
    };
    configurator.modules = additional;
    let stable_digest = earlier
        .stable
        .filter(|digest| *digest != module.digest().to_string());
    let stable = match (canary::is_gradual(resource), stable_digest) {
        (true, Some(stable_digest)) => {
            let loaded = PinnedModules::new(host, resource, recorder)
                .load(stable_digest)
                .await;
            let candidate = module.digest().to_string();
            let missing = |reason: String| {
                let reason = format!("{stable_digest} is unavailable: {reason}");
                predecessor_missing(resource, &candidate, "is a canary", &reason)
            };
            Some(loaded.map_err(missing)?)
        }
        _ => None,
    };
    let declared = resource;
    let (resource, watched, related) = watched_kinds(host, &configurator, &policy.ceiling).await?;
    let namespaces = select_namespaces(host, selector, &watched).await?;
    check_objects(host, &policy, declared, &configurator, &resource).await?;
    check_state(&host.client, &configurator, &resource).await?;
    super::webhooks::prepare(host, &policy, declared, &configurator, &watched, &module).await?;
    let scale = ScaleCover::of(&host.client, &declared.spec, &configurator, &watched).await;
    let scale = scale.map_err(|error| {
        let error = configurator_cluster::objects::describe_error(&error);
        Refusal::temporary(
            Reason::CheckFailed,
            format!("spec.webhooks.validate: {error}"),
        )
    })?;
    let is_loaded = |text: &ModuleBytes| {
        text.digest() == module.digest()
            || configurator
                .modules
                .values()
                .any(|other| other.digest() == text.digest().to_string())
    };
    let declared_texts = declared
        .spec
        .all_modules()
        .filter_map(|module| texts.module(module.spec.source.as_ref()?).ok());
    Ok(LoadedConfigurator {
        texts: declared_texts.filter(is_loaded).collect(),
        sourced: parameters
            .as_ref()
            .map(SourcedParameters::values)
            .unwrap_or_default(),
        hidden: match earlier.revision {
            Some(_) => None,
            None => super::pin::hidden_module(host, &policy, declared, &texts, &module).await,
        },
        is_stored: earlier.revision.is_some(),
        admitted_by: policy.modules.clone(),
        fallback_reason,
        stable,
        earlier: Vec::new(),
        configurator,
        module,
        watched,
        scale,
        related,
        namespaces,
        parameters: parameters.map(|parameters| parameters.watch(&client, host.seed)),
        resource,
    })
}

/// Discovers the watched kind and the related ones, and checks that the Configurator may watch them.
pub(super) async fn watched_kinds(
    host: &HostContext,
    configurator: &Configurator,
    ceiling: &Ceiling,
) -> Result<(ApiResource, WatchedResource, Vec<RelatedWatch>), Refusal> {
    let watch = &configurator.watch;
    let kind = GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind);
    let (resource, mut watched) = discover(host, &kind).await?;
    check_watch(configurator, &watched, ceiling)?;
    let related = discover_related(host, configurator, ceiling, (&resource, &watched)).await?;
    let same_scope = related
        .iter()
        .filter(|kind| kind.is_namespaced == watched.is_namespaced);
    watched.related = same_scope
        .map(|kind| (kind.resource.group.clone(), kind.resource.plural.clone()))
        .collect();
    check_watching(host, configurator, &watched).await?;
    Ok((resource, watched, related))
}

/// Looks up a kind through API discovery.
pub(super) async fn discover(
    host: &HostContext,
    kind: &GroupVersionKind,
) -> Result<(ApiResource, WatchedResource), Refusal> {
    let (resource, capabilities) =
        discovery::pinned_kind(&host.client, kind)
            .await
            .map_err(|error| {
                let api_version = api_version(&kind.group, &kind.version);
                let kind = &kind.kind;
                let message = if objects::is_missing(&error) {
                    format!("the API has no kind {kind} in {api_version}; the host retries")
                } else {
                    format!(
                        "cannot look up the kind {kind} in {api_version}; the host retries: {}",
                        objects::describe_error(&error)
                    )
                };
                Refusal::temporary(Reason::WatchedKindMissing, message)
            })?;
    let watched = WatchedResource::of(&resource, &capabilities);
    Ok((resource, watched))
}

/// Discovers the related kinds, and checks that the capabilities and the policies allow watching them.
async fn discover_related(
    host: &HostContext,
    configurator: &Configurator,
    ceiling: &Ceiling,
    (owner, watched): (&ApiResource, &WatchedResource),
) -> Result<Vec<RelatedWatch>, Refusal> {
    let mut watches = Vec::new();
    for (index, kind) in configurator.watch.related.iter().enumerate() {
        let name = GroupVersionKind::gvk(&kind.group, &kind.version, &kind.kind);
        let (resource, served) = discover(host, &name).await?;
        let related = RelatedWatch {
            kind: kind.clone(),
            resource,
            is_namespaced: served.is_namespaced,
            owner: owner.clone(),
            is_owner_namespaced: watched.is_namespaced,
        };
        check_related(configurator, ceiling, index, &related)?;
        watches.push(related);
    }
    Ok(watches)
}

pub(super) fn check_related(
    configurator: &Configurator,
    ceiling: &Ceiling,
    index: usize,
    related: &RelatedWatch,
) -> Result<(), Refusal> {
    let namespaces = match related.is_namespaced {
        true => &configurator.watch.namespaces[..],
        false => &[],
    };
    check_all_rules(&configurator.capabilities, ceiling, |rules| {
        rules.check_watch(&related.kind.group, &related.resource.plural, namespaces)
    })
    .map_err(|fault| {
        let message = format!("spec.watch.related[{index}]: {}", fault.message);
        Refusal::denied(Reason::WatchNotAllowed, message)
    })
}

/// Evaluates `spec.watch.namespaceSelector`.
pub(super) async fn select_namespaces(
    host: &HostContext,
    selector: Option<Selector>,
    watched: &WatchedResource,
) -> Result<Option<SelectedNamespaces>, Refusal> {
    let Some(selector) = selector else {
        return Ok(None);
    };
    if !watched.is_namespaced {
        let message = format!(
            "spec.watch.namespaceSelector: {} are cluster-scoped; remove the selector",
            watched.plural
        );
        return Err(Refusal::new(Reason::Invalid, message));
    }
    let selected = host
        .tenancy
        .namespaces
        .selected(host.client.clone(), selector)
        .await;
    let unknown = "spec.watch.namespaceSelector cannot be evaluated until the namespaces are listed; the host retries";
    let unknown = || Refusal::temporary(Reason::NamespaceUnknown, unknown.to_owned());
    selected.ok_or_else(unknown).map(Some)
}

/// Checks that the policies let the Configurator watch its kind. A namespaced Configurator may watch only a namespaced kind.
pub(super) fn check_watch(
    configurator: &Configurator,
    watched: &WatchedResource,
    ceiling: &Ceiling,
) -> Result<(), Refusal> {
    let watch = &configurator.watch;
    if !watched.is_namespaced && !configurator.key.namespace.is_empty() {
        let message = format!(
            "spec.watch: objects of the kind {} have no namespace, and a Configurator watches only its namespace: use a ClusterConfigurator",
            watch.kind
        );
        return Err(Refusal::new(Reason::WatchNotAllowed, message));
    }
    if !watched.is_namespaced && !watch.is_of_namespaces() && configurator.capabilities.has_scope()
    {
        let message = format!(
            "spec.watch: objects of the kind {} have no namespace, so no rule can hold in theirs; list `namespaces` in each rule",
            watch.kind
        );
        return Err(Refusal::new(Reason::Invalid, message));
    }
    let mut endpoints = configurator.capabilities.endpoints.iter();
    if !watched.is_namespaced
        && let Some(index) =
            endpoints.position(|it| it.has_object_secrets() || it.has_object_account())
    {
        let message = format!(
            "spec.endpoints[{index}]: objects of the kind {} have no namespace for a Secret or a ServiceAccount; name a fixed one in the endpoint",
            watch.kind
        );
        return Err(Refusal::new(Reason::Invalid, message));
    }
    let namespaces = match watched.is_namespaced {
        true => &watch.namespaces[..],
        false => &[],
    };
    ceiling
        .check(|rules| rules.check_watch(&watch.group, &watched.plural, namespaces))
        .map_err(|fault| Refusal {
            is_denial: true,
            ..Refusal::new(
                Reason::WatchNotAllowed,
                format!("spec.watch: {}", fault.message),
            )
        })
}

/// Checks that the kind can store machine states in the status of its objects.
pub(super) async fn check_state(
    client: &Client,
    configurator: &Configurator,
    resource: &ApiResource,
) -> Result<(), Refusal> {
    let Some(mode) = &configurator.machine else {
        return Ok(());
    };
    let StateLocation::Status { .. } = mode.location else {
        return Ok(());
    };
    let kind = &resource.kind;
    let refusal = |reason: String| {
        Refusal::temporary(
            Reason::StateNotKept,
            format!(
                "the kind {kind} cannot keep the states of its objects in their status: {reason}"
            ),
        )
    };
    let name = format!("{}.{}", resource.plural, resource.group);
    let definitions = ApiResource::erase::<CustomResourceDefinition>(&());
    let definitions = objects::api_for(client.clone(), &definitions, "");
    match objects::get_json(&definitions, &name).await {
        Ok(Some(definition)) => {
            state_schema::check(&definition, &resource.version, &mode.location)
                .map_err(refusal)
        }
        Ok(None) => Err(refusal(
            "it is not a custom resource, and its schema has no field for the states; set spec.machine.state.in: ConfigMap"
                .to_owned(),
        )),
        Err(error) => {
            let error = objects::describe_error(&error);
            Err(refusal(format!("its definition cannot be read; the host retries: {error}")))
        }
    }
}

/// Returns the recorder for the runs of a Configurator, if recording is enabled.
pub(super) fn recorder(host: &HostContext, configurator: &Configurator) -> Option<Arc<Recorder>> {
    let recorder = host.outputs.recorder.clone()?;
    let is_enabled = configurator.record.unwrap_or(recorder.records_all());
    is_enabled.then_some(recorder)
}

/// Returns the refusal for a canary or a rolled-back module when no stable module is available for the other objects.
pub(super) fn predecessor_missing(
    resource: &resource::Configurator,
    candidate: &str,
    state: &str,
    reason: &str,
) -> Refusal {
    let name = resource.key();
    let message = format!(
        "the module {candidate} {state}, but there is no module for the other objects: {reason}. Make it available again, or choose a module for all objects: `configurator rollback {name} --to DIGEST`"
    );
    Refusal::temporary(Reason::PredecessorMissing, message)
}

/// Checks that one call of the Configurator fits into `memory`, the host's total memory for module instances, in bytes.
pub fn check_memory(configurator: &Configurator, memory: u64) -> Result<(), Refusal> {
    let requested = configurator.limits.memory;
    if requested <= memory {
        return Ok(());
    }
    let message = format!(
        "spec.limits.memory is {}, and the modules of this host have {} of memory in total; lower spec.limits.memory, or raise the setting guest_memory of the host",
        format_bytes(requested),
        format_bytes(memory)
    );
    Err(Refusal::new(Reason::MemoryLimitTooHigh, message))
}
