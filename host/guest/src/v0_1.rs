//! The bindings of `configurator:handler@0.1`. Their types stay in this module, and the rest of the crate uses the core's types.

mod from_guest;

mod interpreter;

mod read_options;

mod to_guest;

use std::marker::PhantomData;

use configurator_core::handler::{
    CallFault, CallLimits, HandlerInput, HandlerOutput, ModuleDescription,
};
use wasmtime::component::types::ComponentItem;
use wasmtime::component::{
    ComponentExportIndex, ComponentNamedList, HasSelf, Instance, InstancePre, Lift, Linker, Lower,
    TypedFunc,
};
use wasmtime::{Engine, Store};

pub(crate) use self::interpreter::{Interpreter, Program};
use crate::features::Features;
use crate::log::{LogLevel, LogLine};
use crate::state::CallState;
use crate::{origin, wasi};

#[allow(
    missing_docs,
    clippy::pedantic,
    reason = "generated code that is not public"
)]
mod bindings {
    wasmtime::component::bindgen!({
        path: "../../wit",
        world: "configurator",
        imports: { "configurator:handler/cached-reads": async | trappable },
    });
}

use bindings::configurator::handler::{cached_reads, log as wit_log};
use bindings::exports::configurator::handler::handler as wit;

/// The exported interface without its version.
pub(crate) const EXPORT: &str = "configurator:handler/handler";

/// The imported interfaces without their versions.
pub(crate) const IMPORTS: [&str; 5] = [
    "configurator:handler/cached-reads",
    "configurator:handler/desired",
    "configurator:handler/log",
    "configurator:handler/requests",
    "configurator:handler/types",
];

/// Versions of the package that these bindings serve.
pub(crate) const VERSION: &str = "0.1";

/// A module of this version, ready to be instantiated.
#[derive(Clone)]
pub(crate) struct PreparedModule {
    instance: InstancePre<CallState>,
    describe: Export<(), (wit::ModuleDescription,)>,
    handle: Export<HandleParams, HandleReturn>,
    /// The text that the module runs, if it is an interpreter.
    program: Option<Program>,
}

type HandleParams = (String, wit::HandlerInput);
type HandleReturn = (Result<wit::HandlerOutput, wit::HandlerError>,);

/// A type-checked function of a component.
///
/// The bindings would check the types of all exports for every instance, which costs as much as calling a small handler.
struct Export<Params, Return> {
    index: ComponentExportIndex,
    types: PhantomData<fn(Params) -> Return>,
}

impl<Params, Return> Clone for Export<Params, Return> {
    fn clone(&self) -> Self {
        Self { ..*self }
    }
}

/// An instance that is ready for calls.
pub(crate) struct LiveInstance(TypedFunc<HandleParams, HandleReturn>);

/// The reason why [`LiveInstance::handle`] produced no output.
pub(crate) enum HandleError {
    /// The guest trapped, or the host could not read its return value.
    Wasm(wasmtime::Error),
    /// Any other failure.
    Fault(CallFault),
}

impl PreparedModule {
    /// Returns a linker with the imports that modules of this world may use.
    pub(crate) fn linker(engine: &Engine) -> wasmtime::Result<Linker<CallState>> {
        let mut linker = Linker::new(engine);
        wasi::add_to_linker(&mut linker)?;
        bindings::Configurator::add_to_linker::<_, HasSelf<CallState>>(&mut linker, |state| state)?;
        Ok(linker)
    }

    /// Looks up the exports and checks their types.
    pub(crate) fn new(instance: InstancePre<CallState>) -> wasmtime::Result<Self> {
        Ok(Self {
            describe: Export::type_checked(&instance, "describe")?,
            handle: Export::type_checked(&instance, "handle")?,
            instance,
            program: None,
        })
    }

    pub(crate) const fn has_program(&self) -> bool {
        self.program.is_some()
    }

    async fn new_instance(&self, store: &mut Store<CallState>) -> Result<Instance, HandleError> {
        let instance = self.instance.instantiate_async(&mut *store).await?;
        if let Some(program) = &self.program {
            // The box keeps the calls of built modules small.
            let started = Box::pin(program.start(store, &instance)).await?;
            started.map_err(|message| CallFault::Trap { message })?;
        }
        Ok(instance)
    }

    /// Calls `describe` in a new instance.
    pub(crate) async fn describe(
        self,
        store: &mut Store<CallState>,
        limit: u64,
    ) -> Result<ModuleDescription, HandleError> {
        let instance = self.new_instance(store).await?;
        let function = self.describe.get(&mut *store, &instance)?;
        let (description,) = function.call_async(&mut *store, ()).await?;
        Ok(from_guest::module_description(description, limit)?)
    }

    /// Creates a new instance.
    pub(crate) async fn instantiate(
        &self,
        store: &mut Store<CallState>,
    ) -> Result<LiveInstance, HandleError> {
        let instance = self.new_instance(store).await?;
        Ok(LiveInstance(self.handle.get(store, &instance)?))
    }
}

impl LiveInstance {
    /// Calls a handler.
    pub(crate) async fn handle(
        &self,
        store: &mut Store<CallState>,
        handler: &str,
        input: &HandlerInput,
        limits: &CallLimits,
        features: Features,
    ) -> Result<HandlerOutput, HandleError> {
        let mut input = to_guest::handler_input(input);
        input
            .pass_through_args
            .retain(|(name, _)| origin::is_visible(name, features));
        let params = (handler.into(), input);
        let (output,) = self.0.call_async(&mut *store, params).await?;
        Ok(from_guest::handler_output(output, limits)?)
    }
}

impl<Params, Return> Export<Params, Return>
where
    Params: ComponentNamedList + Lower,
    Return: ComponentNamedList + Lift,
{
    fn type_checked(instance: &InstancePre<CallState>, name: &str) -> wasmtime::Result<Self> {
        Self::of_interface(instance, &format!("{EXPORT}@{VERSION}.0"), name)
    }

    fn of_interface(
        instance: &InstancePre<CallState>,
        interface: &str,
        name: &str,
    ) -> wasmtime::Result<Self> {
        let component = instance.component();
        let missing = || wasmtime::Error::msg(format!("it has no function {name:?}"));
        let (_, interface) = component.get_export(None, interface).ok_or_else(missing)?;
        let Some((ComponentItem::ComponentFunc(function), index)) =
            component.get_export(Some(&interface), name)
        else {
            return Err(missing());
        };
        function
            .typecheck::<Params, Return>(&instance.instance_type())
            .map_err(|error| {
                wasmtime::Error::msg(format!(
                    "the function {name:?} has the wrong type: {error:#}"
                ))
            })?;
        Ok(Self {
            index,
            types: PhantomData,
        })
    }

    /// Returns the function from an instance of the checked component.
    #[allow(
        unsafe_code,
        reason = "the type is not checked again with every instance"
    )]
    fn get(
        &self,
        store: &mut Store<CallState>,
        instance: &Instance,
    ) -> wasmtime::Result<TypedFunc<Params, Return>> {
        let function = instance
            .get_func(store, self.index)
            .ok_or_else(|| wasmtime::Error::msg("the export is missing"))?;
        // SAFETY: `type_checked` has verified that this export of the component has these types.
        Ok(unsafe { TypedFunc::new_unchecked(function) })
    }
}

impl From<wasmtime::Error> for HandleError {
    fn from(error: wasmtime::Error) -> Self {
        Self::Wasm(error)
    }
}

impl From<CallFault> for HandleError {
    fn from(fault: CallFault) -> Self {
        Self::Fault(fault)
    }
}

impl bindings::configurator::handler::types::Host for CallState {}

impl bindings::configurator::handler::desired::Host for CallState {}
impl bindings::configurator::handler::requests::Host for CallState {}

impl cached_reads::Host for CallState {
    async fn try_read(
        &mut self,
        reads: Vec<cached_reads::ResourceRequest>,
    ) -> wasmtime::Result<Option<Vec<cached_reads::RequestResult>>> {
        let Some(port) = self.reads.take() else {
            return Ok(None);
        };
        let suspension = from_guest::suspension(reads, &port.limits)?;
        let Some(answers) = port.ask(suspension, self.cost()).await else {
            return Ok(None);
        };
        self.reads = Some(port);
        Ok(Some(answers.iter().map(to_guest::request_result).collect()))
    }
}

impl wit_log::Host for CallState {
    fn log(&mut self, level: wit_log::Level, message: String, fields: Vec<(String, String)>) {
        self.log.line(LogLine {
            level: match level {
                wit_log::Level::Trace => LogLevel::Trace,
                wit_log::Level::Debug => LogLevel::Debug,
                wit_log::Level::Info => LogLevel::Info,
                wit_log::Level::Warn => LogLevel::Warn,
                wit_log::Level::Error => LogLevel::Error,
            },
            message,
            fields,
        });
    }
}
