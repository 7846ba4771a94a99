//! The result of an exploration: findings, handlers whose output varies, and coverage.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::scenario::InjectedFault;

/// A kind of module misbehavior.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FindingKind {
    /// A handler traps or returns invalid output.
    Traps,
    /// A handler does not terminate, or the host calls it endlessly.
    Loops,
    /// After a transient fault, the final state differs from the state without the fault.
    NeverConverges,
    /// All work is done, but restarting the host still changes something.
    NotIdempotent,
    /// A handler returns different output for the same input.
    Nondeterministic,
}

impl FindingKind {
    /// Returns a short name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Traps => "traps",
            Self::Loops => "loops",
            Self::NeverConverges => "never converges",
            Self::NotIdempotent => "writes again",
            Self::Nondeterministic => "differs",
        }
    }
}

/// A problem, described for the first world in which it occurred. A world is one run of the scenario with a set of injected faults.
#[derive(Debug, Clone, PartialEq)]
pub struct Finding {
    /// The kind of problem.
    pub kind: FindingKind,
    /// A description of the problem and the handler, request or object involved.
    pub description: String,
    /// The faults to add to the scenario to reproduce the problem.
    pub faults: Vec<InjectedFault>,
    /// The number of worlds in which the problem occurred.
    pub worlds: usize,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.kind.name(), self.description)?;
        if self.worlds > 1 {
            write!(f, " (in {} worlds)", self.worlds)?;
        }
        if !self.faults.is_empty() {
            let faults = BTreeMap::from([("faults", &self.faults)]);
            let text = configurator_yaml::to_string(&faults).map_err(|_| fmt::Error)?;
            write!(f, "\nto reproduce it, add to the scenario:")?;
            for line in text.trim_end().lines() {
                write!(f, "\n  {line}")?;
            }
        }
        Ok(())
    }
}

/// A handler whose output depends on the clock or the random seed. If that causes a problem, the explorer also reports a [`Finding`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VaryingHandler {
    /// The handler.
    pub handler: String,
    /// True if a different time changes the output.
    pub depends_on_clock: bool,
    /// True if a different seed changes the output.
    pub depends_on_seed: bool,
    /// The path of the first difference in the output, such as `requests.resourceRequests[0].name`.
    pub path: String,
}

impl fmt::Display for VaryingHandler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let source = match (self.depends_on_clock, self.depends_on_seed) {
            (true, false) => "the clock",
            (false, true) => "randomness",
            _ => "the clock and randomness",
        };
        write!(
            f,
            "handler {} depends on {source}: {}",
            self.handler, self.path
        )
    }
}

/// The number of explored worlds out of the total.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Coverage {
    /// The number of worlds that ran to completion.
    pub worlds: usize,
    /// The total number of worlds.
    pub total: usize,
}

/// The result of an exploration.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ExplorationReport {
    /// All findings, without duplicates.
    pub findings: Vec<Finding>,
    /// Handlers that depend on the clock or the random seed.
    pub varying_handlers: Vec<VaryingHandler>,
    /// Worlds with one fault.
    pub singles: Coverage,
    /// Worlds with two faults.
    pub pairs: Coverage,
    /// The number of handler calls, including repeated calls.
    pub calls: usize,
    /// The distinct reasons why the explorer could not run worlds.
    pub setup_errors: BTreeSet<String>,
}
