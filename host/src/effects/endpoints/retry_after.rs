//! Reads the header `Retry-After`.

use std::time::Duration;

use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;

/// Returns the wait that a response asks for. A date counts from the response's own `Date`, because the two clocks may differ.
pub(super) fn of(response: &HttpResponse, now: Timestamp) -> Option<Duration> {
    let header = |wanted: &str| {
        let mut headers = response.headers.iter();
        let (_, value) = headers.find(|(name, _)| name.eq_ignore_ascii_case(wanted))?;
        Some(value.trim())
    };
    let value = header("retry-after")?;
    // The standard has only whole seconds, but some APIs send fractions.
    if value
        .bytes()
        .all(|byte| byte.is_ascii_digit() || byte == b'.')
    {
        return Some(Duration::try_from_secs_f64(value.parse().ok()?).unwrap_or(Duration::MAX));
    }
    Some(date(value)?.since(header("date").and_then(date).unwrap_or(now)))
}

/// Returns the wait that a temporary refusal asks for.
pub(crate) fn of_refusal(response: &HttpResponse, now: Timestamp) -> Option<Duration> {
    // With other statuses, such as 202, the header is about one resource. Some APIs report their rate limits with 403.
    of(response, now).filter(|_| matches!(response.status, 403 | 429 | 503))
}

fn date(text: &str) -> Option<Timestamp> {
    let parser = DateTimeParser::new().relaxed_weekday(true);
    Some(Timestamp::from_millis(
        parser.parse_timestamp(text).ok()?.as_millisecond(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_has_seconds_or_a_date() {
        let minute = "Thu, 01 Jan 1970 00:01:00 GMT";
        let millis = |millis| Some(Duration::from_millis(millis));
        for (value, date, expected) in [
            (" 120 ", "", millis(120_000)),
            ("2.5", "", millis(2_500)),
            ("99999999999999999999999", "", Some(Duration::MAX)),
            (minute, "", millis(59_000)),
            (minute, "Thu, 01 Jan 1970 00:00:50 GMT", millis(10_000)),
            (minute, "Thu, 01 Jan 1970 00:02:00 GMT", millis(0)),
            ("-1", "", None),
            ("inf", "", None),
            ("1.2.3", "", None),
            ("", "", None),
        ] {
            let response = HttpResponse {
                status: 429,
                headers: vec![
                    ("retry-after".into(), value.into()),
                    ("date".into(), date.into()),
                ],
                body: Vec::new(),
            };
            assert_eq!(
                of(&response, Timestamp::from_millis(1_000)),
                expected,
                "{value}"
            );
        }
    }
}
