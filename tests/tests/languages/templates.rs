//! Creates, tests, builds and simulates the templates in each language. `walkthrough.rs` covers the default templates, and `scenarios.rs`
//! covers the sources of `chain`.

use anyhow::{Result, ensure};
use configurator_tests::shell;

const TEMPLATES: [&str; 3] = ["machine", "batch", "graph"];

/// Builds each module. Without a revision, an unchanged module can reuse its cached machine code.
const BUILD_EACH: &str = "for module in my-*; do configurator build --no-revision $module; done";

/// Builds one module with the handlers of all templates. A Python build is slow, and its digest differs every time.
const BUILD_PYTHON_ONCE: &str = "
cp my-machine/my_machine.py my-batch/my_batch.py my-graph
echo 'import my_machine, my_batch' >> my-graph/my_graph.py
configurator build --no-revision my-graph
cp my-graph/my_graph.wasm my-machine/my_machine.wasm
cp my-graph/my_graph.wasm my-batch/my_batch.wasm
";

/// Runs `test` in the folder of each new module, and then `build` in their parent folder.
fn check(language: &str, test: &str, build: &str) -> Result<()> {
    let folder = shell::empty_folder(&format!("templates-{language}"))?;
    for template in TEMPLATES {
        // The sources of the template already use this name.
        let kind = if template == "machine" {
            "--group acme.io --kind Output"
        } else {
            ""
        };
        let new = format!("configurator new {language} my-{template} --template {template} {kind}");
        shell::run(&folder, &format!("{new}; cd my-{template}; {test}"))?;
    }
    shell::run(&folder, build)?;
    let printed = shell::run(&folder, "configurator simulate my-*")?;
    ensure!(printed.contains("3 passed, 0 failed"), "{printed}");
    Ok(())
}

#[test]
fn rust() -> Result<()> {
    let _target = shell::lock_cargo_target().unwrap();
    check("rust", "cargo test --tests", BUILD_EACH)
}

#[test]
fn go() -> Result<()> {
    check("go", "go test ./...", BUILD_EACH)
}

#[test]
fn javascript() -> Result<()> {
    check("javascript", "npm install; npm test", BUILD_EACH)
}

#[test]
fn typescript() -> Result<()> {
    check("typescript", "npm install; npm test", BUILD_EACH)
}

#[test]
fn a_type_error_fails_the_tests_and_the_build() -> Result<()> {
    let script = r#"configurator new typescript typed; cd typed; npm install
        echo "desired({}).event('Normal', 'Restarting', 'text');" >> index.ts
        if npm test || configurator build; then exit 1; fi
        sed -i.old /checkTypes/d package.json
        configurator build --no-revision"#;
    let printed = shell::run(&shell::empty_folder("type-error")?, script)?;
    ensure!(printed.matches("error TS").count() == 2, "{printed}");
    Ok(())
}

#[test]
fn python() -> Result<()> {
    let test = "python3 -m venv .venv; PYTHONPATH=sdk python3 -m unittest";
    check("python", test, BUILD_PYTHON_ONCE)
}

#[test]
fn c() -> Result<()> {
    let test = "python3 -m venv .venv; CC='.venv/bin/python-zig cc' sh sdk/test.sh .";
    check("c", test, BUILD_EACH)
}

/// Runs the commands of the template `operator`. They must generate the CRD that it ships, and run its unit tests.
fn check_operator(language: &str, commands: &str) -> Result<()> {
    let script = format!(
        "configurator new {language} shop --group acme.io --kind Cluster --plural clusterz; cd shop
        mv crds ../shipped; mkdir crds
        {commands}
        diff -r ../shipped crds
        configurator build --no-revision; configurator simulate ."
    );
    let printed = shell::run(
        &shell::empty_folder(&format!("operator-{language}"))?,
        &script,
    )?;
    ensure!(printed.contains("1 passed, 0 failed"), "{printed}");
    Ok(())
}

#[test]
fn an_operator_in_rust() -> Result<()> {
    let _target = shell::lock_cargo_target()?;
    check_operator("rust", "cargo run --example crd; cargo test --tests")
}

#[test]
fn an_operator_in_go() -> Result<()> {
    check_operator("go", "go generate; go test")
}

#[test]
fn an_operator_in_typescript() -> Result<()> {
    check_operator("typescript", "npm install; npm run generate; npm test")
}

#[test]
fn an_operator_in_python() -> Result<()> {
    check_operator(
        "python",
        "python3 -m venv .venv; .venv/bin/python generate_crd.py; PYTHONPATH=sdk .venv/bin/python -m unittest",
    )
}
