//! Runs the Stage resources of KWOK (Kubernetes WithOut Kubelet). A Stage selects objects, waits, and then changes them.
//!
//! This is a separate module, because jq, CEL and Go templates make it large. A host loads it only when a Stage exists. Its handler, the
//! *player*, chooses and runs the next Stage for an object.

mod action;
mod expression;
mod player;
mod stage;
mod template;

use configurator_sdk::Handler;

/// A result whose error describes an invalid Stage.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

configurator_sdk::module! {
    handlers: [Handler::new("play", player::handle).description("Runs the next Stage that matches an object.")],
}

#[cfg(test)]
mod tests;
