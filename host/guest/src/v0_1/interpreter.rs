//! The bindings of `configurator:interpreter/program`, which `host/build/src/interpreter.wit` defines.

use std::sync::Arc;

use wasmtime::Store;
use wasmtime::component::Instance;

use super::{Export, HandleError, PreparedModule};
use crate::state::CallState;

const INTERFACE: &str = "configurator:interpreter/program@0.1.0";

/// The maximum length of an interpreter's error message, in bytes. The author's code chooses it, and a status shows it.
const MAX_MESSAGE: usize = 2 << 10;

type Files = Vec<(String, String)>;
type Compile = Export<(Files,), (Result<String, String>,)>;
type Start = Export<(Arc<str>,), (Result<(), String>,)>;

/// A module that runs text.
#[derive(Clone)]
pub(crate) struct Interpreter {
    module: PreparedModule,
    compile: Compile,
    start: Start,
}

/// Text that an interpreter has translated.
#[derive(Clone)]
pub(crate) struct Program {
    code: Arc<str>,
    start: Start,
}

impl Interpreter {
    /// Looks up the exports and checks their types.
    pub(crate) fn new(module: PreparedModule) -> wasmtime::Result<Self> {
        Ok(Self {
            compile: Export::of_interface(&module.instance, INTERFACE, "compile")?,
            start: Export::of_interface(&module.instance, INTERFACE, "start")?,
            module,
        })
    }

    /// Translates files in a new instance. The inner error describes a mistake in them.
    pub(crate) async fn compile(
        self,
        store: &mut Store<CallState>,
        files: Files,
    ) -> Result<Result<Program, String>, HandleError> {
        let instance = self.module.new_instance(store).await?;
        let function = self.compile.get(store, &instance)?;
        let (code,) = function.call_async(store, (files,)).await?;
        Ok(code.map_err(shortened).map(|code| Program {
            code: code.into(),
            start: self.start,
        }))
    }

    /// Runs a program's top-level code in a new instance. The inner error describes its exception.
    pub(crate) async fn try_start(
        self,
        store: &mut Store<CallState>,
        program: Program,
    ) -> Result<Result<(), String>, HandleError> {
        let instance = self.module.new_instance(store).await?;
        Ok(program.start(store, &instance).await?)
    }

    /// Returns a module whose instances start with this program.
    pub(crate) fn with(self, program: Program) -> PreparedModule {
        PreparedModule {
            program: Some(program),
            ..self.module
        }
    }
}

impl Program {
    pub(crate) fn code(&self) -> &str {
        &self.code
    }

    /// Runs the top-level code. A built module has run it at build time, so its log lines are no part of a call.
    pub(super) async fn start(
        &self,
        store: &mut Store<CallState>,
        instance: &Instance,
    ) -> wasmtime::Result<Result<(), String>> {
        let function = self.start.get(store, instance)?;
        let state = store.data_mut();
        let muted = state.log.muted();
        let log = std::mem::replace(&mut state.log, muted);
        let reads = state.reads.take();
        let code = Arc::clone(&self.code);
        // After a trap, the muted log stays, because the fault shows its end.
        let (started,) = function.call_async(&mut *store, (code,)).await?;
        let state = store.data_mut();
        (state.log, state.reads) = (log, reads);
        Ok(started.map_err(shortened))
    }
}

fn shortened(mut message: String) -> String {
    if message.len() > MAX_MESSAGE {
        message.truncate(message.floor_char_boundary(MAX_MESSAGE));
        message.push('…');
    }
    message
}
