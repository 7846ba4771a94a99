//! JavaScript behaves the same as source and as a built module.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_build::sources::{NeedsBuild, Sources};
use configurator_build::{Build, Tools};
use configurator_core::handler::CallLimits;
use configurator_guest::load::LoadError;
use configurator_guest::log::LogLine;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_guest::source::{Source, SourceLanguage};
use configurator_tests::{guests, shell};
use expect_test::expect;

use crate::case::Case;

const CONFORMANCE: &str = "tests/modules/conformance/javascript";
const IMPORT: &str = "import { handlers, Output } from 'configurator-sdk';";
const EXPORT: &str = "export default handlers({ root: () => new Output() });";

fn sources(folder: &Path) -> Result<Sources> {
    let cache = tempfile::tempdir()?;
    let build = Build {
        folder: folder.to_owned(),
        language: None,
        output: None,
        cache: cache.path().to_owned(),
        with_revision: false,
        tools: Tools {
            node_modules: Some(guests::cache()?.join("languages/npm/node_modules")),
            ..Tools::default()
        },
    };
    Ok(build.sources(&mut |progress| println!("{progress:?}"))?)
}

fn encode(files: Vec<(String, String)>) -> Vec<u8> {
    let language = SourceLanguage::JavaScript;
    Source { language, files }.encode().to_vec()
}

fn encode_project(folder: &str) -> Result<Vec<u8>> {
    match sources(&guests::workspace().join(folder))? {
        Sources::Files(files) => Ok(encode(files)),
        Sources::NeedsBuild(reason) => Err(reason.into()),
    }
}

fn load_text(runtime: &GuestRuntime, text: &str) -> Result<Arc<Module>, LoadError> {
    runtime.load_blocking(encode(vec![("source.js".into(), text.into())]), "text")
}

/// Returns the log of a call, and its output or its fault. Omits the frames that the author did not write.
fn call(runtime: &GuestRuntime, module: &Arc<Module>, handler: &str) -> String {
    let text = Arc::new(Mutex::new(String::new()));
    let log = Arc::clone(&text);
    let log = move |line: LogLine| writeln!(log.lock().unwrap(), "{}", line.message).unwrap();
    let (input, limits) = (Case::of_seed(handler, 7).input(), CallLimits::default());
    let report = runtime.call_blocking(module, handler, &input, &limits, Arc::new(log));
    let result = match report.result {
        Ok(output) => output.output.unwrap().as_str().to_owned(),
        Err(fault) => fault.to_string(),
    };
    let text = text.lock().unwrap();
    let lines = text
        .lines()
        .filter(|line| !line.contains("sdk/") && !line.contains("(native)"));
    Vec::from_iter(lines.chain([&*result])).join("\n")
}

#[test]
fn projects_match_the_golden_files_of_built_modules() -> Result<()> {
    let modules = tempfile::tempdir()?;
    for (file, folder) in [
        ("conformance.wasm", CONFORMANCE),
        (
            "workload_config.wasm",
            "configurators/workload-config/javascript",
        ),
        ("javascript_hello.wasm", "examples/javascript-hello"),
    ] {
        fs::write(modules.path().join(file), encode_project(folder)?)?;
    }
    crate::check_folder("javascript", modules.path());
    Ok(())
}

#[test]
fn syntax_libraries_and_stack_traces_match_the_built_module() -> Result<()> {
    let (runtime, built) = crate::load("javascript");
    let runtime = runtime.with_random_key([1; 32]);
    let project = runtime.load_blocking(&encode_project(CONFORMANCE)?, "project")?;
    for (handler, part) in [
        ("ecosystem-syntax", "imported"),
        ("ecosystem-libraries", "xn--"),
        ("ecosystem-crash", "(src/ecosystem.js:"),
    ] {
        let expected = call(&runtime, &built, handler);
        assert!(expected.contains(part), "{expected}");
        assert_eq!(call(&runtime, &project, handler), expected);
    }
    // The bundler normalizes the layout, so also load the text as it is.
    let text = fs::read_to_string(guests::workspace().join(CONFORMANCE).join("src/syntax.js"))?;
    let expected = call(&runtime, &built, "ecosystem-syntax");
    for text in [text.replace('\n', "\r\n"), format!("\u{feff}{text}"), text] {
        let module = load_text(&runtime, &text)?;
        assert_eq!(call(&runtime, &module, "ecosystem-syntax"), expected);
    }
    Ok(())
}

#[test]
fn a_mistake_in_the_text_names_its_line() -> Result<()> {
    let runtime = GuestRuntime::new(crate::options())?;
    let statements = [
        "const a = ;",
        "const a: number = 1;",
        "function f() { await 1; }",
        "}); (function () {",
        "import zod from 'zod';",
        "export * from './other.js';",
        "import 'constructor';",
        "import 'configurator-sdk/absent';",
        "import { absent } from 'configurator-sdk/owners';",
        "const f = () => import('node:fs');",
        "const f = (name) => import(name);",
        "const fs = require('fs');",
        "await using a = null;",
        "async function f() {\n await 1;\n null.a;\n}\nawait f();",
        "JSON.parse('\\n\\n\\n\\n,');",
        "throw 'text';",
        "throw Object.create(null);",
        "await new Promise(() => {});",
        "crypto.randomUUID();",
    ];
    let exports = [
        "",
        "export default { root() {} };\n1;",
        "export default function () {}",
        "export default handlers({});",
    ];
    let statements = statements.map(|text| format!("{IMPORT}\n{text}\n{EXPORT}"));
    let exports = exports.map(|text| format!("{IMPORT}\n{text}"));
    let mut messages = String::new();
    for text in statements.iter().chain(&exports) {
        match load_text(&runtime, text).map(drop) {
            Err(LoadError::Source { message, .. }) => writeln!(messages, "{message}")?,
            other => panic!("{text}: {other:?}"),
        }
    }
    expect![[r#"
        source.js:2: SyntaxError: Unexpected token at column 11
        source.js:2: SyntaxError: Missing initializer in const declaration at column 8
        source.js:2: SyntaxError: Cannot use keyword 'await' outside an async function at column 16
        source.js:2: SyntaxError: Unexpected token at column 1
        source.js:2: cannot import "zod": source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files
        source.js:2: cannot import "./other.js": source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files
        source.js:2: cannot import "constructor": source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files
        source.js:2: cannot import "configurator-sdk/absent": the SDK has no such subpath
        source.js:2: configurator-sdk/owners has no export "absent"; it has: isOwnedBy, reference
        source.js:2: cannot import "node:fs": source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files
        source.js:2: cannot import a computed name: source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files
        source.js:2: write `import` instead of `require`: source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files
        source.js:2: source does not support `await using`; use `try` and `finally`, or `configurator build`
        source.js:4: TypeError: cannot read property 'a' of null
        source.js:2: SyntaxError: unexpected token: ','
        source.js:2: text
        source.js:2: the top-level code threw a value that has no text
        source.js:2: Error: the handler awaits a promise that never settles; a module has no timers or I/O
        source.js:2: Error: secure random numbers are unavailable in top-level code; draw them inside a handler
        source.js:1: the module must export its handlers: write `export default handlers({ NAME: FUNCTION })`
        source.js:2: the module must export its handlers: write `export default handlers({ NAME: FUNCTION })`
        source.js:2: the module must export its handlers: write `export default handlers({ NAME: FUNCTION })`
        source.js:2: TypeError: a module needs at least one handler
    "#]].assert_eq(&messages);
    Ok(())
}

#[test]
fn a_long_expression_fits_the_stack() -> Result<()> {
    let text = format!("{IMPORT}{}'';{EXPORT}", "'line' +\n".repeat(300));
    load_text(&GuestRuntime::new(crate::options())?, &text)?;
    Ok(())
}

#[test]
fn a_forgotten_await_fails_the_call_with_the_authors_lines() -> Result<()> {
    let runtime = GuestRuntime::new(crate::options())?;
    let text = format!(
        "{IMPORT}
        console.log('top level');
        async function fail() {{
          throw new RangeError('late');
        }}
        export default handlers({{ async root() {{
          console.log('handler', {{ a: 1 }});
          fail();
          return new Output();
        }} }});"
    );
    expect![[r#"
        handler {"a":1}
        RangeError: late
            at <anonymous> (source.js:4)
            at fail (source.js:3)
            at <anonymous> (source.js:8)
            at root (source.js:6)

        the handler returned an error: RangeError: late (source.js:4)"#]]
    .assert_eq(&call(&runtime, &load_text(&runtime, &text)?, "root"));
    Ok(())
}

#[test]
fn only_text_that_names_a_method_of_crypto_gets_secure_numbers() -> Result<()> {
    let runtime = GuestRuntime::new(crate::options())?;
    let returning = |value: &str| {
        let export = EXPORT.replace("Output()", &format!("Output().output({value})"));
        load_text(&runtime, &format!("{IMPORT}{export}"))
    };
    let without = returning("typeof crypto /* randomUUID */")?;
    assert!(!without.imports_secure_random());
    assert_eq!(call(&runtime, &without, "root"), "\"undefined\"");

    let with = returning("crypto.randomUUID()")?;
    assert!(with.imports_secure_random());
    let draw = |key| call(&runtime.with_random_key([key; 32]), &with, "root");
    assert_eq!(draw(1), draw(1));
    assert_ne!(draw(1), draw(2));
    Ok(())
}

#[test]
fn a_project_keeps_its_lines_or_says_why_it_needs_a_build() -> Result<()> {
    let root = tempfile::tempdir()?;
    shell::run(
        root.path(),
        "configurator new typescript a; cd a; npm install",
    )?;
    let folder = root.path().canonicalize()?.join("a");
    let with = |text: &str| {
        fs::write(
            folder.join("index.ts"),
            format!("{IMPORT}\n{text}\n{EXPORT}"),
        )?;
        sources(&folder)
    };
    let Sources::Files(files) = with("type A = {\n a: 1 };\n(null as A).a;")? else {
        panic!("a new project needs a build");
    };
    let loaded = GuestRuntime::new(crate::options())?.load_blocking(encode(files), "a");
    let error = loaded.map(drop).unwrap_err().to_string();
    assert!(error.contains("index.ts:4: TypeError"), "{error}");

    let part = folder.join("sdk/src/well-formed.js");
    for (text, reason) in [
        ("import { parse } from 'yaml'; parse('');", NeedsBuild::Size),
        (
            "require('configurator-sdk');",
            NeedsBuild::Import("configurator-sdk".into()),
        ),
        (
            "import { wellFormed } from './sdk/src/well-formed.js'; wellFormed('');",
            NeedsBuild::File(part.clone()),
        ),
    ] {
        assert_eq!(with(text)?, Sources::NeedsBuild(reason));
    }
    fs::remove_file(folder.join("node_modules/core-js"))?;
    let reason = NeedsBuild::Polyfill("URL".into());
    assert_eq!(with("new URL('a:b');")?, Sources::NeedsBuild(reason));
    fs::write(&part, fs::read_to_string(&part)? + "// Edited.")?;
    assert_eq!(with("")?, Sources::NeedsBuild(NeedsBuild::Sdk));
    Ok(())
}
