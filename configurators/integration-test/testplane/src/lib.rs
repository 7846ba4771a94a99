//! Steps and expectations, shared by the IntegrationTest and the LoadTest.
//!
//! A handler cannot wait for an answer. So each phase of a test is a state machine, a [`Phase`], whose state is in the handler's notes. [`enter`]
//! advances it until it lacks an answer or has to wait, and returns the requests. The next call repeats the same decisions, now with the answers.

#![expect(
    clippy::indexing_slicing,
    reason = "only JSON values are indexed, and a missing field reads as null"
)]

mod client;
mod clock;
mod conclusion;
mod context;
mod expectation;
mod field_path;
mod function;
mod phase;
mod resource;
mod selector;
mod sequence;
mod step;
mod step_run;
mod teardown;
mod variables;

pub use clock::{Clock, Millis, seconds};
pub use conclusion::{Conclusion, Stall, Verdict};
pub use context::Context;
pub use expectation::{Expectation, ExpectationResult, Expectations};
pub use field_path::FieldPath;
pub use phase::{Phase, enter};
pub use resource::Resource;
pub use selector::Selector;
pub use sequence::{Failure, Order, Sequence};
pub use step::{ExpectedError, HttpCall, Step};
pub use step_run::StepRun;
pub use teardown::{Aborting, Teardown, TeardownSpec};
pub use variables::Variables;
