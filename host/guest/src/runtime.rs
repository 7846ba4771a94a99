//! The entry point of this crate.
//!
//! A *turn* is the permission to run one call. A *tick* is the interval at which the runtime interrupts running calls. The *owner* of a
//! call is its Configurator.

mod invocation;
mod paused;

use std::sync::Arc;
use std::thread::Builder;

use configurator_background::budget::MemoryBudget;
use configurator_background::owners::Owner;
use configurator_core::handler::{CallLimits, HandlerInput};
use tokio::sync::oneshot;

pub use self::{
    invocation::{CallProgress, Invocation},
    paused::PausedCall,
};
use crate::bytes::ModuleBytes;
use crate::cache::{CacheError, ModuleCache};
use crate::call::Caller;
use crate::call_queue::CallQueue;
use crate::engine::engine;
use crate::idle::IdleInstances;
use crate::limiter::tables_limit;
use crate::load::{LoadError, Loader};
use crate::log::LogSink;
use crate::module::Module;
use crate::options::GuestOptions;
use crate::report::CallReport;
use crate::shares::Shares;
use crate::slots::Slots;
use crate::ticker::Ticker;
use crate::v0_1;
use crate::wasi::CallKeys;

/// The maximum number of concurrent instances for blocking callers: loading, and [`GuestRuntime::call_blocking`].
const BLOCKING_SLOTS: u32 = 4;

/// The stack size of the thread that compiles a module, in bytes.
const COMPILER_STACK: usize = 4 << 20;

/// Loads modules and calls their handlers. Cloning is cheap.
#[derive(Clone)]
pub struct GuestRuntime {
    inner: Arc<Inner>,
    keys: CallKeys,
}

struct Inner {
    caller: Caller,
    loader: Loader,
    /// The queue that orders the calls of [`GuestRuntime::call`].
    queue: CallQueue,
    shares: Shares,
}

/// The reason why the runtime could not start.
#[derive(Debug, thiserror::Error)]
pub enum GuestError {
    /// An option has an invalid value.
    #[error("the option {option} is {value}; it must be {rule}")]
    Option {
        /// Its name in [`GuestOptions`].
        option: &'static str,
        /// Its value.
        value: String,
        /// The rule that the value must meet.
        rule: &'static str,
    },
    /// wasmtime does not run on this machine with these options.
    #[error("cannot start the WebAssembly engine: {message}")]
    Engine {
        /// The error message from wasmtime.
        message: String,
    },
    /// The runtime cannot use the folder for precompiled modules.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The thread that enforces deadlines could not start.
    #[error("cannot start the thread that enforces deadlines")]
    Thread(#[source] std::io::Error),
}

impl GuestRuntime {
    /// Starts the engine.
    ///
    /// # Errors
    /// Fails if an option is invalid, or the machine cannot provide a thread or enough address space.
    pub fn new(options: GuestOptions) -> Result<Self, GuestError> {
        check_options(&options)?;
        let engine_error = |error: wasmtime::Error| GuestError::Engine {
            message: format!("{error:#}"),
        };
        let slots = options
            .parallel_calls
            .saturating_add(options.parallel_long_calls)
            .saturating_add(BLOCKING_SLOTS)
            .saturating_add(options.idle_instances);
        let engine = engine(&options, slots).map_err(engine_error)?;
        let linker = v0_1::PreparedModule::linker(&engine).map_err(engine_error)?;
        let cache = options
            .module_cache
            .as_deref()
            .map(|path| ModuleCache::open(path, options.module_cache_size, &engine))
            .transpose()?;
        let ticker = Ticker::start(engine.clone(), options.tick).map_err(GuestError::Thread)?;
        let inner = Inner {
            loader: Loader::new(linker, cache, &options),
            caller: Caller {
                engine,
                ticker,
                tick: options.tick,
                log_limits: options.log,
                budget: MemoryBudget::new(options.memory),
                tables_limit: tables_limit(&options),
                idle: Arc::new(IdleInstances::new(
                    usize::try_from(options.idle_instances).unwrap_or(0),
                )),
                slots: Arc::new(Slots::new(BLOCKING_SLOTS)),
            },
            shares: Shares::default(),
            queue: CallQueue::new(
                options.parallel_calls,
                options.parallel_long_calls,
                options.tick,
            ),
        };
        Ok(Self {
            inner: Arc::new(inner),
            keys: CallKeys::default(),
        })
    }

    /// Returns a handle to the same runtime, whose calls get `wasi:random/random` from a cryptographic generator with this key. The same
    /// key gives the same numbers. Without a key, anyone who knows the input's `seed` can compute them.
    #[must_use]
    pub fn with_random_key(&self, key: [u8; 32]) -> Self {
        Self {
            inner: Arc::clone(&self.inner),
            keys: CallKeys {
                stable: Some(key),
                ..self.keys
            },
        }
    }

    /// Returns a handle whose handlers get their secure numbers from this key. See [`Module::marks_seeding`] for the other key.
    #[must_use]
    pub fn with_fresh_key(&self, key: [u8; 32]) -> Self {
        Self {
            inner: Arc::clone(&self.inner),
            keys: CallKeys {
                fresh: Some(key),
                ..self.keys
            },
        }
    }

    /// Loads a module. Compiles it or takes it from the cache, checks its exports and imports, and calls `describe`. If the module is
    /// already loaded, returns that module. `name` appears in messages.
    ///
    /// Runs on its own thread, because large modules take seconds to compile.
    ///
    /// # Errors
    /// See [`LoadError`]. Each error describes the problem with the file and how to fix it.
    pub async fn load(
        &self,
        bytes: impl Into<ModuleBytes>,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        self.load_for(0, bytes, name).await
    }

    /// Works like [`load`](Self::load), on behalf of this owner. When several modules wait to be compiled, their owners take turns.
    ///
    /// # Errors
    /// Fails like `load`.
    pub async fn load_for(
        &self,
        owner: impl Into<Owner>,
        bytes: impl Into<ModuleBytes>,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        let owner = owner.into();
        let bytes = bytes.into();
        let (sender, result) = oneshot::channel();
        let runtime = self.clone();
        let module_name = name.to_owned();
        let failed = |message: String| LoadError::Host {
            name: name.into(),
            message,
        };
        Builder::new()
            .name("guest-load".into())
            .stack_size(COMPILER_STACK)
            .spawn(move || {
                let Inner { loader, caller, .. } = &*runtime.inner;
                let _ = sender.send(loader.load(caller, owner, &bytes, &module_name));
            })
            .map_err(|error| failed(format!("cannot start a thread: {error}")))?;
        result
            .await
            .unwrap_or_else(|_| Err(failed("the loading thread panicked".into())))
    }

    /// Works like [`load`](Self::load), but blocks this thread. Do not call it on a thread of an async runtime.
    ///
    /// # Errors
    /// Fails like `load`.
    pub fn load_blocking(
        &self,
        bytes: impl Into<ModuleBytes>,
        name: &str,
    ) -> Result<Arc<Module>, LoadError> {
        let bytes = bytes.into();
        self.inner
            .loader
            .load(&self.inner.caller, Owner::default(), &bytes, name)
    }

    /// Returns the module with this digest, such as `sha256:…`, if it is in use.
    #[must_use]
    pub fn loaded(&self, digest: &str) -> Option<Arc<Module>> {
        self.inner.loader.find(&digest.parse().ok()?)
    }

    /// Returns the memory budget of all guests. It covers the linear memories and tables of running calls and idle instances.
    #[must_use]
    pub fn memory(&self) -> &MemoryBudget {
        &self.inner.caller.budget
    }

    /// Returns how many modules wait to be compiled.
    #[must_use]
    pub fn waiting_compilations(&self) -> usize {
        self.inner.loader.waiting()
    }

    /// Returns the number of calls that wait for a long turn. A call needs a long turn if it uses more than a tick of CPU time.
    #[must_use]
    pub fn waiting_long_calls(&self) -> usize {
        self.inner.queue.waiting_long()
    }

    /// Returns the most CPU time that a call in progress has used.
    #[must_use]
    pub fn longest_call(&self) -> std::time::Duration {
        self.inner.shares.longest()
    }

    /// Returns the number of idle instances.
    #[must_use]
    pub fn idle_instances(&self) -> usize {
        self.inner.caller.idle.len()
    }

    /// Drops the instances that the runtime keeps for reuse, as a restart of the process would.
    pub fn drop_idle_instances(&self) {
        while self.inner.caller.idle.evict() {}
    }

    /// Calls a handler in a fresh instance, or in one that has served calls of the same owner. Needs a tokio runtime.
    ///
    /// A call that uses less than a tick of CPU time runs on the thread that polls the future. A longer call continues on its own thread,
    /// which has a lower priority than all others. No guest therefore occupies a thread of the caller's runtime for more than two ticks of
    /// CPU time.
    ///
    /// A handler that calls `try-read` gets no answers. Its result is a suspension with those reads.
    ///
    /// # Guarantees
    /// The same module, input and key give the same output, unless the call hits a limit. A guest cannot harm the host or other calls.
    /// If the future is dropped before its turn, the call does not run. When the maximum number of calls is running, the future waits for
    /// its turn. Owners alternate, and the calls of one owner run in order, except that low-priority calls come last. If no memory is free,
    /// the call waits for memory without holding a turn, in the order of [`MemoryBudget`].
    ///
    /// Calls that use more than a tick run alongside the short ones, up to the limit in the options. The runtime aborts a call beyond that
    /// limit after a tick. The call releases its memory and its turn, waits for a long turn, and runs again. Long turns alternate between
    /// owners, every 100 ms. A call waits for a long turn before it starts if the last call for its objects was long, or if its input has 1 MiB or more.
    /// For this purpose, a low-priority call counts as long after a tenth of a tick.
    ///
    /// The runtime also aborts a running call that exhausts the free memory. The call waits for more memory than it asked for, and
    /// runs again. So does a long call whose team has more than its share while another team waits. The runtime delivers each
    /// log line of a repeated call only once.
    pub async fn call(
        &self,
        module: &Arc<Module>,
        handler: &str,
        input: Arc<HandlerInput>,
        limits: CallLimits,
        log: LogSink,
    ) -> CallReport {
        let call = Invocation::new(self, module, handler, input, limits, log);
        call.start().await.into_report()
    }

    /// Works like [`call`](Self::call), but runs the call to completion on this thread. It may first wait for another blocking call to
    /// finish. Do not call it on a thread of an async runtime that has other work.
    #[must_use]
    pub fn call_blocking(
        &self,
        module: &Arc<Module>,
        handler: &str,
        input: &HandlerInput,
        limits: &CallLimits,
        log: LogSink,
    ) -> CallReport {
        let call = Invocation::new(self, module, handler, Arc::new(input.clone()), *limits, log);
        call.start_blocking().into_report()
    }
}

fn check_options(options: &GuestOptions) -> Result<(), GuestError> {
    let rule = |holds: bool, option, value: String, rule| {
        if holds {
            Ok(())
        } else {
            Err(GuestError::Option {
                option,
                value,
                rule,
            })
        }
    };
    for (option, calls) in [
        ("parallel_calls", options.parallel_calls),
        ("parallel_long_calls", options.parallel_long_calls),
    ] {
        rule(
            (1..=1024).contains(&calls),
            option,
            calls.to_string(),
            "1 to 1024",
        )?;
    }
    rule(
        options.parallel_compilations > 0,
        "parallel_compilations",
        options.parallel_compilations.to_string(),
        "more than zero",
    )?;
    rule(
        !options.tick.is_zero(),
        "tick",
        format!("{:?}", options.tick),
        "more than zero",
    )?;
    rule(
        (64 << 10..=64 << 20).contains(&options.stack),
        "stack",
        options.stack.to_string(),
        "64 KiB to 64 MiB",
    )?;
    rule(
        options.memory >= 64 << 10,
        "memory",
        options.memory.to_string(),
        "64 KiB or more",
    )
}
