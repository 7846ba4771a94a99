//! The server to which the Sites upload, and the issuers of its tokens. They replace the HTTP sink, so nothing reaches a network.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::Operation;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_sinks::{Scope, Sink};
use serde_json::{Value, json};

use super::features::Login;
use crate::everyday::promises::journal::Witness;
use crate::everyday::promises::oracles::Promise;
use crate::everyday::stage::object;

pub const BASE_URL: &str = "https://store.example/v1";
pub const TOKEN_URL: &str = "https://id.example/token";
pub const AUDIENCE: &str = "store";
/// A part of every credential, except the tokens of ServiceAccounts.
pub const MARK: &str = "hush-hush";
/// The value of `Retry-After`, in seconds.
const PAUSE: f32 = 20.0;
/// The seconds for which a request may be on its way when a pause starts.
const IN_FLIGHT: f32 = 2.0;

#[derive(Default)]
pub struct StoreState {
    /// The subjects of the accepted uploads.
    pub uploads: BTreeSet<String>,
    /// The next upload whose subject has this prefix finds the server unreachable.
    pub fails: Option<String>,
    /// True if the next upload gets a `Retry-After`.
    pub throttles: bool,
    /// An increase makes the issued tokens invalid.
    pub epoch: usize,
    /// The Site whose Secret allows no URL.
    pub withdrawn: Option<&'static str>,
    /// The start of the latest pause, by host and, if each has its own Secret, by Site.
    pauses: BTreeMap<(usize, Option<String>), f32>,
}

impl StoreState {
    pub fn heal(&mut self) {
        (self.fails, self.throttles) = (None, false);
    }
}

/// The HTTP sink of one host.
pub struct Store {
    pub witness: Witness,
    pub login: Login,
}

impl Store {
    /// Checks where the credentials in a request's headers and body arrive.
    fn check_destination(&self, url: &str, presented: &str) {
        let journal = &self.witness.journal;
        let check = |holds| {
            journal.check(Promise::CredentialNeedsConsent, holds, || {
                format!("{url} received {presented}")
            })
        };
        if let Some(owner) = owner_of(presented) {
            let is_withdrawn = journal.lock().store.withdrawn == Some(owner);
            check(
                !is_withdrawn
                    && (url == TOKEN_URL || url.starts_with(&format!("{BASE_URL}/{owner}/"))),
            );
        }
        if let Some((payload, claims)) = claims_of(presented) {
            journal.lock().secrets.insert(payload.into());
            let receiver = if self.login == Login::WebIdentity {
                TOKEN_URL
            } else {
                BASE_URL
            };
            check(claims["aud"] == json!([AUDIENCE]) && url.starts_with(receiver));
        }
    }

    fn issue(&self, presented: &str) -> HttpResponse {
        let issued = self.issued();
        let (status, body) = match (owner_of(presented), claims_of(presented)) {
            (Some(site), _) => (
                200,
                json!({"access_token": credential(site) + &issued, "expires_in": 60}).to_string(),
            ),
            (_, Some(_)) => (
                200,
                format!(
                    "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ASIAEXAMPLE</AccessKeyId>\
                 <SecretAccessKey>key-{issued}</SecretAccessKey><SessionToken>{issued}</SessionToken>\
                 <Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>"
                ),
            ),
            _ => (401, String::new()),
        };
        HttpResponse {
            status,
            headers: Vec::new(),
            body: body.into(),
        }
    }

    /// Returns a part of each valid token.
    fn issued(&self) -> String {
        format!("{MARK}-{}-issued", self.witness.journal.lock().store.epoch)
    }

    /// Answers an upload. Every response and every fault echoes the credentials.
    fn upload(&self, subject: &str, presented: String) -> Result<HttpResponse, Fault> {
        let Witness { journal, host, .. } = &self.witness;
        let (sender, now) = (
            (*host, owner_of(&presented).map(str::to_owned)),
            journal.seconds(),
        );
        let waited = journal
            .lock()
            .store
            .pauses
            .get(&sender)
            .map_or(PAUSE, |start| now - start);
        journal.check(
            Promise::RetryAfterPauses,
            !(IN_FLIGHT..PAUSE - 0.1).contains(&waited),
            || format!("{subject} arrived after {waited} s"),
        );
        let is_valid = match self.login {
            Login::Header | Login::SigV4 => owner_of(&presented).is_some(),
            Login::OAuth2 | Login::WebIdentity => presented.contains(&self.issued()),
            Login::AccountToken => claims_of(&presented).is_some(),
        };
        let store = &mut journal.lock().store;
        let (status, headers) = if !is_valid {
            (401, Vec::new())
        } else if store
            .fails
            .take_if(|prefix| subject.starts_with(&**prefix))
            .is_some()
        {
            return Err(Fault::new(FaultKind::HttpUnavailable, presented));
        } else if std::mem::take(&mut store.throttles) {
            store.pauses.insert(sender, now);
            (429, vec![("retry-after".into(), PAUSE.to_string())])
        } else {
            store.uploads.insert(subject.into());
            (200, Vec::new())
        };
        Ok(HttpResponse {
            status,
            headers,
            body: presented.into(),
        })
    }
}

#[async_trait]
impl Sink for Store {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let (Operation::Http(request), Some(call)) = (operation.operation(), operation.endpoint())
        else {
            panic!("the handler uses only named endpoints");
        };
        let mut presented = String::from_utf8(request.body.clone().unwrap_or_default()).unwrap();
        let credentials = scope.credentials.clone().unwrap_or_default();
        for (_, value) in credentials.header.iter().chain(&credentials.login_headers) {
            presented.extend([" ", value.to_str().unwrap()]);
        }
        self.check_destination(&call.url, &presented);
        let response = match request.url.strip_prefix("endpoint://store/") {
            Some(subject) => self.upload(subject, presented),
            None if call.url == TOKEN_URL => Ok(self.issue(&presented)),
            None => return self.witness.execute(operation, scope).await,
        };
        let status = response.as_ref().ok().map(|response| response.status);
        self.witness
            .journal
            .note(format!("  {}: {status:?}", call.url));
        Ok(SinkResponse {
            http_response: Some(response?),
            ..SinkResponse::default()
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// Returns the Secret of a Site, with the keys of all logins.
pub fn secret(site: &str, has_consent: bool) -> Value {
    let (id, value) = (
        BASE64_STANDARD.encode("AKIAEXAMPLE"),
        BASE64_STANDARD.encode(credential(site)),
    );
    let data = json!({"token": value, "client_id": id, "client_secret": value, "AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": value, "AWS_SESSION_TOKEN": value});
    let urls = if has_consent {
        format!("{BASE_URL},{TOKEN_URL}")
    } else {
        String::new()
    };
    let metadata = json!({"annotations": {"configurator.dev/allowed-urls": urls}});
    object(
        ("v1", "Secret"),
        &format!("store-{site}"),
        json!({"metadata": metadata, "data": data}),
    )
}

/// Answers a TokenRequest in place of the embedded API.
pub fn token_response(request: &Value) -> Value {
    let audiences = request["spec"]
        .get("audiences")
        .cloned()
        .unwrap_or(json!(["api"]));
    let payload = BASE64_URL_SAFE_NO_PAD.encode(json!({"aud": audiences}).to_string());
    json!({"metadata": {}, "spec": {"audiences": audiences}, "status": {"token": format!("header.{payload}.signature")}})
}

pub fn credential(site: &str) -> String {
    format!("owner_{site}_{MARK}")
}

/// Returns the Site from whose Secret a credential stems.
fn owner_of(presented: &str) -> Option<&str> {
    presented.split_once("owner_")?.1.split('_').next()
}

/// Returns the payload of a ServiceAccount's token, and its claims.
fn claims_of(presented: &str) -> Option<(&str, Value)> {
    presented.split('.').find_map(|part| {
        let claims: Value =
            serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(part).ok()?).ok()?;
        claims.get("aud").is_some().then_some((part, claims))
    })
}
