//! Adapts the mark of a member that moves to another partition.

use configurator_core::desired::store_mark::{PREFIX, StoreMark};
use configurator_core::fault::Fault;
use configurator_core::partition::Partition;
use configurator_sinks::configstore::ConfigStore;
use configurator_sinks::secretstore::SecretStore;
use serde_json::json;

use super::{config_value, digested_text, text_of};
use crate::records::seal::StateKey;

/// Returns a mark for its new partition. The digest of the value covers the partition, so a plain copy would count as drift. Returns `None`
/// if `relative` is not the key of a mark, or the member has really drifted.
pub(crate) async fn moved_mark(
    (config, secrets): (&dyn ConfigStore, &dyn SecretStore),
    key: &StateKey,
    [from, to]: [&Partition; 2],
    relative: &str,
    mark: &str,
) -> Result<Option<String>, Fault> {
    let value = match relative
        .strip_prefix(PREFIX)
        .and_then(|rest| rest.split_once('/'))
    {
        Some(("config", name)) => config_value(config, from, name).await?,
        Some(("secret", name)) => secrets
            .get(&from.secret(name))
            .await?
            .map(|secret| json!({"value": secret.value})),
        _ => None,
    };
    let (Some(value), Ok(mark)) = (value, serde_json::from_str::<StoreMark>(mark)) else {
        return Ok(None);
    };
    let text = digested_text(&value);
    let [old, new] = [from, to].map(|partition| format!("{}{relative}", partition.prefix()));
    let is_intact = key.verify(&[b"member", old.as_bytes(), text.as_bytes()], &mark.value);
    let value = key.seal(&[b"member", new.as_bytes(), text.as_bytes()]);
    Ok(is_intact.then(|| text_of(&StoreMark { value, ..mark })))
}
