//! The validation rules that an API server applies to objects of the built-in kinds.
//!
//! This covers the rules that users commonly hit: required fields, ranges, names, references within the object, and immutable fields.

use serde_json::Value;

use super::{builtin, field_tables, pod_rules};
use crate::{
    FieldError, Reason, metadata,
    quantity::Quantity,
    schema::{Kind, Node},
};

/// The maximum total size in bytes of the values of a ConfigMap or Secret.
const DATA_SIZE_MAX: usize = 1 << 20;

/// Returns the number of bytes that a base64 text encodes.
fn decoded_size(base64: &str) -> usize {
    base64.trim_end_matches('=').len() * 3 / 4
}

/// Validates an object of a built-in kind with the rules of an API server. For an update, `old` is the previous version.
///
/// The object must already have its defaults, and its types should match the schema. The function skips values of the wrong type. A kind
/// that is not built in has no rules.
pub fn builtin_validate(
    group: &str,
    version: &str,
    kind: &str,
    object: &Value,
    old: Option<&Value>,
) -> Vec<FieldError> {
    let Some(schema) = builtin(group, version, kind) else {
        return Vec::new();
    };
    let mut report = Report {
        errors: metadata::validate_metadata(object),
    };
    let spec = object.get("spec").unwrap_or(&Value::Null);
    let old_spec = old.and_then(|o| o.get("spec"));
    // Most writes of a workload change only its status. Its spec was valid when the server stored it.
    let is_workload = matches!((group, kind), ("", "Pod") | ("apps" | "batch", _));
    if is_workload && old_spec == Some(spec) {
        let status = object.get("status").unwrap_or(&Value::Null);
        report.quantities(schema.root.child("status"), status, "status");
        return report.errors;
    }
    report.quantities(&schema.root, object, "");
    match (group, kind) {
        ("", "Pod") => {
            pod_rules::spec(&mut report, spec, "spec");
            pod_rules::pod_only(&mut report, spec);
            if let Some(old) = old_spec {
                pod_rules::update(&mut report, spec, old);
            }
        }
        ("", "ConfigMap") => report.config_map(object, old),
        ("", "Secret") => report.secret(object, old),
        ("", "Service") => report.service(spec, old_spec),
        ("", "PersistentVolumeClaim") => report.claim(spec, old_spec, "spec"),
        ("", "PersistentVolume") => {
            if list(spec, "accessModes").is_empty() {
                report.required("spec.accessModes", "");
            }
            if spec.pointer("/capacity/storage").is_none() {
                report.required("spec.capacity", "");
            }
        }
        ("apps", "Deployment" | "ReplicaSet" | "StatefulSet" | "DaemonSet") => {
            report.workload(kind, spec, old_spec)
        }
        ("", "ReplicationController") => report.replication_controller(spec),
        ("batch", "Job") => report.job(spec, old, "spec"),
        ("batch", "CronJob") => report.cron_job(spec),
        ("rbac.authorization.k8s.io", _) => report.rbac(kind, object, old),
        ("networking.k8s.io", "Ingress") => report.ingress(spec),
        ("autoscaling", "HorizontalPodAutoscaler") => report.autoscaler(spec),
        ("autoscaling", "Scale") => report.not_negative(spec, "replicas", "spec"),
        ("policy", "PodDisruptionBudget")
            if spec.get("minAvailable").is_some() && spec.get("maxUnavailable").is_some() =>
        {
            report.invalid(
                "spec",
                spec,
                "minAvailable and maxUnavailable cannot be both set",
            );
        }
        ("coordination.k8s.io", "Lease") => {
            if let Some(seconds) = spec
                .get("leaseDurationSeconds")
                .filter(|s| s.as_i64().is_some_and(|s| s <= 0))
            {
                report.invalid(
                    "spec.leaseDurationSeconds",
                    seconds,
                    "must be greater than 0",
                );
            }
            report.not_negative(spec, "leaseTransitions", "spec");
        }
        ("", "Event") => report.event(object),
        ("storage.k8s.io", "StorageClass") if text(object, "provisioner").is_empty() => {
            report.required("provisioner", "");
        }
        ("scheduling.k8s.io", "PriorityClass")
            if old.is_some_and(|o| o.get("value") != object.get("value")) =>
        {
            report.errors.push(FieldError::forbidden(
                "value",
                "may not be changed in an update.",
            ));
        }
        ("apiregistration.k8s.io", "APIService") => report.api_service(object, spec),
        ("apiextensions.k8s.io", "CustomResourceDefinition") => {
            super::definition_rules::validate(&mut report, object, old)
        }
        _ => {}
    }
    if let Some(old) = old {
        super::update_rules::validate(&mut report, (group, kind), object, old);
    }
    // An object that the server has stored before a rule existed must still lose its finalizers.
    if old_spec != Some(spec) {
        report.table(field_tables::of_kind(group, kind), object, "");
    }
    if old.is_none() {
        report.table(field_tables::of_creation(group, kind), object, "");
    }
    report.errors
}

/// A collector of validation errors.
pub(super) struct Report {
    pub errors: Vec<FieldError>,
}

impl Report {
    pub(super) fn push(
        &mut self,
        path: impl Into<String>,
        reason: Reason,
        message: impl Into<String>,
    ) {
        self.errors.push(FieldError::new(path, reason, message));
    }

    pub(super) fn required(&mut self, path: impl Into<String>, detail: &str) {
        self.errors.push(FieldError::required(path, detail));
    }

    pub(super) fn invalid(
        &mut self,
        path: impl Into<String>,
        value: &Value,
        detail: impl AsRef<str>,
    ) {
        self.errors.push(FieldError::invalid(path, value, detail));
    }

    /// Checks that a field, if present, is one of the allowed strings.
    pub(super) fn one_of(&mut self, object: &Value, name: &str, path: &str, allowed: &[&str]) {
        if let Some(value) = object.get(name)
            && !value.as_str().is_some_and(|v| allowed.contains(&v))
        {
            self.errors.push(FieldError::not_supported(
                format!("{path}.{name}"),
                value,
                allowed.iter().copied(),
            ));
        }
    }

    pub(super) fn not_negative(&mut self, object: &Value, name: &str, path: &str) {
        if let Some(value) = object.get(name)
            && value.as_i64().is_some_and(|n| n < 0)
        {
            self.invalid(
                format!("{path}.{name}"),
                value,
                "must be greater than or equal to 0",
            );
        }
    }

    /// Checks that a number, if present, is a valid port.
    pub(super) fn port(&mut self, value: Option<&Value>, path: &str) {
        if let Some(value) = value
            && value.as_i64().is_some_and(|n| !(1..=65535).contains(&n))
        {
            self.invalid(path, value, "must be between 1 and 65535, inclusive");
        }
    }

    pub(super) fn immutable(&mut self, new: Option<&Value>, old: Option<&Value>, path: &str) {
        if new != old {
            self.invalid(path, new.unwrap_or(&Value::Null), "field is immutable");
        }
    }

    /// Checks that all quantities are well-formed, at any depth.
    fn quantities(&mut self, node: &Node, value: &Value, path: &str) {
        match value {
            Value::Object(map) if node.kind != Kind::Any => {
                for (name, inner) in map {
                    let Some(child) = node.field(name) else {
                        continue;
                    };
                    // Building a path costs more than the check, so skip fields that cannot hold a quantity.
                    let is_scalar = !inner.is_object() && !inner.is_array();
                    if (is_scalar && child.kind != Kind::Quantity)
                        || (path.is_empty() && name == "metadata")
                    {
                        continue;
                    }
                    let child_path =
                        if node.property(name).is_none() && child.kind == Kind::Quantity {
                            format!("{path}[{name}]")
                        } else {
                            crate::field_error::join_path(path, name)
                        };
                    self.quantities(child, inner, &child_path);
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.quantities(node.item(), item, &format!("{path}[{index}]"));
                }
            }
            scalar if node.kind == Kind::Quantity => {
                if let Err(error) = Quantity::from_json(scalar) {
                    self.invalid(path, scalar, error.to_string());
                }
            }
            _ => {}
        }
    }

    /// Validates the keys of a map, and returns the total size of its values.
    fn data_keys(&mut self, object: &Value, field: &str, size_of: fn(&str) -> usize) -> usize {
        let mut size = 0;
        for (key, value) in object
            .get(field)
            .and_then(Value::as_object)
            .into_iter()
            .flatten()
        {
            size += value.as_str().map_or(0, size_of);
            if let Some(detail) = metadata::config_key_error(key) {
                self.invalid(format!("{field}[{key}]"), &key.as_str().into(), detail);
            }
        }
        size
    }

    fn immutable_data(&mut self, object: &Value, old: Option<&Value>, fields: &[&str]) {
        let Some(old) = old.filter(|o| o.get("immutable") == Some(&Value::Bool(true))) else {
            return;
        };
        for field in fields {
            let empty = |v: Option<&Value>| {
                v.and_then(Value::as_object)
                    .is_none_or(serde_json::Map::is_empty)
            };
            let same = old.get(field) == object.get(field)
                || (*field != "immutable" && empty(old.get(field)) && empty(object.get(field)));
            if !same {
                self.errors.push(FieldError::forbidden(
                    *field,
                    "field is immutable when `immutable` is set",
                ));
            }
        }
    }

    fn event(&mut self, event: &Value) {
        let involved = event.get("involvedObject").unwrap_or(&Value::Null);
        let (event_namespace, object_namespace) = (
            event
                .pointer("/metadata/namespace")
                .and_then(Value::as_str)
                .unwrap_or_default(),
            text(involved, "namespace"),
        );
        // Events about an object without a namespace belong in `default`. The rules are looser for Events with an `eventTime`.
        let has_time = !text(event, "eventTime").is_empty();
        let matches = event_namespace == object_namespace
            || match object_namespace {
                "" => event_namespace == "default" || has_time && event_namespace == "kube-system",
                _ => has_time,
            };
        if !matches {
            self.invalid(
                "involvedObject.namespace",
                &object_namespace.into(),
                "does not match event.namespace",
            );
        }
    }

    fn config_map(&mut self, object: &Value, old: Option<&Value>) {
        let size = self.data_keys(object, "data", str::len)
            + self.data_keys(object, "binaryData", decoded_size);
        let binary = object.get("binaryData").and_then(Value::as_object);
        for key in object
            .get("data")
            .and_then(Value::as_object)
            .into_iter()
            .flatten()
            .map(|(k, _)| k)
        {
            if binary.is_some_and(|b| b.contains_key(key)) {
                self.invalid(
                    format!("data[{key}]"),
                    &key.as_str().into(),
                    "duplicate of key present in binaryData",
                );
            }
        }
        self.base64(object, "binaryData");
        if size > DATA_SIZE_MAX {
            self.errors
                .push(FieldError::too_long("", DATA_SIZE_MAX as u64));
        }
        self.immutable_data(object, old, &["immutable", "data", "binaryData"]);
    }

    fn secret(&mut self, object: &Value, old: Option<&Value>) {
        if self.data_keys(object, "data", decoded_size) > DATA_SIZE_MAX {
            self.errors
                .push(FieldError::too_long("data", DATA_SIZE_MAX as u64));
        }
        self.base64(object, "data");
        if let Some(old) = old {
            self.immutable(object.get("type"), old.get("type"), "type");
        }
        let required_keys: &[&str] = match text(object, "type") {
            "kubernetes.io/tls" => &["tls.crt", "tls.key"],
            "kubernetes.io/dockerconfigjson" => &[".dockerconfigjson"],
            "kubernetes.io/dockercfg" => &[".dockercfg"],
            "kubernetes.io/ssh-auth" => &["ssh-privatekey"],
            // Either key is sufficient.
            "kubernetes.io/basic-auth" => {
                let has = |key: &str| {
                    object
                        .get("data")
                        .is_some_and(|data| data.get(key).is_some())
                };
                if has("username") || has("password") {
                    &[]
                } else {
                    &["username", "password"]
                }
            }
            _ => &[],
        };
        for key in required_keys {
            if object.get("data").and_then(|d| d.get(key)).is_none() {
                self.required(format!("data[{key}]"), "");
            }
        }
        self.immutable_data(object, old, &["immutable", "data"]);
    }

    fn base64(&mut self, object: &Value, field: &str) {
        for (key, value) in object
            .get(field)
            .and_then(Value::as_object)
            .into_iter()
            .flatten()
        {
            if !crate::format::is_valid("byte", value.as_str().unwrap_or_default()) {
                // Omit the value, because it may be a secret that the user forgot to encode.
                self.push(
                    format!("{field}[{key}]"),
                    Reason::Invalid,
                    "Invalid value: illegal base64 data",
                );
            }
        }
    }

    fn service(&mut self, spec: &Value, old: Option<&Value>) {
        self.one_of(
            spec,
            "type",
            "spec",
            &["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"],
        );
        self.one_of(spec, "sessionAffinity", "spec", &["ClientIP", "None"]);
        let kind = text(spec, "type");
        let ports = list(spec, "ports");
        if ports.is_empty() && kind != "ExternalName" && text(spec, "clusterIP") != "None" {
            self.required("spec.ports", "");
        }
        if kind == "ExternalName" && text(spec, "externalName").is_empty() {
            self.required("spec.externalName", "");
        }
        let mut names = std::collections::HashSet::new();
        let mut numbers = std::collections::HashSet::new();
        for (index, port) in ports.iter().enumerate() {
            let path = format!("spec.ports[{index}]");
            let name = text(port, "name");
            if name.is_empty() {
                if ports.len() > 1 {
                    self.required(format!("{path}.name"), "");
                }
            } else if let Some(detail) = metadata::dns_label_error(name) {
                self.invalid(format!("{path}.name"), &name.into(), detail);
            } else if !names.insert(name) {
                self.errors
                    .push(FieldError::duplicate(format!("{path}.name"), &name.into()));
            }
            if port.get("port").is_none() {
                self.invalid(
                    format!("{path}.port"),
                    &0.into(),
                    "must be between 1 and 65535, inclusive",
                );
            }
            self.port(port.get("port"), &format!("{path}.port"));
            self.port(port.get("targetPort"), &format!("{path}.targetPort"));
            self.one_of(port, "protocol", &path, &["SCTP", "TCP", "UDP"]);
            if !numbers.insert((
                port.get("port").map(Value::to_string),
                text(port, "protocol"),
            )) {
                let reported =
                    serde_json::json!({"port": port.get("port"), "protocol": port.get("protocol")});
                self.errors.push(FieldError::duplicate(path, &reported));
            }
        }
        let address = |s: &Value| {
            s.get("clusterIP")
                .and_then(Value::as_str)
                .filter(|ip| !ip.is_empty())
                .map(str::to_owned)
        };
        if let Some(old) = old
            && kind != "ExternalName"
            && text(old, "type") != "ExternalName"
            && let Some(before) = address(old)
            && address(spec).as_ref() != Some(&before)
        {
            let reported = spec.get("clusterIPs").cloned().unwrap_or_default();
            self.invalid("spec.clusterIPs[0]", &reported, "may not change once set");
        }
        self.selector_labels(spec.get("selector"), "spec.selector");
        if kind == "ClusterIP" && old.is_none_or(|old| text(old, "type") == kind && old != spec) {
            self.table(field_tables::INTERNAL_SERVICE, spec, "spec");
        }
    }

    pub(super) fn selector_labels(&mut self, labels: Option<&Value>, path: &str) {
        metadata::validate_labels(labels, path, &mut self.errors);
    }

    pub(super) fn claim(&mut self, spec: &Value, old: Option<&Value>, path: &str) {
        if list(spec, "accessModes").is_empty() {
            self.required(
                format!("{path}.accessModes"),
                "at least 1 access mode is required",
            );
        }
        for (index, mode) in list(spec, "accessModes").iter().enumerate() {
            let allowed = [
                "ReadOnlyMany",
                "ReadWriteMany",
                "ReadWriteOnce",
                "ReadWriteOncePod",
            ];
            if !mode.as_str().is_some_and(|m| allowed.contains(&m)) {
                self.errors.push(FieldError::not_supported(
                    format!("{path}.accessModes[{index}]"),
                    mode,
                    allowed,
                ));
            }
        }
        if spec.pointer("/resources/requests/storage").is_none() {
            self.required(format!("{path}.resources[storage]"), "");
        }
        if old != Some(spec) {
            self.table(field_tables::CLAIM, spec, path);
        }
    }

    fn rbac(&mut self, kind: &str, object: &Value, old: Option<&Value>) {
        for (index, rule) in list(object, "rules").iter().enumerate() {
            let path = format!("rules[{index}]");
            if list(rule, "verbs").is_empty() {
                self.required(
                    format!("{path}.verbs"),
                    "verbs must contain at least one value",
                );
            }
            if list(rule, "nonResourceURLs").is_empty() {
                if list(rule, "apiGroups").is_empty() {
                    self.required(
                        format!("{path}.apiGroups"),
                        "resource rules must supply at least one api group",
                    );
                }
                if list(rule, "resources").is_empty() {
                    self.required(
                        format!("{path}.resources"),
                        "resource rules must supply at least one resource",
                    );
                }
            } else if kind == "Role" {
                self.invalid(
                    format!("{path}.nonResourceURLs"),
                    rule.get("nonResourceURLs").unwrap_or(&Value::Null),
                    "namespaced rules cannot apply to non-resource URLs",
                );
            }
        }
        if !kind.ends_with("Binding") {
            return;
        }
        let role = object.get("roleRef").unwrap_or(&Value::Null);
        if text(role, "name").is_empty() {
            self.required("roleRef.name", "");
        }
        let kinds: &[&str] = if kind == "RoleBinding" {
            &["Role", "ClusterRole"]
        } else {
            &["ClusterRole"]
        };
        if !kinds.contains(&text(role, "kind")) {
            self.errors.push(FieldError::not_supported(
                "roleRef.kind",
                &text(role, "kind").into(),
                kinds.iter().copied(),
            ));
        }
        if old.is_some_and(|o| o.get("roleRef") != object.get("roleRef")) {
            self.invalid("roleRef", role, "cannot change roleRef");
        }
        for (index, subject) in list(object, "subjects").iter().enumerate() {
            if text(subject, "name").is_empty() {
                self.required(format!("subjects[{index}].name"), "");
            }
            match text(subject, "kind") {
                "ServiceAccount"
                    if text(subject, "namespace").is_empty() && kind == "ClusterRoleBinding" =>
                {
                    self.required(format!("subjects[{index}].namespace"), "");
                }
                "ServiceAccount" | "User" | "Group" => {}
                other => self.errors.push(FieldError::not_supported(
                    format!("subjects[{index}].kind"),
                    &other.into(),
                    ["ServiceAccount", "User", "Group"],
                )),
            }
        }
    }

    fn ingress(&mut self, spec: &Value) {
        if list(spec, "rules").is_empty() && spec.get("defaultBackend").is_none() {
            self.invalid(
                "spec",
                &Value::Null,
                "either `defaultBackend` or `rules` must be specified",
            );
        }
        for (index, rule) in list(spec, "rules").iter().enumerate() {
            let host = text(rule, "host");
            if let Some(detail) = metadata::dns_name_error(host.strip_prefix("*.").unwrap_or(host))
                .filter(|_| !host.is_empty())
            {
                self.invalid(format!("spec.rules[{index}].host"), &host.into(), detail);
            }
            let paths = rule.pointer("/http/paths").and_then(Value::as_array);
            if paths.is_some_and(Vec::is_empty) {
                self.required(format!("spec.rules[{index}].http.paths"), "");
            }
            for (i, http) in paths.into_iter().flatten().enumerate() {
                let path = format!("spec.rules[{index}].http.paths[{i}]");
                match text(http, "pathType") {
                    "" => self.required(format!("{path}.pathType"), "pathType must be specified"),
                    "Exact" | "Prefix" if !text(http, "path").starts_with('/') => {
                        self.invalid(
                            format!("{path}.path"),
                            &text(http, "path").into(),
                            "must be an absolute path",
                        );
                    }
                    _ => {}
                }
                self.one_of(
                    http,
                    "pathType",
                    &path,
                    &["Exact", "ImplementationSpecific", "Prefix"],
                );
                if http.pointer("/backend/service").is_none()
                    && http.pointer("/backend/resource").is_none()
                {
                    self.required(format!("{path}.backend"), "");
                }
                if http
                    .pointer("/backend/service")
                    .is_some_and(|s| text(s, "name").is_empty())
                {
                    self.required(format!("{path}.backend.service.name"), "");
                }
            }
        }
    }
}

pub(super) fn text<'a>(object: &'a Value, name: &str) -> &'a str {
    object.get(name).and_then(Value::as_str).unwrap_or_default()
}

pub(super) fn list<'a>(object: &'a Value, name: &str) -> &'a [Value] {
    object
        .get(name)
        .and_then(Value::as_array)
        .map(Vec::as_slice)
        .unwrap_or_default()
}
