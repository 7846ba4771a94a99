//! Read-only checks, which query the cloud and evaluate the responses.

use configurator_sdk::{HandlerError, Input, Output};

use crate::cloud::{Cloud, CloudResponse, QueryOutcome};
use crate::resource::Spec;

/// Sends the queries, and completes if the responses show no problem.
///
/// # Errors
/// Fails fatally with the problem that the check found. Also fails if the cloud refuses a query.
pub fn check<const N: usize>(
    input: &Input,
    queries: impl Fn(&Spec) -> [String; N],
    problem: impl Fn(&Spec, [CloudResponse<'_>; N]) -> Result<Option<String>, HandlerError>,
) -> Result<Output, HandlerError> {
    let cloud = Cloud::of(input)?;
    let responses = match cloud.query(&queries(&cloud.spec))? {
        QueryOutcome::Pending(output) => return Ok(*output),
        QueryOutcome::Ready(responses) => responses,
    };
    match problem(&cloud.spec, responses)? {
        Some(problem) => Err(HandlerError::fatal(problem)),
        None => Ok(Output::new()),
    }
}
