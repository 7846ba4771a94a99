//! Python handlers as text behave as their built modules do.

use std::fs;
use std::sync::{Arc, Mutex};

use configurator_core::handler::CallLimits;
use configurator_guest::load::LoadError;
use configurator_guest::log::LogLine;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_guest::source::{Source, SourceLanguage};
use configurator_tests::guests;

use crate::case::Case;

const SDK: &str = "from configurator_sdk import Output, handler";

fn encode(files: Vec<(String, String)>) -> Vec<u8> {
    let language = SourceLanguage::Python;
    Source { language, files }.encode().to_vec()
}

/// Encodes a package of the workspace. Empties `ecosystem.py`, which imports third-party packages.
fn package(project: &str, name: &str) -> Vec<u8> {
    let mut files = Vec::new();
    for entry in guests::workspace()
        .join(project)
        .join(name)
        .read_dir()
        .unwrap()
    {
        let entry = entry.unwrap();
        let file = entry.file_name().into_string().unwrap();
        let text = match &*file {
            "__pycache__" => continue,
            "ecosystem.py" => String::new(),
            _ => fs::read_to_string(entry.path()).unwrap(),
        };
        files.push((format!("{name}/{file}"), text));
    }
    // This puts `__init__.py` first.
    files.sort();
    encode(files)
}

fn conformance() -> Vec<u8> {
    package("tests/modules/conformance/python", "conformance")
}

fn load(runtime: &GuestRuntime, files: &[(&str, &str)]) -> Result<Arc<Module>, LoadError> {
    let files = files.iter().map(|&(file, text)| (file.into(), text.into()));
    runtime.load_blocking(encode(files.collect()), "text")
}

/// Returns the output of a handler, or its error and its log.
fn call(
    runtime: &GuestRuntime,
    module: &Arc<Module>,
    handler: &str,
    seed: u64,
) -> Result<String, String> {
    let lines = Arc::new(Mutex::new(String::new()));
    let written = Arc::clone(&lines);
    let log = Arc::new(move |line: LogLine| written.lock().unwrap().push_str(&line.message));
    let input = Case::of_seed(handler, seed).input();
    match runtime
        .call_blocking(module, handler, &input, &CallLimits::default(), log)
        .result
    {
        Ok(output) => Ok(output.output.unwrap().as_str().to_owned()),
        Err(fault) => Err(format!("{fault}\n{}", lines.lock().unwrap())),
    }
}

#[test]
fn numbers_sets_and_tracebacks_equal_those_of_the_built_module() {
    let (runtime, built) = crate::load("python");
    let text = runtime.load_blocking(conformance(), "text").unwrap();
    let same = |runtime: &GuestRuntime, handler: &str| {
        let result = call(runtime, &text, handler, 1);
        assert_eq!(result, call(runtime, &built, handler, 1), "{handler}");
        result
    };
    let stable = runtime.with_random_key([1; 32]);
    for runtime in [&runtime, &stable, &stable.with_fresh_key([2; 32])] {
        same(runtime, "ecosystem-numbers").unwrap();
    }
    same(&runtime, "ecosystem-sets").unwrap();
    same(&runtime, "ecosystem-standard").unwrap();
    let log = same(&runtime, "ecosystem-traceback").unwrap_err();
    assert!(
        log.contains("File \"conformance/parity.py\", line "),
        "{log}"
    );
}

#[test]
fn calls_and_scenarios_match_the_golden_files_of_built_modules() {
    let folder = tempfile::tempdir().unwrap();
    let hello =
        fs::read_to_string(guests::workspace().join("examples/python-hello/python_hello.py"))
            .unwrap();
    for (file, bytes) in [
        ("conformance.wasm", conformance()),
        (
            "workload_config.wasm",
            package("configurators/workload-config/python", "workload_config"),
        ),
        (
            "python_hello.wasm",
            encode(vec![("source.py".into(), hello)]),
        ),
    ] {
        fs::write(folder.path().join(file), bytes).unwrap();
    }
    crate::check_folder("python", folder.path());
}

#[test]
fn mistakes_fail_the_load_with_their_file_and_line() {
    let runtime = GuestRuntime::new(crate::options()).unwrap();
    let (build, draw) = ("use `configurator build`", "draw them in a handler");
    for (text, start, end) in [
        ("\ndef f(:", "a.py:2: SyntaxError", "invalid syntax"),
        ("\u{feff}\r\n\r\nreturn", "a.py:3: SyntaxError", "function"),
        ("x = 1\n  y = 2", "a.py:2: IndentationError", "indent"),
        ("\n\0", "a.py:2: SyntaxError", "null bytes"),
        ("\nprnt(1)", "a.py:2: NameError", "'print'?"),
        ("import b\nb.f()", "b.py:3: ZeroDivisionError", "zero"),
        ("import json\njson.loads('')", "a.py:2: json.", "(char 0)"),
        ("import sys\nsys.exit(3)", "a.py:2: SystemExit", "3"),
        ("raise OSError('\\ud800')", "a.py:1: OSError", "\\ud800"),
        ("def f(): f()\nf()", "a.py:1: RecursionError", "exceeded"),
        ("\nimport requests", "a.py:2: ModuleNotFoundError", build),
        ("def f(x):\n if x: import requests", "a.py:2: Module", build),
        ("import unittest", "a.py:1: ModuleNotFoundError", build),
        ("import ssl", "a.py:1: Module", "'_ssl' was not found"),
        ("import configurator_sdk.x", "a.py:1: Module", "_sdk.x'"),
        ("open('data.txt')", "a.py:1: FileNotFoundError", build),
        ("import secrets\nsecrets.token_hex()", "a.py:2: ", draw),
        ("import secrets\nsecrets.choice('ab')", "a.py:2: ", draw),
        ("import uuid\nuuid.uuid4()", "a.py:2: ", draw),
        ("from os import urandom\nurandom(1)", "a.py:2: ", draw),
    ] {
        match load(&runtime, &[("a.py", text), ("b.py", "\n\ndef f(): 1 / 0")]).err() {
            Some(LoadError::Source { message, .. })
                if message.starts_with(start) && message.ends_with(end) => {}
            other => panic!("{text}: {other:?}"),
        }
    }
}

#[test]
fn an_exception_names_the_authors_innermost_line() {
    let runtime = GuestRuntime::new(crate::options()).unwrap();
    let main = format!("{SDK}\nimport b\n@handler('root')\ndef root(input): b.parse()");
    let helper = "import json\ndef parse():\n  json.loads('')";
    let module = load(&runtime, &[("a.py", &main), ("b.py", helper)]).unwrap();
    let error = call(&runtime, &module, "root", 1).unwrap_err();
    assert!(error.contains("(char 0) (b.py:3)\n"), "{error}");
}

#[test]
fn top_level_code_gives_every_call_the_same_values() {
    let runtime = GuestRuntime::new(crate::options()).unwrap();
    let text = format!(
        "{SDK}\nimport random\nA = [random.random(), random.Random().random()]\nhandler('a')(lambda _: Output().output(A))"
    );
    let module = load(&runtime, &[("a.py", &text)]).unwrap();
    let values = |seed| call(&runtime, &module, "a", seed).unwrap();
    assert_eq!(values(1), values(2));
}

#[test]
fn gzip_has_the_same_default_level_in_every_release() {
    let runtime = GuestRuntime::new(crate::options()).unwrap();
    let text = format!(
        "{SDK}\nimport gzip\nhandler('a')(lambda _: Output().output(gzip.compress(b'a') == gzip.compress(b'a', 9)))"
    );
    let module = load(&runtime, &[("a.py", &text)]).unwrap();
    assert_eq!(call(&runtime, &module, "a", 1).unwrap(), "true");
}

#[test]
fn imports_find_what_they_find_in_a_built_module() {
    let runtime = GuestRuntime::new(crate::options()).unwrap();
    let entry = format!(
        "{SDK}
import json, lib.early
@handler('found')
def found(input):
    from lib import late
    try:
        import requests
    except ImportError:
        return Output().output([late.X, json.loads('2')])
@handler('dropped')
def dropped(input):
    import other"
    );
    let files = [
        ("operator.py", &*entry),
        ("json.py", "raise SystemExit"),
        ("lib/early.py", "X = 1"),
        ("lib/late.py", "from .early import X"),
        ("other.py", ""),
    ];
    let module = load(&runtime, &files).unwrap();
    assert_eq!(call(&runtime, &module, "found", 0).unwrap(), "[1,2]");
    let error = call(&runtime, &module, "dropped", 0).unwrap_err();
    assert!(error.contains("No module named 'other'"), "{error}");
}

#[test]
fn the_standard_library_imports_except_for_tools_and_system_interfaces() {
    let runtime = GuestRuntime::new(crate::options()).unwrap();
    let text = format!(
        "{SDK}
import sys
missing = []
for name in sorted(sys.stdlib_module_names):
    try:
        name.startswith('_') or __import__(name)
    except ModuleNotFoundError:
        missing.append(name)
handler('a', description=' '.join(missing))(print)"
    );
    let module = load(&runtime, &[("a.py", &text)]).unwrap();
    assert_eq!(
        module.description().handlers[0].description,
        "antigravity bdb bz2 ctypes curses dbm doctest ensurepip fcntl ftplib grp idlelib imaplib lzma mailbox mmap msvcrt \
         multiprocessing nt pdb pickletools poplib pty pwd pydoc pydoc_data readline resource smtplib sqlite3 ssl syslog termios \
         tkinter tty turtle turtledemo unittest venv webbrowser winreg winsound wsgiref xmlrpc"
    );
}
