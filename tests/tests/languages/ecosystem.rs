//! The libraries, the async functions and the stack traces of each language. The handlers are in the conformance modules.

use std::fs;

use anyhow::{Result, ensure};
use configurator_core::handler::CallLimits;
use configurator_guest::log::LogLine;
use configurator_tests::{guests, shell};
use serde_json::{Value, json};

/// Runs a script next to a Configurator for the Namespace `default` with this handler. `$MODULES` has the language's modules.
fn run(language: &str, handler: &str, script: &str) -> Result<String> {
    let folder = tempfile::tempdir()?;
    let configurator = json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "probe"},
        "spec": {
            "watch": {"apiVersion": "v1", "kind": "Namespace", "fieldSelector": "metadata.name=default"},
            "module": {"file": "conformance.wasm"},
            "chain": {"phases": [{"name": "root", "handler": handler}]},
            "retry": {"maxAttempts": 1},
        },
    });
    fs::write(
        folder.path().join("configurator.yaml"),
        configurator.to_string(),
    )?;
    let modules = crate::modules(language);
    shell::run(
        folder.path(),
        &format!("MODULES='{}'\n{script}", modules.display()),
    )
}

/// Checks that the host and the simulator show the marked line of a source file, on a line of its own.
fn check_stack_trace(language: &str, file: &str, before_line: &str) -> Result<()> {
    let source = guests::workspace().join(format!("tests/modules/conformance/{language}/{file}"));
    let source = fs::read_to_string(source)?;
    let index = source
        .lines()
        .position(|line| line.ends_with("names this line."));
    let position = format!("{file}{before_line}{}", index.unwrap() + 1);
    for script in [
        r#"configurator run --modules "$MODULES" -f configurator.yaml --until-settled || true"#,
        r#"mkdir scenarios; echo 'description: a' > scenarios/a.yaml; ! configurator simulate . --modules "$MODULES""#,
    ] {
        let printed = run(language, "ecosystem-crash", script)?;
        let is_frame = |line: &str| line.trim_start().starts_with("| ") && line.contains(&position);
        ensure!(printed.lines().any(is_frame), "{position}:\n{printed}");
    }
    Ok(())
}

/// Returns the output of the handler that uses the language's libraries, under the default limits.
fn libraries(language: &str) -> Result<Value> {
    call(language, "ecosystem-libraries")
}

fn call(language: &str, handler: &str) -> Result<Value> {
    let (runtime, module) = crate::load(language);
    let case = crate::Case::of_seed(handler, 0);
    let log = std::sync::Arc::new(|line: LogLine| println!("{line}"));
    let report = runtime.call_blocking(
        &module,
        &case.handler,
        &case.input(),
        &CallLimits::default(),
        log,
    );
    Ok(serde_json::from_str(
        report.result?.output.unwrap().as_str(),
    )?)
}

#[test]
fn stack_traces_name_the_authors_file_and_line() -> Result<()> {
    check_stack_trace("javascript", "src/ecosystem.js", ":")?;
    check_stack_trace("go", "ecosystem.go", ":")?;
    check_stack_trace("python", "conformance/ecosystem.py", "\", line ")
}

#[test]
fn go_has_a_program_name_and_time_zones() -> Result<()> {
    assert_eq!(
        libraries("go")?,
        json!(["module", "2026-07-01T00:00:00+02:00"])
    );
    Ok(())
}

#[test]
fn go_resumes_after_panics_goroutine_switches_and_stack_growth() -> Result<()> {
    assert_eq!(call("go", "ecosystem-control")?, json!([1, 30, 6, 2000]));
    Ok(())
}

#[test]
fn a_missed_deadline_in_go_names_the_function_and_the_field() {
    let message = call("go", "ecosystem-spin").unwrap_err().to_string();
    let lines = Vec::from_iter(message.lines());
    assert!(lines[0].ends_with("spec.limits.deadline"), "{message}");
    assert!(lines[1].ends_with("conformance.spin"), "{message}");
}

#[test]
fn a_go_module_with_kubernetes_types_compiles_under_the_default_limits() -> Result<()> {
    let script = r#"cp "$MODULES/cronjob.wasm" conformance.wasm
        CONFIGURATOR_MODULE_CACHE=$PWD/empty configurator run --modules . -f configurator.yaml --until-settled || true"#;
    let printed = run("go", "reconcile", script)?;
    ensure!(printed.contains("probe runs sha256:"), "{printed}");
    Ok(())
}

#[test]
fn javascript_has_url_structured_clone_and_async_functions() -> Result<()> {
    let url = "https://xn--bcher-kva.example/c%20d?q=%C3%A9%26";
    assert_eq!(
        libraries("javascript")?,
        json!([url, true, "1970-01-01T00:00:00.000Z", [1, 2]])
    );
    Ok(())
}

#[test]
fn python_libraries_import_during_a_call() -> Result<()> {
    let expected = json!([
        "2026-07-01T00:00:00+02:00",
        "ZoneInfoNotFoundError: 'No time zone found with key Europe/Atlantis'",
        ["xn--bcher-kva", "b\\xfccher", "bücher"],
        "ea6c014dc72d6f8ccd1ed92ace1d41f0d8de8957cae93136",
        "a:\n- 1\nb: 2\n",
        "WEB [80]",
        "UndefinedError: 'app' is undefined",
        "ModuleNotFoundError: No module named 'mypy_extensions'",
    ]);
    assert_eq!(libraries("python")?, expected);
    Ok(())
}

#[test]
fn the_build_names_a_native_python_extension() -> Result<()> {
    let script = "configurator new python fast; cd fast; python3 -m venv .venv
        echo 'from markupsafe import _speedups' >> fast.py; ! configurator build";
    let printed = shell::run(&shell::empty_folder("native-extension")?, script)?;
    let is_refusal = |line: &str| {
        line.contains("markupsafe/_speedups.") && line.contains("is a native extension")
    };
    ensure!(printed.lines().any(is_refusal), "{printed}");
    Ok(())
}

#[test]
fn new_writes_javascript_or_typescript_as_asked() -> Result<()> {
    let script =
        "configurator new javascript a > log; configurator new typescript b > log; echo ?/index.?s";
    let printed = shell::run(tempfile::tempdir()?.path(), script)?;
    assert_eq!(printed, "a/index.js b/index.ts\n");
    Ok(())
}
