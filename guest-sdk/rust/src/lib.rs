//! Write configurator handlers in Rust.
//!
//! A handler is a plain function. It receives an object, reads what it needs from a [`Cluster`], and returns the objects that should exist.
//! It contacts no server itself, and keeps no state.
//!
//! ```
//! use configurator_sdk::kubernetes::CONFIG_MAP;
//! use configurator_sdk::{Cluster, FakeCluster, HandlerError, Output, desired, reconciler};
//! use serde_json::{Value, json};
//!
//! /// Gives every Namespace a ConfigMap that greets its owner.
//! fn reconcile(namespace: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
//!     let name = namespace["metadata"]["name"].as_str().unwrap_or_default();
//!     let team: Value = cluster.get(CONFIG_MAP, (name, "team"))?.unwrap_or_default();
//!     let owner = team["data"]["owner"].as_str().unwrap_or(name);
//!     let hello = json!({
//!         "apiVersion": "v1",
//!         "kind": "ConfigMap",
//!         "metadata": {"name": "hello"},
//!         "data": {"greeting": format!("hello, {owner}")},
//!     });
//!     Ok(desired([("hello", hello)]))
//! }
//!
//! configurator_sdk::module! { handlers: [reconciler!(reconcile)] }
//!
//! // A test calls it like any function.
//! # fn main() -> Result<(), HandlerError> {
//! let output = reconcile(json!({"metadata": {"name": "shop"}}), &FakeCluster::new().build())?;
//! assert!(output.to_string().contains("hello, shop"));
//! # Ok(())
//! # }
//! ```
//!
//! This is a complete module once you build it as a `cdylib` for `wasm32-unknown-unknown` and encode it as a component.
//!
//! - Straight-line handlers, which read as they go: [`Cluster`], [`reconciler!`], [`FakeCluster`].
//! - Input: [`Input`], [`RequestResult`], [`Trigger`].
//! - Output: [`Output`], [`Request`], [`HandlerError`].
//! - Requests: [`kubernetes`], [`configstore`], [`secretstore`], [`http`], [`extension`], and a [`DesiredSet`].
//! - Commands, logs and questions to the API server: [`pods`], [`reviews`], [`discovery`].
//! - Parts of objects: [`conditions`], [`owners`], [`quantities`].
//! - Modules: [`module!`], [`Handler`], [`Registry`].
//!
//! # Two modes
//!
//! Beneath [`reconciler!`], a [`Handler`] reads an [`Input`], and returns an [`Output`] with requests and with arguments for the next phase.
//!
//! In a chain, the phases of a Configurator run in order, and each phase receives the results of the previous one. In a machine, a handler
//! is a leaf of a phase's tree, and the host *enters* (invokes) it until it returns [`Outcome::Done`]. Each invocation is an *entry*. The
//! handler sends requests with [`Output::again`]. In its next entry, it reads their results with [`Input::answer`] and its own notes (the
//! data that it stored) with [`Input::notes`]. With [`Output::wait`], it waits without occupying memory in the host.
//!
//! ```
//! use configurator_sdk::kubernetes::POD;
//! use configurator_sdk::{HandlerError, Input, Output, Request};
//! use serde_json::Value;
//! use std::time::Duration;
//!
//! /// Completes when the Pod is running.
//! fn await_pod(input: &Input) -> Result<Output, HandlerError> {
//!     let get = Request::new("pod", POD.get(("shop", "web")));
//!     let Some(result) = input.answer("pod") else {
//!         return Ok(Output::new().request(get).again());
//!     };
//!     let pod: Value = result.object()?;
//!     match pod["status"]["phase"].as_str() {
//!         Some("Running") => Ok(Output::new()),
//!         _ => Ok(Output::new().request(get).again_after(Duration::from_secs(5))),
//!     }
//! }
//! # let output = await_pod(&Input::builder().build()).unwrap();
//! # assert_eq!(output.requests.resource_requests.len(), 1);
//! ```
//!
//! # What a host refuses
//!
//! If an output uses any of the following, the host executes none of it, and the run fails with `UnsupportedResourceOperation`:
//!
//! - in a chain: [`Output::wait`], [`Output::next_phase`], and, except in a pipeline, [`Output::again`];
//! - in a machine: [`Output::desired`] in a node with `once`, or in more than one of several parallel nodes;
//! - outside a pipeline: [`Output::stop`], [`Output::read`], [`Output::remove_from_plan`];
//! - outside a node with `once`: [`Request::once`].
//!
//! [`Request::depends_on`] and [`Request::ready_when`] need [`Output::graph`], and make any other output invalid.
//!
//! In a chain, the host validates [`Output::data`], [`Output::progress`], [`Output::output`] and [`Output::details`], and then ignores them.
//! The input's `last` and `outputs` are absent or empty. The exception is a step of a *pipeline*, a sequence of handlers that edit one
//! plan. After the step's reads, `last` has the read results and the step's `data`.
//!
//! # Numbers, time and randomness
//!
//! The precision of a number depends on the type that you parse it into. In a [`serde_json::Value`], an integer outside the range of `u64`
//! and `i64` becomes an `f64`, and a number outside the range of `f64` is an error. Text that you pass on with [`Input::object_json`] or
//! [`Output::pass_json`] loses no precision. A [`Json`] inside a serialized struct keeps its exact text.
//!
//! Use [`Context::now`], the start of this entry, as the current time. Use [`Context::seed`] for randomness. Both stay the same when the
//! host repeats a call. A module has no clock, so `std::time` panics. The seed is public. For secrets, use the crate `getrandom`, or a
//! crate that builds on it. Its numbers are new in each run of a chain, and the same in that run's rounds and retries.
//!
//! # Features
//!
//! - `bump-allocator` (default): on wasm32, a fast allocator that reclaims only its newest block during a call. It reclaims all memory
//!   between calls, unless a global variable holds an allocation. Without this feature, a module uses Rust's default allocator.
//! - `k8s-openapi`: adds `kubernetes::Resource::of`, which returns the resource for a type of `k8s-openapi`.

// The macro that exports a module needs the bindings.
#[doc(hidden)]
pub mod bindings;

mod module;

mod cluster;
mod handler;
mod input;
mod input_builder;
mod result;
mod trigger;

mod error;
mod output;
mod request;
mod request_line;

pub mod configstore;
mod desired;
mod desired_line;
pub mod discovery;
pub mod extension;
pub mod http;
pub mod kubernetes;
pub mod metrics;
pub mod operation;
pub mod pods;
pub mod reviews;
pub mod secretstore;

pub mod conditions;
pub mod owners;
pub mod quantities;

mod base64;
mod json;
pub mod log;
mod text;
pub mod webhook;
mod withheld;

#[cfg(target_arch = "wasm32")]
mod panic_hook;

#[cfg(any(test, all(target_arch = "wasm32", feature = "bump-allocator")))]
mod bump;

pub use self::cluster::{Cluster, FakeCluster, FakeExec, SentCommand, desired, member};
pub use self::handler::{Handler, Registry};
pub use self::input_builder::InputBuilder;
pub use self::json::Json;
pub use self::text::Text;
pub use self::trigger::Trigger;

#[doc(hidden)]
pub use self::module::export;

#[cfg(feature = "k8s-openapi")]
pub use k8s_openapi;

/// The input of a handler: the object or objects, the results and arguments of the previous phase, and the context of the call. In native
/// tests, create one with [`Input::builder`]. Compiler messages call this type `HandlerInput`.
#[doc(inline)]
pub use self::bindings::exports::configurator::handler::handler::HandlerInput as Input;

/// The output of a handler. Start with [`Output::new`]. The fields are public for cases that the methods do not cover. Compiler messages
/// call this type `HandlerOutput`.
#[doc(inline)]
pub use self::bindings::exports::configurator::handler::handler::HandlerOutput as Output;

/// The error of a handler. Create it with [`HandlerError::retry`] or [`HandlerError::fatal`].
#[doc(inline)]
pub use self::bindings::exports::configurator::handler::handler::HandlerError;

/// A change or a read for the host to execute. Create it with [`Request::new`] from a name and an operation.
#[doc(inline)]
pub use self::bindings::configurator::handler::requests::ResourceRequest as Request;

/// The result of one request.
#[doc(inline)]
pub use self::bindings::configurator::handler::requests::RequestResult;

#[doc(inline)]
pub use self::bindings::configurator::handler::desired::{
    ConfigContent, ConfigKey, Content, DesiredEntry, DesiredSet, OnConflict, OnDelete, OnExisting,
    OnImmutable, Orders, Plan, SecretContent, Termination, TerminationPolicy,
};
#[doc(inline)]
pub use self::bindings::configurator::handler::requests::{
    BatchErrorStrategy, ExecuteStrategy, HttpResponse, OnError, Operation, Precondition, Readiness,
    ResultEntry,
};
#[doc(inline)]
pub use self::bindings::configurator::handler::types::{
    ErrorKind, ObjectKey, ObjectRef, RequestError, RequestSink,
};
#[doc(inline)]
pub use self::bindings::exports::configurator::handler::handler::{
    Accepts, Cause, Context, Event, EventType, HandlerState, Outcome, Progress, ResourceObject,
    Signal, StatusUpdate, View, Wake, WatchEvent, WatchedObject,
};
