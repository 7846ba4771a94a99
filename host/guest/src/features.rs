//! The optional features that a module declares. The types of the contract cannot grow, so a reserved handler lists them.

use configurator_core::handler::ModuleDescription;
use configurator_core::spelling::Spelling;

/// The name of the handler whose description lists the features.
const HANDLER: &str = "configurator.dev/features";

/// The features of a module.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Features {
    /// True if the module expects new secure random numbers in each run.
    pub(crate) fresh_random: bool,
    /// True if only handlers draw secure random numbers, and the language's runtime does not.
    pub(crate) explicit_random: bool,
    /// True if each call draws one secure byte, to mark that its runtime has seeded its own generators.
    pub(crate) marks_seeding: bool,
    /// True if the module draws no secure random numbers, although it imports them.
    pub(crate) no_secure_random: bool,
    /// True if the module takes the triggers out of its arguments.
    pub(crate) triggers: bool,
    /// True if the module takes the time of the latest tick out of its triggers.
    pub(crate) last_tick: bool,
    pub(crate) spelling: Spelling,
}

impl Features {
    /// Removes the reserved handler from a description, and returns its features. Ignores unknown features.
    pub(crate) fn take(description: &mut ModuleDescription, imports: &[String]) -> Self {
        let listed = description
            .handler(HANDLER)
            .map_or("", |handler| &handler.description);
        let has = |feature: &str| listed.split_whitespace().any(|word| word == feature);
        let has_runtime = imports
            .iter()
            .any(|name| name.starts_with("wasi:") && !name.starts_with("wasi:random/"));
        let features = Self {
            fresh_random: has("fresh-random"),
            explicit_random: has("explicit-random") || !has_runtime,
            marks_seeding: has("marks-seeding"),
            no_secure_random: has("no-secure-random"),
            triggers: has("triggers"),
            last_tick: has("last-tick"),
            spelling: match (has("snake-case"), has("camel-case")) {
                (true, _) => Spelling::Snake,
                (_, true) => Spelling::Camel,
                _ => Spelling::Contract,
            },
        };
        description
            .handlers
            .retain(|handler| handler.name != HANDLER);
        features
    }
}
