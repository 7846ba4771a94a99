//! Random bytes for keys, nonces and generated secrets.

/// The operating system provided no random bytes.
#[derive(Debug, thiserror::Error)]
#[error("cannot get random numbers from the system: {0}")]
pub struct RandomError(getrandom::Error);

/// Returns random bytes from the operating system, independent of any seed.
///
/// # Errors
/// Fails if the operating system provides no random bytes.
pub fn random<const N: usize>() -> Result<[u8; N], RandomError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(RandomError)?;
    Ok(bytes)
}
