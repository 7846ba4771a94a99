//! The state of the owner for which the handler returned an inventory's safeguards.
//!
//! The last page has it in an annotation. The host writes that page last, so the other pages are never older.

use configurator_core::desired::last_word;
use configurator_resource::object_set::ObjectSet;
use kube::core::ObjectMeta;
use serde_json::Value;

use crate::records::seal::StateKey;

const ANNOTATION: &str = "configurator.dev/owner-digest";
/// The number of characters that an inventory keeps of a digest.
const LENGTH: usize = 22;

/// What the safeguards of a set go by.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Word {
    /// An earlier release has written the inventory, so only the generation in its status tells.
    #[default]
    Unknown,
    /// The keyed digest of the owner.
    Of(String),
    /// The deletion orphans the members, whatever the owner says later.
    Orphaned,
}

impl Word {
    pub(crate) fn of(key: &StateKey, owner: &Value) -> Self {
        let mut digest = key.seal(&[b"owner", &last_word::digest_of(owner).bytes()]);
        digest.truncate(LENGTH);
        Self::Of(digest)
    }

    pub(super) fn read(page: &ObjectMeta) -> Self {
        match text_of(page) {
            "" => Self::Unknown,
            "orphaned" => Self::Orphaned,
            digest => Self::Of(digest.to_owned()),
        }
    }

    pub(super) fn write(&self, page: &mut ObjectSet) {
        let text = match self {
            Self::Unknown => return,
            Self::Orphaned => "orphaned",
            Self::Of(digest) => digest,
        };
        let annotations = page.metadata.annotations.get_or_insert_default();
        annotations.insert(ANNOTATION.to_owned(), text.to_owned());
    }
}

/// Returns the word of a page in its stored form.
pub(super) fn text_of(page: &ObjectMeta) -> &str {
    let annotations = page.annotations.as_ref();
    annotations
        .and_then(|all| all.get(ANNOTATION))
        .map_or("", String::as_str)
}
