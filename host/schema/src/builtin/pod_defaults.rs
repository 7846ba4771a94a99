//! Defaults of Pods and Pod templates.

use serde_json::{Value, json};

use super::defaults::{is_positive, items, object_at, set_always, set_if_absent, text};

const CONTAINERS: [&str; 3] = ["initContainers", "containers", "ephemeralContainers"];

/// Sets the defaults of a Pod template.
pub(super) fn template(template: &mut Value) {
    if let Value::Object(map) = template {
        map.entry("metadata").or_insert_with(|| json!({}));
    }
    spec(object_at(template, "spec"));
}

/// Sets the defaults of the spec of a Pod or a Pod template.
pub(super) fn spec(spec: &mut Value) {
    set_if_absent(spec, "restartPolicy", json!("Always"));
    set_if_absent(spec, "dnsPolicy", json!("ClusterFirst"));
    set_if_absent(spec, "schedulerName", json!("default-scheduler"));
    set_if_absent(spec, "terminationGracePeriodSeconds", json!(30));
    set_if_absent(spec, "securityContext", json!({}));
    // `serviceAccount` is an alias of `serviceAccountName`.
    match (
        text(spec, "serviceAccountName"),
        text(spec, "serviceAccount"),
    ) {
        (name, _) if !name.is_empty() => set_always(spec, "serviceAccount", json!(name)),
        (_, old) if !old.is_empty() => set_always(spec, "serviceAccountName", json!(old)),
        _ => {}
    }
    for list in CONTAINERS {
        items(spec, list).for_each(container);
    }
    items(spec, "volumes").for_each(volume);
}

/// Sets the defaults that apply to Pods but not to templates.
pub(super) fn pod_only(spec: &mut Value) {
    set_if_absent(spec, "enableServiceLinks", json!(true));
    let host_network = spec.get("hostNetwork") == Some(&json!(true));
    for list in ["initContainers", "containers"] {
        for container in items(spec, list) {
            for port in items(container, "ports") {
                if host_network && let Some(number) = port.get("containerPort").cloned() {
                    set_if_absent(port, "hostPort", number);
                }
            }
            let Some(limits) = container
                .pointer("/resources/limits")
                .and_then(Value::as_object)
                .cloned()
            else {
                continue;
            };
            let requests = object_at(object_at(container, "resources"), "requests");
            for (name, limit) in limits {
                set_if_absent(requests, &name, limit);
            }
        }
    }
}

fn container(container: &mut Value) {
    let image = text(container, "image");
    let policy = if is_latest(&image) {
        "Always"
    } else {
        "IfNotPresent"
    };
    set_if_absent(container, "imagePullPolicy", json!(policy));
    set_if_absent(
        container,
        "terminationMessagePath",
        json!("/dev/termination-log"),
    );
    set_if_absent(container, "terminationMessagePolicy", json!("File"));
    object_at(container, "resources");
    for port in items(container, "ports") {
        set_if_absent(port, "protocol", json!("TCP"));
    }
    for variable in items(container, "env") {
        if let Some(source) = variable.get_mut("valueFrom") {
            field_ref(source);
        }
    }
    for name in ["livenessProbe", "readinessProbe", "startupProbe"] {
        if let Some(probe) = container.get_mut(name) {
            self::probe(probe);
        }
    }
    for hook in ["postStart", "preStop"] {
        if let Some(get) = container.pointer_mut(&format!("/lifecycle/{hook}/httpGet")) {
            http_get(get);
        }
    }
}

fn probe(probe: &mut Value) {
    for (name, value) in [
        ("timeoutSeconds", 1),
        ("periodSeconds", 10),
        ("successThreshold", 1),
        ("failureThreshold", 3),
    ] {
        set_if_absent(probe, name, json!(value));
    }
    if let Some(get) = probe.get_mut("httpGet") {
        http_get(get);
    }
    if let Some(grpc) = probe.get_mut("grpc")
        && grpc.get("service").is_none()
    {
        set_always(grpc, "service", json!(""));
    }
}

fn http_get(get: &mut Value) {
    set_if_absent(get, "path", json!("/"));
    set_if_absent(get, "scheme", json!("HTTP"));
    for header in items(get, "httpHeaders") {
        set_if_absent(header, "value", json!(""));
    }
}

fn volume(volume: &mut Value) {
    if volume
        .as_object()
        .is_some_and(|v| v.keys().all(|name| name == "name"))
    {
        set_if_absent(volume, "emptyDir", json!({}));
    }
    volume_source(volume);
}

/// Sets the defaults of a volume source.
pub(super) fn volume_source(volume: &mut Value) {
    for name in ["secret", "configMap", "downwardAPI", "projected"] {
        if let Some(source) = volume.get_mut(name) {
            set_if_absent(source, "defaultMode", json!(0o644));
        }
    }
    if let Some(path) = volume.get_mut("hostPath")
        && path.get("type").is_none()
    {
        set_always(path, "type", json!(""));
    }
    if let Some(image) = volume.get_mut("image") {
        let policy = if is_latest(&text(image, "reference")) {
            "Always"
        } else {
            "IfNotPresent"
        };
        set_if_absent(image, "pullPolicy", json!(policy));
    }
    for (source, name, value) in [
        ("azureDisk", "cachingMode", "ReadWrite"),
        ("azureDisk", "fsType", "ext4"),
        ("azureDisk", "kind", "Shared"),
        ("iscsi", "iscsiInterface", "default"),
        ("rbd", "keyring", "/etc/ceph/keyring"),
        ("rbd", "pool", "rbd"),
        ("rbd", "user", "admin"),
        ("scaleIO", "fsType", "xfs"),
        ("scaleIO", "storageMode", "ThinProvisioned"),
    ] {
        if let Some(source) = volume.get_mut(source)
            && source.get(name).is_none()
        {
            set_always(source, name, json!(value));
        }
    }
    if let Some(disk) = volume.get_mut("azureDisk") {
        set_if_absent(disk, "readOnly", json!(false));
    }
    if let Some(downward_api) = volume.get_mut("downwardAPI") {
        items(downward_api, "items").for_each(field_ref);
    }
    if let Some(projected) = volume.get_mut("projected") {
        for source in items(projected, "sources") {
            if let Some(token) = source.get_mut("serviceAccountToken") {
                set_if_absent(token, "expirationSeconds", json!(3600));
            }
            if let Some(downward_api) = source.get_mut("downwardAPI") {
                items(downward_api, "items").for_each(field_ref);
            }
        }
    }
    if let Some(claim) = volume.pointer_mut("/ephemeral/volumeClaimTemplate") {
        object_at(claim, "metadata");
        claim_spec(object_at(claim, "spec"));
    }
}

/// Sets the defaults of the spec of a PersistentVolumeClaim or of its template.
pub(super) fn claim_spec(spec: &mut Value) {
    set_if_absent(spec, "volumeMode", json!("Filesystem"));
    for name in ["dataSource", "dataSourceRef"] {
        if let Some(Value::Object(source)) = spec.get_mut(name) {
            source.entry("apiGroup").or_insert(Value::Null);
        }
    }
}

fn field_ref(item: &mut Value) {
    if let Some(field) = item.get_mut("resourceFieldRef") {
        set_if_absent(field, "divisor", json!("0"));
    }
    if let Some(file) = item.get_mut("fileKeyRef") {
        set_if_absent(file, "optional", json!(false));
    }
    if let Some(field) = item.get_mut("fieldRef") {
        set_if_absent(field, "apiVersion", json!("v1"));
    }
}

/// Returns whether an image's tag is `latest`, explicitly or by default. The default does not apply to an image with a digest.
fn is_latest(image: &str) -> bool {
    let (name, digest) = match image.split_once('@') {
        Some((name, _)) => (name, true),
        None => (image, false),
    };
    let last = name.rsplit('/').next().unwrap_or_default();
    let (repository, tag) = last
        .split_once(':')
        .unwrap_or((last, if digest { "" } else { "latest" }));
    // A malformed reference, such as a placeholder, has no tag.
    let is_allowed = |c| matches!(c, 'a'..='z' | '0'..='9' | '.' | '_' | '-');
    tag == "latest" && !repository.is_empty() && repository.chars().all(is_allowed)
}

/// Returns the quality of service (QoS) class that follows from requests and limits.
pub(super) fn qos_class(spec: &Value) -> &'static str {
    let mut has_resources = false;
    let mut guaranteed = true;
    for list in ["initContainers", "containers"] {
        for container in spec
            .get(list)
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
        {
            for name in ["cpu", "memory"] {
                let value = |kind: &str| {
                    container
                        .get("resources")
                        .and_then(|r| r.get(kind))
                        .and_then(|r| r.get(name))
                };
                let (request, limit) = (value("requests"), value("limits"));
                has_resources |= is_positive(request) || is_positive(limit);
                guaranteed &= is_positive(limit) && request.is_none_or(|r| Some(r) == limit);
            }
        }
    }
    match (has_resources, guaranteed) {
        (false, _) => "BestEffort",
        (true, true) => "Guaranteed",
        (true, false) => "Burstable",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tag_decides_the_pull_policy() {
        let table = [
            ("nginx", true),
            ("nginx:latest", true),
            ("nginx:1", false),
            ("IMAGE", false),
            ("r:5000/nginx", true),
            ("r:5000/nginx:1", false),
            ("nginx@sha256:00", false),
            ("nginx:latest@sha256:00", true),
        ];
        for (image, latest) in table {
            assert_eq!(is_latest(image), latest, "{image}");
        }
    }
}
