//! The backoff after a request fails because a permission is missing.

use crate::clock::Millis;

const FIRST: Millis = 1_000;
const MAX: Millis = 30_000;

/// Returns the wait after a refusal, given the number of earlier refusals. The wait doubles from 1 s up to 30 s.
#[must_use]
pub fn backoff(refusals: u32) -> Millis {
    MAX.min(FIRST << refusals.min(5))
}
