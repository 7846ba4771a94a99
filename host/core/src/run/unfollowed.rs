//! Finds the reads of a straight-line handler whose result can go stale.

use super::{Chain, Run};
use crate::handler::HandlerOutput;
use crate::request::{KubernetesRequest, Operation};

impl Run {
    /// Returns a warning if a suspended call reads something whose change starts no run.
    #[doc(hidden)]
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
            let is_own = self.members.iter().any(|member| {
                (&read.group, &read.kind, &read.name)
                    == (&watch.group, &watch.kind, &member.key.name)
            });
            let mut related = watch.related.iter();
            is_own || related.any(|kind| (&kind.group, &kind.kind) == (&read.group, &read.kind))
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
