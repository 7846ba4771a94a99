//! Masks the values that the calls of a run write into Kubernetes Secrets and the secret store.
//!
//! Repeating a call with placeholders does not change a value that the handler computes without a secret or a random number. The masks
//! depend only on the recording, so a replay can mask its own results alike.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::handler::{CallFault, HandlerOutput};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::placeholder::{Placeholders, ReplaceError, Replacer};
use super::{RecordedCall, parts, stored_result};

/// The length in bytes of each secret that a handler has both received and computed, by its mask.
pub(super) type Computed = BTreeMap<String, usize>;

fn masks_of(calls: &[RecordedCall]) -> Placeholders {
    let mut key = Sha256::new();
    if let Some(first) = calls.first() {
        key.update(first.input.context.seed.to_be_bytes());
        key.update(&first.input.context.run_id);
    }
    Placeholders::masks(key.finalize().into())
}

/// Passes each text of the results to `visit`.
fn visit_texts(calls: &[RecordedCall], visit: &mut impl FnMut(&str)) {
    let mut values = Vec::from_iter(calls.iter().map(|call| json!(call.result)));
    while let Some(value) = values.pop() {
        match value {
            Value::String(text) => visit(&text),
            Value::Array(items) => values.extend(items),
            Value::Object(fields) => values.extend(fields.into_values()),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// Finds the secrets that the results still have, although the handlers have received placeholders for them.
pub(super) fn find_computed(calls: &[RecordedCall], known: &Replacer) -> Computed {
    let (masks, mut computed) = (masks_of(calls), Computed::new());
    visit_texts(calls, &mut |text| {
        let secrets = known.secrets_in(text).into_iter();
        computed.extend(secrets.map(|secret| (masks.mask_for(secret.as_bytes()), secret.len())));
    });
    computed
}

/// Gives the results of a run's calls the form in which a recording stores them.
pub(super) fn seal(calls: &mut [RecordedCall], computed: &Computed) -> Result<(), ReplaceError> {
    mask(calls, computed)?;
    add_digests(calls);
    Ok(())
}

/// Replaces each written value where it is written, and wherever else a result has it.
pub(super) fn mask(calls: &mut [RecordedCall], computed: &Computed) -> Result<(), ReplaceError> {
    let (mut written, mut received) = (masks_of(calls), masks_of(calls));
    // A replay does not know these secrets, so it tries each part of a text that has the length of one.
    for length in BTreeSet::from_iter(computed.values()) {
        visit_texts(calls, &mut |text| {
            for part in (0..text.len()).filter_map(|start| text.get(start..start + length)) {
                if computed.contains_key(&written.mask_for(part.as_bytes())) {
                    written.add_text(part);
                }
            }
        });
    }
    for call in &mut *calls {
        for part in parts::of_call_result(&mut call.result) {
            written.learn(&part);
        }
        for part in parts::of_answers(&mut call.input) {
            received.learn(&part);
        }
    }
    // A secret that a handler has received is a placeholder already.
    written.forget(&received);
    let replacer = written.into_replacer();
    let results = calls.iter_mut().map(|call| &mut call.result);
    results
        .flat_map(parts::of_call_result)
        // The digest of a command's input shows a replay whether that input has changed.
        .filter(|part| !matches!(part, parts::Part::Stdin(_)))
        .try_for_each(|part| replacer.replace(part))
}

pub(super) fn add_digests(calls: &mut [RecordedCall]) {
    for call in calls {
        let result: Result<HandlerOutput, CallFault> =
            std::mem::replace(&mut call.result, Ok(HandlerOutput::default()));
        call.result = stored_result(&call.input, result);
    }
}
