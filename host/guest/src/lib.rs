//! Runs handler modules.
//!
//! A [`GuestRuntime`](runtime::GuestRuntime) loads WebAssembly components of the package `configurator:handler` and calls their handlers.
//! Each call runs on its own stack and under its own limits, in a fresh instance unless its limits allow reuse. Inputs and outputs use the
//! types of `configurator-core`, and the API exposes no wasmtime types.
//!
//! A guest can only compute. It has no files, network or environment. Its clock is the call's `now` and its randomness comes from the
//! call's `seed` and [key](runtime::GuestRuntime::with_random_key), so the same input and key give the same output.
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

#[doc(hidden)]
pub mod origin;

pub mod report;

pub mod log;

pub mod load;

pub mod code_size;

mod instance_size;

pub mod compiler;

mod compile_queue;

mod long_calls;
#[doc(hidden)]
pub mod shares;

pub mod call_queue;
pub mod owner;

pub mod bytes;

pub mod source;

#[doc(hidden)]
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
