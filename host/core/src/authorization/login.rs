//! The request with which the host logs in for a named endpoint.

use super::{AuthorizedOperation, ReadAccess};
use crate::request::{HttpRequest, Operation};

impl AuthorizedOperation {
    /// Returns a `POST` to the token server of this operation's endpoint, if it has one. The authorization of a request to the endpoint
    /// covers that `POST`.
    #[must_use]
    pub fn login_request(&self, headers: Vec<(String, String)>, body: Vec<u8>) -> Option<Self> {
        let mut call = self.endpoint.clone()?;
        call.url = call.endpoint.token_server()?.url.clone();
        Some(Self {
            operation: Operation::Http(HttpRequest {
                method: "POST".into(),
                url: call.url.clone(),
                headers,
                body: Some(body),
            }),
            kubernetes: None,
            endpoint: Some(call),
            required_verb: None,
            namespace: String::new(),
            readable: ReadAccess::All,
        })
    }
}
