//! The revisions of interrupted rollouts. An object keeps its revision until a step gives it another, so a new commit moves nobody back.
//!
//! The status says which objects have which revision. The [record](super::last_good) has the modules and their parameters.

use std::sync::Arc;

use configurator_core::canary::{Cohort, Fraction};
use configurator_core::rollout::stage::Stage;
use configurator_guest::module::Module;
use configurator_resource::{ConfiguratorStatus, EarlierRevisionStatus, RolloutStatus};

use super::last_good::Record;
use super::pinned_modules::PinnedModules;
use super::stages::stage_of;
use super::version::{Identity, Inline, revision_of};

/// What the API has stored about the rollouts of a Configurator.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredStages {
    /// The generation that the status is about.
    pub(crate) generation: i64,
    pub(crate) rollout: Option<Box<RolloutStatus>>,
    pub(crate) earlier: Vec<EarlierRevisionStatus>,
    /// True if objects run the revision of `rollout`, and that is not the stable one.
    is_under_way: bool,
}

/// The module and the parameters of an earlier revision.
#[derive(Clone)]
pub(crate) struct EarlierRevision {
    pub(crate) name: String,
    pub(crate) module: Arc<Module>,
    pub(crate) inline: Inline,
}

impl StoredStages {
    pub(crate) fn of(status: Option<&ConfiguratorStatus>) -> Self {
        let Some(status) = status else {
            return Self::default();
        };
        let is_under_way = status.rollout.as_ref().is_some_and(|rollout| {
            let is_named = |name: &Option<String>| name.as_ref() == Some(&rollout.revision);
            let is_rolled_back = status.rolled_back.as_ref().is_some_and(|it| {
                (is_named(&it.revision) || it.digest == rollout.revision)
                    && it.attempt >= rollout.attempt
            });
            stage_of(rollout) != Stage::Pending
                && !is_rolled_back
                && !is_named(&status.revision)
                && !is_named(&status.module_digest)
        });
        Self {
            generation: status.observed_generation.unwrap_or_default(),
            rollout: status.rollout.clone(),
            earlier: status.earlier_revisions.clone(),
            is_under_way,
        }
    }

    /// Returns the revisions that objects keep beside the rollout of a version, the newest first.
    pub(crate) fn beside(&self, version: &Identity) -> Vec<EarlierRevisionStatus> {
        let other = (self.rollout.as_ref()).filter(|it| {
            self.is_under_way && (&*it.revision, it.attempt) != (version.name(), version.attempt)
        });
        let interrupted = other.and_then(|rollout| {
            Some(EarlierRevisionStatus {
                revision: rollout.revision.clone(),
                module_digest: rollout.module_digest.clone(),
                percent: rollout.percent?,
                added: [&rollout.added[..], &rollout.excused].concat(),
            })
        });
        let newest = interrupted.as_ref().map(cohort_of);
        let has_objects = |earlier: &&EarlierRevisionStatus| {
            newest.as_ref().is_none_or(|newest| {
                earlier.percent > newest.fraction.percent()
                    || earlier.added.iter().any(|uid| !newest.contains(uid))
            })
        };
        let earlier = Vec::from_iter(self.earlier.iter().filter(has_objects).cloned());
        interrupted.into_iter().chain(earlier).collect()
    }
}

pub(crate) fn cohort_of(earlier: &EarlierRevisionStatus) -> Cohort {
    Cohort {
        added: Arc::new(earlier.added.iter().cloned().collect()),
        ..Fraction::new(earlier.percent).into()
    }
}

impl EarlierRevision {
    /// Loads a revision that this host does not run.
    ///
    /// # Errors
    /// Returns why its module or its parameters are unavailable.
    pub(crate) async fn load(
        wanted: &EarlierRevisionStatus,
        record: Option<&Record>,
        modules: &PinnedModules,
    ) -> Result<Self, String> {
        let (name, digest) = (&wanted.revision, &wanted.module_digest);
        let stored = record.and_then(|record| record.revision.as_ref());
        let inline = stored.and_then(|stored| {
            let kept = stored.earlier.iter().find(|it| it.name == *name);
            let declared = Some(&stored.spec.parameters).filter(|declared| match name == digest {
                true => stored.canary_digest() == Some(digest),
                false => revision_of(digest, declared) == *name,
            });
            declared.or(kept.map(|kept| &kept.parameters)).cloned()
        });
        let inline = inline.ok_or_else(|| format!("the parameters of {name} are not stored"))?;
        let module = modules.load(digest).await;
        Ok(Self {
            name: name.clone(),
            module: module.map_err(|reason| format!("{name} is unavailable: {reason}"))?,
            inline: Arc::new(inline),
        })
    }
}
