//! Masks the values that the calls of a run write into Kubernetes Secrets and the secret store.
//!
//! Repeating a call with placeholders does not change a value that the handler computes without a secret or a random number. The masks
//! depend only on the recording, so a replay can mask its own results alike.

use configurator_core::handler::{CallFault, HandlerOutput};
use sha2::{Digest as _, Sha256};

use super::placeholder::{Placeholders, ReplaceError};
use super::{RecordedCall, parts, stored_result};

/// Gives the results of a run's calls the form in which a recording stores them.
pub(super) fn seal(calls: &mut [RecordedCall]) -> Result<(), ReplaceError> {
    mask(calls)?;
    add_digests(calls);
    Ok(())
}

/// Replaces each written value where it is written, and wherever else a result has it.
pub(super) fn mask(calls: &mut [RecordedCall]) -> Result<(), ReplaceError> {
    let Some(first) = calls.first() else {
        return Ok(());
    };
    let context = &first.input.context;
    let key = Sha256::new_with_prefix(context.seed.to_be_bytes()).chain_update(&context.run_id);
    let key: [u8; 32] = key.finalize().into();
    let (mut written, mut received) = (Placeholders::masks(key), Placeholders::masks(key));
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
