//! Refreshes the ID token of `auth-provider: oidc`.
//!
//! kube's implementation ignores the issuer's authority and proxies, requires a client secret, and does not save a rotated refresh token.

use std::collections::HashMap;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::{Clock as _, SystemClock};
use http::{HeaderValue, Request, StatusCode, header};
use http_body_util::BodyExt as _;
use kube::Config;
use kube::client::Body;
use serde_json::Value;

use super::saved_tokens;
use crate::connections::Connections;
use crate::credential::{Credential, basic, bearer, data_or_file};
use crate::error::AccessError;
use crate::objects::{describe_error, text};
use crate::route::{Route, parse_authorities};
use crate::source::ConfigSource;

/// The lifetime that a stored token must have left.
const MIN_LIFETIME: Duration = Duration::from_secs(10);
/// The maximum duration of a refresh.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum size of an issuer's response, in bytes.
const MAX_RESPONSE: usize = 1 << 20;

#[derive(Default)]
pub(super) struct Oidc {
    /// The provider's settings as last read from the kubeconfig.
    stored: HashMap<String, String>,
    /// The same settings with the newest tokens. They differ if the kubeconfig is read-only.
    current: HashMap<String, String>,
}

impl Oidc {
    /// Returns the ID token. Refreshes it first if it has expired or equals `stale`.
    pub async fn credential(
        &mut self,
        source: &ConfigSource,
        stored: &HashMap<String, String>,
        stale: Option<&HeaderValue>,
    ) -> Result<Credential, AccessError> {
        if *stored != self.stored {
            (self.stored, self.current) = (stored.clone(), stored.clone());
        }
        if self.get("refresh-token").is_empty() {
            return Ok(Credential {
                expires_at: None,
                ..self.id_token()?
            });
        }
        if let Ok(token) = self.id_token()
            && token.authorization.as_ref() != stale
            && token
                .expires_at
                .is_none_or(|at| at.since(SystemClock.now()) > MIN_LIFETIME)
        {
            return Ok(token);
        }
        let tokens = tokio::time::timeout(TIMEOUT, self.refresh())
            .await
            .unwrap_or_else(|_| Err(AccessError::new(format!("no response within {TIMEOUT:?}"))))
            .map_err(|error| {
                AccessError::caused("cannot refresh the OIDC token at idp-issuer-url", &error)
            })?;
        for (setting, field) in [
            ("id-token", "/id_token"),
            ("refresh-token", "/refresh_token"),
        ] {
            if !text(&tokens, field).is_empty() {
                self.current
                    .insert(setting.to_owned(), text(&tokens, field).to_owned());
            }
        }
        if let Err(error) = saved_tokens::save(source, &self.stored, &self.current) {
            tracing::warn!(%error, "the new OIDC tokens are only in memory; other clients may have to log in again");
        }
        match text(&tokens, "/id_token") {
            "" => Err(AccessError::new(
                "the OIDC issuer returned no ID token; log in again with the scope `openid`",
            )),
            _ => self.id_token(),
        }
    }

    fn get(&self, setting: &str) -> &str {
        self.current.get(setting).map_or("", String::as_str)
    }

    fn id_token(&self) -> Result<Credential, AccessError> {
        let token = self.get("id-token");
        Ok(Credential {
            authorization: Some(bearer(token, "the field id-token")?),
            identity: None,
            expires_at: expiry(token),
        })
    }

    /// Redeems the refresh token, and returns the issuer's response.
    async fn refresh(&self) -> Result<Value, AccessError> {
        let issuer = self.get("idp-issuer-url").trim_end_matches('/');
        let discovery = Request::get(format!("{issuer}/.well-known/openid-configuration"));
        let (status, metadata) = self.send(discovery.body(Body::empty())).await?;
        let endpoint = text(&metadata, "/token_endpoint");
        if endpoint.is_empty() {
            return Err(AccessError::new(format!(
                "the discovery returned {status} without a token_endpoint"
            )));
        }
        let post = || {
            Request::post(endpoint)
                .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        };
        let [token, id, secret] = ["refresh-token", "client-id", "client-secret"].map(|setting| {
            String::from_iter(form_urlencoded::byte_serialize(
                self.get(setting).as_bytes(),
            ))
        });
        let mut form = format!("grant_type=refresh_token&refresh_token={token}");
        // Issuers expect the client's login either in a header or in the form.
        let request = post().header(header::AUTHORIZATION, basic(&id, &secret)?);
        let (mut status, mut tokens) = self
            .send(request.body(form.clone().into_bytes().into()))
            .await?;
        if !status.is_success() {
            form = match secret.is_empty() {
                true => format!("{form}&client_id={id}"),
                false => format!("{form}&client_id={id}&client_secret={secret}"),
            };
            (status, tokens) = self.send(post().body(form.into_bytes().into())).await?;
        }
        match status.is_success() {
            true => Ok(tokens),
            false => Err(AccessError::new(format!(
                "the issuer returned {status}; if the refresh token has expired, log in again"
            ))),
        }
    }

    async fn send(
        &self,
        request: http::Result<Request<Body>>,
    ) -> Result<(StatusCode, Value), AccessError> {
        let request = request.map_err(|error| AccessError::caused("invalid URL", &error))?;
        let authorities = data_or_file("idp-certificate-authority", |name| {
            self.get(name).to_owned()
        })?;
        let mut config = Config::new(request.uri().clone());
        config.root_cert = authorities.as_deref().map(parse_authorities);
        let connections = Connections::new(&Route::to(&config, None)?)?;
        let response = connections
            .send(request)
            .await
            .map_err(|error| AccessError::new(describe_error(&*error)))?;
        let (head, mut body) = response.into_parts();
        let mut bytes = Vec::new();
        while let Some(frame) = body.frame().await {
            let frame = frame
                .map_err(|error| AccessError::caused("the response was interrupted", &error))?;
            bytes.extend_from_slice(&frame.into_data().unwrap_or_default());
            if bytes.len() > MAX_RESPONSE {
                return Err(AccessError::new(format!(
                    "the response has more than {MAX_RESPONSE} bytes"
                )));
            }
        }
        Ok((
            head.status,
            serde_json::from_slice(&bytes).unwrap_or_default(),
        ))
    }
}

/// Returns the expiry that a JSON Web Token claims.
fn expiry(token: &str) -> Option<Timestamp> {
    let claims = BASE64_URL_SAFE_NO_PAD
        .decode(token.split('.').nth(1)?)
        .ok()?;
    let claims: Value = serde_json::from_slice(&claims).ok()?;
    Some(Timestamp::from_millis(
        (claims.get("exp")?.as_f64()? * 1e3) as i64,
    ))
}
