//! Polls calls on the appropriate thread.
//!
//! A *tick* is the interval at which the runtime interrupts running calls.

use std::cell::Cell;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use configurator_core::handler::CallFault;

/// A call on its own stack. It never waits for an external event. A pending call has only yielded, at a tick or for
/// [reads](crate::reads), and continues when any thread polls it.
pub(crate) type Fiber<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The reason why a call produced no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DriveError {
    /// The caller's runtime is being dropped.
    #[error("the host is shutting down")]
    Closed,
    /// The system could not start a thread for a call that lasts longer than a tick.
    #[error("cannot start a thread for a call that lasts longer than a tick: {0}")]
    Thread(std::io::Error),
    /// The call panicked.
    #[error("a guest's call panicked: {0}")]
    Panicked(String),
}

impl From<DriveError> for CallFault {
    fn from(error: DriveError) -> Self {
        Self::Host {
            message: error.to_string(),
        }
    }
}

/// The state of a call after it has yielded or finished.
pub(crate) enum Progress<'a, T> {
    /// The call has finished.
    Finished(T),
    /// The call has yielded, and needs more time.
    Yielded(Fiber<'a, T>),
}

/// Runs a call on this thread until it yields or finishes.
/// Most calls take less time than waking another thread. Once a call has used one tick's worth of CPU time, it yields at the next tick. No
/// call therefore holds a thread of the caller's runtime for more than two ticks.
pub(crate) fn run_until_yield<T>(mut call: Fiber<'_, T>) -> Result<Progress<'_, T>, DriveError> {
    Ok(match step(&mut call)? {
        Poll::Ready(result) => Progress::Finished(result),
        Poll::Pending => Progress::Yielded(call),
    })
}

thread_local! {
    static YIELDS_EVERY_TICK: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether a call on this thread yields at every tick, even if it has used less than a tick of CPU time.
pub(crate) fn yields_every_tick() -> bool {
    YIELDS_EVERY_TICK.get()
}

/// Runs a call on this thread to its end, or until `should_continue` returns false at a tick.
pub(crate) fn drive_while<T>(
    mut call: Fiber<'_, T>,
    mut should_continue: impl FnMut() -> bool,
) -> Result<Progress<'_, T>, DriveError> {
    YIELDS_EVERY_TICK.set(true);
    loop {
        if let Poll::Ready(result) = step(&mut call)? {
            return Ok(Progress::Finished(result));
        }
        if !should_continue() {
            return Ok(Progress::Yielded(call));
        }
    }
}

/// Runs a call to its end on this thread.
pub(crate) fn drive_blocking<T>(mut call: Fiber<'_, T>) -> Result<T, DriveError> {
    loop {
        if let Poll::Ready(result) = step(&mut call)? {
            return Ok(result);
        }
    }
}

/// Yields once to the code that polls the call. Does not notify any waker.
pub(crate) async fn yield_once() {
    let mut has_yielded = false;
    poll_fn(|_| {
        if std::mem::replace(&mut has_yielded, true) {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    })
    .await;
}

fn step<T>(call: &mut Fiber<'_, T>) -> Result<Poll<T>, DriveError> {
    catch_unwind(AssertUnwindSafe(|| {
        call.as_mut().poll(&mut Context::from_waker(Waker::noop()))
    }))
    .map_err(|panic| DriveError::Panicked(panic_text(&*panic)))
}

fn panic_text(panic: &(dyn std::any::Any + Send)) -> String {
    if let Some(text) = panic.downcast_ref::<&str>() {
        (*text).to_owned()
    } else if let Some(text) = panic.downcast_ref::<String>() {
        text.clone()
    } else {
        "no message".into()
    }
}

#[cfg(test)]
mod tests {
    use std::thread::{ThreadId, current};

    use super::*;

    /// Returns a call that yields `ticks` times and returns the threads that it ran on.
    fn call(ticks: u32) -> Fiber<'static, Vec<ThreadId>> {
        Box::pin(async move {
            let mut threads = vec![current().id()];
            for _ in 0..ticks {
                yield_once().await;
                threads.push(current().id());
            }
            threads.dedup();
            threads
        })
    }

    #[test]
    fn a_call_runs_on_the_calling_thread_until_the_first_tick() {
        let Ok(Progress::Finished(threads)) = run_until_yield(call(0)) else {
            panic!("a short call must finish");
        };
        assert_eq!(threads, [current().id()]);
        let Ok(Progress::Yielded(call)) = run_until_yield(call(3)) else {
            panic!("a long call must yield");
        };
        let other = std::thread::spawn(move || drive_blocking(call).unwrap());
        let threads = other.join().unwrap();
        assert_eq!(threads.len(), 2);
        assert_eq!(threads[0], current().id());
    }

    #[test]
    fn a_call_can_be_suspended_at_a_tick() {
        assert!(!yields_every_tick());
        let on_thread = std::thread::spawn(|| {
            let mut ticks = 0;
            let progress = drive_while(call(3), || {
                ticks += 1;
                ticks < 2
            });
            assert!(yields_every_tick());
            progress.unwrap()
        });
        let Progress::Yielded(suspended) = on_thread.join().unwrap() else {
            panic!("a long call must yield");
        };
        let Progress::Finished(threads) = drive_while(suspended, || true).unwrap() else {
            panic!("the call must finish");
        };
        assert_eq!(threads.last(), Some(&current().id()));
        assert_eq!(threads.len(), 2);
    }

    #[test]
    fn a_blocking_call_stays_on_the_calling_thread() {
        assert_eq!(drive_blocking(call(3)).unwrap(), [current().id()]);
    }

    #[test]
    fn a_panic_is_reported() {
        let error = drive_blocking::<()>(Box::pin(async { panic!("oh no") })).unwrap_err();
        assert_eq!(error.to_string(), "a guest's call panicked: oh no");
        let late = Box::pin(async {
            call(1).await;
            panic!("oh {}", "no")
        });
        let error = drive_blocking::<()>(late).unwrap_err();
        assert_eq!(error.to_string(), "a guest's call panicked: oh no");
    }
}
