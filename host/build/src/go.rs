//! Builds a module from a Go module whose root package declares handlers.

mod jumps;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;
use wit_bindgen_core::Files;
use wit_component::StringEncoding;

use crate::component::{self, Imports};
use crate::error::BuildError;
use crate::language::Language;
use crate::module::{BuildContext, CompilerOutput};
use crate::output::stdout_of;
use crate::preinitialize::preinitialize;
use crate::{contract, interpreter, sdk, tool};

const INSTALL: &str = "see https://go.dev/doc/install";
/// The main program, the glue between the bindings and the SDK, and the support package that the generated bindings expect.
const FILES: [(&str, &str); 15] = [
    ("go.mod", include_str!("go/go.mod.in")),
    ("main.go", include_str!("go/main.go.in")),
    (
        "export_configurator_handler_handler/module.go",
        include_str!("go/module.go.in"),
    ),
    (
        "export_configurator_handler_handler/input.go",
        include_str!("go/input.go.in"),
    ),
    (
        "export_configurator_handler_handler/output.go",
        include_str!("go/output.go.in"),
    ),
    (
        "export_configurator_handler_handler/straight_line.go",
        include_str!("go/straight_line.go.in"),
    ),
    ("pkg/go.mod", include_str!("go/pkg/go.mod.in")),
    ("pkg/wit/types/types.go", include_str!("go/pkg/types.go.in")),
    (
        "pkg/wit/runtime/memory.go",
        include_str!("go/pkg/memory.go.in"),
    ),
    (
        "pkg/wit/runtime/instance.go",
        include_str!("go/pkg/instance.go.in"),
    ),
    (
        "pkg/wit/runtime/random.go",
        include_str!("go/pkg/random.go.in"),
    ),
    (
        "pkg/wit/runtime/ready.go",
        include_str!("go/pkg/ready.go.in"),
    ),
    (
        "pkg/wit/runtime/math_rand.go",
        include_str!("go/pkg/math_rand.go.in"),
    ),
    (
        "pkg/wit/runtime/nursery.go",
        include_str!("go/pkg/nursery.go.in"),
    ),
    ("pkg/wit/runtime/json.go", include_str!("go/pkg/json.go.in")),
];

/// The glue between the bindings and an interpreter.
const PROGRAM: (&str, &str) = (
    "export_configurator_interpreter_program/program.go",
    include_str!("go/program.go.in"),
);

/// The SDK's module path.
const SDK: &str = "configurator.dev/sdk";

/// The oldest Go version that the SDK and the generated support code compile with.
const MIN_GO_VERSION: &str = "1.27";

/// The first Go version whose code the build leaves as it is. Before you raise it, check that [`jumps`] knows each place at which the new
/// runtime enters a function, and run the tests of the languages with that version.
const UNKNOWN_GO_VERSION: &str = "1.28";

/// The generated file that defines the exports.
const EXPORTS: &str = "wit_exports.go";

/// The export that prepares a module for a memory snapshot, and returns whether a snapshot is safe. `go/pkg/ready.go.in` defines it.
const READY: &str = "configurator_ready";

/// The package that generated code imports to keep memory alive. Its replacement is in `go/pkg/memory.go.in`.
const RUNTIME: &str = "\"runtime\"";
const REPLACEMENT_RUNTIME: &str = "runtime \"go.bytecodealliance.org/pkg/wit/runtime\"";

/// The output of `go mod edit -json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    module: Module,
    go: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Module {
    path: String,
}

pub(crate) fn build(context: &mut BuildContext<'_>) -> Result<CompilerOutput, BuildError> {
    let folder = context.folder.to_owned();
    let go = tool::require(
        Language::Go,
        "Go",
        &["go".into(), PathBuf::from("/usr/local/go/bin/go")],
        INSTALL,
    )?;
    let version = stdout_of(&go, &["env", "GOVERSION"], &folder).unwrap_or_default();
    let installed = version.trim_start_matches("go");
    if version.starts_with("go1") && later_version(installed, MIN_GO_VERSION) != installed {
        return Err(BuildError::MissingTool {
            language: Language::Go,
            subject: format!("Go {MIN_GO_VERSION} or newer"),
            reason: format!("{} is {version}", go.display()),
            install: INSTALL.to_owned(),
        });
    }
    context.step(&version);
    let mut describe = Command::new(&go);
    describe.args(["mod", "edit", "-json"]).current_dir(&folder);
    let stdout = context.run(&mut describe)?;
    let manifest: Manifest = serde_json::from_str(&stdout)
        .map_err(|error| BuildError::manifest(folder.join("go.mod"), error))?;
    let path = manifest.module.path;
    let name = name_of(&path).to_owned();

    // Remove files from other versions of this program, which Go would otherwise compile too.
    let _ = fs::remove_dir_all(context.work.join("go"));
    let world = if context.is_interpreter {
        context.write("wit/interpreter.wit", interpreter::WORLD_WIT.as_bytes())?;
        interpreter::WORLD
    } else {
        contract::WORLD
    };
    let (mut resolve, world) = contract::resolve(&context.contract()?, world)?;
    let mut files = Files::default();
    wit_bindgen_go::Opts {
        format: wit_bindgen_go::Format::False,
        ..wit_bindgen_go::Opts::default()
    }
    .build()
    .generate(&mut resolve, world, &mut files)
    .map_err(|error| context.component_error("the contract", format!("{error:#}")))?;
    for (file, content) in files.iter() {
        let content = String::from_utf8_lossy(content).replace(RUNTIME, REPLACEMENT_RUNTIME);
        match file {
            // The generated `go.mod` has its own Go version, which may be newer than the module's.
            "go.mod" => continue,
            // Go compiles the main package after every edit, so this large file gets its own package.
            EXPORTS => {
                let content = content.replacen("package main", "package exports", 1);
                context.write(&format!("go/exports/{file}"), content.as_bytes())?
            }
            _ => context.write(&format!("go/{file}"), content.as_bytes())?,
        };
    }
    let language = later_version(manifest.go.as_deref().unwrap_or_default(), MIN_GO_VERSION);
    let program = context.is_interpreter.then_some(PROGRAM);
    for (file, content) in FILES.into_iter().chain(program) {
        let content = content
            .replace("MODULE", &path)
            .replace("LANGUAGE", language);
        context.write(&format!("go/{file}"), content.as_bytes())?;
    }
    let quoted = serde_json::to_string(&folder).unwrap_or_default();
    // The workspace inherits the replacements of the user's module, including the one for the SDK.
    let work = format!(
        "go {language}\n\nuse .\n\nuse {quoted}\n\nreplace go.bytecodealliance.org/pkg => ./pkg\n"
    );
    context.write("go/go.work", work.as_bytes())?;
    let core = context.work.join("core.wasm");
    let found = stdout_of(&go, &["list", "-m", "-f", "{{.Dir}}", SDK], &folder);
    let version_file = found.map(|sdk| Path::new(&sdk).join("version.go"));
    let sdk = sdk::version_from_sources(version_file, "const Version = ");
    let mut command = Command::new(go);
    command
        .args(["build", "-buildmode=c-shared", "-trimpath"])
        // A module has no files, so the package `time` must carry the time zones. The second tag selects the SDK's `host.go`.
        .arg("-tags=timetzdata,configurator_cached_reads")
        // Without `-s`, the module keeps the names of its functions for the frames of a trap.
        .args(["-ldflags=-w -checklinkname=0", "-o"])
        .arg(&core)
        .arg(".")
        .current_dir(context.work.join("go"))
        .env("GOOS", "wasip1")
        .env("GOARCH", "wasm")
        .env("GOWORK", context.work.join("go/go.work"))
        .env("GOFLAGS", "");
    context.run(&mut command)?;
    let mut core = component::read(&core)?;
    if is_known(&version) {
        core = jumps::make_direct(&core).unwrap_or(core);
    }
    let mut core = snapshot(context, &name, core)?;
    let component = wit_component::embed_component_metadata(
        &mut core,
        &resolve,
        world,
        StringEncoding::UTF8,
        false,
    )
    .map_err(|error| format!("{error:#}"))
    .and_then(|()| component::encode(&core, Imports::Wasi));
    Ok(CompilerOutput {
        component: component.map_err(|message| context.component_error(&name, message))?,
        name,
        version: None,
        compiler: version.trim_start_matches("go").to_owned(),
        sdk: ("configurator-sdk (Go)".to_owned(), sdk),
    })
}

/// Returns the module with its runtime already started. Otherwise the startup would take most of the time of each call.
fn snapshot(
    context: &mut BuildContext<'_>,
    name: &str,
    core: Vec<u8>,
) -> Result<Vec<u8>, BuildError> {
    context.step("runtime initialization");
    let (snapshot, written) =
        preinitialize(&core, READY).map_err(|message| context.component_error(name, message))?;
    for line in written.lines() {
        context.report_line(line);
    }
    Ok(snapshot.unwrap_or_else(|| {
        context.report_line(
            "this version of Go seeds its random number generators only once, so every call starts the runtime again",
        );
        core
    }))
}

/// Returns the last part of a module's path, ignoring a major version suffix: `greeter` for `example.com/greeter/v2`.
pub(crate) fn name_of(path: &str) -> &str {
    let is_major = |part: &str| {
        let number = part.strip_prefix('v').unwrap_or_default();
        !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
    };
    let parts: Vec<&str> = path.split('/').collect();
    match parts.as_slice() {
        [_, .., name, major] if is_major(major) => name,
        [.., name] => name,
        [] => path,
    }
}

/// Returns whether [`jumps`] knows the code of a version such as `go1.26.2`.
fn is_known(version: &str) -> bool {
    let release = version.strip_prefix("go");
    release.is_some_and(|release| later_version(UNKNOWN_GO_VERSION, release) != release)
}

/// Returns the later of two Go versions.
fn later_version<'v>(left: &'v str, right: &'v str) -> &'v str {
    let numbers = |version: &str| -> Vec<u32> {
        let parts = version.split('.');
        // A part may have a suffix, as in `25rc1`.
        let digits = parts.map(|part| part.split(|c: char| !c.is_ascii_digit()).next());
        let number = |digits: Option<&str>| digits.and_then(|digits| digits.parse().ok());
        digits.map(|digits| number(digits).unwrap_or(0)).collect()
    };
    match numbers(left) > numbers(right) {
        true => left,
        false => right,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_module_is_named_after_the_last_part_of_its_path() {
        for (path, expected) in [
            ("greeter", "greeter"),
            ("example.com/greeter", "greeter"),
            ("example.com/greeter/v2", "greeter"),
            ("example.com/v2", "v2"),
            ("example.com/values", "values"),
        ] {
            assert_eq!(name_of(path), expected, "{path}");
        }
    }

    #[test]
    fn the_code_of_a_newer_version_is_unknown() {
        assert!(is_known("go1.24") && is_known("go1.27.5"));
        for version in ["go1.28", "go1.28rc1", "go2.0", "devel go1.28-abc", ""] {
            assert!(!is_known(version), "{version}");
        }
    }

    #[test]
    fn versions_are_compared_by_their_numbers() {
        assert_eq!(later_version("1.9", "1.24"), "1.24");
        assert_eq!(later_version("1.25.3", "1.25"), "1.25.3");
        assert_eq!(later_version("", "1.24"), "1.24");
        assert_eq!(later_version("1.25rc1", "1.24"), "1.25rc1");
    }
}
