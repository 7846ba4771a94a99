//! Generates object names from `metadata.generateName`.

use sha2::{Digest as _, Sha256};

use super::body::{NAME_FIELDS, TYPE_FIELDS};
use super::fields::Fields;

use crate::document::Document;

use crate::request::{KubernetesRequest, KubernetesVerb};

/// The alphabet that Kubernetes uses for generated names. It has no vowels and no easily confused characters.
const LETTERS: &[u8; 27] = b"bcdfghjklmnpqrstvwxz2456789";
/// The number of characters after the prefix.
const SUFFIX_LENGTH: usize = 10;
/// The name length limit of many kinds, in bytes.
const MAX_NAME: usize = 63;

/// Returns whether a name ends like a generated one.
pub(crate) fn may_be_generated(name: &str) -> bool {
    name.bytes()
        .rev()
        .take_while(|letter| LETTERS.contains(letter))
        .count()
        >= SUFFIX_LENGTH
}

/// Returns the generated name for a `create` that has only a prefix. Returns `None` if the request has a name or has no prefix.
///
/// The name derives from the prefix and `effect`, so it is the same on each attempt. A retry therefore finds the object that an earlier
/// attempt created.
///
/// # Errors
/// Fails if the body is malformed, or has both a name and a prefix.
pub(crate) fn of(request: &KubernetesRequest, effect: &str) -> Result<Option<String>, String> {
    let needs_name = request.verb == KubernetesVerb::Create
        && request.name.is_empty()
        && request.subresource.is_none();
    let Some(body) = request
        .body
        .as_ref()
        .map(Document::as_str)
        .filter(|_| needs_name)
    else {
        return Ok(None);
    };
    let fields = Fields::of(body, "the body", &TYPE_FIELDS)?;
    let metadata = fields.get("metadata").unwrap_or("{}");
    let metadata = Fields::of(metadata, "the `metadata` of the body", &NAME_FIELDS)?;
    let Some(prefix) = metadata
        .string("generateName")
        .filter(|prefix| !prefix.is_empty())
    else {
        return Ok(None);
    };
    if metadata.get("name").is_some() && !metadata.has_value("name", "") {
        return Err(
            "the body has a `name`, but the request does not; set the name in both".to_owned(),
        );
    }
    let mut name = truncated(&prefix).to_owned();
    let digest = Sha256::digest(effect.as_bytes());
    let letter = |byte: &u8| {
        let index = usize::from(*byte) % LETTERS.len();
        LETTERS.get(index).copied().map(char::from)
    };
    name.extend(digest.iter().filter_map(letter).take(SUFFIX_LENGTH));
    Ok(Some(name))
}

/// Returns the part of the prefix that fits into a generated name.
pub(super) fn truncated(prefix: &str) -> &str {
    let end = prefix.floor_char_boundary(MAX_NAME - SUFFIX_LENGTH);
    prefix.get(..end).unwrap_or(prefix)
}
