//! Subscribes a set to the watches that its members need.

use std::collections::BTreeSet;

use configurator_core::fault::Fault;

use super::kinds::KindName;
use super::live::{CompiledSet, LiveSet};
use super::registry::Sets;
use super::watched_kinds::WatchedKind;

/// Watches the kinds of all members, unless the host already watches them. First looks up the kinds that the API did not serve before,
/// because the set may have defined them since.
pub(super) async fn watch_members(sets: &Sets, set: &mut LiveSet) -> Result<(), Fault> {
    if set.is_watched {
        return Ok(());
    }
    let unserved = set.desired.iter_mut().flat_map(CompiledSet::unserved);
    for (entry, desired) in unserved {
        if let Some(name) = KindName::of(entry) {
            desired.kind = sets.kinds.find(&name).await?;
        }
    }
    let desired = set.desired.as_ref();
    let members = desired.into_iter().flat_map(CompiledSet::members);
    let mut members = Vec::from_iter(members.filter_map(|(_, key, kind)| Some((kind?, key))));
    members.dedup_by_key(|(kind, key)| (*kind, key.namespace()));
    let mut watched: BTreeSet<WatchedKind> = members
        .into_iter()
        .filter_map(|(kind, key)| WatchedKind::of(kind, key))
        .collect();
    for (key, _) in set.members.inventory() {
        let entry = desired.and_then(|desired| desired.entry_of(key));
        if entry.is_none_or(|(_, entry)| entry.kind.is_none())
            && set.members.leftover(key).is_none()
            && let Some(kind) = sets.kinds.preferred(key).await?
        {
            watched.extend(WatchedKind::of(&kind, key));
        }
    }
    sets.watch(set, watched);
    let mut desired = set.desired.iter_mut().flat_map(CompiledSet::unserved);
    set.is_watched = desired.next().is_none();
    Ok(())
}
