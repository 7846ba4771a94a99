//! Renames the answers of a straight-line handler after the host has repeated its call with placeholders.
//!
//! An SDK derives the name of a read from its target, which may depend on a secret. The original name would leak that value, and the
//! repeated calls would not find the answer under it.

use std::collections::{HashMap, HashSet};

use configurator_core::result::ResultEntry;
use configurator_core::rounds::READ_PREFIX;

use super::RecordedCall;

/// Gives the results of the first call the names of its repeated reads, also in the inputs of the later calls.
pub(super) fn follow_repeated_call(calls: &mut [RecordedCall]) {
    let Some((call, later)) = calls.split_first_mut() else {
        return;
    };
    let reads = call.result.as_ref().map_or(&[][..], |output| &output.reads);
    let current: HashSet<&String> = reads.iter().map(|read| &read.name).collect();
    let mut renamed = HashMap::new();
    for (index, result) in call.results.iter_mut().enumerate() {
        if result.request_name.starts_with(READ_PREFIX) && !current.contains(&result.request_name) {
            let name = reads.get(index).map_or(READ_PREFIX, |read| &read.name);
            renamed.insert(
                std::mem::replace(&mut result.request_name, name.to_owned()),
                name,
            );
        }
    }
    let later = later
        .iter_mut()
        .filter(|later| later.input.context.node == call.input.context.node);
    for last in later.filter_map(|later| later.input.last.as_mut()) {
        for (key, entry) in &mut last.request_results {
            if let (Some(&name), ResultEntry::One(result)) = (renamed.get(key.as_str()), entry) {
                name.clone_into(key);
                name.clone_into(&mut result.request_name);
            }
        }
    }
}
