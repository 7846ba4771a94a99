//! Validates a Configurator resource and converts it to a [`Configurator`].
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

mod capabilities;
mod chain;
mod endpoints;
mod flows;
mod from_object;
#[cfg(test)]
pub(crate) use self::endpoints::login_of;
mod handler;
mod machine;
pub(crate) mod manifest_files;
mod modules;
mod namespace;
pub(crate) mod permissions;
pub mod policy;
mod rate_limit;
pub(crate) mod schedule;
pub(crate) mod schedule_past;
pub(crate) mod scope;
mod size;
pub(crate) mod source_files;
mod watch;
pub(crate) mod webhooks;

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_core::backoff::RetryPolicy;
use configurator_core::configurator::{
    Configurator, Deletion, DeletionDetection, SetOptions, SetTeardown,
};
use configurator_core::desired::history::UndoOptions;
use configurator_core::document::Document;
use configurator_core::handler::CallLimits;
use configurator_core::partition::Partition;
use configurator_core::service_account::ServiceAccount;
use configurator_core::time::Timestamp;
use configurator_resource::{
    self as resource, DeletionBySpec, InstancePolicySpec, LimitsSpec, ParametersSourceSpec,
    SetsDeletionSpec, SetsSpec,
};
use kube::core::Selector;

pub use self::capabilities::capabilities;
pub use self::flows::{FlowSet, Flows};
pub use self::machine::check_flow;
pub use self::size::{format_bytes, parse_bytes};

/// The maximum length of a Configurator name. Kubernetes allows 63 characters in the last part of a finalizer's name.
pub const MAX_NAME: usize = 63;
/// The largest value of `spec.sets.maxEntries`.
const MAX_ENTRIES: usize = 20_000;

/// A validation error in a Configurator, with the path of the field.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {message}")]
pub struct DeclarationError {
    /// The field path, such as `spec.chain.phases[1].name`.
    pub path: String,
    /// A description of the problem and how to fix it.
    pub message: String,
}

/// The start of the message about a reference to an unknown flow.
const MISSING_FLOW: &str = "there is no flow";

impl DeclarationError {
    /// Returns whether the error is a reference to an unknown flow, which another resource can resolve.
    #[must_use]
    pub fn is_missing_flow(&self) -> bool {
        self.message.starts_with(MISSING_FLOW)
    }
}

/// Checks that the host could read the whole spec of a stored resource.
pub(crate) fn check_readable(resource: &impl kube::ResourceExt) -> Result<(), DeclarationError> {
    resource::spec_error(resource).map_or(Ok(()), |error| {
        let (path, message) = error.split_once(": ").unwrap_or(("spec", error));
        Err(invalid_field(path, message))
    })
}

/// Returns the ServiceAccount that a Configurator acts as, or `None` if it acts as the host.
///
/// # Errors
/// Fails if `spec.serviceAccountName` is not a valid name or is set on a ClusterConfigurator.
pub fn service_account(
    resource: &resource::Configurator,
) -> Result<Option<ServiceAccount>, DeclarationError> {
    namespace::service_account(&resource.spec, &resource.key().namespace)
}

/// Returns the selector for the namespaces of watched objects, or `None` for all namespaces.
#[must_use]
pub fn namespace_selector(resource: &resource::Configurator) -> Option<Selector> {
    let selector: Selector = resource
        .spec
        .watch
        .namespace_selector
        .clone()
        .try_into()
        .ok()?;
    (!selector.selects_all()).then_some(selector)
}

/// Validates the resource without loading its modules. `flows` holds the Flow and ClusterFlow resources.
///
/// # Errors
/// Returns the first validation error.
pub fn check(
    resource: &resource::Configurator,
    flows: &FlowSet,
) -> Result<Configurator, DeclarationError> {
    check_readable(resource)?;
    let resource = &resource.clone().resolved();
    let spec = &resource.spec;
    let key = resource.key();
    let name = &key.name;
    if name.is_empty() {
        return Err(invalid_field(
            "metadata.name",
            "a Configurator needs a name",
        ));
    }
    if name.len() > MAX_NAME {
        return Err(invalid_field(
            "metadata.name",
            &format!("must have at most {MAX_NAME} characters, because it is part of a finalizer"),
        ));
    }
    modules::check_sources(spec)?;
    check_parameters(&spec.parameters_from)?;
    let (phases, batch, machine) = match (&spec.chain, &spec.machine) {
        (Some(chain), None) => {
            let batch = chain.batch.as_ref().map(chain::batch).transpose()?;
            (chain::root_chain(&chain.phases)?, batch, None)
        }
        (None, Some(machine)) => (
            Vec::new(),
            None,
            Some(machine::check(machine, &flows.shared_with(&key.namespace))?),
        ),
        (None, None) if spec.has_only_webhooks() => {
            webhooks::check_without_runs(spec)?;
            (Vec::new(), None, None)
        }
        (None, None) | (Some(_), Some(_)) => {
            return Err(invalid_field(
                "spec",
                "must have either a chain or a machine, or only webhooks",
            ));
        }
    };
    let teardown = teardown(resource);
    if spec.sets.is_none() && spec.deletion.sets != SetsDeletionSpec::Block {
        return Err(invalid_field("spec.deletion.sets", "needs spec.sets"));
    }
    let sets = spec.sets.as_ref().map(|sets| set_options(sets, teardown));
    let sets = sets.transpose()?;
    let deletion = Deletion {
        detection: match spec.deletion.by {
            // Without a finalizer, an owner could be deleted before its members.
            _ if sets.is_some() => DeletionDetection::Finalizer,
            DeletionBySpec::Ledger => DeletionDetection::Ledger,
            DeletionBySpec::Finalizer => DeletionDetection::Finalizer,
        },
        phases: match teardown {
            // The host is tearing down the sets, but their owners are not being deleted, so no deletion phases run.
            Some(_) => Vec::new(),
            None => chain::phases("spec.deletion.phases", &spec.deletion.phases)?,
        },
        timeout: check_duration("spec.deletion.timeout", spec.deletion.timeout)?,
    };
    let mut watch = watch::watch(&spec.watch)?;
    if spec.deletion.every_object
        && (spec.deletion.phases.is_empty()
            || spec.chain.is_none()
            || !watch.starts_run(configurator_core::handler::WatchEvent::Added))
    {
        return Err(invalid_field(
            "spec.deletion.everyObject",
            "needs spec.deletion.phases, a chain, and the event Added in spec.watch.events",
        ));
    }
    if spec.status_conditions {
        watch.fields.keep_generation();
    }
    let max_resync_delay = match (spec.retry.max_resync_delay, watch.resync_period) {
        (Some(delay), _) => check_duration("spec.retry.maxResyncDelay", delay)?,
        (None, Some(_)) => RetryPolicy::default().max_resync_delay,
        (None, None) => Duration::ZERO,
    };
    let mut rules = capabilities(&spec.capabilities)?;
    rules.endpoints = endpoints::check(&spec.endpoints, &key)?;
    rules.keep_endpoint_fields(&mut watch.fields);
    namespace::resolve_scope(&mut rules, spec, &key.namespace)?;
    let mut partition = Partition::default();
    if key.namespace.is_empty() {
        namespace::check_partitions(&mut rules)?;
    } else {
        // The host looks up the namespace uid later. No namespace has an empty uid, so this placeholder partition is empty.
        partition = Partition::of_namespace(&key.namespace, "");
        for module in spec.all_modules() {
            namespace::check_module(module, &key.namespace)?;
        }
        namespace::check_parameters(&spec.parameters_from, &key.namespace)?;
        namespace::confine_watch(&mut watch, &key.namespace)?;
        namespace::confine_rules(&mut rules, &key.namespace)?;
    }
    let is_shared = spec.watch.is_shared_kind();
    if sets.is_some() && batch.is_some() {
        return Err(invalid_field(
            "spec.sets",
            "is not valid with batches: a set belongs to one object",
        ));
    }
    let mode = machine.as_ref();
    if mode.is_some() && !watch.related.is_empty() {
        return Err(invalid_field(
            "spec.watch.related",
            "is only valid in a chain: let the handlers of a machine `wait` for objects",
        ));
    }
    if sets.is_none() && mode.is_some_and(|mode| mode.machine.has_upkeep()) {
        return Err(invalid_field(
            "spec.machine.phases",
            "a phase with an upkeep needs spec.sets, because the upkeep returns the object's set",
        ));
    }
    if mode.is_some()
        && sets
            .as_ref()
            .is_some_and(|sets| sets.rerun_on_member_change)
    {
        return Err(invalid_field(
            "spec.sets.rerunOnMemberChange",
            "requires spec.chain; in a machine, name the members in the outcome `wait`",
        ));
    }
    if sets.is_some() && is_shared && watch.kind != "Namespace" {
        return Err(invalid_field(
            "spec.sets",
            "Pods and Nodes cannot own a set, because the host adds no finalizers to them",
        ));
    }
    if spec.deletion.by == DeletionBySpec::Finalizer && is_shared {
        return Err(invalid_field(
            "spec.deletion.by",
            "the host never places a finalizer on Pods, Nodes or Namespaces: use Ledger",
        ));
    }
    if spec.concurrency == 0 {
        return Err(invalid_field("spec.concurrency", "must be at least 1"));
    }
    let uid = resource.metadata.uid.as_deref().unwrap_or_default();
    let limits = limits(&spec.limits, spec.instance_policy)?;
    let limits = limits.owned_by(uid).with_namespace(&key.namespace);
    let parameters = serde_json::Value::Object(spec.parameters.clone().into_iter().collect());
    let configurator = Configurator {
        key,
        partition,
        service_account: service_account(resource)?,
        uid: resource.metadata.uid.clone().unwrap_or_default(),
        generation: resource.metadata.generation.unwrap_or_default(),
        suspend: spec.suspend,
        lacks_store: false,
        record: spec.record,
        watch,
        batch,
        secrets: Vec::new(),
        parameters: Document::of(&parameters)
            .map_err(|error| invalid_field("spec.parameters", &error.to_string()))?,
        phases,
        modules: BTreeMap::new(),
        machine,
        deletion,
        sets: sets.map(Box::new),
        capabilities: rules,
        limits,
        max_requests: check_count("spec.limits.requests", spec.limits.requests)?,
        max_rounds: check_count(
            "spec.limits.rounds",
            spec.limits
                .rounds
                .unwrap_or(configurator_core::rounds::DEFAULT_MAX_ROUNDS),
        )?,
        concurrency: check_count("spec.concurrency", spec.concurrency)?,
        retry: RetryPolicy {
            max_attempts: spec.retry.max_attempts.max(1),
            initial_delay: check_duration("spec.retry.initialDelay", spec.retry.initial_delay)?,
            max_delay: check_duration("spec.retry.maxDelay", spec.retry.max_delay)?,
            max_resync_delay,
            ..RetryPolicy::default()
        },
        cache: configurator_core::configurator::CacheOptions {
            reads: spec.cache.is_some_and(|cache| cache.reads),
            dependencies: spec.cache.is_some_and(|cache| cache.dependencies),
        },
        status_conditions: spec.status_conditions,
        secure_random: spec.secure_random.map(Into::into),
    };
    modules::check_uses(spec, &configurator)?;
    webhooks::check(spec, &configurator)?;
    Ok(configurator)
}

fn invalid_field(path: &str, message: &str) -> DeclarationError {
    DeclarationError {
        path: path.to_owned(),
        message: message.to_owned(),
    }
}

/// Checks that each parameter source refers to exactly one object, by namespace and name.
fn check_parameters(specs: &[ParametersSourceSpec]) -> Result<(), DeclarationError> {
    for (index, spec) in specs.iter().enumerate() {
        let path = format!("spec.parametersFrom[{index}]");
        let reference = match (&spec.config_map, &spec.secret) {
            (Some(reference), None) | (None, Some(reference)) => reference,
            (None, None) | (Some(_), Some(_)) => {
                return Err(invalid_field(
                    &path,
                    "must have either a configMap or a secret",
                ));
            }
        };
        if reference.namespace.is_empty() || reference.name.is_empty() {
            return Err(invalid_field(&path, "needs a namespace and a name"));
        }
        if reference.parameter.is_some() && reference.key.is_none() {
            return Err(invalid_field(&path, "`parameter` requires `key`"));
        }
    }
    Ok(())
}

/// Checks that a phase has a name that no earlier phase uses.
fn check_name<'a>(
    path: &str,
    name: &str,
    mut earlier: impl Iterator<Item = &'a str>,
) -> Result<(), DeclarationError> {
    if name.is_empty() {
        return Err(invalid_field(path, "a phase needs a name"));
    }
    if earlier.any(|other| other == name) {
        let message = format!("two phases are named {name:?}; names must be unique");
        return Err(invalid_field(path, &message));
    }
    Ok(())
}

/// The maximum number of entries in `spec.sets.adoptedManagers`.
const MAX_ADOPTED_MANAGERS: usize = 64;
/// The smallest value of `spec.sets.pollInterval` and `spec.sets.idleAfter`.
const MIN_SET_INTERVAL: Duration = Duration::from_secs(1);

/// Returns how to tear down the sets. Returns `None` if the Configurator is not being deleted, or if `spec.deletion.sets` is `Block`.
fn teardown(resource: &resource::Configurator) -> Option<SetTeardown> {
    let since = resource.metadata.deletion_timestamp.as_ref()?;
    let keeps_members = match resource.spec.deletion.sets {
        SetsDeletionSpec::Block => return None,
        SetsDeletionSpec::Delete => false,
        SetsDeletionSpec::Orphan | SetsDeletionSpec::Keep => true,
    };
    Some(SetTeardown {
        started_at: Timestamp::from_millis(since.0.as_millisecond()),
        keeps_members,
        awaits_successor: resource.spec.deletion.sets == SetsDeletionSpec::Keep,
    })
}

fn set_options(
    spec: &SetsSpec,
    teardown: Option<SetTeardown>,
) -> Result<SetOptions, DeclarationError> {
    let percent = u8::try_from(spec.max_prune_percent).ok();
    let percent = percent.filter(|percent| *percent <= 100);
    let max_entries = usize::try_from(spec.max_entries).ok();
    let max_entries = max_entries.filter(|entries| (1..=MAX_ENTRIES).contains(entries));
    let interval = |path: &str, text| match check_duration(path, text)? {
        duration if duration < MIN_SET_INTERVAL => Err(invalid_field(path, "must be at least 1s")),
        duration => Ok(duration),
    };
    if spec.adopted_managers.len() > MAX_ADOPTED_MANAGERS {
        return Err(invalid_field(
            "spec.sets.adoptedManagers",
            "must have at most 64 entries",
        ));
    }
    Ok(SetOptions {
        poll_interval: interval("spec.sets.pollInterval", spec.poll_interval)?,
        max_watches: check_count("spec.sets.maxWatches", spec.max_watches)?,
        idle_after: interval("spec.sets.idleAfter", spec.idle_after)?,
        adopted_managers: spec.adopted_managers.clone().into(),
        rerun_on_member_change: spec.rerun_on_member_change,
        prune_early: spec.prune_early,
        wait_for_status: spec.wait_for_status,
        undo: spec.undo.as_ref().map(|undo| UndoOptions {
            keep: undo.keep as usize,
            max_bytes: undo.max_bytes as usize,
        }),
        teardown,
        max_prune_percent: percent
            .ok_or_else(|| invalid_field("spec.sets.maxPrunePercent", "must be at most 100"))?,
        prune_limit_threshold: check_count("spec.sets.pruneFrom", spec.prune_from)?,
        max_entries: max_entries
            .ok_or_else(|| invalid_field("spec.sets.maxEntries", "must be from 1 to 20000"))?,
    })
}

fn limits(spec: &LimitsSpec, instance: InstancePolicySpec) -> Result<CallLimits, DeclarationError> {
    let deadline = check_duration("spec.limits.deadline", spec.deadline)?;
    if deadline.is_zero() {
        return Err(invalid_field(
            "spec.limits.deadline",
            "must be longer than zero",
        ));
    }
    Ok(CallLimits {
        deadline,
        memory: check_bytes("spec.limits.memory", &spec.memory)?,
        input_size: check_bytes("spec.limits.inputSize", &spec.input_size)?,
        output_size: check_bytes("spec.limits.outputSize", &spec.output_size)?,
        instance_calls: match instance {
            InstancePolicySpec::Fresh => 1,
            InstancePolicySpec::Reuse => spec.instance_calls,
        },
        ..CallLimits::default()
    })
}

fn check_duration(
    path: &str,
    duration: kube::core::Duration,
) -> Result<Duration, DeclarationError> {
    if duration.is_negative() {
        return Err(invalid_field(path, "must not be negative"));
    }
    Ok(duration.into())
}

fn check_count(path: &str, number: u32) -> Result<usize, DeclarationError> {
    usize::try_from(number)
        .ok()
        .filter(|number| *number > 0)
        .ok_or_else(|| invalid_field(path, "must be at least 1"))
}

fn check_bytes(path: &str, text: &str) -> Result<u64, DeclarationError> {
    parse_bytes(text).map_err(|message| invalid_field(path, &message))
}

#[cfg(test)]
mod tests;
