//! The host-side support for IntegrationTests and LoadTests.
//!
//! Their controllers are ordinary Configurators that use the modules in `configurators/integration-test` and `configurators/load-test`. For
//! faults and measurements, they call two extensions that [`TestSupport`] adds to a host. `docs/how-to/testing.md` describes both.

pub(crate) mod kind;
#[cfg(feature = "apiserver")]
pub(crate) mod support;
pub(crate) mod workloads;

#[cfg(feature = "apiserver")]
pub use self::support::{FaultMode, TestSupport};
