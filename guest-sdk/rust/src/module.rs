//! The macro that turns a crate into a module.

/// Turns the crate into a module with these handlers.
///
/// Each handler is an expression of type [`Handler`](crate::Handler). The macro defines `HANDLERS`, a [`Registry`](crate::Registry) through
/// which tests can call handlers by name. On wasm32, it also exports `describe` and `handle`. Invoke it once, at the root of a crate with
/// `crate-type = ["cdylib", "rlib"]`.
///
/// An empty list, or two handlers with the same name, is a compile error:
///
/// ```compile_fail
/// # use configurator_sdk::{Handler, HandlerError, Input, Output};
/// # fn root(_: &Input) -> Result<Output, HandlerError> { Ok(Output::new()) }
/// configurator_sdk::module! {
///     handlers: [Handler::new("root", root), Handler::new("root", root)],
/// }
/// # fn main() {}
/// ```
///
/// A function with the wrong signature is also a compile error. The compiler shows the expected signature,
/// `fn(&Input) -> Result<Output, HandlerError>`:
///
/// ```compile_fail
/// # use configurator_sdk::{Handler, HandlerError, Input, Output};
/// # fn root(_: Input) -> Output { Output::new() }
/// configurator_sdk::module! {
///     handlers: [Handler::new("root", root)],
/// }
/// # fn main() {}
/// ```
#[macro_export]
macro_rules! module {
    (handlers: [$($handler:expr),* $(,)?] $(,)?) => {
        /// The handlers of this module, in the order in which `describe` lists them.
        pub static HANDLERS: $crate::Registry = $crate::Registry::new(&[$($handler),*]);

        #[cfg(target_arch = "wasm32")]
        #[allow(unsafe_code, reason = "exported symbols")]
        const _: () = {
            struct Module;

            impl $crate::export::Guest for Module {
                fn describe() -> $crate::export::ModuleDescription {
                    $crate::export::describe(&HANDLERS)
                }

                fn handle(
                    handler: ::std::string::String,
                    input: $crate::Input,
                ) -> ::std::result::Result<$crate::Output, $crate::HandlerError> {
                    $crate::export::with_triggers(input, |input| {
                        $crate::export::handle(&HANDLERS, &handler, input)
                    })
                }
            }

            $crate::bindings::export!(Module with_types_in $crate::bindings);
        };
    };
}

/// Internal functions that the expansion of [`module!`](crate::module) calls. Do not call them directly.
pub mod export {
    use crate::bindings::exports::configurator::handler::handler::HandlerDescription;
    pub use crate::bindings::exports::configurator::handler::handler::{Guest, ModuleDescription};
    pub use crate::trigger::with_triggers;
    use crate::{Accepts, HandlerError, Input, Output, Registry, View};

    /// Implements the export `describe`.
    pub fn describe(registry: &Registry) -> ModuleDescription {
        install_panic_hook();
        let mut description = registry.describe();
        description.handlers.push(HandlerDescription {
            name: "configurator.dev/features".to_owned(),
            description: "fresh-random explicit-random triggers last-tick".to_owned(),
            view: View::None,
            accepts: Accepts::One,
            parameters_schema: None,
            capabilities: None,
        });
        description
    }

    /// Implements the export `handle`.
    pub fn handle(
        registry: &Registry,
        handler: &str,
        input: &Input,
    ) -> Result<Output, HandlerError> {
        install_panic_hook();
        registry.call(handler, input)
    }

    fn install_panic_hook() {
        #[cfg(target_arch = "wasm32")]
        crate::panic_hook::install();
    }
}
