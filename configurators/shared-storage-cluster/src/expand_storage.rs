//! Expands the storage.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::ensure::step;
use crate::field::text;
use crate::plan::Plan;
use crate::prepare_storage::{claim, is_bound};

/// Requests the planned storage size, and waits until the volume has at least that capacity.
///
/// # Errors
/// Fails with the code `STORAGE_LOST` if the claim has lost its volume. Also fails if the API refuses the change, such as a smaller size.
pub fn expand_storage(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let claim = claim(&Cluster::of(input)?, &input.parameters()?, &plan);
    step(input, &[claim], has_grown)
}

fn has_grown(claim: &Value) -> Result<bool, HandlerError> {
    let requested = text(claim, "/spec/resources/requests/storage");
    let capacity = text(claim, "/status/capacity/storage");
    // A provisioner may round the size up.
    let sizes = bytes_of(capacity).zip(bytes_of(requested));
    Ok(is_bound(claim)? && sizes.is_some_and(|(capacity, requested)| capacity >= requested))
}

/// Parses a Kubernetes quantity, such as `10Gi`.
fn bytes_of(quantity: &str) -> Option<f64> {
    let number = quantity.trim_end_matches(char::is_alphabetic);
    let factor = match quantity.strip_prefix(number)?.as_bytes() {
        [] => 1.0,
        [b'm'] => 0.001,
        [prefix] => 1000_f64.powi(exponent_of(*prefix)?),
        [prefix, b'i'] => 1024_f64.powi(exponent_of(*prefix)?),
        _ => return None,
    };
    Some(number.parse::<f64>().ok()? * factor)
}

fn exponent_of(prefix: u8) -> Option<i32> {
    let mut prefixes = (1..).zip(b"KMGTPE");
    let (exponent, _) = prefixes.find(|(_, known)| known.eq_ignore_ascii_case(&prefix))?;
    Some(exponent)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_volume_has_grown_when_it_has_at_least_the_requested_size() {
        for (requested, capacity, expected) in [
            ("20Gi", "20Gi", true),
            ("20G", "19Gi", true),
            ("1536Mi", "2Gi", true),
            ("1e3", "1k", true),
            ("20Gi", "21G", false),
            ("1Ti", "999Gi", false),
            ("20Gi", "", false),
        ] {
            let claim = json!({
                "spec": {"resources": {"requests": {"storage": requested}}},
                "status": {"phase": "Bound", "capacity": {"storage": capacity}},
            });
            let actual = has_grown(&claim).unwrap();
            assert_eq!(actual, expected, "{capacity} for {requested}");
        }
    }
}
