//! Checks the handlers of a module against a Configurator.

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_core::handler::{Accepts, HandlerDescription};
use configurator_core::pipeline::HandlerName;
use configurator_guest::module::Module;

use crate::controller::status::Refusal;
use crate::declaration;

/// Checks that the module has the handlers that the Configurator names, and that the capabilities they declare are granted. `key` is the
/// module's key in `spec.modules`.
pub(super) fn check_handlers(
    configurator: &Configurator,
    ceiling: Option<&Ceiling>,
    key: Option<&str>,
    module: &Module,
) -> Result<(), Refusal> {
    let own = configurator
        .handlers()
        .filter(|(_, handler)| handler.module == key);
    for (place, HandlerName { name: handler, .. }) in own {
        let Some(found) = module.description().handler(handler) else {
            let message = format!(
                "{place} names the handler {handler:?}, which the module lacks; it has: {}",
                module.handler_names()
            );
            return Err(Refusal::new("HandlerMissing", message));
        };
        let fits = match found.accepts {
            Accepts::Either => true,
            Accepts::One => configurator.batch.is_none(),
            Accepts::Batch => configurator.batch.is_some(),
        };
        if !fits {
            let what = match (found.accepts, &configurator.machine) {
                (Accepts::Batch, Some(_)) => "batches, which a machine does not support",
                (Accepts::Batch, None) => "batches: add spec.chain.batch",
                _ => "one object: remove spec.chain.batch",
            };
            let message = format!("the handler {handler:?} of {place} takes {what}");
            return Err(Refusal::new("HandlerMismatch", message));
        }
        check_capabilities(configurator, ceiling, found, &place)?;
    }
    Ok(())
}

/// Checks that the capabilities which a handler declares are granted.
fn check_capabilities(
    configurator: &Configurator,
    ceiling: Option<&Ceiling>,
    handler: &HandlerDescription,
    place: &str,
) -> Result<(), Refusal> {
    let Some(declared) = &handler.capabilities else {
        return Ok(());
    };
    let name = &handler.name;
    let wanted = serde_json::from_value(declared.to_value())
        .map_err(|error| error.to_string())
        .and_then(|spec| declaration::capabilities(&spec).map_err(|error| error.to_string()));
    let mut wanted = wanted.map_err(|error| {
        let message = format!(
            "the handler {name:?} of {place} declares capabilities that do not have the form of spec.capabilities: {error}"
        );
        Refusal::new("ModuleInvalid", message)
    })?;
    let own = &configurator.key.namespace;
    if !own.is_empty() {
        // For a namespaced Configurator, "all namespaces" means its own namespace.
        for rule in &mut wanted.kubernetes {
            if rule.namespaces == ["*"] {
                rule.namespaces = vec![own.clone()];
            }
        }
    }
    let lacks = |rule: String, who: &str| {
        let message =
            format!("the handler {name:?} of {place} asks for {rule}, which {who} does not allow");
        Refusal::new("CapabilityMissing", message)
    };
    if let Some(rule) = configurator.capabilities.lacking(&wanted) {
        return Err(lacks(rule, "spec.capabilities"));
    }
    match ceiling.and_then(|ceiling| ceiling.lacking(&wanted)) {
        Some((rule, whose)) => Err(lacks(rule, whose)),
        None => Ok(()),
    }
}
