//! The choice between fresh and stable secure random numbers.

use configurator_core::configurator::SecureRandom;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The runs that share their secure random numbers.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecureRandomSpec {
    /// Each run has its own numbers. A retry repeats one only if all that it has read before is the same.
    Fresh,
    /// All runs of an unchanged object have the same numbers.
    Stable,
}

/// The secure random numbers that the running modules get.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecureRandomStatus {
    /// Each run has its own numbers.
    Fresh,
    /// All runs of an unchanged object, or all attempts of a machine's entry, have the same numbers.
    Stable,
    /// The modules differ.
    Mixed,
}

impl From<SecureRandomSpec> for SecureRandom {
    fn from(spec: SecureRandomSpec) -> Self {
        match spec {
            SecureRandomSpec::Fresh => Self::Fresh,
            SecureRandomSpec::Stable => Self::Stable,
        }
    }
}
