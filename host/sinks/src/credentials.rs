//! The credentials of a named HTTP endpoint.

use std::fmt;

use http::{HeaderName, HeaderValue};

/// The values that the host has read for an [endpoint](configurator_core::endpoint). The `Debug` output omits them.
#[derive(Clone, Default)]
pub struct Credentials {
    /// The header to add.
    pub header: Option<(HeaderName, HeaderValue)>,
    /// Further headers to add, with a token that the host has obtained or with the signature of this request.
    pub login_headers: Vec<(HeaderName, HeaderValue)>,
    /// The authorities to trust instead of the system's, in PEM.
    pub ca: Option<String>,
    /// The client's certificate and key, in PEM.
    pub identity: Option<(String, String)>,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").finish_non_exhaustive()
    }
}
