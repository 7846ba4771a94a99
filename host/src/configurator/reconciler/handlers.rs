//! Checks the handlers of a module against a Configurator.

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_core::handler::{Accepts, HandlerDescription};
use configurator_core::pipeline::HandlerName;
use configurator_guest::module::Module;

use crate::configurator::status::Refusal;
use crate::declaration;
use crate::telemetry::report::reason::Reason;

/// Checks that the module has the handlers that the Configurator names. Also checks that the Configurator and the policies allow their
/// declared capabilities. `key` is the module's key in `spec.modules`.
pub(super) fn check_handlers(
    configurator: &Configurator,
    ceiling: Option<&Ceiling>,
    key: Option<&str>,
    module: &Module,
) -> Result<(), Refusal> {
    let handlers = configurator
        .handlers()
        .filter(|(_, handler)| handler.module == key);
    for (location, HandlerName { name: handler, .. }) in handlers {
        let Some(found) = module.description().handler(handler) else {
            let message = format!(
                "{location} names the handler {handler:?}, which the module lacks; it has: {}",
                module.handler_names()
            );
            return Err(Refusal::new(Reason::HandlerMissing, message));
        };
        let fits = match found.accepts {
            Accepts::Either => true,
            Accepts::One => configurator.batch.is_none(),
            Accepts::Batch => configurator.batch.is_some(),
        };
        if !fits {
            let accepted = match (found.accepts, &configurator.machine) {
                (Accepts::Batch, Some(_)) => "batches, which a machine does not support",
                (Accepts::Batch, None) => "batches: add spec.chain.batch",
                _ => "one object: remove spec.chain.batch",
            };
            let message = format!("the handler {handler:?} of {location} takes {accepted}");
            return Err(Refusal::new(Reason::HandlerMismatch, message));
        }
        check_capabilities(configurator, ceiling, found, &location)?;
    }
    Ok(())
}

/// Checks that the Configurator and the policies allow the capabilities that a handler declares.
fn check_capabilities(
    configurator: &Configurator,
    ceiling: Option<&Ceiling>,
    handler: &HandlerDescription,
    location: &str,
) -> Result<(), Refusal> {
    let Some(declared) = &handler.capabilities else {
        return Ok(());
    };
    let name = &handler.name;
    let requested = serde_json::from_value(declared.to_value())
        .map_err(|error| error.to_string())
        .and_then(|spec| declaration::capabilities(&spec).map_err(|error| error.to_string()));
    let mut requested = requested.map_err(|error| {
        let message = format!(
            "the handler {name:?} of {location} declares capabilities that do not have the form of spec.capabilities: {error}"
        );
        Refusal::new(Reason::ModuleInvalid, message)
    })?;
    let namespace = &configurator.key.namespace;
    if !namespace.is_empty() {
        // For a namespaced Configurator, "all namespaces" means its own namespace.
        for rule in &mut requested.kubernetes {
            if rule.namespaces == ["*"]
                || configurator_core::capability::scope::is_scoped(&rule.namespaces)
            {
                rule.namespaces = vec![namespace.clone()];
            }
        }
    }
    let missing = |rule: String, origin: &str| {
        let message = format!(
            "the handler {name:?} of {location} asks for {rule}, which {origin} does not allow"
        );
        Refusal::new(Reason::CapabilityMissing, message)
    };
    if let Some(rule) = configurator.capabilities.first_missing(&requested) {
        return Err(missing(rule, "spec.capabilities"));
    }
    match ceiling.and_then(|ceiling| ceiling.first_missing(&requested)) {
        Some((rule, origin)) => Err(missing(rule, origin)),
        None => Ok(()),
    }
}
