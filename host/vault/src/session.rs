//! The Vault session: one login that all requests share. The host renews it before it expires, and logs in again once it has expired.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::{mix, spread};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::time::Timestamp;
use configurator_tasks::clock::{SharedClock, sleep_until};
use configurator_tasks::{TaskKind, Tasks};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, WeakShared};
use parking_lot::{Mutex, MutexGuard};
use reqwest::Method;
use reqwest::header::HeaderValue;
use serde::Deserialize;
use serde_json::json;
use tokio::sync::Notify;

use crate::client::{Client, Request, VaultResponse};
use crate::failure::{ErrorHint, Step, VaultFailure};
use crate::name;
use crate::options::{SecretText, VaultAuth};

/// The endpoint at which a token looks itself up. The policy `default` allows this.
const LOOK_UP: &str = "auth/token/lookup-self";
/// The endpoint at which a token renews itself. The policy `default` allows this.
const RENEW: &str = "auth/token/renew-self";
/// The endpoint at which a token revokes itself. The policy `default` allows this.
const REVOKE: &str = "auth/token/revoke-self";
/// The minimum wait before the host retries a failed renewal.
const MIN_WAIT: Duration = Duration::from_millis(500);
/// The longest lease, in seconds: ten years.
const MAX_LEASE: u64 = 10 * 365 * 86_400;

/// The time before a probe retries a refused login. Vault locks out clients that fail too often.
const REFUSED_WAIT: Duration = Duration::from_secs(15);

/// The shortest time between two logins that denials cause.
const DENIAL_INTERVAL: Duration = Duration::from_secs(10);
/// That time after Vault has refused such a login. By default, Vault forgets a failed login after 15 minutes.
const REFUSED_DENIAL_INTERVAL: Duration = Duration::from_mins(20);

/// Manages the sessions of a store, one at a time.
pub struct Sessions {
    client: Arc<Client>,
    auth: VaultAuth,
    clock: SharedClock,
    seed: u64,
    state: Mutex<State>,
    /// Signals that the session has changed.
    changed: Notify,
    tasks: Tasks,
}

#[derive(Default)]
struct State {
    session: Option<Arc<Session>>,
    /// The login in progress. Dropping its last waiter cancels it.
    login: Option<WeakShared<Login>>,
    logins: u64,
    is_renewing: bool,
    /// The time from which a denial may cause another login.
    next_denial_login: Timestamp,
}

impl State {
    /// Returns the login in progress. The result of a finished login is only for the callers that waited for it.
    fn pending_login(&self) -> Option<Shared<Login>> {
        let login = self.login.as_ref().and_then(WeakShared::upgrade);
        login.filter(|login| login.peek().is_none())
    }

    fn start_login(&mut self, login: Login) -> Shared<Login> {
        let login = login.shared();
        self.login = login.downgrade();
        login
    }
}

type Login = BoxFuture<'static, Result<Arc<Session>, Fault>>;

/// The result of a login.
#[derive(Clone)]
pub struct Session {
    /// The sequence number of the login.
    number: u64,
    token: HeaderValue,
    /// The token's lease. `None` if the token never expires.
    lease: Option<Lease>,
}

#[derive(Clone, Copy)]
struct Lease {
    /// The lease duration that Vault granted at login.
    initial_duration: Duration,
    expires_at: Timestamp,
    /// The time of the next renewal. `None` if the host cannot extend the lease.
    renew_at: Option<Timestamp>,
}

/// A token and its lifetime, as reported by a login, renewal or lookup.
#[derive(Deserialize)]
struct Grant {
    #[serde(default)]
    client_token: Option<SecretText>,
    #[serde(alias = "ttl")]
    lease_duration: u64,
    #[serde(default)]
    renewable: bool,
}

impl Grant {
    fn lease(&self) -> Duration {
        Duration::from_secs(self.lease_duration.min(MAX_LEASE))
    }
}

#[derive(Deserialize)]
struct LoginResponse {
    auth: Grant,
}

#[derive(Deserialize)]
struct LookupResponse {
    data: Grant,
}

impl Session {
    /// Returns the token to send with a request.
    pub fn token(&self) -> &HeaderValue {
        &self.token
    }

    fn is_alive(&self, now: Timestamp) -> bool {
        self.lease.is_none_or(|lease| now < lease.expires_at)
    }
}

impl Sessions {
    /// Creates the session manager, without logging in.
    pub fn new(client: Arc<Client>, auth: VaultAuth, clock: SharedClock, seed: u64) -> Arc<Self> {
        Arc::new(Self {
            client,
            auth,
            clock,
            seed,
            state: Mutex::default(),
            changed: Notify::new(),
            tasks: Tasks::default(),
        })
    }

    /// Stops all renewals.
    pub fn end(&self) {
        self.tasks.abort();
    }

    /// Returns the current session, and logs in if necessary. Concurrent callers share one login and its result.
    pub async fn current(self: &Arc<Self>) -> Result<Arc<Session>, Fault> {
        let login = {
            let mut state = self.state();
            let now = self.clock.now();
            if let Some(session) = state
                .session
                .as_ref()
                .filter(|current| current.is_alive(now))
            {
                return Ok(session.clone());
            }
            let pending = state.pending_login();
            pending.unwrap_or_else(|| state.start_login(self.clone().log_in().boxed()))
        };
        login.await
    }

    /// Returns a newer session than one that Vault has denied a request, because a token keeps the policies that its role had at the login.
    /// Returns `None` if there is no role, if the last such login is too recent, or if the login fails. The old session then stays.
    pub async fn after_denial(self: &Arc<Self>, denied: &Session) -> Option<Arc<Session>> {
        if matches!(self.auth, VaultAuth::Token { .. }) {
            return None;
        }
        let login = {
            let (mut state, now) = (self.state(), self.clock.now());
            if let Some(newer) =
                (state.session.as_ref()).filter(|current| current.number != denied.number)
            {
                return Some(newer.clone());
            }
            match state.pending_login() {
                Some(login) => login,
                None if now < state.next_denial_login => return None,
                None => {
                    state.next_denial_login = now.after(DENIAL_INTERVAL);
                    state.start_login(self.clone().replace_token(denied.token.clone()).boxed())
                }
            }
        };
        login.await.ok()
    }

    /// Logs in, and revokes the old token, so that a lasting denial does not fill Vault with tokens.
    async fn replace_token(self: Arc<Self>, old: HeaderValue) -> Result<Arc<Session>, Fault> {
        let session = self.clone().log_in().await.inspect_err(|fault| {
            tracing::warn!(%fault, "cannot log in to Vault again after a denial; the host keeps its token, with the policies that it has");
            if fault.retry_after == Some(REFUSED_WAIT) {
                self.state().next_denial_login = self.clock.now().after(REFUSED_DENIAL_INTERVAL);
            }
        })?;
        let request = Request {
            method: &Method::POST,
            path: REVOKE,
            token: Some(&old),
            credential: None,
            body: Some("{}"),
        };
        // A token that stays expires by itself.
        drop(self.client.send(request).await);
        Ok(session)
    }

    /// Returns whether Vault still accepts the session's token. Vault returns the same error for an expired token as for a request that the
    /// token's policies forbid.
    pub async fn is_accepted(&self, session: &Session) -> Result<bool, Fault> {
        match self.look_up(&session.token).await {
            Ok(response) if response.is_success() => Ok(true),
            Ok(response) if response.status == 403 => Ok(false),
            Ok(response) => Err(response
                .to_failure()
                .fault(Step::Login, "look up the token")),
            Err(failure) => Err(failure.fault(Step::Login, "look up the token")),
        }
    }

    /// Returns whether the token file now holds another token, which may have other policies.
    pub fn is_superseded(&self, session: &Session) -> bool {
        let VaultAuth::Token { token, token_file } = &self.auth else {
            return false;
        };
        credential(token.as_ref(), token_file.as_deref())
            .is_ok_and(|current| session.token != current.reveal())
    }

    /// Discards the session, so that the next request logs in again.
    pub fn forget(&self, session: &Session) {
        let mut state = self.state();
        if state
            .session
            .as_ref()
            .is_some_and(|current| current.number == session.number)
        {
            state.session = None;
        }
        drop(state);
        self.changed.notify_one();
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    async fn log_in(self: Arc<Self>) -> Result<Arc<Session>, Fault> {
        // Vault starts the lease when it responds, so this earlier time is conservative.
        let requested_at = self.clock.now();
        let (token, grant) = match &self.auth {
            VaultAuth::Token { token, token_file } => {
                let token = credential(token.as_ref(), token_file.as_deref())?;
                self.validate_token(token).await?
            }
            VaultAuth::AppRole {
                mount,
                role_id,
                secret_id,
                secret_id_file,
            } => {
                let secret = credential(secret_id.as_ref(), secret_id_file.as_deref())?;
                let body = json!({"role_id": role_id, "secret_id": secret.reveal()});
                self.exchange(mount, &secret, &body.to_string()).await?
            }
            VaultAuth::Kubernetes {
                mount,
                role,
                jwt_file,
            } => {
                let jwt = credential(None, Some(jwt_file))?;
                let body = json!({"role": role, "jwt": jwt.reveal()});
                self.exchange(mount, &jwt, &body.to_string()).await?
            }
        };
        let mut state = self.state();
        state.logins += 1;
        let number = state.logins;
        let initial_duration = grant.lease();
        let session = Arc::new(Session {
            number,
            token,
            lease: self.lease(&grant, initial_duration, requested_at, number),
        });
        state.session = Some(session.clone());
        let is_renewable = session.lease.is_some_and(|lease| lease.renew_at.is_some());
        if is_renewable && !state.is_renewing {
            state.is_renewing = true;
            self.tasks
                .spawn(TaskKind::Session, self.clone().keep_renewing());
        }
        drop(state);
        self.changed.notify_one();
        tracing::info!(lease = ?session.lease.map(|lease| lease.initial_duration), renewable = is_renewable, "logged in to Vault");
        Ok(session)
    }

    /// Validates an existing token with Vault, and returns it with its lifetime.
    async fn validate_token(&self, secret: SecretText) -> Result<(HeaderValue, Grant), Fault> {
        const SUBJECT: &str = "the token for Vault";
        let token = header(&secret, SUBJECT)?;
        let failed = |failure: &VaultFailure| failure.fault(Step::Login, SUBJECT);
        let response = self
            .look_up(&token)
            .await
            .map_err(|failure| failed(&failure))?;
        if !response.is_success() {
            let mut fault = failed(&response.to_failure());
            if response.status == 403 {
                fault.retry_after.get_or_insert(REFUSED_WAIT);
                // The refusal concerns the host's own login, not the request.
                fault.status = None;
                fault.message += "; the token has expired, was revoked, or lacks permission to look itself up. Provide another token";
            }
            return Err(fault);
        }
        let looked_up: LookupResponse = response.read().map_err(|failure| failed(&failure))?;
        Ok((token, looked_up.data))
    }

    /// Exchanges a credential for a token.
    async fn exchange(
        &self,
        mount: &str,
        secret: &SecretText,
        body: &str,
    ) -> Result<(HeaderValue, Grant), Fault> {
        let subject = format!("the Vault login at auth/{mount}");
        let failed = |failure: &VaultFailure| failure.fault(Step::Login, &subject);
        let request = Request {
            method: &Method::POST,
            path: &format!("auth/{}/login", name::encode_path(mount)),
            token: None,
            credential: Some(secret),
            body: Some(body),
        };
        let response = self
            .client
            .send(request)
            .await
            .map_err(|failure| failed(&failure))?;
        if !response.is_success() {
            let mut fault = failed(&response.to_failure());
            // Vault responds with 500 to some invalid credentials.
            if matches!(response.status, 400..=404 | 500) {
                fault.retry_after.get_or_insert(REFUSED_WAIT);
                // The refusal concerns the host's own login, not the request.
                fault.status = None;
                fault.message += "; check the role, its credential, and the setting `auth.mount`";
            }
            return Err(fault);
        }
        let grant = response
            .read::<LoginResponse>()
            .map_err(|failure| failed(&failure))?
            .auth;
        let token = grant
            .client_token
            .as_ref()
            .ok_or_else(|| failed(&response.unreadable()))?;
        Ok((header(token, &subject)?, grant))
    }

    async fn look_up(&self, token: &HeaderValue) -> Result<VaultResponse, VaultFailure> {
        self.client
            .send(Request {
                method: &Method::GET,
                path: LOOK_UP,
                token: Some(token),
                credential: None,
                body: None,
            })
            .await
    }

    /// Renews the current session whenever its renewal is due.
    async fn keep_renewing(self: Arc<Self>) {
        loop {
            let session = self.state().session.clone();
            let renew_at = session.as_ref().and_then(|current| current.lease?.renew_at);
            tokio::select! {
                biased;
                () = self.changed.notified() => {}
                () = sleep_until(self.clock.clone(), renew_at) => {
                    if let Some(session) = session {
                        self.renew(&session).await;
                    }
                }
            }
        }
    }

    async fn renew(&self, session: &Session) {
        let requested_at = self.clock.now();
        let request = Request {
            method: &Method::POST,
            path: RENEW,
            token: Some(&session.token),
            credential: None,
            body: Some("{}"),
        };
        let result = match self.client.send(request).await {
            Ok(response) if response.is_success() => response.read::<LoginResponse>(),
            Ok(response)
                if matches!(response.status, 400..=404)
                    || response.error_hint() == ErrorHint::MaxTtlReached =>
            {
                return self.on_refused_renewal(session, &response).await;
            }
            Ok(response) => Err(response.to_failure()),
            Err(failure) => Err(failure),
        };
        let Some(previous) = session.lease else {
            return;
        };
        let lease = match result {
            Ok(LoginResponse { auth }) => {
                tracing::debug!(seconds = auth.lease_duration, "renewed the Vault login");
                self.lease(
                    &auth,
                    previous.initial_duration,
                    requested_at,
                    session.number,
                )
            }
            Err(failure) => {
                let fault = failure.fault(Step::Login, "renew the token");
                let now = self.clock.now();
                let wait = (previous.expires_at.since(now) / 4)
                    .max(failure.retry_after.unwrap_or(MIN_WAIT))
                    .max(MIN_WAIT);
                tracing::warn!(%fault, ?wait, "cannot renew the Vault login; retrying");
                Some(Lease {
                    renew_at: Some(now.after(wait)).filter(|at| *at < previous.expires_at),
                    ..previous
                })
            }
        };
        self.replace(session, lease);
    }

    /// Handles a refused renewal. Discards the session if its token has expired. Otherwise keeps the session until the token expires.
    async fn on_refused_renewal(&self, session: &Session, refusal: &VaultResponse) {
        let fault = refusal.to_failure().fault(Step::Login, "renew the token");
        if self.is_accepted(session).await.unwrap_or(true) {
            tracing::warn!(%fault, "Vault refused to renew the login; the host logs in again after the login expires");
            let lease = session.lease.map(|lease| Lease {
                renew_at: None,
                ..lease
            });
            self.replace(session, lease);
        } else {
            tracing::warn!(%fault, "the Vault login has expired; the next request logs in again");
            self.forget(session);
        }
    }

    fn replace(&self, session: &Session, lease: Option<Lease>) {
        let mut state = self.state();
        if let Some(current) = state
            .session
            .as_mut()
            .filter(|stored| stored.number == session.number)
        {
            *current = Arc::new(Session {
                lease,
                ..session.clone()
            });
        }
    }

    /// Returns the lease for a grant made at `granted_at`, with a renewal after about two thirds of its duration. A lease much shorter than
    /// the initial lease has reached the token's maximum lifetime, so the host does not renew it.
    fn lease(
        &self,
        grant: &Grant,
        initial_duration: Duration,
        granted_at: Timestamp,
        number: u64,
    ) -> Option<Lease> {
        let granted = grant.lease();
        if granted.is_zero() {
            return None;
        }
        let can_extend = grant.renewable && granted * 2 > initial_duration;
        let seed = self.seed ^ mix(number) ^ granted_at.as_millis().unsigned_abs();
        let wait = granted * 3 / 5 + spread(granted / 10, seed);
        Some(Lease {
            initial_duration,
            expires_at: granted_at.after(granted),
            renew_at: can_extend.then(|| granted_at.after(wait)),
        })
    }
}

/// Reads the current credential.
fn credential(text: Option<&SecretText>, file: Option<&Path>) -> Result<SecretText, Fault> {
    let credential = match (text, file) {
        (Some(text), _) => text.clone(),
        (None, Some(file)) => {
            let text = configurator_files::read_text(file).map_err(|error| {
                let file = file.display();
                unavailable(format!(
                    "cannot read the credential for Vault in {file}: {error}; check the file's path and permissions"
                ))
            })?;
            text.trim().to_owned().into()
        }
        (None, None) => String::new().into(),
    };
    if credential.reveal().is_empty() {
        let location = file.map_or_else(String::new, |file| format!(" in {}", file.display()));
        return Err(unavailable(format!(
            "the credential for Vault{location} is empty; provide a valid credential"
        )));
    }
    Ok(credential)
}

fn header(token: &SecretText, subject: &str) -> Result<HeaderValue, Fault> {
    let mut value = HeaderValue::from_bytes(token.reveal().as_bytes())
        .ok()
        .filter(|value| !value.is_empty())
        .ok_or_else(|| {
            unavailable(format!(
                "{subject}: the token is empty or contains a control character; provide a valid token"
            ))
        })?;
    value.set_sensitive(true);
    Ok(value)
}

fn unavailable(message: String) -> Fault {
    Fault::new(FaultKind::SecretstoreUnavailable, message)
}
