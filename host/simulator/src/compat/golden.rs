//! Compares an outcome with an old golden file. The host has reworded its messages, so they count only by their kind. Requests, objects,
//! stores and the messages of handlers must match exactly.

use std::collections::BTreeSet;

use configurator_host::objects::items;
use serde_json::Value;

/// The old and the current start of each result of a run.
const RESULTS: [(&str, &str); 4] = [
    ("begins again", "restarted"),
    ("given up after", "failed permanently at attempt"),
    ("halved", "split"),
    ("sent again", "resent"),
];

/// Returns the content of a golden file without the host's wording.
pub(crate) fn without_wording(mut golden: Value) -> Option<Value> {
    let mut handler_reasons = BTreeSet::new();
    for run in items_mut(&mut golden, "/runs") {
        for end in items_mut(run, "/ends") {
            *end = result_and_fault_kind(end.as_str()?).into();
        }
        for call in items_mut(run, "/calls") {
            let events = items(call, "/events").iter().filter_map(Value::as_object);
            handler_reasons.extend(events.flat_map(|event| event.keys().cloned()));
            if let Some(Value::String(fault)) = call.get_mut("fault")
                && !fault.starts_with("the handler returned an error")
            {
                fault.clear();
            }
        }
    }
    let events = items_mut(&mut golden, "/end/events");
    for event in &mut *events {
        let (reason, note) = event.as_str()?.split_once(':')?;
        let is_transition = reason == "PhaseEntered" && note.contains('→');
        if !is_transition && !handler_reasons.contains(reason) {
            *event = Value::from(reason);
        }
    }
    events.sort_by_cached_key(Value::to_string);
    Some(golden)
}

fn result_and_fault_kind(end: &str) -> String {
    let start = Vec::from_iter(end.split(": ").take(2)).join(": ");
    RESULTS
        .into_iter()
        .fold(start, |text, (old, new)| text.replace(old, new))
}

fn items_mut<'v>(value: &'v mut Value, pointer: &str) -> &'v mut [Value] {
    let list = value.pointer_mut(pointer).and_then(Value::as_array_mut);
    list.map(Vec::as_mut_slice).unwrap_or_default()
}
