//! Functions that extract a value from an object.

use std::fmt;

use serde::Deserialize;
use serde_json::Value;

use crate::field_path::{FieldPath, items, text};

/// A function that extracts a value, with its parameters. It deserializes from `{NAME: PARAMS}`, and displays what it looks for.
#[derive(Deserialize)]
#[serde(transparent)]
pub struct Extractor(Source);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
enum Source {
    FieldPath {
        path: FieldPath,
    },
    #[serde(rename = "ClusterID")]
    Id {},
    #[serde(rename = "ClusterVIP")]
    VirtualIp {
        name: String,
    },
    #[serde(rename = "ClusterClientPort")]
    ClientPort {},
    /// The address of a node, by the role that it was created with.
    #[serde(rename = "ClusterNodeIP")]
    NodeIp(Node),
    /// The address of a node, by the role that its details show.
    #[serde(rename = "ClusterNodeURL")]
    NodeUrl(Node),
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Node {
    /// The role. An empty role matches any node.
    role: String,
    /// The position among the nodes with the role.
    index: usize,
}

impl Node {
    fn has_role(&self, role: &str) -> bool {
        self.role.is_empty() || self.role.eq_ignore_ascii_case(role)
    }
}

impl Extractor {
    /// Returns the value, or `None` if the object lacks it.
    #[must_use]
    pub fn find<'v>(&self, object: &'v Value) -> Option<&'v Value> {
        let is_set = |value: &&Value| !value.is_null() && **value != "" && **value != 0;
        let (nodes, endpoints) = (items(object, "/status/nodes"), &object["spec"]["endpoints"]);
        let found = match &self.0 {
            Source::FieldPath { path } => return path.find(object),
            Source::Id {} => &object["status"]["clusterID"],
            Source::VirtualIp { name } => &endpoints["reservedVIPs"][name],
            Source::ClientPort {} => &endpoints["clientPort"],
            Source::NodeIp(wanted) => {
                let mut nodes = nodes
                    .iter()
                    .filter(|node| wanted.has_role(text(node, "/role")));
                &nodes.nth(wanted.index)?["privateIP"]
            }
            Source::NodeUrl(wanted) => items(object, "/status/displayTabs/nodeDetails")
                .iter()
                .map(|details| (text(details, "/node-id"), text(details, "/node-role")))
                .filter(|(_, role)| !role.is_empty() && wanted.has_role(role))
                .filter_map(|(id, _)| {
                    nodes
                        .iter()
                        .find(|node| node["nodeID"] == id)?
                        .get("privateIP")
                })
                .filter(is_set)
                .nth(wanted.index)?,
        };
        Some(found).filter(is_set)
    }
}

impl fmt::Display for Extractor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Source::FieldPath { path } => write!(f, "field {path}"),
            Source::Id {} => f.write_str("field status.clusterID"),
            Source::VirtualIp { name } => write!(f, "field spec.endpoints.reservedVIPs.{name}"),
            Source::ClientPort {} => f.write_str("field spec.endpoints.clientPort"),
            Source::NodeIp(node) | Source::NodeUrl(node) => match node.role.as_str() {
                "" => write!(f, "address of node {}", node.index),
                role => write!(f, "address of node {} with the role {role}", node.index),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn extractors_find_the_addresses_of_a_cluster() {
        let node =
            |id: &str, role: &str, ip: &str| json!({"nodeID": id, "role": role, "privateIP": ip});
        let details = |id: &str, role: &str| json!({"node-id": id, "node-role": role});
        let cluster = json!({
            "spec": {"endpoints": {"clientPort": 3306, "reservedVIPs": {"write": "vip"}}},
            "status": {
                "clusterID": "c1",
                "nodes": [node("a", "proxy", ""), node("b", "data", "ip-b"), node("c", "data", "ip-c")],
                "displayTabs": {"nodeDetails": [details("a", "Leader"), details("c", "Leader"), details("b", "Follower")]},
            },
        });
        for (call, expected) in [
            (json!({"ClusterID": {}}), json!("c1")),
            (json!({"ClusterClientPort": {}}), json!(3306)),
            (json!({"ClusterVIP": {"name": "write"}}), json!("vip")),
            (json!({"ClusterVIP": {"name": "read"}}), json!(null)),
            (json!({"ClusterNodeIP": {}}), json!(null)),
            (
                json!({"ClusterNodeIP": {"role": "Data", "index": 1}}),
                json!("ip-c"),
            ),
            (json!({"ClusterNodeURL": {"role": "leader"}}), json!("ip-c")),
            (json!({"ClusterNodeURL": {"index": 1}}), json!("ip-b")),
        ] {
            let extractor = Extractor::deserialize(&call).unwrap();
            assert_eq!(json!(extractor.find(&cluster)), expected, "{call}");
        }
    }
}
