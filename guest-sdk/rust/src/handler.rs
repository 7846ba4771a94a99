//! Handlers, and the registry that finds them by name.

use crate::bindings::exports::configurator::handler::handler::{
    HandlerDescription, ModuleDescription,
};
use crate::{Accepts, HandlerError, Input, Output, ResourceObject, View};

/// A function with the name under which a Configurator's phases call it.
///
/// ```
/// use configurator_sdk::{Accepts, Handler, HandlerError, Input, Output};
///
/// fn write(input: &Input) -> Result<Output, HandlerError> {
///     Ok(Output::new())
/// }
///
/// const WRITE: Handler = Handler::new("write-config", write)
///     .description("Writes the configuration of each Deployment.")
///     .accepts(Accepts::Batch)
///     .parameters_schema(r#"{"type": "object"}"#);
/// assert_eq!(WRITE.name(), "write-config");
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Handler {
    name: &'static str,
    run: fn(&Input) -> Result<Output, HandlerError>,
    description: &'static str,
    view: View,
    accepts: Accepts,
    parameters_schema: Option<&'static str>,
    capabilities: Option<&'static str>,
}

impl Handler {
    /// Creates a handler that accepts one object and has no [view](Handler::view) or parameter schema.
    pub const fn new(
        name: &'static str,
        run: fn(&Input) -> Result<Output, HandlerError>,
    ) -> Handler {
        Handler {
            name,
            run,
            description: "",
            view: View::None,
            accepts: Accepts::One,
            parameters_schema: None,
            capabilities: None,
        }
    }

    /// Sets the one-sentence description that `configurator inspect` shows.
    #[must_use]
    pub const fn description(mut self, description: &'static str) -> Handler {
        self.description = description;
        self
    }

    /// Sets the view that displays the handler's progress. Default: [`View::None`]. In a [chain](crate#two-modes), only
    /// `configurator inspect` shows the view.
    #[must_use]
    pub const fn view(mut self, view: View) -> Handler {
        self.view = view;
        self
    }

    /// Sets whether the handler accepts one object, a batch, or both. Default: [`Accepts::One`].
    #[must_use]
    pub const fn accepts(mut self, accepts: Accepts) -> Handler {
        self.accepts = accepts;
        self
    }

    /// Sets the JSON Schema for the Configurator's `spec.parameters`. `configurator inspect` shows the schema. The host does not validate
    /// the parameters against it, so the handler must check them.
    #[must_use]
    pub const fn parameters_schema(mut self, schema: &'static str) -> Handler {
        self.parameters_schema = Some(schema);
        self
    }

    /// Declares all capabilities that the handler may need, as JSON in the format of the Configurator's `spec.capabilities`. A host
    /// does not run the module if a Configurator grants less. By default, the handler declares nothing.
    #[must_use]
    pub const fn capabilities(mut self, capabilities: &'static str) -> Handler {
        self.capabilities = Some(capabilities);
        self
    }

    /// Returns the name of the handler.
    pub const fn name(&self) -> &'static str {
        self.name
    }
}

/// The handlers of a module.
#[derive(Clone, Copy, Debug)]
pub struct Registry {
    handlers: &'static [Handler],
}

impl Registry {
    /// Creates a registry of these handlers. Use it in a `static`, so that the checks run at compile time.
    ///
    /// # Panics
    /// Panics if the list is empty, a handler has an empty name, or two handlers have the same name.
    #[allow(
        clippy::indexing_slicing,
        reason = "iterators are not const; the indices are below the length"
    )]
    pub const fn new(handlers: &'static [Handler]) -> Registry {
        assert!(!handlers.is_empty(), "a module needs at least one handler");
        let mut i = 0;
        while i < handlers.len() {
            assert!(!handlers[i].name.is_empty(), "a handler needs a name");
            let mut j = 0;
            while j < i {
                assert!(
                    !str_eq(handlers[i].name, handlers[j].name),
                    "two handlers have the same name"
                );
                j += 1;
            }
            i += 1;
        }
        Registry { handlers }
    }

    /// Returns the handlers in registration order.
    pub const fn handlers(&self) -> &'static [Handler] {
        self.handlers
    }

    /// Calls the handler of this name.
    ///
    /// # Errors
    /// Fails fatally if the handler does not exist or does not accept this input. Also returns any error from the handler.
    pub fn call(&self, name: &str, input: &Input) -> Result<Output, HandlerError> {
        let Some(handler) = self.handlers.iter().find(|handler| handler.name == name) else {
            let known: Vec<&str> = self.handlers.iter().map(Handler::name).collect();
            return Err(HandlerError::fatal(format!(
                "this module has no handler `{name}`; it has: {}",
                known.join(", ")
            )));
        };
        match (handler.accepts, &input.resource_object) {
            (Accepts::One, ResourceObject::Batch(_)) => Err(HandlerError::fatal(format!(
                "handler `{name}` takes one object, and got a batch: remove `chain.batch` from the Configurator"
            ))),
            (Accepts::Batch, ResourceObject::One(_)) => Err(HandlerError::fatal(format!(
                "handler `{name}` takes a batch, and got one object: add `chain.batch` to the Configurator"
            ))),
            _ => (handler.run)(input),
        }
    }

    pub(crate) fn describe(&self) -> ModuleDescription {
        let describe = |handler: &Handler| HandlerDescription {
            name: handler.name.to_owned(),
            description: handler.description.to_owned(),
            view: handler.view,
            accepts: handler.accepts,
            parameters_schema: handler.parameters_schema.map(str::to_owned),
            capabilities: handler.capabilities.map(str::to_owned),
        };
        ModuleDescription {
            handlers: self.handlers.iter().map(describe).collect(),
        }
    }
}

/// Compares two strings in a `const fn`.
#[allow(
    clippy::indexing_slicing,
    reason = "iterators are not const; the index is below both lengths"
)]
const fn str_eq(a: &str, b: &str) -> bool {
    let (a, b) = (a.as_bytes(), b.as_bytes());
    if a.len() != b.len() {
        return false;
    }
    let mut i = 0;
    while i < a.len() {
        if a[i] != b[i] {
            return false;
        }
        i += 1;
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn no_op(_: &Input) -> Result<Output, HandlerError> {
        Ok(Output::new())
    }

    static HANDLERS: Registry = Registry::new(&[
        Handler::new("root", no_op)
            .description("Does nothing.")
            .capabilities(r#"{"secretstore":[]}"#),
        Handler::new("write-all", no_op)
            .accepts(Accepts::Batch)
            .view(View::CheckList),
        Handler::new("either", no_op).accepts(Accepts::Either),
    ]);

    #[test]
    fn the_error_for_an_unknown_handler_lists_the_known_ones() {
        let error = HANDLERS
            .call("rooot", &Input::builder().build())
            .unwrap_err();
        assert!(error.fatal);
        expect_test::expect!["this module has no handler `rooot`; it has: root, write-all, either"]
            .assert_eq(&error.message);
    }

    #[test]
    fn a_call_fails_if_the_handler_does_not_accept_the_input() {
        let one = Input::builder().object("{}").build();
        let batch = Input::builder().batch(["{}", "{}"]).build();
        assert!(HANDLERS.call("root", &one).is_ok());
        assert!(HANDLERS.call("write-all", &batch).is_ok());
        assert!(HANDLERS.call("either", &one).is_ok() && HANDLERS.call("either", &batch).is_ok());
        expect_test::expect![
            "handler `root` takes one object, and got a batch: remove `chain.batch` from the Configurator"
        ]
        .assert_eq(&HANDLERS.call("root", &batch).unwrap_err().message);
        expect_test::expect![
            "handler `write-all` takes a batch, and got one object: add `chain.batch` to the Configurator"
        ]
        .assert_eq(&HANDLERS.call("write-all", &one).unwrap_err().message);
    }

    #[test]
    fn the_description_lists_every_handler() {
        let names: Vec<_> = HANDLERS
            .describe()
            .handlers
            .into_iter()
            .map(|h| (h.name, h.accepts, h.view))
            .collect();
        assert_eq!(
            names,
            [
                ("root".to_owned(), Accepts::One, View::None),
                ("write-all".to_owned(), Accepts::Batch, View::CheckList),
                ("either".to_owned(), Accepts::Either, View::None),
            ]
        );
        let capabilities = HANDLERS
            .describe()
            .handlers
            .into_iter()
            .map(|h| h.capabilities);
        assert_eq!(
            capabilities.collect::<Vec<_>>(),
            [Some(r#"{"secretstore":[]}"#.to_owned()), None, None]
        );
    }

    #[test]
    fn names_are_compared_as_a_whole() {
        assert!(str_eq("root", "root"));
        assert!(!str_eq("root", "roots"));
        assert!(!str_eq("root", "boot"));
    }
}
