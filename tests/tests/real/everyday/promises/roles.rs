//! RBAC for the embedded API, which has none.

use http::request::Parts;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde_json::Value;

/// The roles and bindings that `configurator rbac` has printed.
pub struct Roles {
    pub printed: Vec<Value>,
    /// The user name of the host.
    pub host: String,
}

/// A request, as an authorizer sees it.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Access {
    pub verb: String,
    pub group: String,
    pub resource: String,
    pub subresource: String,
    pub namespace: String,
    pub name: String,
}

impl Roles {
    pub fn allow(&self, user: &str, access: &Access) -> bool {
        let resource = format!("{}/{}", access.resource, access.subresource);
        let has = |list: &Value, wanted: &str| items(list).any(|item| item == wanted);
        let bindings = self.printed.iter().filter(|binding| {
            (binding["kind"] == "ClusterRoleBinding"
                || binding["metadata"]["namespace"] == access.namespace)
                && items(&binding["subjects"]).any(|subject| {
                    let (namespace, name) = account(user);
                    subject["namespace"] == namespace && subject["name"] == name
                })
        });
        let roles = bindings.filter_map(|binding| {
            self.printed.iter().find(|role| {
                role["kind"] == binding["roleRef"]["kind"]
                    && role["metadata"]["name"] == binding["roleRef"]["name"]
                    && (role["kind"] == "ClusterRole"
                        || role["metadata"]["namespace"] == access.namespace)
            })
        });
        roles.flat_map(|role| items(&role["rules"])).any(|rule| {
            has(&rule["verbs"], &access.verb)
                && has(&rule["apiGroups"], &access.group)
                && has(&rule["resources"], resource.trim_end_matches('/'))
                && (rule["resourceNames"].is_null() || has(&rule["resourceNames"], &access.name))
        })
    }

    pub fn let_host_act_as(&self, user: &str) -> bool {
        let (namespace, name) = account(user);
        let access = Access {
            verb: "impersonate".into(),
            resource: "serviceaccounts".into(),
            namespace: namespace.into(),
            name: name.into(),
            ..Access::default()
        };
        user == self.host || self.allow(&self.host, &access)
    }
}

impl Access {
    /// Returns `None` for discovery, which is open to everyone.
    pub fn of(request: &Parts) -> Option<Self> {
        let segments = Vec::from_iter(request.uri.path().trim_matches('/').split('/'));
        let (group, path) = match &segments[..] {
            ["api", _, path @ ..] => ("", path),
            ["apis", group, _, path @ ..] => (*group, path),
            _ => return None,
        };
        let (namespace, path) = match path {
            ["namespaces", namespace, path @ ..] if !path.is_empty() => (*namespace, path),
            _ => ("", path),
        };
        let query = percent_decode_str(request.uri.query().unwrap_or_default()).decode_utf8_lossy();
        let selected = query.split(['&', ',']).find_map(|term| {
            term.trim_start_matches("fieldSelector=")
                .strip_prefix("metadata.name=")
        });
        let verb = match (request.method.as_str(), path.get(1)) {
            ("GET", None) if query.contains("watch=true") => "watch",
            ("GET", None) => "list",
            ("DELETE", None) => "deletecollection",
            ("POST", _) => "create",
            ("PUT", _) => "update",
            (method, _) => method,
        };
        Some(Self {
            verb: verb.to_lowercase(),
            group: group.into(),
            resource: (*path.first()?).into(),
            subresource: path.get(2).copied().unwrap_or_default().into(),
            namespace: namespace.into(),
            name: path.get(1).copied().or(selected).unwrap_or_default().into(),
        })
    }
}

fn account(user: &str) -> (&str, &str) {
    user.trim_start_matches("system:serviceaccount:")
        .split_once(':')
        .unwrap()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
