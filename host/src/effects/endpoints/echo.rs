//! Removes a credential from the response of a server that echoes it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use configurator_background::pause::pause_if_due;
use configurator_core::result::HttpResponse;
use memchr::memmem;

use super::escapes::Escaping;
use crate::telemetry::redaction::{REDACTED, base64_encodings};

/// The number of nested escapings that the filter sees through, such as a URL in a JSON string.
const MAX_DEPTH: usize = 2;

/// The texts that reveal one credential, in lower case. An automaton for them would take megabytes for a long token.
#[derive(PartialEq, Eq)]
pub(super) struct Spellings(Vec<String>);

impl Spellings {
    /// Returns these texts, which must not be empty, verbatim and in base64.
    pub(super) fn of(texts: &[String]) -> Self {
        let mut all = BTreeSet::new();
        for text in texts {
            all.extend([text.clone(), text.replace(' ', "+")]);
            all.extend(base64_encodings(text.as_bytes()));
        }
        Self(all.iter().map(|text| text.to_ascii_lowercase()).collect())
    }

    /// Adds a text as hexadecimal bytes with spaces. S3 echoes a request in this form when its signature is wrong.
    pub(super) fn and_bytes_of(mut self, text: &str) -> Self {
        let bytes = Vec::from_iter(text.bytes().map(|byte| format!("{byte:02x}")));
        self.0.push(bytes.join(" "));
        self
    }

    pub(super) fn size(&self) -> usize {
        self.0.iter().map(String::len).sum()
    }
}

/// Finds credentials in any letter case, and with any of their characters [escaped](Escaping).
pub(super) struct EchoFilter(pub(super) Vec<Arc<Spellings>>);

impl EchoFilter {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the number of bytes to search in a response without escapes.
    pub(super) fn cost_of(&self, response: &HttpResponse) -> usize {
        let headers = response
            .headers
            .iter()
            .map(|(name, value)| name.len() + value.len());
        (response.body.len() + headers.sum::<usize>()) * self.needles().count()
    }

    fn needles(&self) -> impl Iterator<Item = &String> {
        self.0.iter().flat_map(|spellings| &spellings.0)
    }

    /// Redacts the headers and the body. Fails if the body is compressed.
    pub(super) fn redact_response(
        &self,
        mut response: HttpResponse,
    ) -> Result<HttpResponse, &'static str> {
        if self.is_empty() {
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
            clean.extend_from_slice(text.get(end..found.start).unwrap_or_default());
            clean.extend_from_slice(REDACTED.as_bytes());
            end = found.end;
        }
        clean.extend_from_slice(text.get(end..).unwrap_or_default());
        clean
    }

    /// Returns the matches in order, without overlaps.
    fn find(&self, text: &[u8], depth: usize) -> Vec<Range<usize>> {
        let (mut all, lower) = (Vec::new(), text.to_ascii_lowercase());
        for needle in self.needles().filter(|needle| needle.len() <= text.len()) {
            pause_if_due();
            let starts = memmem::find_iter(&lower, needle.as_bytes());
            merge(&mut all, starts.map(|start| start..start + needle.len()));
        }
        for escaping in Escaping::ALL {
            if depth > 0
                && let Some(decoded) = escaping.decode(text)
            {
                let found = self.find(&decoded.text, depth - 1).into_iter();
                merge(
                    &mut all,
                    found.map(|found| decoded.source(found.start)..decoded.source(found.end)),
                );
            }
        }
        all
    }
}

/// Adds matches, and joins those that overlap.
fn merge(all: &mut Vec<Range<usize>>, more: impl Iterator<Item = Range<usize>>) {
    let before = all.len();
    all.extend(more);
    if all.len() > before {
        all.sort_by_key(|found| found.start);
        all.dedup_by(|next, kept| {
            let overlaps = next.start < kept.end;
            if overlaps {
                kept.end = kept.end.max(next.end);
            }
            overlaps
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filter() -> EchoFilter {
        EchoFilter(vec![Arc::new(Spellings::of(&[
            "/a+b&c d=".to_owned(),
            "50%41\\n\u{1f511}".to_owned(),
        ]))])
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
        assert!(EchoFilter(Vec::new()).redact_response(compressed).is_ok());
    }
}
