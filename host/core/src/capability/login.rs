//! The rules that the login of a named endpoint needs.

use super::{Capabilities, host_of, missing_rule};
use crate::endpoint::Endpoint;
use crate::fault::Fault;
use crate::request::KubernetesVerb;

impl Capabilities {
    /// Checks that a rule allows a `POST` to the endpoint's token server, if it has one.
    ///
    /// # Errors
    /// Fails like [`check_reference`](Self::check_reference).
    pub fn check_token_server(&self, endpoint: &Endpoint) -> Result<(), Fault> {
        let Some(server) = endpoint.token_server() else {
            return Ok(());
        };
        let host = host_of(&server.url).unwrap_or_default();
        match self.http.iter().any(|rule| rule.covers(&host, "POST")) {
            true => Ok(()),
            false => Err(missing_rule(&format!(
                "http: {{hosts: [{host}], methods: [POST]}} for the login of the endpoint {}",
                endpoint.name
            ))),
        }
    }

    /// Checks that a rule allows requesting the endpoint's ServiceAccount token, if it has one.
    pub(crate) fn check_token_account(&self, endpoint: &Endpoint) -> Result<(), Fault> {
        endpoint.token_account().map_or(Ok(()), |account| {
            let resource = ("serviceaccounts", Some("token"));
            self.check_verb(
                "",
                resource,
                &account.namespace,
                &account.name,
                KubernetesVerb::Create,
            )
        })
    }
}
