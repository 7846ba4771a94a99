//! The formats, ranges and allowed values of the fields of built-in kinds. `api_conformance::mistakes` compares them with a real server.

use serde_json::Value;

use super::field_rules::Rule::{
    self, Below, ExactlyOne, Forbids, Needs, OneOf, Range, Required, Selector, Text,
};
use super::field_rules::{self as check, Table};
use super::rules::{list, text};
use crate::quantity::Quantity;
use crate::{metadata, names};

const LABEL: Rule = Text(metadata::dns_label_error);
const SUBDOMAIN: Rule = Text(metadata::dns_name_error);
const QUALIFIED: Rule = Text(names::label_key_error);
const LABEL_VALUE: Rule = Text(names::label_value_error);
const ADDRESS: Rule = Text(check::address);
const RELATIVE: Rule = Text(check::relative_path);
const PORT: Rule = Rule::Value(check::port);
const MODE: Rule = Rule::Value(check::file_mode);
const SHARE: Rule = Rule::Value(check::share);
const NOT_NEGATIVE: Rule = Range(0, i64::MAX);
const POSITIVE: Rule = Range(1, i64::MAX);
const USER: Rule = Range(0, i32::MAX as i64);
const ACCESS_MODE: Rule = OneOf(&[
    "ReadOnlyMany",
    "ReadWriteMany",
    "ReadWriteOnce",
    "ReadWriteOncePod",
]);

/// Returns the rules for a new object of a kind, apart from those of its Pod template.
pub(super) fn of_kind(group: &str, kind: &str) -> Table {
    match (group, kind) {
        ("", "Service") => &[("spec", Below(SERVICE))],
        ("", "PersistentVolume") => &[("spec", Below(PERSISTENT_VOLUME))],
        ("apiextensions.k8s.io", "CustomResourceDefinition") => &[(
            "spec.versions.*.additionalPrinterColumns.*.format",
            OneOf(&[
                "byte",
                "date",
                "date-time",
                "double",
                "float",
                "int32",
                "int64",
                "password",
            ]),
        )],
        ("apps", "Deployment") => DEPLOYMENT,
        ("apps", "StatefulSet") => STATEFUL_SET,
        ("apps", "DaemonSet") => DAEMON_SET,
        ("batch", "Job") => &[("spec", Below(JOB))],
        ("batch", "CronJob") => CRON_JOB,
        ("networking.k8s.io", "Ingress") => INGRESS,
        ("networking.k8s.io", "NetworkPolicy") => NETWORK_POLICY,
        ("policy", "PodDisruptionBudget") => &[
            ("spec.minAvailable|maxUnavailable", SHARE),
            ("spec.selector", Selector),
        ],
        _ => &[],
    }
}

/// The rules that hold only when an object is created. An update drops or keeps these fields by rules of its own.
pub(super) fn of_creation(group: &str, kind: &str) -> Table {
    match (group, kind) {
        ("", "Service") => &[("spec", Below(NEW_SERVICE))],
        ("batch", "CronJob") => &[(
            "metadata.name",
            Text(|name| (name.len() > 52).then(|| "must be no more than 52 characters".to_owned())),
        )],
        _ => &[],
    }
}

#[rustfmt::skip]
pub(super) const POD: Table = &[
    ("", Needs(|pod| text(pod, "dnsPolicy") == "None", "dnsConfig", "must provide `dnsConfig` when `dnsPolicy` is None")),
    ("affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.*", Below(WEIGHT)),
    ("affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.*.preference", Below(NODE_TERM)),
    ("affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution", Below(NODE_SELECTOR)),
    ("affinity.podAffinity|podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.*", Below(WEIGHT)),
    ("affinity.podAffinity|podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.*.podAffinityTerm", Required),
    ("affinity.podAffinity|podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.*.podAffinityTerm", Below(POD_TERM)),
    ("affinity.podAffinity|podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.*", Below(POD_TERM)),
    ("containers|initContainers.*", Below(CONTAINER)),
    ("dnsConfig.nameservers.*", ADDRESS),
    ("dnsConfig.options.*.name", Required),
    ("hostAliases.*.hostnames.*", SUBDOMAIN),
    ("hostAliases.*.ip", Required),
    ("hostAliases.*.ip", ADDRESS),
    ("initContainers.*", Below(INIT_CONTAINER)),
    ("os.name", OneOf(&["linux", "windows"])),
    ("preemptionPolicy", OneOf(&["Never", "PreemptLowerPriority"])),
    ("priorityClassName|runtimeClassName", SUBDOMAIN),
    ("readinessGates.*.conditionType", QUALIFIED),
    ("securityContext", Below(SECURITY)),
    ("securityContext.fsGroup", USER),
    ("securityContext.fsGroupChangePolicy", OneOf(&["Always", "OnRootMismatch"])),
    ("securityContext.supplementalGroups.*", USER),
    ("securityContext.sysctls.*.name", Required),
    ("tolerations.*", Below(TOLERATION)),
    ("topologySpreadConstraints.*.labelSelector", Selector),
    ("topologySpreadConstraints.*.maxSkew|minDomains", POSITIVE),
    ("topologySpreadConstraints.*.maxSkew|topologyKey|whenUnsatisfiable", Required),
    ("topologySpreadConstraints.*.nodeAffinityPolicy|nodeTaintsPolicy", OneOf(&["Honor", "Ignore"])),
    ("topologySpreadConstraints.*.whenUnsatisfiable", OneOf(&["DoNotSchedule", "ScheduleAnyway"])),
    ("volumes.*", Below(VOLUME)),
];

pub(super) const TEMPLATE: Table = &[("metadata.annotations", Rule::Value(check::annotation_keys))];

/// The rules for an expression of a label selector.
pub(super) const EXPRESSION: Table = &[
    ("key", Required),
    ("key", QUALIFIED),
    ("values.*", LABEL_VALUE),
];

const WEIGHT: Table = &[("weight", Required), ("weight", Range(1, 100))];

#[rustfmt::skip]
const NODE_SELECTOR: Table = &[
    ("nodeSelectorTerms", Required),
    ("nodeSelectorTerms.*", Below(NODE_TERM)),
    ("nodeSelectorTerms.*.matchExpressions.*.values.*", LABEL_VALUE),
];

#[rustfmt::skip]
const NODE_TERM: Table = &[
    ("matchExpressions.*", Rule::Value(check::operands)),
    ("matchExpressions.*.key", QUALIFIED),
    ("matchExpressions.*.key|operator", Required),
    ("matchExpressions.*.operator", OneOf(&["DoesNotExist", "Exists", "Gt", "In", "Lt", "NotIn"])),
];

#[rustfmt::skip]
const POD_TERM: Table = &[
    ("labelSelector|namespaceSelector", Selector),
    ("namespaces.*", LABEL),
    ("topologyKey", Required),
    ("topologyKey", QUALIFIED),
];

#[rustfmt::skip]
const TOLERATION: Table = &[
    ("", Forbids(|one| text(one, "effect") != "NoExecute", "tolerationSeconds", "effect must be 'NoExecute' when `tolerationSeconds` is set")),
    ("", Forbids(|one| text(one, "operator") == "Exists", "value", "value must be empty when `operator` is 'Exists'")),
    ("", Needs(|one| text(one, "operator") != "Exists", "key", "operator must be Exists when `key` is empty")),
    ("value", LABEL_VALUE),
];

#[rustfmt::skip]
const SECURITY: Table = &[
    ("appArmorProfile|seccompProfile", Forbids(|one| text(one, "type") != "Localhost", "localhostProfile", "can only be set when the type is Localhost")),
    ("appArmorProfile|seccompProfile", Needs(|one| text(one, "type") == "Localhost" && one.get("localhostProfile").is_none(), "localhostProfile", "must be set when the type is Localhost")),
    ("appArmorProfile|seccompProfile.type", Required),
    ("appArmorProfile|seccompProfile.type", OneOf(&["Localhost", "RuntimeDefault", "Unconfined"])),
    ("runAsGroup|runAsUser", USER),
];

#[rustfmt::skip]
const CONTAINER: Table = &[
    ("env.*.valueFrom", Below(VARIABLE_SOURCE)),
    ("envFrom.*", ExactlyOne(&["configMapRef", "secretRef"])),
    ("envFrom.*.configMapRef|secretRef.name", Required),
    ("envFrom.*.configMapRef|secretRef.name", Text(|name| metadata::dns_name_error(name.trim_end_matches('-')))),
    ("lifecycle.postStart|preStop", ExactlyOne(&["exec", "httpGet", "sleep", "tcpSocket"])),
    ("lifecycle.postStart|preStop", Below(HANDLER)),
    ("livenessProbe|readinessProbe|startupProbe", Below(HANDLER)),
    ("livenessProbe|startupProbe.terminationGracePeriodSeconds", POSITIVE),
    ("ports.*.name", Text(check::port_name)),
    ("resizePolicy.*.resourceName", OneOf(&["cpu", "memory"])),
    ("resizePolicy.*.restartPolicy", OneOf(&["NotRequired", "RestartContainer"])),
    ("resources.limits|requests", Rule::Value(check::resource_names)),
    ("restartPolicy", OneOf(&["Always", "Never", "OnFailure"])),
    ("securityContext", Below(SECURITY)),
    ("securityContext", Forbids(|one| is(one, "privileged", true) && is(one, "allowPrivilegeEscalation", false), "privileged", "cannot set `allowPrivilegeEscalation` to false and `privileged` to true")),
    ("securityContext.procMount", OneOf(&["Default", "Unmasked"])),
    ("volumeMounts.*.mountPropagation", OneOf(&["Bidirectional", "HostToContainer", "None"])),
    ("volumeMounts.*.subPath|subPathExpr", RELATIVE),
];

const SIDECAR_ONLY: &str = "may not be set for init containers without restartPolicy=Always";

#[rustfmt::skip]
const INIT_CONTAINER: Table = &[
    ("", Forbids(runs_once, "lifecycle", SIDECAR_ONLY)),
    ("", Forbids(runs_once, "livenessProbe", SIDECAR_ONLY)),
    ("", Forbids(runs_once, "readinessProbe", SIDECAR_ONLY)),
    ("", Forbids(runs_once, "startupProbe", SIDECAR_ONLY)),
];

#[rustfmt::skip]
const VARIABLE_SOURCE: Table = &[
    ("", ExactlyOne(&["configMapKeyRef", "fieldRef", "fileKeyRef", "resourceFieldRef", "secretKeyRef"])),
    ("configMapKeyRef|secretKeyRef.key", Text(metadata::config_key_error)),
    ("configMapKeyRef|secretKeyRef.name", Required),
    ("configMapKeyRef|secretKeyRef.name", SUBDOMAIN),
    ("fieldRef.apiVersion", OneOf(&["v1"])),
    ("fieldRef.fieldPath", Text(check::variable_field)),
    ("resourceFieldRef.resource", Text(check::resource_field)),
];

#[rustfmt::skip]
const HANDLER: Table = &[
    ("exec.command", Required),
    ("grpc|httpGet|tcpSocket.port", Required),
    ("grpc|httpGet|tcpSocket.port", PORT),
    ("httpGet.httpHeaders.*.name", Required),
    ("httpGet.httpHeaders.*.name", Text(check::header_name)),
    ("httpGet.scheme", OneOf(&["HTTP", "HTTPS"])),
    ("sleep.seconds", NOT_NEGATIVE),
];

#[rustfmt::skip]
const VOLUME: Table = &[
    ("", Below(FILES)),
    ("", Below(SHARED_SOURCES)),
    ("configMap|downwardAPI|projected|secret.defaultMode", MODE),
    ("emptyDir.sizeLimit", Rule::Value(|size| Quantity::from_json(size).is_ok_and(Quantity::is_negative).then(|| "must not be negative".to_owned()))),
    ("ephemeral.volumeClaimTemplate", Required),
    ("ephemeral.volumeClaimTemplate.spec", Required),
    ("ephemeral.volumeClaimTemplate.spec", Below(CLAIM)),
    ("ephemeral.volumeClaimTemplate.spec.accessModes|resources", Required),
    ("ephemeral.volumeClaimTemplate.spec.resources.requests", Required),
    ("ephemeral.volumeClaimTemplate.spec.resources.requests.storage", Required),
    ("projected.sources.*", Below(FILES)),
    ("projected.sources.*.configMap|secret.name", Required),
    ("projected.sources.*.serviceAccountToken.expirationSeconds", Range(600, 1 << 32)),
    ("projected.sources.*.serviceAccountToken.path", Required),
];

#[rustfmt::skip]
const FILES: Table = &[
    ("configMap|downwardAPI|secret.items.*.mode", MODE),
    ("configMap|downwardAPI|secret.items.*.path", Required),
    ("configMap|downwardAPI|secret.items.*.path", RELATIVE),
    ("configMap|secret.items.*.key", Required),
    ("downwardAPI.items.*", ExactlyOne(&["fieldRef", "resourceFieldRef"])),
    ("downwardAPI.items.*.fieldRef.fieldPath", Required),
    ("downwardAPI.items.*.fieldRef.fieldPath", Text(check::file_field)),
    ("downwardAPI.items.*.resourceFieldRef.containerName|resource", Required),
    ("downwardAPI.items.*.resourceFieldRef.resource", Text(check::resource_field)),
];

/// The sources that a Pod's volume and a PersistentVolume have in common.
#[rustfmt::skip]
const SHARED_SOURCES: Table = &[
    ("csi.driver", Required),
    ("csi.driver", Text(|name| metadata::dns_name_error(&name.to_lowercase()))),
    ("hostPath|local|nfs.path", Required),
    ("hostPath|local.path", Text(check::no_backsteps)),
    ("hostPath.type", OneOf(&["BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket"])),
    ("nfs.path", Text(check::absolute_path)),
    ("nfs.server", Required),
];

#[rustfmt::skip]
const STORAGE: Table = &[
    ("accessModes", Rule::Value(|modes| modes.as_array().filter(|all| all.len() > 1 && all.iter().any(|one| one == "ReadWriteOncePod") && all.iter().any(|one| one != "ReadWriteOncePod")).map(|_| "may not use ReadWriteOncePod with other access modes".to_owned()))),
    ("accessModes.*", ACCESS_MODE),
    ("storageClassName", SUBDOMAIN),
    ("volumeMode", OneOf(&["Block", "Filesystem"])),
];

#[rustfmt::skip]
pub(super) const CLAIM: Table = &[
    ("", Below(STORAGE)),
    ("resources.requests.storage", Rule::Value(positive_size)),
    ("selector", Selector),
];

#[rustfmt::skip]
const PERSISTENT_VOLUME: Table = &[
    ("", Below(SHARED_SOURCES)),
    ("", Below(STORAGE)),
    ("", Needs(|spec| spec.get("local").is_some(), "nodeAffinity", "Local volume requires node affinity")),
    ("capacity.storage", Rule::Value(positive_size)),
    ("csi.volumeHandle", Required),
    ("nodeAffinity.required", Required),
    ("nodeAffinity.required", Below(NODE_SELECTOR)),
    ("persistentVolumeReclaimPolicy", OneOf(&["Delete", "Recycle", "Retain"])),
];

const NO_DEADLINE: Rule = Forbids(
    |_| true,
    "activeDeadlineSeconds",
    "activeDeadlineSeconds is not supported in this workload",
);

#[rustfmt::skip]
const ROLLING_UPDATE: Table = &[
    ("", Rule::Value(|update| (check::is_zero(update.get("maxSurge")) && check::is_zero(update.get("maxUnavailable"))).then(|| "`maxUnavailable` may not be 0 when `maxSurge` is 0".to_owned()))),
    ("maxSurge", Rule::Value(check::count_or_percent)),
    ("maxUnavailable", SHARE),
];

#[rustfmt::skip]
const DEPLOYMENT: Table = &[
    ("spec.strategy.rollingUpdate", Below(ROLLING_UPDATE)),
    ("spec.template.spec", NO_DEADLINE),
];

#[rustfmt::skip]
const DAEMON_SET: Table = &[
    ("spec.template.spec", NO_DEADLINE),
    ("spec.updateStrategy.rollingUpdate", Below(ROLLING_UPDATE)),
];

#[rustfmt::skip]
const STATEFUL_SET: Table = &[
    ("metadata.name", LABEL),
    ("spec.ordinals.start", NOT_NEGATIVE),
    ("spec.persistentVolumeClaimRetentionPolicy.whenDeleted|whenScaled", OneOf(&["Delete", "Retain"])),
    ("spec.serviceName", LABEL),
    ("spec.template.spec", NO_DEADLINE),
    ("spec.updateStrategy", Forbids(|one| text(one, "type") == "OnDelete", "rollingUpdate", "only allowed for updateStrategy 'RollingUpdate'")),
    ("spec.updateStrategy.rollingUpdate.partition", NOT_NEGATIVE),
];

#[rustfmt::skip]
const JOB: Table = &[
    ("", Needs(|job| text(job, "completionMode") == "Indexed", "completions", "when completion mode is Indexed")),
    ("completionMode", OneOf(&["Indexed", "NonIndexed"])),
    ("podFailurePolicy.rules.*", ExactlyOne(&["onExitCodes", "onPodConditions"])),
    ("podFailurePolicy.rules.*.action", Required),
    ("podFailurePolicy.rules.*.action", OneOf(&["Count", "FailIndex", "FailJob", "Ignore"])),
    ("podFailurePolicy.rules.*.onExitCodes.operator", OneOf(&["In", "NotIn"])),
    ("podFailurePolicy.rules.*.onExitCodes.operator|values", Required),
    ("podReplacementPolicy", OneOf(&["Failed", "TerminatingOrFailed"])),
];

#[rustfmt::skip]
const CRON_JOB: Table = &[
    ("spec.jobTemplate.spec", Below(JOB)),
    ("spec.schedule", Text(check::schedule)),
    ("spec.startingDeadlineSeconds", NOT_NEGATIVE),
    ("spec.timeZone", Text(check::time_zone)),
];

#[rustfmt::skip]
const SERVICE: Table = &[
    ("clusterIP", Text(|address| check::address(address).filter(|_| address != "None"))),
    ("externalIPs.*", ADDRESS),
    ("externalName", Text(|name| metadata::dns_name_error(name.strip_suffix('.').unwrap_or(name)))),
    ("externalTrafficPolicy|internalTrafficPolicy", OneOf(&["Cluster", "Local"])),
    ("ipFamilies.*", OneOf(&["IPv4", "IPv6"])),
    ("ipFamilyPolicy", OneOf(&["PreferDualStack", "RequireDualStack", "SingleStack"])),
    ("loadBalancerClass", QUALIFIED),
    ("loadBalancerSourceRanges.*", Text(check::network)),
    ("ports.*.appProtocol", QUALIFIED),
    ("ports.*.nodePort", Range(0, 65535)),
    ("ports.*.targetPort", PORT),
    ("sessionAffinityConfig.clientIP.timeoutSeconds", Range(1, 86400)),
    ("trafficDistribution", OneOf(&["PreferClose", "PreferSameNode", "PreferSameZone"])),
];

const BALANCER_ONLY: &str = "may only be used when `type` is 'LoadBalancer'";

#[rustfmt::skip]
const NEW_SERVICE: Table = &[
    ("", Forbids(|spec| is_exposed(spec) && text(spec, "clusterIP") == "None", "clusterIP", "may not be set to 'None' for LoadBalancer and NodePort services")),
    ("", Forbids(|spec| !is_exposed(spec) && list(spec, "externalIPs").is_empty(), "externalTrafficPolicy", "may only be set for externally-accessible services")),
    ("", Forbids(is_no_balancer, "allocateLoadBalancerNodePorts", BALANCER_ONLY)),
    ("", Forbids(is_no_balancer, "loadBalancerClass", BALANCER_ONLY)),
    ("", Forbids(is_no_balancer, "loadBalancerSourceRanges", BALANCER_ONLY)),
];

/// The rules for a Service that has the type ClusterIP, and has had it before.
pub(super) const INTERNAL_SERVICE: Table = &[(
    "ports.*",
    Forbids(
        |port| !check::is_zero(port.get("nodePort")),
        "nodePort",
        "may not be used when `type` is 'ClusterIP'",
    ),
)];

#[rustfmt::skip]
const INGRESS: Table = &[
    ("spec.defaultBackend", Below(BACKEND)),
    ("spec.ingressClassName", SUBDOMAIN),
    ("spec.rules.*.host", Text(|host| check::address(host).is_none().then(|| "must be a DNS name, not an IP address".to_owned()))),
    ("spec.rules.*.http.paths", Required),
    ("spec.rules.*.http.paths.*", Rule::Value(check::ingress_path)),
    ("spec.rules.*.http.paths.*.backend", Below(BACKEND)),
    ("spec.tls.*.hosts.*", Text(check::host)),
    ("spec.tls.*.secretName", SUBDOMAIN),
];

#[rustfmt::skip]
const BACKEND: Table = &[
    ("", ExactlyOne(&["resource", "service"])),
    ("resource.kind|name", Required),
    ("service.name", LABEL),
    ("service.name|port", Required),
    ("service.port", Rule::Value(|port| (text(port, "name").is_empty() == check::is_zero(port.get("number"))).then(|| "must have either a name or a number".to_owned()))),
    ("service.port.name", Text(check::port_name)),
    ("service.port.number", Range(0, 65535)),
];

#[rustfmt::skip]
const NETWORK_POLICY: Table = &[
    ("spec.egress|ingress.*.from|to.*.ipBlock.cidr", Required),
    ("spec.egress|ingress.*.from|to.*.ipBlock.cidr", Text(check::network)),
    ("spec.egress|ingress.*.from|to.*.namespaceSelector|podSelector", Selector),
    ("spec.egress|ingress.*.ports.*.port", PORT),
    ("spec.egress|ingress.*.ports.*.protocol", OneOf(&["SCTP", "TCP", "UDP"])),
    ("spec.podSelector", Selector),
    ("spec.policyTypes.*", OneOf(&["Egress", "Ingress"])),
];

fn is(object: &Value, field: &str, value: bool) -> bool {
    object.get(field) == Some(&Value::Bool(value))
}

fn runs_once(container: &Value) -> bool {
    text(container, "restartPolicy") != "Always"
}

fn is_exposed(service: &Value) -> bool {
    matches!(text(service, "type"), "LoadBalancer" | "NodePort")
}

fn is_no_balancer(service: &Value) -> bool {
    text(service, "type") != "LoadBalancer"
}

fn positive_size(size: &Value) -> Option<String> {
    let (size, zero) = (
        Quantity::from_json(size).ok()?,
        Quantity::from_json(&0.into()).ok()?,
    );
    (size <= zero).then(|| "must be greater than zero".to_owned())
}
