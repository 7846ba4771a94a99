//! Read-only checks, which query the cloud and evaluate the responses.

use configurator_sdk::{HandlerError, Input, Output};

use crate::cloud::{Answer, Cloud, Consulted};
use crate::resource::Spec;

/// Sends the queries, and completes if the responses show no problem.
///
/// # Errors
/// Fails fatally with the problem that the check found. Also fails if the cloud refuses a query.
pub fn check<const N: usize>(
    input: &Input,
    questions: impl Fn(&Spec) -> [String; N],
    wrong: impl Fn(&Spec, [Answer<'_>; N]) -> Result<Option<String>, HandlerError>,
) -> Result<Output, HandlerError> {
    let cloud = Cloud::of(input)?;
    let answers = match cloud.consult(&questions(&cloud.spec))? {
        Consulted::NotYet(output) => return Ok(*output),
        Consulted::Answers(answers) => answers,
    };
    match wrong(&cloud.spec, answers)? {
        Some(wrong) => Err(HandlerError::fatal(wrong)),
        None => Ok(Output::new()),
    }
}
