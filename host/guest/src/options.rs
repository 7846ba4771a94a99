//! The options that an embedder can set. A *guest* is a running instance of a module.

use std::path::PathBuf;
use std::time::Duration;

use configurator_background::memory::{GUEST_MEMORY, available_memory};
use configurator_background::work::spare_processors;
use configurator_core::handler::CallLimits;

use crate::code_size::CodeLimits;
use crate::compiler::Compiler;
use crate::functions::CompiledFunctions;
use crate::source::Interpreters;

/// Settings of a [`GuestRuntime`](crate::runtime::GuestRuntime).
#[derive(Debug, Clone)]
pub struct GuestOptions {
    /// The maximum number of concurrent calls. Further calls wait for their turn. Default: one per processor.
    pub parallel_calls: u32,
    /// The maximum number of concurrent long calls, in addition to `parallel_calls`. A long call uses more CPU time than one
    /// [`tick`](Self::tick). Default: the number of cores minus one, but at least one.
    pub parallel_long_calls: u32,
    /// The maximum number of instances that the runtime keeps for reuse, across all modules. Applies only if `limits.instance_calls` is
    /// more than 1. Each idle instance keeps its memory. Default: two per processor.
    pub idle_instances: u32,
    /// The total memory for guests in this process, in bytes. It covers the linear memories and tables of running calls and idle instances.
    /// A call that does not fit waits. This is also the upper bound for `limits.memory`. Default: a quarter of the memory available to the
    /// process ([`available_memory`]), and at least 64 MiB.
    pub memory: u64,
    /// The maximum size of a module, in bytes. Default: 128 MiB.
    pub max_module_size: u64,
    /// The limits on the code of a module.
    pub code: CodeLimits,
    /// The compiler of modules. By default, modules compile in this process.
    pub compiler: Compiler,
    /// The maximum number of concurrent compilations. Further modules wait, and their Configurators take turns. Default: 2.
    pub parallel_compilations: u32,
    /// The stack size of a guest, in bytes. Default: 512 KiB.
    pub stack: usize,
    /// The interval at which the runtime checks the deadlines of running calls. A call can overrun its deadline by this much. A call that
    /// has used more CPU time than one tick moves from its caller's thread to a low-priority thread at the next check. Default: 10 ms.
    pub tick: Duration,
    /// The limits for the call of `describe` when the runtime loads a module. Default: 5 s, 256 MiB, 1 MiB of output.
    pub describe: CallLimits,
    /// The limits for a guest's log.
    pub log: LogLimits,
    /// The folder for precompiled modules. Default: none, so every load compiles the module.
    pub module_cache: Option<PathBuf>,
    /// The size limit of the cache folder, in bytes. Default: 1 GiB.
    pub module_cache_size: u64,
    /// A cache of compiled functions. The cache lives in this process, so setting it makes every module compile in this process. Default:
    /// none, so the runtime compiles every function of an uncached module.
    pub functions: Option<CompiledFunctions>,
    /// The interpreters for Helm charts, and for handlers that are given as text. Default: none, so such a module fails to load.
    pub interpreters: Interpreters,
    /// A function that gets the name and the size in bytes of each module before its compilation.
    pub on_compile: Option<fn(&str, usize)>,
}

impl Default for GuestOptions {
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        Self {
            parallel_calls: u32::try_from(cores).unwrap_or(u32::MAX),
            parallel_long_calls: spare_processors(),
            idle_instances: u32::try_from(cores).unwrap_or(u32::MAX).saturating_mul(2),
            memory: GUEST_MEMORY.of(available_memory()),
            max_module_size: 128 << 20,
            code: CodeLimits::default(),
            compiler: Compiler::default(),
            parallel_compilations: 2,
            stack: 512 << 10,
            tick: Duration::from_millis(10),
            describe: CallLimits {
                deadline: Duration::from_secs(5),
                memory: 256 << 20,
                input_size: 0,
                output_size: 1 << 20,
                ..CallLimits::default()
            },
            log: LogLimits::default(),
            module_cache: None,
            module_cache_size: 1 << 30,
            functions: None,
            interpreters: Interpreters::default(),
            on_compile: None,
        }
    }
}

/// The limits for the log of one call. The runtime drops and counts excess lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogLimits {
    /// The maximum number of delivered lines. Default: 1,000.
    pub lines: u32,
    /// The maximum number of delivered bytes, counting messages and the names and values of fields. Default: 64 KiB.
    pub bytes: usize,
    /// The room for each line of a message, in bytes. The runtime truncates a longer message. Default: 4 KiB.
    pub line_bytes: usize,
    /// The number of trailing bytes of log, stdout and stderr that a fault's message includes. Default: 8 KiB.
    pub tail: usize,
}

impl Default for LogLimits {
    fn default() -> Self {
        Self {
            lines: 1000,
            bytes: 64 << 10,
            line_bytes: 4 << 10,
            tail: 8 << 10,
        }
    }
}
