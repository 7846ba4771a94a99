//! Exact quantities, such as `500m` and `1Gi`.

use std::{cmp::Ordering, fmt};

use serde_json::Value;
use thiserror::Error;

/// A number and its suffix format: decimal, binary or exponent. It is exact down to 10⁻⁹. Parsing rounds more precise values away from
/// zero.
#[derive(Clone, Copy, Debug, Eq)]
pub struct Quantity {
    /// The value, in units of 10⁻⁹.
    nanos: i128,
    format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    Decimal,
    Binary,
    Exponent,
}

/// The error for a malformed quantity, with the message of Kubernetes.
#[derive(Debug, Error, PartialEq, Eq)]
#[error(
    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
)]
pub struct QuantityError;

const NANO: i128 = 1_000_000_000;
const MAX_NANOS: i128 = 10_i128.pow(38);
const DECIMAL: [(&str, i64); 10] = [
    ("n", -9),
    ("u", -6),
    ("m", -3),
    ("", 0),
    ("k", 3),
    ("M", 6),
    ("G", 9),
    ("T", 12),
    ("P", 15),
    ("E", 18),
];
const BINARY: [&str; 6] = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

impl Quantity {
    /// Reads a quantity.
    ///
    /// # Errors
    /// Fails with [`QuantityError`] if the text is malformed. Clamps a binary quantity to 2⁶³ − 1 as Kubernetes does, and any other to 10²⁹.
    pub fn parse(text: &str) -> Result<Quantity, QuantityError> {
        let (negative, rest) = match text.strip_prefix('-') {
            Some(rest) => (true, rest),
            None => (false, text.strip_prefix('+').unwrap_or(text)),
        };
        let end = rest
            .find(|c: char| !c.is_ascii_digit() && c != '.')
            .unwrap_or(rest.len());
        let (number, suffix) = rest.split_at_checked(end).ok_or(QuantityError)?;
        let (integer, fraction) = number.split_once('.').unwrap_or((number, ""));
        let (format, exponent, factor) = suffix_of(suffix)?;
        let digits = [integer, fraction].concat();
        // Kubernetes reads a missing number as zero, except with a very small or very large unit.
        let needs_digits = text.is_empty() || exponent < -9 || factor > 1 << 40;
        if fraction.contains('.') || digits.is_empty() && needs_digits {
            return Err(QuantityError);
        }
        let decimals = i64::try_from(fraction.len()).map_err(|_| QuantityError)?;
        let nanos = scaled(&digits, factor, exponent.saturating_add(9 - decimals));
        let nanos = nanos.min(match format {
            Format::Binary => i128::from(i64::MAX) * NANO,
            Format::Decimal | Format::Exponent => MAX_NANOS,
        });
        Ok(Quantity {
            nanos: if negative { -nanos } else { nanos },
            format,
        })
    }

    /// Reads a quantity that is written as a string or a number.
    ///
    /// # Errors
    /// Fails with [`QuantityError`] if the value has another type or is malformed.
    pub fn from_json(value: &Value) -> Result<Quantity, QuantityError> {
        match value {
            Value::String(text) => Quantity::parse(text.trim_matches(' ')),
            Value::Number(number) => Quantity::parse(&number.to_string()),
            _ => Err(QuantityError),
        }
    }

    /// Returns whether the quantity is negative.
    pub fn is_negative(self) -> bool {
        self.nanos < 0
    }

    /// Returns the sum, with the suffix format of `self`.
    #[must_use]
    pub(crate) fn plus(self, other: Quantity) -> Quantity {
        Quantity {
            nanos: self.nanos.saturating_add(other.nanos),
            format: self.format,
        }
    }

    /// Returns the difference, with the suffix format of `self`.
    #[must_use]
    pub(crate) fn minus(self, other: Quantity) -> Quantity {
        Quantity {
            nanos: self.nanos.saturating_sub(other.nanos),
            format: self.format,
        }
    }

    /// Returns the value if it is a whole number that fits in an `i64`.
    pub fn as_integer(self) -> Option<i64> {
        (self.nanos % NANO == 0)
            .then(|| i64::try_from(self.nanos / NANO).ok())
            .flatten()
    }

    /// Returns the value rounded up to a whole number, or `None` if it is negative or does not fit.
    pub fn rounded_up(self) -> Option<u64> {
        let nanos = u128::try_from(self.nanos).ok()?;
        u64::try_from(nanos.div_ceil(NANO.unsigned_abs())).ok()
    }

    /// Formats the quantity in units of 10⁻⁹, so that equal quantities are equal strings.
    pub(crate) fn in_nanos(self) -> String {
        format!("{}n", self.nanos)
    }

    /// The nearest floating-point number.
    #[expect(
        clippy::cast_precision_loss,
        reason = "the caller asks for an approximation"
    )]
    pub fn approximate(self) -> f64 {
        self.nanos as f64 / NANO as f64
    }
}

impl PartialEq for Quantity {
    /// Compares the values and ignores the suffix formats, so `1Ki` equals `1024`.
    fn eq(&self, other: &Quantity) -> bool {
        self.nanos == other.nanos
    }
}

impl PartialOrd for Quantity {
    fn partial_cmp(&self, other: &Quantity) -> Option<Ordering> {
        Some(self.nanos.cmp(&other.nanos))
    }
}

impl fmt::Display for Quantity {
    /// Writes the canonical form, which has no fraction and uses the largest suffix that loses no precision.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.nanos == 0 {
            return f.write_str("0");
        }
        let integer = self.nanos / NANO;
        if self.format == Format::Binary && self.nanos % NANO == 0 && integer.unsigned_abs() >= 1024
        {
            let (mut value, mut suffix) = (integer, "");
            for next in BINARY {
                if value % 1024 != 0 {
                    break;
                }
                value /= 1024;
                suffix = next;
            }
            return write!(f, "{value}{suffix}");
        }
        let (mut value, mut exponent) = (self.nanos, -9);
        while value % 1000 == 0 && (exponent < 18 || self.format == Format::Exponent) {
            value /= 1000;
            exponent += 3;
        }
        if self.format == Format::Exponent {
            return if exponent == 0 {
                write!(f, "{value}")
            } else {
                write!(f, "{value}e{exponent}")
            };
        }
        let suffix = DECIMAL
            .iter()
            .find(|(_, e)| *e == exponent)
            .map_or("", |(s, _)| s);
        write!(f, "{value}{suffix}")
    }
}

fn suffix_of(suffix: &str) -> Result<(Format, i64, i128), QuantityError> {
    if let Some((_, exponent)) = DECIMAL.iter().find(|(s, _)| *s == suffix) {
        return Ok((Format::Decimal, *exponent, 1));
    }
    if let Some(index) = BINARY.iter().position(|s| *s == suffix) {
        return Ok((Format::Binary, 0, 1_i128 << (10 * (index + 1))));
    }
    let exponent = suffix.strip_prefix(['e', 'E']).ok_or(QuantityError)?;
    let exponent: i64 = exponent.parse().map_err(|_| QuantityError)?;
    Ok((Format::Exponent, exponent, 1))
}

/// Returns `digits · factor · 10^exponent`, rounded up and saturating on overflow. The result is exact for any number of digits.
fn scaled(digits: &str, factor: i128, exponent: i64) -> i128 {
    let decimals = usize::try_from(exponent.min(0).unsigned_abs()).unwrap_or(usize::MAX);
    let digits = digits.bytes().map(|digit| i128::from(digit - b'0'));
    // Multiply the fraction from its last digit. A carry has at most 19 digits, so further leading zeros change nothing.
    let (mut carry, mut is_inexact) = (0, false);
    for digit in digits.clone().rev().chain([0; 20]).take(decimals) {
        let product = digit * factor + carry;
        is_inexact |= product % 10 != 0;
        carry = product / 10;
    }
    let length = digits.len().saturating_sub(decimals);
    let whole = digits.take(length).fold(0_i128, |sum, digit| {
        sum.saturating_mul(10).saturating_add(digit)
    });
    let power = 10_i128.saturating_pow(u32::try_from(exponent.max(0)).unwrap_or(u32::MAX));
    whole
        .saturating_mul(factor)
        .saturating_mul(power)
        .saturating_add(carry + i128::from(is_inexact))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_are_formatted_canonically() {
        let table = [
            ("0", "0"),
            ("1", "1"),
            ("1000m", "1"),
            ("0.5", "500m"),
            ("1.5", "1500m"),
            ("1024Mi", "1Gi"),
            ("1.5Gi", "1536Mi"),
            ("1000", "1k"),
            ("1500", "1500"),
            ("100m", "100m"),
            ("0.1m", "100u"),
            ("+2k", "2k"),
            ("-1Ki", "-1Ki"),
            ("1e3", "1e3"),
            ("12E2", "1200"),
            ("512", "512"),
            ("0.5Ki", "512"),
            ("1Ei", "1Ei"),
            ("0.0000000001", "1n"),
            (".5", "500m"),
            ("5.", "5"),
            ("99999999999999999999", "99999999999999999999"),
            ("9Ei", "9223372036854775807"),
            ("1e21", "1e21"),
            ("1.00000000000000000000000000000Gi", "1Gi"),
            (
                "1.0000000000000000000000000000000000000000000000000000000000000000001",
                "1000000001n",
            ),
            ("1e-200", "1e-9"),
            (".", "0"),
            ("Gi", "0"),
            ("64Mi", "64Mi"),
            ("2000Ki", "2000Ki"),
        ];
        for (text, expected) in table {
            let got = Quantity::parse(text).unwrap().to_string();
            assert_eq!(got, expected, "{text}");
            assert_eq!(
                Quantity::parse(&got).unwrap().to_string(),
                expected,
                "again: {text}"
            );
        }
    }

    #[test]
    fn malformed_quantities_are_refused() {
        for text in [
            "", "x", "1x", "1.2.3", "1 Gi", "Ei", "1e", "--1", "1KI", "1ki",
        ] {
            assert_eq!(Quantity::parse(text), Err(QuantityError), "{text}");
        }
    }

    #[test]
    fn equality_ignores_the_suffix_format() {
        let binary = Quantity::parse("1Ki").unwrap();
        assert_eq!(binary, Quantity::parse("1024").unwrap());
        assert_ne!(binary, Quantity::parse("1k").unwrap());
    }

    #[test]
    fn orders_by_value() {
        assert!(Quantity::parse("1Gi").unwrap() > Quantity::parse("1G").unwrap());
        assert!(Quantity::parse("999m").unwrap() < Quantity::parse("1").unwrap());
    }
}
