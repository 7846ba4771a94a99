//! Generated histories of concurrent calls, disk faults, process kills and power losses.

use std::cell::Cell;

use configurator_store::Store;
use configurator_store::testing::{Disk, Fault, SeededRng, WriterBlocker};
use futures::future::join_all;

use crate::power_loss::linear::{Call, Model, is_linearizable};

/// The maximum number of rounds in a history. Each round has at most 4 calls, and one final call follows.
const ROUNDS: u64 = 6;
const MAX_CONCURRENT_CALLS: u64 = 4;
/// The number of rounds in a history in which one disk operation fails.
const ROUNDS_WITH_ONE_FAULT: u64 = 4;

const FAULTS: [Fault; 5] = [
    Fault::Retained,
    Fault::Forgotten,
    Fault::Reverted,
    Fault::Permanent,
    Fault::PowerOff,
];

/// The outcome of a call.
#[derive(Debug, Clone)]
pub enum Outcome<A> {
    Returned(A),
    /// An error that guarantees that the call had no effect.
    NoEffect,
    /// An error that leaves the effect unknown.
    Unknown,
}

pub type OperationOf<S> = <<S as Subject>::Model as Model>::Operation;
pub type OutputOf<S> = <<S as Subject>::Model as Model>::Output;
pub type CallOf<S> = Call<OperationOf<S>, OutputOf<S>>;

/// A store that a process has open.
pub trait Subject: Sized {
    type Model: Model;
    /// An observer of the store that persists across process restarts.
    type Observer: Default;

    async fn open(disk: &Disk) -> Result<Self, String>;

    fn store(&self) -> &Store;

    /// Generates an operation. `number` is unique.
    fn generate(rng: &mut SeededRng, number: u64) -> OperationOf<Self>;

    /// Returns the operation that reads everything.
    fn read_all() -> OperationOf<Self>;

    async fn call(&self, operation: &OperationOf<Self>) -> Outcome<OutputOf<Self>>;

    /// Lets the observer consume the pending changes.
    async fn watch(&self, observer: &mut Self::Observer);

    /// Notifies the observer that the process has ended.
    fn disconnect(_observer: &mut Self::Observer) {}

    /// Checks that the observer has seen every change.
    fn verify(_observer: &Self::Observer, _calls: &[CallOf<Self>]) -> Result<(), String> {
        Ok(())
    }
}

/// Event counts across histories.
#[derive(Debug, Default)]
pub struct Count {
    pub acknowledged: usize,
    pub refused: usize,
    pub unknown: usize,
    pub power_losses: usize,
    pub kills: usize,
}

/// Runs the requested number of histories, and returns their event counts and observers.
pub fn play_all<S: Subject>(histories: u64) -> (Count, Vec<S::Observer>) {
    let seed = configurator_tiers::seed();
    let mut count = Count::default();
    let mut observers = Vec::new();
    for number in 0..histories {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()
            .unwrap();
        let mut history = History::<S>::new(seed.wrapping_add(number));
        let played = runtime.block_on(history.play());
        if let Err(error) = played {
            let calls: Vec<_> = history
                .calls
                .iter()
                .map(|call| format!("{call:?}\n"))
                .collect();
            let events = history.events.join("\n");
            panic!(
                "history {number} of CONFIGURATOR_TEST_SEED={seed} (first of CONFIGURATOR_TEST_SEED={}): {error}\n{}{events}",
                seed.wrapping_add(number),
                calls.concat(),
            );
        }
        let total = history.count;
        count.acknowledged += total.acknowledged;
        count.refused += total.refused;
        count.unknown += total.unknown;
        count.power_losses += total.power_losses;
        count.kills += total.kills;
        observers.push(history.observer);
    }
    println!("{histories} histories: {count:?}");
    (count, observers)
}

/// Runs the same history once for each disk operation and each kind of fault. That operation fails, and a power loss follows. Returns the
/// number of operations.
pub fn fail_each_operation<S: Subject>() -> u64 {
    let mut max_operations = 0;
    for fault in FAULTS {
        for position in 0.. {
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_time()
                .build()
                .unwrap();
            let mut history = History::<S>::new(0);
            match runtime.block_on(history.fail_at(position, fault)) {
                Ok(true) => max_operations = max_operations.max(position + 1),
                Ok(false) => break,
                Err(error) => panic!(
                    "{fault:?} at operation {position}: {error}\n{:#?}",
                    history.calls
                ),
            }
        }
    }
    println!(
        "{max_operations} operations, {} kinds of fault",
        FAULTS.len()
    );
    max_operations
}

struct History<S: Subject> {
    rng: SeededRng,
    disk: Disk,
    calls: Vec<CallOf<S>>,
    /// The events other than calls. Failure messages show them.
    events: Vec<String>,
    time: Cell<u64>,
    count: Count,
    observer: S::Observer,
}

impl<S: Subject> History<S> {
    fn new(seed: u64) -> Self {
        Self {
            rng: SeededRng::new(seed),
            disk: Disk::default(),
            calls: Vec::new(),
            events: Vec::new(),
            time: Cell::new(0),
            count: Count::default(),
            observer: S::Observer::default(),
        }
    }

    async fn play(&mut self) -> Result<(), String> {
        // File creation is not under test, because a file store creates its file separately.
        let mut subject = S::open(&self.disk).await?;
        for _ in 0..3 + self.rng.below(ROUNDS - 2) {
            if self.rng.below(3) > 0 {
                self.plan_fault();
            }
            self.round(&subject).await;
            // A slow observer has not seen everything when the process ends.
            if self.rng.below(3) > 0 {
                subject.watch(&mut self.observer).await;
            }
            if self.disk.is_powered_off() || self.rng.below(4) == 0 {
                self.crash();
                drop(subject);
                subject = self.open().await?;
                subject.watch(&mut self.observer).await;
            } else if self.rng.below(2) == 0 {
                self.log_event("repair");
                self.disk.repair();
            }
        }
        self.log_event("repair");
        self.disk.repair();
        let last = S::read_all();
        self.call_all(&subject, vec![last]).await;
        if self.calls.last().is_none_or(|call| call.result.is_none()) {
            return Err("the store cannot be read after the disk was repaired".to_owned());
        }
        subject.watch(&mut self.observer).await;
        if !is_linearizable::<S::Model>(&self.calls) {
            return Err("the calls are not linearizable".to_owned());
        }
        S::verify(&self.observer, &self.calls)
    }

    /// Runs the history with a fault at this position. Returns whether the disk reached that operation.
    async fn fail_at(&mut self, position: u64, fault: Fault) -> Result<bool, String> {
        let subject = S::open(&self.disk).await?;
        let fault_position = self.disk.fail(position, fault);
        for _ in 0..ROUNDS_WITH_ONE_FAULT {
            self.round(&subject).await;
        }
        let is_reached = self.disk.operations() > fault_position;
        self.disk.power_loss(&mut self.rng);
        self.end_process();
        drop(subject);
        let subject = S::open(&self.disk).await?;
        subject.watch(&mut self.observer).await;
        self.call_all(&subject, vec![S::read_all()]).await;
        if !is_linearizable::<S::Model>(&self.calls) {
            return Err("the calls are not linearizable".to_owned());
        }
        S::verify(&self.observer, &self.calls)?;
        Ok(is_reached)
    }

    fn plan_fault(&mut self) {
        let fault = *self.rng.pick(&FAULTS);
        let after = self.rng.below(24);
        self.disk.fail(after, fault);
        self.log_event(&format!("{fault:?} after {after}"));
    }

    /// Runs several concurrent calls, usually in one transaction of the store.
    async fn round(&mut self, subject: &S) {
        let operations = (0..1 + self.rng.below(MAX_CONCURRENT_CALLS))
            .map(|_| {
                let number = self.tick();
                S::generate(&mut self.rng, number)
            })
            .collect();
        let hold = (self.rng.below(4) > 0).then(|| WriterBlocker::start(subject.store()));
        let ((), ()) = tokio::join!(self.call_all(subject, operations), async { drop(hold) });
    }

    async fn call_all(&mut self, subject: &S, operations: Vec<OperationOf<S>>) {
        let time = &self.time;
        let calls = operations.into_iter().map(|operation| async move {
            let called = tick(time);
            let outcome = subject.call(&operation).await;
            (operation, called, tick(time), outcome)
        });
        for (operation, called, ended, outcome) in join_all(calls).await {
            let (ended, result) = match outcome {
                Outcome::Returned(result) => {
                    self.count.acknowledged += 1;
                    (ended, Some(result))
                }
                // After a power loss, no process is left to report the error.
                _ if self.disk.is_powered_off() => (u64::MAX, None),
                Outcome::NoEffect => {
                    self.count.refused += 1;
                    self.events
                        .push(format!("{called} to {ended}: nothing done: {operation:?}"));
                    continue;
                }
                Outcome::Unknown => {
                    self.count.unknown += 1;
                    (u64::MAX, None)
                }
            };
            self.calls.push(Call {
                operation,
                called,
                ended,
                result,
            });
        }
    }

    /// Ends the process. Each call in progress has either taken effect by now or never will.
    fn crash(&mut self) {
        if self.disk.is_powered_off() || self.rng.below(2) == 0 {
            self.disk.power_loss(&mut self.rng);
            self.count.power_losses += 1;
            self.log_event("power loss");
        } else {
            self.disk.kill();
            self.count.kills += 1;
            self.log_event("kill");
        }
        self.end_process();
    }

    fn end_process(&mut self) {
        let now = self.tick();
        for call in &mut self.calls {
            call.ended = call.ended.min(now);
        }
        S::disconnect(&mut self.observer);
    }

    /// Opens the store in a new process, which may hit a fault and crash.
    async fn open(&mut self) -> Result<S, String> {
        if self.rng.below(3) == 0 {
            self.plan_fault();
            match S::open(&self.disk).await {
                Ok(subject) => return Ok(subject),
                Err(error) => self.log_event(&format!("not opened: {error}")),
            }
            self.crash();
        }
        S::open(&self.disk).await
    }

    fn tick(&self) -> u64 {
        tick(&self.time)
    }

    fn log_event(&mut self, event: &str) {
        let now = self.tick();
        self.events.push(format!("{now}: {event}"));
    }
}

fn tick(time: &Cell<u64>) -> u64 {
    time.set(time.get() + 1);
    time.get()
}
