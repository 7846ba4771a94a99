//! The plural and the scope of a kind.

use configurator_sdk::kubernetes::{self, Resource};
use serde::{Deserialize, Serialize};

use crate::selector::Selector;

/// Namespaced kinds that every cluster serves. They need no lookup.
const BUILT_IN: [Resource; 10] = [
    kubernetes::CONFIG_MAP,
    kubernetes::CRON_JOB,
    kubernetes::DAEMON_SET,
    kubernetes::DEPLOYMENT,
    kubernetes::JOB,
    kubernetes::POD,
    kubernetes::REPLICA_SET,
    kubernetes::SECRET,
    kubernetes::SERVICE,
    kubernetes::STATEFUL_SET,
];

/// A kind, as discovery describes it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Kind {
    #[serde(rename = "name")]
    pub(crate) plural: String,
    pub(crate) namespaced: bool,
}

impl Kind {
    /// Returns the kind of a selector if it is known without discovery.
    pub(crate) fn built_in(selector: &Selector) -> Option<Self> {
        let (group, version) = selector.group_version();
        let matches = |resource: &&Resource| {
            (resource.group, resource.version, resource.kind) == (group, version, &selector.kind)
        };
        BUILT_IN.iter().find(matches).map(|found| Self {
            plural: found.plural.to_owned(),
            namespaced: true,
        })
    }
}
