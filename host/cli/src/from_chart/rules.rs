//! Turns the needs of a chart into Kubernetes capabilities, and says what they let the author of a spec do.

use std::collections::{BTreeMap, BTreeSet};

use configurator_build::scaffold::CustomKind;
use serde::Deserialize;

use super::files::{list, scalar};
use super::inspection::Report;

/// One use of a kind.
#[derive(Deserialize)]
pub(super) struct Need {
    pub group: String,
    pub version: String,
    pub kind: String,
    plural: Option<String>,
    pub namespaced: bool,
    pub access: Access,
    #[serde(default)]
    pub name: String,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Access {
    /// An object of `crds/`.
    Definition,
    Get,
    List,
    Member,
    Bind,
    Escalate,
}

impl Access {
    const fn fields(self) -> &'static str {
        match self {
            Self::Definition => "verbs: [get, create]",
            Self::Get => "verbs: [get]",
            Self::List => "verbs: [list]",
            Self::Member => "verbs: [get, apply, delete, watch]",
            Self::Bind => "subresources: [bind], verbs: [create]",
            Self::Escalate => "subresources: [escalate], verbs: [create]",
        }
    }
}

impl Need {
    /// Returns whether neither Kubernetes nor the chart defines the kind.
    pub const fn is_foreign(&self) -> bool {
        self.plural.is_none()
    }

    pub fn plural(&self) -> String {
        match (&self.plural, self.group.as_str(), self.kind.as_str()) {
            (Some(plural), ..) => plural.clone(),
            (_, "k8s.cni.cncf.io", "NetworkAttachmentDefinition") => {
                "network-attachment-definitions".into()
            }
            (_, "redis.redis.opstreelabs.in", "Redis") => "redis".into(),
            (_, _, kind) => CustomKind::plural_of(kind),
        }
    }

    fn resource(&self) -> String {
        format!("{}.{}", self.plural(), self.group)
            .trim_end_matches('.')
            .to_owned()
    }

    fn is_among(&self, needs: &[Need], access: Access) -> bool {
        needs.iter().any(|other| {
            (&other.group, &other.kind, other.access) == (&self.group, &self.kind, access)
        })
    }

    /// Returns whether the rules of every chart, or those of members, already allow this lookup.
    fn is_implied(&self, needs: &[Need]) -> bool {
        match (self.group.as_str(), self.kind.as_str(), self.access) {
            ("", "Secret", Access::Get | Access::List) | ("", "ConfigMap", Access::Get) => true,
            (.., access) => access == Access::Get && self.is_among(needs, Access::Member),
        }
    }

    fn section(&self) -> Section {
        match self.access {
            Access::Definition => Section::Definitions,
            Access::Get | Access::List => Section::Lookups,
            Access::Member if self.namespaced => Section::Members,
            Access::Member => Section::ClusterMembers,
            Access::Bind | Access::Escalate => Section::Roles,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Section {
    Definitions,
    Lookups,
    Members,
    ClusterMembers,
    Roles,
}

impl Section {
    const fn comment(self) -> &'static str {
        match self {
            Self::Definitions => "# crds/",
            Self::Lookups => "# Lookups",
            Self::Members => "# Objects and hooks",
            Self::ClusterMembers => {
                "# CAUTION: whoever writes a spec can create these objects, which affect the whole cluster."
            }
            Self::Roles => {
                "# CAUTION: whoever writes a spec can grant any permission through the chart's roles and bindings."
            }
        }
    }
}

/// Returns the lines of YAML that follow the rules of every chart.
pub(super) fn lines(report: &Report) -> Vec<String> {
    let needs = &report.needs;
    let mut lines = sections(needs.iter().filter(|need| !need.is_implied(needs)), "");
    let optional = sections(
        report
            .mentions
            .iter()
            .filter(|need| !need.is_implied(needs) && !need.is_among(needs, need.access)),
        "# ",
    );
    if !optional.is_empty() {
        lines.extend(["#", "# Other values may need the following rules. The status of a release names each rule that it lacks."].map(String::from));
    }
    [lines, optional].concat()
}

fn sections<'a>(needs: impl Iterator<Item = &'a Need>, prefix: &str) -> Vec<String> {
    let mut rules = BTreeMap::<_, BTreeSet<_>>::new();
    for need in needs {
        rules
            .entry((need.section(), &need.group, need.access, &need.name))
            .or_default()
            .insert(need.plural());
    }
    let (mut lines, mut last) = (Vec::new(), None);
    for ((section, group, access, name), resources) in rules {
        if last.replace(section) != Some(section) {
            lines.push(section.comment().to_owned());
        }
        let names = if name.is_empty() {
            String::new()
        } else {
            format!(" names: [{}],", scalar(name))
        };
        lines.push(format!(
            "{prefix}- {{apiGroups: [{}], resources: {},{names} namespaces: [\"*\"], {}}}",
            scalar(group),
            list(&resources),
            access.fields()
        ));
    }
    lines
}

/// Returns a warning for each power of the rules, and for guessed plurals.
pub(super) fn warnings(report: &Report, kind: &str) -> Vec<String> {
    let resources = |test: fn(&Need) -> bool| {
        let found = BTreeSet::from_iter(
            report
                .needs
                .iter()
                .filter(|need| test(need))
                .map(Need::resource),
        );
        (!found.is_empty()).then(|| Vec::from_iter(found).join(", "))
    };
    let author = format!("whoever writes {kind} objects");
    let scope = match resources(|need| {
        need.kind == "ClusterRoleBinding" && need.access == Access::Member
    }) {
        Some(_) => "the cluster",
        None => "the namespaces of a release",
    };
    let warnings = [
        resources(|need| need.section() == Section::Roles).map(|_| format!("the chart grants roles, so {author} may become an administrator of {scope}")),
        resources(|need| need.section() == Section::ClusterMembers).map(|all| format!("{author} can create these cluster-wide objects: {all}")),
        resources(|need| need.section() == Section::Lookups && !need.namespaced).map(|all| format!("{author} may read these cluster-wide objects: {all}")),
        (!report.namespaces.is_empty()).then(|| format!("{author} may also read Secrets and create objects in the namespaces {}; see parameters.namespaces", list(&report.namespaces))),
        resources(Need::is_foreign).map(|all| format!("neither Kubernetes nor the chart defines {all}; check these names with `kubectl api-resources`")),
    ];
    warnings.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn need(group: &str, kind: &str, access: Access) -> Need {
        Need {
            group: group.into(),
            version: "v1".into(),
            kind: kind.into(),
            plural: None,
            namespaced: !kind.starts_with("Cluster"),
            access,
            name: String::new(),
        }
    }

    #[test]
    fn each_permission_appears_once() {
        let report = Report {
            needs: vec![
                need("", "Secret", Access::Get),
                need("a.io", "Redis", Access::Get),
                need("a.io", "Redis", Access::List),
                need("a.io", "Redis", Access::Member),
            ],
            mentions: vec![
                need("a.io", "Redis", Access::Member),
                need("", "Endpoints", Access::Get),
            ],
            ..Report::default()
        };
        let mut rules = lines(&report);
        rules.retain(|line| line.contains('{'));
        assert_eq!(
            rules,
            [
                r#"- {apiGroups: [a.io], resources: [redises], namespaces: ["*"], verbs: [list]}"#,
                r#"- {apiGroups: [a.io], resources: [redises], namespaces: ["*"], verbs: [get, apply, delete, watch]}"#,
                r#"# - {apiGroups: [""], resources: [endpoints], namespaces: ["*"], verbs: [get]}"#,
            ]
        );
    }

    #[test]
    fn the_warning_about_roles_names_their_reach() {
        for (binding, reach) in [
            ("RoleBinding", "of a release"),
            ("ClusterRoleBinding", "of the cluster"),
        ] {
            let group = "rbac.authorization.k8s.io";
            let needs = vec![
                need(group, binding, Access::Member),
                need(group, "ClusterRole", Access::Bind),
            ];
            assert!(
                warnings(
                    &Report {
                        needs,
                        ..Report::default()
                    },
                    "Redis"
                )[0]
                .ends_with(reach)
            );
        }
    }
}
