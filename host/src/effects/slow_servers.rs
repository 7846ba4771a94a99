//! Keeps a slow HTTP server from delaying the objects that use other servers.
//!
//! A run frees its slot once a request is slow. That request then counts against its server instead, which has as many *turns* as the
//! Configurator has slots. While all turns are taken, further runs wait for one without a slot. A fast server never uses a turn.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Duration;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::capability::host_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::plan::{Plan, PlannedAction};
use configurator_core::request::Operation;
use configurator_core::run::Run;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The time after which a request counts as slow.
pub(crate) const SLOW: Duration = Duration::from_secs(1);
/// The number of runs that may wait for each turn. Further runs park, which frees their memory.
const WAITERS_PER_TURN: usize = 16;

/// The host and port of a server, and the namespace of the object that has chosen it, if any.
type Key = (String, Option<String>);

/// The turns of the slow servers of one Configurator.
#[derive(Clone, Default)]
pub(crate) struct SlowServers(Arc<Mutex<BTreeMap<Key, Weak<Semaphore>>>>);

/// The turns that a plan has waited for.
#[derive(Default)]
pub(crate) struct Turns(Vec<(Key, OwnedSemaphorePermit)>);

/// The servers of a plan that have no free turn, in an order that all runs share.
pub(crate) struct BusyServers(BTreeMap<Key, Arc<Semaphore>>);

impl SlowServers {
    /// Returns `None` if the plan can start at once.
    pub(crate) fn busy_for(&self, plan: &Plan) -> Option<BusyServers> {
        let servers = self.0.lock();
        let busy = BTreeMap::from_iter(plan.steps.iter().filter_map(|step| {
            let (PlannedAction::Send(operation), false) =
                (&step.action, step.request.is_declarative)
            else {
                return None;
            };
            let key = key_of(operation)?;
            let turns = servers.get(&key)?.upgrade()?;
            (turns.available_permits() == 0).then_some((key, turns))
        }));
        (!busy.is_empty()).then_some(BusyServers(busy))
    }

    /// Takes a turn of the request's server once the request is slow, and keeps it until the future is dropped.
    pub(crate) async fn count_if_slow(
        &self,
        operation: &AuthorizedOperation,
        held: &Turns,
        run: &Run,
    ) -> Infallible {
        tokio::time::sleep(SLOW).await;
        let key = key_of(operation).filter(|key| held.0.iter().all(|(other, _)| other != key));
        let _turn = match key {
            Some(key) => self.of(key, run).acquire_owned().await.ok(),
            None => None,
        };
        std::future::pending().await
    }

    fn of(&self, key: Key, run: &Run) -> Arc<Semaphore> {
        let mut servers = self.0.lock();
        servers.retain(|_, turns| turns.strong_count() > 0);
        let known = servers.entry(key).or_default();
        known.upgrade().unwrap_or_else(|| {
            let turns = Arc::new(Semaphore::new(concurrency_of(run)));
            *known = Arc::downgrade(&turns);
            turns
        })
    }
}

impl BusyServers {
    /// Waits for a turn of each server.
    ///
    /// # Errors
    /// Fails if too many runs wait already.
    pub(crate) async fn wait(self, run: &Run) -> Result<Turns, Fault> {
        let mut held = Turns::default();
        for (key, turns) in self.0 {
            if Arc::strong_count(&turns) > concurrency_of(run) * (1 + WAITERS_PER_TURN) {
                let message = format!(
                    "{}: the request was not sent, because the server has not answered earlier ones",
                    key.0
                );
                return Err(Fault::new(FaultKind::HttpUnavailable, message));
            }
            // The semaphore is never closed.
            held.0
                .extend(turns.acquire_owned().await.ok().map(|turn| (key, turn)));
        }
        Ok(held)
    }
}

fn concurrency_of(run: &Run) -> usize {
    run.configurator()
        .concurrency
        .clamp(1, usize::from(u16::MAX))
}

fn key_of(operation: &AuthorizedOperation) -> Option<Key> {
    let Operation::Http(request) = operation.operation() else {
        return None;
    };
    let call = operation.endpoint();
    let choice = call.and_then(|call| call.endpoint.choice.as_ref());
    let host = host_of(call.map_or(&request.url, |call| &call.url))?;
    Some((host, choice.map(|choice| choice.namespace.clone())))
}
