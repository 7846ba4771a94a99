//! Builds C modules from sources with a `module.toml`.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;
use wit_bindgen_core::Files;

use crate::component::{self, Imports};
use crate::error::BuildError;
use crate::language::Language;
use crate::module::{BuildContext, CompilerOutput};
use crate::output::stdout_of;
use crate::{contract, sdk, tool, venv};

/// The command that installs a compiler into a module's folder.
pub(crate) const INSTALL_ZIG: &str =
    "python3 -m venv .venv && .venv/bin/pip install ziglang==0.17.1";
const INSTALL: &str = "python3 -m venv .venv && .venv/bin/pip install ziglang==0.17.1\nor set WASI_SDK_PATH to a WASI SDK: https://github.com/WebAssembly/wasi-sdk";
/// The size of the module's stack, in bytes.
const STACK: usize = 256 * 1024;
/// The replacements for parts of the C library, and the glue between the SDK and the generated bindings.
const GLUE: [(&str, &str); 9] = [
    ("libc.c", include_str!("c/libc.c")),
    ("component.h", include_str!("c/component.h")),
    ("component.c", include_str!("c/component.c")),
    ("component_config.c", include_str!("c/component_config.c")),
    ("component_desired.c", include_str!("c/component_desired.c")),
    ("component_input.c", include_str!("c/component_input.c")),
    ("component_output.c", include_str!("c/component_output.c")),
    (
        "component_requests.c",
        include_str!("c/component_requests.c"),
    ),
    ("component_text.c", include_str!("c/component_text.c")),
];
/// The files that the build compiles before the sources. The linker takes the first definition that it finds, so replacements for the C
/// library come before the code that uses them.
const COMPILED: [&str; 10] = [
    "libc.c",
    "component.c",
    "component_config.c",
    "component_desired.c",
    "component_input.c",
    "component_output.c",
    "component_requests.c",
    "component_text.c",
    "configurator.c",
    "configurator_component_type.o",
];
/// The import name under which a core module finds the WASI functions.
const WASI: &[u8] = b"wasi_snapshot_preview1";

/// The file `module.toml` of a module in C.
#[derive(Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// The name of the module.
    name: String,
    /// The version of the module.
    version: Option<String>,
    /// The folder of the SDK, relative to the module's folder.
    #[serde(default = "sdk")]
    sdk: PathBuf,
}

fn sdk() -> PathBuf {
    "sdk".into()
}

pub(crate) fn build(context: &mut BuildContext<'_>) -> Result<CompilerOutput, BuildError> {
    let manifest: Manifest = context.manifest("module.toml")?;
    let folder = context.folder.to_owned();
    let sources = sources(&folder, &manifest.sdk)?;
    let (mut command, compiler) = compiler(context)?;
    context.step(&compiler);
    let bindings = bindings(context)?;
    let core = context.work.join("core.wasm");
    command
        // Keep assertions, because they are cheap and explain why a module traps.
        .args(["-mexec-model=reactor", "-O2", "-UNDEBUG", "-g0"])
        .args(["-Wall", "-Wextra", "-Wno-missing-field-initializers"])
        .arg(format!("-Wl,-z,stack-size={STACK}"))
        .arg("-Wl,--strip-debug")
        .arg("-I")
        .arg(&bindings)
        .arg("-I")
        .arg(manifest.sdk.join("include"))
        .args(COMPILED.map(|name| bindings.join(name)))
        .args(&sources)
        .arg("-o")
        .arg(&core)
        .current_dir(&folder);
    context.run(&mut command)?;
    let core = component::read(&core)?;
    let component = component::encode(&core, imports(&core));
    let header = folder
        .join(&manifest.sdk)
        .join("include/configurator_sdk.h");
    let sdk = sdk::version_from_sources([header], "#define CONFIGURATOR_SDK_VERSION ");
    Ok(CompilerOutput {
        component: component.map_err(|message| context.component_error(&manifest.name, message))?,
        name: manifest.name,
        version: manifest.version,
        compiler,
        sdk: ("configurator-sdk (C)".to_owned(), sdk),
    })
}

/// Writes the generated bindings and the glue for the SDK to a folder, and returns that folder.
fn bindings(context: &mut BuildContext<'_>) -> Result<PathBuf, BuildError> {
    let (mut resolve, world) = contract::resolve(&context.contract()?, contract::WORLD)?;
    let mut files = Files::default();
    wit_bindgen_c::Opts::default()
        .build()
        .generate(&mut resolve, world, &mut files)
        .map_err(|error| context.component_error("the contract", format!("{error:#}")))?;
    for (name, content) in files.iter() {
        let mut content = content.to_vec();
        if name.ends_with(".c") {
            // Suppress warnings in generated code, because users cannot fix them.
            content.splice(
                0..0,
                *b"#pragma clang diagnostic ignored \"-Weverything\"\n",
            );
        }
        context.write(&format!("bindings/{name}"), &content)?;
    }
    for (name, content) in GLUE {
        context.write(&format!("bindings/{name}"), content.as_bytes())?;
    }
    Ok(context.work.join("bindings"))
}

/// Returns what the module imports besides logging. It imports WASI only if it calls a C library function that makes a system call.
fn imports(core: &[u8]) -> Imports {
    match core.windows(WASI.len()).any(|bytes| bytes == WASI) {
        true => Imports::Wasi,
        false => Imports::Nothing,
    }
}

/// Returns the module's sources, from its folder and from `src`, and the SDK's sources. The paths are relative to the folder, so `__FILE__`
/// is the same on every computer.
fn sources(folder: &Path, sdk: &Path) -> Result<Vec<PathBuf>, BuildError> {
    let manifest = folder.join("module.toml");
    let mut sources = c_files(folder, Path::new(""));
    sources.extend(c_files(folder, Path::new("src")));
    if sources.is_empty() {
        let reason = "no .c source file found in this folder or in src";
        return Err(BuildError::manifest(manifest, reason));
    }
    let sdk_sources = c_files(folder, &sdk.join("src"));
    if sdk_sources.is_empty() {
        let reason = format!(
            "the SDK is not in {}: set `sdk` to the path of the SDK",
            sdk.display()
        );
        return Err(BuildError::manifest(manifest, reason));
    }
    sources.extend(sdk_sources);
    Ok(sources)
}

/// Returns the C sources in a subfolder. Sorts them, so that every computer builds the same component.
fn c_files(folder: &Path, subfolder: &Path) -> Vec<PathBuf> {
    let files = folder
        .join(subfolder)
        .read_dir()
        .into_iter()
        .flatten()
        .flatten();
    let files = files.map(|file| subfolder.join(file.file_name()));
    let is_c = |file: &PathBuf| file.extension().is_some_and(|extension| extension == "c");
    let mut sources: Vec<PathBuf> = files.filter(is_c).collect();
    sources.sort();
    sources
}

/// Returns the command of a compiler that supports the target, with its compiler-specific arguments, and the compiler's version string.
fn compiler(context: &BuildContext<'_>) -> Result<(Command, String), BuildError> {
    let folder = context.folder;
    if let Some(sdk) = std::env::var_os("WASI_SDK_PATH") {
        let clang = Path::new(&sdk).join("bin/clang");
        let version = stdout_of(&clang, &["--version"], folder);
        if let Some(version) = version {
            let mut command = Command::new(clang);
            // Place the stack below the data, as zig does. A stack overflow then traps instead of overwriting data.
            command.args(["--target=wasm32-wasip1", "-Wl,--stack-first"]);
            let version = version.lines().next().unwrap_or_default().to_owned();
            return Ok((command, version));
        }
    }
    let venvs = venv::search_paths(folder, context.tools.python_venv.as_deref());
    let installed = venvs.iter().map(|venv| venv.join("bin/python-zig"));
    let zigs: Vec<PathBuf> = installed
        .chain(["zig", "python-zig"].map(PathBuf::from))
        .collect();
    let zig = tool::find(&zigs).ok_or_else(|| BuildError::MissingTool {
        language: Language::C,
        subject: "zig or a WASI SDK".to_owned(),
        reason: format!(
            "zig was not found in {}, or on the PATH",
            venv::SEARCH_LOCATIONS
        ),
        install: INSTALL.to_owned(),
    })?;
    let version = stdout_of(&zig, &["version"], folder).unwrap_or_default();
    let mut command = Command::new(zig);
    command.args(["cc", "-target", "wasm32-wasi"]);
    Ok((command, format!("zig {version}")))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use expect_test::{Expect, expect};

    use super::*;

    fn check(files: &[&str], expected: Expect) {
        let folder = tempfile::tempdir().unwrap();
        for file in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        let found = match sources(folder.path(), Path::new("sdk")) {
            Ok(sources) => sources
                .iter()
                .map(|source| format!("{}\n", source.display()))
                .collect(),
            Err(error) => error.to_string(),
        };
        expected.assert_eq(&found.replace(&folder.path().display().to_string(), "FOLDER"));
    }

    #[test]
    fn sources_are_compiled_in_the_same_order_everywhere() {
        check(
            &[
                "b.c",
                "a.c",
                "a.h",
                "src/z.c",
                "tests/a_test.c",
                "sdk/src/y.c",
                "sdk/src/x.c",
                "sdk/tests/main.c",
            ],
            expect![[r#"
                a.c
                b.c
                src/z.c
                sdk/src/x.c
                sdk/src/y.c
            "#]],
        );
    }

    #[test]
    fn missing_parts_are_reported() {
        check(
            &["README.md"],
            expect!["FOLDER/module.toml: no .c source file found in this folder or in src"],
        );
        check(
            &["a.c"],
            expect!["FOLDER/module.toml: the SDK is not in sdk: set `sdk` to the path of the SDK"],
        );
    }

    #[test]
    fn only_a_module_that_makes_system_calls_gets_wasi() {
        assert_eq!(imports(b"\0asm env log"), Imports::Nothing);
        assert_eq!(
            imports(b"\0asm wasi_snapshot_preview1 fd_write"),
            Imports::Wasi
        );
    }
}
