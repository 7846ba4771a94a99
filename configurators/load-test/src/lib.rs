//! Runs LoadTests. `docs/how-to/testing.md` describes the resource.

mod checks;
mod generator;
mod histogram;
mod injection;
mod load_spec;
mod refusals;
mod running;
mod schedule;
mod spec;
mod statistics;
mod target;

use configurator_sdk::Handler;
use testplane::{Aborting, enter};

use crate::running::Running;
use crate::spec::Pending;
use crate::target::Initializing;

configurator_sdk::module! {
    handlers: [
        Handler::new("check", enter::<Pending>).description("Checks the spec."),
        Handler::new("initialize", enter::<Initializing>).description("Applies the target, and waits until it is ready."),
        Handler::new("run", enter::<Running>).description("Applies the workload, and checks the target periodically."),
        Handler::new("abort", enter::<Aborting>).description("Tears down a canceled test."),
    ],
}
