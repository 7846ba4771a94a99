//! The reference module for SDK conformance. It covers all input and output that every SDK must support.
//!
//! Each handler is simple enough to write the same way in every language. The folder's README lists the handlers.
#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    reason = "indexing a JSON value does not panic, and one handler panics on purpose"
)]

mod batch;
mod documents;
mod kubernetes;
mod outcomes;
mod reading;
mod requests;
mod sets;
mod stores;
mod straight;
mod workload;

use configurator_sdk::{Accepts, Handler, HandlerError, Input, View, reconciler};
use serde_json::Value;

configurator_sdk::module! {
    handlers: [
        Handler::new("kubernetes-reads", kubernetes::reads).description("Gets and lists."),
        Handler::new("kubernetes-writes", kubernetes::writes).description("Creates, replaces and applies."),
        Handler::new("kubernetes-patches", kubernetes::patches).description("Patches of every type."),
        Handler::new("kubernetes-deletes", kubernetes::deletes).description("Deletes with every policy."),
        Handler::new("kubernetes-types", kubernetes::types).description("Every type that the SDK names."),
        Handler::new("config-entries", stores::entries).description("Entries of every type."),
        Handler::new("config-app-conf", stores::app_conf).description("Application configuration."),
        Handler::new("config-basic", stores::basic).description("Plain keys."),
        Handler::new("config-two-layers", stores::two_layers).description("Leaves under two levels."),
        Handler::new("config-transaction", stores::transaction).description("All or nothing."),
        Handler::new("secrets", stores::secrets)
            .description("Secrets.")
            .capabilities(r#"{"secretstore":[{"names":["*"],"verbs":["get","create","update","delete"]}]}"#),
        Handler::new("http", requests::http).description("HTTP endpoints."),
        Handler::new("options", requests::options).description("Options of every request."),
        Handler::new("strategy", requests::strategy).description("Execution strategies."),
        Handler::new("graph", requests::graph).description("Requests that depend on one another."),
        Handler::new("object", documents::object).description("Passes on the object, parsed and raw."),
        Handler::new("numbers", documents::numbers).description("Reads numbers."),
        Handler::new("unicode", documents::unicode).description("Unicode strings."),
        Handler::new("ecosystem-awkward", documents::awkward),
        Handler::new("deep", documents::deep).description("A deep document."),
        Handler::new("large", documents::large).description("A large document."),
        Handler::new("results", reading::results).description("Reads results."),
        Handler::new("groups", reading::groups).description("Reads groups of results."),
        Handler::new("reads", reading::reads).accepts(Accepts::Either).description("Reads in one of several ways."),
        Handler::new("nested-json", documents::nested_json).description("Puts a document into another."),
        Handler::new("arguments", reading::arguments).description("Reads and passes on arguments."),
        Handler::new("context", reading::context).description("Reads the call context."),
        Handler::new("state", reading::state).description("Reads its stored state.").view(View::CheckList),
        Handler::new("statuses", outcomes::statuses).description("Statuses and Events."),
        Handler::new("error", outcomes::error).description("Errors of all kinds.").parameters_schema(r#"{"type":"object"}"#),
        Handler::new("panic", outcomes::panic).description("Panics on purpose."),
        Handler::new("outcome", outcomes::outcome).description("Every outcome.").view(View::ObjectDetail),
        Handler::new("desired", sets::desired).description("Returns a desired set."),
        Handler::new("plan", sets::plan).description("Changes the plan of a pipeline."),
        Handler::new("plan-reads", sets::plan_reads).description("Reads before it plans."),
        Handler::new("extension", sets::extension).description("Requests to an extension."),
        Handler::new("log", outcomes::log).description("Logs at every level."),
        Handler::new("clock", outcomes::clock).description("The language's clock."),
        Handler::new("chance", outcomes::seeded_numbers).description("Numbers derived from the seed."),
        Handler::new("random", outcomes::random).description("A number from the language's generator."),
        Handler::new("batch", batch::batch).accepts(Accepts::Batch).description("Output for each object."),
        Handler::new("either", batch::either).accepts(Accepts::Either).description("Counts objects."),
        reconciler!("straight-members", straight::members),
        reconciler!("straight-account", straight::account),
        reconciler!("straight-cleanup", straight::cleanup),
        reconciler!("straight-edges", straight::edges),
        reconciler!("straight-step", straight::step),
        reconciler!("straight-origin", straight::origin),
        reconciler!("straight-reads", straight::reads),
        reconciler!("straight-workload", workload::workload),
        reconciler!("straight-token", straight::token),
        reconciler!("straight-password", straight::password),
    ],
}

/// Returns a string parameter.
fn parameter(input: &Input, name: &str) -> Result<String, HandlerError> {
    let parameters: Value = input.parameters()?;
    match parameters.get(name).and_then(Value::as_str) {
        Some(text) => Ok(text.to_owned()),
        None => Err(HandlerError::fatal(format!("there is no parameter {name}"))),
    }
}
