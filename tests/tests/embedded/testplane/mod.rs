//! IntegrationTests and LoadTests, and the command that runs them.

mod cleanup;
mod cluster;
mod command;
mod convert;
mod convert_meaning;
mod errors;
mod faults;
mod functions;
mod load;
mod measurements;
mod options;
mod pitfalls;
mod program;
mod recordings;
mod robustness;
mod samples;
mod scene;
mod steps;
