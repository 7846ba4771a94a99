//! Compiles modules, either in this process or in one child process per module. The operating system enforces a child's limits.
//!
//! The size of a function does not predict the cost of compiling it. For example, 2 KiB of nested loops take longer than all of CPython. No
//! limit on the content of a module bounds that cost. The host can kill a process, but it cannot kill a thread.

use std::ffi::OsString;
use std::io::{Read, Write};
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use configurator_background::platform::limit_memory;
use rustix::process::{Resource, Rlimit, nice, setrlimit};
use wasmtime::Engine;
use wasmtime::component::Component;

use crate::engine::config;
use crate::options::GuestOptions;

/// The number of threads in a compiler process. More threads raise the peak memory.
const THREADS: &str = "2";
/// The niceness of a compiler process. 19 is the lowest priority.
const NICENESS: i32 = 10;
/// The maximum size of the error output that the host reads from a compiler process, in bytes.
const MAX_MESSAGE: u64 = 4 << 10;
/// The signals that end a process when it runs out of memory or exceeds its CPU time. Their numbers are the same on all supported systems.
const SIGABRT: i32 = 6;
const SIGXCPU: i32 = 24;

/// The compiler of modules.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Compiler {
    /// Compiles on threads of this process. Only [`CodeLimits`](crate::code_size::CodeLimits) bound the time and memory of a compilation,
    /// so use this only for modules whose authors you trust.
    #[default]
    InProcess,
    /// Compiles each module in its own process, with limits on memory and CPU time.
    Process(CompilerProcess),
}

/// A program that compiles one module, from its standard input to its standard output, by calling [`compile`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompilerProcess {
    /// The program.
    pub program: PathBuf,
    /// The arguments that precede the [`CompilerLimits`] on the command line.
    pub arguments: Vec<OsString>,
    /// The limits of the process.
    pub limits: CompilerLimits,
}

/// Limits of a process that compiles a module.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompilerLimits {
    /// The memory limit in bytes, including memory that the allocator retains. A Python module, or a Go module with `k8s.io/api`, needs up
    /// to about 530 MiB.
    pub memory: u64,
    /// The CPU time limit, in whole seconds. A Python module needs about 10 s.
    pub time: Duration,
}

/// The reason why a compilation failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CompileError {
    /// The compiler rejects the module.
    #[error("{0}")]
    Refused(String),
    /// The compilation exceeds a limit.
    #[error("{0}")]
    TooExpensive(String),
    /// The host has failed.
    #[error("{0}")]
    Host(String),
}

impl Compiler {
    /// Compiles a component for this engine, which has these options.
    pub(crate) fn compile(
        &self,
        engine: &Engine,
        options: &EngineOptions,
        bytes: &[u8],
    ) -> Result<Component, CompileError> {
        match self {
            Self::InProcess => Component::from_binary(engine, bytes)
                .map_err(|error| CompileError::Refused(format!("{error:#}"))),
            Self::Process(process) => deserialize_trusted(engine, &process.run(options, bytes)?),
        }
    }
}

#[allow(
    unsafe_code,
    reason = "machine code cannot be validated, so its origin must be trusted"
)]
fn deserialize_trusted(engine: &Engine, code: &[u8]) -> Result<Component, CompileError> {
    // SAFETY: the code arrives through a pipe from a child process, which runs the program that the operator configured for this purpose.
    // Anyone who can modify that program could also modify this process.
    unsafe { Component::deserialize(engine, code) }
        .map_err(|error| CompileError::Refused(format!("{error:#}")))
}

/// Options that machine code depends on.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EngineOptions {
    pub(crate) memory: u64,
    pub(crate) stack: usize,
}

impl CompilerProcess {
    fn run(&self, options: &EngineOptions, bytes: &[u8]) -> Result<Vec<u8>, CompileError> {
        let failed = |error: std::io::Error| {
            let program = self.program.display();
            CompileError::Host(format!("cannot run the compiler {program}: {error}"))
        };
        let mut child = Command::new(&self.program)
            .args(&self.arguments)
            .arg(self.limits.memory.to_string())
            .arg(self.limits.time.as_secs().to_string())
            .arg(options.memory.to_string())
            .arg(options.stack.to_string())
            // The host's environment holds credentials, and the compiler reads untrusted input.
            .env_clear()
            .env("RAYON_NUM_THREADS", THREADS)
            // If the program uses mimalloc, reserved memory then counts toward the limit only when it is used.
            .env("MIMALLOC_ARENA_EAGER_COMMIT", "0")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(failed)?;
        let (stdin, stdout, stderr) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take());
        // The compiler holds all of the code in its memory.
        let max_bytes = self.limits.memory;
        let (code, message) = std::thread::scope(|scope| {
            scope.spawn(move || {
                // If the compiler has exited, its exit status gives the reason.
                let _ = stdin.map(|mut stdin| stdin.write_all(bytes));
            });
            let message = scope.spawn(move || read(stderr, MAX_MESSAGE));
            let code = read(stdout, max_bytes);
            (code, message.join().unwrap_or_default())
        });
        let status = child.wait().map_err(failed)?;
        if status.success() && (code.len() as u64) < max_bytes {
            return Ok(code);
        }
        let message = String::from_utf8_lossy(&message);
        Err(self.classify_exit(status, message.trim()))
    }

    fn classify_exit(&self, status: ExitStatus, message: &str) -> CompileError {
        let CompilerLimits { memory, time } = self.limits;
        match (status.signal(), status.code()) {
            (Some(SIGXCPU), _) => CompileError::TooExpensive(format!(
                "compiling it takes more than {time:?} of CPU time; if you trust the module, raise the host's compile_seconds"
            )),
            (Some(SIGABRT), _) => CompileError::TooExpensive(format!(
                "compiling it takes more than {memory} bytes of memory; if you trust the module, raise the host's compile_memory"
            )),
            (_, Some(EXIT_REFUSED)) => CompileError::Refused(message.to_owned()),
            _ => CompileError::Host(format!("the compiler ended with {status}: {message}")),
        }
    }
}

/// Reads until the end of the pipe, or at most `max_bytes` bytes.
fn read(pipe: Option<impl Read>, max_bytes: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    let _ = pipe.map(|pipe| pipe.take(max_bytes).read_to_end(&mut bytes));
    bytes
}

/// The exit code of a compiler that refuses a module.
const EXIT_REFUSED: i32 = 3;

/// Compiles the module on standard input to machine code on standard output, as the process that [`CompilerProcess`] starts. `arguments`
/// are those that come after [`CompilerProcess::arguments`]. Returns the exit code.
///
/// # Errors
/// Fails if the arguments are wrong, the process cannot set a limit, or standard input or output fails.
pub fn compile(arguments: &[u64]) -> std::io::Result<u8> {
    let [memory, seconds, guest_memory, stack] = arguments else {
        return Err(std::io::Error::other(
            "expected four numbers: compiler memory, CPU seconds, instance memory and stack size",
        ));
    };
    let limit = |resource, current: u64, maximum: u64| {
        let limit = Rlimit {
            current: Some(current),
            maximum: Some(maximum),
        };
        setrlimit(resource, limit)
    };
    limit(Resource::Core, 0, 0)?;
    limit_memory(*memory)?;
    // The soft limit sends SIGXCPU, and the hard limit sends SIGKILL.
    limit(Resource::Cpu, *seconds, seconds.saturating_add(1))?;
    let _ = nice(NICENESS);
    let options = GuestOptions {
        memory: *guest_memory,
        stack: usize::try_from(*stack).unwrap_or(usize::MAX),
        ..GuestOptions::default()
    };
    let mut bytes = Vec::new();
    std::io::stdin().lock().read_to_end(&mut bytes)?;
    // This engine has no pool, which would count toward the memory limit.
    let engine = config(&options).and_then(|config| Engine::new(&config));
    let compiled = engine.and_then(|engine| engine.precompile_component(&bytes));
    match compiled {
        Ok(code) => {
            let mut stdout = std::io::stdout().lock();
            stdout.write_all(&code)?;
            stdout.flush()?;
            Ok(0)
        }
        Err(error) => {
            let _ = write!(std::io::stderr(), "{error:#}");
            Ok(EXIT_REFUSED.unsigned_abs().try_into().unwrap_or(1))
        }
    }
}
