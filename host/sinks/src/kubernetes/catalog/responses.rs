//! The formats of discovery. Servers send `null` for an empty list, or omit it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::kinds::{GroupVersion, Kind};

/// The response of `/version`.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Version {
    git_version: String,
    #[serde(flatten)]
    rest: BTreeMap<String, Value>,
}

/// The response of `/api` or `/apis`.
#[derive(Deserialize)]
#[serde(tag = "kind")]
pub(super) enum Root {
    #[serde(rename = "APIGroupDiscoveryList")]
    Aggregated { items: Vec<AggregatedGroup> },
    #[serde(rename = "APIVersions")]
    Core { versions: Vec<String> },
    #[serde(rename = "APIGroupList")]
    Groups { groups: Vec<Group> },
}

#[derive(Deserialize)]
pub(super) struct AggregatedGroup {
    #[serde(default)]
    metadata: Metadata,
    versions: Option<Vec<AggregatedVersion>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Metadata {
    name: String,
}

#[derive(Deserialize)]
struct AggregatedVersion {
    version: String,
    resources: Option<Vec<AggregatedResource>>,
    freshness: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct AggregatedResource {
    resource: String,
    response_kind: Option<ResponseKind>,
    scope: String,
    verbs: Option<BTreeSet<String>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ResponseKind {
    kind: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Group {
    name: String,
    versions: Option<Vec<VersionName>>,
    preferred_version: Option<VersionName>,
}

#[derive(Deserialize, PartialEq)]
struct VersionName {
    version: String,
}

/// The response for one group version.
#[derive(Deserialize)]
pub(super) struct ResourceList {
    /// Required, so that another document does not pass as an empty list.
    #[serde(deserialize_with = "Option::deserialize")]
    resources: Option<Vec<Resource>>,
}

#[derive(Deserialize)]
struct Resource {
    name: String,
    kind: String,
    namespaced: bool,
    verbs: Option<BTreeSet<String>>,
}

impl Root {
    /// Returns whether the response includes the kinds.
    pub(super) const fn is_aggregated(&self) -> bool {
        matches!(self, Self::Aggregated { .. })
    }

    /// Returns the versions of each group in the order of preference.
    pub(super) fn into_versions(self) -> Vec<GroupVersion> {
        let mut all = Vec::new();
        let mut add = |group: &str, version, kinds| {
            let group = group.to_owned();
            all.push(GroupVersion {
                group,
                version,
                kinds,
            });
        };
        match self {
            Self::Aggregated { items } => {
                for group in items {
                    for found in group.versions.into_iter().flatten() {
                        add(
                            &group.metadata.name,
                            found.version.clone(),
                            found.into_kinds(),
                        );
                    }
                }
            }
            Self::Core { versions } => {
                for version in versions {
                    add("", version, None);
                }
            }
            Self::Groups { groups } => {
                for group in groups {
                    let mut versions = group.versions.unwrap_or_default();
                    versions.sort_by_key(|found| Some(found) != group.preferred_version.as_ref());
                    for found in versions {
                        add(&group.name, found.version, None);
                    }
                }
            }
        }
        all
    }
}

impl AggregatedVersion {
    /// Returns `None` for a stale version of which the server remembers nothing.
    fn into_kinds(self) -> Option<Vec<Kind>> {
        let kinds = Vec::from_iter(self.resources.into_iter().flatten().map(|found| Kind {
            kind: found.response_kind.unwrap_or_default().kind,
            plural: found.resource,
            namespaced: found.scope == "Namespaced",
            verbs: found.verbs.unwrap_or_default(),
        }));
        (!kinds.is_empty() || self.freshness.as_deref() != Some("Stale")).then_some(kinds)
    }
}

impl ResourceList {
    pub(super) fn into_kinds(self) -> Vec<Kind> {
        Vec::from_iter(self.resources.into_iter().flatten().map(|found| Kind {
            kind: found.kind,
            plural: found.name,
            namespaced: found.namespaced,
            verbs: found.verbs.unwrap_or_default(),
        }))
    }
}
