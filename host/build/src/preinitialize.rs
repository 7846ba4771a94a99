//! Pre-initializes a module. The module runs at build time up to the point of the host's first call. The build then takes a snapshot of the
//! module's memory.
//!
//! The language's runtime sees the same environment at every start, so that the same sources yield the same module. It gets a program name,
//! but no environment variables or files. Its clock reads the start of 1970, and its random bytes are deterministic.

use std::pin::pin;
use std::sync::mpsc;
use std::task::{Context, Poll, Waker};
use std::thread;
use std::time::Duration;

use wasmtime::{
    Caller, Config, Engine, Extern, ExternType, FuncType, Instance, Linker, Memory, Module,
    OptLevel, Store, Val, ValType,
};
use wasmtime_wizer::{InstanceState, SnapshotVal, Wizer};

use crate::segments;

/// The export that starts the runtime and declares the handlers.
const START: &str = "_initialize";
/// The time limit for the initialization.
const TIMEOUT: Duration = Duration::from_secs(60);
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
    let mut config = Config::new();
    // Skip optimizations, because the code runs only once, for a few milliseconds.
    config
        .cranelift_opt_level(OptLevel::None)
        .epoch_interruption(true);
    let engine = Engine::new(&config).map_err(format_error)?;
    let module = Module::new(&engine, &instrumented).map_err(format_error)?;
    let mut store = Store::new(&engine, HostState::default());
    store.set_epoch_deadline(1);
    let instance = linker(&module)
        .and_then(|linker| linker.instantiate(&mut store, &module))
        .map_err(format_error)?;
    let started = with_timeout(&engine, || {
        let start = instance.get_typed_func::<(), ()>(&mut store, START)?;
        start.call(&mut store, ())
    });
    let output = String::from_utf8_lossy(&store.data().output).into_owned();
    if let Err(error) = started {
        return Err(
            format!("initialization failed: {}\n{output}", error.root_cause())
                .trim_end()
                .to_owned(),
        );
    }
    let readiness = instance
        .get_typed_func::<(), i32>(&mut store, ready_export)
        .and_then(|ready_export| ready_export.call(&mut store, ()));
    if !readiness.is_ok_and(|readiness| readiness == 1) {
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

fn format_error(error: wasmtime::Error) -> String {
    format!("{error:#}")
}

/// Runs a closure, and interrupts the module if it exceeds the time limit.
fn with_timeout<T>(engine: &Engine, run: impl FnOnce() -> T) -> T {
    let (done, is_done) = mpsc::channel::<()>();
    let engine = engine.clone();
    let watchdog = thread::spawn(move || {
        if is_done.recv_timeout(TIMEOUT) == Err(mpsc::RecvTimeoutError::Timeout) {
            engine.increment_epoch();
        }
    });
    let result = run();
    drop(done);
    let _ = watchdog.join();
    result
}

/// Returns a linker with a stub for every import of the module.
fn linker(module: &Module) -> wasmtime::Result<Linker<HostState>> {
    let mut linker = Linker::new(module.engine());
    // Go imports a function once for each of its distinct Go signatures.
    linker.allow_shadowing(true);
    for import in module.imports() {
        let ExternType::Func(kind) = import.ty() else {
            return Err(wasmtime::Error::msg(format!(
                "it imports {}, which is not a function",
                import.name()
            )));
        };
        let name = import.name().to_owned();
        let results = kind.clone();
        linker.func_new(
            import.module(),
            import.name(),
            kind,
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
    for (kind, out) in kind.results().zip(out) {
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
) -> wasmtime::Result<i32> {
    let Some(Extern::Memory(memory)) = caller.get_export("memory") else {
        return Err(wasmtime::Error::msg("the module does not export a memory"));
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
            return Err(wasmtime::Error::msg(message));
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
) -> wasmtime::Result<u32> {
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
        let global = self.instance.get_global(&mut self.store, name);
        match global.map(|global| global.get(&mut self.store)) {
            Some(Val::I32(value)) => SnapshotVal::I32(value),
            Some(Val::I64(value)) => SnapshotVal::I64(value),
            Some(Val::F32(bits)) => SnapshotVal::F32(bits),
            Some(Val::F64(bits)) => SnapshotVal::F64(bits),
            other => panic!("the global {name} is {other:?}"),
        }
    }

    async fn memory_contents(&mut self, name: &str, contents: impl FnOnce(&[u8]) + Send) {
        match self.instance.get_memory(&mut self.store, name) {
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
        let instance = linker.instantiate(&mut store, &module).unwrap();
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
    fn a_module_without_an_initializer_is_refused() {
        let error = preinitialize(&core(READY), "ready").unwrap_err();
        expect!["initialization failed: failed to find function export `_initialize`"]
            .assert_eq(&error);
    }
}
