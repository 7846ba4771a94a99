//! The remediation handler for an exhausted quota of network interfaces.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::json;

use crate::cloud::Cloud;
use crate::operations::{Job, Notes, StepOutcome, execute};

/// Requests a higher quota.
///
/// # Errors
/// Fails like [`execute`].
pub fn raise_quota(input: &Input) -> Result<Output, HandlerError> {
    let cloud = Cloud::of(input)?;
    let job = Job {
        object: "quota".to_owned(),
        path: "/quotas".to_owned(),
        body: json!({"interfaces": cloud.parameters.interface_quota}),
    };
    match execute(&cloud, Notes::of(input)?, &[job])? {
        StepOutcome::Pending(output) => Ok(*output),
        StepOutcome::Done { output, .. } => Ok(*output),
    }
}
