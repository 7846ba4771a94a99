//! The result of a preview.
//!
//! An *owner* is a watched object whose run the preview simulates.

use configurator_core::request::ObjectRef;
use serde::{Deserialize, Serialize};

use crate::effects::dry_run::change::{Change, ChangeAction};
use crate::telemetry::redaction::{REDACTED, Redact, Redactor};

/// The changes that a Configurator would make.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Preview {
    /// The digest of the main module that the preview called.
    pub module: String,
    /// The watched kind.
    pub kind: String,
    /// One entry for each owner, including those without changes.
    pub owners: Vec<OwnerPreview>,
    /// True if the Configurator has more owners than the limit.
    pub is_truncated: bool,
}

/// The changes for one owner.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OwnerPreview {
    /// The owner.
    pub owner: ObjectRef,
    /// The effects that an undo cannot reverse.
    pub irreversible: Vec<String>,
    /// The changes and waits, in an order that the host may use.
    pub changes: Vec<Change>,
    /// Notes, such as why the preview ends before the host would be done with the owner.
    pub notes: Vec<String>,
    /// The failures that the run would encounter, including missing permissions.
    pub errors: Vec<String>,
}

impl Preview {
    /// Returns all changes, without the waits.
    pub fn writes(&self) -> impl Iterator<Item = &Change> {
        self.owners
            .iter()
            .flat_map(|owner| &owner.changes)
            .filter(|change| change.action != ChangeAction::Wait)
    }

    /// Returns whether the run of any owner would fail.
    #[must_use]
    pub fn has_errors(&self) -> bool {
        self.owners.iter().any(|owner| !owner.errors.is_empty())
    }
}

impl Redact for OwnerPreview {
    fn redact(&mut self, redactor: &Redactor) {
        let mut texts: Vec<&mut String> = self
            .irreversible
            .iter_mut()
            .chain(&mut self.notes)
            .chain(&mut self.errors)
            .collect();
        for change in &mut self.changes {
            texts.extend([&mut change.object, &mut change.reason]);
            for field in &mut change.fields {
                texts.push(&mut field.path);
                let mut values = field.before.iter().chain(&field.after);
                // If one value contains a secret, redact both the old and the new value. The old value is probably an old secret, which the
                // redactor does not know.
                if values.any(|value| redactor.redact_value(value.clone()) != *value) {
                    for value in field.before.iter_mut().chain(&mut field.after) {
                        *value = REDACTED.into();
                    }
                }
            }
        }
        for text in texts {
            *text = redactor.redact(text);
        }
    }
}
