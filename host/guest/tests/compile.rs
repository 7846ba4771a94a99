//! Tests the compilation limits, and fairness between owners of modules.

use std::path::Path;
use std::time::Duration;

use configurator_guest::code_size::CodeLimits;
use configurator_guest::compiler::{Compiler, CompilerLimits, CompilerProcess};
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use expect_test::{Expect, expect};
use tempfile::TempDir;

use crate::fixture::Guest;

/// The number of bytes that follow the machine code in a cache file.
const TRAILER: usize = 56;

fn module(name: &str) -> Vec<u8> {
    Guest::new().items(&format!("(func ${name})")).build()
}

#[track_caller]
fn check(code: CodeLimits, bytes: &[u8], expected: Expect) {
    let runtime = GuestRuntime::new(GuestOptions {
        code,
        ..GuestOptions::default()
    });
    let error = runtime.unwrap().load_blocking(bytes, "a.wasm").unwrap_err();
    expected.assert_eq(&error.to_string());
}

#[test]
fn code_that_exceeds_a_limit_is_refused_with_its_size_and_the_limit() {
    let large = Guest::new()
        .items(&format!("(func {})", "nop ".repeat(3 << 20)))
        .build();
    check(
        CodeLimits::default(),
        &large,
        expect![
            "a.wasm cannot be compiled: its function 0 has 3145730 bytes; the host's max_function_size allows 2097152"
        ],
    );
    let many = Guest::new().items(&"(func)".repeat(120_000)).build();
    check(
        CodeLimits::default(),
        &many,
        expect![
            "a.wasm cannot be compiled: it has 120003 functions; the host's max_functions allows 100000"
        ],
    );
}

/// A fake compiler that is a script. The file `code` holds the machine code of a valid module.
struct Script {
    folder: TempDir,
    text: &'static str,
}

impl Script {
    fn new(text: &'static str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { folder, text }
    }

    fn path(&self, name: &str) -> std::path::PathBuf {
        self.folder.path().join(name)
    }

    /// Stores the machine code of this module for the script.
    fn store_code(&self, bytes: &[u8]) {
        let cache = self.path("cache");
        let runtime = GuestRuntime::new(GuestOptions {
            module_cache: Some(cache.clone()),
            ..GuestOptions::default()
        });
        runtime.unwrap().load_blocking(bytes, "a.wasm").unwrap();
        let file = std::fs::read_dir(cache).unwrap().next().unwrap().unwrap();
        let mut code = std::fs::read(file.path()).unwrap();
        code.truncate(code.len() - TRAILER);
        std::fs::write(self.path("code"), code).unwrap();
    }

    fn runtime(&self) -> GuestRuntime {
        let text = format!("cd {}; {}", self.folder.path().display(), self.text);
        GuestRuntime::new(GuestOptions {
            compiler: Compiler::Process(CompilerProcess {
                program: "/bin/sh".into(),
                arguments: vec!["-c".into(), text.into(), "compiler".into()],
                limits: CompilerLimits {
                    memory: 100 << 20,
                    time: Duration::from_secs(7),
                },
            }),
            ..GuestOptions::default()
        })
        .unwrap()
    }
}

fn create_fifo(path: &Path) {
    let status = std::process::Command::new("mkfifo").arg(path).status();
    assert!(status.unwrap().success());
}

#[tokio::test]
async fn a_slow_compilation_does_not_delay_another_module() {
    let script = Script::new(
        "cat > module.$$; if grep -q slow module.$$; then cat gate; fi; echo refused >&2; exit 3",
    );
    create_fifo(&script.path("gate"));
    let runtime = script.runtime();
    let slow = tokio::spawn({
        let runtime = runtime.clone();
        async move { runtime.load_for(1, module("slow"), "slow.wasm").await }
    });
    for owner in [1, 2, 3] {
        let error = runtime.load_for(owner, module("quick"), "quick.wasm").await;
        expect!["quick.wasm is not a valid component: refused"]
            .assert_eq(&error.unwrap_err().to_string());
    }
    assert!(!slow.is_finished());
    std::fs::write(script.path("gate"), "").unwrap();
    slow.await.unwrap().unwrap_err();
}

#[tokio::test]
async fn concurrent_loads_of_a_module_compile_it_once() {
    let script = Script::new("cat > module; echo once >> count; cat gate; cat code");
    create_fifo(&script.path("gate"));
    let bytes = module("shared");
    script.store_code(&bytes);
    let runtime = script.runtime();
    let loads = [1, 2, 3].map(|owner| {
        let (runtime, bytes) = (runtime.clone(), bytes.clone());
        tokio::spawn(async move { runtime.load_for(owner, bytes, "a.wasm").await.unwrap() })
    });
    while runtime.waiting_compilations() < 2 {
        tokio::task::yield_now().await;
    }
    std::fs::write(script.path("gate"), "").unwrap();
    // Keep the modules alive, because the runtime would compile a dropped module again.
    let mut modules = Vec::new();
    for load in loads {
        modules.push(load.await.unwrap());
    }
    assert_eq!(
        std::fs::read_to_string(script.path("count")).unwrap(),
        "once\n"
    );
}

#[test]
fn a_compiler_failure_is_reported_with_the_exceeded_limit() {
    let check = |text, expected: Expect| {
        let error = Script::new(text)
            .runtime()
            .load_blocking(module("a"), "a.wasm");
        expected.assert_eq(&error.unwrap_err().to_string());
    };
    check(
        "kill -XCPU $$",
        expect![
            "a.wasm cannot be compiled: compiling it takes more than 7s of CPU time; if you trust the module, raise the host's compile_seconds"
        ],
    );
    check(
        "kill -ABRT $$",
        expect![
            "a.wasm cannot be compiled: compiling it takes more than 104857600 bytes of memory; if you trust the module, raise the host's compile_memory"
        ],
    );
    check(
        "cat > module; echo $1 $2",
        expect![
            "a.wasm is not a valid component: failed to parse precompiled artifact as an ELF: Invalid ELF header size or alignment"
        ],
    );
    check(
        "echo broken >&2; exit 9",
        expect!["a.wasm could not be loaded: the compiler ended with exit status: 9: broken"],
    );
}
