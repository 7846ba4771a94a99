//! Decides whether the host may send an operation, and which parts of its response the handler may see.
//!
//! [`authorize`] converts a handler's request into the operation to send, checks it against the rules, and returns an
//! [`AuthorizedOperation`]. Sinks (the parts of the host that execute requests) accept only this type, and only this module can create it.

mod login;
mod response;

use std::fmt;

use serde_json::{Value, json};

use crate::capability::{Capabilities, host_of, is_service_in};
use crate::ceiling::{self, Ceiling};
use crate::document::Document;
use crate::endpoint::EndpointCall;
use crate::fault::{Fault, FaultKind};
use crate::kubernetes_call::KubernetesCall;
use crate::parking::Server;
use crate::request::{
    ConfigVerb, KubernetesRequest, KubernetesVerb, Operation, PatchType, SecretVerb, SinkName,
};

/// The caller on whose behalf the host authorizes an operation.
#[derive(Debug, Clone, Copy, Default)]
pub struct Caller<'a> {
    /// The field manager of the caller's requests. See [`field_manager`](crate::field_manager).
    pub field_manager: &'a str,
    /// The namespace of the object being handled. Config store keys without a namespace use it.
    pub namespace: &'a str,
    /// The namespace of the Configurator's own store partition. Empty if that partition belongs to no namespace.
    pub partition: &'a str,
    /// The ID of the intended effect, which is the same for each attempt. Generated names derive from it.
    pub effect: &'a str,
}

/// An operation that the rules allow.
#[derive(Debug, Clone, PartialEq)]
pub struct AuthorizedOperation {
    operation: Operation,
    kubernetes: Option<Box<KubernetesCall>>,
    endpoint: Option<Box<EndpointCall>>,
    /// The verb that a Kubernetes request needs, if it differs from the verb that the host sends.
    required_verb: Option<KubernetesVerb>,
    namespace: String,
    readable: ReadAccess,
    only_reads: bool,
}

/// The parts of a response that the `get` rules let a handler see.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ReadAccess {
    /// The whole response, including the result of a verb that is itself a read.
    All,
    /// The object's identity and version only.
    Identity,
    /// One flag per operation of a transaction. True if the handler may see that operation's value.
    PerOperation(Vec<bool>),
}

/// The reason why the host may not send an operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuthorizationError {
    /// The operation is malformed, regardless of the rules. The handler is at fault.
    Invalid(String),
    /// No rule allows the operation.
    Forbidden(Fault),
}

impl From<Fault> for AuthorizationError {
    fn from(fault: Fault) -> Self {
        Self::Forbidden(fault)
    }
}

impl AuthorizationError {
    /// Converts the denial into the fault of the unsent request.
    #[must_use]
    pub fn into_fault(self) -> Fault {
        match self {
            Self::Invalid(reason) => Fault::new(FaultKind::ResourceGeneric, reason),
            Self::Forbidden(fault) => fault,
        }
    }
}

/// Authorizes an operation against the Configurator's `capabilities` and the `ceiling`, which is the upper bound that policies set.
///
/// # Errors
/// Fails if the operation is malformed, or if the capabilities or the ceiling have no rule for it.
pub fn authorize(
    operation: &Operation,
    caller: Caller<'_>,
    capabilities: &Capabilities,
    ceiling: &Ceiling,
) -> Result<AuthorizedOperation, AuthorizationError> {
    authorize_as(operation, None, caller, capabilities, ceiling)
}

/// Authorizes a patch that changes only which manager owns which field of an object. `target` names the object and carries the
/// preconditions that it must meet. The patch needs the verb `apply`, because it is part of taking over fields.
///
/// # Errors
/// Fails like [`authorize`].
pub fn authorize_field_transfer(
    target: &KubernetesRequest,
    managed_fields: &Value,
    caller: Caller<'_>,
    capabilities: &Capabilities,
    ceiling: &Ceiling,
) -> Result<AuthorizedOperation, AuthorizationError> {
    let metadata = json!({"managedFields": managed_fields});
    authorize_metadata_patch(target, &metadata, caller, capabilities, ceiling)
}

/// Authorizes a merge patch of the host that removes or transfers what an apply has written to the metadata of an object.
pub(crate) fn authorize_metadata_patch(
    target: &KubernetesRequest,
    metadata: &Value,
    caller: Caller<'_>,
    capabilities: &Capabilities,
    ceiling: &Ceiling,
) -> Result<AuthorizedOperation, AuthorizationError> {
    let body = json!({"metadata": metadata});
    let body =
        Document::of(&body).map_err(|error| AuthorizationError::Invalid(error.to_string()))?;
    let patch = KubernetesRequest {
        verb: KubernetesVerb::Patch,
        patch_type: PatchType::Merge,
        subresource: None,
        body: Some(body),
        ..target.clone()
    };
    let operation = Operation::Kubernetes(patch);
    let verb = Some(KubernetesVerb::Apply);
    authorize_as(&operation, verb, caller, capabilities, ceiling)
}

/// Authorizes an operation. If `verb` is set, a Kubernetes request needs that verb instead of its own.
fn authorize_as(
    operation: &Operation,
    verb: Option<KubernetesVerb>,
    caller: Caller<'_>,
    capabilities: &Capabilities,
    ceiling: &Ceiling,
) -> Result<AuthorizedOperation, AuthorizationError> {
    let check_rules = |check: &dyn Fn(&Capabilities) -> Result<(), Fault>| {
        check_all_rules(capabilities, ceiling, check)
    };
    let mut kubernetes = None;
    let mut endpoint = None;
    let mut operation = operation.clone();
    let only_reads = crate::effect::only_reads(&operation);
    let readable = match &mut operation {
        Operation::Kubernetes(request) => {
            let mut call = KubernetesCall::prepare(request, caller.field_manager, caller.effect)
                .map_err(AuthorizationError::Invalid)?;
            if request.plural.is_empty() {
                caller.partition.clone_into(&mut call.caller_namespace);
            }
            let verb = verb.unwrap_or(call.request().verb);
            // A request without a plural asks for discovery, which reaches into no other namespace.
            let target = (!request.plural.is_empty()).then_some(call.request().namespace.as_str());
            check_rules(&|rules| rules.check_kubernetes(&call, verb))
                .map_err(|fault| with_reach(fault, caller.partition, target))?;
            let may_read = match shows_response(call.request()) {
                true => Ok(()),
                false => check_rules(&|rules| rules.check_kubernetes(&call, KubernetesVerb::Get)),
            };
            if call.reads_uid() {
                may_read.clone()?;
            }
            request.name.clone_from(&call.request().name);
            kubernetes = Some(Box::new(call));
            all_or_identity(may_read.is_ok())
        }
        Operation::Config(request) => {
            normalize_partition(&mut request.partition, caller);
            let partition = request.partition.as_deref();
            let mut readable_flags = Vec::with_capacity(request.operations.len());
            for operation in &request.operations {
                let allows = |verb: ConfigVerb| {
                    check_rules(&|rules| {
                        rules.check_config(operation, verb, partition, caller.namespace)
                    })
                };
                allows(operation.verb())
                    .map_err(|fault| with_reach(fault, caller.partition, partition))?;
                readable_flags.push(allows(ConfigVerb::Get).is_ok());
            }
            ReadAccess::PerOperation(readable_flags)
        }
        Operation::Secret(request) => {
            normalize_partition(&mut request.partition, caller);
            check_rules(&|rules| rules.check_secret(request, request.verb)).map_err(|fault| {
                with_reach(fault, caller.partition, request.partition.as_deref())
            })?;
            let get = |rules: &Capabilities| rules.check_secret(request, SecretVerb::Get);
            all_or_identity(check_rules(&get).is_ok())
        }
        Operation::Http(request) => {
            (request.headers)
                .retain(|(name, _)| !name.eq_ignore_ascii_case(crate::effect::REPEATABLE));
            crate::endpoint::link::resolve(&mut request.url, &capabilities.endpoints)?;
            let call = EndpointCall::prepare(request, &capabilities.endpoints)
                .map_err(AuthorizationError::Invalid)?;
            check_rules(&|rules| rules.check_http(request, call.as_ref()))?;
            if let Some(call) = call {
                ceiling.check(|rules| call.endpoint.check_secrets(rules))?;
                endpoint = Some(Box::new(call));
            }
            ReadAccess::All
        }
        Operation::Exec(request) => {
            request.validate().map_err(AuthorizationError::Invalid)?;
            check_rules(&|rules| rules.check_exec(request)).map_err(|fault| {
                with_reach(fault, caller.partition, Some(&request.pod.namespace))
            })?;
            ReadAccess::All
        }
        Operation::Extension(request) => {
            check_rules(&|rules| rules.check_extension(request))?;
            ReadAccess::All
        }
    };
    Ok(AuthorizedOperation {
        operation,
        kubernetes,
        endpoint,
        required_verb: verb,
        namespace: caller.namespace.to_owned(),
        readable,
        only_reads,
    })
}

/// Returns whether the verb of a request covers its response. A TokenRequest stores nothing, and Kubernetes has no `get` for it.
fn shows_response(request: &KubernetesRequest) -> bool {
    let resource = (
        &*request.group,
        &*request.plural,
        request.subresource.as_deref(),
    );
    !request.is_mutating()
        || request.verb == KubernetesVerb::Create
            && resource == ("", "serviceaccounts", Some("token"))
}

/// Extends a denial whose missing rule the Configurator cannot declare, because `target` lies outside its `own` namespace. `own` is empty
/// for a ClusterConfigurator, and `target` is empty for the whole cluster.
pub(crate) fn with_reach(mut fault: Fault, own: &str, target: Option<&str>) -> Fault {
    let is_outside = !own.is_empty() && target.is_some_and(|target| target != own);
    if is_outside && fault.kind == FaultKind::ResourcePermission {
        fault.message +=
            &format!("; only a ClusterConfigurator can have a rule that reaches outside {own}");
    }
    fault
}

/// Clears `partition` if it names the Configurator's own partition, which is the default.
fn normalize_partition(partition: &mut Option<String>, caller: Caller<'_>) {
    let own_partition = caller.partition;
    partition.take_if(|named| !own_partition.is_empty() && named == own_partition);
}

fn all_or_identity(is_all: bool) -> ReadAccess {
    match is_all {
        true => ReadAccess::All,
        false => ReadAccess::Identity,
    }
}

/// Runs `check` against the capabilities and then against the ceiling. The fault names the rules that deny the operation.
///
/// # Errors
/// Fails if `check` fails.
pub fn check_all_rules(
    capabilities: &Capabilities,
    ceiling: &Ceiling,
    check: impl Fn(&Capabilities) -> Result<(), Fault>,
) -> Result<(), Fault> {
    check(capabilities).map_err(|fault| ceiling::with_rules_name("spec.capabilities", fault))?;
    ceiling.check(check)
}

impl AuthorizedOperation {
    /// Returns whether it is an HTTP request or a command that [only reads](crate::effect::only_reads). The operation itself has lost the
    /// handler's mark.
    #[must_use]
    pub const fn only_reads(&self) -> bool {
        self.only_reads
    }

    /// Returns the operation. The Kubernetes API receives [`kubernetes`](Self::kubernetes) instead. All other servers receive this value.
    #[must_use]
    pub fn operation(&self) -> &Operation {
        &self.operation
    }

    /// Returns the call to send to the Kubernetes API, or `None` for an operation on another server.
    #[must_use]
    pub fn kubernetes(&self) -> Option<&KubernetesCall> {
        self.kubernetes.as_deref()
    }

    /// Returns the target of an HTTP request to a named endpoint. Its URL replaces that of the [`operation`](Self::operation).
    #[must_use]
    pub fn endpoint(&self) -> Option<&EndpointCall> {
        self.endpoint.as_deref()
    }

    /// Returns the server that executes the operation. Each named endpoint counts as a server, because its credentials can fail too.
    #[must_use]
    pub fn server(&self) -> Server {
        match self.endpoint() {
            Some(EndpointCall { endpoint, .. }) => Server {
                sink: SinkName::Http,
                host: endpoint.server_name(),
            },
            None => Server::of(&self.operation),
        }
    }

    /// Returns whether the target of the operation goes with this namespace. So do its Services, and its keys and secrets.
    #[must_use]
    pub fn is_inside(&self, namespace: &str) -> bool {
        match &self.operation {
            Operation::Kubernetes(request) => request.namespace == namespace,
            Operation::Exec(request) => request.pod.namespace == namespace,
            Operation::Http(request) => {
                let url = self.endpoint().map_or(&request.url, |call| &call.url);
                host_of(url)
                    .is_some_and(|host| is_service_in(&host, namespace, url.starts_with("http:")))
            }
            Operation::Config(_) | Operation::Secret(_) => true,
            Operation::Extension(_) => false,
        }
    }

    /// Returns the default namespace for config store keys.
    #[must_use]
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// Returns the sink that executes the operation.
    #[must_use]
    pub const fn sink(&self) -> SinkName {
        self.operation.sink()
    }

    /// Returns whether the operation may change data on its server.
    #[must_use]
    pub fn is_mutating(&self) -> bool {
        self.operation.is_mutating()
    }

    /// Checks that a ceiling still allows the operation and the visible parts of its response. A policy may have lowered the ceiling since
    /// the authorization.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourcePermission`]. The message names the rules that deny the operation.
    pub fn check(&self, ceiling: &Ceiling) -> Result<(), Fault> {
        let reads_all = self.readable == ReadAccess::All;
        match &self.operation {
            Operation::Kubernetes(_) => {
                let Some(call) = self.kubernetes() else {
                    return Ok(());
                };
                let verb = self.required_verb.unwrap_or(call.request().verb);
                ceiling.check(|rules| rules.check_kubernetes(call, verb))?;
                if reads_all && !shows_response(call.request()) {
                    ceiling.check(|rules| rules.check_kubernetes(call, KubernetesVerb::Get))?;
                }
            }
            Operation::Config(request) => {
                let readable_flags = match &self.readable {
                    ReadAccess::PerOperation(readable_flags) => &readable_flags[..],
                    ReadAccess::All | ReadAccess::Identity => &[],
                };
                let reads = readable_flags.iter().chain(std::iter::repeat(&false));
                let partition = request.partition.as_deref();
                for (operation, reads) in request.operations.iter().zip(reads) {
                    let allows = |verb: ConfigVerb| {
                        ceiling.check(|rules| {
                            rules.check_config(operation, verb, partition, &self.namespace)
                        })
                    };
                    allows(operation.verb())?;
                    if *reads {
                        allows(ConfigVerb::Get)?;
                    }
                }
            }
            Operation::Secret(request) => {
                ceiling.check(|rules| rules.check_secret(request, request.verb))?;
                if reads_all {
                    ceiling.check(|rules| rules.check_secret(request, SecretVerb::Get))?;
                }
            }
            Operation::Http(request) => {
                ceiling.check(|rules| rules.check_http(request, self.endpoint()))?;
                if let Some(call) = self.endpoint() {
                    ceiling.check(|rules| call.endpoint.check_secrets(rules))?;
                }
            }
            Operation::Exec(request) => ceiling.check(|rules| rules.check_exec(request))?,
            Operation::Extension(request) => {
                ceiling.check(|rules| rules.check_extension(request))?
            }
        }
        Ok(())
    }

    /// Returns whether the handler may see the object's content. Otherwise it sees only the object's identity and version.
    #[must_use]
    pub fn may_read(&self) -> bool {
        self.readable == ReadAccess::All
    }
}

/// Formats the operation on one line, like [`Operation`].
impl fmt::Display for AuthorizedOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.operation.fmt(f)
    }
}

#[cfg(test)]
mod tests;
