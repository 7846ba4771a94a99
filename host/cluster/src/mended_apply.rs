//! Repeats an apply that a server has refused because of a [null](configurator_core::nulls).

use configurator_core::nulls::{self, Remedy};
use serde_json::Value;

/// Removing nulls can empty a map, which needs another round.
const MAX_ROUNDS: usize = 3;

/// Returns the result of the mended apply, or `refusal` if no remedy fits.
///
/// `refused_nulls` returns the fields of an error that were null, and `version_of` the resource version in a response.
///
/// # Errors
/// Fails with the server's last refusal.
pub async fn mend<T, E, F: Future<Output = Result<T, E>>>(
    (mut body, mut refusal): (Value, E),
    send: impl Fn(Value) -> F,
    refused_nulls: impl Fn(&E) -> Vec<String>,
    version_of: impl Fn(&T) -> Option<Value>,
) -> Result<T, E> {
    for _ in 0..MAX_ROUNDS {
        match nulls::remedy(&body, &refused_nulls(&refusal)) {
            None => break,
            Some(Remedy::Replace(mended)) => match send(mended.clone()).await {
                Err(error) => (body, refusal) = (mended, error),
                accepted => return accepted,
            },
            Some(Remedy::Precede(first)) => {
                let cleared = send(first).await?;
                let required = body.pointer_mut("/metadata/resourceVersion");
                if let Some((required, version)) = required.zip(version_of(&cleared)) {
                    *required = version;
                }
                return match send(body).await {
                    // A dry run has left the keys in place.
                    Err(error) if !refused_nulls(&error).is_empty() => Ok(cleared),
                    result => result,
                };
            }
        }
    }
    Err(refusal)
}
