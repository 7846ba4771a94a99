//! An implementation of WASI 0.2 that grants no access. Many language runtimes import WASI even if their programs do not use it.
//!
//! The clock and the randomness come from the run, so guests stay deterministic.

mod cli;

mod clock;

mod io;

mod keystream;

mod random;

mod refused;

use configurator_core::time::Timestamp;
use wasmtime::component::{Component, HasSelf, Linker, Resource, ResourceTable};

use self::clock::VirtualClock;
use self::io::Pollable;
pub(crate) use self::random::{CallKeys, Random};
use crate::state::CallState;

#[allow(
    missing_docs,
    clippy::pedantic,
    reason = "generated code that is not public"
)]
mod bindings {
    wasmtime::component::bindgen!({
        path: "wit",
        world: "wasi",
        imports: { default: trappable },
        with: {
            "wasi:io/error.error": super::io::Failure,
            "wasi:io/poll.pollable": super::io::Pollable,
            "wasi:io/streams.input-stream": super::io::Empty,
            "wasi:io/streams.output-stream": super::io::LogTail,
            "wasi:cli/terminal-input.terminal-input": super::cli::Terminal,
            "wasi:cli/terminal-output.terminal-output": super::cli::Terminal,
        },
    });
}

/// The interfaces that the host serves, without their versions.
const SERVED: [&str; 18] = [
    "wasi:io/error",
    "wasi:io/poll",
    "wasi:io/streams",
    "wasi:clocks/monotonic-clock",
    "wasi:clocks/wall-clock",
    "wasi:random/random",
    "wasi:random/insecure",
    "wasi:random/insecure-seed",
    "wasi:cli/environment",
    "wasi:cli/exit",
    "wasi:cli/stdin",
    "wasi:cli/stdout",
    "wasi:cli/stderr",
    "wasi:cli/terminal-input",
    "wasi:cli/terminal-output",
    "wasi:cli/terminal-stdin",
    "wasi:cli/terminal-stdout",
    "wasi:cli/terminal-stderr",
];

/// The versions of WASI that the host serves.
pub(crate) const VERSION: &str = "0.2";

/// The maximum number of handles that a guest may hold at a time.
const MAX_HANDLES: usize = 1000;

/// The WASI state of a guest.
pub(crate) struct Wasi {
    table: ResourceTable,
    clock: VirtualClock,
    random: Random,
}

impl Wasi {
    /// Creates the state for a run with this time and these generators.
    pub(crate) fn new(now: Timestamp, random: Random) -> Self {
        let mut table = ResourceTable::new();
        table.set_max_capacity(MAX_HANDLES);
        Self {
            table,
            clock: VirtualClock::new(now),
            random,
        }
    }

    /// Resets the time and the generators for another run. The instance keeps its handles.
    pub(crate) fn restart(&mut self, now: Timestamp, random: Random) {
        self.clock.restart(now);
        self.random = random;
    }

    /// Returns whether the current call has drawn secure random numbers.
    pub(crate) const fn has_drawn_securely(&self) -> bool {
        self.random.has_drawn_securely
    }

    fn push<T: Send + 'static>(&mut self, entry: T) -> wasmtime::Result<Resource<T>> {
        self.table.push(entry).map_err(|_| {
            wasmtime::Error::msg(format!(
                "the guest holds more than {MAX_HANDLES} WASI handles"
            ))
        })
    }

    fn ready(&mut self) -> wasmtime::Result<Resource<Pollable>> {
        self.push(Pollable::Ready)
    }
}

/// Returns whether the host serves an interface, given its name without the version.
pub(crate) fn is_served(interface: &str) -> bool {
    SERVED.contains(&interface) || refused::INTERFACES.contains(&interface)
}

/// Adds the interfaces that every module may import.
pub(crate) fn add_to_linker(linker: &mut Linker<CallState>) -> wasmtime::Result<()> {
    bindings::Wasi::add_to_linker::<_, HasSelf<CallState>>(linker, |state| state)
}

/// Returns a linker for one component, with the stubs that the component needs.
pub(crate) fn linker_for(
    component: &Component,
    linker: &Linker<CallState>,
) -> wasmtime::Result<Linker<CallState>> {
    let mut linker = linker.clone();
    refused::stub(component, &mut linker)?;
    Ok(linker)
}
