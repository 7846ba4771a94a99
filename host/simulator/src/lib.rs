//! A host with scripted servers and a virtual clock, which tests a module in milliseconds.
//!
//! A [`Scenario`] describes the initial state, the requests that fail, and the steps that follow. The production host runs it with the same
//! queue, runs, executor and sinks, on an in-memory embedded API and stores. The simulator injects faults in front of the sinks, which
//! execute requests. Time is virtual, so a one-minute backoff takes no real time.
//!
//! The simulator finds missing rules by playing again with a changed manifest. The host has no lenient mode.
//!
//! ```no_run
//! use configurator_simulator::{Simulator, scenario::Scenario};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let simulator = Simulator::new()?;
//! let scenario = Scenario::read("scenarios/a-pod-appears.yaml".as_ref())?;
//! let outcome = simulator.play(&scenario)?;
//! assert_eq!(outcome.problems(&scenario)?, Vec::<String>::new());
//! # Ok(())
//! # }
//! ```

pub mod api;
mod changes;
mod cluster;
pub mod diagnosis;
mod discovery;
mod effects;
mod endless;
pub mod explore;
mod extensions;
mod faults;
mod files;
mod framing;
mod golden;
pub mod loops;
mod matching;
mod members;
mod modules;
pub mod needs;
mod observer;
pub mod outcome;
pub mod play;
mod record;
mod rejections;
mod responses;
mod rules;
pub mod scenario;
pub mod ties;
mod view;

use std::sync::Arc;

use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::{GuestError, GuestRuntime};
use explore::{Exploration, ExplorationReport};
use outcome::Outcome;
use play::template::Template;
use scenario::Scenario;

/// A scenario runner. It compiles each module once and shares it between scenarios.
pub struct Simulator {
    guest: GuestRuntime,
}

/// The reason why the simulator could not run a scenario.
#[derive(Debug, thiserror::Error)]
pub enum SimulatorError {
    /// The engine for modules could not start.
    #[error(transparent)]
    Guest(#[from] GuestError),
    /// The simulator could not read or write a file.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: String,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// A file has invalid content.
    #[error("{path}: {message}")]
    Malformed {
        /// The file.
        path: String,
        /// A description of the problem.
        message: String,
    },
    /// The simulator could not set up or finish the scenario.
    #[error("{scenario}: {message}")]
    Setup {
        /// The scenario.
        scenario: String,
        /// A description of what failed and why.
        message: String,
    },
}

impl Simulator {
    /// Creates a simulator with its own engine, which compiles modules without a cache.
    ///
    /// # Errors
    /// Fails if the engine cannot start.
    pub fn new() -> Result<Self, SimulatorError> {
        Self::with_options(GuestOptions {
            parallel_calls: 1,
            // The result must not depend on the memory of the machine.
            memory: u64::MAX,
            ..GuestOptions::default()
        })
    }

    /// Creates a simulator with these engine options.
    ///
    /// # Errors
    /// Fails if the engine cannot start.
    pub fn with_options(options: GuestOptions) -> Result<Self, SimulatorError> {
        Ok(Self {
            guest: GuestRuntime::new(options)?,
        })
    }

    /// Returns the runtime. Scenarios share a module that you load with it, for as long as you hold the module.
    #[must_use]
    pub const fn guest(&self) -> &GuestRuntime {
        &self.guest
    }

    /// Runs a scenario to completion. Do not call it on an async runtime thread.
    ///
    /// # Errors
    /// Fails if the simulator cannot read the scenario's files or set up its environment. Also fails if the scenario loops or exceeds its
    /// time limit. Handler failures appear in the outcome instead.
    pub fn play(&self, scenario: &Scenario) -> Result<Outcome, SimulatorError> {
        play::play(&self.guest, &Template::new(scenario), &Arc::default(), None)
    }

    /// Runs a scenario many times with different faults, to find faults that the module does not tolerate. Do not call it on an async
    /// runtime thread.
    ///
    /// # Errors
    /// Fails if the simulator cannot read the scenario's files or set up its environment.
    pub fn explore(
        &self,
        scenario: &Scenario,
        exploration: &Exploration,
    ) -> Result<ExplorationReport, SimulatorError> {
        explore::explore(&self.guest, scenario, exploration)
    }
}
