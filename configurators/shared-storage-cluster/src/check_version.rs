//! Checks whether the desired version is a valid upgrade.

use configurator_sdk::{HandlerError, Input, Output};

use crate::cluster::Cluster;

/// Accepts the current version or a newer one. Rejects an older version, because it may be unable to read data that the newer one stored.
///
/// # Errors
/// Fails fatally with the code `DOWNGRADE` if the version is older or invalid.
pub fn check_version(input: &Input) -> Result<Output, HandlerError> {
    let Cluster { spec, status, .. } = Cluster::of(input)?;
    reject_downgrade(&status.version.unwrap_or_default(), &spec.version)?;
    Ok(Output::new())
}

/// Fails fatally with the code `DOWNGRADE` if the desired version is older than the current one, or either is invalid.
pub(crate) fn reject_downgrade(
    current_version: &str,
    desired_version: &str,
) -> Result<(), HandlerError> {
    let invalid_version = |text: &str| {
        HandlerError::fatal(format!(
            "{text:?} is not a valid version; use a form such as 2.1.0"
        ))
        .code("DOWNGRADE")
    };
    let desired = parse_version(desired_version).ok_or_else(|| invalid_version(desired_version))?;
    let current = parse_version(current_version).ok_or_else(|| invalid_version(current_version))?;
    if desired < current {
        let message = format!(
            "{desired_version} is older than the cluster's current version {current_version}"
        );
        return Err(HandlerError::fatal(message).code("DOWNGRADE"));
    }
    Ok(())
}

fn parse_version(version: &str) -> Option<Vec<u32>> {
    version.split('.').map(|part| part.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_numerically() {
        assert!(parse_version("2.10.0") > parse_version("2.9.9"));
        assert_eq!(parse_version("latest"), None);
    }
}
