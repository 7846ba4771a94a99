//! Checks the HTTP status of a declarative request, because no handler receives the response.

use configurator_core::effect::status::fault_of;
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
    let http = response.http_response.as_ref();
    match http.and_then(|http| fault_of(operation, http, now)) {
        None => Ok(()),
        Some(fault) if fault.retry_after.is_some() => Err(fault),
        Some(fault) => Err(Fault::new(FaultKind::ResourceGeneric, fault.message)),
    }
}
