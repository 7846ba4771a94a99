//! Carries the origin of a run in reserved arguments. They are part of the input, so any code that repeats a call repeats them too.

use std::sync::Arc;

use configurator_core::document::Document;
use configurator_core::handler::{HandlerInput, WatchEvent};
use configurator_core::run::{Run, RunOrigin, RunTrigger};
use configurator_core::time::Timestamp;
use serde::Serialize;

use crate::digest::Digest;
use crate::features::Features;
use crate::module::Module;
use crate::salts::Salts;

/// The argument with the trigger of each object.
const TRIGGERS: &str = "configurator.dev/triggers";
/// The argument that varies the secure random numbers of a call without a key. No module sees it.
const REPEATS: &str = "configurator.dev/repeats";
/// The argument with the [`Salts`] of such a call. No module sees it.
const SALTS: &str = "configurator.dev/salts";

/// Adds the triggers of a run to an input, if the module reads them and cannot infer them from the events.
pub fn add_triggers(input: &mut Arc<HandlerInput>, run: &Run, module: &Module) {
    let triggers = || run.origins().map(|origin| origin.trigger);
    let inferred = run.members().iter().map(|member| match member.event {
        WatchEvent::Resync => RunTrigger::Resync,
        WatchEvent::Added | WatchEvent::Modified | WatchEvent::Deleted => RunTrigger::Change,
    });
    let features = module.metadata.features;
    let last_tick = |origin: &RunOrigin| origin.last_tick().filter(|_| features.last_tick);
    let has_ticks = || run.origins().any(|origin| last_tick(&origin).is_some());
    if features.triggers && (triggers().ne(inferred) || has_ticks()) {
        let passed = run.origins().map(|origin| PassedTrigger {
            last_tick: last_tick(&origin),
            trigger: origin.trigger,
        });
        set(input, TRIGGERS, &Vec::from_iter(passed));
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PassedTrigger {
    #[serde(flatten)]
    trigger: RunTrigger,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_tick: Option<Timestamp>,
}

/// Gives a call without a key other secure random numbers than the earlier runs of the same content had. They stay predictable.
pub fn add_repeats(input: &mut Arc<HandlerInput>, run: &Run) {
    let repeats = Vec::from_iter(run.origins().map(|origin| origin.repeats));
    if repeats.iter().any(|count| *count > 0) {
        set(input, REPEATS, &repeats);
    }
}

/// Lets any code that repeats a call without a key draw the same numbers.
pub fn add_salts(input: &mut Arc<HandlerInput>, salts: &Salts) {
    if !salts.is_plain() {
        set(input, SALTS, salts);
    }
}

/// Returns what [`add_salts`] has added.
pub(crate) fn salts_in(input: &HandlerInput) -> Option<Salts> {
    let mut args = input.pass_through_args.iter();
    args.find(|(name, _)| name == SALTS)?.1.read().ok()
}

/// Returns the key that [`add_repeats`] has asked for.
pub(crate) fn predictable_key(input: &HandlerInput) -> Option<[u8; 32]> {
    let (_, repeats) = input
        .pass_through_args
        .iter()
        .find(|(name, _)| name == REPEATS)?;
    let identity = format!("{} {}", input.context.seed, repeats.as_str());
    Some(*Digest::of(identity.as_bytes()).bytes())
}

/// Returns whether a module receives an argument. A replay may pass a recorded input to a module with fewer features.
pub(crate) fn is_visible(argument: &str, features: Features) -> bool {
    ![REPEATS, SALTS].contains(&argument) && (argument != TRIGGERS || features.triggers)
}

fn set(input: &mut Arc<HandlerInput>, name: &str, value: &impl Serialize) {
    let args = &mut Arc::make_mut(input).pass_through_args;
    args.retain(|(other, _)| other != name);
    args.extend(Document::of(value).map(|value| (name.to_owned(), value)));
}
