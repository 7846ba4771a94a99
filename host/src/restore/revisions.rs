//! Gives a restored Configurator the last good revision of its earlier uid.

use configurator_background::work::Background;
use configurator_core::fault::Fault;
use configurator_core::restore::RESTORE_LABEL;
use configurator_resource::Configurator;
use kube::ResourceExt as _;

use super::{Report, Restore, invalid};
use crate::rollout::canary;
use crate::rollout::last_good::bytes::StoredBytes;
use crate::rollout::last_good::{
    AllRecords, Doubt, LastGoodRevision, LastGoodStore, Record, spec_digest,
};
use crate::rollout::source_code::history::SourceHistory;

impl Restore<'_> {
    /// Does nothing for a Configurator that has run since the restore.
    pub(super) async fn carry_revision(
        &self,
        all: &AllRecords,
        found: &Configurator,
        report: &mut Report,
    ) -> Result<(), Fault> {
        let (key, uid) = (found.key(), found.uid().unwrap_or_default());
        let name = format!("{key}:*");
        if all.has(&uid) || !self.is_selected(&name) || self.stores.is_blocked(&key.namespace) {
            return Ok(());
        }
        let is_new = self.options.stores.new_namespaces.contains(&key.namespace)
            || self.stores.was_started_anew(&key.namespace).await?;
        let earlier = all.latest(&key);
        let inherited = earlier.filter(|_| !is_new);
        let mut record = inherited
            .map(|(_, record)| record.clone())
            .unwrap_or_default();
        let spec = found.clone().resolved().spec;
        let seen_spec = record.seen_spec.replace(spec_digest(&spec));
        if let Some(revision) = &mut record.revision {
            let unseen = (seen_spec != record.seen_spec).then_some(Doubt::UnseenSpec);
            let has_canary = revision.canary.is_some() || !revision.earlier.is_empty();
            let canary = has_canary.then_some(Doubt::Canary);
            revision.doubt = unseen
                .or(revision.doubt)
                .or(canary)
                .or(Some(Doubt::Restored));
        }
        let may_wait = canary::is_gradual(found)
            && (earlier.is_some() || found.labels().contains_key(RESTORE_LABEL));
        report.stores.push(match &record.revision {
            Some(LastGoodRevision { doubt: Some(Doubt::UnseenSpec), .. }) => format!("{name}: do not fall back to the last good revision, which may be older than the restored spec"),
            Some(LastGoodRevision { canary: Some(canary), .. }) => format!("{name}: wait until you end the canary {}; its status says how", canary.digest()),
            Some(revision) => format!("{name}: continue with the last good revision, which has the module {}", revision.stable.digest()),
            None if may_wait => format!("{name}: no last good revision was restored, so the declared module runs for all objects, without a canary"),
            None => return Ok(()),
        });
        if self.options.is_dry_run {
            return Ok(());
        }
        record.name = key.to_string();
        record.created = found
            .creation_timestamp()
            .map_or(0, |time| time.0.as_second());
        record.seen = found.metadata.generation.unwrap_or_default();
        if let Some((revision, (from, _))) = record.revision.as_mut().zip(inherited) {
            // Generations start again with a new uid.
            revision.generation = if revision.spec == spec {
                record.seen
            } else {
                0
            };
            self.copy_texts(revision, from, &uid).await?;
        }
        self.replace_record(
            &record,
            &key.namespace,
            inherited.map(|(from, _)| from.as_str()),
            &uid,
        )
        .await
    }

    async fn copy_texts(
        &self,
        revision: &LastGoodRevision,
        from: &str,
        to: &str,
    ) -> Result<(), Fault> {
        let [from, to] = [from, to].map(|uid| SourceHistory::new(self.config.clone(), uid));
        let in_use = Vec::from_iter(revision.modules().map(|module| module.digest().to_owned()));
        for digest in &in_use {
            if let Some(text) = from.get(digest).await.map_err(invalid)? {
                to.add(&text, &in_use).await?;
            }
        }
        Ok(())
    }

    /// Copies the modules before the record, so that a waiting host finds them, and another call repeats an interrupted copy.
    async fn replace_record(
        &self,
        record: &Record,
        namespace: &str,
        from: Option<&str>,
        to: &str,
    ) -> Result<(), Fault> {
        let (background, turn) = (Background::inline(), tokio::sync::Mutex::default());
        let bytes_of = |uid| StoredBytes {
            store: &self.config,
            background: &background,
            turn: &turn,
            uid,
            fences: &[],
        };
        if let Some((revision, from)) = record.revision.as_ref().zip(from) {
            for digest in bytes_of(to)
                .reserve(namespace, &revision.sizes(), Some(from))
                .await?
                .unwritten
            {
                if let Some(bytes) = bytes_of(from).get(&digest).await? {
                    bytes_of(to).put(bytes).await?;
                }
            }
        }
        LastGoodStore::new(self.config.clone(), to)
            .write(record, &[])
            .await?;
        if let Some(from) = from {
            LastGoodStore::new(self.config.clone(), from)
                .remove()
                .await?;
            bytes_of(from).remove_if_orphaned().await?;
        }
        Ok(())
    }
}
