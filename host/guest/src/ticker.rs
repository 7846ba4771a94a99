//! Interrupts running handler calls periodically, so that they check their deadline. Each interruption is a *tick*.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::{Builder, Thread};
use std::time::Duration;

use wasmtime::Engine;

/// The tick interval that applies while a long call [sleeps](crate::long_calls) briefly at each tick.
const SHORT_TICK: Duration = Duration::from_millis(1);

/// A thread that increments the engine's epoch while calls run. The thread stops when the ticker is dropped.
pub(crate) struct Ticker {
    shared: Arc<Shared>,
    thread: Thread,
}

struct Shared {
    running: AtomicUsize,
    /// The number of calls that need short ticks.
    short_tick_calls: AtomicUsize,
    asleep: AtomicBool,
    stopped: AtomicBool,
}

/// A guard that marks a call as running.
pub(crate) struct Running<'a>(&'a Shared);

/// A guard that keeps ticks short.
pub(crate) struct ShortTicks(Arc<Shared>);

impl Ticker {
    /// Starts the thread.
    pub(crate) fn start(engine: Engine, tick: Duration) -> std::io::Result<Self> {
        let shared = Arc::new(Shared {
            running: AtomicUsize::new(0),
            short_tick_calls: AtomicUsize::new(0),
            asleep: AtomicBool::new(false),
            stopped: AtomicBool::new(false),
        });
        let thread_shared = Arc::clone(&shared);
        let thread = Builder::new()
            .name("guest-ticker".into())
            .stack_size(128 << 10)
            .spawn(move || thread_shared.run(&engine, tick))?
            .thread()
            .clone();
        Ok(Self { shared, thread })
    }

    /// Registers a running call.
    pub(crate) fn running(&self) -> Running<'_> {
        self.shared.running.fetch_add(1, Ordering::SeqCst);
        // Either this call sees that the thread is asleep, or the thread sees this call before it goes to sleep.
        if self.shared.asleep.swap(false, Ordering::SeqCst) {
            self.thread.unpark();
        }
        Running(&self.shared)
    }

    /// Shortens the ticks, starting with the next one.
    pub(crate) fn shorten(&self) -> ShortTicks {
        self.shared.short_tick_calls.fetch_add(1, Ordering::Relaxed);
        ShortTicks(Arc::clone(&self.shared))
    }
}

impl Shared {
    fn run(&self, engine: &Engine, tick: Duration) {
        while !self.stopped.load(Ordering::SeqCst) {
            // A tick follows each wakeup, so calls wake the thread at most once per tick.
            if self.running.load(Ordering::SeqCst) == 0 {
                self.asleep.store(true, Ordering::SeqCst);
                while self.asleep.load(Ordering::SeqCst)
                    && self.running.load(Ordering::SeqCst) == 0
                    && !self.stopped.load(Ordering::SeqCst)
                {
                    std::thread::park();
                }
                self.asleep.store(false, Ordering::SeqCst);
            }
            std::thread::park_timeout(match self.short_tick_calls.load(Ordering::Relaxed) {
                0 => tick,
                _ => tick.min(SHORT_TICK),
            });
            engine.increment_epoch();
        }
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, Ordering::SeqCst);
    }
}

impl Drop for ShortTicks {
    fn drop(&mut self) {
        self.0.short_tick_calls.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Drop for Ticker {
    fn drop(&mut self) {
        self.shared.stopped.store(true, Ordering::SeqCst);
        self.thread.unpark();
    }
}
