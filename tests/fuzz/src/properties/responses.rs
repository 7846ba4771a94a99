//! A log is cut at its limit and between characters, and `Retry-After` means the seconds or the date that it names.

use std::time::Duration;

use configurator_core::kubernetes_call::LogOptions;
use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use jiff::fmt::rfc2822::DateTimePrinter;
use serde_json::{Value, json};

/// Checks an input as a log, and as the value of the header.
pub fn check(input: &[u8]) {
    for limit in [1, 4, 16] {
        check_log(input, limit);
    }
    let text = String::from_utf8_lossy(input);
    let wait = wait_of(&text);
    if let Ok(seconds) = text.parse::<u32>()
        && !text.starts_with('+')
    {
        assert_eq!(wait, Some(Duration::from_secs(seconds.into())));
        let time = jiff::Timestamp::from_second(seconds.into()).unwrap();
        let date = DateTimePrinter::new().timestamp_to_rfc9110_string(&time);
        assert_eq!(wait_of(&date.unwrap()), wait);
    }
}

fn check_log(log: &[u8], limit: usize) {
    let options: LogOptions = serde_json::from_value(json!({"limitBytes": limit})).unwrap();
    let response = options.respond(log).unwrap();
    let result: Value = serde_json::from_str(response.query_objects[0].as_str()).unwrap();
    let kept = result["log"].as_str().unwrap();
    assert_eq!(result["truncated"], log.len() > limit);
    assert!(kept.chars().count() <= limit);
    if let Ok(text) = str::from_utf8(log) {
        assert_eq!(kept, &text[..text.floor_char_boundary(limit)]);
    }
}

fn wait_of(header: &str) -> Option<Duration> {
    let response = HttpResponse {
        status: 429,
        headers: vec![("retry-after".to_owned(), header.to_owned())],
        body: Vec::new(),
    };
    configurator_core::effect::throttling::retry_after(&response, Timestamp::from_millis(0))
}
