//! Steps and expectations, shared by the IntegrationTest and the LoadTest.
//!
//! A handler cannot wait for a response. So each phase of a test is a state machine, a [`Phase`], whose state is in the handler's notes
//! (the data that the host stores between calls). [`enter`] advances the phase until it needs a response or has to wait, and returns the
//! requests. The next call repeats the same decisions, now with the responses.

#![expect(
    clippy::indexing_slicing,
    reason = "only JSON values are indexed, and a missing field reads as null"
)]

mod artifacts;
mod backoff;
mod client;
mod clock;
mod conclusion;
mod context;
mod expectation;
mod extractor;
mod fault;
mod field_path;
mod function;
mod kind;
mod measurement;
mod phase;
mod resource;
mod response;
mod selector;
mod sequence;
mod signal;
mod step;
mod step_run;
mod steps;
mod store_entry;
mod teardown;
mod test;
mod variables;

pub use backoff::backoff;
pub use client::digest;
pub use clock::{Clock, Millis, seconds};
pub use conclusion::{Conclusion, Stall, Verdict, all};
pub use context::Context;
pub use expectation::{Expectation, ExpectationResult, Expectations};
pub use extractor::Extractor;
pub use fault::FaultSpec;
pub use field_path::FieldPath;
pub use measurement::{Measurement, ReadyEvent, ReadyEvents, RequestClass, RequestCount};
pub use phase::{Phase, enter};
pub use resource::Resource;
pub use response::Timing;
pub use selector::Selector;
pub use sequence::{Failure, Order, Sequence};
pub use signal::Signal;
pub use step::{ExpectedError, HttpCall, Step};
pub use step_run::StepRun;
pub use steps::Steps;
pub use teardown::{AbortSpec, Aborting, Teardown, TeardownSpec};
pub use variables::Variables;
