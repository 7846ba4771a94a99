//! Keeps the tokens of endpoints, and decides when the host logs in.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::doubled;
use configurator_core::endpoint::Endpoint;
use configurator_core::fault::Fault;
use configurator_core::partition::Partition;
use configurator_core::service_account::ServiceAccount;
use configurator_sinks::Scope;
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::{self, BoxFuture, Shared};
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

use super::login::{Issued, LoginSecrets, Token, unavailable};

const LOGIN_TIMEOUT: Duration = Duration::from_secs(20);
/// The lifetime of a token whose server states none.
const DEFAULT_LIFETIME: Duration = Duration::from_mins(5);
const MIN_LIFETIME: Duration = Duration::from_secs(1);
const MAX_LIFETIME: Duration = Duration::from_hours(24);
/// The time that a request may need to reach its server.
const MAX_MARGIN: Duration = Duration::from_secs(30);
const MIN_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_mins(1);
/// The number of sessions for one group, so that no namespace displaces those of another.
const MAX_SESSIONS: usize = 1024;

/// An endpoint, which names its Configurator, the account that logs in, and the hash of the [`LoginSecrets`].
type Key = (Arc<Endpoint>, Option<ServiceAccount>, u64);
/// A partition, and the namespace of the object that has completed the endpoint, if any.
type Group = (Partition, Option<String>);
/// The sessions of one group, with the times of their last use.
type Entries = BTreeMap<Key, (Arc<Session>, Instant)>;

pub(super) struct Sessions {
    groups: Mutex<BTreeMap<Group, Entries>>,
    hasher: RandomState,
    max_retry_after: Duration,
}

impl Sessions {
    pub(super) fn new(max_retry_after: Duration) -> Self {
        Self {
            groups: Mutex::default(),
            hasher: RandomState::new(),
            max_retry_after,
        }
    }

    pub(super) fn get(
        &self,
        endpoint: &Arc<Endpoint>,
        scope: &Scope,
        secrets: &LoginSecrets,
    ) -> Arc<Session> {
        let key = (
            endpoint.clone(),
            scope.service_account.clone(),
            self.hasher.hash_one(secrets),
        );
        let namespace = endpoint
            .choice
            .as_ref()
            .map(|choice| choice.namespace.clone());
        let group = (scope.partition.clone(), namespace);
        let (mut groups, now) = (self.groups.lock(), Instant::now());
        if let Some((session, used)) = groups
            .get_mut(&group)
            .and_then(|entries| entries.get_mut(&key))
        {
            *used = now;
            return session.clone();
        }
        groups.retain(|_, entries| {
            entries.retain(|_, (_, used)| now - *used < MAX_LIFETIME);
            !entries.is_empty()
        });
        let entries = groups.entry(group).or_default();
        if entries.len() >= MAX_SESSIONS
            && let Some((oldest, _)) = entries.iter().min_by_key(|(_, (_, used))| *used)
        {
            entries.remove(&oldest.clone());
        }
        let session = Arc::new(Session {
            state: Mutex::default(),
            max_retry_after: self.max_retry_after,
        });
        entries.insert(key, (session.clone(), now));
        session
    }
}

/// A login in a task of its own, so that a cancelled request neither stops nor repeats it.
type Running = Shared<BoxFuture<'static, Outcome>>;

/// The logins of one endpoint with one credential. At most one is running.
pub(super) struct Session {
    state: Mutex<(Option<Outcome>, Option<Running>)>,
    max_retry_after: Duration,
}

impl Session {
    /// Returns a token, and waits for a login only if it has no valid one. `refused` is a token that the server has just refused.
    /// During the backoff, the result is that same token.
    pub(super) fn token(
        &self,
        refused: Option<&Arc<Token>>,
        log_in: impl FnOnce() -> BoxFuture<'static, Result<Issued, Fault>>,
    ) -> BoxFuture<'static, Result<Arc<Token>, Fault>> {
        let ((last, running), now) = (&mut *self.state.lock(), Instant::now());
        if let Some(ended) = running.clone().and_then(Shared::now_or_never) {
            (*last, *running) = (Some(ended), None);
        }
        let valid = last
            .as_ref()
            .and_then(|last| last.held.as_ref())
            .filter(|held| now < held.expires);
        let is_refused = valid
            .zip(refused)
            .is_some_and(|(held, refused)| Arc::ptr_eq(&held.token, refused));
        let usable = valid
            .filter(|_| !is_refused)
            .map(|held| Ok(held.token.clone()));
        if let Some(last) = last
            .as_ref()
            .filter(|last| running.is_none() && !last.is_due(is_refused, now))
        {
            return future::ready(usable.unwrap_or_else(|| last.result.clone())).boxed();
        }
        let running = running.get_or_insert_with(|| {
            let (login, last, max_retry_after) = (log_in(), last.clone(), self.max_retry_after);
            let task = in_background(Box::pin(async move {
                let result = timeout(LOGIN_TIMEOUT, login)
                    .await
                    .unwrap_or_else(|_| Err(no_response(LOGIN_TIMEOUT)));
                Outcome::after(last, result, now..Instant::now(), max_retry_after)
            }))
            .shared();
            // The first poll starts the task.
            task.clone().now_or_never();
            task
        });
        match usable {
            Some(token) => future::ready(token).boxed(),
            None => running.clone().map(|ended| ended.result).boxed(),
        }
    }
}

pub(super) fn no_response(limit: Duration) -> Fault {
    unavailable(format!(
        "no token arrived within {limit:?}; check the server that issues it"
    ))
}

/// The state of a session after a login.
#[derive(Clone)]
struct Outcome {
    result: Result<Arc<Token>, Fault>,
    /// The newest token, which outlasts failed logins.
    held: Option<Held>,
    /// The number of logins that have followed each other closely.
    streak: u32,
    backoff_ends: Instant,
}

#[derive(Clone)]
struct Held {
    token: Arc<Token>,
    renews: Instant,
    expires: Instant,
}

impl Outcome {
    fn after(
        last: Option<Self>,
        result: Result<Issued, Fault>,
        took: std::ops::Range<Instant>,
        max_retry_after: Duration,
    ) -> Self {
        // A regular renewal ends a streak, and so does a quiet time.
        let streak = last
            .as_ref()
            .filter(|last| {
                !last.is_renewal_due(took.start) && took.start < last.backoff_ends + MAX_BACKOFF
            })
            .map_or(0, |last| last.streak.saturating_add(1));
        let backoff = doubled(MIN_BACKOFF, streak, MAX_BACKOFF);
        match result {
            Ok((token, lifetime)) => {
                let lifetime = lifetime
                    .filter(|span| !span.is_zero())
                    .unwrap_or(DEFAULT_LIFETIME)
                    .clamp(MIN_LIFETIME, MAX_LIFETIME);
                let token = Arc::new(token);
                Self {
                    result: Ok(token.clone()),
                    held: Some(Held {
                        token,
                        renews: took.start + lifetime * 3 / 4,
                        expires: took.start + lifetime - MAX_MARGIN.min(lifetime / 10),
                    }),
                    streak,
                    // The first refusal leads to a login at once.
                    backoff_ends: took.end + backoff * streak.min(1),
                }
            }
            Err(mut fault) => {
                // The session enforces the wait, so that a corrected Secret takes effect earlier.
                let asked = fault.retry_after.take().unwrap_or_default();
                Self {
                    result: Err(fault),
                    held: last.and_then(|last| last.held),
                    streak,
                    backoff_ends: took.end
                        + asked.min(max_retry_after).clamp(backoff, MAX_LIFETIME),
                }
            }
        }
    }

    fn is_old(&self, now: Instant) -> bool {
        self.held.as_ref().is_none_or(|held| now >= held.renews)
    }

    fn is_renewal_due(&self, now: Instant) -> bool {
        self.result.is_ok() && self.is_old(now)
    }

    /// Returns whether a request starts the next login.
    fn is_due(&self, is_refused: bool, now: Instant) -> bool {
        self.is_renewal_due(now) || (now >= self.backoff_ends && (is_refused || self.is_old(now)))
    }
}

#[cfg(test)]
mod tests;
