//! Checks the options of a read: `follow` and `metadata-only`.

use crate::projection::Projection;
use crate::request::{Inquiry, KubernetesRequest};
use crate::text::quoted;

/// The maximum number of followed paths.
const MAX_PATHS: usize = 64;
/// The maximum length of a followed path in bytes. The longest key of an annotation fits.
const MAX_PATH_LENGTH: usize = 512;

/// Checks that the options fit the request and each other.
///
/// # Errors
/// Fails if an option is invalid or could have no effect. The message names the option.
pub(super) fn check(request: &KubernetesRequest) -> Result<(), String> {
    let paths = request.follow.as_deref().unwrap_or_default();
    if request.verb.is_mutating() && (request.follow.is_some() || request.metadata_only) {
        return Err(format!(
            "`{}` takes neither `follow` nor `metadata-only`; they are options of `get` and `list`",
            request.verb.name()
        ));
    }
    if request.is_discovery() && (!paths.is_empty() || request.metadata_only) {
        return Err(
            "the lookup of a kind takes neither paths in `follow` nor `metadata-only`".to_owned(),
        );
    }
    let selectors = [&request.label_selector, &request.field_selector];
    let has_selector = selectors.into_iter().flatten().any(|text| !text.is_empty());
    if matches!(request.inquiry(), Some(Inquiry::Kinds | Inquiry::Version))
        && (has_selector || !paths.is_empty() || request.metadata_only)
    {
        return Err(
            "discovery takes no selector, no paths in `follow` and no `metadata-only`; filter its result in the handler".to_owned(),
        );
    }
    if request.subresource.is_some() && request.metadata_only {
        return Err("`metadata-only` takes no `subresource`; read the object itself".to_owned());
    }
    if paths.len() > MAX_PATHS || paths.iter().any(|path| path.len() > MAX_PATH_LENGTH) {
        return Err(format!(
            "`follow` takes at most {MAX_PATHS} paths of at most {MAX_PATH_LENGTH} bytes; follow a common parent"
        ));
    }
    for path in paths {
        let parsed = Projection::parse(&[path]).map_err(|error| format!("`follow`: {error}"))?;
        if request.metadata_only && !parsed.is_within("metadata") {
            return Err(format!(
                "`follow`: {} is outside `.metadata`, but the read is `metadata-only`",
                quoted(path)
            ));
        }
    }
    Ok(())
}
