//! Keeps the texts of `spec.module.source`.

use super::load::LoadedConfigurator;
use crate::configurator::status::Refusal;
use crate::host_context::HostContext;
use crate::rollout::source_code::history::SourceHistory;
use crate::telemetry::report::reason::Reason;

/// Stores the loaded texts before they run. `in_use` has the digests of the modules that run, and of the previous one.
pub(super) async fn keep_texts(
    host: &HostContext,
    loaded: LoadedConfigurator,
    in_use: &[String],
) -> Result<LoadedConfigurator, Refusal> {
    let history = SourceHistory::new(host.stores.config_store.clone(), &loaded.configurator.uid);
    let mut needed = in_use.to_vec();
    needed.extend(loaded.texts.iter().map(|text| text.digest().to_string()));
    for text in &loaded.texts {
        if let Err(fault) = history.add(text, &needed).await
            // A rollback needs only the main text. One in use was stored when it first ran, so a restart does not depend on the store.
            && text.digest() == loaded.module.digest()
            && !in_use.contains(&text.digest().to_string())
        {
            let message = format!(
                "the config store must keep the source code for a rollback, but cannot be written; the host retries: {}",
                fault.message
            );
            return Err(Refusal::temporary(Reason::SourceNotStored, message));
        }
    }
    Ok(loaded)
}
