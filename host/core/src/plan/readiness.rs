//! The read that checks whether the host may send the dependents of a request.

use crate::request::{KubernetesVerb, Operation, Readiness, Request};

/// Returns a read of the object `name` that a request wrote, read or deleted. Returns `None` if the host need not wait after the request
/// succeeds.
///
/// The host waits for the object only if the request has `ready-when` or has dependents. A deletion is complete when the object no longer
/// exists.
#[must_use]
pub fn readiness_read_of(request: &Request, name: &str, has_dependents: bool) -> Option<Operation> {
    let Operation::Kubernetes(sent) = &request.operation else {
        return None;
    };
    let is_awaited = match (sent.verb, &request.ready_when) {
        _ if sent.inquiry().is_some() => false,
        (KubernetesVerb::List, _) | (_, Some(Readiness::Exists)) => false,
        // An eviction or a token is not an object that can become ready.
        (KubernetesVerb::Create, None) if sent.subresource.is_some() => false,
        (KubernetesVerb::Delete, _) | (_, None) => has_dependents,
        (_, Some(_)) => true,
    };
    if !is_awaited {
        return None;
    }
    let mut read = sent.clone();
    read.verb = KubernetesVerb::Get;
    name.clone_into(&mut read.name);
    read.body = None;
    read.precondition = None;
    read.subresource = None;
    read.force = false;
    read.cached = false;
    read.live = true;
    read.metadata_only = false;
    Some(Operation::Kubernetes(read))
}
