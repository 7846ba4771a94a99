//! Decides which cause a status reports for a fault.

pub(crate) mod canary;

use configurator_cluster::faults::exceeds_quota;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::plan::Failure;
use configurator_resource::Cause;

/// Returns the cause of a failed attempt. The text of a handler's error never affects it.
pub(crate) fn of_failure(failure: &Failure) -> Cause {
    match of_fault(&failure.fault) {
        Cause::Request if failure.request_name.is_empty() && failure.is_caused_by_module => {
            Cause::Handler
        }
        cause => cause,
    }
}

/// Returns the cause of a failed request.
pub(crate) fn of_fault(fault: &Fault) -> Cause {
    match fault.kind {
        FaultKind::ResourcePermission
        | FaultKind::ConfigstoreUnavailable
        | FaultKind::SecretstoreUnavailable
            if exceeds_quota(fault) =>
        {
            Cause::Quota
        }
        FaultKind::ResourcePermission => Cause::Permission,
        FaultKind::ConfigstoreUnavailable | FaultKind::SecretstoreUnavailable => Cause::Store,
        FaultKind::ApiServerUnavailable
        | FaultKind::HttpUnavailable
        | FaultKind::ExtensionUnavailable => Cause::Server,
        FaultKind::OutcomeUnknown => Cause::UnknownOutcome,
        FaultKind::RetryExceedLimit
        | FaultKind::ResourceGeneric
        | FaultKind::ResourceNotFound
        | FaultKind::ResourceConflict
        | FaultKind::ResourceMutation
        | FaultKind::UnsupportedResourceOperation
        | FaultKind::NotSent => Cause::Request,
    }
}

/// Returns the cause of a step's stored error. The state of a machine stores a fault as `KIND: MESSAGE`. It has no field for the cause,
/// because earlier releases refuse a state with unknown fields.
#[must_use]
pub fn of_step(error: &str) -> Cause {
    let fault = error
        .split_once(": ")
        .and_then(|(kind, message)| Some(Fault::new(FaultKind::from_name(kind)?, message)));
    match fault.as_ref().map(of_fault) {
        None | Some(Cause::Request) => Cause::Step,
        Some(cause) => cause,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUOTA: &str = r#"pods "a" is forbidden: exceeded quota: small"#;

    #[test]
    fn the_origin_of_a_fault_decides_its_cause() {
        use Cause::{Handler, Permission, Quota, Request, Server, Step, Store};
        for (request, kind, message, cause, in_step) in [
            ("", "ResourceGeneric", QUOTA, Handler, Step),
            ("a", "ResourceMutation", "", Request, Step),
            ("", "ResourcePermission", "", Permission, Permission),
            ("a", "ResourcePermission", QUOTA, Quota, Quota),
            ("", "SecretstoreUnavailable", QUOTA, Quota, Quota),
            ("", "SecretstoreUnavailable", "", Store, Store),
            ("a", "HttpUnavailable", QUOTA, Server, Server),
        ] {
            let fault = Fault::new(FaultKind::from_name(kind).unwrap(), message);
            assert_eq!(of_step(&fault.to_string()), in_step, "{fault}");
            assert_eq!(of_failure(&Failure::of_request(request, fault)), cause);
        }
    }
}
