//! Runs handler modules.
//!
//! A [`GuestRuntime`](runtime::GuestRuntime) loads WebAssembly components of the package `configurator:handler` and calls their handlers.
//! Each call runs on its own stack and under its own limits, in a fresh instance unless its limits allow reuse. Inputs and outputs use the
//! types of `configurator-core`, and the API exposes no wasmtime types.
//!
//! A guest can only compute. It has no files, network or environment. Its clock is the call's `now` and its randomness comes from the
//! call's `seed` and [key](runtime::GuestRuntime::with_random_key), so the same input and key give the same output.
//!
//! - A guest holds an async thread for at most two ticks of CPU time, 10 ms each by default, unless the caller asks to run the whole call
//!   on its own thread.
//! - A call that waits for memory holds no memory, and does not count toward `parallel_calls`.
//! - A long call that waits for its next slice keeps its instance. `FairQueue` bounds their number, and no call waits for memory with a
//!   turn.
//! - No fixed limit of the engine undercuts a setting, because `instance_size` derives them from the settings.
//! - Only the sandbox parses a handler's text, and no two texts share an instance.
//!
//! ```
//! use configurator_guest::options::GuestOptions;
//! use configurator_guest::runtime::GuestRuntime;
//!
//! let runtime = GuestRuntime::new(GuestOptions::default())?;
//! let error = runtime.load_blocking(b"#!/bin/sh\n", "deploy.sh").unwrap_err();
//! assert!(error.to_string().starts_with("deploy.sh is not a WebAssembly file"));
//! # Ok::<(), configurator_guest::runtime::GuestError>(())
//! ```

pub mod runtime;

pub mod module;

mod features;

pub mod origin;

pub mod salts;

pub mod report;

pub mod log;

pub mod load;

pub mod code_size;

mod instance_size;

pub mod compiler;

mod compile_queue;

mod long_calls;
pub mod shares;

pub mod call_queue;
pub mod owner;

pub mod bytes;

pub mod source;

pub mod chart;

pub mod digest;

pub mod functions;

pub mod options;

pub mod cache;

mod call;

mod reads;

mod idle;
mod input_size;

mod limiter;

mod deadline;

mod ticker;

mod drive;

mod slots;

mod trap;

mod frames;

mod state;

mod engine;

mod v0_1;

mod wasi;
