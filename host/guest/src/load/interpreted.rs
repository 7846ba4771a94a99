//! Loads text or a chart as a module. All modules of an interpreter share its machine code and its initial memory, but no instance.

use std::sync::{Arc, Mutex, PoisonError};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_background::owners::Owner;
use configurator_core::handler::{CallFault, CallLimits};

use super::{Linked, LoadError, Loader};
use crate::bytes::ModuleBytes;
use crate::call::Caller;
use crate::chart::{self, ChartMetadata};
use crate::digest::Digest;
use crate::module::Module;
use crate::source::{Interpreters, Source, SourceLanguage};
use crate::v0_1::{Interpreter, Program};

/// The maximum size of a chart, in bytes. Its interpreter applies the same limit to the unpacked files.
const MAX_CHART_SIZE: usize = 32 << 20;
/// The time for unpacking a chart, as a multiple of the time for any other step of a load.
const CHART_DEADLINES: u32 = 4;

/// The interpreters that the runtime has compiled. Each has its own lock, so that one never waits for another.
pub(super) struct CompiledInterpreters {
    provider: Interpreters,
    javascript: Mutex<Slot>,
    python: Mutex<Slot>,
    chart: Mutex<Slot>,
}

#[derive(Default)]
struct Slot {
    loaded: Option<(Linked, Interpreter)>,
    /// The file that has exceeded the compiler's limits, and the error. Each retry of each module would otherwise occupy a compiler.
    too_expensive: Option<(Digest, String)>,
}

impl CompiledInterpreters {
    pub(super) fn new(provider: Interpreters) -> Self {
        Self {
            provider,
            javascript: Mutex::default(),
            python: Mutex::default(),
            chart: Mutex::default(),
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
        let slot = match language {
            SourceLanguage::JavaScript => &self.interpreters.javascript,
            SourceLanguage::Python => &self.interpreters.python,
        };
        let read = || self.interpreters.provider.read(language);
        let (mut linked, interpreter) = self
            .interpreter(owner, slot, language.interpreter_file(), read)
            .map_err(|reason| unavailable(name, &language.to_string(), &reason))?;
        let digest = *bytes.digest();
        let _turn = match self.queue.take(owner, digest, || self.find(&digest)) {
            Ok(turn) => turn,
            Err(module) => return Ok(module),
        };
        let files = || source.files.clone();
        let program = translate(caller, &self.limits, &interpreter, files, name)?;
        linked.pre = interpreter.with(program);
        self.finish(caller, linked, bytes, name)
    }

    /// Loads the archive of a chart. Unpacking it takes a turn like any compilation.
    pub(super) fn load_chart(
        &self,
        caller: &Caller,
        owner: Owner,
        bytes: &ModuleBytes,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        if bytes.len() > MAX_CHART_SIZE {
            return Err(LoadError::Source {
                name: name.into(),
                message: format!(
                    "the chart is larger than {} MiB; list the files that it does not need in .helmignore",
                    MAX_CHART_SIZE >> 20
                ),
            });
        }
        let slot = &self.interpreters.chart;
        let read = || self.interpreters.provider.read_chart();
        let (mut linked, interpreter) = self
            .interpreter(owner, slot, chart::INTERPRETER_FILE, read)
            .map_err(|reason| unavailable(name, "Helm charts", &reason))?;
        let digest = *bytes.digest();
        let _turn = match self.queue.take(owner, digest, || self.find(&digest)) {
            Ok(turn) => turn,
            Err(module) => return Ok(module),
        };
        let limits = CallLimits {
            deadline: self.limits.deadline.saturating_mul(CHART_DEADLINES),
            // A guest can transfer four times its output size, so the program can have twice the size of the files.
            output_size: MAX_CHART_SIZE as u64 / 2,
            ..self.limits
        };
        let files = || vec![("chart".to_owned(), BASE64_STANDARD.encode(&**bytes))];
        let program = translate(caller, &limits, &interpreter, files, name)?;
        linked.chart = Some(ChartMetadata::of_program(program.code()));
        linked.pre = interpreter.with(program);
        self.finish(caller, linked, bytes, name)
    }

    /// Returns the interpreter of a slot. The limits on the size of modules do not apply, because it is part of the host.
    fn interpreter(
        &self,
        owner: Owner,
        slot: &Mutex<Slot>,
        file: &str,
        read: impl FnOnce() -> Result<Vec<u8>, String>,
    ) -> Result<(Linked, Interpreter), String> {
        let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(loaded) = &slot.loaded {
            return Ok(loaded.clone());
        }
        let bytes = ModuleBytes::from(read()?);
        let digest = bytes.digest();
        let component = match (self.cached(digest), &slot.too_expensive) {
            (Some(component), _) => component,
            (None, Some((refused, error))) if refused == digest => return Err(error.clone()),
            (None, _) => {
                tracing::info!(
                    file,
                    "compiling the interpreter; this can take a minute, once"
                );
                let _turn = self.queue.take(owner, *digest, || None::<()>);
                let compiled = self.compile(&bytes, digest, file);
                if let Err(error @ LoadError::TooExpensive { .. }) = &compiled {
                    slot.too_expensive = Some((*digest, error.to_string()));
                }
                compiled.map_err(|error| error.to_string())?
            }
        };
        let linked = self
            .link(&component, file)
            .map_err(|error| error.to_string())?;
        let interpreter = Interpreter::new(linked.pre.clone())
            .map_err(|error| format!("{file} is not this host's interpreter: {error:#}"))?;
        Ok(slot.loaded.insert((linked, interpreter)).clone())
    }
}

fn unavailable(name: &str, language: &str, reason: &str) -> LoadError {
    LoadError::Host {
        name: name.into(),
        message: format!("the interpreter for {language} is unavailable: {reason}"),
    }
}

/// Translates the files, and tries their top-level code.
fn translate(
    caller: &Caller,
    limits: &CallLimits,
    interpreter: &Interpreter,
    files: impl Fn() -> Vec<(String, String)> + Sync,
    name: &str,
) -> Result<Program, LoadError> {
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
        .at_load(limits, |store| {
            Box::pin(interpreter.clone().compile(store, files()))
        })
        .map_err(|fault| failed("its translation", fault))?;
    let program = program.map_err(invalid)?;
    let (started, _) = caller
        .at_load(limits, |store| {
            Box::pin(interpreter.clone().try_start(store, program.clone()))
        })
        .map_err(|fault| failed("its top-level code", fault))?;
    started.map_err(invalid)?;
    Ok(program)
}
