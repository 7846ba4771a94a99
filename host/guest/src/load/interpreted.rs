//! Loads text as a module. All modules of a language share the machine code and the initial memory of its interpreter, but no instance.

use std::sync::{Arc, Mutex, PoisonError};

use configurator_background::owners::Owner;
use configurator_core::handler::CallFault;

use super::{Linked, LoadError, Loader};
use crate::bytes::ModuleBytes;
use crate::call::Caller;
use crate::module::Module;
use crate::source::{Interpreters, Source, SourceLanguage};
use crate::v0_1::{Interpreter, PreparedModule};

/// The interpreters that the runtime has compiled. Each has its own lock, so that one language never waits for the other.
pub(super) struct CompiledInterpreters {
    provider: Interpreters,
    javascript: Mutex<Option<(Linked, Interpreter)>>,
    python: Mutex<Option<(Linked, Interpreter)>>,
}

impl CompiledInterpreters {
    pub(super) const fn new(provider: Interpreters) -> Self {
        Self {
            provider,
            javascript: Mutex::new(None),
            python: Mutex::new(None),
        }
    }
}

impl Loader {
    /// Loads the text that `bytes` encode. Its translation takes a turn like any compilation.
    pub(super) fn load_source(
        &self,
        caller: &Caller,
        owner: Owner,
        source: &Source,
        bytes: &ModuleBytes,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        let language = source.language;
        let unavailable = |reason: String| LoadError::Host {
            name: name.into(),
            message: format!("the interpreter for {language} is unavailable: {reason}"),
        };
        let (mut linked, interpreter) = self.interpreter(owner, language).map_err(unavailable)?;
        let digest = *bytes.digest();
        let _turn = match self.queue.take(owner, digest, || self.find(&digest)) {
            Ok(turn) => turn,
            Err(module) => return Ok(module),
        };
        linked.pre = self.translate(caller, interpreter, source, name)?;
        self.finish(caller, linked, bytes, name)
    }

    /// Returns the interpreter of a language. The limits on the size of modules do not apply, because it is part of the host.
    fn interpreter(
        &self,
        owner: Owner,
        language: SourceLanguage,
    ) -> Result<(Linked, Interpreter), String> {
        let slot = match language {
            SourceLanguage::JavaScript => &self.interpreters.javascript,
            SourceLanguage::Python => &self.interpreters.python,
        };
        let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(loaded) = &*slot {
            return Ok(loaded.clone());
        }
        let file = language.interpreter_file();
        let bytes = ModuleBytes::from(self.interpreters.provider.read(language)?);
        let digest = bytes.digest();
        let component = match self.cached(digest) {
            Some(component) => component,
            None => {
                tracing::info!(%language, "compiling the interpreter; this takes some seconds, once");
                let _turn = self.queue.take(owner, *digest, || None::<()>);
                self.compile(&bytes, digest, file)
                    .map_err(|error| error.to_string())?
            }
        };
        let linked = self
            .link(&component, file)
            .map_err(|error| error.to_string())?;
        let interpreter = Interpreter::new(linked.pre.clone())
            .map_err(|error| format!("{file} is not this host's interpreter: {error:#}"))?;
        Ok(slot.insert((linked, interpreter)).clone())
    }

    /// Translates the text, and tries its top-level code.
    fn translate(
        &self,
        caller: &Caller,
        interpreter: Interpreter,
        source: &Source,
        name: &str,
    ) -> Result<PreparedModule, LoadError> {
        let invalid = |message: String| LoadError::Source {
            name: name.into(),
            message,
        };
        let failed = |step: &str, fault: CallFault| match fault {
            CallFault::Host { message } => LoadError::Host {
                name: name.into(),
                message,
            },
            fault => invalid(format!("{step} did not finish: {fault}")),
        };
        let (program, _) = caller
            .at_load(&self.limits, |store| {
                Box::pin(interpreter.clone().compile(store, source.files.clone()))
            })
            .map_err(|fault| failed("its translation", fault))?;
        let program = program.map_err(invalid)?;
        let (started, _) = caller
            .at_load(&self.limits, |store| {
                Box::pin(interpreter.clone().try_start(store, program.clone()))
            })
            .map_err(|fault| failed("its top-level code", fault))?;
        started.map_err(invalid)?;
        Ok(interpreter.with(program))
    }
}
