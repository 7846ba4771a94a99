//! A main module with its parameters, which users know as a *revision*.
//!
//! Only `spec.parameters` belong to a version. Those from ConfigMaps and Secrets are always the newest.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::digest::digest_of;
use configurator_core::document::Document;
use configurator_core::module::RunModule;
use configurator_guest::module::Module;
use configurator_resource::{Configurator, RolledBackStatus};
use serde_json::{Map, Value, json};

use crate::telemetry::report::reason::Reason;
use crate::telemetry::report::verdicts::Refusal;

/// The number of digits in the name of a revision.
const DIGITS: usize = 16;

/// A value of `spec.parameters`.
pub(crate) type Inline = Arc<BTreeMap<String, Value>>;

/// A version that can run.
#[derive(Clone)]
pub(crate) struct Version {
    pub(crate) module: Arc<Module>,
    /// The module as runs get it, with all its parameters.
    pub(crate) handle: RunModule,
    /// `None` if the module's own parameters are unknown, so that it gets the newest.
    pub(crate) inline: Option<Inline>,
}

impl Version {
    pub(crate) fn new(
        module: Arc<Module>,
        inline: Option<Inline>,
        parameters: Option<Document>,
    ) -> Self {
        Self {
            handle: module.clone().for_runs().with_parameters(parameters),
            module,
            inline,
        }
    }

    pub(crate) fn digest(&self) -> &str {
        self.handle.digest()
    }

    /// Returns whether a run with this module uses this version.
    pub(crate) fn is(&self, other: &RunModule) -> bool {
        self.digest() == other.digest() && self.handle.parameters() == other.parameters()
    }
}

impl From<Arc<Module>> for Version {
    fn from(module: Arc<Module>) -> Self {
        Self::new(module, None, None)
    }
}

/// Returns the parameters that a handler gets.
pub(crate) fn merged(
    sourced: &Map<String, Value>,
    inline: &BTreeMap<String, Value>,
) -> Result<Document, Refusal> {
    let mut all = sourced.clone();
    all.extend(inline.clone());
    Document::of(&all)
        .map_err(|error| Refusal::new(Reason::Invalid, format!("spec.parametersFrom: {error}")))
}

/// Returns the name of a revision. Its prefix keeps YAML from reading it as a number.
pub(crate) fn revision_of(digest: &str, inline: &BTreeMap<String, Value>) -> String {
    let mut inline = json!(inline);
    inline.sort_all_objects();
    let digits = digest_of([digest.as_bytes(), inline.to_string().as_bytes()]);
    format!("rev-{digits:.DIGITS$}")
}

/// What tells one rollout from another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) digest: String,
    /// `None` without a rehearsal, where an edit of the parameters starts no rollout.
    pub(crate) revision: Option<String>,
    pub(crate) attempt: Option<u32>,
}

impl Identity {
    pub(crate) fn new(
        declared: &Configurator,
        digest: &str,
        inline: &BTreeMap<String, Value>,
    ) -> Self {
        let rollout = &declared.spec.module.rollout;
        Self {
            digest: digest.to_owned(),
            revision: rollout
                .rehearse
                .as_ref()
                .map(|_| revision_of(digest, inline)),
            attempt: rollout.attempt,
        }
    }

    /// Returns the name in `status.rollout`.
    pub(crate) fn name(&self) -> &str {
        self.revision.as_deref().unwrap_or(&self.digest)
    }

    /// Returns whether a rollback concerns this version, in whichever attempt.
    pub(crate) fn is_subject_of(&self, rejected: &RolledBackStatus) -> bool {
        rejected.digest == self.digest
            && (rejected.revision.as_ref().zip(self.revision.as_ref()))
                .is_none_or(|(one, other)| one == other)
    }

    /// Returns whether a rollback keeps this version from running.
    pub(crate) fn is_rejected_by(&self, rejected: &RolledBackStatus) -> bool {
        self.is_subject_of(rejected) && rejected.attempt.unwrap_or(0) >= self.attempt.unwrap_or(0)
    }

    pub(crate) fn rejection(&self, message: String) -> RolledBackStatus {
        RolledBackStatus {
            digest: self.digest.clone(),
            message,
            revision: self.revision.clone(),
            attempt: self.attempt,
        }
    }
}
