//! The API resources that rules are compared with.

use std::collections::BTreeSet;

use configurator_cluster::objects::text;
use kube::Client;
use kube::discovery::{Discovery, Scope};

use crate::manifests::Manifest;

/// The groups in which to look for a resource that a rule places in the wrong group.
const COMMON_GROUPS: [&str; 7] = [
    "",
    "apps",
    "autoscaling",
    "batch",
    "networking.k8s.io",
    "policy",
    "rbac.authorization.k8s.io",
];

/// A resource of the API.
pub(super) struct Resource {
    pub group: String,
    pub kind: String,
    pub plural: String,
    pub is_namespaced: bool,
}

impl Resource {
    /// Returns whether a name is the kind, or a misspelled plural.
    pub fn resembles(&self, name: &str) -> bool {
        [&self.kind, &self.plural, &format!("{}s", self.kind)]
            .iter()
            .any(|known| known.eq_ignore_ascii_case(name))
    }
}

/// Returns the resources that the manifests define, and those of the API in these groups and the common ones. If discovery fails, the
/// result lacks the latter.
pub(super) async fn gather(
    client: &Client,
    groups: BTreeSet<&str>,
    manifests: &[Manifest],
) -> Vec<Resource> {
    let definitions = manifests.iter().filter(|manifest| manifest.is_definition());
    let mut known = Vec::from_iter(definitions.map(|Manifest { object, .. }| Resource {
        group: text(object, "/spec/group").to_owned(),
        kind: text(object, "/spec/names/kind").to_owned(),
        plural: text(object, "/spec/names/plural").to_owned(),
        is_namespaced: text(object, "/spec/scope") != "Cluster",
    }));
    let groups = Vec::from_iter(groups.into_iter().chain(COMMON_GROUPS));
    let discovery = Discovery::new(client.clone()).filter(&groups).run().await;
    for group in discovery.iter().flat_map(Discovery::groups_alphabetical) {
        known.extend(
            group
                .resources_by_stability()
                .into_iter()
                .map(|(resource, capabilities)| Resource {
                    group: resource.group,
                    kind: resource.kind,
                    plural: resource.plural,
                    is_namespaced: capabilities.scope == Scope::Namespaced,
                }),
        );
    }
    known
}
