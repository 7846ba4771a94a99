//! The limits of one file. The reader checks them before it expands an alias, so a refusal is quick.

use crate::error::Error;

/// The maximum size of a file, and of the text that its aliases repeat.
pub const MAX_BYTES: usize = 64 << 20;
/// The maximum number of documents, not counting empty ones.
pub(crate) const MAX_DOCUMENTS: usize = 100_000;
/// The maximum number of values in the text: keys, scalars, lists and maps.
pub(crate) const MAX_VALUES: usize = 5_000_000;
/// The maximum number of values that aliases repeat.
pub(crate) const MAX_ALIASED_VALUES: usize = 1_000_000;
/// The maximum nesting of lists and maps, with aliases expanded.
pub const MAX_DEPTH: usize = 128;

/// The size of a value, with its aliases expanded.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Size {
    pub values: usize,
    pub bytes: usize,
    pub depth: usize,
}

impl Size {
    pub(crate) const EMPTY_COLLECTION: Self = Self {
        values: 1,
        bytes: 0,
        depth: 1,
    };

    pub(crate) fn add_child(&mut self, child: Self) {
        self.values += child.values;
        self.bytes += child.bytes;
        self.depth = self.depth.max(child.depth + 1);
    }
}

/// The share of the limits that a file has used.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Usage {
    documents: usize,
    values: usize,
    aliased: Size,
    merged: Size,
}

impl Usage {
    pub(crate) fn add_document(&mut self) -> Result<(), Error> {
        self.documents += 1;
        check_file(self.documents, MAX_DOCUMENTS, "documents")
    }

    pub fn add_value(&mut self) -> Result<(), Error> {
        self.values += 1;
        check_file(self.values, MAX_VALUES, "values")
    }

    pub(crate) fn add_alias(&mut self, size: Size) -> Result<(), Error> {
        self.aliased.add_child(size);
        check_repeated(self.aliased, "aliases")
    }

    /// Counts the value of a `<<`. Nested merges copy their entries at each level, even without aliases.
    pub(crate) fn add_merge(&mut self, size: Size) -> Result<(), Error> {
        self.merged.add_child(size);
        check_repeated(self.merged, "merge keys")
    }
}

fn check_repeated(size: Size, cause: &str) -> Result<(), Error> {
    let (limit, unit) = match size {
        Size { values, .. } if values > MAX_ALIASED_VALUES => (MAX_ALIASED_VALUES, "values"),
        Size { bytes, .. } if bytes > MAX_BYTES => (MAX_BYTES >> 20, "MiB"),
        _ => return Ok(()),
    };
    Err(Error::new(format!(
        "the {cause} repeat more than {limit} {unit}; use fewer {cause}, or split the file"
    )))
}

pub(crate) fn check_size(bytes: &[u8]) -> Result<(), Error> {
    check_file(bytes.len().div_ceil(1 << 20), MAX_BYTES >> 20, "MiB")
}

pub(crate) fn too_deep() -> Error {
    Error::new(format!(
        "the document has more than {MAX_DEPTH} levels of lists and maps; reduce the nesting"
    ))
}

fn check_file(count: usize, limit: usize, unit: &str) -> Result<(), Error> {
    if count > limit {
        return Err(Error::new(format!(
            "the file has more than {limit} {unit}; split it"
        )));
    }
    Ok(())
}
