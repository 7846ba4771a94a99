//! The inline parameters of the stable and of the previous module. Most equal those of the stored spec, so the record does not repeat them.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_resource::ConfiguratorStatus;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{LastGoodRevision, Record};
use crate::rollout::version::{Inline, revision_of};

/// The parameters of both modules. `None` means that they are unknown.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct OwnParameters {
    pub(crate) stable: Option<Inline>,
    pub(crate) previous: Option<Inline>,
}

/// [`OwnParameters`] as the record has them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptParameters {
    stable: Kept,
    previous: Kept,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
enum Kept {
    Unknown,
    OfSpec,
    Other(BTreeMap<String, Value>),
}

impl Record {
    /// Returns what a record without the field means. A host of 0.4.0 gave every module the parameters of the spec, which are the stable
    /// module's own only if no other module was declared.
    fn implied_parameters(&self, revision: &LastGoodRevision) -> KeptParameters {
        KeptParameters {
            stable: match revision.canary.is_none() && self.rejected.is_empty() {
                true => Kept::OfSpec,
                false => Kept::Unknown,
            },
            previous: Kept::Unknown,
        }
    }

    pub(crate) fn parameters(&self) -> OwnParameters {
        let Some(revision) = &self.revision else {
            return OwnParameters::default();
        };
        let kept =
            (revision.parameters.clone()).unwrap_or_else(|| self.implied_parameters(revision));
        let [stable, previous] = [kept.stable, kept.previous].map(|kept| match kept {
            Kept::Unknown => None,
            Kept::OfSpec => Some(Arc::new(revision.spec.parameters.clone())),
            Kept::Other(inline) => Some(Arc::new(inline)),
        });
        OwnParameters { stable, previous }
    }

    /// Returns the parameters with which a module has run last. `name` is its revision, if the status has one.
    pub(crate) fn parameters_of(
        &self,
        (digest, name): (&str, Option<&str>),
        status: Option<&ConfiguratorStatus>,
    ) -> Option<Inline> {
        let (revision, own) = (self.revision.as_ref()?, self.parameters());
        let is_current = name.is_some() || self.last_good(status).is_some();
        let stable = own
            .stable
            .filter(|_| is_current && revision.stable.digest() == digest);
        let is_previous =
            (revision.previous.as_ref()).is_some_and(|previous| previous.digest() == digest);
        let previous = own
            .previous
            .filter(|_| is_previous && (name.is_some() || revision.stable.digest() != digest));
        (stable.into_iter().chain(previous))
            .find(|inline| name.is_none_or(|name| revision_of(digest, inline) == name))
    }

    /// Stores the parameters. Call this once the rest of the record is complete.
    pub(crate) fn set_parameters(&mut self, own: &OwnParameters) {
        let Some(mut revision) = self.revision.take() else {
            return;
        };
        let [stable, previous] = [&own.stable, &own.previous].map(|inline| match inline {
            None => Kept::Unknown,
            Some(inline) if **inline == revision.spec.parameters => Kept::OfSpec,
            Some(inline) => Kept::Other(BTreeMap::clone(inline)),
        });
        let kept = KeptParameters { stable, previous };
        revision.parameters = (kept != self.implied_parameters(&revision)).then_some(kept);
        self.revision = Some(revision);
    }
}
