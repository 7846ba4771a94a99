//! Reads the members of desired sets from their inventories.

use std::cmp::Reverse;
use std::collections::HashMap;

use configurator_core::request::ObjectRef;
use configurator_resource::object_set::{
    MAX_LISTED_MEMBERS, MemberSpec, MemberStatus, ObjectSet, SetCondition,
};

/// A member, or an entry that the inventory does not have yet.
pub struct Member {
    /// The name and the state.
    pub status: MemberStatus,
    /// The deletion wave, if the inventory has it.
    pub wave: Option<u32>,
}

/// Returns the first page of each inventory, with the members of all its pages.
#[must_use]
pub fn join_pages(pages: Vec<ObjectSet>) -> Vec<ObjectSet> {
    let inventory_of = |page: &ObjectSet| {
        (
            page.spec.owner.uid.clone(),
            page.spec.configurator.uid.clone(),
        )
    };
    let (mut sets, extra_pages): (Vec<ObjectSet>, Vec<ObjectSet>) =
        pages.into_iter().partition(|set| set.spec.pages > 0);
    let mut members: HashMap<(String, String), Vec<MemberSpec>> = HashMap::new();
    for page in extra_pages {
        members
            .entry(inventory_of(&page))
            .or_default()
            .extend(page.spec.members);
    }
    for set in &mut sets {
        let extra_members = members.remove(&inventory_of(set));
        set.spec.members.extend(extra_members.unwrap_or_default());
    }
    sets
}

/// Returns the members in creation order, and then the entries that the inventory does not have yet.
#[must_use]
pub fn members(set: &ObjectSet) -> Vec<Member> {
    let listed = set
        .status
        .as_ref()
        .map(|status| status.members.as_slice())
        .unwrap_or_default();
    let mut unready: HashMap<&str, &MemberStatus> = listed
        .iter()
        .map(|member| (member.object.as_str(), member))
        .collect();
    let mut known = Vec::from_iter(&set.spec.members);
    // The reverse of the deletion order is the creation order. The host deletes members without a wave last, so they come first.
    known.sort_by_key(|member| {
        (
            Reverse(member.wave.unwrap_or(u32::MAX)),
            member.entry.as_str(),
        )
    });
    let mut members = Vec::new();
    for member in known {
        let object = member.key().to_string();
        let status = unready
            .remove(object.as_str())
            .cloned()
            .unwrap_or_else(|| MemberStatus {
                object,
                entry: member.entry.clone(),
                state: unlisted_state(listed).to_owned(),
                waits_for: String::new(),
                reason: String::new(),
            });
        members.push(Member {
            status,
            wave: member.wave,
        });
    }
    let new = listed
        .iter()
        .filter(|member| unready.contains_key(member.object.as_str()));
    members.extend(new.map(|member| Member {
        status: member.clone(),
        wave: None,
    }));
    members
}

/// Returns the state of a member that a status does not list. The member is ready, unless the list is full and may be truncated.
#[must_use]
pub const fn unlisted_state(listed: &[MemberStatus]) -> &'static str {
    if listed.len() >= MAX_LISTED_MEMBERS {
        "Unknown"
    } else {
        "Ready"
    }
}

/// Returns the condition of a set that an undo holds at an earlier revision.
#[must_use]
pub fn hold_of(set: &ObjectSet) -> Option<&SetCondition> {
    let mut conditions = set.status.as_ref()?.conditions.iter();
    conditions.find(|condition| condition.type_ == "Held")
}

pub(crate) fn owner_of(set: &ObjectSet) -> ObjectRef {
    ObjectRef {
        namespace: set.spec.owner.namespace.clone(),
        name: set.spec.owner.name.clone(),
    }
}

/// Returns the key of the Configurator of a set.
#[must_use]
pub fn configurator_of(set: &ObjectSet) -> ObjectRef {
    ObjectRef {
        namespace: set.spec.configurator.namespace.clone(),
        name: set.spec.configurator.name.clone(),
    }
}

pub(crate) fn is_of(set: &ObjectSet, configurator: &ObjectRef) -> bool {
    set.spec.configurator.name == configurator.name
        && set.spec.configurator.namespace == configurator.namespace
}
