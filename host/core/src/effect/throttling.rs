//! Recognizes the responses with which a server asks for a pause.

use std::time::Duration;

use jiff::civil::DateTime;
use jiff::fmt::rfc2822::DateTimeParser;
use jiff::tz::Offset;

use crate::result::HttpResponse;
use crate::time::Timestamp;

/// The pause of a server that names none.
const DEFAULT_PAUSE: Duration = Duration::from_secs(10);
/// The pause that GitHub asks for after a secondary limit without a header.
const SECONDARY_PAUSE: Duration = Duration::from_secs(60);
/// The number of bytes at the start of a body in which an error has its code.
const CODE_WINDOW: usize = 1024;
/// A smaller `x-ratelimit-reset` counts from now, and a larger one from 1970.
const MIN_EPOCH_SECONDS: i64 = 1_000_000_000;
/// The error codes of AWS for too many requests.
const AWS_CODES: [&str; 11] = [
    "BandwidthLimitExceeded",
    "EC2ThrottledException",
    "PriorRequestNotComplete",
    "ProvisionedThroughputExceededException",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestThrottledException",
    "SlowDown",
    "Throttling",
    "ThrottlingException",
    "TooManyRequestsException",
];

/// Returns the pause that a temporary refusal asks for.
#[must_use]
pub fn pause_of(response: &HttpResponse, now: Timestamp) -> Option<Duration> {
    match response.status {
        // With other statuses, such as 202, `Retry-After` is about one resource. Some APIs report their rate limits with 403.
        403 | 429 | 503 => retry_after(response, now).or_else(|| quota_reset(response, now)),
        400 => None,
        _ => return None,
    }
    .or_else(|| unstated_pause(response))
}

/// Returns whether a server has refused a request only for now.
#[must_use]
pub fn is_throttled(response: &HttpResponse) -> bool {
    pause_of(response, Timestamp::from_millis(0)).is_some()
}

/// Reads the header `Retry-After`.
#[must_use]
pub fn retry_after(response: &HttpResponse, now: Timestamp) -> Option<Duration> {
    let value = header(response, "retry-after")?;
    // The standard has only whole seconds, but some APIs send fractions.
    if (value.bytes()).all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return Some(Duration::try_from_secs_f64(value.parse().ok()?).unwrap_or(Duration::MAX));
    }
    Some(date(value)?.since(server_time(response, now)))
}

/// Returns the time until a used-up quota starts anew, as GitHub states it.
fn quota_reset(response: &HttpResponse, now: Timestamp) -> Option<Duration> {
    header(response, "x-ratelimit-remaining").filter(|left| *left == "0")?;
    let seconds: i64 = header(response, "x-ratelimit-reset")?.parse().ok()?;
    let start = match seconds < MIN_EPOCH_SECONDS {
        true => Timestamp::from_millis(0),
        false => server_time(response, now),
    };
    // A time in milliseconds would mean thousands of years.
    let seconds = Some(seconds).filter(|seconds| *seconds < 100 * MIN_EPOCH_SECONDS)?;
    Some(Timestamp::from_millis(seconds.saturating_mul(1000)).since(start))
}

fn unstated_pause(response: &HttpResponse) -> Option<Duration> {
    let start = response.body.get(..CODE_WINDOW).unwrap_or(&response.body);
    let text = start.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let after = |marker: &str| Some(text.split_once(marker)?.1);
    // The code is in a header, in JSON after the name of its service, or in XML.
    let code = header(response, "x-amzn-errortype")
        .or_else(|| after("\"__type\"")?.split('"').nth(1))
        .or_else(|| after("<Code>")?.split('<').next())
        .and_then(|code| code.split(':').next()?.rsplit('#').next());
    if response.status != 400 && text.contains("secondary rate limit") {
        return Some(SECONDARY_PAUSE);
    }
    (response.status == 429 || code.is_some_and(|code| AWS_CODES.contains(&code)))
        .then_some(DEFAULT_PAUSE)
}

fn header<'r>(response: &'r HttpResponse, wanted: &str) -> Option<&'r str> {
    let mut headers = response.headers.iter();
    let (_, value) = headers.find(|(name, _)| name.eq_ignore_ascii_case(wanted))?;
    Some(value.trim())
}

/// Returns the time of a response by the server's own clock, which may differ from the host's.
fn server_time(response: &HttpResponse, now: Timestamp) -> Timestamp {
    header(response, "date").and_then(date).unwrap_or(now)
}

/// Parses the three forms of RFC 9110, section 5.6.7.
fn date(text: &str) -> Option<Timestamp> {
    let obsolete = || {
        let (_weekday, rest) = text.split_once(' ')?;
        let formats = ["%d-%b-%y %H:%M:%S GMT", "%b %e %H:%M:%S %Y"];
        let time = (formats.iter()).find_map(|format| DateTime::strptime(format, rest).ok())?;
        Offset::UTC.to_timestamp(time).ok()
    };
    let parser = DateTimeParser::new().relaxed_weekday(true);
    let time = parser.parse_timestamp(text).ok().or_else(obsolete)?;
    Some(Timestamp::from_millis(time.as_millisecond()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(status: u16, headers: &[(&str, &str)], body: &str) -> HttpResponse {
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        HttpResponse {
            status,
            headers: headers.iter().map(owned).collect(),
            body: body.into(),
        }
    }

    #[test]
    fn the_header_has_seconds_or_a_date() {
        let minute = "Thu, 01 Jan 1970 00:01:00 GMT";
        let millis = |millis| Some(Duration::from_millis(millis));
        for (value, date, expected) in [
            (" 120 ", "", millis(120_000)),
            ("2.5", "", millis(2_500)),
            ("99999999999999999999999", "", Some(Duration::MAX)),
            (minute, "", millis(59_000)),
            ("Thursday, 01-Jan-70 00:01:00 GMT", "", millis(59_000)),
            ("Thu Jan  1 00:01:00 1970", "", millis(59_000)),
            (minute, "Thu, 01 Jan 1970 00:00:50 GMT", millis(10_000)),
            (minute, "Thu, 01 Jan 1970 00:02:00 GMT", millis(0)),
            ("-1", "", None),
            ("inf", "", None),
            ("1.2.3", "", None),
            ("", "", None),
        ] {
            let response = response(429, &[("retry-after", value), ("date", date)], "");
            let found = retry_after(&response, Timestamp::from_millis(1_000));
            assert_eq!(found, expected, "{value}");
        }
    }

    #[test]
    fn a_server_may_throttle_without_the_header() {
        let quota = |left, reset| {
            [
                ("x-ratelimit-remaining", left),
                ("x-ratelimit-reset", reset),
            ]
        };
        let aws = [("x-amzn-errortype", "ThrottlingException:http://internal/")];
        for (status, headers, body, expected) in [
            (429, &[][..], "", Some(10)),
            (403, &quota("0", "1700000090"), "", Some(90)),
            (429, &quota("0", "30"), "", Some(30)),
            (403, &quota("7", "1700000090"), "", None),
            (200, &quota("0", "1700000090"), "", None),
            (
                403,
                &[],
                r#"{"message": "You have exceeded a secondary rate limit."}"#,
                Some(60),
            ),
            (400, &aws, "", Some(10)),
            (
                400,
                &[],
                r#"{"__type": "com.amazon#ThrottlingException"}"#,
                Some(10),
            ),
            (400, &[], "<Error><Code>Throttling</Code></Error>", Some(10)),
            (503, &[], "<Error><Code>SlowDown</Code></Error>", Some(10)),
            (
                400,
                &[],
                r#"{"__type": "ValidationException", "message": "Throttling"}"#,
                None,
            ),
            (503, &[], "", None),
        ] {
            let now = Timestamp::from_millis(1_700_000_000_000);
            let found = pause_of(&response(status, headers, body), now);
            assert_eq!(
                found.map(|pause| pause.as_secs()),
                expected,
                "{status} {headers:?} {body}"
            );
        }
    }
}
