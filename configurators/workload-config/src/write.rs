//! The write phase.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Json, Output, Request, RequestResult, Text};
use serde::Deserialize;

use crate::deployment::Deployment;
use crate::root::{groups, namespace_request};
use crate::summary::Summary;

/// Writes the entry of each Deployment in the batch whose summary differs from the stored one.
///
/// # Errors
/// Fails if the request for a Namespace failed, because a Deployment would otherwise lose its Namespace's configuration. A retry may
/// succeed. Fails fatally if an object in the batch is not a valid Deployment.
pub fn write(input: &Input) -> Result<Output, HandlerError> {
    let namespaces = by_name(input.group_opt(groups::NAMESPACES));
    let entries = by_name(input.group_opt(groups::ENTRIES));
    let mut annotations = BTreeMap::new();
    for (name, result) in &namespaces {
        annotations.insert(*name, namespace_annotations(result)?);
    }

    let mut output = Output::new();
    for object in input.objects() {
        let deployment: Deployment<'_> = object.parse()?;
        let metadata = &deployment.metadata;
        let namespace = annotations
            .get(namespace_request(&metadata.namespace).as_str())
            .and_then(Option::as_ref);
        let summary = Json::of(&Summary::of(&deployment, namespace))?.into_string();
        let entry = entries.get(metadata.request_name("entry").as_str());
        if entry
            .and_then(|result| stored_summary(result))
            .is_some_and(|stored| *stored == summary)
        {
            continue;
        }
        let write = metadata.entry().update(summary);
        output.push(Request::new(metadata.request_name("config"), write).of(metadata.object_ref()));
    }
    Ok(output)
}

fn by_name(results: &[RequestResult]) -> BTreeMap<&str, &RequestResult> {
    results
        .iter()
        .map(|result| (result.request_name.as_str(), result))
        .collect()
}

/// The relevant fields of a Namespace.
#[derive(Deserialize)]
struct Namespace<'a> {
    #[serde(borrow)]
    metadata: NamespaceMetadata<'a>,
}

#[derive(Deserialize)]
struct NamespaceMetadata<'a> {
    #[serde(borrow, default)]
    annotations: Option<BTreeMap<Text<'a>, Text<'a>>>,
}

fn namespace_annotations(
    result: &RequestResult,
) -> Result<Option<BTreeMap<Text<'_>, Text<'_>>>, HandlerError> {
    if result.found()?.is_none() {
        return Ok(None);
    }
    Ok(result.object::<Namespace<'_>>()?.metadata.annotations)
}

/// Returns the stored summary. Returns `None` if the summary is unreadable, so that the handler writes it again.
fn stored_summary(result: &RequestResult) -> Option<Text<'_>> {
    #[derive(Deserialize)]
    struct Entry<'a> {
        #[serde(borrow)]
        value: Text<'a>,
    }
    result.object::<Entry<'_>>().ok().map(|entry| entry.value)
}
