//! The host-side support for IntegrationTests and LoadTests.
//!
//! Their controllers are ordinary Configurators that use the modules in `configurators/integration-test` and `configurators/load-test`. For
//! faults and measurements, they call two extensions that [`TestSupport`] adds to a host. `docs/how-to/testing.md` describes both.

mod kind;
#[cfg(feature = "test-support")]
mod support;
pub(crate) mod workloads;

pub use self::kind::{API_VERSION, INTEGRATION_TEST, InstallError, LOAD_TEST, TestKind};
#[cfg(feature = "test-support")]
pub use self::support::{FaultMode, RequestClass, TestSupport, Trigger, with_faults};
