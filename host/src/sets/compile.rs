//! Checks and compiles the desired set that a handler returned.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_core::desired::DesiredSet;
use configurator_core::desired::check::{Owner, SetRules};
use configurator_core::fault::Fault;
use configurator_core::request::group_of;
use configurator_core::run::{Run, SetRequest};
use configurator_resource::object_set::SetOwner;

use super::digests::Digests;
use super::faults::invalid;
use super::kinds::{KindName, ServedKind, ServedKinds};
use super::live::CompiledSet;
use super::permissions;
use super::transient::{has_transient_dependency, is_transient};

/// Checks the set that a handler returned, and the permissions that it needs.
pub(super) async fn compile_set(
    run: &Run,
    served_kinds: &ServedKinds,
    owner: &SetOwner,
    request: &SetRequest,
    digests: Digests,
) -> Result<CompiledSet, Fault> {
    let set = &request.set;
    let mut served: HashMap<(String, String), Option<ServedKind>> = HashMap::new();
    let mut kinds: Vec<Option<ServedKind>> = Vec::with_capacity(set.entries.len());
    let mut previous = None;
    for entry in &set.entries {
        let name = KindName::of(entry);
        if name == previous {
            kinds.push(kinds.last().cloned().flatten());
            continue;
        }
        previous.clone_from(&name);
        let kind = match &name {
            Some(name) => served_kinds.find(name).await?,
            None => None,
        };
        if let Some(name) = name {
            served.insert((name.group, name.kind), kind.clone());
        }
        kinds.push(kind);
    }
    let configurator = run.configurator();
    let taken: Vec<&str> = request.taken_names.iter().map(String::as_str).collect();
    let group = group_of(&owner.api_version);
    let is_namespaced = |group: &str, kind: &str| {
        let kind = served.get(&(group.to_owned(), kind.to_owned()))?;
        Some(kind.as_ref()?.is_namespaced)
    };
    let mut checked = set.clone().check(SetRules {
        owner: Owner {
            group,
            kind: &owner.kind,
            namespace: &owner.namespace,
            name: &owner.name,
        },
        partition: &configurator.key.namespace,
        taken_names: &taken,
        is_namespaced: &is_namespaced,
    })?;

    let options = configurator.sets.as_deref();
    // A step that precedes the change may still need the old members.
    let has_started = !set
        .entries
        .iter()
        .any(|entry| !is_transient(&entry.name) && has_transient_dependency(entry));
    checked
        .graph
        .set_prunes_early(has_started && options.is_some_and(|options| options.prune_early));
    let mut compiled = CompiledSet::new(Arc::new(checked), digests, kinds).map_err(invalid)?;
    compiled.add_earlier_digests(set);
    compiled.waits_for_status = options.is_some_and(|options| options.wait_for_status);
    compiled.is_of_chart = super::is_chart(run);
    permissions::check_entries(run, &compiled)?;
    Ok(compiled)
}

/// Refuses a set that is larger than allowed, before the host writes anything.
pub(super) fn check_size(set: &DesiredSet, max_entries: usize) -> Result<(), Fault> {
    if set.entries.len() > max_entries {
        return Err(invalid(format!(
            "the set has {} entries; spec.sets.maxEntries allows {max_entries}",
            set.entries.len()
        )));
    }
    Ok(())
}
