//! The defaults that an API server sets in objects of the built-in kinds.

use serde_json::{Map, Value, json};

use super::{builtin, definition_schema, pod_defaults};
use crate::quantity::Quantity;

/// Sets the defaults in an object of a built-in kind and canonicalizes its values, as an API server does.
///
/// Removes nulls, canonicalizes quantities, moves the `stringData` of a Secret to `data`, and sets an absent `status` to the kind's initial
/// status. The function is idempotent. It leaves other kinds unchanged.
pub fn builtin_defaults(group: &str, version: &str, kind: &str, object: &mut Value) {
    let Some(schema) = builtin(group, version, kind) else {
        return;
    };
    schema.canonicalize(object);
    match (group, kind) {
        ("", _) => core(kind, object),
        ("apps", _) => apps(kind, object),
        ("batch", "Job") => {
            job_spec(object_at(object, "spec"));
            let labels = at(object, "/spec/template/metadata/labels").cloned();
            copy_labels(object, labels);
            set_if_absent(object, "status", json!({}));
        }
        ("batch", "CronJob") => cron_job(object),
        ("rbac.authorization.k8s.io", "RoleBinding" | "ClusterRoleBinding") => role_binding(object),
        // An API server serializes `rules` as null if the field is absent.
        ("rbac.authorization.k8s.io", "Role" | "ClusterRole") => {
            set_if_absent(object, "rules", Value::Null);
        }
        ("apiregistration.k8s.io", "APIService") => {
            set_if_absent(object, "status", json!({}));
            if let Some(service) = object.pointer_mut("/spec/service") {
                set_if_absent(service, "port", json!(443));
            }
        }
        ("networking.k8s.io", _) => networking(kind, object),
        ("autoscaling", "HorizontalPodAutoscaler") => autoscaler(version, object),
        ("policy", "PodDisruptionBudget") => set_if_absent(
            object,
            "status",
            json!({"currentHealthy": 0, "desiredHealthy": 0, "disruptionsAllowed": 0, "expectedPods": 0}),
        ),
        ("storage.k8s.io", _) => storage(kind, object),
        ("scheduling.k8s.io", "PriorityClass") => {
            set_if_absent(object, "preemptionPolicy", json!("PreemptLowerPriority"));
            set_if_absent(object, "value", json!(0));
        }
        ("discovery.k8s.io", "EndpointSlice") => {
            for name in ["endpoints", "ports"] {
                set_if_absent(object, name, Value::Null);
            }
            for endpoint in items(object, "endpoints") {
                object_at(endpoint, "conditions");
            }
            for port in items(object, "ports") {
                if port.get("name").is_none() {
                    set_always(port, "name", json!(""));
                }
                set_if_absent(port, "protocol", json!("TCP"));
            }
        }
        ("flowcontrol.apiserver.k8s.io", _) => flow_control(kind, object_at(object, "spec")),
        ("admissionregistration.k8s.io", _) => admission(kind, object),
        ("apiextensions.k8s.io", "CustomResourceDefinition") => custom_resource_definition(object),
        _ => {}
    }
    condition_times(group, kind, object);
}

/// Sets the unset timestamps of conditions to null, because an API server always serializes them.
fn condition_times(group: &str, kind: &str, object: &mut Value) {
    let names: &[&str] = match (group, kind) {
        ("", "Pod" | "PersistentVolumeClaim") | ("batch", "Job") => {
            &["lastProbeTime", "lastTransitionTime"]
        }
        ("", "Node") => &["lastHeartbeatTime", "lastTransitionTime"],
        ("apps", "Deployment") => &["lastTransitionTime", "lastUpdateTime"],
        ("apps" | "", _) | ("autoscaling", _) => &["lastTransitionTime"],
        _ => return,
    };
    let Some(status) = object.get_mut("status") else {
        return;
    };
    for condition in items(status, "conditions") {
        for name in names {
            set_if_absent(condition, name, Value::Null);
        }
    }
}

fn core(kind: &str, object: &mut Value) {
    match kind {
        "Pod" => {
            let spec = object_at(object, "spec");
            pod_defaults::spec(spec);
            pod_defaults::pod_only(spec);
            let class = pod_defaults::qos_class(spec);
            let status = object_at(object, "status");
            set_if_absent(status, "phase", json!("Pending"));
            set_if_absent(status, "qosClass", json!(class));
            let address = text(status, "podIP");
            if !address.is_empty() {
                set_if_absent(status, "podIPs", json!([{"ip": address}]));
            }
        }
        "PodTemplate" => pod_defaults::template(object_at(object, "template")),
        "ReplicationController" => {
            let labels = at(object, "/spec/template/metadata/labels").cloned();
            copy_labels(object, labels.clone());
            let spec = object_at(object, "spec");
            if let Some(labels) = labels {
                set_if_absent(spec, "selector", labels);
            }
            set_if_absent(spec, "replicas", json!(1));
            template(spec);
            set_if_absent(object, "status", json!({"replicas": 0}));
        }
        "Service" => service(object),
        "Secret" => secret(object),
        "Namespace" => {
            if let Some(name) = at(object, "/metadata/name").cloned() {
                set_always(
                    object_at(object_at(object, "metadata"), "labels"),
                    "kubernetes.io/metadata.name",
                    name,
                );
            }
            let spec = object_at(object, "spec");
            set_if_absent(spec, "finalizers", json!(["kubernetes"]));
            set_if_absent(object_at(object, "status"), "phase", json!("Active"));
        }
        "PersistentVolume" => {
            let spec = object_at(object, "spec");
            set_if_absent(spec, "persistentVolumeReclaimPolicy", json!("Retain"));
            set_if_absent(spec, "volumeMode", json!("Filesystem"));
            pod_defaults::volume_source(spec);
            set_if_absent(object_at(object, "status"), "phase", json!("Pending"));
        }
        "PersistentVolumeClaim" => {
            let spec = object_at(object, "spec");
            pod_defaults::claim_spec(spec);
            for (from, to) in [
                ("dataSource", "dataSourceRef"),
                ("dataSourceRef", "dataSource"),
            ] {
                if let Some(source) = spec
                    .get(from)
                    .filter(|source| source.get("namespace").is_none())
                    .cloned()
                {
                    set_if_absent(spec, to, source);
                }
            }
            set_if_absent(object_at(object, "status"), "phase", json!("Pending"));
        }
        "Endpoints" => {
            for subset in items(object, "subsets") {
                for port in items(subset, "ports") {
                    set_if_absent(port, "protocol", json!("TCP"));
                }
            }
        }
        "Node" => {
            object_at(object, "spec");
            let status = object_at(object, "status");
            set_if_absent(status, "daemonEndpoints", json!({}));
            set_if_absent(
                object_at(status, "daemonEndpoints"),
                "kubeletEndpoint",
                json!({"Port": 0}),
            );
            let info = object_at(status, "nodeInfo");
            for name in [
                "architecture",
                "bootID",
                "containerRuntimeVersion",
                "kernelVersion",
                "kubeProxyVersion",
                "kubeletVersion",
                "machineID",
                "operatingSystem",
                "osImage",
                "systemUUID",
            ] {
                set_if_absent(info, name, json!(""));
            }
            if status.get("allocatable").is_none()
                && let Some(capacity) = status.get("capacity").cloned()
            {
                set_if_absent(status, "allocatable", capacity);
            }
        }
        "Event" => {
            for name in ["eventTime", "firstTimestamp", "lastTimestamp"] {
                set_if_absent(object, name, Value::Null);
            }
            for name in ["reportingComponent", "reportingInstance"] {
                set_if_absent(object, name, json!(""));
            }
            object_at(object, "source");
        }
        "LimitRange" => items(object_at(object, "spec"), "limits").for_each(limit_range_item),
        "ResourceQuota" => {
            object_at(object, "spec");
        }
        _ => {}
    }
}

fn limit_range_item(item: &mut Value) {
    if item.get("type").and_then(Value::as_str) != Some("Container") {
        return;
    }
    for (to, from) in [
        ("default", "max"),
        ("defaultRequest", "default"),
        ("defaultRequest", "min"),
    ] {
        let from = item
            .get(from)
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        for (name, value) in from {
            set_if_absent(object_at(item, to), &name, value);
        }
    }
}

fn service(object: &mut Value) {
    let spec = object_at(object, "spec");
    set_if_absent(spec, "type", json!("ClusterIP"));
    set_if_absent(spec, "sessionAffinity", json!("None"));
    let kind = text(spec, "type");
    match text(spec, "sessionAffinity").as_str() {
        "None" => remove(spec, "sessionAffinityConfig"),
        "ClientIP" => set_if_absent(
            object_at(object_at(spec, "sessionAffinityConfig"), "clientIP"),
            "timeoutSeconds",
            json!(10800),
        ),
        _ => {}
    }
    for port in items(spec, "ports") {
        set_if_absent(port, "protocol", json!("TCP"));
        if port
            .get("targetPort")
            .is_none_or(|t| *t == json!(0) || *t == json!(""))
            && let Some(number) = port.get("port").cloned()
        {
            set_always(port, "targetPort", number);
        }
    }
    let external = spec
        .get("externalIPs")
        .and_then(Value::as_array)
        .is_some_and(|a| !a.is_empty());
    if matches!(kind.as_str(), "NodePort" | "LoadBalancer") || (kind == "ClusterIP" && external) {
        set_if_absent(spec, "externalTrafficPolicy", json!("Cluster"));
    }
    if kind == "ExternalName" {
        remove(spec, "internalTrafficPolicy");
    } else {
        set_if_absent(spec, "internalTrafficPolicy", json!("Cluster"));
    }
    if kind == "LoadBalancer" {
        set_if_absent(spec, "allocateLoadBalancerNodePorts", json!(true));
    }
    // `clusterIP` defaults to the first of `clusterIPs`. The server sets the list itself when it allocates addresses.
    if spec.get("clusterIP").is_none()
        && let Some(first) = spec.get("clusterIPs").and_then(|list| list.get(0)).cloned()
    {
        set_if_absent(spec, "clusterIP", first);
    }
    let balancer = object_at(object_at(object, "status"), "loadBalancer");
    for ingress in items(balancer, "ingress") {
        if kind == "LoadBalancer" && ingress.get("ip").is_some() {
            set_if_absent(ingress, "ipMode", json!("VIP"));
        }
    }
}

/// Sets the defaults of a Secret. `stringData` is write-only and overrides `data`.
fn secret(object: &mut Value) {
    use base64::Engine;
    set_if_absent(object, "type", json!("Opaque"));
    let Value::Object(map) = object else { return };
    let Some(Value::Object(string_data)) = map.remove("stringData") else {
        return;
    };
    if string_data.is_empty() {
        return;
    }
    let data = object_at(object, "data");
    for (name, value) in string_data {
        if let Value::String(text) = value {
            set_always(
                data,
                &name,
                json!(base64::engine::general_purpose::STANDARD.encode(text)),
            );
        }
    }
}

fn apps(kind: &str, object: &mut Value) {
    if kind == "DaemonSet" {
        template_generation(object);
    }
    let spec = match kind {
        "Deployment" | "ReplicaSet" | "StatefulSet" | "DaemonSet" => object_at(object, "spec"),
        _ => return,
    };
    template(spec);
    let status = match kind {
        "Deployment" => {
            set_if_absent(spec, "replicas", json!(1));
            set_if_absent(spec, "revisionHistoryLimit", json!(10));
            set_if_absent(spec, "progressDeadlineSeconds", json!(600));
            let strategy = object_at(spec, "strategy");
            set_if_absent(strategy, "type", json!("RollingUpdate"));
            if text(strategy, "type") == "RollingUpdate" {
                let rolling = object_at(strategy, "rollingUpdate");
                set_if_absent(rolling, "maxUnavailable", json!("25%"));
                set_if_absent(rolling, "maxSurge", json!("25%"));
            }
            json!({})
        }
        "ReplicaSet" => {
            set_if_absent(spec, "replicas", json!(1));
            json!({"replicas": 0})
        }
        "StatefulSet" => {
            stateful_set(spec);
            json!({"replicas": 0, "availableReplicas": 0})
        }
        _ => {
            set_if_absent(spec, "revisionHistoryLimit", json!(10));
            let strategy = object_at(spec, "updateStrategy");
            set_if_absent(strategy, "type", json!("RollingUpdate"));
            if text(strategy, "type") == "RollingUpdate" {
                let rolling = object_at(strategy, "rollingUpdate");
                set_if_absent(rolling, "maxUnavailable", json!(1));
                set_if_absent(rolling, "maxSurge", json!(0));
            }
            json!({"currentNumberScheduled": 0, "desiredNumberScheduled": 0, "numberMisscheduled": 0, "numberReady": 0})
        }
    };
    set_if_absent(object, "status", status);
}

fn stateful_set(spec: &mut Value) {
    set_if_absent(spec, "serviceName", json!(""));
    set_if_absent(spec, "podManagementPolicy", json!("OrderedReady"));
    set_if_absent(spec, "replicas", json!(1));
    set_if_absent(spec, "revisionHistoryLimit", json!(10));
    let strategy = object_at(spec, "updateStrategy");
    if text(strategy, "type").is_empty() {
        set_if_absent(strategy, "type", json!("RollingUpdate"));
        set_if_absent(strategy, "rollingUpdate", json!({}));
    }
    if text(strategy, "type") == "RollingUpdate"
        && let Some(rolling) = strategy.get_mut("rollingUpdate")
    {
        set_if_absent(rolling, "partition", json!(0));
    }
    let retention = object_at(spec, "persistentVolumeClaimRetentionPolicy");
    set_if_absent(retention, "whenDeleted", json!("Retain"));
    set_if_absent(retention, "whenScaled", json!("Retain"));
    for claim in items(spec, "volumeClaimTemplates") {
        set_if_absent(claim, "apiVersion", json!("v1"));
        set_if_absent(claim, "kind", json!("PersistentVolumeClaim"));
        pod_defaults::claim_spec(object_at(claim, "spec"));
        set_if_absent(object_at(claim, "status"), "phase", json!("Pending"));
    }
}

fn job_spec(spec: &mut Value) {
    if spec.get("completions").is_none() && spec.get("parallelism").is_none() {
        set_if_absent(spec, "completions", json!(1));
    }
    set_if_absent(spec, "parallelism", json!(1));
    let limit = if spec.get("backoffLimitPerIndex").is_some() {
        i32::MAX
    } else {
        6
    };
    set_if_absent(spec, "backoffLimit", json!(limit));
    set_if_absent(spec, "completionMode", json!("NonIndexed"));
    set_if_absent(spec, "suspend", json!(false));
    let replacement = if spec.get("podFailurePolicy").is_some() {
        "Failed"
    } else {
        "TerminatingOrFailed"
    };
    set_if_absent(spec, "podReplacementPolicy", json!(replacement));
    set_if_absent(spec, "manualSelector", json!(false));
    job_template(spec);
}

/// Sets the defaults that a Job shares with the template in a CronJob.
fn job_template(spec: &mut Value) {
    template(spec);
    if let Some(policy) = spec.get_mut("podFailurePolicy") {
        for pattern in items(policy, "rules").flat_map(|rule| items(rule, "onPodConditions")) {
            set_if_absent(pattern, "status", json!("True"));
        }
    }
}

fn cron_job(object: &mut Value) {
    let spec = object_at(object, "spec");
    set_if_absent(spec, "concurrencyPolicy", json!("Allow"));
    set_if_absent(spec, "suspend", json!(false));
    set_if_absent(spec, "successfulJobsHistoryLimit", json!(3));
    set_if_absent(spec, "failedJobsHistoryLimit", json!(1));
    // The server sets the Job's other defaults when it creates the Job.
    if let Some(job) = spec.get_mut("jobTemplate") {
        set_if_absent(job, "metadata", json!({}));
        job_template(object_at(job, "spec"));
    }
    set_if_absent(object, "status", json!({}));
}

fn role_binding(object: &mut Value) {
    const GROUP: &str = "rbac.authorization.k8s.io";
    set_if_absent(object_at(object, "roleRef"), "apiGroup", json!(GROUP));
    for subject in items(object, "subjects") {
        if matches!(text(subject, "kind").as_str(), "User" | "Group") {
            set_if_absent(subject, "apiGroup", json!(GROUP));
        }
    }
}

fn networking(kind: &str, object: &mut Value) {
    match kind {
        "NetworkPolicy" => {
            let spec = object_at(object, "spec");
            object_at(spec, "podSelector");
            let egress = spec
                .get("egress")
                .and_then(Value::as_array)
                .is_some_and(|a| !a.is_empty());
            let types = if egress {
                json!(["Ingress", "Egress"])
            } else {
                json!(["Ingress"])
            };
            set_if_absent(spec, "policyTypes", types);
            for direction in ["ingress", "egress"] {
                for rule in items(spec, direction) {
                    items(rule, "ports")
                        .for_each(|port| set_if_absent(port, "protocol", json!("TCP")));
                }
            }
        }
        "IngressClass" => {
            if let Some(parameters) = object.pointer_mut("/spec/parameters") {
                set_if_absent(parameters, "scope", json!("Cluster"));
            }
        }
        "Ingress" => set_if_absent(object_at(object, "status"), "loadBalancer", json!({})),
        _ => {}
    }
}

/// Sets the template generation annotation, which DaemonSets used before they had revisions.
fn template_generation(object: &mut Value) {
    let metadata = object_at(object, "metadata");
    set_if_absent(
        object_at(metadata, "annotations"),
        "deprecated.daemonset.template.generation",
        json!("1"),
    );
}

fn autoscaler(version: &str, object: &mut Value) {
    let spec = object_at(object, "spec");
    set_if_absent(spec, "minReplicas", json!(1));
    if version == "v1" {
        set_if_absent(spec, "targetCPUUtilizationPercentage", json!(80));
        set_if_absent(
            object,
            "status",
            json!({"currentReplicas": 0, "desiredReplicas": 0}),
        );
        return;
    }
    set_if_absent(
        spec,
        "metrics",
        json!([{"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}}]),
    );
    if let Some(behavior) = spec.get_mut("behavior") {
        let up = object_at(behavior, "scaleUp");
        set_if_absent(up, "stabilizationWindowSeconds", json!(0));
        set_if_absent(up, "selectPolicy", json!("Max"));
        let pods = json!([{"type": "Pods", "value": 4, "periodSeconds": 15}, {"type": "Percent", "value": 100, "periodSeconds": 15}]);
        set_if_absent(up, "policies", pods);
        let down = object_at(behavior, "scaleDown");
        set_if_absent(down, "selectPolicy", json!("Max"));
        set_if_absent(
            down,
            "policies",
            json!([{"type": "Percent", "value": 100, "periodSeconds": 15}]),
        );
    }
    let status = object_at(object, "status");
    set_if_absent(status, "desiredReplicas", json!(0));
    set_if_absent(status, "currentMetrics", Value::Null);
}

fn storage(kind: &str, object: &mut Value) {
    match kind {
        "StorageClass" => {
            set_if_absent(object, "reclaimPolicy", json!("Delete"));
            set_if_absent(object, "volumeBindingMode", json!("Immediate"));
        }
        "CSIDriver" => {
            let spec = object_at(object, "spec");
            for (name, value) in [
                ("attachRequired", true),
                ("podInfoOnMount", false),
                ("storageCapacity", false),
                ("requiresRepublish", false),
                ("seLinuxMount", false),
            ] {
                set_if_absent(spec, name, json!(value));
            }
            set_if_absent(spec, "fsGroupPolicy", json!("ReadWriteOnceWithFSType"));
            set_if_absent(spec, "volumeLifecycleModes", json!(["Persistent"]));
        }
        _ => {}
    }
}

fn flow_control(kind: &str, spec: &mut Value) {
    let set_if_zero = |object: &mut Value, name: &str, value: u32| {
        if object.get(name).is_none_or(crate::default::is_zero) {
            set_always(object, name, json!(value));
        }
    };
    if kind == "FlowSchema" {
        set_if_zero(spec, "matchingPrecedence", 1000);
        for rule in items(spec, "rules").flat_map(|rule| items(rule, "resourceRules")) {
            set_if_absent(rule, "namespaces", Value::Null);
        }
    }
    for (name, shares) in [("exempt", 0), ("limited", 30)] {
        if let Some(level) = spec.get_mut(name) {
            set_if_absent(level, "nominalConcurrencyShares", json!(shares));
            set_if_absent(level, "lendablePercent", json!(0));
        }
    }
    if let Some(queuing) = spec.pointer_mut("/limited/limitResponse/queuing") {
        for (name, value) in [("handSize", 8), ("queues", 64), ("queueLengthLimit", 50)] {
            set_if_zero(queuing, name, value);
        }
    }
}

fn admission(kind: &str, object: &mut Value) {
    let set_match_defaults = |criteria: &mut Value| {
        set_if_absent(criteria, "matchPolicy", json!("Equivalent"));
        set_if_absent(criteria, "namespaceSelector", json!({}));
        set_if_absent(criteria, "objectSelector", json!({}));
        for name in ["resourceRules", "excludeResourceRules", "rules"] {
            items(criteria, name).for_each(|rule| set_if_absent(rule, "scope", json!("*")));
        }
    };
    match kind {
        "ValidatingWebhookConfiguration" | "MutatingWebhookConfiguration" => {
            for hook in items(object, "webhooks") {
                set_match_defaults(hook);
                set_if_absent(hook, "failurePolicy", json!("Fail"));
                set_if_absent(hook, "timeoutSeconds", json!(10));
                if kind == "MutatingWebhookConfiguration" {
                    set_if_absent(hook, "reinvocationPolicy", json!("Never"));
                }
                if let Some(service) = hook.pointer_mut("/clientConfig/service") {
                    set_if_absent(service, "port", json!(443));
                }
            }
        }
        "ValidatingAdmissionPolicy" | "MutatingAdmissionPolicy" => {
            let spec = object_at(object, "spec");
            set_if_absent(spec, "failurePolicy", json!("Fail"));
            if let Some(constraints) = spec.get_mut("matchConstraints") {
                set_match_defaults(constraints);
            }
        }
        "ValidatingAdmissionPolicyBinding" | "MutatingAdmissionPolicyBinding" => {
            if let Some(resources) = object.pointer_mut("/spec/matchResources") {
                set_match_defaults(resources);
            }
        }
        _ => {}
    }
}

fn custom_resource_definition(object: &mut Value) {
    let spec = object_at(object, "spec");
    set_if_absent(spec, "conversion", json!({"strategy": "None"}));
    if let Some(service) = spec.pointer_mut("/conversion/webhook/clientConfig/service") {
        set_if_absent(service, "port", json!(443));
    }
    for version in items(spec, "versions") {
        set_if_absent(version, "served", json!(false));
        set_if_absent(version, "storage", json!(false));
        if let Some(schema) = version.pointer_mut("/schema/openAPIV3Schema") {
            definition_schema::canonicalize(schema);
        }
    }
    let names = object_at(spec, "names");
    let kind = text(names, "kind");
    if !kind.is_empty() {
        set_if_absent(names, "singular", json!(kind.to_lowercase()));
        set_if_absent(names, "listKind", json!(format!("{kind}List")));
    }
}

fn template(spec: &mut Value) {
    if let Some(template) = spec.get_mut("template") {
        pod_defaults::template(template);
    }
}

fn copy_labels(object: &mut Value, labels: Option<Value>) {
    if let Some(labels) = labels.filter(|l| l.as_object().is_some_and(|m| !m.is_empty())) {
        set_if_absent(object_at(object, "metadata"), "labels", labels);
    }
}

fn at<'a>(object: &'a Value, pointer: &str) -> Option<&'a Value> {
    object.pointer(pointer)
}

/// Sets a field if it is absent. Null, an empty string and an empty list count as absent, because Go cannot distinguish them from an unset
/// field.
pub(super) fn set_if_absent(object: &mut Value, name: &str, value: Value) {
    let Value::Object(map) = object else { return };
    let absent = match map.get(name) {
        None | Some(Value::Null) => true,
        Some(Value::String(text)) => text.is_empty(),
        Some(Value::Array(items)) => items.is_empty(),
        Some(Value::Object(_) | Value::Bool(_) | Value::Number(_)) => false,
    };
    if absent {
        map.insert(name.to_owned(), value);
    }
}

pub(super) fn set_always(object: &mut Value, name: &str, value: Value) {
    if let Value::Object(map) = object {
        map.insert(name.to_owned(), value);
    }
}

fn remove(object: &mut Value, name: &str) {
    if let Value::Object(map) = object {
        map.remove(name);
    }
}

/// Returns the object under a name, and creates it if it is absent. A value of another type stays unchanged, and later calls set nothing
/// in it.
pub(super) fn object_at<'a>(object: &'a mut Value, name: &str) -> &'a mut Value {
    match object {
        Value::Object(map) => map.entry(name).or_insert_with(|| Value::Object(Map::new())),
        other => other,
    }
}

/// Returns the items of the list under a name. Yields nothing if the field is not a list.
pub(super) fn items<'a>(object: &'a mut Value, name: &str) -> impl Iterator<Item = &'a mut Value> {
    object
        .get_mut(name)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
}

pub(super) fn text(object: &Value, name: &str) -> String {
    object
        .get(name)
        .and_then(Value::as_str)
        .unwrap_or_default()
        .to_owned()
}

/// Returns whether a quantity is present and nonzero.
pub(super) fn is_positive(value: Option<&Value>) -> bool {
    value.is_some_and(|v| Quantity::from_json(v).is_ok_and(|q| q.as_integer() != Some(0)))
}
