//! Executes operations directly on a sink, without a handler and with all capabilities.

use configurator_core::authorization::{AuthorizationError, Caller, authorize};
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_core::request::Operation;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};

/// The namespace of the object on whose behalf the sink executes operations.
pub const NAMESPACE: &str = "shop";

/// Executes an operation on behalf of the Configurator that `scope` names.
///
/// # Errors
/// Fails if the operation is invalid, or the sink returns a fault.
pub async fn execute(
    sink: &impl Sink,
    operation: &Operation,
    scope: &Scope,
) -> Result<SinkResponse, Fault> {
    let caller = Caller {
        field_manager: &field_manager::of_requests(&scope.configurator),
        namespace: NAMESPACE,
        effect: &scope.request_name,
        ..Caller::default()
    };
    let everything = Capabilities::everything();
    let authorized = authorize(operation, caller, &everything, &Ceiling::unlimited())
        .map_err(AuthorizationError::into_fault)?;
    sink.execute(&authorized, scope).await
}
