//! Converts quantities, such as `500m` and `1.5Gi`, to integers and back.
//!
//! ```
//! use configurator_sdk::quantities::{format_binary, format_milli, milli_value, value};
//!
//! assert_eq!(format_binary(value("1.5Gi")? * 2), "3Gi");
//! assert_eq!(format_milli(milli_value("0.1")? + milli_value("250m")?), "350m");
//! # Ok::<(), configurator_sdk::HandlerError>(())
//! ```

use crate::HandlerError;

const DECIMAL: [&str; 10] = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
const BINARY: [&str; 6] = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

/// Returns a quantity in whole units, such as bytes. Rounds away from zero.
///
/// # Errors
/// Fails fatally if the quantity is malformed or out of range. More than 20 significant digits can count as out of range.
pub fn value(quantity: &str) -> Result<i64, HandlerError> {
    scaled(quantity, 0).ok_or_else(|| invalid(quantity))
}

/// Returns a quantity in thousandths, such as millicores. Rounds away from zero.
///
/// # Errors
/// Fails like [`value`].
pub fn milli_value(quantity: &str) -> Result<i64, HandlerError> {
    scaled(quantity, 3).ok_or_else(|| invalid(quantity))
}

/// Writes whole units with the largest binary suffix that is exact, as in `1536Mi`.
pub fn format_binary(mut units: i64) -> String {
    let mut suffix = "";
    for larger in BINARY {
        if units != 0 && units % 1024 == 0 {
            (units, suffix) = (units / 1024, larger);
        }
    }
    format!("{units}{suffix}")
}

/// Writes thousandths, as in `1500m` or `2`.
pub fn format_milli(thousandths: i64) -> String {
    match thousandths % 1000 {
        0 => (thousandths / 1000).to_string(),
        _ => format!("{thousandths}m"),
    }
}

/// Returns the quantity times 10 to the power of `scale`.
fn scaled(quantity: &str, scale: i32) -> Option<i64> {
    let unsigned = quantity.strip_prefix(['+', '-']).unwrap_or(quantity);
    let suffix = unsigned.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let number = unsigned.strip_suffix(suffix)?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let (factor, exponent) = unit(suffix)?;
    let digits = [whole, fraction]
        .concat()
        .parse::<u128>()
        .ok()?
        .checked_mul(factor)?;
    let exponent = exponent + scale - i32::from(u16::try_from(fraction.len()).ok()?);
    let power = 10_u128.saturating_pow(exponent.unsigned_abs());
    let magnitude = if exponent < 0 {
        digits.div_ceil(power)
    } else {
        digits.checked_mul(power)?
    };
    let magnitude = i64::try_from(magnitude).ok()?;
    Some(if quantity.starts_with('-') {
        -magnitude
    } else {
        magnitude
    })
}

/// Returns the binary factor and the decimal exponent of a suffix.
fn unit(suffix: &str) -> Option<(u128, i32)> {
    let index = |names: &[&str]| i32::try_from(names.iter().position(|name| *name == suffix)?).ok();
    Some(match (index(&BINARY), index(&DECIMAL)) {
        (Some(index), _) => (1024 << (10 * index), 0),
        (_, Some(index)) => (1, 3 * index - 9),
        _ => (
            1,
            suffix.strip_prefix(['e', 'E'])?.parse::<i16>().ok()?.into(),
        ),
    })
}

fn invalid(quantity: &str) -> HandlerError {
    HandlerError::fatal(format!(
        "the quantity `{quantity}` is malformed or out of range; write it like 500m, 2 or 1.5Gi"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_are_exact_and_round_away_from_zero() {
        for (text, units, thousandths) in [
            ("0", 0, 0),
            ("2.007", 3, 2007),
            ("-1500m", -2, -1500),
            ("+.5Ki", 512, 512_000),
            ("1.k", 1000, 1_000_000),
            ("1E3", 1000, 1_000_000),
            ("1n", 1, 1),
            ("1e-99", 1, 1),
        ] {
            assert_eq!(
                (value(text).unwrap(), milli_value(text).unwrap()),
                (units, thousandths),
                "{text}"
            );
        }
        assert_eq!(value("1E").unwrap(), 10_i64.pow(18));
    }

    #[test]
    fn malformed_and_huge_quantities_are_refused() {
        for text in [
            "",
            ".",
            "Gi",
            "1K",
            "1GB",
            "1 Gi",
            "1\n",
            "1.2.3",
            "--1",
            "1e",
            "٣",
            "8Ei",
            "1e999999999",
        ] {
            assert!(value(text).is_err(), "{text}");
        }
    }

    #[test]
    fn formatting_is_exact() {
        assert_eq!(
            [0, 1000, -2048, 1536 << 20].map(format_binary),
            ["0", "1000", "-2Ki", "1536Mi"]
        );
        assert_eq!([0, -1500, 2000].map(format_milli), ["0", "-1500m", "2"]);
    }
}
