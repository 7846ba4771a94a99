//! The rules that the login of a named endpoint needs.

use super::{Capabilities, host_of, missing_rule};
use crate::endpoint::Endpoint;
use crate::fault::Fault;
use crate::request::KubernetesVerb;

impl Capabilities {
    /// Checks that rules allow a `POST` to each of the endpoint's token servers.
    ///
    /// # Errors
    /// Fails like [`check_reference`](Self::check_reference).
    pub fn check_token_server(&self, endpoint: &Endpoint) -> Result<(), Fault> {
        let mut hosts = (endpoint.token_servers()).map(|it| host_of(&it.url).unwrap_or_default());
        match hosts.find(|host| !self.http.iter().any(|rule| rule.covers(host, "POST"))) {
            None => Ok(()),
            Some(host) => Err(missing_rule(&format!(
                "http: {{hosts: [{host}], methods: [POST]}} for the login of the endpoint {}",
                endpoint.name
            ))),
        }
    }

    /// Checks that a rule allows requesting the endpoint's ServiceAccount token, if it has one. Each request checks the account of its
    /// object.
    pub(crate) fn check_token_account(&self, endpoint: &Endpoint) -> Result<(), Fault> {
        let account = (endpoint.token_account()).filter(|account| !account.namespace.is_empty());
        account.map_or(Ok(()), |account| {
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
