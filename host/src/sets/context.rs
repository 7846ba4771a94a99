//! The inputs from which the parts of a run on a set are built.

use std::sync::Arc;

use configurator_background::work::Background;
use configurator_core::run::Run;
use configurator_sinks::response_budget::RunResponses;
use configurator_tasks::clock::SharedClock;
use kube::Client;
use kube::api::ApiResource;

use super::registry::Sets;
use crate::effects::dry_run::Journal;
use crate::effects::executor::Executor;
use crate::shards::Permit;
use crate::telemetry::events::RunPublisher;
use crate::telemetry::metrics::Metrics;
use crate::telemetry::redaction::Redactor;

/// The services that a run or a preview provides for the set of its owner. Each part keeps only those that it uses.
#[derive(Clone, Copy)]
pub(crate) struct SetContext<'a> {
    pub(crate) run: &'a Run,
    pub(crate) sets: &'a Sets,
    pub(crate) executor: &'a Executor,
    pub(crate) background: &'a Background,
    pub(crate) responses: &'a RunResponses,
    pub(crate) permit: Option<&'a Permit>,
    pub(crate) metrics: &'a Metrics,
    pub(crate) clock: &'a SharedClock,
    pub(crate) publisher: &'a RunPublisher,
    pub(crate) redactor: &'a Arc<Redactor>,
    /// True to yield between requests, as in [`SendContext`](crate::executor::SendContext).
    pub(crate) yields: bool,
    /// The client that reads the owner.
    pub(crate) client: &'a Client,
    /// The owner's kind.
    pub(crate) resource: &'a ApiResource,
    /// How far the revision of the handler has come.
    pub(crate) trial: configurator_core::rollout::steps::Trial,
    /// The journal that the sinks and stores of a preview write to. `None` outside a preview.
    pub(crate) journal: Option<&'a Journal>,
}
