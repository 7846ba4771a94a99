//! The projects that `configurator new` of the release created, and its embedding example.

use anyhow::{Result, ensure};
use configurator_tests::program::SECRET_KEY;
use configurator_tests::shell;

use super::files::{WARNING, migrate, sources};
use crate::released::embedding;
use crate::released::fixture::unpack_archive;

const MANIFEST: &str = "projects/rust/configurator.yaml";
const BUILD: &str = "configurator build --no-revision; configurator simulate .";

/// Runs a script in a project. The script can call `replace_sdk`. Each test needs its own `name`.
fn run(name: &str, language: &str, script: &str) -> Result<String> {
    let folder = shell::empty_folder(&format!("first-{name}-{language}"))?;
    unpack_archive("18dd30a", "sources", &folder)?;
    let prelude = format!(
        "configurator new {language} fresh; cd projects/{language}; replace_sdk() {{ rm -r sdk; mv ../../fresh/sdk .; }}"
    );
    shell::run(&folder, &format!("{prelude}; {script}"))
}

#[test]
fn the_rust_project_works_before_and_after_its_migration() -> Result<()> {
    let fixture = sources()?;
    for warnings in [1, 0] {
        for (command, arguments, result) in [
            ("validate", MANIFEST, "greeter"),
            ("simulate", "projects/rust", "1 passed, 0 failed"),
            ("rbac", "-f projects/rust", "configmaps"),
            (
                "run",
                "-f projects/rust --modules projects/rust --data-dir projects/data --until-settled",
                "kube-public",
            ),
        ] {
            let printed = fixture
                .program(command)
                .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY)
                .args(arguments)
                .succeeds()?;
            assert!(printed.contains(result), "{printed}");
            assert_eq!(printed.matches(WARNING).count(), warnings, "{printed}");
        }
        migrate(&fixture, MANIFEST)?;
    }
    Ok(())
}

#[test]
fn the_embedded_host_becomes_ready() -> Result<()> {
    let fixture = sources()?;
    // The example sends its file to the API, where nothing converts it.
    let refused = embedding::run("first-embed", &fixture, MANIFEST).unwrap_err();
    assert!(refused.to_string().contains("spec."), "{refused}");
    migrate(&fixture, MANIFEST)?;
    std::fs::rename(
        fixture.path("projects/rust/greeter.wasm"),
        fixture.path("modules/greeter.wasm"),
    )?;
    assert_eq!(
        embedding::run("first-embed", &fixture, MANIFEST)?,
        "every object has been configured\n"
    );
    Ok(())
}

#[test]
fn a_build_explains_how_to_replace_an_old_sdk() -> Result<()> {
    let fixture = sources()?;
    for language in ["go", "javascript", "python", "c"] {
        let printed = fixture
            .program("build")
            .arg(format!("projects/{language}"))
            .fails()?;
        assert!(
            printed.contains(&format!("configurator new {language} fresh")),
            "{printed}"
        );
    }
    Ok(())
}

#[test]
fn sources_pass_their_unit_tests_with_todays_sdks() -> Result<()> {
    for (language, script) in [
        ("go", "go test ./..."),
        ("javascript", crate::NPM_TEST),
        ("python", "PYTHONPATH=sdk python3 -m unittest test_greeter"),
        ("c", "python3 -m venv .venv; sh sdk/test.sh ."),
    ] {
        run("tests", language, &format!("replace_sdk; {script}"))?;
    }
    Ok(())
}

#[test]
fn sources_build_and_pass_their_scenarios() -> Result<()> {
    let _target = shell::lock_cargo_target()?;
    for (language, setup) in [
        ("rust", "rm greeter.wasm"),
        ("rust", "rm greeter.wasm; replace_sdk; cargo test"),
        ("go", "replace_sdk"),
        ("javascript", "replace_sdk; npm install"),
        ("python", "replace_sdk; python3 -m venv .venv"),
        ("c", "replace_sdk; python3 -m venv .venv"),
    ] {
        let printed = run("build", language, &format!("{setup}; {BUILD}"))?;
        ensure!(printed.contains("1 passed, 0 failed"), "{printed}");
    }
    Ok(())
}
