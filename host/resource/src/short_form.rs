//! The short form of a Configurator. It is only a spelling: [`expand`] turns it into the long form before anything else reads it.

#[cfg(test)]
mod tests;

use configurator_core::capability::scope::SAME_AS_OBJECT;
use configurator_core::field::{self, text};
use configurator_core::request::group_of;
use kube::api::{ApiResource, GroupVersionKind};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::LanguageSpec;

/// The handler that the short form calls.
const HANDLER: &str = "reconcile";
const NO_NAMESPACE: &str = "the watched objects have no namespace, so list `namespaces`, or write `namespaces: [\"*\"]` for all";
/// The fields of a module that hold source code.
pub(crate) const LANGUAGES: [&str; 2] = ["python", "javascript"];

/// The built-in kinds without a namespace, as `Kind.group`.
const CLUSTER_SCOPED: [&str; 30] = [
    "APIService.apiregistration.k8s.io",
    "CSIDriver.storage.k8s.io",
    "CSINode.storage.k8s.io",
    "CertificateSigningRequest.certificates.k8s.io",
    "ClusterConfigurator.configurator.dev",
    "ClusterFlow.configurator.dev",
    "ClusterRole.rbac.authorization.k8s.io",
    "ClusterRoleBinding.rbac.authorization.k8s.io",
    "ConfiguratorPolicy.configurator.dev",
    "CustomResourceDefinition.apiextensions.k8s.io",
    "DeviceClass.resource.k8s.io",
    "FlowSchema.flowcontrol.apiserver.k8s.io",
    "IPAddress.networking.k8s.io",
    "IngressClass.networking.k8s.io",
    "MutatingAdmissionPolicy.admissionregistration.k8s.io",
    "MutatingAdmissionPolicyBinding.admissionregistration.k8s.io",
    "MutatingWebhookConfiguration.admissionregistration.k8s.io",
    "Namespace.",
    "Node.",
    "PersistentVolume.",
    "PriorityClass.scheduling.k8s.io",
    "PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io",
    "ResourceSlice.resource.k8s.io",
    "RuntimeClass.node.k8s.io",
    "StorageClass.storage.k8s.io",
    "ValidatingAdmissionPolicy.admissionregistration.k8s.io",
    "ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io",
    "ValidatingWebhookConfiguration.admissionregistration.k8s.io",
    "VolumeAttachment.storage.k8s.io",
    "VolumeAttributesClass.storage.k8s.io",
];

/// Objects of one kind.
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct KindSpec {
    /// The API version, such as `apps/v1`.
    #[schemars(length(min = 1))]
    api_version: String,
    /// The kind, such as `Deployment`.
    #[schemars(length(min = 1))]
    kind: String,
    /// The plural of the kind. Set it only if it is irregular.
    #[schemars(length(min = 1))]
    plural: Option<String>,
    /// Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
    /// `namespaces: ["*"]`.
    #[schemars(length(min = 1))]
    names: Option<Vec<String>>,
    /// Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
    /// cluster-scoped custom kind needs `["*"]`.
    #[schemars(length(min = 1))]
    namespaces: Option<Vec<String>>,
}

/// What a list of kinds allows.
#[derive(Clone, Copy)]
enum Access {
    Manage,
    Patch,
    Read,
}

/// Returns whether the manifest of a Configurator has the short form.
#[must_use]
pub fn is_short(manifest: &Value) -> bool {
    let has = |path| field::at(manifest, path).is_some_and(|list| !list.is_null());
    has("/spec/manages") || has("/spec/patches") || has("/spec/reads")
}

/// Rewrites the manifest of a Configurator in the long form. An explicit field wins, and a manifest in the long form stays as it is.
///
/// # Errors
/// Returns the first mistake, as `PATH: MESSAGE`. The manifest is expanded all the same, without the items that have mistakes.
pub fn expand(manifest: &mut Value) -> Result<(), String> {
    let is_short = is_short(manifest);
    let Some(Value::Object(spec)) = manifest.get_mut("spec") else {
        return Ok(());
    };
    let mut mistakes = Vec::new();
    if let Some(module) = spec.get_mut("module") {
        mistakes.extend(expand_source("spec.module", module).err());
    }
    if let Some(Value::Object(modules)) = spec.get_mut("modules") {
        for (key, module) in modules {
            mistakes.extend(expand_source(&format!("spec.modules.{key}"), module).err());
        }
    }
    if is_short {
        let watch = spec.get("watch").cloned().unwrap_or_default();
        let watched = kind_name(text(&watch, "/apiVersion"), text(&watch, "/kind"));
        add_defaults(spec, &watched);
        add_rules(spec, &watched, &mut mistakes);
    }
    mistakes.into_iter().next().map_or(Ok(()), Err)
}

fn lacks_namespace(watched: &str) -> bool {
    watched != "Namespace." && CLUSTER_SCOPED.contains(&watched)
}

fn kind_name(api_version: &str, kind: &str) -> String {
    format!("{kind}.{}", group_of(api_version))
}

/// Turns `python: TEXT` into `source: {language: python, inline: TEXT}`.
fn expand_source(path: &str, module: &mut Value) -> Result<(), String> {
    let Value::Object(module) = module else {
        return Ok(());
    };
    for language in LANGUAGES {
        let Some(code) = module.remove(language).filter(|code| !code.is_null()) else {
            continue;
        };
        if has(module, "source") {
            return Err(format!(
                "{path}.{language}: a module has only one of python, javascript and source"
            ));
        }
        let is_name = |text: &&str| {
            !text.contains(char::is_whitespace) && LanguageSpec::of_file(text).is_some()
        };
        if let Some(file) = code.as_str().filter(is_name) {
            return Err(format!(
                "{path}.{language}: holds the code itself; to name a file, write `file: {file}`"
            ));
        }
        let source = json!({"language": language, "inline": code});
        module.insert("source".to_owned(), source);
    }
    Ok(())
}

fn add_defaults(spec: &mut Map<String, Value>, watched: &str) {
    if !has(spec, "machine") {
        fill(spec, "chain", json!({}));
        fill_below(spec, "chain", "phases", json!([{"name": HANDLER}]));
    }
    let manages = spec.get("manages").and_then(Value::as_array);
    let is_batched = spec.get("chain").and_then(|chain| chain.get("batch"));
    let can_own = !matches!(watched, "Pod." | "Node.") && is_batched.is_none_or(Value::is_null);
    // Where no set is possible, `manages` leads to the error that says why.
    if can_own || manages.is_some_and(|kinds| !kinds.is_empty()) {
        fill(spec, "sets", json!({}));
    }
    fill_below(spec, "cache", "reads", json!(true));
    fill_below(spec, "cache", "dependencies", json!(true));
    if !matches!(watched, "Pod." | "Node." | "Namespace.") {
        fill_below(spec, "deletion", "by", json!("Finalizer"));
    }
    if has(spec, "sets") {
        fill_below(spec, "deletion", "sets", json!("Keep"));
    }
}

/// Gives the explicit rules the scope, and appends those of the lists of kinds, so that the explicit ones keep their positions.
fn add_rules(spec: &mut Map<String, Value>, watched: &str, mistakes: &mut Vec<String>) {
    let mut added = Vec::new();
    for (field, access) in [
        ("manages", Access::Manage),
        ("reads", Access::Read),
        ("patches", Access::Patch),
    ] {
        let kinds = match spec.remove(field).unwrap_or_default() {
            Value::Array(kinds) => kinds,
            Value::Null => continue,
            _ => {
                mistakes.push(format!("spec.{field}: must be a list of kinds"));
                continue;
            }
        };
        for (index, kind) in kinds.iter().enumerate() {
            let parsed = crate::parse::<KindSpec>(kind).map_err(|error| error.to_string());
            match parsed.and_then(|kind| kind.rule(access, watched)) {
                Ok(rule) => added.push(rule),
                Err(message) => mistakes.push(format!("spec.{field}[{index}]: {message}")),
            }
        }
    }
    fill_below(spec, "capabilities", "kubernetes", json!([]));
    let Some(Value::Object(capabilities)) = spec.get_mut("capabilities") else {
        return;
    };
    for sink in ["kubernetes", "exec"] {
        for (index, rule) in objects_in(capabilities.get_mut(sink)).enumerate() {
            if !has(rule, "namespaces") && lacks_namespace(watched) {
                mistakes.push(format!("spec.capabilities.{sink}[{index}]: {NO_NAMESPACE}"));
            }
            fill(rule, "namespaces", json!([SAME_AS_OBJECT]));
        }
    }
    if let Some(Value::Array(rules)) = capabilities.get_mut("kubernetes") {
        rules.extend(added);
    }
}

impl KindSpec {
    fn rule(self, access: Access, watched: &str) -> Result<Value, String> {
        let (group, kind) = (group_of(&self.api_version), &self.kind);
        let is_cluster_scoped = CLUSTER_SCOPED.contains(&&*kind_name(&self.api_version, kind));
        let namespaces = match self.namespaces {
            Some(listed) => listed,
            None if is_cluster_scoped && self.names.is_some() => vec!["*".to_owned()],
            None if is_cluster_scoped => {
                return Err(format!(
                    "a {kind} has no namespace, so list the `names` that the handler may reach, or write `names: [\"*\"]` for all"
                ));
            }
            None if lacks_namespace(watched) => return Err(NO_NAMESPACE.to_owned()),
            None => vec![SAME_AS_OBJECT.to_owned()],
        };
        let names = self
            .names
            .filter(|names| !names.iter().any(|name| name == "*"));
        // A list has no name. The cache watches a named object without `watch`, for which roles would grant a list of all objects.
        let verbs = match (access, &names) {
            (Access::Manage, None) => json!(["apply", "delete", "get", "list", "watch"]),
            (Access::Manage, Some(_)) => json!(["apply", "delete", "get", "watch"]),
            (Access::Patch, None) => json!(["get", "list", "patch", "watch"]),
            (Access::Patch, Some(_)) => json!(["get", "patch"]),
            (Access::Read, None) => json!(["get", "list", "watch"]),
            (Access::Read, Some(_)) => json!(["get"]),
        };
        let regular = || ApiResource::from_gvk(&GroupVersionKind::gvk(group, "", kind)).plural;
        let mut rule = Map::from_iter([
            ("apiGroups".to_owned(), json!([group])),
            (
                "resources".to_owned(),
                json!([self.plural.unwrap_or_else(regular)]),
            ),
            ("namespaces".to_owned(), json!(namespaces)),
        ]);
        rule.extend(names.map(|names| ("names".to_owned(), json!(names))));
        rule.insert("verbs".to_owned(), verbs);
        Ok(rule.into())
    }
}

fn has(fields: &Map<String, Value>, name: &str) -> bool {
    fields.get(name).is_some_and(|value| !value.is_null())
}

/// Sets a field, unless it has a value.
fn fill(fields: &mut Map<String, Value>, name: &str, default: Value) {
    if !has(fields, name) {
        fields.insert(name.to_owned(), default);
    }
}

fn fill_below(fields: &mut Map<String, Value>, parent: &str, name: &str, default: Value) {
    fill(fields, parent, json!({}));
    if let Some(Value::Object(parent)) = fields.get_mut(parent) {
        fill(parent, name, default);
    }
}

fn objects_in(list: Option<&mut Value>) -> impl Iterator<Item = &mut Map<String, Value>> {
    let items = list.and_then(Value::as_array_mut).into_iter().flatten();
    items.filter_map(Value::as_object_mut)
}
