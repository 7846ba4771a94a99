//! Finds the reads of a straight-line handler whose result can go stale.

use super::{Chain, Run, RunMember};
use crate::handler::HandlerOutput;
use crate::related::Relation;
use crate::request::{KubernetesRequest, Operation};

impl Run {
    /// Returns a warning if a suspended call reads something whose change starts no run.
    #[must_use]
    pub fn unfollowed_read(&self, output: &HandlerOutput) -> Option<String> {
        let (configurator, watch) = (&self.configurator, &self.configurator.watch);
        if configurator.cache.dependencies
            || watch.schedule.is_some()
            || self.chain == Chain::Deletion
            || self.is_leaf()
            || !crate::rounds::is_suspension(output)
        {
            return None;
        }
        let is_followed = |read: &KubernetesRequest| {
            let is_of_kind = |group: &str, kind: &str| read.group == group && read.kind == kind;
            self.members.iter().any(|RunMember { key, .. }| {
                let is_near = [&key.namespace, &read.namespace]
                    .into_iter()
                    .any(String::is_empty)
                    || key.namespace == read.namespace;
                let has_name = is_near && read.name == key.name;
                let mut related =
                    (watch.related.iter()).filter(|kind| is_of_kind(&kind.group, &kind.kind));
                is_of_kind(&watch.group, &watch.kind) && has_name
                    || related.any(|kind| match kind.relation {
                        Relation::SameName => has_name,
                        Relation::Owned | Relation::Adoptable | Relation::Any => is_near,
                    })
            })
        };
        output.reads.iter().find_map(|read| match &read.operation {
            Operation::Kubernetes(read)
                if read.inquiry().is_none() && !read.is_discovery() && !is_followed(read) =>
            {
                Some(format!(
                    "a handler reads {}, and nothing runs it again when they change; set `cache: {{dependencies: true}}`, or declare the kind under `reads`",
                    read.plural
                ))
            }
            _ => None,
        })
    }
}
