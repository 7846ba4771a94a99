//! Gets credentials from a plugin or an identity provider, and keeps them until their renewal is due.
//!
//! kube's layer for this renews under a lock that all requests share, and never after a refusal.

mod exec;
mod oidc;
mod saved_tokens;

use std::future::{Ready, ready};
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_tasks::clock::{Clock as _, SystemClock};
use http::{HeaderValue, Request, Response, header};
use kube::Config;
use kube::client::{Body, ConfigExt as _};
use serde_json::Value;
use tokio::runtime::Handle;
use tower::{BoxError, Layer as _, ServiceExt as _};

use self::oidc::Oidc;
use crate::credential::Credential;
use crate::error::AccessError;
use crate::source::ConfigSource;

/// The time until the renewal of a credential that had already expired when it arrived.
const EXPIRED_RENEWAL_DELAY: Duration = Duration::from_secs(10);

/// Returns whether the user must log in. As in kubectl, a stored credential takes precedence over a plugin.
pub(crate) fn is_needed(config: &Config, stored: &Credential) -> bool {
    let user = &config.auth_info;
    user.auth_provider.is_some() || user.exec.is_some() && stored.is_empty()
}

/// The result of the last login.
#[derive(Default)]
pub(crate) struct Login {
    /// The user's entry in the kubeconfig at that time.
    user: Value,
    credential: Credential,
    renew_at: Option<Timestamp>,
    oidc: Oidc,
}

impl Login {
    /// Returns the time until the next login, if the credential expires.
    pub(crate) fn due_in(&self) -> Option<Duration> {
        self.renew_at.map(|at| at.since(SystemClock.now()))
    }

    /// Returns the credential. Logs in if it was refused, if its renewal is due, or if the user's entry has changed.
    pub async fn credential(
        &mut self,
        source: &ConfigSource,
        is_refused: bool,
    ) -> Result<Credential, AccessError> {
        let user = &source.config().auth_info;
        let entry = serde_json::to_value(user).unwrap_or_default();
        let is_stale = is_refused || self.due_in() == Some(Duration::ZERO);
        if !is_stale && entry == self.user {
            return Ok(self.credential.clone());
        }
        let mut credential = match (&user.auth_provider, &user.exec) {
            (Some(provider), _) if provider.name == "oidc" => {
                let stale = self.credential.authorization.as_ref().filter(|_| is_stale);
                self.oidc.credential(source, &provider.config, stale).await?
            }
            (Some(provider), _) => other_provider(source.config().clone()).await.ok_or_else(|| {
                AccessError::new(format!(
                    "the auth-provider {:?} has failed or is unsupported; replace it with its credential plugin",
                    provider.name
                ))
            })?,
            (None, Some(plugin)) => exec::run(plugin).await?,
            (None, None) => Credential::default(),
        };
        let now = SystemClock.now();
        // If a new credential seems expired, the clocks may differ. The server decides.
        self.renew_at = match credential.expires_at.take_if(|at| *at <= now) {
            Some(_) => Some(now.after(EXPIRED_RENEWAL_DELAY)),
            None => credential
                .expires_at
                .map(|at| now.after(at.since(now) / 4 * 3)),
        };
        (self.user, self.credential) = (entry, credential.clone());
        Ok(credential)
    }
}

/// Returns the token that kube's layer adds to a request. Drops kube's error, which can quote the output of a command.
async fn other_provider(config: Config) -> Option<Credential> {
    fn echo(request: Request<Body>) -> Ready<Result<Response<Option<HeaderValue>>, BoxError>> {
        ready(Ok(Response::new(
            request.headers().get(header::AUTHORIZATION).cloned(),
        )))
    }
    let asking = tokio::task::spawn_blocking(move || {
        let service = config.auth_layer().ok()??.layer(tower::service_fn(echo));
        let response = Handle::current().block_on(service.oneshot(Request::new(Body::empty())));
        response.ok()?.into_body()
    });
    let authorization = tokio::time::timeout(exec::TIMEOUT, asking)
        .await
        .ok()?
        .ok()??;
    Some(Credential {
        authorization: Some(authorization),
        ..Credential::default()
    })
}
