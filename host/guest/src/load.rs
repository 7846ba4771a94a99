//! Loads bytes as a module, or explains why they are unusable.

mod interpreted;

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use configurator_background::owners::Owner;
use configurator_core::handler::{CallFault, CallLimits, ModuleDescription};
use wasmtime::component::{Component, Linker};

use self::interpreted::CompiledInterpreters;
use crate::bytes::ModuleBytes;
use crate::cache::ModuleCache;
use crate::call::Caller;
use crate::chart::{ChartMetadata, is_chart};
use crate::code_size::{self, CodeLimits, CodeTooLarge};
use crate::compile_queue::CompileQueue;
use crate::compiler::{CompileError, Compiler, EngineOptions};
use crate::digest::Digest;
use crate::features::Features;
use crate::instance_size::InstanceLimits;
use crate::module::{Module, ModuleMetadata};
use crate::options::GuestOptions;
use crate::source::Source;
use crate::state::CallState;
use crate::v0_1;
use crate::wasi;

/// The world that a module must implement, as error messages name it.
const WORLD: &str = "configurator:handler/configurator@0.1.0";

/// The reason why the host cannot load a file as a module. Each message starts with the name that the caller gave the file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LoadError {
    /// The bytes are not WebAssembly.
    #[error(
        "{name} is not a WebAssembly file: {found}. A module is a component of the world {WORLD}"
    )]
    NotWasm {
        /// The name of the file.
        name: String,
        /// A description of the file's actual content.
        found: String,
    },
    /// The file is a core module.
    #[error(
        "{name} is a core WebAssembly module, not a component. Convert it with `wasm-tools component new`"
    )]
    CoreModule {
        /// The name of the file.
        name: String,
    },
    /// The component is malformed, or uses a feature that the host has disabled.
    #[error("{name} is not a valid component: {message}")]
    Invalid {
        /// The name of the file.
        name: String,
        /// The error message from wasmtime.
        message: String,
    },
    /// The component does not export the handler interface.
    #[error(
        "{name} is a component of another world: it does not export configurator:handler/handler. It exports: {exports}. A module implements the world {WORLD}"
    )]
    WorldMismatch {
        /// The name of the file.
        name: String,
        /// The component's exports.
        exports: String,
    },
    /// The component is for another version of the package.
    #[error(
        "{name} is built for configurator:handler@{found}; this host runs {}.x. Build it against a supported version, or use a newer host",
        v0_1::VERSION
    )]
    VersionMismatch {
        /// The name of the file.
        name: String,
        /// The version that it exports.
        found: String,
    },
    /// The export has the right name but different types.
    #[error(
        "{name} does not implement {WORLD}: {message}. Build it against the wit folder of this version"
    )]
    TypeMismatch {
        /// The name of the file.
        name: String,
        /// A description of the item that differs.
        message: String,
    },
    /// The component has imports that the host does not offer.
    #[error(
        "{name} imports {imports}, which the host does not offer: a module may import only logging, cached reads and WASI 0.2, without file or network access. If it was built with a newer SDK, upgrade the host"
    )]
    UnsupportedImports {
        /// The name of the file.
        name: String,
        /// The imports, separated by commas.
        imports: String,
    },
    /// The file is too large.
    #[error("{name} has {size} bytes; the host's max_module_size allows {limit}")]
    TooLarge {
        /// The name of the file.
        name: String,
        /// The size of the file, in bytes.
        size: u64,
        /// The limit, in bytes.
        limit: u64,
    },
    /// The code of the component exceeds a limit.
    #[error("{name} cannot be compiled: {reason}")]
    CodeTooLarge {
        /// The name of the file.
        name: String,
        /// The exceeded limit.
        reason: CodeTooLarge,
    },
    /// Compiling the component exceeds a limit.
    #[error("{name} cannot be compiled: {message}")]
    TooExpensive {
        /// The name of the file.
        name: String,
        /// The exceeded limit, and how to fix the problem.
        message: String,
    },
    /// The component exceeds the resource limits of an instance.
    #[error("{name} does not fit into an instance of this host: {message}")]
    ExceedsLimits {
        /// The name of the file.
        name: String,
        /// The required amount and the limit.
        message: String,
    },
    /// `describe` failed.
    #[error("{name} failed to list its handlers: {fault}")]
    Describe {
        /// The name of the file.
        name: String,
        /// The fault that ended the call.
        fault: CallFault,
    },
    /// `describe` lists no handler, two handlers with the same name, or a handler without a name.
    #[error("{name} has an invalid description: {message}")]
    Description {
        /// The name of the file.
        name: String,
        /// The problem with the description.
        message: String,
    },
    /// The host itself failed.
    #[error("{name} could not be loaded: {message}")]
    Host {
        /// The name of the file.
        name: String,
        /// The cause of the failure.
        message: String,
    },
    /// A module that is given as text has a syntax error, or its top-level code fails. Or a chart is invalid.
    #[error("{name} has an error: {message}")]
    Source {
        /// The name of the module.
        name: String,
        /// The mistake. Starts with the file and the line, if they are known.
        message: String,
    },
}

/// A component whose imports and exports fit the host.
#[derive(Clone)]
struct Linked {
    pre: v0_1::PreparedModule,
    version: String,
    imports: Vec<String>,
    chart: Option<ChartMetadata>,
}

/// The loader of modules, which also tracks the modules in use.
pub(crate) struct Loader {
    linker: Linker<CallState>,
    cache: Option<ModuleCache>,
    limits: CallLimits,
    max_size: u64,
    code: CodeLimits,
    instance: InstanceLimits,
    compiler: Compiler,
    engine_options: EngineOptions,
    queue: CompileQueue,
    on_compile: Option<fn(&str, usize)>,
    interpreters: CompiledInterpreters,
    loaded: Mutex<HashMap<Digest, Weak<Module>>>,
}

impl Loader {
    /// Creates a loader that compiles modules for the linker's engine.
    pub(crate) fn new(
        linker: Linker<CallState>,
        cache: Option<ModuleCache>,
        options: &GuestOptions,
    ) -> Self {
        Self {
            linker,
            cache,
            limits: options.describe,
            max_size: options.max_module_size,
            code: options.code,
            instance: InstanceLimits::new(options),
            compiler: match options.functions {
                Some(_) => Compiler::InProcess,
                None => options.compiler.clone(),
            },
            engine_options: EngineOptions {
                memory: options.memory,
                stack: options.stack,
            },
            queue: CompileQueue::new(options.parallel_compilations),
            on_compile: options.on_compile,
            interpreters: CompiledInterpreters::new(options.interpreters.clone()),
            loaded: Mutex::new(HashMap::new()),
        }
    }

    /// Loads a module, or returns it if it is already loaded. Blocks while it waits for a turn in the compile queue, and during the
    /// compilation.
    pub(crate) fn load(
        &self,
        caller: &Caller,
        owner: Owner,
        bytes: &ModuleBytes,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        check_kind(bytes, name, self.max_size)?;
        let digest = *bytes.digest();
        if let Some(module) = self.find(&digest) {
            return Ok(module);
        }
        if is_chart(bytes) {
            return self.load_chart(caller, owner, bytes, name);
        }
        if let Some(source) = Source::decode(bytes) {
            return self.load_source(caller, owner, &source, bytes, name);
        }
        // A module that is compiled already needs no turn.
        if let Some(component) = self.cached(&digest) {
            return self.finish(caller, self.link(&component, name)?, bytes, name);
        }
        code_size::check(bytes, &self.code).map_err(|reason| LoadError::CodeTooLarge {
            name: name.into(),
            reason,
        })?;
        self.instance
            .check(bytes)
            .map_err(|message| LoadError::ExceedsLimits {
                name: name.into(),
                message,
            })?;
        let turn = match self.queue.take(owner, digest, || self.find(&digest)) {
            Ok(turn) => turn,
            Err(module) => return Ok(module),
        };
        let component = match self.cached(&digest) {
            Some(component) => component,
            None => self.compile(bytes, &digest, name)?,
        };
        let module = self.finish(caller, self.link(&component, name)?, bytes, name);
        // From now on, waiting loads of the same module find it.
        drop(turn);
        module
    }

    /// Checks a component and records it as loaded. If another thread loaded it first, returns that thread's module.
    fn finish(
        &self,
        caller: &Caller,
        linked: Linked,
        bytes: &ModuleBytes,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        let digest = *bytes.digest();
        let module = Arc::new(self.check(caller, linked, digest, bytes.len(), name)?);
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(module) = loaded.get(&digest).and_then(Weak::upgrade) {
            return Ok(module);
        }
        loaded.retain(|_, module| module.strong_count() > 0);
        loaded.insert(digest, Arc::downgrade(&module));
        Ok(module)
    }

    /// Returns how many modules wait to be compiled.
    pub(crate) fn waiting(&self) -> usize {
        self.queue.waiting()
    }

    pub(crate) fn find(&self, digest: &Digest) -> Option<Arc<Module>> {
        let loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        loaded.get(digest).and_then(Weak::upgrade)
    }

    /// Returns the component from the cache, if present. Its code is memory-mapped, and shared with the page cache.
    fn cached(&self, digest: &Digest) -> Option<Component> {
        self.cache.as_ref()?.get(self.linker.engine(), digest)
    }

    fn compile(&self, bytes: &[u8], digest: &Digest, name: &str) -> Result<Component, LoadError> {
        if let Some(on_compile) = self.on_compile {
            on_compile(name, bytes.len());
        }
        let engine = self.linker.engine();
        let compiled = self.compiler.compile(engine, &self.engine_options, bytes);
        let compiled = compiled.map_err(|error| {
            let name = name.into();
            match error {
                CompileError::Refused(message) if message.contains("exceeds the") => {
                    LoadError::ExceedsLimits { name, message }
                }
                CompileError::Refused(message) => LoadError::Invalid { name, message },
                CompileError::TooExpensive(message) => LoadError::TooExpensive { name, message },
                CompileError::Host(message) => LoadError::Host { name, message },
            }
        })?;
        if let Some(cache) = &self.cache {
            cache.put(digest, &compiled);
        }
        Ok(self.cached(digest).unwrap_or(compiled))
    }

    fn link(&self, component: &Component, name: &str) -> Result<Linked, LoadError> {
        let version = check_exports(component, name)?;
        let imports = check_imports(component, name)?;
        let pre = wasi::linker_for(component, &self.linker)
            .and_then(|linker| linker.instantiate_pre(component))
            .and_then(v0_1::PreparedModule::new)
            .map_err(|error| LoadError::TypeMismatch {
                name: name.into(),
                message: format!("{error:#}"),
            })?;
        Ok(Linked {
            pre,
            version,
            imports,
            chart: None,
        })
    }

    fn check(
        &self,
        caller: &Caller,
        linked: Linked,
        digest: Digest,
        size: usize,
        name: &str,
    ) -> Result<Module, LoadError> {
        let Linked {
            pre,
            version,
            imports,
            chart,
        } = linked;
        let (mut description, memory) = caller
            .at_load(&self.limits, |store| {
                Box::pin(pre.clone().describe(store, self.limits.output_size))
            })
            .map_err(|fault| LoadError::Describe {
                name: name.into(),
                fault,
            })?;
        let features = Features::take(&mut description, &imports);
        check_description(&description).map_err(|message| LoadError::Description {
            name: name.into(),
            message,
        })?;
        let metadata = ModuleMetadata {
            digest,
            size,
            version,
            imports,
            description,
            features,
            chart,
        };
        Ok(Module {
            metadata,
            pre,
            idle: Arc::clone(&caller.idle),
            memory: memory.into(),
        })
    }
}

fn check_kind(bytes: &[u8], name: &str, max_size: u64) -> Result<(), LoadError> {
    let name = || name.to_owned();
    let not_wasm = |found: &str| LoadError::NotWasm {
        name: name(),
        found: found.into(),
    };
    if bytes.len() as u64 > max_size {
        return Err(LoadError::TooLarge {
            name: name(),
            size: bytes.len() as u64,
            limit: max_size,
        });
    }
    match bytes {
        _ if is_chart(bytes) => Ok(()),
        [] => Err(not_wasm("it is empty")),
        [0, b'a', b's', b'm', 1, 0, 0, 0, ..] => Err(LoadError::CoreModule { name: name() }),
        [0, b'a', b's', b'm', _, _, _, _, ..] => Ok(()),
        [b'(', ..] => Err(not_wasm(
            "it seems to be WebAssembly text; convert it with `wasm-tools parse`",
        )),
        [0x7f, b'E', b'L', b'F', ..] => Err(not_wasm(
            "it is a native binary or a precompiled module, and the host runs only machine code that it compiled itself",
        )),
        _ => Err(not_wasm("it does not begin with \\0asm")),
    }
}

fn check_exports(component: &Component, name: &str) -> Result<String, LoadError> {
    let kind = component.component_type();
    let exports: Vec<&str> = kind
        .exports(component.engine())
        .map(|(export, _)| export)
        .collect();
    let version = exports
        .iter()
        .find_map(|export| match export.split_once('@') {
            Some((v0_1::EXPORT, version)) => Some(version),
            _ => None,
        });
    let Some(version) = version else {
        return Err(LoadError::WorldMismatch {
            name: name.into(),
            exports: if exports.is_empty() {
                "nothing".into()
            } else {
                exports.join(", ")
            },
        });
    };
    if !is_version(version, v0_1::VERSION) {
        return Err(LoadError::VersionMismatch {
            name: name.into(),
            found: version.into(),
        });
    }
    Ok(version.to_owned())
}

fn check_imports(component: &Component, name: &str) -> Result<Vec<String>, LoadError> {
    let kind = component.component_type();
    let imports: Vec<String> = kind
        .imports(component.engine())
        .map(|(import, _)| import.to_owned())
        .collect();
    let refused: Vec<&str> = imports
        .iter()
        .map(String::as_str)
        .filter(|import| !is_supported_import(import))
        .collect();
    if !refused.is_empty() {
        return Err(LoadError::UnsupportedImports {
            name: name.into(),
            imports: refused.join(", "),
        });
    }
    Ok(imports)
}

fn is_supported_import(import: &str) -> bool {
    let Some((interface, version)) = import.split_once('@') else {
        return false;
    };
    (v0_1::IMPORTS.contains(&interface) && is_version(version, v0_1::VERSION))
        || (wasi::is_served(interface) && is_version(version, wasi::VERSION))
}

/// Returns whether a version such as `0.1.3` belongs to a release line such as `0.1`.
pub(crate) fn is_version(version: &str, line: &str) -> bool {
    version
        .strip_prefix(line)
        .and_then(|rest| rest.strip_prefix('.'))
        .is_some_and(|patch| patch.bytes().all(|byte| byte.is_ascii_digit()))
}

fn check_description(description: &ModuleDescription) -> Result<(), String> {
    if description.handlers.is_empty() {
        return Err("it lists no handler; in Python, put `@reconciler` above the function, and in JavaScript, name it in `handlers({…})`".into());
    }
    let mut names = BTreeSet::new();
    for handler in &description.handlers {
        if handler.name.is_empty() {
            return Err("it lists a handler without a name".into());
        }
        if !names.insert(&handler.name) {
            return Err(format!("it lists the handler {:?} twice", handler.name));
        }
    }
    Ok(())
}
