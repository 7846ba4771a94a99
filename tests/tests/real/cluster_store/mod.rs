//! The secrets and the host's records in Kubernetes Secrets. `sink_conformance` has the tests that all secret stores share.

mod conflicts;
mod crashes;
mod hosts;
mod isolation;
mod secrets;
mod set_costs;
mod set_deletions;
mod terms;
mod watches;
mod wire;
