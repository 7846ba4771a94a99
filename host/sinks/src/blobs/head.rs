//! The labels and annotations that describe a blob.

use configurator_core::digest::digest_of;
use kube::api::ObjectMeta;

use super::CLASS;

const ID: &str = "configurator.dev/id";
const TAG: &str = "configurator.dev/tag";
const SIZE: &str = "configurator.dev/size";
const FORMAT: &str = "configurator.dev/format-version";
/// The random name that the chunks of one write share with their head.
pub(super) const GENERATION: &str = "configurator.dev/chunks";
/// The labels with the digests of the first folders of an id. They let the server narrow a list.
const FOLDERS: [&str; 2] = ["configurator.dev/folder", "configurator.dev/subfolder"];

/// The metadata of one version of a blob.
#[derive(Debug, Clone)]
pub(crate) struct Head(Box<ObjectMeta>);

impl Head {
    pub(super) fn new(metadata: ObjectMeta) -> Self {
        Self(Box::new(ObjectMeta {
            managed_fields: None,
            ..metadata
        }))
    }

    pub(super) fn unsaved(name: String, class: &str, id: &str) -> Self {
        let labels = folder_labels(id).chain([(CLASS.to_owned(), class.to_owned())]);
        Self::new(ObjectMeta {
            name: Some(name),
            labels: Some(labels.collect()),
            annotations: Some([(ID.to_owned(), id.to_owned())].into()),
            ..ObjectMeta::default()
        })
    }

    /// Returns the metadata for a write that replaces this version.
    pub(super) fn successor(&self, tag: &str, size: usize, generation: &str) -> ObjectMeta {
        let mut metadata = self.metadata().clone();
        let annotations = metadata.annotations.get_or_insert_default();
        let size = size.to_string();
        for (name, value) in [(TAG, tag), (SIZE, size.as_str()), (GENERATION, generation)] {
            match value {
                "" => annotations.remove(name),
                _ => annotations.insert(name.to_owned(), value.to_owned()),
            };
        }
        metadata
    }

    pub(crate) fn id(&self) -> &str {
        annotation(&self.0, ID)
    }

    /// Returns the text that the writer attached: the term of a record, or the version of a secret.
    pub(crate) fn tag(&self) -> &str {
        annotation(&self.0, TAG)
    }

    /// Returns the size of the content, in bytes.
    pub(crate) fn size(&self) -> usize {
        annotation(&self.0, SIZE).parse().unwrap_or_default()
    }

    /// Estimates the memory of this value, in bytes.
    pub(super) fn memory_size(&self) -> usize {
        let texts = self.0.labels.iter().chain(&self.0.annotations).flatten();
        2048 + texts
            .map(|(name, value)| name.len() + value.len())
            .sum::<usize>()
    }

    pub(crate) fn resource_version(&self) -> &str {
        self.0.resource_version.as_deref().unwrap_or_default()
    }

    pub(crate) fn uid(&self) -> &str {
        self.0.uid.as_deref().unwrap_or_default()
    }

    pub(super) fn name(&self) -> &str {
        self.0.name.as_deref().unwrap_or_default()
    }

    pub(super) fn generation(&self) -> &str {
        annotation(&self.0, GENERATION)
    }

    /// Returns the format version, unless it is the one that this release writes without a marker.
    pub(super) fn newer_format(&self) -> Option<&str> {
        Some(annotation(&self.0, FORMAT)).filter(|format| !matches!(*format, "" | "2"))
    }

    pub(super) fn metadata(&self) -> &ObjectMeta {
        &self.0
    }
}

/// Returns the labels that all ids with this prefix have.
pub(super) fn folder_labels(prefix: &str) -> impl Iterator<Item = (String, String)> {
    let folders = prefix
        .split_inclusive('/')
        .filter(|part| part.ends_with('/'));
    FOLDERS
        .into_iter()
        .zip(folders)
        .map(|(label, folder)| (label.to_owned(), digest_of([folder.as_bytes()])))
}

pub(super) fn annotation<'m>(metadata: &'m ObjectMeta, name: &str) -> &'m str {
    let value = metadata.annotations.as_ref().and_then(|all| all.get(name));
    value.map_or("", String::as_str)
}
