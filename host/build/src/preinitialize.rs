//! Pre-initializes a module. The module runs at build time up to the point of the host's first call. The build then takes a snapshot of the
//! module's memory.
//!
//! The language's runtime sees the same environment at every start, so that the same sources yield the same module. It gets a program name,
//! but no environment variables or files. Its clock reads the start of 1970, and its random bytes are deterministic.
//!
//! An interpreter runs the module, because compiling all of its functions takes much longer than interpreting the few that start it.

use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use wasmi::{
    Caller, CompilationMode, Config, CustomFuelCosts, Engine, Error, Extern, ExternType, FuncType,
    Instance, Linker, Memory, Module, ResumableCall, Store, Val, ValType,
};
use wasmtime_wizer::{InstanceState, SnapshotVal, Wizer};

use crate::segments;

/// The export that starts the runtime and declares the handlers.
const START: &str = "_initialize";
/// The time limit for the initialization.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The work between two checks of the time limit, in about one unit per instruction.
const FUEL: u64 = 10_000_000;
/// The maximum number of nested calls, and the maximum size of their values in bytes. Both exceed what a host's stack holds.
const STACK: (usize, usize) = (100_000, 64 << 20);
/// The maximum number of output bytes to keep.
const MAX_OUTPUT: usize = 64 << 10;
/// The WASI error code for a bad file descriptor.
const BAD_FILE: i32 = 8;
/// The only argument. Libraries such as klog read the program's name while they initialize.
const PROGRAM: &[u8] = b"module\0";
/// The offset of the timeout in a WASI subscription to a clock.
const TIMEOUT_OFFSET: usize = 24;

/// The host state of a module during its initialization.
#[derive(Default)]
struct HostState {
    /// The output that the module has written.
    output: Vec<u8>,
    /// The state of the deterministic random generator.
    rng: u64,
    /// The total time that the module has asked to sleep, in nanoseconds.
    slept: u64,
}

/// Starts a core module, and returns its snapshot and its output. The module confirms that a snapshot is safe by returning 1 from the
/// export `ready_export`. Otherwise the snapshot is `None`.
///
/// # Errors
/// Fails if the initialization fails. The message includes the module's output.
pub(crate) fn preinitialize(
    core: &[u8],
    ready_export: &str,
) -> Result<(Option<Vec<u8>>, String), String> {
    let mut wizer = Wizer::new();
    wizer.init_func(START);
    let (context, instrumented) = wizer.instrument(core).map_err(format_error)?;
    let module = Module::new(&engine(), &instrumented).map_err(format_error)?;
    let mut store = Store::new(module.engine(), HostState::default());
    let instance = linker(&module)
        .and_then(|linker| linker.instantiate_and_start(&mut store, &module))
        .map_err(format_error)?;
    let started = call(&mut store, instance, START, &mut [], TIMEOUT);
    let output = String::from_utf8_lossy(&store.data().output).into_owned();
    if let Err(error) = started {
        let message = format!("initialization failed: {error}\n{output}");
        return Err(message.trim_end().to_owned());
    }
    let mut readiness = [Val::I32(0)];
    let prepared = call(&mut store, instance, ready_export, &mut readiness, TIMEOUT);
    if !matches!((prepared, readiness), (Ok(()), [Val::I32(1)])) {
        return Ok((None, output));
    }
    let mut state = StartedInstance { store, instance };
    let snapshot = pin!(wizer.snapshot(&context, &mut state));
    match snapshot.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(module) => {
            let module = segments::merge(&module.map_err(format_error)?)?;
            Ok((Some(module), output))
        }
        Poll::Pending => {
            Err("the memory snapshot did not complete immediately; report this bug".to_owned())
        }
    }
}

fn format_error(error: impl std::fmt::Display) -> String {
    format!("{error:#}")
}

fn engine() -> Engine {
    let mut config = Config::default();
    config
        // The encoder of the component validates all functions later.
        .compilation_mode(CompilationMode::Lazy)
        .set_max_recursion_depth(STACK.0)
        .set_max_stack_height(STACK.1)
        .consume_fuel(true)
        // Only running code uses fuel, so that a call can always resume.
        .fuel_cost(CustomFuelCosts {
            bytes_copied_per_fuel: 64,
            fuel_per_bytes_translated: 0,
            fuel_per_bytes_validated: 0,
        });
    Engine::new(&config)
}

/// Calls an export, and stops it at the time limit.
fn call(
    store: &mut Store<HostState>,
    instance: Instance,
    export: &str,
    results: &mut [Val],
    timeout: Duration,
) -> Result<(), Error> {
    let function = instance.get_func(&*store, export);
    let function = function.ok_or_else(|| Error::new(format!("it does not export `{export}`")))?;
    let started_at = Instant::now();
    store.set_fuel(FUEL)?;
    let mut call = function.call_resumable(&mut *store, &[], results)?;
    loop {
        match call {
            ResumableCall::Finished => return Ok(()),
            ResumableCall::HostTrap(trap) => return Err(trap.into_host_error()),
            ResumableCall::OutOfFuel(_) if started_at.elapsed() >= timeout => {
                return Err(Error::new(format!(
                    "it took more than {timeout:?}; look for an endless loop in `init` functions and package variables"
                )));
            }
            ResumableCall::OutOfFuel(paused) => {
                store.set_fuel(paused.required_fuel().saturating_add(FUEL))?;
                call = paused.resume(&mut *store, results)?;
            }
        }
    }
}

/// Returns a linker with a stub for every import of the module.
fn linker(module: &Module) -> Result<Linker<HostState>, Error> {
    let mut linker = Linker::new(module.engine());
    // Go imports a function once for each of its distinct Go signatures.
    linker.allow_shadowing(true);
    for import in module.imports() {
        let ExternType::Func(kind) = import.ty() else {
            return Err(Error::new(format!(
                "it imports {}, which is not a function",
                import.name()
            )));
        };
        let name = import.name().to_owned();
        let results = kind.clone();
        linker.func_new(
            import.module(),
            import.name(),
            kind.clone(),
            move |mut caller, values, out| {
                let errno = call_import(&name, &mut caller, values)?;
                set_results(&results, errno, out);
                Ok(())
            },
        )?;
    }
    Ok(linker)
}

fn set_results(kind: &FuncType, errno: i32, out: &mut [Val]) {
    for (kind, out) in kind.results().iter().zip(out) {
        *out = match kind {
            ValType::I64 => Val::I64(0),
            _ => Val::I32(errno),
        };
    }
}

/// Implements the imported functions. WASI functions that need an open file return a bad descriptor error. The contract's logging functions
/// do nothing.
fn call_import(
    name: &str,
    caller: &mut Caller<'_, HostState>,
    values: &[Val],
) -> Result<i32, Error> {
    let Some(Extern::Memory(memory)) = caller.get_export("memory") else {
        return Err(Error::new("the module does not export a memory"));
    };
    let argument = |index: usize| match values.get(index) {
        Some(Val::I32(value)) => value.cast_unsigned() as usize,
        _ => 0,
    };
    let word = |value: usize| u32::try_from(value).unwrap_or(u32::MAX).to_le_bytes();
    match name {
        "environ_get" | "sched_yield" => {}
        "args_sizes_get" => {
            memory.write(&mut *caller, argument(0), &word(1))?;
            memory.write(caller, argument(1), &word(PROGRAM.len()))?;
        }
        "args_get" => {
            memory.write(&mut *caller, argument(0), &word(argument(1)))?;
            memory.write(caller, argument(1), PROGRAM)?;
        }
        // Go sleeps before it prints a panic. Without files, a module can wait only for the clock, which advances at once.
        "poll_oneoff" => {
            let mut timeout = [0; 8];
            memory.read(&mut *caller, argument(0) + TIMEOUT_OFFSET, &mut timeout)?;
            let state = caller.data_mut();
            state.slept = state.slept.saturating_add(u64::from_le_bytes(timeout));
            memory.write(caller, argument(3), &word(0))?;
        }
        "environ_sizes_get" => {
            memory.write(&mut *caller, argument(0), &[0; 4])?;
            memory.write(caller, argument(1), &[0; 4])?;
        }
        "clock_time_get" => {
            // The runtime treats a monotonic clock that reads zero as broken.
            let time = u64::from(argument(0) != 0).saturating_add(caller.data().slept);
            memory.write(caller, argument(2), &time.to_le_bytes())?;
        }
        "random_get" => {
            let bytes = random_bytes(&mut caller.data_mut().rng, argument(1));
            memory.write(caller, argument(0), &bytes)?;
        }
        // Report the standard streams with all fields zeroed, so no flags are set.
        "fd_fdstat_get" if argument(0) <= 2 => memory.write(caller, argument(1), &[0; 24])?,
        "fd_fdstat_set_flags" if argument(0) <= 2 => {}
        "fd_write" if argument(0) <= 2 => {
            let written = write(caller, memory, argument(1), argument(2))?;
            memory.write(caller, argument(3), &written.to_le_bytes())?;
        }
        "proc_exit" => {
            let message = format!("the module exited with status {}", argument(0));
            return Err(Error::new(message));
        }
        _ => return Ok(BAD_FILE),
    }
    Ok(0)
}

/// Captures the written bytes, and returns their number.
fn write(
    caller: &mut Caller<'_, HostState>,
    memory: Memory,
    vectors: usize,
    count: usize,
) -> Result<u32, Error> {
    let mut total = 0;
    for vector in 0..count {
        let mut iovec = [0; 8];
        memory.read(&mut *caller, vectors + 8 * vector, &mut iovec)?;
        let [a, b, c, d, e, f, g, h] = iovec;
        let (start, length) = (
            u32::from_le_bytes([a, b, c, d]) as usize,
            u32::from_le_bytes([e, f, g, h]),
        );
        let (data, state) = memory.data_and_store_mut(&mut *caller);
        let bytes = data.get(start..start.saturating_add(length as usize));
        let remaining = MAX_OUTPUT.saturating_sub(state.output.len());
        state
            .output
            .extend(bytes.unwrap_or_default().iter().take(remaining));
        total += length;
    }
    Ok(total)
}

/// Returns pseudorandom bytes that are the same in every build.
fn random_bytes(state: &mut u64, count: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while bytes.len() < count {
        *state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        bytes.extend_from_slice(&(mixed ^ (mixed >> 27)).to_le_bytes());
    }
    bytes.truncate(count);
    bytes
}

/// A module that has started.
struct StartedInstance {
    store: Store<HostState>,
    instance: Instance,
}

#[allow(
    clippy::panic,
    reason = "the instrumentation guarantees these names and types"
)]
impl InstanceState for StartedInstance {
    async fn global_get(&mut self, name: &str, _: wasmtime_wizer::ValType) -> SnapshotVal {
        let global = self.instance.get_global(&self.store, name);
        match global.map(|global| global.get(&self.store)) {
            Some(Val::I32(value)) => SnapshotVal::I32(value),
            Some(Val::I64(value)) => SnapshotVal::I64(value),
            Some(Val::F32(value)) => SnapshotVal::F32(value.to_bits()),
            Some(Val::F64(value)) => SnapshotVal::F64(value.to_bits()),
            other => panic!("the global {name} is {other:?}"),
        }
    }

    async fn memory_contents(&mut self, name: &str, contents: impl FnOnce(&[u8]) + Send) {
        match self.instance.get_memory(&self.store, name) {
            Some(memory) => contents(memory.data(&self.store)),
            None => panic!("cannot find the memory {name}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    /// Returns a test module with a memory, a global number, and the given items.
    fn core(items: &str) -> Vec<u8> {
        let text = format!(
            r#"(module
                (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
                (import "wasi_snapshot_preview1" "clock_time_get" (func $time (param i32 i64 i32) (result i32)))
                (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
                (import "wasi_snapshot_preview1" "fd_prestat_get" (func $folder (param i32 i32) (result i32)))
                (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
                (memory (export "memory") 1)
                (global $number (mut i32) (i32.const 1))
                {items}
                (func (export "seen") (result i32) (i32.add (i32.load (i32.const 100)) (global.get $number))))"#
        );
        wat::parse_str(text).unwrap()
    }

    const READY: &str = r#"(func (export "ready") (result i32) (i32.const 1))"#;

    fn started(items: &str) -> Vec<u8> {
        let core = core(&format!("{READY} {items}"));
        preinitialize(&core, "ready").unwrap().0.unwrap()
    }

    /// Returns the result of the export `seen` in a new instance.
    fn seen(core: &[u8]) -> i32 {
        let engine = Engine::default();
        let module = Module::new(&engine, core).unwrap();
        assert!(module.get_export(START).is_none());
        let mut store = Store::new(&engine, HostState::default());
        let linker = linker(&module).unwrap();
        let instance = linker.instantiate_and_start(&mut store, &module).unwrap();
        let seen = instance.get_typed_func::<(), i32>(&mut store, "seen");
        seen.unwrap().call(&mut store, ()).unwrap()
    }

    #[test]
    fn the_snapshot_keeps_the_initialized_state_and_does_not_initialize_again() {
        let core = started(
            r#"(func (export "_initialize")
                (i32.store (i32.const 100) (i32.add (i32.load (i32.const 100)) (i32.const 40)))
                (global.set $number (i32.const 2)))"#,
        );
        assert_eq!(seen(&core), 42);
    }

    #[test]
    fn initialization_is_deterministic() {
        let items = r#"(func (export "_initialize")
            (drop (call $random (i32.const 100) (i32.const 300)))
            (drop (call $time (i32.const 0) (i64.const 0) (i32.const 500)))
            (drop (call $time (i32.const 1) (i64.const 0) (i32.const 600))))"#;
        assert_eq!(started(items), started(items));
    }

    #[test]
    fn initialization_has_no_preopened_folders() {
        let core = started(
            r#"(func (export "_initialize") (global.set $number (call $folder (i32.const 3) (i32.const 0))))"#,
        );
        assert_eq!(seen(&core), BAD_FILE);
    }

    #[test]
    fn a_module_that_is_not_ready_is_left_as_it_is() {
        for items in [
            r#"(func (export "_initialize"))"#,
            r#"(func (export "_initialize")) (func (export "ready") (result i32) (i32.const 0))"#,
        ] {
            assert_eq!(preinitialize(&core(items), "ready").unwrap().0, None);
        }
    }

    #[test]
    fn output_is_reported_even_on_failure() {
        let failing = core(
            r#"(data (i32.const 8) "\10\00\00\00\05\00\00\00sorry")
            (func (export "_initialize")
                (drop (call $write (i32.const 2) (i32.const 8) (i32.const 1) (i32.const 0)))
                (call $exit (i32.const 2)))"#,
        );
        let error = preinitialize(&failing, "ready").unwrap_err();
        assert!(error.ends_with("\nsorry"), "{error}");
        assert!(error.contains("the module exited with status 2"), "{error}");
    }

    #[test]
    fn a_long_initialization_resumes_until_the_time_limit() {
        let items = r#"(func (export "_initialize") (loop $again
            (global.set $number (i32.add (global.get $number) (i32.const 1)))
            (br_if $again (i32.lt_u (global.get $number) (i32.const 3000000)))))"#;
        assert_eq!(seen(&started(items)), 3_000_000);
        let module = Module::new(&engine(), core(items)).unwrap();
        let mut store = Store::new(module.engine(), HostState::default());
        let linker = linker(&module).unwrap();
        let instance = linker.instantiate_and_start(&mut store, &module).unwrap();
        let error = call(&mut store, instance, START, &mut [], Duration::ZERO).unwrap_err();
        assert!(error.to_string().contains("endless loop"), "{error}");
    }

    #[test]
    fn a_module_without_an_initializer_is_refused() {
        let error = preinitialize(&core(READY), "ready").unwrap_err();
        expect!["initialization failed: it does not export `_initialize`"].assert_eq(&error);
    }
}
