//! The options of `get` and `list` that the contract has no fields for.
//!
//! The body holds them. A precondition marks it, because a host without these options ignores the body of a read, but refuses a
//! precondition.

use std::borrow::Cow;

use configurator_core::document::Document;
use configurator_core::request::{KubernetesRequest, KubernetesVerb, Precondition};
use serde::{Deserialize, Serialize};

/// The `uid` of the marking precondition.
const MARKER: &str = "configurator.dev/read-options";

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
struct ReadOptions {
    #[serde(skip_serializing_if = "Option::is_none")]
    follow: Option<Vec<String>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    metadata_only: bool,
}

/// Moves the options of a module's request into their fields.
pub(super) fn decode(request: &mut KubernetesRequest) -> Result<(), String> {
    if request
        .precondition
        .take_if(|precondition| *precondition == marker())
        .is_none()
    {
        return Ok(());
    }
    if !matches!(request.verb, KubernetesVerb::Get | KubernetesVerb::List) {
        return Err("`follow` and `metadataOnly` are valid only in `get` and `list`".to_owned());
    }
    let body = request.body.take().unwrap_or_else(Document::empty_object);
    let options: ReadOptions = body
        .read()
        .map_err(|error| format!("invalid read options: {error}"))?;
    (request.follow, request.metadata_only) = (options.follow, options.metadata_only);
    Ok(())
}

/// Returns a request as a module writes it, so that a step of a pipeline can copy it with its options.
pub(super) fn encode(request: &KubernetesRequest) -> Cow<'_, KubernetesRequest> {
    if request.follow.is_none() && !request.metadata_only {
        return Cow::Borrowed(request);
    }
    let mut request = request.clone();
    let options = ReadOptions {
        follow: request.follow.take(),
        metadata_only: std::mem::take(&mut request.metadata_only),
    };
    (request.body, request.precondition) = (Document::of(&options).ok(), Some(marker()));
    Cow::Owned(request)
}

fn marker() -> Precondition {
    Precondition {
        uid: Some(MARKER.to_owned()),
        resource_version: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_options_of_marked_reads_count() {
        let mut read = KubernetesRequest::new(KubernetesVerb::List, "", "v1", "pods");
        (read.follow, read.metadata_only) = (Some(Vec::new()), true);
        let decoded = |change: fn(&mut KubernetesRequest)| {
            let mut request = encode(&read).into_owned();
            change(&mut request);
            decode(&mut request).map(|()| request)
        };
        assert_eq!(decoded(|_| {}).unwrap(), read);
        assert_eq!(
            decoded(|request| request.precondition = None)
                .unwrap()
                .follow,
            None
        );
        decoded(|request| request.verb = KubernetesVerb::Delete).unwrap_err();
        decoded(|request| request.body = Document::parse(r#"{"limit":1}"#).ok()).unwrap_err();
    }
}
