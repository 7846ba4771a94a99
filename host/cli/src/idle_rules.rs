//! Finds the capability rules, and the items in them, that grant nothing. Such a rule is valid, so commands only warn about it.

mod resources;

use configurator_core::capability::{
    Capabilities, KubernetesRule, RESERVED_SECRETS, host_of, protected,
};
use configurator_core::glob;
use configurator_core::request::{ExecRequest, KubernetesVerb};
use configurator_host::internal::declaration;
use configurator_resource::{self as resource, policy::ConfiguratorPolicy};
use kube::Client;

use self::resources::Resource;
use crate::input;
use crate::manifests::Manifest;

/// The first segments of the keys in the config store.
const KEY_ROOTS: [&str; 7] = [
    "basic/",
    "appconf/",
    "two/",
    "resources/pod/",
    "resources/node/",
    "resources/namespace/",
    "resources/workload/",
];

const FOR_EXEC: &str = "for commands in containers: add a rule under `exec`";

/// Prints a warning for each such rule of the Configurators and policies. `client` serves the API's resources.
pub async fn warn(client: &Client, manifests: &[Manifest]) {
    let declared = Vec::from_iter(
        manifests
            .iter()
            .filter_map(|manifest| Some((manifest, capabilities(manifest)?))),
    );
    let rules = declared.iter().flat_map(|(_, rules)| &rules.kubernetes);
    let groups = rules.flat_map(|rule| &rule.api_groups).map(String::as_str);
    let known = resources::gather(client, groups.collect(), manifests).await;
    for (manifest, rules) in &declared {
        for finding in findings(rules, manifest.kind() == "ClusterConfigurator", &known) {
            input::warn(format_args!(
                "{} {}: spec.capabilities.{finding}",
                manifest.file.display(),
                manifest.name()
            ));
        }
    }
}

fn capabilities(manifest: &Manifest) -> Option<Capabilities> {
    let spec = match manifest.kind() {
        "ConfiguratorPolicy" => {
            resource::parse::<ConfiguratorPolicy>(&manifest.object)
                .ok()?
                .spec
                .capabilities
        }
        _ if manifest.is_configurator() => manifest.configurator().ok()?.spec.capabilities,
        _ => return None,
    };
    declaration::capabilities(&spec).ok()
}

/// Returns the path, the problem and the fix of each finding.
fn findings(rules: &Capabilities, is_cluster: bool, known: &[Resource]) -> Vec<String> {
    let mut all = Vec::new();
    let mut add = |sink: &str, index: usize, lists: &[(&str, usize)], problems: Vec<String>| {
        let empty = lists.iter().filter(|(_, length)| *length == 0);
        let empty = empty.map(|(field, _)| {
            format!("with an empty list of {field}: add an item, or remove the rule")
        });
        all.extend(
            empty
                .chain(problems)
                .map(|problem| format!("{sink}[{index}] grants nothing {problem}")),
        );
    };
    for (index, rule) in rules.kubernetes.iter().enumerate() {
        let lists = [
            ("apiGroups", rule.api_groups.len()),
            ("resources", rule.resources.len()),
            ("verbs", rule.verbs.len() + usize::from(rule.watch)),
        ];
        let mut problems = rule_problems(rule, is_cluster);
        problems.extend(
            rule.api_groups
                .iter()
                .filter_map(|group| group_problem(group)),
        );
        problems.extend(
            rule.resources
                .iter()
                .filter_map(|name| resource_problem(name, rule, is_cluster, known)),
        );
        add("kubernetes", index, &lists, problems);
    }
    for (index, rule) in rules.configstore.iter().enumerate() {
        let problems = rule
            .prefixes
            .iter()
            .filter_map(|prefix| prefix_problem(prefix));
        let lists = [
            ("prefixes", rule.prefixes.len()),
            ("verbs", rule.verbs.len()),
        ];
        add("configstore", index, &lists, problems.collect());
    }
    for (index, rule) in rules.secretstore.iter().enumerate() {
        let problems = rule.names.iter().filter_map(|name| {
            let prefix = RESERVED_SECRETS
                .iter()
                .find(|prefix| name.starts_with(**prefix))?;
            Some(format!(
                "for {name:?}: the host reserves {prefix}, so choose another name"
            ))
        });
        let lists = [("names", rule.names.len()), ("verbs", rule.verbs.len())];
        add("secretstore", index, &lists, problems.collect());
    }
    for (index, rule) in rules.http.iter().enumerate() {
        let problems = rule.hosts.iter().filter_map(|host| host_problem(host));
        let lists = [("hosts", rule.hosts.len()), ("methods", rule.methods.len())];
        add("http", index, &lists, problems.collect());
    }
    for (index, rule) in rules.extension.iter().enumerate() {
        let lists = [
            ("extensions", rule.extensions.len()),
            ("targets", rule.targets.len()),
            ("verbs", rule.verbs.len()),
        ];
        let exec = rule
            .extensions
            .iter()
            .find(|name| *name == ExecRequest::EXTENSION);
        add(
            "extension",
            index,
            &lists,
            Vec::from_iter(exec.map(|_| FOR_EXEC.to_owned())),
        );
    }
    for (index, rule) in rules.exec.iter().enumerate() {
        let lists = [
            (
                "namespaces",
                rule.namespaces.len() + usize::from(!is_cluster),
            ),
            ("pods", rule.pods.len()),
            ("containers", rule.containers.len()),
            ("programs", rule.programs.len()),
        ];
        let pods = rule.pods.iter().filter_map(|pod| {
            Some(format!(
                "for the Pod {pod:?}: write {:?}",
                pod.split_once('/')?.1
            ))
        });
        let programs = rule.programs.iter().filter_map(|program| {
            Some(format!(
                "for a program with arguments: write {:?}",
                program.split_once(' ')?.0
            ))
        });
        add("exec", index, &lists, pods.chain(programs).collect());
    }
    all
}

fn rule_problems(rule: &KubernetesRule, is_cluster: bool) -> Vec<String> {
    let has_names = !rule.names.iter().all(String::is_empty);
    let is_for_pods = |subresource: &str| {
        rule.resources == ["pods"] && rule.subresources.iter().any(|name| name == subresource)
    };
    let problems = [
        (is_for_pods("exec"), FOR_EXEC),
        (
            is_for_pods("logs"),
            r#"for the subresource "logs": write "log""#,
        ),
        (
            is_cluster && rule.namespaces.iter().all(String::is_empty),
            r#"without namespaces: list them, or add `namespaces: ["*"]` for all namespaces and for cluster-scoped resources"#,
        ),
        (
            !has_names,
            "with an empty list of names: omit `names` to allow all",
        ),
        (
            has_names && !has_wildcard(&rule.names) && rule.verbs.contains(&KubernetesVerb::List),
            "for the verb list: move it to a rule without `names`",
        ),
        (
            rule.watch && !rule.subresources.is_empty(),
            "for the verb watch: move it to a rule without `subresources`",
        ),
    ];
    Vec::from_iter(
        problems
            .into_iter()
            .filter(|(holds, _)| *holds)
            .map(|(_, text)| text.to_owned()),
    )
}

fn group_problem(group: &str) -> Option<String> {
    let meant = match group.split('/').next()? {
        "core" | "v1" => String::new(),
        name => name.to_lowercase(),
    };
    (meant != group).then(|| format!("for the group {group:?}: write {meant:?}"))
}

/// Reports an unknown resource only if it resembles a known one, because a cluster may have more resources.
fn resource_problem(
    name: &str,
    rule: &KubernetesRule,
    is_cluster: bool,
    known: &[Resource],
) -> Option<String> {
    let covers = |group: &str| {
        let is_protected = protected::GROUPS.contains(&group);
        rule.api_groups
            .iter()
            .any(|pattern| pattern == group || !is_protected && glob::matches(pattern, group))
    };
    let covered = || known.iter().filter(|resource| covers(&resource.group));
    let is_known = |group: &String| known.iter().any(|resource| resource.group == *group);
    let fix = if name == "pods/exec" {
        return Some(FOR_EXEC.to_owned());
    } else if let Some((plural, subresource)) = name.split_once('/') {
        format!(
            "write `resources: [{plural:?}], subresources: [{subresource:?}]` in a rule of its own"
        )
    } else if let Some((plural, group)) = name.split_once('.') {
        format!("write `apiGroups: [{group:?}], resources: [{plural:?}]`")
    } else if let Some(found) = covered()
        .filter(|resource| resource.plural == name)
        .max_by_key(|resource| resource.is_namespaced)
    {
        match (found.is_namespaced, is_cluster) {
            (false, false) => "only a ClusterConfigurator reaches a cluster-scoped resource".to_owned(),
            // A RoleBinding binds a ClusterRole within its own namespace.
            _ if !found.is_namespaced && rule.subresources.iter().any(|verb| verb == "bind") => return None,
            (false, true) if !rule.namespaces.is_empty() && !has_wildcard(&rule.namespaces) => {
                r#"a cluster-scoped resource needs `namespaces: ["*"]`; to narrow the rule, use `names`"#.to_owned()
            }
            _ => return None,
        }
    } else if let Some(meant) = covered().find(|resource| resource.resembles(name)) {
        format!("write {:?}", meant.plural)
    } else if covered().any(|resource| name.strip_suffix("es") == Some(&resource.plural)) {
        "write its kind in the singular".to_owned()
    } else if name.is_empty() || name.contains(char::is_uppercase) {
        "write the plural in lower case".to_owned()
    } else {
        let Some(meant) = known.iter().find(|resource| resource.plural == name) else {
            // No CRD can add to a group without a dot.
            let is_closed = |group: &String| !group.contains(['.', '*']) && is_known(group);
            return (!name.contains('*') && rule.api_groups.iter().all(is_closed) && !rule.api_groups.is_empty())
                .then(|| format!("for the resource {name:?}: Kubernetes has none in that group; check the spelling of its kind"));
        };
        let is_certain = rule
            .api_groups
            .iter()
            .all(|group| group == "*" || is_known(group));
        is_certain.then(|| format!("add its group {:?} to `apiGroups`", meant.group))?
    };
    Some(format!("for the resource {name:?}: {fix}"))
}

fn prefix_problem(prefix: &str) -> Option<String> {
    let fix = match prefix.split_once('*') {
        Some((start, _)) => format!("a prefix has no wildcards, so write {start:?}"),
        None if KEY_ROOTS
            .iter()
            .any(|root| root.starts_with(prefix) || prefix.starts_with(root)) =>
        {
            return None;
        }
        None => format!("start it with one of {}", KEY_ROOTS.join(", ")),
    };
    Some(format!("for the prefix {prefix:?}: {fix}"))
}

/// Does not repeat the item, because a URL may hold a secret.
fn host_problem(host: &str) -> Option<String> {
    let meant = match host {
        _ if host.contains("://") => host_of(host),
        _ if host.ends_with(":80") => host_of(&format!("http://{host}")),
        _ => host_of(&format!("https://{host}")),
    };
    match meant {
        Some(meant) if meant.eq_ignore_ascii_case(host) => None,
        Some(meant) => Some(format!(
            "for a host with a scheme, a path or the default port: write {meant:?}"
        )),
        None => Some("for a malformed host: write NAME or NAME:PORT".to_owned()),
    }
}

/// Returns whether a pattern matches a request that has no name, or no namespace.
fn has_wildcard(patterns: &[String]) -> bool {
    patterns
        .iter()
        .any(|pattern| !pattern.is_empty() && glob::matches(pattern, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each line has a rule of a ClusterConfigurator, and a part of its only finding.
    const CASES: &str = r#"
kubernetes: [{apiGroups: ["", apps], resources: [nodes, deployments, unknowns], namespaces: ["*"], verbs: [list]}] => check the spelling
kubernetes: [{apiGroups: ["", apps, a.test], resources: [nodes, deployments, unknowns], namespaces: ["*"], verbs: [list]}] =>
kubernetes: [{apiGroups: [acme.io], resources: [nodes], namespaces: [a], verbs: [watch]}] =>
kubernetes: [{apiGroups: [""], resources: [nodes], verbs: [get]}] => without namespaces
kubernetes: [{apiGroups: [""], resources: [nodes], namespaces: [a], verbs: [get]}] => cluster-scoped
kubernetes: [{apiGroups: [""], resources: [node], namespaces: ["*"], verbs: [get]}] => write "nodes"
kubernetes: [{apiGroups: [""], resources: [pods/status], namespaces: [a], verbs: [get]}] => subresources: ["status"]
kubernetes: [{apiGroups: [""], resources: [deployments], namespaces: [a], verbs: [get]}] => its group "apps"
kubernetes: [{apiGroups: ["*"], resources: [roles], namespaces: [a], verbs: [get]}] => its group "rbac.
kubernetes: [{apiGroups: [apps/v1], resources: [deployments], namespaces: [a], verbs: [get]}] => write "apps"
kubernetes: [{apiGroups: [core], resources: [pods], namespaces: [a], verbs: [get]}] => write ""
kubernetes: [{apiGroups: [""], resources: [pods], namespaces: [a], verbs: []}] => list of verbs
kubernetes: [{apiGroups: [""], resources: [pods], namespaces: [a], names: [], verbs: [list]}] => omit `names`
kubernetes: [{apiGroups: [""], resources: [pods], namespaces: [a], names: [b], verbs: [list]}] => verb list
kubernetes: [{apiGroups: [""], resources: [pods], subresources: [status], namespaces: [a], verbs: [watch]}] => verb watch
configstore: [{prefixes: ["", resources/, basic/a], verbs: [get]}] =>
configstore: [{prefixes: ["basic/*"], verbs: [get]}] => write "basic/"
configstore: [{prefixes: [apps.], verbs: [get]}] => start it with
secretstore: [{names: [configurator.dev/key], verbs: [get]}] => reserves
http: [{hosts: ["*", "*.A.test:8443"], methods: [GET]}] =>
http: [{hosts: ["https://a.test/x"], methods: [GET]}] => write "a.test"
http: [{hosts: ["a.test:443"], methods: [GET]}] => write "a.test"
exec: [{namespaces: [a], pods: ["db-*"], programs: [psql]}] =>
exec: [{pods: [db], programs: [psql]}] => list of namespaces
exec: [{namespaces: [a], pods: [a/db], programs: [psql]}] => write "db"
exec: [{namespaces: [a], pods: [db], programs: ["psql *"]}] => write "psql"
kubernetes: [{apiGroups: [""], resources: [pods], subresources: [exec], namespaces: [a], verbs: [create]}] => under `exec`
kubernetes: [{apiGroups: [""], resources: [pods/exec], namespaces: [a], verbs: [create]}] => under `exec`
kubernetes: [{apiGroups: [""], resources: [pods], subresources: [logs], namespaces: [a], verbs: [get]}] => write "log"
extension: [{extensions: [configurator.dev/exec], targets: ["*"], verbs: [create]}] => under `exec`
extension: [{extensions: [a], targets: [], verbs: [get]}] => list of targets"#;

    fn check(text: &str, is_cluster: bool, expected: &str) {
        let known = [
            ("", "Node", false),
            ("", "Pod", true),
            ("apps", "Deployment", true),
            ("rbac.authorization.k8s.io", "Role", true),
        ]
        .map(|(group, kind, is_namespaced)| Resource {
            group: group.into(),
            kind: kind.into(),
            plural: kind.to_lowercase() + "s",
            is_namespaced,
        });
        let (documents, _) = configurator_yaml::read::<serde_json::Value>(text.as_bytes()).unwrap();
        let rules =
            declaration::capabilities(&resource::parse(&documents[0].value).unwrap()).unwrap();
        let found = findings(&rules, is_cluster, &known);
        assert!(
            found.len() == usize::from(!expected.is_empty()) && found.concat().contains(expected),
            "{text}: {found:?}"
        );
    }

    #[test]
    fn each_idle_rule_gets_its_fix() {
        for (text, expected) in CASES.lines().filter_map(|line| line.split_once("=>")) {
            check(text, true, expected.trim());
        }
    }

    #[test]
    fn a_namespaced_rule_needs_no_namespaces_and_reaches_no_nodes() {
        let rule = r#"kubernetes: [{apiGroups: ["", apps], resources: [deployments, nodes], verbs: [get]}]"#;
        check(rule, false, r#""nodes": only a ClusterConfigurator"#);
    }
}
