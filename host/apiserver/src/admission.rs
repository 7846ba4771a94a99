//! Admission: the defaults and checks that the API server applies to objects beyond their schema.

use std::net::Ipv4Addr;

use configurator_schema::FieldError;
use serde_json::{Value, json};

use crate::names::NameRule;
use crate::names::{self, name_error};
use crate::object;
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};

/// A value that only one object may hold: a cluster IP or a node port of a Service.
#[derive(Debug, Clone)]
pub(crate) struct Claim {
    pub(crate) key: String,
    field: String,
    value: Value,
    message: String,
}

impl Claim {
    fn cluster_ip(address: &str) -> Self {
        Self {
            key: crate::keys::claim("clusterip", address),
            field: "spec.clusterIPs".to_owned(),
            value: json!(address),
            message: format!("failed to allocate IP {address}: provided IP is already allocated"),
        }
    }

    fn node_port(field: String, port: u64, protocol: &str) -> Self {
        Self {
            key: node_port_key(port, protocol),
            field,
            value: json!(port),
            message: "provided port is already allocated".to_owned(),
        }
    }

    pub(crate) fn refusal(&self, resource: &Resource, name: &str) -> Status {
        Status::invalid(
            resource,
            name,
            &[FieldError::invalid(&self.field, &self.value, &self.message)],
        )
    }
}

fn node_port_key(port: u64, protocol: &str) -> String {
    crate::keys::claim("nodeport", &format!("{protocol}/{port}"))
}

/// Returns the cluster IP and node ports that an object holds exclusively.
pub(crate) fn claims(resource: &Resource, object: &Value) -> Vec<Claim> {
    if !resource.is("", "services") {
        return Vec::new();
    }
    let mut claims = Vec::new();
    if let Some(address) = object.pointer("/spec/clusterIP").and_then(Value::as_str)
        && !matches!(address, "" | "None")
    {
        claims.push(Claim::cluster_ip(address));
    }
    for (index, port) in object
        .pointer("/spec/ports")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .enumerate()
    {
        if let Some(number) = port
            .get("nodePort")
            .and_then(Value::as_u64)
            .filter(|&number| number != 0)
        {
            claims.push(Claim::node_port(
                format!("spec.ports[{index}].nodePort"),
                number,
                port.get("protocol")
                    .and_then(Value::as_str)
                    .unwrap_or("TCP"),
            ));
        }
    }
    if let Some(port) = object
        .pointer("/spec/healthCheckNodePort")
        .and_then(Value::as_u64)
        .filter(|&port| port != 0)
    {
        claims.push(Claim::node_port(
            "spec.healthCheckNodePort".to_owned(),
            port,
            "TCP",
        ));
    }
    claims
}

/// Validates the metadata of an object of any kind.
pub(crate) fn metadata_errors(resource: &Resource, object: &Value) -> Vec<FieldError> {
    let mut errors = Vec::new();
    let name = object::name(object);
    if name.is_empty() {
        errors.push(FieldError::required(
            "metadata.name",
            "name or generateName is required",
        ));
    } else if let Some(reason) = name_error(resource.rules.names, name) {
        errors.push(FieldError::invalid("metadata.name", &json!(name), reason));
    }
    let namespace = object::meta(object, "namespace");
    if resource.namespaced && name_error(NameRule::Label, namespace).is_some() {
        errors.push(FieldError::invalid(
            "metadata.namespace",
            &json!(namespace),
            name_error(NameRule::Label, namespace).unwrap_or_default(),
        ));
    }
    errors.extend(
        configurator_schema::validate_metadata(object)
            .into_iter()
            // Only finalizers of built-in kinds must have standard names.
            .filter(|error| {
                let is_builtin =
                    resource.custom.is_none() && &*resource.storage != crate::crd::STORAGE;
                is_builtin || !error.path.starts_with("metadata.finalizers[")
            }),
    );
    errors
}

/// Removes duplicate owner references. Returns a warning if there were any.
pub(crate) fn drop_duplicate_owners(object: &mut Value) -> Option<String> {
    let owners = object
        .pointer_mut("/metadata/ownerReferences")
        .and_then(Value::as_array_mut)?;
    let mut seen: Vec<Value> = Vec::with_capacity(owners.len());
    let mut duplicates = Vec::new();
    for owner in owners.drain(..) {
        if seen.contains(&owner) {
            duplicates.push(
                owner
                    .get("uid")
                    .and_then(Value::as_str)
                    .unwrap_or_default()
                    .to_owned(),
            );
        } else {
            seen.push(owner);
        }
    }
    *owners = seen;
    (!duplicates.is_empty()).then(|| {
        format!(
            ".metadata.ownerReferences contains duplicate entries; API server dedups owner references in 1.20+, and may reject such requests \
             as early as 1.24; please fix your requests; duplicate UID(s) observed: {}",
            duplicates.join(", ")
        )
    })
}

/// Sets the initial status of a new built-in object, and the values that a cluster would allocate.
pub(crate) fn prepare_create(
    server: &Inner,
    resource: &Resource,
    object: &mut Value,
) -> Result<()> {
    if resource.custom.is_some() {
        return Ok(());
    }
    if resource.status
        && object.get("status").is_none()
        && &*resource.storage != crate::crd::STORAGE
    {
        object::set_field(object, "status", Some(json!({})));
    }
    match (resource.group.as_str(), resource.plural.as_str()) {
        ("", "pods") => admit_pod(object),
        ("", "nodes") => {
            let spec = object::child_mut(object, "spec");
            let taint = json!({"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"});
            let taints = spec.entry("taints").or_insert_with(|| json!([]));
            if let Value::Array(taints) = taints
                && !taints
                    .iter()
                    .any(|existing| existing.get("key") == taint.get("key"))
            {
                taints.push(taint);
            }
        }
        ("batch", "jobs") => generate_job_selector(object),
        _ => {}
    }
    if resource.is("", "services") {
        allocate_service(server, object, None)?;
    }
    Ok(())
}

/// Applies the default admission plugins to a Pod. Sets its priority and adds tolerations for short node failures.
fn admit_pod(pod: &mut Value) {
    let spec = object::child_mut(pod, "spec");
    if !spec.contains_key("priorityClassName") {
        spec.entry("priority").or_insert_with(|| json!(0));
        spec.entry("preemptionPolicy")
            .or_insert_with(|| json!("PreemptLowerPriority"));
    }
    let tolerations = spec.entry("tolerations").or_insert_with(|| json!([]));
    let Value::Array(tolerations) = tolerations else {
        return;
    };
    for key in [
        "node.kubernetes.io/not-ready",
        "node.kubernetes.io/unreachable",
    ] {
        let is_tolerated = tolerations.iter().any(|toleration| {
            let field_matches = |field: &str, expected: &str| {
                matches!(
                    toleration.get(field).and_then(Value::as_str),
                    None | Some("")
                ) || toleration.get(field) == Some(&json!(expected))
            };
            field_matches("key", key) && field_matches("effect", "NoExecute")
        });
        if !is_tolerated {
            tolerations.push(json!({
                "key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300
            }));
        }
    }
}

/// Generates the selector and labels with which a Job selects its Pods by uid, unless `manualSelector` is set.
fn generate_job_selector(job: &mut Value) {
    if job.pointer("/spec/manualSelector") == Some(&Value::Bool(true)) {
        return;
    }
    let (name, uid) = (object::name(job).to_owned(), object::uid(job).to_owned());
    let labels = [
        ("batch.kubernetes.io/controller-uid", &uid),
        ("batch.kubernetes.io/job-name", &name),
        ("controller-uid", &uid),
        ("job-name", &name),
    ];
    let spec = object::child_mut(job, "spec");
    spec.insert(
        "selector".to_owned(),
        json!({"matchLabels": {"batch.kubernetes.io/controller-uid": uid}}),
    );
    if let Some(template) = spec.get_mut("template") {
        object::child_mut(template, "metadata");
        if let Some(metadata) = template.get_mut("metadata") {
            let target_labels = object::child_mut(metadata, "labels");
            for (key, value) in labels {
                target_labels.insert(key.to_owned(), json!(value));
            }
        }
    }
}

/// Copies the labels of a Job's template, including the generated ones, to the Job.
pub(crate) fn inherit_template_labels(job: &mut Value) {
    if let Some(Value::Object(labels)) = job.pointer("/spec/template/metadata/labels").cloned()
        && let Some(metadata) = job.get_mut("metadata")
    {
        object::child_mut(metadata, "labels").extend(labels);
    }
}

/// Preserves or allocates the server-managed fields in an update of a built-in object.
pub(crate) fn prepare_update(
    server: &Inner,
    resource: &Resource,
    old: &Value,
    object: &mut Value,
) -> Result<()> {
    if resource.is("", "namespaces") {
        let finalizers = old.pointer("/spec/finalizers").cloned();
        if let Some(finalizers) = finalizers {
            object::child_mut(object, "spec").insert("finalizers".to_owned(), finalizers);
        }
    }
    if resource.is("", "services") {
        drop_fields_of_old_type(old, object);
        allocate_service(server, object, Some(old))?;
    }
    take_string_data(resource, object);
    Ok(())
}

/// Moves the `stringData` of a Secret into its `data`.
pub(crate) fn take_string_data(resource: &Resource, object: &mut Value) {
    if resource.is("", "secrets")
        && let Some(string_data) = object.get("stringData").and_then(Value::as_object).cloned()
    {
        merge_string_data(object, &string_data);
    }
}

/// Merges the write-only `stringData` into `data`.
fn merge_string_data(object: &mut Value, string_data: &serde_json::Map<String, Value>) {
    use base64::Engine;
    let data = object::child_mut(object, "data");
    for (key, value) in string_data {
        if let Some(text) = value.as_str() {
            data.insert(
                key.clone(),
                Value::from(base64::engine::general_purpose::STANDARD.encode(text)),
            );
        }
    }
    object::set_field(object, "stringData", None);
}

/// Removes the unchanged fields of a Service that only its previous type has.
fn drop_fields_of_old_type(old: &Value, service: &mut Value) {
    let is_external = |service: &Value| match object::text(service, "/spec/type") {
        "LoadBalancer" | "NodePort" => true,
        "ExternalName" => false,
        _ => service.pointer("/spec/externalIPs").is_some(),
    };
    let no_longer = |holds: fn(&Value) -> bool| holds(old) && !holds(service);
    let loses_balancer = no_longer(is_load_balancer);
    for (name, is_obsolete) in [
        ("allocateLoadBalancerNodePorts", loses_balancer),
        ("loadBalancerClass", loses_balancer),
        ("externalTrafficPolicy", no_longer(is_external)),
        ("healthCheckNodePort", no_longer(has_health_check)),
    ] {
        let spec = object::child_mut(service, "spec");
        if is_obsolete && spec.get(name) == old.get("spec").and_then(|old| old.get(name)) {
            spec.remove(name);
        }
    }
    if loses_balancer {
        object::child_mut(service, "status").remove("loadBalancer");
    }
}

fn is_load_balancer(service: &Value) -> bool {
    object::text(service, "/spec/type") == "LoadBalancer"
}

fn has_health_check(service: &Value) -> bool {
    is_load_balancer(service) && object::text(service, "/spec/externalTrafficPolicy") == "Local"
}

/// Allocates a Service's cluster IP from 10.96.0.0/12 and its node ports from 30000 to 32767. Keeps existing allocations.
fn allocate_service(server: &Inner, service: &mut Value, old: Option<&Value>) -> Result<()> {
    let text = |value: &Value, pointer: &str| {
        value
            .pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned()
    };
    let kind = match text(service, "/spec/type") {
        kind if kind.is_empty() => "ClusterIP".to_owned(),
        kind => kind,
    };
    let has_health_check = has_health_check(service);
    let spec = object::child_mut(service, "spec");
    if kind == "ExternalName" {
        for field in ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"] {
            spec.remove(field);
        }
        return Ok(());
    }
    let mut address = spec
        .get("clusterIP")
        .and_then(Value::as_str)
        .unwrap_or_default()
        .to_owned();
    if address.is_empty() {
        address = spec
            .get("clusterIPs")
            .and_then(|list| list.get(0))
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned();
    }
    if address.is_empty()
        && let Some(old) = old
    {
        address = text(old, "/spec/clusterIP");
    }
    if address.is_empty() {
        address = free_address(server)?;
    }
    spec.insert("clusterIP".to_owned(), json!(address));
    spec.insert("clusterIPs".to_owned(), json!([address]));
    // A headless Service without a selector may use any IP family.
    let allows_any_family = address == "None"
        && spec
            .get("ipFamilyPolicy")
            .is_none_or(|policy| policy != "SingleStack")
        && spec
            .get("selector")
            .and_then(Value::as_object)
            .is_none_or(serde_json::Map::is_empty);
    let (families, policy) = if allows_any_family
        && old.is_none_or(|old| text(old, "/spec/ipFamilyPolicy") != "SingleStack")
    {
        (json!(["IPv4", "IPv6"]), "RequireDualStack")
    } else {
        (json!(["IPv4"]), "SingleStack")
    };
    spec.entry("ipFamilies").or_insert(families);
    spec.entry("ipFamilyPolicy")
        .or_insert_with(|| json!(policy));
    let needs_node_ports = matches!(kind.as_str(), "NodePort" | "LoadBalancer")
        && spec.get("allocateLoadBalancerNodePorts") != Some(&json!(false));
    let old_ports = old
        .and_then(|old| old.pointer("/spec/ports"))
        .and_then(Value::as_array);
    let was_exposed =
        old.is_some_and(|old| matches!(&*text(old, "/spec/type"), "NodePort" | "LoadBalancer"));
    let mut taken = Vec::new();
    for port in spec
        .get_mut("ports")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        let requested_port = port.get("nodePort").and_then(Value::as_u64).unwrap_or(0);
        if needs_node_ports && requested_port == 0 {
            let is_same_port = |old: &&Value| {
                old.get("port") == port.get("port") && old.get("name") == port.get("name")
            };
            let previous_port = old_ports
                .and_then(|ports| ports.iter().find(is_same_port))
                .and_then(|old| old.get("nodePort"))
                .and_then(Value::as_u64);
            let protocol = port
                .get("protocol")
                .and_then(Value::as_str)
                .unwrap_or("TCP")
                .to_owned();
            let number = match previous_port {
                Some(number) => number,
                None => free_port(server, &protocol, &taken)?,
            };
            taken.push(number);
            object::set_field(port, "nodePort", Some(json!(number)));
        } else if kind == "ClusterIP" && was_exposed {
            // As in a cluster, changing the type to `ClusterIP` releases the node port.
            object::set_field(port, "nodePort", None);
        }
    }
    if has_health_check && !spec.contains_key("healthCheckNodePort") {
        let port = match old.and_then(|old| old.pointer("/spec/healthCheckNodePort")) {
            Some(port) => port.clone(),
            None => json!(free_port(server, "TCP", &taken)?),
        };
        spec.insert("healthCheckNodePort".to_owned(), port);
    }
    Ok(())
}

/// The number of random candidates to try before an allocation fails.
const MAX_ATTEMPTS: usize = 200;

fn free_address(server: &Inner) -> Result<String> {
    for _ in 0..MAX_ATTEMPTS {
        let host = random(server) & 0x000f_ffff;
        let address = Ipv4Addr::from(0x0a60_0000 | host);
        // The first ten addresses are reserved for the cluster. The server never allocates the network and broadcast addresses.
        if host > 10 && host < 0x000f_ffff {
            let address = address.to_string();
            if server
                .store
                .get(Claim::cluster_ip(&address).key.as_bytes())?
                .is_none()
            {
                return Ok(address);
            }
        }
    }
    Err(Status::internal(
        "failed to allocate a serviceIP: range is full",
    ))
}

fn free_port(server: &Inner, protocol: &str, taken: &[u64]) -> Result<u64> {
    for _ in 0..MAX_ATTEMPTS {
        let port = 30_000 + u64::from(random(server)) % 2_768;
        if !taken.contains(&port)
            && server
                .store
                .get(node_port_key(port, protocol).as_bytes())?
                .is_none()
        {
            return Ok(port);
        }
    }
    Err(Status::internal(
        "failed to allocate a nodePort: range is full",
    ))
}

fn random(server: &Inner) -> u32 {
    let mut bytes = [0; 4];
    server.options.fill_non_secret(&mut bytes);
    u32::from_le_bytes(bytes)
}

/// Generates a uid: a random version 4 UUID.
pub(crate) fn new_uid(server: &Inner) -> String {
    let mut bytes = [0u8; 16];
    server.options.fill_non_secret(&mut bytes);
    let number =
        u128::from_be_bytes(bytes) & !(0xf << 76) & !(0x3 << 62) | (0x4 << 76) | (0x2 << 62);
    let hex = format!("{number:032x}");
    let part = |range| hex.get(range).unwrap_or_default();
    format!(
        "{}-{}-{}-{}-{}",
        part(0..8),
        part(8..12),
        part(12..16),
        part(16..20),
        part(20..32)
    )
}

/// Generates a name from the prefix, truncated if necessary, and five random characters that cannot form words.
pub(crate) fn generated_name(server: &Inner, prefix: &str) -> String {
    const LETTERS: &[u8] = b"bcdfghjklmnpqrstvwxz2456789";
    let mut bytes = [0u8; 5];
    server.options.fill_non_secret(&mut bytes);
    let suffix = bytes
        .iter()
        .filter_map(|byte| LETTERS.get(usize::from(*byte) % LETTERS.len()));
    let mut name: String = prefix.chars().take(58).collect();
    name.extend(suffix.map(|&byte| char::from(byte)));
    name
}

/// Validates a `generateName` prefix. Allows a trailing dash, because the generated suffix completes the name.
pub(crate) fn generate_name_errors(resource: &Resource, prefix: &str) -> Vec<FieldError> {
    let probe = format!("{prefix}x");
    match names::name_error(resource.rules.names, &probe) {
        Some(reason) => vec![FieldError::invalid(
            "metadata.generateName",
            &json!(prefix),
            reason,
        )],
        None => Vec::new(),
    }
}
