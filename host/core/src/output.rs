//! Validates a handler's output before the host executes any of it.

use std::collections::{BTreeMap, BTreeSet};

use crate::desired::Content;
use crate::desired::check::Defaults;
use crate::desired::writes::check_writes;
use crate::document::Document;
use crate::fault::{Fault, FaultKind};
use crate::handler::{HandlerOutput, Outcome};
use crate::layers;
use crate::partition;
use crate::plan::{self, InvalidRequest, Plan, namespace_of};
use crate::request::{
    ConfigOperation, ConfigVerb, ExecRequest, ExecuteStrategy, ExtensionRequest, KubernetesRequest,
    KubernetesVerb, ObjectKey, ObjectRef, Operation, Request, SecretRequest, SecretVerb,
};
use crate::text::quoted;

/// The maximum length of a request name or group name, in bytes.
pub const MAX_NAME: usize = 256;

/// The maximum length of the name, verb and target of an extension request, in bytes.
pub(crate) const MAX_EXTENSION_TEXT: usize = 1024;

/// The targets of a run's applies so far, each with the phase that sent the apply. A subresource has its own field owners on the server, so
/// it counts separately from its object.
pub type AppliedObjects = BTreeMap<(ObjectKey, Option<String>), String>;

/// The context for validating an output.
#[derive(Debug, Clone, Copy)]
pub struct OutputRules<'a> {
    /// The objects of the run.
    pub members: &'a [ObjectRef],
    /// True if the handler received a list of objects.
    pub is_batch: bool,
    /// The maximum number of requests.
    pub max_requests: usize,
    /// The objects that earlier phases of the run applied to.
    pub applied: &'a AppliedObjects,
    /// True if the handler is a leaf of a [machine](crate::machine)'s tree. A leaf may run again, wait, and name the next phase.
    pub is_leaf: bool,
    /// True if the handler is a leaf with `once`. Only then can the host promise to send a request at most once.
    pub is_once: bool,
    /// The rule that allows or forbids a [desired set](crate::desired).
    pub sets: SetRule<'a>,
    /// The namespace of the default store [partition]. Empty for the partition that ClusterConfigurators share.
    pub partition: &'a str,
}

impl OutputRules<'_> {
    /// Returns the default namespace for requests that do not specify a namespace.
    fn namespace(&self) -> &str {
        self.members.first().map_or("", |member| &member.namespace)
    }
}

/// The rule that allows a handler to return a desired set, or the reason that forbids it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SetRule<'a> {
    /// The handler may return a set.
    Allowed,
    /// The Configurator does not declare sets.
    Undeclared,
    /// The handler belongs to a node whose requests the host sends at most once.
    Once,
    /// The handler only evaluates a check of a stable phase.
    Check,
    /// The object is being deleted.
    Deletion,
    /// The named earlier phase of the run has already returned a set.
    AlreadyReturned(&'a str),
}

/// Checks an output.
///
/// # Errors
/// Fails with the first problem found, and names the requests involved. The kind is [`FaultKind::UnsupportedResourceOperation`] if this
/// host does not support the output, and [`FaultKind::ResourceGeneric`] otherwise. A handler is a pure function, so the host retries
/// neither fault.
pub fn check(output: &HandlerOutput, rules: OutputRules<'_>) -> Result<(), Fault> {
    check_outcome(output, rules.is_leaf)?;
    if output.desired.is_some() {
        check_set(rules)?;
    }
    let requests = &output.requests.resource_requests;
    check_requests(requests, output.requests.execute_strategy, rules)?;
    if let Some(set) = &output.desired {
        let defaults = Defaults {
            namespace: match rules.members.first() {
                // Of the cluster-scoped owners, only a Namespace may have entries that omit their namespace.
                Some(owner) if owner.namespace.is_empty() => &owner.name,
                _ => rules.namespace(),
            },
            partition: rules.partition,
        };
        check_writes(set, requests, defaults).map_err(invalid)?;
        for entry in &set.entries {
            if let Content::Kubernetes(object) = &entry.content {
                check_exact(object, || format!("the entry {}", quoted(&entry.name)))?;
            }
        }
    }
    let args = output.pass_through_args.iter().map(|(name, _)| name);
    check_distinct("pass-through arguments", args).map_err(invalid)?;
    let status_targets = output
        .statuses
        .iter()
        .map(|status| ("a status", &status.of));
    let event_targets = output.events.iter().map(|event| ("an event", &event.of));
    for (subject, of) in status_targets.chain(event_targets) {
        check_of_field(of.as_ref(), rules)
            .map_err(|reason| invalid(format!("{subject} {reason}")))?;
        if of.is_none() && rules.is_batch {
            return Err(invalid(format!(
                "{subject} of a batch must name its object in `of`"
            )));
        }
    }
    for status in &output.statuses {
        if !is_object(status.status.as_str()) {
            return Err(invalid("a status must be a JSON object".to_owned()));
        }
        check_exact(&status.status, || "the status".to_owned())?;
    }
    Ok(())
}

fn check_exact(object: &Document, place: impl FnOnce() -> String) -> Result<(), Fault> {
    if object.has_merged_keys() {
        return Err(invalid(format!(
            "{} has two keys that differ only in half a character; cut texts between characters",
            place()
        )));
    }
    object.inexact_integer().map_or(Ok(()), |number| {
        Err(invalid(format!(
            "{} has the integer {number:.40}, which Kubernetes would round; write it as a string",
            place()
        )))
    })
}

/// Checks the reads of a pipeline's step or of a suspended handler.
///
/// # Errors
/// Fails like [`check`], and also if a read is a mutating request.
pub(crate) fn check_reads(reads: &[Request], rules: OutputRules<'_>) -> Result<(), Fault> {
    if let Some(read) = reads.iter().find(|read| !crate::rounds::is_read(read)) {
        return Err(invalid(format!(
            "the read {} may change something; return it in `requests`",
            quoted(&read.name)
        )));
    }
    check_parallel(reads, rules)
}

/// Checks requests that the host executes concurrently.
pub(crate) fn check_parallel(requests: &[Request], rules: OutputRules<'_>) -> Result<(), Fault> {
    check_requests(requests, ExecuteStrategy::Parallel, rules)
}

fn check_requests(
    requests: &[Request],
    strategy: ExecuteStrategy,
    rules: OutputRules<'_>,
) -> Result<(), Fault> {
    if requests.len() > rules.max_requests {
        return Err(invalid(format!(
            "{} requests; limits.requests allows {}",
            requests.len(),
            rules.max_requests
        )));
    }
    check_names(requests)?;
    if strategy == ExecuteStrategy::Graph {
        check_graph(requests)?;
    } else if let Some(request) = requests.iter().find(|request| uses_graph_fields(request)) {
        return Err(invalid(format!(
            "request {:?}: `depends-on` and `ready-when` are valid with the strategy `graph` only",
            request.name
        )));
    }
    check_applies(requests, rules.applied)?;
    for request in requests {
        check_request(request, rules).map_err(|fault| Fault {
            message: format!("request {:?}: {}", request.name, fault.message),
            ..fault
        })?;
        if let Operation::Kubernetes(KubernetesRequest {
            body: Some(body), ..
        }) = &request.operation
        {
            check_exact(body, || format!("the request {}", quoted(&request.name)))?;
        }
    }
    Ok(())
}

fn check_outcome(output: &HandlerOutput, is_leaf: bool) -> Result<(), Fault> {
    if output.next.is_some() && !is_leaf {
        return Err(unsupported(
            "`next` is valid only in the nodes of a machine".to_owned(),
        ));
    }
    if !output.remove_from_plan.is_empty() || !output.reads.is_empty() {
        return Err(unsupported(
            "`remove-from-plan` and `reads` are not valid outside a pipeline".to_owned(),
        ));
    }
    match &output.outcome {
        Outcome::Done => Ok(()),
        Outcome::Failed(_) if output.requests.resource_requests.is_empty() => Ok(()),
        Outcome::Failed(_) => Err(invalid(
            "an output with the outcome `failed` must not have requests".to_owned(),
        )),
        Outcome::Again(_) | Outcome::Wait(_) if is_leaf => Ok(()),
        Outcome::Again(None) => Err(unsupported(
            "the outcome `again` is valid only in the nodes of a machine, or with a delay in a chain".to_owned(),
        )),
        Outcome::Again(Some(_)) => Err(unsupported(
            "the outcome `again` is valid only in the nodes of a machine".to_owned(),
        )),
        Outcome::Wait(_) => Err(unsupported(
            "the outcome `wait` is valid only in the nodes of a machine".to_owned(),
        )),
        Outcome::Stop => Err(unsupported(
            "the outcome `stop` is not valid outside a pipeline".to_owned(),
        )),
    }
}

/// Checks that the handler may return a set. The host checks the content of the set later, because that check needs the API server.
fn check_set(rules: OutputRules<'_>) -> Result<(), Fault> {
    if rules.is_batch {
        return Err(unsupported(
            "`desired` is not valid with batches: a set belongs to one object".to_owned(),
        ));
    }
    match rules.sets {
        SetRule::Allowed => Ok(()),
        SetRule::Undeclared => Err(unsupported(
            "`desired` needs `spec.sets`, which the Configurator does not have".to_owned(),
        )),
        SetRule::Once => Err(unsupported(
            "`desired` is not valid in a node with `once`: the host may repeat the writes of a set"
                .to_owned(),
        )),
        SetRule::Check => Err(unsupported(
            "`desired` is not valid in the handler that checks an event of a stable phase; return the set from the phase's `upkeep`"
                .to_owned(),
        )),
        SetRule::Deletion => Err(unsupported(
            "`desired` is not valid in the phases of a deletion: the host deletes the members"
                .to_owned(),
        )),
        SetRule::AlreadyReturned(phase) => Err(unsupported(format!(
            "`desired` was returned by phase {phase:?} of this run, and a run has one set"
        ))),
    }
}

/// Checks that no name occurs twice. `noun` is the plural that the message uses.
pub(crate) fn check_distinct<'a>(
    noun: &str,
    mut names: impl Iterator<Item = &'a String>,
) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    match names.find(|name| !seen.insert(*name)) {
        Some(name) => Err(format!("two {noun} are named {}", quoted(name))),
        None => Ok(()),
    }
}

fn check_names(requests: &[Request]) -> Result<(), Fault> {
    let mut groups: BTreeMap<&str, &str> = BTreeMap::new();
    for request in requests {
        for name in [Some(&request.name), request.group_by.as_ref()]
            .into_iter()
            .flatten()
        {
            if name.is_empty() || name.len() > MAX_NAME {
                return Err(invalid(format!(
                    "the name {} of a request or group must have 1 to {MAX_NAME} bytes",
                    quoted(name)
                )));
            }
        }
        if let Some(group) = &request.group_by {
            groups.entry(group).or_insert(&request.name);
        }
    }
    let mut seen = BTreeSet::new();
    for request in requests {
        if !seen.insert(request.name.as_str()) {
            return Err(invalid(format!(
                "two requests are named {:?}",
                request.name
            )));
        }
        if let Some(member) = groups.get(request.name.as_str()) {
            return Err(invalid(format!(
                "the request {:?} has the same name as the group of the request {member:?}; rename the request or the group",
                request.name
            )));
        }
    }
    Ok(())
}

fn uses_graph_fields(request: &Request) -> bool {
    !request.depends_on.is_empty() || request.ready_when.is_some()
}

/// Checks that the requests have a valid order, and that no request waits for a result that the host cannot observe.
fn check_graph(requests: &[Request]) -> Result<(), Fault> {
    let order = plan::order_of(requests).map_err(invalid_request)?;
    for (index, request) in requests.iter().enumerate() {
        let reject = |reason: &str| Err(invalid(format!("request {:?}: {reason}", request.name)));
        let is_declarative = request.is_declarative;
        if is_declarative && !order.dependents(index).is_empty() {
            return reject("it is declarative, so no request may depend on it");
        }
        if request.ready_when.is_some() && (is_declarative || !request.operation.returns_object()) {
            return reject(
                "`ready-when` needs an object to check: the request must read or write one Kubernetes object, must not delete it, and must not be declarative",
            );
        }
    }
    Ok(())
}

/// Rejects a second apply to the same object. Each apply states the complete intent, so two applies by one field manager would undo each
/// other.
fn check_applies(requests: &[Request], applied: &AppliedObjects) -> Result<(), Fault> {
    let mut in_output: BTreeMap<(ObjectKey, Option<String>), &str> = BTreeMap::new();
    for (request, kubernetes) in applies(requests) {
        let key = apply_target(kubernetes);
        let target = format!("{:.MAX_NAME$}", kubernetes.to_string());
        if let Some(phase) = applied.get(&key) {
            return Err(invalid(format!(
                "the request {:?} applies to {target}, which phase {phase:?} of this run has applied to",
                request.name
            )));
        }
        if let Some(other) = in_output.insert(key, &request.name) {
            return Err(invalid(format!(
                "the requests {other:?} and {:?} both apply to {target}",
                request.name
            )));
        }
    }
    Ok(())
}

/// Returns the key of an apply in [`AppliedObjects`]. The version is empty, because all API versions address the same object.
pub(crate) fn apply_target(request: &KubernetesRequest) -> (ObjectKey, Option<String>) {
    let mut object = request.object_key();
    object.version.clear();
    (object, request.subresource.clone())
}

/// Returns the server-side applies of a plan.
pub(crate) fn apply_requests(plan: &Plan) -> impl Iterator<Item = (&Request, &KubernetesRequest)> {
    plan.steps.iter().filter_map(|step| apply_of(&step.request))
}

fn applies(requests: &[Request]) -> impl Iterator<Item = (&Request, &KubernetesRequest)> {
    requests.iter().filter_map(apply_of)
}

fn apply_of(request: &Request) -> Option<(&Request, &KubernetesRequest)> {
    match &request.operation {
        Operation::Kubernetes(kubernetes) if kubernetes.verb == KubernetesVerb::Apply => {
            Some((request, kubernetes))
        }
        _ => None,
    }
}

const NO_URL: &str =
    "the URL must use http or https, have a valid host, and contain no credentials";

fn check_request(request: &Request, rules: OutputRules<'_>) -> Result<(), Fault> {
    if request.once && !rules.is_once {
        return Err(unsupported(
            "`once` needs a node of a machine that has `once: true`".to_owned(),
        ));
    }
    if request.is_declarative && !request.operation.is_mutating() {
        return Err(invalid(
            "a declarative request must change something, because no handler receives its response"
                .to_owned(),
        ));
    }
    if request.timeout == Some(std::time::Duration::ZERO) {
        return Err(invalid("the timeout must be greater than zero".to_owned()));
    }
    check_of_field(request.of.as_ref(), rules).map_err(invalid)?;
    check_operation(request, rules.namespace())
}

/// Checks the operation of a request, independently of the rest of the output.
pub(crate) fn check_operation(request: &Request, default_namespace: &str) -> Result<(), Fault> {
    if let Some(namespace) = request.operation.partition() {
        partition::check_name(namespace).map_err(invalid)?;
    }
    match &request.operation {
        Operation::Kubernetes(sent) if request.ready_when.is_some() && sent.inquiry().is_some() => {
            Err(invalid(
                "`ready-when` needs a stored object; check a log, a review or discovery in the handler".to_owned(),
            ))
        }
        // The host checks a Kubernetes request when it prepares to send the request.
        Operation::Kubernetes(_) => Ok(()),
        Operation::Config(config) => {
            if config.operations.is_empty() {
                return Err(invalid(
                    "a config transaction needs an operation".to_owned(),
                ));
            }
            if config.operations.len() > layers::MAX_OPERATIONS {
                return Err(invalid(format!(
                    "the transaction has {} operations; the limit is {}",
                    config.operations.len(),
                    layers::MAX_OPERATIONS
                )));
            }
            config.operations.iter().try_for_each(|operation| {
                check_config(operation, namespace_of(request, default_namespace))
            })
        }
        Operation::Secret(secret) => check_secret(secret),
        Operation::Exec(_) => ExecRequest::check_options(request).map_err(invalid),
        Operation::Http(http) => {
            if http.method.is_empty() || !http.method.bytes().all(|byte| byte.is_ascii_uppercase())
            {
                return Err(invalid(format!(
                    "{} is not an uppercase HTTP method",
                    quoted(&http.method)
                )));
            }
            match crate::capability::host_of(&http.url) {
                Some(_) => Ok(()),
                // The authorization checks the URL of an endpoint.
                None if http.url.starts_with(crate::endpoint::SCHEME) => Ok(()),
                None if http.url.contains('@') => Err(invalid(
                    "the URL contains credentials or has no host; send credentials in a header"
                        .to_owned(),
                )),
                // The URL may hold credentials, so the message omits it.
                None => Err(invalid(NO_URL.to_owned())),
            }
        }
        Operation::Extension(sample) if sample.extension == crate::metric::EXTENSION => Ok(()),
        Operation::Extension(extension) => check_extension(extension),
    }
}

fn check_secret(secret: &SecretRequest) -> Result<(), Fault> {
    if secret.name.is_empty() {
        return Err(invalid("`secret-name` is empty".to_owned()));
    }
    match (secret.verb, secret.version) {
        (SecretVerb::Update, None) => Err(invalid(
            "`update` of a secret needs `version`, the version that is stored".to_owned(),
        )),
        (SecretVerb::Get | SecretVerb::Create | SecretVerb::Delete, Some(_)) => Err(invalid(
            "`version` is valid with the verb `update` only".to_owned(),
        )),
        _ => Ok(()),
    }
}

fn check_extension(request: &ExtensionRequest) -> Result<(), Fault> {
    let fields = [
        ("extension", &request.extension),
        ("verb", &request.verb),
        ("target", &request.target),
    ];
    for (field, text) in fields {
        if text.is_empty() || text.len() > MAX_EXTENSION_TEXT {
            return Err(invalid(format!(
                "`{field}` of a request to an extension must have 1 to {MAX_EXTENSION_TEXT} bytes"
            )));
        }
    }
    Ok(())
}

fn check_of_field(of: Option<&ObjectRef>, rules: OutputRules<'_>) -> Result<(), String> {
    match of {
        Some(of) if !rules.members.contains(of) => {
            let of = format!("{:.MAX_NAME$}", of.to_string());
            Err(format!("names {of} in `of`, which is not in this run"))
        }
        _ => Ok(()),
    }
}

/// Returns whether a well-formed JSON document is an object.
fn is_object(text: &str) -> bool {
    text.trim_start().starts_with('{')
}

fn check_config(operation: &ConfigOperation, default_namespace: &str) -> Result<(), Fault> {
    let key =
        layers::key_of(operation, default_namespace).map_err(|error| invalid(error.to_string()))?;
    let needs_value = matches!(operation.verb(), ConfigVerb::Create | ConfigVerb::Update);
    if needs_value && operation.value().is_none() {
        return Err(invalid(format!(
            "`{}` of {key} needs `value`",
            operation.verb().name()
        )));
    }
    Ok(())
}

/// Returns the fault for an output that contains an invalid request.
pub(crate) fn invalid_request(InvalidRequest { name, reason }: InvalidRequest) -> Fault {
    invalid(format!("request {name:?}: {reason}"))
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "`map_err` passes the error by value"
)]
pub(crate) fn invalid(message: String) -> Fault {
    Fault::new(
        FaultKind::ResourceGeneric,
        format!("the output is invalid: {message}"),
    )
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "the signature matches `invalid`"
)]
pub(crate) fn unsupported(message: String) -> Fault {
    Fault::new(
        FaultKind::UnsupportedResourceOperation,
        format!("unsupported output: {message}"),
    )
}

#[cfg(test)]
mod tests;
