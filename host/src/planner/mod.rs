//! Runs the real handlers on sinks that change nothing, for a [preview](crate::preview) or a [`rehearsal`].
//!
//! An *owner* is a watched object whose run the planner simulates.

pub(crate) mod error;
mod machine;
pub(crate) mod owners;
pub(crate) mod rehearsal;
pub(crate) mod report;
pub(crate) mod request;
pub(crate) mod runner;

use std::sync::Arc;

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_core::document::Document;
use configurator_core::module::RunModule;
use kube::api::ApiResource;
use kube::core::Selector;

use self::error::PreviewError;
use self::report::OwnerPreview;
use self::request::Subject;
use crate::effects::dry_run::change::{Approximation, ChangeAction};
use crate::tenancy::namespaces::SelectedNamespaces;

/// A Configurator that has passed the checks of the host, but does not run.
pub(crate) struct PreviewConfigurator {
    pub(crate) configurator: Arc<Configurator>,
    pub(crate) ceiling: Arc<Ceiling>,
    pub(crate) module: RunModule,
    /// True if some watched objects may use a canary or a pinned module instead.
    pub(crate) has_other_module: bool,
    /// True if the plans send what the handlers declare as reads of outside servers and containers.
    pub(crate) sends_reads: bool,
    /// The secret parameters of the stored declaration, which the objects may still contain.
    pub(crate) replaced_secrets: Vec<Document>,
    /// The watched kind.
    pub(crate) resource: ApiResource,
    pub(crate) is_namespaced: bool,
    pub(crate) labels: Selector,
    /// The selected namespaces. `None` means all namespaces.
    pub(crate) namespaces: Option<SelectedNamespaces>,
}

/// Returns a Configurator as a plan runs it. One request at a time gives a stable order, and a fresh instance isolates simulated inputs from
/// real runs.
pub(crate) fn for_plans(mut configurator: Configurator) -> Arc<Configurator> {
    configurator.concurrency = 1;
    configurator.limits.instance_calls = 1;
    Arc::new(configurator)
}
