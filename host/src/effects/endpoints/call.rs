//! Sends one request to a named endpoint.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::endpoint::{EndpointCall, Login};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{HttpRequest, Operation};
use configurator_core::result::SinkResponse;
use configurator_sinks::Scope;
use configurator_tasks::clock::{Clock as _, SystemClock};
use futures::FutureExt as _;
use http::{HeaderName, HeaderValue};

use super::EndpointSink;
use super::echo::Spellings;
use super::login::{Attempt, Token, sensitive, unavailable};
use super::secrets::LoadedCredentials;
use super::sessions::no_response;

pub(super) struct Call<'a> {
    outer: &'a EndpointSink,
    operation: &'a AuthorizedOperation,
    request: &'a HttpRequest,
    target: &'a EndpointCall,
    scope: &'a Scope,
}

impl<'a> Call<'a> {
    pub(super) fn of(
        outer: &'a EndpointSink,
        operation: &'a AuthorizedOperation,
        scope: &'a Scope,
    ) -> Option<Self> {
        let (Operation::Http(request), target) = (operation.operation(), operation.endpoint()?)
        else {
            return None;
        };
        Some(Self {
            outer,
            operation,
            request,
            target,
            scope,
        })
    }

    /// Adds the name of the endpoint to a fault.
    pub(super) fn named(&self, fault: Fault) -> Fault {
        let name = &self.target.endpoint.name;
        Fault {
            message: format!("the endpoint {name}: {}", fault.message),
            ..fault
        }
    }

    /// Returns the credentials, and the token if a server issues one.
    pub(super) async fn prepare(
        &self,
    ) -> Result<(Arc<LoadedCredentials>, Option<Arc<Token>>), Fault> {
        let loaded = self.load().await?;
        self.record(loaded.spellings.as_ref());
        let token = match self.target.endpoint.has_session() {
            true => Some(self.token(&loaded, None).await?),
            false => None,
        };
        Ok((loaded, token))
    }

    /// Sends the request. If the server refuses a token that the host can replace, sends it once more.
    pub(super) async fn run(&self) -> Result<SinkResponse, Fault> {
        self.scope.exchange.set_left(Some(false));
        let (loaded, token) = self.prepare().await?;
        let Some(token) = token else {
            return self.send(&loaded, loaded.keys.as_ref()).await.0;
        };
        let (result, is_refused) = self.send(&loaded, Some(&token)).await;
        if !is_refused {
            return result;
        }
        self.scope.exchange.set_left(Some(false));
        let loaded = self.load().await?;
        self.record(loaded.spellings.as_ref());
        let renewed = self.token(&loaded, Some(&token)).await?;
        if Arc::ptr_eq(&token, &renewed) {
            return result;
        }
        drop(result);
        self.send(&loaded, Some(&renewed)).await.0
    }

    /// Reads the Secrets, and checks their consent and the roles. Each use of a token depends on this, so that a revocation ends it.
    async fn load(&self) -> Result<Arc<LoadedCredentials>, Fault> {
        let (outer, endpoint) = (self.outer, &self.target.endpoint);
        match outer.cache.get(endpoint, self.scope).await {
            Ok(loaded) => Ok(loaded),
            Err(error) => {
                (outer.recall(endpoint, self.scope).await).ok_or_else(|| unavailable(error))
            }
        }
    }

    async fn token(
        &self,
        loaded: &LoadedCredentials,
        refused: Option<&Arc<Token>>,
    ) -> Result<Arc<Token>, Fault> {
        let (outer, scope, endpoint) = (self.outer, self.scope, &self.target.endpoint);
        let log_in = || {
            let attempt = Attempt {
                sink: outer.sink.clone(),
                host: outer.client.clone(),
                endpoint: endpoint.clone(),
                operation: self.operation.clone(),
                // The login serves many requests, so it has the timeout, the memory and the idempotency key of none.
                scope: Scope {
                    configurator: scope.configurator.clone(),
                    partition: scope.partition.clone(),
                    service_account: scope.service_account.clone(),
                    owner: scope.owner,
                    ..Scope::default()
                },
                secrets: loaded.login.clone(),
            };
            attempt.run().boxed()
        };
        let token = outer
            .sessions
            .get(endpoint, scope, &loaded.login)
            .token(refused, log_in);
        let limit = scope.timeout.unwrap_or(Duration::MAX);
        let token = tokio::time::timeout(limit, token)
            .await
            .unwrap_or_else(|_| Err(no_response(limit)));
        token.map_err(|fault| {
            loaded.mark_refused();
            let context = match refused {
                None => "the request was not sent, because the login failed",
                Some(_) => "the server refused the token, and the next login failed",
            };
            Fault::new(fault.kind, format!("{context}: {}", fault.message))
        })
    }

    /// Returns the redacted result, and whether the server has refused the token.
    async fn send(
        &self,
        loaded: &LoadedCredentials,
        token: Option<&Token>,
    ) -> (Result<SinkResponse, Fault>, bool) {
        let mut credentials = loaded.credentials.clone();
        let mut signature = None;
        if let Some(token) = token {
            match self.headers(token).await {
                Ok((headers, found)) => {
                    Arc::make_mut(&mut credentials)
                        .login_headers
                        .extend(headers);
                    signature = found;
                }
                Err(fault) => return (Err(fault), false),
            }
        }
        let own = token
            .map(|token| Arc::new(token.spellings()))
            .or_else(|| loaded.spellings.clone());
        self.record(own.as_ref());
        let scope = Scope {
            credentials: Some(credentials),
            ..self.scope.clone()
        };
        scope.exchange.set_left(None);
        let result = self.outer.sink.execute(self.operation, &scope).await;
        if result.is_ok() {
            // The redaction may still fail.
            scope.exchange.set_left(Some(true));
        }
        let http = result
            .as_ref()
            .ok()
            .and_then(|response| response.http_response.as_ref());
        let is_refused = token
            .zip(http)
            .is_some_and(|(token, http)| token.is_refused_by(&self.request.method, http));
        if is_refused || http.is_none_or(|http| matches!(http.status, 401 | 403)) {
            loaded.mark_refused();
        }
        let mut filter = self
            .outer
            .history
            .filter(&scope, &self.target.url, own.as_ref());
        // A signature is valid for one request. In the history, signatures would displace the credentials.
        filter
            .0
            .extend(signature.map(|text| Arc::new(Spellings::of(&[text]))));
        (self.outer.redact(result, filter, &scope).await, is_refused)
    }

    /// Records a credential for the servers that may echo it.
    fn record(&self, spellings: Option<&Arc<Spellings>>) {
        let Some(spellings) = spellings else { return };
        let issuers = self.target.endpoint.token_servers().map(|it| &it.url);
        for url in issuers.chain([&self.target.url]) {
            self.outer
                .history
                .record(self.scope, url, spellings, &self.target.endpoint);
        }
    }

    /// Returns the headers that present a token, and the signature within them.
    async fn headers(
        &self,
        token: &Token,
    ) -> Result<(Vec<(HeaderName, HeaderValue)>, Option<String>), Fault> {
        let signed = match (token, &self.target.endpoint.login) {
            (Token::Bearer(token, _), Some(Login::Exchange(login))) => {
                let header = match &login.header {
                    Some(name) => (&**name, token.clone()),
                    None => ("authorization", format!("Bearer {token}")),
                };
                Some((vec![header], None))
            }
            (Token::Aws(keys), Some(Login::SigV4(login))) => {
                let (keys, login) = (keys.clone(), login.clone());
                let request = HttpRequest {
                    url: self.target.url.clone(),
                    ..self.request.clone()
                };
                let size = request.body.as_ref().map_or(0, Vec::len);
                // The server compares the time with its own, even if the host's clock is virtual.
                let sign = move || keys.sign(&login, &request, SystemClock.now());
                let signed = self
                    .outer
                    .background
                    .run_for(size, self.scope.owner, sign)
                    .await;
                signed
                    .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?
                    .map(|signed| (signed.headers, signed.signature))
            }
            _ => None,
        };
        let converted =
            signed.and_then(|(headers, signature)| Some((sensitive(headers)?, signature)));
        converted.ok_or_else(|| Fault::new(FaultKind::ResourceGeneric, "the host cannot sign the request; remove invalid characters from its URL and headers"))
    }
}

#[cfg(test)]
mod tests;
