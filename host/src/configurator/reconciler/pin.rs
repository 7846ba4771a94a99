//! Reports a pin that holds the declared module back. `kubectl apply` leaves the digest of a rollback in place.

use std::borrow::Cow;

use configurator_guest::module::Module;
use configurator_resource::{Configurator, ConfiguratorSpec, kind_of};

use super::Reconciler;
use super::load::LoadedConfigurator;
use crate::configurator::status::PINNED;
use crate::host_context::HostContext;
use crate::rollout::canary::is_rollback;
use crate::rollout::source_code::SourceTexts;
use crate::tenancy::policies::NamespacePolicy;

/// Returns the spec without the pin of `configurator rollback`. Its sources have the releases that the user declares.
pub(super) fn unpinned(resource: &Configurator) -> Cow<'_, ConfiguratorSpec> {
    let mut spec = Cow::Borrowed(&resource.spec);
    if is_rollback(resource) {
        spec.to_mut().module.digest = None;
    }
    spec
}

/// Returns whether a pin has loaded an earlier version, which keeps its parameters. With a rehearsal, that can have the declared module.
pub(super) fn is_earlier(resource: &Configurator, loaded: &LoadedConfigurator) -> bool {
    let is_rehearsed = resource.spec.module.rollout.rehearse.is_some();
    !loaded.is_stored && (loaded.hidden.is_some() || is_rehearsed && is_rollback(resource))
}

/// Describes the declared module, if a pin makes the host load another one. The digest in a user's own manifest declares a built module.
pub(super) async fn hidden_module(
    host: &HostContext,
    policy: &NamespacePolicy,
    resource: &Configurator,
    texts: &SourceTexts,
    loaded: &Module,
) -> Option<String> {
    resource.spec.module.digest.as_ref()?;
    let (declared, earlier, noun) = match (&resource.spec.module.source, unpinned(resource)) {
        (Some(source), _) => (
            texts.module(source).map_err(|_| "missing".to_owned()),
            "text",
            "source code",
        ),
        (None, Cow::Owned(spec)) => {
            let fetched = host
                .handlers
                .modules
                .fetch(&spec.module, &policy.modules)
                .await;
            (
                fetched
                    .map(|fetched| fetched.bytes)
                    .map_err(|error| error.to_string()),
                "module",
                "one",
            )
        }
        (None, Cow::Borrowed(_)) => return None,
    };
    let declared = match declared {
        Ok(bytes) if bytes.digest() == loaded.digest() => return None,
        Ok(bytes) => bytes.digest().to_string(),
        Err(reason) => reason,
    };
    Some(format!(
        "spec.module.digest pins an earlier {earlier}, so the declared {noun} ({declared}) does not run"
    ))
}

impl Reconciler {
    /// Reports a pin that hides the declared module, and again after each release.
    pub(super) fn report_pin(&mut self, resource: &Configurator, loaded: &LoadedConfigurator) {
        let Some(hidden) = &loaded.hidden else {
            self.observed.pinned = None;
            return;
        };
        let key = resource.key();
        let mut target = format!("{} {}", kind_of(&key).plural, key.name);
        if !key.namespace.is_empty() {
            target = format!("{target} -n {}", key.namespace);
        }
        let message = format!(
            r#"{hidden}; to run it, remove the pin: kubectl patch {target} --type=merge -p '{{"spec":{{"module":{{"digest":null}}}}}}'"#
        );
        if self.observed.pinned.replace(message.clone()).as_ref() != Some(&message) {
            tracing::warn!(configurator = %key, "{message}");
            self.publish_warning(resource, PINNED, message);
        }
    }
}
