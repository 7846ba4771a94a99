//! The request with which the host logs in for a named endpoint.

use super::{AuthorizedOperation, ReadAccess};
use crate::capability::host_of;
use crate::request::{HttpRequest, Operation};

impl AuthorizedOperation {
    /// Authorizes a request to the host of the token server with this index. The authorization of a request to the endpoint covers each
    /// `POST` there.
    #[must_use]
    pub fn login_request(&self, index: usize, request: HttpRequest) -> Option<Self> {
        let mut call = self.endpoint.clone()?;
        let server = call.endpoint.token_servers().nth(index)?;
        (request.method == "POST" && host_of(&server.url)? == host_of(&request.url)?)
            .then_some(())?;
        call.url.clone_from(&request.url);
        Some(Self {
            operation: Operation::Http(request),
            kubernetes: None,
            endpoint: Some(call),
            required_verb: None,
            only_reads: false,
            namespace: String::new(),
            readable: ReadAccess::All,
        })
    }
}
