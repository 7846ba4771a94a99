//! Runs IntegrationTests. `docs/how-to/testing.md` describes the resource.

mod round;
mod running;
mod spec;
#[cfg(test)]
mod tests;

use configurator_sdk::Handler;
use testplane::{Aborting, enter};

use crate::running::Running;
use crate::spec::Pending;

configurator_sdk::module! {
    handlers: [
        Handler::new("check", enter::<Pending>).description("Checks the spec."),
        Handler::new("run", enter::<Running>).description("Runs the rounds of the test."),
        Handler::new("abort", enter::<Aborting>).description("Tears down a canceled test."),
    ],
}
