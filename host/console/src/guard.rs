//! Keeps other users of the computer, and other pages of the browser, out of the console.
//!
//! The token is the first segment of every path. A cookie would also reach the servers on all other loopback ports.

use std::io;

use axum::http::request::Parts;
use axum::http::{HeaderName, Method, header};

/// The headers of every response.
pub(crate) const HEADERS: [(&str, &str); 6] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'self'; \
         form-action 'self'; frame-ancestors 'none'",
    ),
    // With `no-referrer`, browsers send forms with `Origin: null`.
    ("referrer-policy", "same-origin"),
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// The secrets of one console.
pub(crate) struct Guard {
    pub token: String,
    /// The token that every form carries. No URL contains it.
    pub csrf: String,
}

impl Guard {
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Self {
            token: random_token()?,
            csrf: random_token()?,
        })
    }

    /// Returns the path after the token, or the reason for refusing the request.
    pub(crate) fn admit<'a>(&self, request: &'a Parts) -> Result<&'a str, &'static str> {
        let text = |name: HeaderName| {
            request
                .headers
                .get(name)
                .map(|value| value.to_str().unwrap_or_default())
        };
        let host = text(header::HOST).unwrap_or_default();
        // A tunnel may use another port.
        let (name, port) = host.split_once(':').unwrap_or((host, "80"));
        if !matches!(name, "127.0.0.1" | "localhost") || port.parse::<u16>().is_err() {
            return Err("The console answers only at 127.0.0.1 and localhost.");
        }
        let is_same_origin = match text(header::ORIGIN) {
            Some(origin) => origin.strip_prefix("http://") == Some(host),
            None => request.method == Method::GET || request.method == Method::HEAD,
        };
        if !is_same_origin {
            return Err("The console accepts requests only from its own pages.");
        }
        let path = request.uri.path().trim_start_matches('/');
        let (token, rest) = path.split_once('/').unwrap_or((path, ""));
        match is_equal(token, &self.token) {
            true => Ok(rest),
            false => Err(
                "The token in this URL is missing or outdated. Open the URL that the console printed when it started.",
            ),
        }
    }

    pub(crate) fn accepts_form(&self, csrf: &str) -> bool {
        is_equal(csrf, &self.csrf)
    }
}

fn random_token() -> io::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(format!("{:032x}", u128::from_le_bytes(bytes)))
}

/// Compares in a time that does not depend on the position of a difference.
fn is_equal(given: &str, secret: &str) -> bool {
    let pairs = given.bytes().zip(secret.bytes());
    given.len() == secret.len()
        && pairs.fold(0_u8, |bits, (a, b)| std::hint::black_box(bits | (a ^ b))) == 0
}
