//! JSON Patch, JSON Merge Patch and strategic merge patch.

use thiserror::Error;

mod json;
mod merge;
mod strategic;

pub use json::json;
pub use merge::merge;
pub use strategic::strategic;

/// An error from applying a patch.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum PatchError {
    /// The patch itself is malformed. The response is 400 Bad Request.
    #[error("{0}")]
    Malformed(String),
    /// The patch does not apply to the object, for example because a `test` fails or a path is missing. The response is 422 Invalid.
    #[error("{0}")]
    Inapplicable(String),
    /// The patch has too many operations. The response is 413 Request Entity Too Large.
    #[error("The allowed maximum operations in a JSON patch is {limit}, got {count}")]
    TooLarge {
        /// The maximum number of operations.
        limit: usize,
        /// The actual number of operations.
        count: usize,
    },
}
