//! The recordings of 0.0.1, which have the same version number as today's.

use std::collections::BTreeMap;

use configurator_core::request::ObjectRef;
use serde::de::DeserializeOwned;
use serde_json::value::{RawValue, to_raw_value};

/// A JSON object whose values keep their text, because a replay must pass the recorded documents unchanged.
type Fields = BTreeMap<String, Box<RawValue>>;

/// Returns a recording of 0.0.1 in today's form, or `None` for any other text.
pub(crate) fn upgrade(text: &[u8]) -> Option<Vec<u8>> {
    let mut recording: Fields = serde_json::from_slice(text).ok()?;
    let name: String = take(&mut recording, "configurator")?;
    put(
        &mut recording,
        "configurator",
        &ObjectRef::cluster_scoped(&name),
    )?;
    let mut calls: Vec<Fields> = take(&mut recording, "calls")?;
    for call in &mut calls {
        let has_placeholders: bool = take(call, "hasStandIns")?;
        put(call, "hasPlaceholders", &has_placeholders)?;
        let mut result: Fields = take(call, "result")?;
        if let Some(mut output) = take::<Fields>(&mut result, "Ok") {
            // That release refused every output with a desired set.
            output.remove("desired");
            for added in ["removeFromPlan", "reads"] {
                put(&mut output, added, &[(); 0])?;
            }
            put(&mut result, "Ok", &output)?;
        }
        put(call, "result", &result)?;
    }
    put(&mut recording, "calls", &calls)?;
    serde_json::to_vec(&recording).ok()
}

/// Returns whether 0.0.1 wrote the recording with these objects and uids. That release never deleted one, so the host keeps it.
pub(crate) fn is_permanent(objects: &[String], uids: &[String]) -> bool {
    uids.is_empty() && !objects.is_empty()
}

fn take<T: DeserializeOwned>(fields: &mut Fields, name: &str) -> Option<T> {
    serde_json::from_str(fields.remove(name)?.get()).ok()
}

fn put(fields: &mut Fields, name: &str, value: &impl serde::Serialize) -> Option<()> {
    fields.insert(name.to_owned(), to_raw_value(value).ok()?);
    Some(())
}
