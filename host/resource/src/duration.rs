//! Durations in the syntax of Go, such as `1h30m`. The parser of kube panics on `1h-5m` and on large numbers, so every field uses this one.

use std::time;

use kube::core::Duration;
use serde::de::Error as _;
use serde::{Deserialize as _, Deserializer};

/// The durations that the API accepts.
pub const PATTERN: &str = r"^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$";
/// [`PATTERN`] in words.
pub const DESCRIPTION: &str = "a duration such as 200ms, 10s or 1h30m; the largest unit is h";

/// The longest duration of Go, about 292 years. Adding it to a time does not overflow.
const MAX: time::Duration = time::Duration::from_nanos(i64::MAX.unsigned_abs());

/// Deserializes a duration, and shortens it to about 292 years.
///
/// # Errors
/// Fails if the value is not a duration.
pub fn required<'de, D: Deserializer<'de>>(input: D) -> Result<Duration, D::Error> {
    parse(&String::deserialize(input)?).map_err(D::Error::custom)
}

/// Deserializes null, or a duration as [`required`] does.
///
/// # Errors
/// Fails for any other value.
pub fn optional<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Duration>, D::Error> {
    let text = Option::<String>::deserialize(input)?;
    text.as_deref()
        .map(parse)
        .transpose()
        .map_err(D::Error::custom)
}

fn parse(text: &str) -> Result<Duration, String> {
    let length = length_of(text.trim_start_matches(['+', '-']));
    let duration = length.and_then(|length| match text.starts_with('-') {
        // kube has no constructor for a negative duration.
        true => format!("-{length:?}").parse().ok(),
        false => Some(length.into()),
    });
    duration.ok_or_else(|| format!("{text:?} is not {DESCRIPTION}"))
}

fn length_of(mut text: &str) -> Option<time::Duration> {
    let mut total = time::Duration::ZERO;
    while !matches!(text, "" | "0") {
        let (number, rest) = text.split_at_checked(text.find(char::is_alphabetic)?)?;
        text = rest.trim_start_matches(char::is_alphabetic);
        let seconds = match rest.strip_suffix(text)? {
            "ns" => 1e-9,
            "us" | "µs" | "μs" => 1e-6,
            "ms" => 1e-3,
            "s" => 1.0,
            "m" => 60.0,
            "h" => 3600.0,
            _ => return None,
        };
        let number = number.parse::<f64>().ok().filter(|number| *number >= 0.0)?;
        let part = time::Duration::try_from_secs_f64(number * seconds).unwrap_or(MAX);
        total = total.saturating_add(part).min(MAX);
    }
    Some(total)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn durations_mean_the_same_as_in_kube() {
        for text in [
            "", "0", "+5s", "-1m", "1h30m", ".5s", "1.1h", "7ns", "3µs", "250ms",
        ] {
            assert_eq!(parse(text).ok(), text.parse().ok(), "{text}");
        }
    }

    #[test]
    fn malformed_durations_are_refused_and_long_ones_are_shortened() {
        for text in ["1d", "5 m", "10", "s", "1h-5m", "1e3s"] {
            assert!(parse(text).is_err(), "{text}");
        }
        assert_eq!(parse("99999999999999999999h1s").unwrap(), MAX);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(configurator_tiers::cases(200, 20_000)))]

        #[test]
        fn a_duration_is_the_sum_of_its_parts_and_an_edit_keeps_the_limit(
            (hours, millis) in (0_u64..100_000, 0_u64..100_000),
            at in any::<prop::sample::Index>(),
            edit in "[-+.0-9eµnsmh ]{1,3}|[0-9]{1,30}",
        ) {
            let mut text = format!("{hours}h{millis}ms");
            prop_assert_eq!(length_of(&text), Some(time::Duration::from_millis(hours * 3_600_000 + millis)));
            text.insert_str(at.index(text.len() + 1), &edit);
            if let Ok(duration) = parse(&text) {
                prop_assert!(time::Duration::from(duration) <= MAX);
                prop_assert_eq!(duration.is_negative(), text.starts_with('-'));
            }
        }
    }
}
