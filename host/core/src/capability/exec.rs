//! The rules for commands in containers. No other rule allows a command.

use super::missing::MAX_COMBINATIONS;
use super::{Capabilities, matches_any_nonempty, missing_rule};
use crate::fault::Fault;
use crate::request::ExecRequest;

/// Allows programs in containers. In each list, `*` matches any number of characters, and an empty list matches nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExecRule {
    /// The namespaces of the Pods.
    pub namespaces: Vec<String>,
    /// The names of the Pods.
    pub pods: Vec<String>,
    /// The names of the containers. Only `*` matches a request that names no container.
    pub containers: Vec<String>,
    /// The programs, as the first element of a command spells them.
    pub programs: Vec<String>,
}

impl ExecRule {
    const fn lists(&self) -> [&Vec<String>; 4] {
        [
            &self.namespaces,
            &self.pods,
            &self.containers,
            &self.programs,
        ]
    }
}

impl Capabilities {
    /// Checks that a rule allows the program in the container.
    pub(crate) fn check_exec(&self, request: &ExecRequest) -> Result<(), Fault> {
        let container = request.container.as_deref().unwrap_or_default();
        let target = [
            &request.pod.namespace,
            &request.pod.name,
            container,
            request.program(),
        ];
        self.missing_target(target)
            .map_or(Ok(()), |rule| Err(missing_rule(&rule)))
    }

    pub(super) fn missing_exec(&self, required: &Self) -> Option<String> {
        required.exec.iter().find_map(|rule| {
            let combinations = rule.lists().map(Vec::len).into_iter().fold(1, usize::saturating_mul);
            match combinations {
                0 => None,
                1..=MAX_COMBINATIONS => super::scope::reach(&rule.namespaces).find_map(|namespace| {
                    rule.pods.iter().find_map(|pod| {
                        rule.containers.iter().find_map(|container| {
                            rule.programs.iter().find_map(|program| self.missing_target([namespace, pod, container, program]))
                        })
                    })
                }),
                _ => Some(format!("exec: a rule with {combinations} combinations (the limit is {MAX_COMBINATIONS})")),
            }
        })
    }

    /// Returns the text of a rule for the target, unless a rule covers it.
    fn missing_target(&self, target: [&str; 4]) -> Option<String> {
        let covers = |rule: &ExecRule| {
            rule.lists()
                .into_iter()
                .zip(target)
                .all(|(patterns, name)| matches_any_nonempty(patterns, name))
        };
        if self.exec.iter().any(covers) {
            return None;
        }
        let [namespace, pod, container, program] = target;
        let container = if container.is_empty() { "*" } else { container };
        Some(format!(
            "exec: {{namespaces: [{namespace:?}], pods: [{pod:?}], containers: [{container:?}], programs: [{program:?}]}}"
        ))
    }
}
