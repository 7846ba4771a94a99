//! Polls the source of a module for new versions.

use std::time::Duration;

use futures::FutureExt as _;

use super::Reconciler;
use crate::modules::{ModulePolicies, ModuleSource, SourceError};
use crate::resource::ConfiguratorSpec;
use crate::tasks::in_background;

/// Returns a string that changes whenever any module of a Configurator changes, or `None` if no source reports versions.
pub(super) async fn version(
    source: &dyn ModuleSource,
    spec: &ConfiguratorSpec,
    policies: &ModulePolicies,
) -> Result<Option<String>, SourceError> {
    let mut versions = Vec::new();
    for module in spec.all_modules() {
        versions.extend(source.version(module.spec, policies).await?);
    }
    Ok((!versions.is_empty()).then(|| versions.join("\n")))
}

impl Reconciler {
    /// Polls the source for a change since the last fetch.
    pub(super) fn poll_source(&mut self) {
        self.poll_source_at = None;
        let resource = self.desired.borrow().clone();
        // A newer generation has not passed the checks. Its load schedules the next poll.
        let is_newer = resource.metadata.generation.unwrap_or_default() != self.observed.generation;
        if is_newer || resource.metadata.deletion_timestamp.is_some() || self.loading.is_some() {
            return;
        }
        let modules = self.host.modules.clone();
        let policy = self.policy.clone();
        let polling = async move { version(&*modules, &resource.spec, &policy.modules).await };
        self.source_poll = Some(in_background(polling.boxed()));
    }

    pub(super) fn on_version(&mut self, result: Result<Option<String>, SourceError>) {
        self.schedule_source_poll();
        match result {
            Ok(version) if version == self.source_version => {
                self.report_source_error(None);
            }
            Ok(_) => {
                let resource = self.desired.borrow().clone();
                self.failures = 0;
                self.load(&resource);
            }
            Err(error) => self.report_source_error(Some(error.to_string())),
        }
    }

    pub(super) fn schedule_source_poll(&mut self) {
        self.poll_source_at = Some(self.host.clock.now().after(self.source_interval()));
    }

    pub(super) fn source_interval(&self) -> Duration {
        let resource = self.desired.borrow().clone();
        // Use the longest interval, so that a file module does not make the host poll the registry of another module every second.
        let intervals = resource
            .spec
            .all_modules()
            .map(|module| self.host.modules.interval(module.spec));
        intervals.max().unwrap_or_default()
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
