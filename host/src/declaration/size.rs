//! Sizes in bytes, for manifests, settings and flags.

use configurator_resource::size::DESCRIPTION;
use configurator_schema::quantity::Quantity;

/// The byte size units, largest first.
const UNITS: [(&str, u64); 3] = [("Gi", 1 << 30), ("Mi", 1 << 20), ("Ki", 1 << 10)];

/// Parses a Kubernetes quantity, such as `64Mi`, `1.5G` or `1e6`, and rounds it up to whole bytes.
///
/// # Errors
/// Returns a message for the author if the text is malformed, or if the size is too large or less than one byte, as `64m` is.
pub fn parse_bytes(text: &str) -> Result<u64, String> {
    let size = Quantity::parse(text.trim()).ok();
    size.filter(|size| size.approximate() >= 1.0)
        .and_then(Quantity::rounded_up)
        .ok_or_else(|| format!("{text:?} is not {DESCRIPTION}"))
}

/// Formats a byte size for [`parse_bytes`], with the largest unit that keeps the value exact.
#[must_use]
pub fn format_bytes(bytes: u64) -> String {
    let unit = UNITS
        .into_iter()
        .find(|(_, factor)| bytes > 0 && bytes.is_multiple_of(*factor));
    match unit {
        Some((suffix, factor)) => format!("{}{suffix}", bytes / factor),
        None => bytes.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_is_any_quantity_of_at_least_one_byte() {
        for (text, bytes) in [
            ("1.5Gi", 3 << 29),
            ("128M", 128_000_000),
            ("1e3", 1000),
            ("1Ti", 1 << 40),
            ("0.1Ki", 103),
            ("18446744073709551615", u64::MAX),
        ] {
            assert_eq!(parse_bytes(text), Ok(bytes), "{text}");
        }
        for text in ["0", "-1Ki", "64m", "64MB", "Mi", "1e20"] {
            assert!(parse_bytes(text).is_err(), "{text}");
        }
    }
}
