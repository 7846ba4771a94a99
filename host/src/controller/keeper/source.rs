//! Asks the source of a module for new versions.

use futures::FutureExt as _;
use kube::ResourceExt as _;

use super::Keeper;
use crate::events::{HostEvent, Subject};
use crate::module_source::{ModulePolicies, ModuleSource, SourceError};
use crate::resource::ConfiguratorSpec;

/// Returns a text that changes when any module of a Configurator does. `None`: no source has versions.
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

impl Keeper {
    /// Has the source asked whether it has another module than it had when one was last fetched.
    pub(super) fn ask_source(&mut self) {
        self.ask_source = None;
        let resource = self.desired.borrow().clone();
        if resource.metadata.deletion_timestamp.is_some() || self.loading.is_some() {
            return;
        }
        let modules = self.shared.modules.clone();
        let policy = self.policy.clone();
        let asked = async move { version(&*modules, &resource.spec, &policy.modules).await };
        self.asking = Some(asked.boxed());
    }

    pub(super) fn on_version(&mut self, answered: Result<Option<String>, SourceError>) {
        self.ask_again();
        match answered {
            Ok(now) if now == self.source => {
                self.say_of_source(None);
            }
            Ok(_) => {
                let resource = self.desired.borrow().clone();
                self.failures = 0;
                self.load(&resource);
            }
            Err(error) => self.say_of_source(Some(error.to_string())),
        }
    }

    pub(super) fn ask_again(&mut self) {
        let resource = self.desired.borrow().clone();
        // A file beside an artifact must not make the host poll the registry every second.
        let intervals = resource
            .spec
            .all_modules()
            .map(|module| self.shared.modules.interval(module.spec));
        let interval = intervals.max().unwrap_or_default();
        self.ask_source = Some(self.shared.clock.now().after(interval));
    }

    /// Says, once, that the source cannot be asked, and that what runs may be old.
    pub(super) fn say_of_source(&mut self, trouble: Option<String>) {
        if self.known.old_module == trouble {
            return;
        }
        if let Some(message) = &trouble
            && self.known.old_module.is_none()
        {
            let resource = self.desired.borrow().clone();
            let key = resource.key();
            tracing::warn!(configurator = %key, "the module may be old: {message}");
            let uid = resource.uid().unwrap_or_default();
            let subject = Subject::configurator(&key, &uid);
            let event = HostEvent::warning(subject, "ModuleSourceUnavailable", message.clone());
            self.shared.publisher.publish(event);
        }
        self.known.old_module = trouble;
        self.voice.speak_soon();
    }
}
