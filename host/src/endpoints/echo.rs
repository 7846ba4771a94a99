//! Removes a credential from the response of a server that echoes it.

use std::collections::BTreeSet;
use std::ops::Range;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};
use configurator_background::pause::pause_if_due;
use configurator_core::result::HttpResponse;

use super::escapes::Escaping;
use crate::redaction::{REDACTED, base64_encodings};

/// The number of nested escapings that the filter sees through, such as a URL in a JSON string.
const MAX_DEPTH: usize = 2;

/// Finds confidential texts verbatim and in base64, in any letter case and with any of their characters [escaped](Escaping).
#[derive(Default)]
pub(super) struct EchoFilter(Option<AhoCorasick>);

impl EchoFilter {
    /// Creates a filter for these texts, which must not be empty.
    pub(super) fn new(texts: &[String]) -> Result<Self, String> {
        let mut needles = BTreeSet::new();
        for text in texts {
            needles.extend([text.clone(), text.replace(' ', "+")]);
            needles.extend(base64_encodings(text.as_bytes()));
        }
        // A DFA for a long token would take megabytes.
        let finder = AhoCorasick::builder()
            .kind(Some(AhoCorasickKind::NoncontiguousNFA))
            .match_kind(MatchKind::LeftmostLongest)
            .ascii_case_insensitive(true)
            .build(&needles);
        Ok(Self(Some(finder.map_err(|error| error.to_string())?)))
    }

    /// Redacts the headers and the body. Fails if the body is compressed.
    pub(super) fn redact_response(
        &self,
        mut response: HttpResponse,
    ) -> Result<HttpResponse, &'static str> {
        if self.0.is_none() {
            return Ok(response);
        }
        let body = self.redact(&response.body);
        for (name, value) in &mut response.headers {
            let is_plain = ["", "identity", "chunked"]
                .iter()
                .any(|plain| value.eq_ignore_ascii_case(plain));
            match name.as_str() {
                "content-encoding" | "transfer-encoding" if !is_plain && !body.is_empty() => {
                    return Err(
                        "the response is compressed, so the host cannot remove the credential from it; make the server honor `Accept-Encoding: identity`",
                    );
                }
                "content-length" if body.len() != response.body.len() => {
                    *value = body.len().to_string()
                }
                _ => (*name, *value) = (self.redact_text(name), self.redact_text(value)),
            }
        }
        Ok(HttpResponse { body, ..response })
    }

    pub(super) fn redact_text(&self, text: &str) -> String {
        String::from_utf8_lossy(&self.redact(text.as_bytes())).into_owned()
    }

    fn redact(&self, text: &[u8]) -> Vec<u8> {
        let (mut clean, mut end) = (Vec::with_capacity(text.len()), 0);
        for found in self.find(text, MAX_DEPTH) {
            // A match that overlaps the previous one only extends it.
            if let Some(between) = text.get(end..found.start) {
                clean.extend_from_slice(between);
                clean.extend_from_slice(REDACTED.as_bytes());
            }
            end = end.max(found.end);
        }
        clean.extend_from_slice(text.get(end..).unwrap_or_default());
        clean
    }

    /// Returns the matches, ordered by their start.
    fn find(&self, text: &[u8], depth: usize) -> Vec<Range<usize>> {
        let Some(finder) = &self.0 else {
            return Vec::new();
        };
        pause_if_due();
        let mut all: Vec<_> = finder.find_iter(text).map(|found| found.range()).collect();
        for escaping in Escaping::ALL {
            if depth > 0
                && let Some(decoded) = escaping.decode(text)
            {
                all.extend(
                    self.find(&decoded.text, depth - 1)
                        .into_iter()
                        .map(|found| decoded.source(found.start)..decoded.source(found.end)),
                );
                all.sort_by_key(|found| (found.start, found.end));
                all.dedup();
            }
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filter() -> EchoFilter {
        EchoFilter::new(&["/a+b&c d=".to_owned(), "50%41\\n\u{1f511}".to_owned()]).unwrap()
    }

    #[test]
    fn an_echo_is_redacted_in_each_escaping_and_the_rest_is_unchanged() {
        for echo in [
            "/a+b&c d=",
            "/A+B&C D=",
            r"\/a\u002Bb\u0026c d\u003d",
            r"\\\/a+b\\u0026c d=",
            "%2fa%2Bb%26c+d%3D",
            "%252F%2561+b&c d=",
            r"\/a%2Bb%26c%20d=",
            "&#x2F;a&#43;b&amp;c d=",
            "L2ErYiZjIGQ9",
            r"50%41\\n\ud83d\udd11",
            "50%2541%5Cn%F0%9F%94%91",
        ] {
            let around = |text: &str| format!(r"%20\n&lt;{text}\u00e9{text}&#; %z \u12 \");
            assert_eq!(
                filter().redact_text(&around(echo)),
                around(REDACTED),
                "{echo}"
            );
        }
    }

    #[test]
    fn a_binary_body_keeps_a_correct_length_and_a_compressed_one_is_refused() {
        let response = |name: &str, value: &str, body: &[u8]| HttpResponse {
            status: 200,
            headers: vec![(name.into(), value.into())],
            body: body.to_vec(),
        };
        assert_eq!(
            filter().redact_response(response("content-length", "10", b"\xff/a+b&c d=")),
            Ok(response("content-length", "11", b"\xff[redacted]"))
        );
        let compressed = response("content-encoding", "gzip", b"x");
        assert!(filter().redact_response(compressed.clone()).is_err());
        assert!(EchoFilter::default().redact_response(compressed).is_ok());
    }
}
