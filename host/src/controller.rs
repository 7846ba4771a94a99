//! Earlier paths of public modules. Import each from where this page links.

pub use crate::configurator::reconciler;
pub use crate::configurator::status;
pub use crate::configurator::status_reporter;
pub use crate::configurator::supervisor;
pub use crate::deletion::finalizer;
pub use crate::effects::parking;
pub use crate::machine::pending;
pub use crate::machine::{config_map_name, read_unverified};
pub use crate::rollout;
pub use crate::rollout::canary;
pub use crate::run::driver;
pub use crate::telemetry::report;
pub use crate::tenancy::permissions;
pub use crate::worker;
