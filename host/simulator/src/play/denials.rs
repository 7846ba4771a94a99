//! Checks that the API refuses a write of a scenario.

use configurator_cluster::objects::ObjectError;

use super::{BoxError, World};
use crate::scenario::Denial;

/// The description of a write, and its error.
#[derive(Debug, thiserror::Error)]
#[error("cannot {0}: {1}")]
pub(super) struct FailedWrite(pub(super) String, pub(super) ObjectError);

impl World<'_> {
    pub(super) async fn expect_denial(&self, denial: &Denial) -> Result<(), BoxError> {
        let mut expected = Vec::from_iter(denial.message.iter().map(|part| format!("{part:?}")));
        for cause in &denial.causes {
            expected.push(format!("the cause {}: {:?}", cause.field, cause.message));
        }
        if expected.is_empty() {
            return Err("`denied` needs `message` or `causes`".into());
        }
        let written = match (&denial.apply, &denial.delete, &denial.status, &denial.scale) {
            (Some(object), None, None, None) => self.apply(object).await,
            (None, Some(name), None, None) => self.delete(name).await,
            (None, None, Some(object), None) => self.apply_status(object).await,
            (None, None, None, Some(scaling)) => self.scale(scaling).await,
            _ => {
                return Err("`denied` needs one of `apply`, `delete`, `status` and `scale`".into());
            }
        };
        let outcome = match written {
            Err(error) if is_expected(denial, &error) => return Ok(()),
            Err(error) => format!("got: {error}"),
            Ok(()) => "the API allowed the write".to_owned(),
        };
        Err(format!(
            "expected a denial with {}, but {outcome}",
            expected.join(" and ")
        )
        .into())
    }
}

fn is_expected(denial: &Denial, error: &BoxError) -> bool {
    let details = match error.downcast_ref() {
        Some(FailedWrite(_, ObjectError::Refused(status))) => status.details.as_ref(),
        _ => None,
    };
    let causes = details.map_or(&[][..], |details| &details.causes);
    let mut pairs = causes.iter().zip(&denial.causes);
    denial
        .message
        .iter()
        .all(|part| error.to_string().contains(part))
        && (denial.causes.is_empty() || causes.len() == denial.causes.len())
        && pairs.all(|(found, wanted)| {
            found.field == wanted.field && found.message.contains(&wanted.message)
        })
}
