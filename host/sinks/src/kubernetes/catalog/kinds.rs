//! The list of all kinds, as a handler receives it.

use std::collections::{BTreeSet, HashSet};

use serde::Serialize;

/// One served version of an API group.
pub(super) struct GroupVersion {
    pub group: String,
    pub version: String,
    /// `None` if the server behind this version is unavailable.
    pub kinds: Option<Vec<Kind>>,
}

#[derive(Clone, Default, Serialize)]
pub(super) struct Kind {
    pub kind: String,
    pub plural: String,
    pub namespaced: bool,
    pub verbs: BTreeSet<String>,
}

/// One document of the result.
#[derive(Serialize)]
pub(super) struct Entry<'a> {
    pub group: &'a str,
    pub version: &'a str,
    #[serde(flatten)]
    kind: Kind,
    preferred: bool,
    /// True for the entry that stands for the unknown kinds of a version.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unavailable: bool,
}

/// Gives each unavailable version the kinds that it had before.
pub(super) fn fill_gaps(versions: &mut [GroupVersion], before: &[GroupVersion]) {
    for gap in versions.iter_mut().filter(|found| found.kinds.is_none()) {
        let is_same = |old: &&GroupVersion| old.group == gap.group && old.version == gap.version;
        gap.kinds = before
            .iter()
            .find(is_same)
            .and_then(|old| old.kinds.clone());
    }
}

/// Lists the kinds of versions that are in the server's order of preference. A group's first version may lack a resource, so each resource
/// has its own preferred version.
pub(super) fn list<'a>(versions: impl Iterator<Item = &'a GroupVersion>) -> Vec<Entry<'a>> {
    let (mut all, mut seen) = (Vec::new(), HashSet::new());
    for found in versions {
        let entry = |kind, preferred| Entry {
            group: &found.group,
            version: &found.version,
            kind,
            preferred,
            unavailable: found.kinds.is_none(),
        };
        let Some(kinds) = &found.kinds else {
            all.push(entry(Kind::default(), false));
            continue;
        };
        // This skips subresources, and resources that exist only as their parents.
        let is_resource = |kind: &&Kind| !kind.kind.is_empty() && !kind.plural.contains('/');
        for kind in kinds.iter().filter(is_resource) {
            all.push(entry(
                kind.clone(),
                seen.insert((&found.group, &kind.plural)),
            ));
        }
    }
    all.sort_by(|one, other| one.sort_key().cmp(&other.sort_key()));
    all
}

impl Entry<'_> {
    fn sort_key(&self) -> [&str; 4] {
        [self.group, &self.kind.kind, self.version, &self.kind.plural]
    }
}
