//! Finds the rules that grant less than they say, and the endpoints that no rule reaches.

use configurator_core::capability::{Capabilities, host_of};
use configurator_core::glob;

use super::{Facts, Overrides};

/// The maximum number of combinations, in all rules, that the host compares with the policies. It skips the rules that exceed this.
const MAX_COMBINATIONS: usize = 10_000;

pub(super) fn check(found: &mut Overrides, facts: &Facts<'_>) {
    let all = &facts.configurator.capabilities;
    let mut remaining = MAX_COMBINATIONS;
    let mut check = |sink: &str, index: usize, lengths: &[usize], rule: Capabilities| {
        let field = format!("spec.capabilities.{sink}[{index}]");
        let combinations = lengths.iter().copied().fold(1, usize::saturating_mul);
        found.ignored(
            combinations == 0,
            &field,
            "one of its lists is empty or missing, so the rule matches nothing",
        );
        if combinations == 0 || combinations > remaining {
            return;
        }
        remaining -= combinations;
        if let Some((rule, policy)) = facts.ceiling.first_missing(&rule) {
            found.overridden(
                true,
                &field,
                &format!("{policy} does not allow all of {rule}"),
            );
        }
    };
    let none = Capabilities::default;
    for (index, rule) in all.kubernetes.iter().enumerate() {
        let lengths = [
            rule.api_groups.len(),
            rule.resources.len(),
            rule.subresources.len().max(1),
            rule.namespaces.len(),
            rule.names.len(),
            rule.verbs.len() + usize::from(rule.watch),
        ];
        let kubernetes = vec![rule.clone()];
        check(
            "kubernetes",
            index,
            &lengths,
            Capabilities {
                kubernetes,
                ..none()
            },
        );
    }
    for (index, rule) in all.configstore.iter().enumerate() {
        let lengths = [
            rule.namespaces.len().max(1),
            rule.prefixes.len(),
            rule.verbs.len(),
        ];
        let configstore = vec![rule.clone()];
        check(
            "configstore",
            index,
            &lengths,
            Capabilities {
                configstore,
                ..none()
            },
        );
    }
    for (index, rule) in all.secretstore.iter().enumerate() {
        let lengths = [
            rule.namespaces.len().max(1),
            rule.names.len(),
            rule.verbs.len(),
        ];
        let secretstore = vec![rule.clone()];
        check(
            "secretstore",
            index,
            &lengths,
            Capabilities {
                secretstore,
                ..none()
            },
        );
    }
    for (index, rule) in all.http.iter().enumerate() {
        let (lengths, http) = ([rule.hosts.len(), rule.methods.len()], vec![rule.clone()]);
        check("http", index, &lengths, Capabilities { http, ..none() });
    }
    for (index, rule) in all.exec.iter().enumerate() {
        let lengths = [
            &rule.namespaces,
            &rule.pods,
            &rule.containers,
            &rule.programs,
        ]
        .map(Vec::len);
        let exec = vec![rule.clone()];
        check("exec", index, &lengths, Capabilities { exec, ..none() });
    }
    for (index, rule) in all.extension.iter().enumerate() {
        let lengths = [rule.extensions.len(), rule.targets.len(), rule.verbs.len()];
        let extension = vec![rule.clone()];
        check(
            "extension",
            index,
            &lengths,
            Capabilities {
                extension,
                ..none()
            },
        );
    }
    for (index, endpoint) in all.endpoints.iter().enumerate() {
        let host = host_of(&endpoint.url).unwrap_or_default();
        let mut patterns = all.http.iter().flat_map(|rule| &rule.hosts);
        let is_reached = patterns.any(|pattern| {
            endpoint.url.is_empty() || glob::matches(&pattern.to_ascii_lowercase(), &host)
        });
        found.ignored(
            !is_reached,
            &format!("spec.endpoints[{index}]"),
            "no rule of spec.capabilities.http allows its host",
        );
        if is_reached && let Err(fault) = all.check_token_server(endpoint) {
            let reason = format!("spec.capabilities has {}", fault.message);
            found.ignored(true, &format!("spec.endpoints[{index}]"), &reason);
        }
    }
}
