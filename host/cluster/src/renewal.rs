//! Renews the credentials of a client in a task of its own.
//!
//! Requests only read the result, and hold no lock. A request waits for the task only if its credential has expired or was refused.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_tasks::clock::{Clock as _, SystemClock};
use http::HeaderValue;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::connections::Connections;
use crate::credential::Credential;
use crate::error::AccessError;
use crate::login::{self, Login};
use crate::route::Route;
use crate::source::ConfigSource;

/// The longest time between two reads of the files.
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);
/// The shortest time between two reads of the files while the server is unreachable.
const MIN_RELOAD_INTERVAL: Duration = Duration::from_secs(1);
/// The pauses between renewals that follow each other closely, in seconds. Further pauses last [`MAX_PAUSE`].
const PAUSES: [u64; 5] = [0, 0, 1, 2, 4];
const MAX_PAUSE: Duration = Duration::from_secs(8);
/// The maximum number of requests that wait for a renewal. Further requests proceed without it.
const MAX_WAITING: usize = 4096;

/// A credential, and the connections that belong to it.
pub(crate) struct Session {
    pub authorization: Option<HeaderValue>,
    pub route: Route,
    pub connections: Connections,
}

/// The reason why a request demands a renewal.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Expired,
    Refused,
    /// The request got no response. The server may have a new authority, or the proxy a new password.
    Unreachable,
}

/// The handle through which requests get their session. The task ends with the last handle.
#[derive(Clone)]
pub(crate) struct Sessions {
    state: watch::Receiver<State>,
    demands: mpsc::Sender<Demand>,
    _task: Arc<AbortOnDropHandle<()>>,
}

#[derive(Clone)]
struct State {
    /// The last usable session. A renewal that changes nothing keeps the pointer.
    session: Arc<Session>,
    expires_at: Option<Timestamp>,
    /// The error of the last renewal.
    error: Option<AccessError>,
}

struct Demand {
    session: Arc<Session>,
    cause: Cause,
    at: Instant,
    /// Wakes the request when it is dropped.
    _done: oneshot::Sender<()>,
}

impl Sessions {
    /// Reads the files, and starts the task. The first request triggers the first login.
    pub fn start(source: ConfigSource) -> Result<Self, AccessError> {
        let (credential, route) = read_files(&source)?;
        let needs_login = login::is_needed(source.config(), &credential);
        let (sender, state) = watch::channel(State {
            session: Arc::new(Session {
                authorization: credential.authorization,
                connections: Connections::new(&route)?,
                route,
            }),
            expires_at: needs_login.then(Timestamp::default),
            error: None,
        });
        let (demands, receiver) = mpsc::channel(MAX_WAITING);
        let renewer = Renewer {
            source,
            source_error: None,
            login: Login::default(),
            state: sender,
        };
        Ok(Self {
            state,
            demands,
            _task: Arc::new(AbortOnDropHandle::new(tokio::spawn(renewer.run(receiver)))),
        })
    }

    /// Returns the session for a new request.
    pub async fn current(&self) -> Result<Arc<Session>, AccessError> {
        let state = self.state.borrow().clone();
        match state.expires_at.is_some_and(|at| at <= SystemClock.now()) {
            true => self.renew(&state.session, Cause::Expired).await,
            false => Ok(state.session),
        }
    }

    /// Returns the successor of `session`, or `session` itself if there is no newer credential.
    pub async fn renew(
        &self,
        session: &Arc<Session>,
        cause: Cause,
    ) -> Result<Arc<Session>, AccessError> {
        let is_current = Arc::ptr_eq(&self.state.borrow().session, session);
        if is_current {
            let _ = self.demand(session, cause).await;
        }
        let state = self.state.borrow().clone();
        match state.error {
            Some(error) if Arc::ptr_eq(&state.session, session) => Err(error),
            _ => Ok(state.session),
        }
    }

    /// Asks for a renewal. The returned channel closes when the task has handled the demand.
    pub(crate) fn demand(&self, session: &Arc<Session>, cause: Cause) -> oneshot::Receiver<()> {
        let (done, handled) = oneshot::channel();
        let _ = self.demands.try_send(Demand {
            session: session.clone(),
            cause,
            at: Instant::now(),
            _done: done,
        });
        handled
    }
}

struct Renewer {
    source: ConfigSource,
    /// The reason why `source` is older than its files.
    source_error: Option<AccessError>,
    login: Login,
    state: watch::Sender<State>,
}

impl Renewer {
    async fn run(mut self, mut demands: mpsc::Receiver<Demand>) {
        let mut due = Instant::now() + RELOAD_INTERVAL;
        let mut pauses = PAUSES.into_iter();
        let (mut renew_after, mut reload_after) = (None::<Instant>, None);
        loop {
            let demand = match tokio::time::timeout_at(due, demands.recv()).await {
                Ok(None) => return,
                demand => demand.ok().flatten(),
            };
            if let Some(demand) = &demand {
                let earliest = match demand.cause {
                    Cause::Unreachable => reload_after,
                    Cause::Expired | Cause::Refused => renew_after,
                };
                let is_current = Arc::ptr_eq(&demand.session, &self.state.borrow().session);
                if !is_current || Some(demand.at) < earliest {
                    continue;
                }
            }
            let is_refused = demand
                .as_ref()
                .is_some_and(|demand| demand.cause == Cause::Refused);
            let renewed = self.renew(is_refused).await;
            let now = Instant::now();
            reload_after = Some(now + MIN_RELOAD_INTERVAL);
            let login_due = self.login.due_in().unwrap_or(RELOAD_INTERVAL);
            due = now + login_due.clamp(MIN_RELOAD_INTERVAL, RELOAD_INTERVAL);
            if is_refused || renewed.is_err() {
                if renew_after.is_some_and(|at| at + RELOAD_INTERVAL < now) {
                    pauses = PAUSES.into_iter();
                }
                renew_after = Some(now + pauses.next().map_or(MAX_PAUSE, Duration::from_secs));
            }
            match renewed {
                Ok(state) => drop(self.state.send_replace(state)),
                Err(error) => {
                    due = now + MAX_PAUSE;
                    reload_after = reload_after.max(renew_after);
                    if self.state.borrow().error.as_ref() != Some(&error) {
                        tracing::warn!(%error, "cannot renew the credentials for the cluster; the host retries");
                    }
                    self.state.send_modify(|state| state.error = Some(error));
                }
            }
        }
    }

    async fn renew(&mut self, is_refused: bool) -> Result<State, AccessError> {
        let (mut credential, mut route) = self.reload().await?;
        if login::is_needed(self.source.config(), &credential) {
            credential = self.login.credential(&self.source, is_refused).await?;
            route.identity = credential.identity.or(route.identity);
        } else {
            self.login = Login::default();
        }
        let mut session = self.state.borrow().session.clone();
        if route != session.route || credential.authorization != session.authorization {
            // A connection keeps the certificate of its handshake. Open requests finish on the old connections.
            let connections = match route == session.route {
                true => session.connections.clone(),
                false => Connections::new(&route)?,
            };
            session = Arc::new(Session {
                authorization: credential.authorization,
                route,
                connections,
            });
        }
        Ok(State {
            session,
            expires_at: credential.expires_at,
            error: None,
        })
    }

    /// Reads the kubeconfig and its files again. An unusable kubeconfig does not stop the renewal of the credentials that it last named.
    async fn reload(&mut self) -> Result<(Credential, Route), AccessError> {
        let mut source = self.source.clone();
        let reading = tokio::task::spawn_blocking(move || {
            (source.reload().err(), read_files(&source), source)
        });
        let (source_error, files, source) = reading
            .await
            .map_err(|error| AccessError::caused("cannot read the credentials", &error))?;
        if let Some(error) = &source_error
            && source_error != self.source_error
        {
            tracing::warn!(%error, "the host keeps the previous content of the kubeconfig");
        }
        (self.source, self.source_error) = (source, source_error);
        files
    }
}

fn read_files(source: &ConfigSource) -> Result<(Credential, Route), AccessError> {
    let credential = Credential::read(&source.config().auth_info)?;
    let route = Route {
        identity: credential.identity.clone(),
        ..Route::to(source.config(), source.proxy_url())?
    };
    Ok((credential, route))
}
