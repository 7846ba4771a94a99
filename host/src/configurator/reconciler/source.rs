//! Polls the source of a module for new versions.

use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_modules::{ModulePolicies, ModuleSource, SourceError};
use configurator_resource::{ConfiguratorSpec, DeclaredModule};
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::Reconciler;
use crate::watching::mailbox::take_output;

/// Returns the modules that come from the host's [`ModuleSource`].
pub(super) fn fetched_modules(spec: &ConfiguratorSpec) -> Vec<DeclaredModule<'_>> {
    Vec::from_iter(
        spec.all_modules()
            .filter(|module| module.spec.source.is_none()),
    )
}

/// Returns the time between two polls, or `None` if there is nothing to poll. This is the longest interval, so that a file module does not
/// make the host poll the registry of another module every second.
pub(super) fn interval(source: &dyn ModuleSource, spec: &ConfiguratorSpec) -> Option<Duration> {
    fetched_modules(spec)
        .iter()
        .map(|module| source.interval(module.spec))
        .max()
}

/// Returns a string that changes whenever any module of a Configurator changes, or `None` if no source reports versions.
pub(super) async fn version(
    source: &dyn ModuleSource,
    spec: &ConfiguratorSpec,
    policies: &ModulePolicies,
) -> Result<Option<String>, SourceError> {
    let mut versions = Vec::new();
    for module in fetched_modules(spec) {
        versions.extend(source.version(module.spec, policies).await?);
    }
    Ok((!versions.is_empty()).then(|| versions.join("\n")))
}

#[derive(Default)]
pub(super) struct SourcePoll {
    /// The version that the source reported at the last fetch.
    pub(super) version: Option<String>,
    due: Option<Timestamp>,
    current: Option<BoxFuture<'static, Result<Option<String>, SourceError>>>,
}

impl SourcePoll {
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.due
    }

    pub(super) async fn next(&mut self) -> Result<Option<String>, SourceError> {
        take_output(&mut self.current).await
    }

    pub(super) fn cancel(&mut self) {
        self.current = None;
    }

    pub(super) fn forget_version(&mut self) {
        self.version = None;
    }
}

impl Reconciler {
    /// Polls the source for a change since the last fetch.
    pub(super) fn poll_source(&mut self) {
        self.source.due = None;
        let resource = self.desired.borrow().clone();
        // A newer generation has not passed the checks. Its load schedules the next poll.
        let is_newer = resource.metadata.generation.unwrap_or_default() != self.observed.generation;
        if is_newer || resource.metadata.deletion_timestamp.is_some() || !self.loads.is_idle() {
            return;
        }
        let modules = self.host.handlers.modules.clone();
        let policy = self.admission.policy().clone();
        let polling = async move {
            version(&*modules, &super::pin::unpinned(&resource), &policy.modules).await
        };
        self.source.current = Some(in_background(polling.boxed()));
    }

    pub(super) fn on_version(&mut self, result: Result<Option<String>, SourceError>) {
        self.schedule_source_poll();
        match result {
            Ok(version) if version == self.source.version => {
                self.report_source_error(None);
            }
            Ok(_) => {
                let resource = self.desired.borrow().clone();
                self.loads.reset_backoff();
                self.load(&resource);
            }
            Err(error) => self.report_source_error(Some(error.to_string())),
        }
    }

    /// Records the version of a fetch. The host does not poll a source that reports no versions.
    pub(super) fn on_fetched(&mut self, version: Result<Option<String>, SourceError>) {
        self.source.due = None;
        if !matches!(version, Ok(None)) {
            self.schedule_source_poll();
        }
        self.source.version = version.ok().flatten();
    }

    fn schedule_source_poll(&mut self) {
        self.source.due = Some(self.host.clock.now().after(self.source_interval()));
    }

    pub(super) fn source_interval(&self) -> Duration {
        let resource = self.desired.borrow().clone();
        interval(&*self.host.handlers.modules, &resource.spec).unwrap_or_default()
    }

    /// Reports once that the source is unavailable and that the running module may be outdated. `None` clears the report.
    pub(super) fn report_source_error(&mut self, source_error: Option<String>) {
        if self.observed.source_error == source_error {
            return;
        }
        if let Some(message) = &source_error
            && self.observed.source_error.is_none()
        {
            let resource = self.desired.borrow().clone();
            let key = resource.key();
            tracing::warn!(configurator = %key, "the module may be stale: {message}");
            self.publish_warning(&resource, "ModuleSourceUnavailable", message.clone());
        }
        self.observed.source_error = source_error;
        self.status_reporter.schedule_write();
    }
}
