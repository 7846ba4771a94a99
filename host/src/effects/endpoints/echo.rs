//! Removes a credential from the response of a server that echoes it.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::ops::Range;
use std::sync::Arc;

use configurator_background::pause::pause_if_due;
use configurator_core::result::HttpResponse;
use flate2::read::MultiGzDecoder;
use memchr::memmem;

use super::escapes::{Escaping, MAX_DEPTH};
use crate::telemetry::redaction::{REDACTED, base64_encodings};

/// The maximum size of a body after decompression, in bytes. It equals that of a plain body.
const MAX_DECOMPRESSED: usize = 4 << 20;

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
        let body = if is_gzip(&response.body) {
            MAX_DECOMPRESSED
        } else {
            response.body.len()
        };
        (body + headers.sum::<usize>()) * self.needles().count()
    }

    fn needles(&self) -> impl Iterator<Item = &String> {
        self.0.iter().flat_map(|spellings| &spellings.0)
    }

    /// Redacts the headers and the body, and returns whether it has found a credential. Decompresses gzip, and fails for other encodings.
    pub(super) fn redact_response(
        &self,
        mut response: HttpResponse,
    ) -> Result<(HttpResponse, bool), &'static str> {
        if self.is_empty() {
            return Ok((response, false));
        }
        let size = response.body.len();
        decode(&mut response)?;
        let body = self.redact(&response.body);
        let mut has_changed = body != response.body;
        for (name, value) in &mut response.headers {
            if name == "content-length" && body.len() != size {
                *value = body.len().to_string();
            }
            for text in [name, value] {
                let clean = self.redact_text(text);
                has_changed |= std::mem::replace(text, clean) != *text;
            }
        }
        Ok((HttpResponse { body, ..response }, has_changed))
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

fn is_gzip(body: &[u8]) -> bool {
    body.starts_with(&[0x1f, 0x8b])
}

/// Undoes the encodings of a body. S3 repeats what an upload has claimed, so a body that is marked as gzip may be plain.
fn decode(response: &mut HttpResponse) -> Result<(), &'static str> {
    let is_encoding = |name: &str| matches!(name, "content-encoding" | "transfer-encoding");
    let headers = response
        .headers
        .iter()
        .filter(|(name, _)| is_encoding(name));
    let mut has_decoded = false;
    for encoding in headers.flat_map(|(_, value)| value.split(',')) {
        match &*encoding.trim().to_ascii_lowercase() {
            "gzip" | "x-gzip" if is_gzip(&response.body) => {
                let mut plain = Vec::new();
                let mut decoder =
                    MultiGzDecoder::new(&response.body[..]).take(MAX_DECOMPRESSED as u64 + 1);
                (std::io::copy(&mut decoder, &mut plain))
                    .map_err(|_| "the response is marked as gzip, but is damaged")?;
                if plain.len() > MAX_DECOMPRESSED {
                    return Err("the response has more than 4 MiB after decompression");
                }
                (response.body, has_decoded) = (plain, true);
            }
            "" | "identity" | "chunked" | "aws-chunked" | "gzip" | "x-gzip" => {}
            _ if response.body.is_empty() => {}
            // The page of a passing error is not worth a failure.
            _ if response.status >= 500 => (response.body, has_decoded) = (Vec::new(), true),
            _ => {
                return Err(
                    "the response is compressed, so the host cannot remove the credential from it; make the server use gzip, or honor `Accept-Encoding: identity`",
                );
            }
        }
    }
    response
        .headers
        .retain(|(name, _)| !(has_decoded && is_encoding(name)));
    Ok(())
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
    fn a_binary_body_keeps_a_correct_length_and_only_gzip_is_decompressed() {
        let response = |name: &str, value: &str, body: &[u8]| HttpResponse {
            status: 200,
            headers: vec![(name.into(), value.into())],
            body: body.to_vec(),
        };
        assert_eq!(
            filter().redact_response(response("content-length", "10", b"\xff/a+b&c d=")),
            Ok((response("content-length", "11", b"\xff[redacted]"), true))
        );
        let read = |body: &[u8]| {
            let mut packed = Vec::new();
            flate2::read::GzEncoder::new(body, flate2::Compression::fast())
                .read_to_end(&mut packed)
                .unwrap();
            let read = filter().redact_response(response("content-encoding", "gzip", &packed));
            read.map(|(response, has_changed)| (response.headers.len(), response.body, has_changed))
        };
        assert_eq!(read(b"/a+b&c d="), Ok((0, b"[redacted]".to_vec(), true)));
        assert_eq!(read(b"plain"), Ok((0, b"plain".to_vec(), false)));
        assert!(read(&vec![0; MAX_DECOMPRESSED + 1]).is_err());
        let marked = response("content-encoding", "gzip", b"plain");
        assert_eq!(
            filter().redact_response(marked.clone()),
            Ok((marked, false))
        );
        let compressed = response("content-encoding", "br", b"x");
        assert!(filter().redact_response(compressed.clone()).is_err());
        assert!(EchoFilter(Vec::new()).redact_response(compressed).is_ok());
    }
}
