//! Sinks and stores that execute reads, and record writes in a [`Journal`] instead of executing them.

pub(crate) mod change;
mod client;
mod config_store;
mod diff;
mod journal;
mod kubernetes;
mod outside;
mod secret_store;
mod sinks;
mod snapshot;

pub(crate) use self::client::dry_run_client;
pub(crate) use self::config_store::ConfigOverlay;
pub(crate) use self::diff::diff;
pub(crate) use self::journal::{Journal, Mark, Target};
pub(crate) use self::kubernetes::{DryRunKubernetes, OpenEnd, name_of};
pub(crate) use self::outside::{Answers, OutsideSink};
pub(crate) use self::secret_store::SecretOverlay;
pub(crate) use self::sinks::{AttributingSink, UnsentSink};
pub(crate) use self::snapshot::snapshot_client;
