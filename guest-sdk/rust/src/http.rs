//! Requests to HTTP endpoints.
//!
//! A write fails unless the server responds with 2xx, a POST with 303, or a DELETE with 404 or 410. A read returns any status.
//! The host does not follow redirects. It refuses non-public addresses unless its operator lists the host name.
//!
//! ```
//! use configurator_sdk::Request;
//! use configurator_sdk::http::Http;
//!
//! let hook = Http::post("https://hooks.example.com/deployed")
//!     .header("content-type", "application/json")
//!     .body(r#"{"app": "web"}"#);
//! assert_eq!(Request::new("hook", hook).to_string(), "hook: http POST https://hooks.example.com/deployed");
//! ```

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::bindings::configurator::handler::requests::{HttpRequest, HttpResponse, Operation};
use crate::{HandlerError, json};

/// An HTTP request under construction.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Http {
    request: HttpRequest,
}

impl Http {
    /// Creates a request with any method, written in upper case. The URL must not contain credentials. Its hostname must be in canonical
    /// form.
    ///
    /// The host adds an `Idempotency-Key` header unless the request has one, or its method is `GET`, `HEAD`, `OPTIONS` or `TRACE`. The key
    /// is the same for every attempt of the request, even after a restart of the host.
    pub fn new(method: impl Into<String>, url: impl Into<String>) -> Http {
        Http {
            request: HttpRequest {
                method: method.into(),
                url: url.into(),
                headers: Vec::new(),
                body: None,
            },
        }
    }

    /// Creates a GET request.
    pub fn get(url: impl Into<String>) -> Http {
        Http::new("GET", url)
    }

    /// Creates a POST request.
    pub fn post(url: impl Into<String>) -> Http {
        Http::new("POST", url)
    }

    /// Adds a header. The host refuses the `Host` header, because the URL determines it. `content-length` must match the body.
    pub fn header(mut self, name: impl Into<String>, value: impl Into<String>) -> Http {
        self.request.headers.push((name.into(), value.into()));
        self
    }

    /// Marks a request that changes nothing, such as a query by POST.
    pub fn only_reads(self) -> Http {
        self.header("configurator-repeatable", "read")
    }

    /// Marks a write that may take effect twice. It gets no key, and a retry sends it again.
    pub fn repeatable(self) -> Http {
        self.header("configurator-repeatable", "true")
    }

    /// Marks a GET that changes something. The host then guards it like a POST.
    pub fn writes(self) -> Http {
        self.header("configurator-repeatable", "false")
    }

    /// Sets the body.
    pub fn body(mut self, body: impl Into<Vec<u8>>) -> Http {
        self.request.body = Some(body.into());
        self
    }

    /// Sets a JSON body, and the header `content-type`.
    pub fn json(self, body: impl Into<crate::Json>) -> Http {
        self.header("content-type", "application/json")
            .body(body.into().into_string())
    }
}

/// Returns the URL that requests a link through a named endpoint. A relative link must come from [`HttpResponse::link`]. The host refuses it
/// unless it is at or below the endpoint's base URL.
pub fn follow(endpoint: &str, link: &str) -> String {
    format!("endpoint://{endpoint}@{link}")
}

impl HttpResponse {
    /// Returns the response if its status is 2xx.
    ///
    /// # Errors
    /// Fails with a retryable error for any other status. The message omits the body, which may be confidential.
    pub fn error_for_status(&self) -> Result<&HttpResponse, HandlerError> {
        match self.status {
            200..=299 => Ok(self),
            status => Err(HandlerError::retry(format!(
                "the endpoint responded with the status {status}"
            ))),
        }
    }

    /// Returns the value of a header. The case of `name` does not matter.
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.headers.iter();
        let found = headers.find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }

    /// Returns the first link of the `Link` headers with this relation, such as `next`. See also [`follow`].
    pub fn link(&self, relation: &str) -> Option<&str> {
        let headers = self.headers.iter().filter(|(name, _)| name == "link");
        let mut target = None;
        for part in headers.flat_map(|(_, value)| link_parts(value)) {
            if part.starts_with('<') {
                target = Some(part.trim_matches(['<', '>']));
            } else if let Some((name, value)) = part.split_once('=')
                && name.trim().eq_ignore_ascii_case("rel")
                && let Some(target) = target.take()
                && value
                    .split(['"', ' ', '\t'])
                    .any(|one| one.eq_ignore_ascii_case(relation))
            {
                return Some(target);
            }
        }
        None
    }

    /// Parses the body as JSON into `T`.
    ///
    /// # Errors
    /// Fails if the body is not valid JSON for `T`. The error is fatal, unless the status is 408, 429 or 5xx.
    pub fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, HandlerError> {
        let text = std::str::from_utf8(&self.body).ok();
        let document = text.filter(|text| serde_json::from_str::<&RawValue>(text).is_ok());
        let read = document
            .ok_or_else(|| HandlerError::fatal("the response body is not valid JSON"))
            .and_then(|document| json::read(document, "the response body"));
        read.map_err(|error| match self.status {
            status @ (408 | 429 | 500..) => HandlerError::retry(format!(
                "the endpoint responded with the status {status}, and without the expected JSON"
            )),
            _ => error,
        })
    }
}

/// Splits a `Link` header at the commas and semicolons outside of `<…>` and quotes.
fn link_parts(header: &str) -> impl Iterator<Item = &str> {
    let (mut closer, mut is_escaped) = (None, false);
    let parts = header.split(move |character| {
        match (closer, character) {
            _ if is_escaped => is_escaped = false,
            (Some('"'), '\\') => is_escaped = true,
            (None, '<') => closer = Some('>'),
            (None, '"') => closer = Some('"'),
            (None, ',' | ';') => return true,
            _ => closer = closer.filter(|closer| *closer != character),
        }
        false
    });
    parts.map(str::trim)
}

impl From<Http> for Operation {
    fn from(http: Http) -> Operation {
        Operation::Http(http.request)
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use serde_json::{Value, json};

    use super::*;

    fn read<T: for<'a> Deserialize<'a>>(body: &[u8]) -> Result<T, HandlerError> {
        HttpResponse {
            status: 200,
            headers: Vec::new(),
            body: body.to_owned(),
        }
        .json()
    }

    #[test]
    fn a_link_is_found_despite_delimiters_in_urls_and_titles() -> Result<(), HandlerError> {
        let response = crate::FakeCluster::new()
            .response("GET endpoint://api@/1", 200, "{}")
            .response_header(
                "GET endpoint://api@/1",
                "Link",
                r#"</0>; title="\", </x>; rel=next"; rel=prev; rel=next"#,
            )
            .response_header(
                "GET endpoint://api@/1",
                "Link",
                r#"</y>; flag, </A?b=1,2;3>; REL = "last Next""#,
            )
            .build()
            .fetch(follow("api", "/1"))?;
        assert_eq!(
            ["prev", "next", "nex"].map(|relation| response.link(relation)),
            [Some("/0"), Some("/A?b=1,2;3"), None]
        );
        Ok(())
    }

    #[test]
    fn a_body_is_parsed_only_if_it_is_valid_json() {
        assert_eq!(read::<Value>(br#" {"a": 1} "#).unwrap(), json!({"a": 1}));
        for body in [
            &b""[..],
            b"tea",
            b"{} {}",
            b"\"\xff\"",
            b"\xef\xbb\xbf{}",
            b"NaN",
        ] {
            let error = read::<Value>(body).unwrap_err();
            assert!(error.fatal);
            expect!["the response body is not valid JSON"].assert_eq(&error.message);
        }
        expect![
            "cannot read the response body as u8: invalid type: map, expected u8 at line 1 column 0"
        ]
        .assert_eq(&read::<u8>(b"{}").unwrap_err().message);
    }
}
