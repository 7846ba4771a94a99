//! The faults that the explorer can inject into a request.

use configurator_core::fault::FaultKind;
use configurator_core::request::SinkName;

use crate::faults::SeenRequest;
use crate::scenario::{InjectedFault, InjectedResponse, default_message};

/// Returns every fault that the explorer can inject into a request after the host has sent it `after` times.
pub(super) fn faults(request: &SeenRequest, after: u32) -> Vec<InjectedFault> {
    let fault = InjectedFault {
        request: request.request.clone(),
        object: request.object.clone(),
        attempts: Vec::new(),
        after,
        times: Some(1),
        kind: None,
        answer: None,
        message: default_message(),
        status: None,
        retry_after: None,
    };
    let applies = |kind: &FaultKind| kind.sink().is_none_or(|sink| sink == request.sink);
    let kinds = FaultKind::ALL
        .into_iter()
        .filter(applies)
        .map(|kind| InjectedFault {
            kind: Some(kind),
            status: status(kind, request.sink),
            ..fault.clone()
        });
    let responses = [
        (request.can_be_empty, InjectedResponse::Empty),
        (request.is_contended, InjectedResponse::Conflicting),
    ];
    let responses = responses
        .into_iter()
        .filter_map(|(is_possible, response)| is_possible.then_some(response))
        .map(|response| InjectedFault {
            answer: Some(response),
            ..fault.clone()
        });
    kinds.chain(responses).collect()
}

/// Returns the status code that an HTTP server would report for this fault.
fn status(kind: FaultKind, sink: SinkName) -> Option<u16> {
    if sink == SinkName::Configstore {
        return None;
    }
    match kind {
        FaultKind::ResourceNotFound => Some(404),
        FaultKind::ResourceConflict => Some(409),
        FaultKind::ResourceMutation => Some(422),
        FaultKind::ResourcePermission => Some(403),
        FaultKind::ApiServerUnavailable
        | FaultKind::SecretstoreUnavailable
        | FaultKind::HttpUnavailable
        | FaultKind::ExtensionUnavailable => Some(503),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[expect(
        clippy::needless_pass_by_value,
        reason = "`expect!` returns an owned value"
    )]
    fn check(sink: SinkName, can_be_empty: bool, is_contended: bool, expected: Expect) {
        let request = SeenRequest {
            request: "one".into(),
            object: "default/web".into(),
            sink,
            can_be_empty,
            is_contended,
            times: 1,
            has_changed: false,
        };
        let lines = faults(&request, 1).into_iter().map(|fault| {
            assert_eq!((fault.after, fault.times), (1, Some(1)));
            let kind = fault.kind.map(|kind| kind.name().to_owned());
            let response = fault.answer.map(|response| format!("{response:?}"));
            let status = fault.status.map(|status| format!(" {status}"));
            kind.or(response).unwrap_or_default() + &status.unwrap_or_default() + "\n"
        });
        expected.assert_eq(&lines.collect::<String>());
    }

    #[test]
    fn every_fault_kind_of_a_sink_is_injected() {
        check(
            SinkName::Kubernetes,
            true,
            false,
            expect![[r#"
            RetryExceedLimit
            ResourceGeneric
            ResourceNotFound 404
            ResourceConflict 409
            ResourceMutation 422
            ResourcePermission 403
            UnsupportedResourceOperation
            ApiServerUnavailable 503
            OutcomeUnknown
            NotSent
            Empty
        "#]],
        );
        check(
            SinkName::Configstore,
            false,
            true,
            expect![[r#"
            RetryExceedLimit
            ResourceGeneric
            ResourceNotFound
            ResourceConflict
            ResourceMutation
            ResourcePermission
            UnsupportedResourceOperation
            ConfigstoreUnavailable
            OutcomeUnknown
            NotSent
            Conflicting
        "#]],
        );
        check(
            SinkName::Secretstore,
            false,
            false,
            expect![[r#"
            RetryExceedLimit
            ResourceGeneric
            ResourceNotFound 404
            ResourceConflict 409
            ResourceMutation 422
            ResourcePermission 403
            UnsupportedResourceOperation
            SecretstoreUnavailable 503
            OutcomeUnknown
            NotSent
        "#]],
        );
        check(
            SinkName::Http,
            true,
            true,
            expect![[r#"
            RetryExceedLimit
            ResourceGeneric
            ResourceNotFound 404
            ResourceConflict 409
            ResourceMutation 422
            ResourcePermission 403
            UnsupportedResourceOperation
            HttpUnavailable 503
            OutcomeUnknown
            NotSent
            Empty
            Conflicting
        "#]],
        );
    }
}
