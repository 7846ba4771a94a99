//! The host's part of IntegrationTests and LoadTests.
//!
//! Their controllers are ordinary Configurators, with the modules of `configurators/integration-test` and `configurators/load-test`. For faults and
//! measurements they ask two extensions, which [`TestSupport`] adds to a host. `docs/faults.md` describes both.

mod kind;
#[cfg(feature = "apiserver")]
mod support;

pub use self::kind::{API_VERSION, INTEGRATION_TEST, InstallError, LOAD_TEST, TestKind};
#[cfg(feature = "apiserver")]
pub use self::support::{FaultMode, RequestClass, TestSupport, with_faults};
