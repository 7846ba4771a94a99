//! The write phase.

use configurator_sdk::configstore::{AppConf, Entry, Transaction, TwoLayers};
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{HandlerError, Input, Json, Output, Request};

use crate::layers::{EffectiveConfig, LayerSource};
use crate::owner::Workload;
use crate::pod::{Metadata, Pod};
use crate::root::results;
use crate::stored::{self, PreviousEntry, Value};
use crate::{config_map, names};

/// The maximum number of operations that the config store accepts in one transaction.
const MAX_OPERATIONS: usize = 100;

/// Writes the Pod's effective configuration. The handler requests these writes:
///
/// - One transaction in the config store with the Pod's entry, its configuration keys (app-conf), and its key in the index of its
///   workload. It writes new and changed keys, and deletes removed keys. The handler omits the transaction if the entry shows that nothing
///   changed.
/// - The Pod's secret. An existing secret keeps its value.
/// - The ConfigMap `<pod>-config`, owned by the Pod.
///
/// # Errors
/// Fails if the request for a [layer](crate::layers) or for the entry failed. A retry may succeed. Fails fatally if the Pod has more keys
/// than fit into a transaction, or its name is too long.
pub fn write_config(input: &Input) -> Result<Output, HandlerError> {
    let pod: Pod<'_> = input.object()?;
    let metadata = &pod.metadata;
    let namespace = LayerSource::of(input.result_opt(results::NAMESPACE))?;
    let node = LayerSource::of(input.result_opt(results::NODE))?;
    let workload = LayerSource::of(input.result_opt(results::WORKLOAD))?;
    let entry = stored::Entry::of(input.result(results::ENTRY)?)?;

    let effective =
        EffectiveConfig::compose(&namespace, &node, &workload, metadata.annotations.as_ref())?;
    let index = names::index(metadata, Workload::of(&pod).as_ref());
    let value = Value {
        config: effective.values(),
        from: effective.sources(),
        index: &index,
    };
    let value = Json::of(&value)?.into_string();

    let mut output = Output::new();
    let is_same =
        |entry: &stored::Entry<'_>| entry.belongs_to(&metadata.uid) && *entry.value == value;
    if !entry.as_ref().is_some_and(is_same) {
        let previous = entry.as_ref().map(|entry| entry.previous(&metadata.uid));
        let write = transaction(metadata, previous, &effective, &index, value);
        output.push(Request::new("config", write));
    }
    output.push(Request::new(
        "secret",
        Secret::new(names::secret(metadata)).create(),
    ));
    output.push(Request::new(
        "config-map",
        config_map::apply(metadata, &effective)?,
    ));
    Ok(output)
}

fn transaction(
    pod: &Metadata<'_>,
    previous: Option<PreviousEntry<'_>>,
    effective: &EffectiveConfig<'_>,
    index: &str,
    value: String,
) -> Transaction {
    let (namespace, name) = (&*pod.namespace, &*pod.name);
    let entry = || Entry::pod(namespace, name).uid(&*pod.uid);
    let app_conf = |key: &str| AppConf::new(name, key).namespace(namespace);

    let previous = previous.unwrap_or_default();
    let removed = previous.config.keys().filter(|key| !effective.has(key));
    let changed = effective
        .iter()
        .filter(|(key, value, _)| previous.config.get(*key).is_none_or(|old| **old != **value));
    let moved = !previous.index.is_empty() && *previous.index != *index;

    let mut transaction = Transaction::new();
    if moved {
        transaction.push(TwoLayers::new(&*previous.index, name).delete());
    }
    if removed.clone().count() + changed.clone().count() + 3 > MAX_OPERATIONS {
        // There are too many changes to apply key by key. Delete the entry with all its keys, and then write the current keys again.
        transaction.push(entry().delete());
        transaction.push(entry().update(value));
        effective
            .iter()
            .for_each(|(key, value, _)| transaction.push(app_conf(key).update(value)));
    } else {
        transaction.push(entry().update(value));
        removed.for_each(|key| transaction.push(app_conf(key).delete()));
        changed.for_each(|(key, value, _)| transaction.push(app_conf(key).update(value)));
    }
    if moved || previous.index.is_empty() {
        // The key in the index has a constant value, because lookups use only its name.
        transaction.push(TwoLayers::new(index, name).update("{}"));
    }
    transaction
}
