//! Keeps the texts of `spec.module.source`, and reports a pin that holds the declared text back.

use configurator_guest::bytes::ModuleBytes;

use super::Reconciler;
use super::load::LoadedConfigurator;
use crate::configurator::status::{PINNED, Refusal};
use crate::host_context::HostContext;
use crate::resource::{Configurator, kind_of};
use crate::rollout::source_code::history::SourceHistory;

/// Stores a loaded text before it runs. `in_use` has the digests of the stable module and the previous one.
pub(super) async fn keep_text(
    host: &HostContext,
    loaded: LoadedConfigurator,
    in_use: &[String],
) -> Result<LoadedConfigurator, Refusal> {
    let history = SourceHistory::new(host.stores.config_store.clone(), &loaded.configurator.uid);
    if let Some(text) = running_text(&loaded)
        && let Err(fault) = history.add(text, in_use).await
        // A text in use was stored when it first ran, so a restart does not depend on the store.
        && !in_use.contains(&text.digest().to_string())
    {
        let message = format!(
            "the config store must keep the source code for a rollback, but cannot be written; the host retries: {}",
            fault.message
        );
        return Err(Refusal::temporary("SourceNotStored", message));
    }
    Ok(loaded)
}

/// Returns the declared text if it is the loaded module.
fn running_text(loaded: &LoadedConfigurator) -> Option<&ModuleBytes> {
    let text = loaded.declared_text.as_ref();
    text.filter(|text| text.digest() == loaded.module.digest())
}

impl Reconciler {
    /// Reports a pin on an earlier text, and again after each edit. `kubectl apply` leaves the digest of a rollback in place.
    pub(super) fn report_pin(&mut self, resource: &Configurator, loaded: &LoadedConfigurator) {
        let module = &resource.spec.module;
        if module.source.is_none() || module.digest.is_none() || running_text(loaded).is_some() {
            self.observed.pinned = None;
            return;
        }
        let key = resource.key();
        let declared = loaded.declared_text.as_ref();
        let declared =
            declared.map_or_else(|| "missing".to_owned(), |text| text.digest().to_string());
        let mut target = format!("{} {}", kind_of(&key).plural, key.name);
        if !key.namespace.is_empty() {
            target = format!("{target} -n {}", key.namespace);
        }
        let message = format!(
            r#"spec.module.digest pins an earlier text, so the declared source code ({declared}) does not run; to run it, remove the pin: kubectl patch {target} --type=merge -p '{{"spec":{{"module":{{"digest":null}}}}}}'"#
        );
        if self.observed.pinned.replace(message.clone()).as_ref() != Some(&message) {
            tracing::warn!(configurator = %key, "{message}");
            self.publish_warning(resource, PINNED, message);
        }
    }
}
