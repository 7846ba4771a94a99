//! Checks the HTTP status of a declarative request, because no handler receives the response.

use configurator_core::effect::throttling;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::Operation;
use configurator_core::result::SinkResponse;
use configurator_core::time::Timestamp;

/// Fails if the server has not executed an HTTP request. Only a request for a pause is retryable.
pub(crate) fn check(
    operation: &Operation,
    response: &SinkResponse,
    now: Timestamp,
) -> Result<(), Fault> {
    let (Operation::Http(request), Some(http)) = (operation, &response.http_response) else {
        return Ok(());
    };
    let pause = throttling::pause_of(http, now);
    let kind = match http.status {
        _ if pause.is_some() => FaultKind::HttpUnavailable,
        404 | 410 if request.method == "DELETE" => return Ok(()),
        // The host follows no redirect. A 302 or 303 may point to the result of a request that has succeeded.
        301 | 307 | 308 | 400.. => FaultKind::ResourceGeneric,
        _ => return Ok(()),
    };
    let message = format!("the server responded with {}", http.status);
    Err(Fault::new(kind, message).with_retry_after(pause))
}
