//! A copy of the program outside the checkout, with its own cache. The tests in `compiling` run the Rust compiler.

use std::fs;
use std::process::Command;

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::program::{Program, target_path};

use crate::sandbox::Sandbox;

const MODULES: [&str; 4] = [
    "integration_test.wasm",
    "load_test.wasm",
    "stages.wasm",
    "workloads.wasm",
];
const SHARE: &str = "prefix/share/configurator/modules";
const BUILDS: &str = "cache/configurator/builtin";

/// A test that passes only if the workloads create a Pod.
const TEST: &str = r#"
apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: web, namespace: default}
spec:
  steps:
    - name: deploy
      resource: {manifest: STATEFUL_SET}
      expectations: {allOf: [{function: ResourceExists, resource: {apiVersion: v1, kind: Pod, name: web-0}}]}
"#;

/// A scenario that passes only if the workloads create a Pod.
const SCENARIO: &str = r#"
configurator: hello.yaml
workloads: true
objects: [STATEFUL_SET]
expect: {objects: [{apiVersion: v1, kind: Pod, metadata: {namespace: default, name: web-0}}]}
"#;

const STATEFUL_SET: &str = "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web, namespace: default}, \
    spec: {serviceName: web, selector: {matchLabels: {app: web}}, \
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}}}";

struct Installation(Sandbox);

impl Installation {
    /// Installs only the program, as `cargo install` does.
    fn bare() -> Result<Self> {
        let sandbox = Sandbox::new()?;
        fs::create_dir_all(sandbox.path("prefix/bin"))?;
        let (built, installed) = (
            target_path("configurator"),
            sandbox.path("prefix/bin/configurator"),
        );
        if fs::hard_link(&built, &installed).is_err() {
            // If this process wrote the file, the child of another test could inherit it, and the program would be busy.
            assert!(
                Command::new("cp")
                    .args([&built, &installed])
                    .status()?
                    .success()
            );
        }
        std::os::unix::fs::symlink(installed, sandbox.path("link"))?;
        for (file, text) in [("test.yaml", TEST), ("scenario.yaml", SCENARIO)] {
            sandbox.write(file, &text.replace("STATEFUL_SET", STATEFUL_SET))?;
        }
        for (source, file) in [
            (
                guests::workspace().join("examples/rust-hello/configurator.yaml"),
                "hello.yaml",
            ),
            (
                guests::workspace().join("configurators/pod-config/tests/load.yaml"),
                "load.yaml",
            ),
            (guests::folder()?.join("rust_hello.wasm"), "rust_hello.wasm"),
        ] {
            fs::copy(source, sandbox.path(file))?;
        }
        Ok(Self(sandbox))
    }

    /// Installs the program and the modules, as the archive of a release has them.
    fn archive() -> Result<Self> {
        let installation = Self::bare()?;
        let share = installation.0.path(SHARE);
        fs::create_dir_all(&share)?;
        for file in MODULES {
            fs::copy(guests::folder()?.join(file), share.join(file))?;
        }
        installation.reuse_machine_code()?;
        Ok(installation)
    }

    /// Links the precompiled modules of other tests into the cache. A failed link only costs a compilation.
    fn reuse_machine_code(&self) -> Result<()> {
        use std::os::unix::fs::DirBuilderExt as _;
        let cache = self.0.path("cache/configurator/modules");
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&cache)?;
        let entries = fs::read_dir(guests::cache()?.join("modules"));
        for entry in entries.into_iter().flatten().flatten() {
            let _ = fs::hard_link(entry.path(), cache.join(entry.file_name()));
        }
        Ok(())
    }

    /// Returns the installed program, started through a symbolic link in another folder.
    fn program(&self, subcommand: &str, arguments: &str) -> Program {
        Program::with_shell_setup(r#"exec ./link "$@""#, subcommand)
            .folder(self.0.folder())
            .args(arguments)
            .env("XDG_CACHE_HOME", self.0.path("cache"))
            .without_env("CARGO_TARGET_DIR")
    }

    /// Returns a command line for each use of a built-in module. None of them can compile Rust.
    fn uses_without_rust(&self) -> [Program; 4] {
        [
            ("run", "--workloads --until-settled"),
            ("test", "test.yaml"),
            ("simulate", "scenario.yaml --update"),
            ("validate", "load.yaml"),
        ]
        .map(|(subcommand, arguments)| {
            self.program(subcommand, arguments)
                .env("RUSTC", "missing-rustc")
        })
    }
}

#[test]
fn an_archive_needs_no_module_folder_and_no_rust() -> Result<()> {
    let installation = Installation::archive()?;
    for command in installation.uses_without_rust() {
        command.succeeds()?;
    }
    assert!(!installation.0.path(BUILDS).exists());
    Ok(())
}

#[test]
fn the_users_module_folder_wins_over_the_archive() -> Result<()> {
    let installation = Installation::archive()?;
    fs::create_dir(installation.0.path("own"))?;
    installation.0.write("own/load_test.wasm", "damaged")?;
    let error = installation
        .program("validate", "load.yaml --modules own")
        .fails()?;
    assert!(error.contains("own/load_test.wasm"), "{error}");
    Ok(())
}

#[test]
fn without_rust_the_error_names_the_module_and_the_remedies() -> Result<()> {
    let installation = Installation::bare()?;
    let modules = ["workloads", "integration_test", "workloads", "load_test"];
    for (command, module) in installation.uses_without_rust().into_iter().zip(modules) {
        let error = command.fails()?;
        let need = format!("needs the module {module}.wasm; name its folder with --modules");
        assert!(error.contains(&need), "{error}");
        assert!(
            error.contains("rustup target add wasm32-unknown-unknown"),
            "{error}"
        );
    }
    Ok(())
}

mod compiling {
    use super::*;

    #[test]
    fn a_new_module_is_built_simulated_and_run() -> Result<()> {
        let installation = Installation::bare()?;
        installation.program("new", "rust greeter").succeeds()?;
        installation.program("build", "greeter").succeeds()?;
        let output = installation.program("simulate", "greeter").succeeds()?;
        assert!(output.contains("1 passed, 0 failed"), "{output}");
        let run = installation.program("run", "-f greeter/configurator.yaml --until-settled");
        let output = run.succeeds()?;
        assert!(output.contains("kube-public"), "{output}");
        assert!(!installation.0.path(BUILDS).exists());
        Ok(())
    }

    #[test]
    fn built_in_modules_are_built_once_on_first_use_with_locked_versions() -> Result<()> {
        let installation = Installation::bare()?;
        let test = || installation.program("test", "test.yaml").succeeds();
        let (first, second) = std::thread::scope(|scope| {
            let second = scope.spawn(test);
            (test(), second.join().unwrap())
        });
        let output = first? + &second?;
        assert_eq!(output.matches("on first use").count(), 1, "{output}");

        let work = fs::read_dir(installation.0.path(BUILDS))?
            .next()
            .unwrap()?
            .path();
        assert!(!work.join("modules/load_test.wasm").exists());
        let output = installation.program("validate", "load.yaml").succeeds()?;
        assert!(
            output.contains("building load_test.wasm on first use"),
            "{output}"
        );
        for command in installation.uses_without_rust() {
            command.succeeds()?;
        }

        let locked = fs::read_to_string(guests::workspace().join("Cargo.lock"))?;
        let used = fs::read_to_string(work.join("Cargo.lock"))?;
        let checksums = Vec::from_iter(used.lines().filter(|line| line.starts_with("checksum")));
        assert!(!checksums.is_empty());
        for checksum in checksums {
            assert!(locked.contains(checksum), "{checksum} is not locked");
        }
        Ok(())
    }
}
