//! Copies the causes, the pending requests and the last tick of a restored object to its current uids.

use configurator_core::content::ContentDigest;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::restore::Identity;
use configurator_sinks::configstore::ConfigStore;
use serde_json::json;

use super::{CAUSE, CauseRecord, Effects, prefix_of};

impl Effects {
    pub(crate) async fn exist(store: &dyn ConfigStore, identity: &Identity) -> Result<bool, Fault> {
        Ok(!store.scan(&prefix_of(identity)).await?.is_empty())
    }

    /// Copies the records. The restore has changed the object's `content`, which must not count as a new cause.
    pub(crate) async fn carry(
        store: &dyn ConfigStore,
        from: &Identity,
        to: &Identity,
        content: ContentDigest,
    ) -> Result<(), Fault> {
        let (from, to) = (prefix_of(from), prefix_of(to));
        for (key, mut text) in store.scan(&from).await? {
            if key == format!("{from}phases/{CAUSE}")
                && let Ok(mut record) = serde_json::from_str::<CauseRecord>(&text)
            {
                record.restored = Some(content.bytes());
                text = json!(record).to_string();
            }
            store
                .write(vec![Write::Put(key.replacen(&from, &to, 1), text)], &[])
                .await?;
        }
        Ok(())
    }
}
