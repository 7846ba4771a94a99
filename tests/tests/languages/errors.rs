//! Errors of `configurator new` and `configurator build`. Each message must explain what to do.

use std::fs;
use std::path::Path;

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::program::Program;
use expect_test::{Expect, expect};
use tempfile::TempDir;

/// Runs the program in this folder, expecting failure, and returns its output with local paths masked.
fn failure_output(program: Program, folder: &Path) -> Result<String> {
    let text = program.folder(folder).fails()?;
    let folder = folder.canonicalize()?.display().to_string();
    let cache = guests::cache()?.display().to_string();
    let text = text.replace(&folder, "FOLDER").replace(&cache, "CACHE");
    // A build folder is named after the module's folder and a digest of its path.
    let parts = text.split('/').map(|part| match part.rsplit_once('-') {
        Some((name, digest)) if u64::from_str_radix(digest, 16).is_ok() => format!("{name}-DIGEST"),
        _ => part.to_owned(),
    });
    Ok(parts.collect::<Vec<String>>().join("/"))
}

fn check(program: Program, folder: &TempDir, expected: Expect) -> Result<()> {
    expected.assert_eq(&failure_output(program, folder.path())?);
    Ok(())
}

/// Returns the program with only the tools in `path` available.
fn program_with_path(subcommand: &str, path: &str) -> Program {
    Program::new(subcommand)
        .env("PATH", path)
        .env("WASI_SDK_PATH", "")
}

fn new_module(folder: &TempDir, language: &str) -> Result<()> {
    let program = Program::new("new").arg(language).arg("greeter");
    program.folder(folder.path()).succeeds().map(drop)
}

#[test]
fn a_new_module_needs_a_valid_name_language_and_folder() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let new = |arguments: &str| Program::new("new").args(arguments);
    check(
        new("python Greeter"),
        &folder,
        expect![[r#"
        error: "Greeter" is not a valid module name: start with a letter, and use only lower-case letters, digits and hyphens, at most 50 characters
    "#]],
    )?;
    check(
        new("python class"),
        &folder,
        expect![[r#"
        error: "class" is a reserved name in Python: choose another module name, such as class-config
    "#]],
    )?;
    check(
        new("cobol greeter"),
        &folder,
        expect![[r#"
        error: invalid value 'cobol' for '<LANGUAGE>': "cobol" is not a supported language: use one of rust, go, javascript, typescript, python, c

        For more information, try '--help'.
    "#]],
    )?;
    check(
        new("c greeter --template set"),
        &folder,
        expect![[r#"
        error: the template set has a straight-line handler, and is not available in C: for a desired set, use the template graph
    "#]],
    )?;
    new_module(&folder, "go")?;
    check(
        new("python greeter"),
        &folder,
        expect![[r#"
        error: greeter is not empty: create the module in a new or empty folder
    "#]],
    )?;
    fs::write(folder.path().join("file"), "")?;
    check(
        new("python greeter --folder file/greeter"),
        &folder,
        expect![[r#"
            error: cannot create file/greeter: Not a directory (os error 20)
        "#]],
    )?;
    // Simulate a full disk.
    let full = "trap '' XFSZ; ulimit -f 0 || exit 9";
    check(
        Program::with_shell_setup(full, "new").args("c other"),
        &folder,
        expect![[r#"
            error: no space is left for other/.gitignore: File too large (os error 27). Free some space and try again
        "#]],
    )?;
    // The partially written files do not block a retry.
    Program::new("new")
        .args("c other")
        .folder(folder.path())
        .succeeds()?;
    Ok(())
}

#[test]
fn a_build_on_a_full_disk_names_the_file() -> Result<()> {
    let folder = tempfile::tempdir()?;
    Program::new("new")
        .args("c other")
        .folder(folder.path())
        .succeeds()?;
    let full = "trap '' XFSZ; ulimit -f 0 || exit 9";
    check(
        Program::with_shell_setup(full, "build").arg("other").env(
            "CONFIGURATOR_PYTHON_VENV",
            guests::cache()?.join("languages/venv"),
        ),
        &folder,
        expect![[r#"
            … zig 0.17.1
            error: no space is left for CACHE/build/other-DIGEST/wit/desired.wit: File too large (os error 27). Free some space and try again
        "#]],
    )
}

#[test]
fn a_folder_without_a_module_is_refused_with_a_hint() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let build = || Program::new("build");
    check(
        build(),
        &folder,
        expect![[r#"
        error: FOLDER is not a module: no manifest found; expected one of Cargo.toml, go.mod, package.json, pyproject.toml, module.toml. Create a module with `configurator new LANGUAGE NAME`
    "#]],
    )?;
    check(
        build().arg("nowhere"),
        &folder,
        expect![[r#"
        error: cannot find nowhere: No such file or directory (os error 2)
    "#]],
    )?;
    fs::write(folder.path().join("go.mod"), "")?;
    fs::write(folder.path().join("package.json"), "")?;
    check(
        build(),
        &folder,
        expect![[r#"
        error: FOLDER has manifests of several languages: go.mod, package.json. Choose one with `--language`
    "#]],
    )?;
    check(
        build().args("--language javascript"),
        &folder,
        expect![[r#"
            error: FOLDER/package.json: EOF while parsing a value at line 1 column 0
        "#]],
    )?;
    check(
        build().args("--language c"),
        &folder,
        expect![[r#"
        error: cannot read FOLDER/module.toml: No such file or directory (os error 2)
    "#]],
    )
}

#[test]
fn a_tool_that_is_missing_is_named_with_the_command_that_installs_it() -> Result<()> {
    let empty_folder = tempfile::tempdir()?;
    let path = empty_folder.path().display().to_string();
    for (language, expected) in [
        (
            "javascript",
            expect![[r#"
            error: cannot build a module in JavaScript without Node.js: cannot find node
            see https://nodejs.org/en/download
        "#]],
        ),
        (
            "python",
            expect![[r#"
            error: cannot build a module in Python without componentize-py: it was not found in the `.venv` of the module's folder or a parent folder, or on the PATH
            python3 -m venv .venv && .venv/bin/pip install componentize-py==0.26.0
        "#]],
        ),
        (
            "c",
            expect![[r#"
            error: cannot build a module in C without zig or a WASI SDK: zig was not found in the `.venv` of the module's folder or a parent folder, or on the PATH
            python3 -m venv .venv && .venv/bin/pip install ziglang==0.17.1
            or set WASI_SDK_PATH to a WASI SDK: https://github.com/WebAssembly/wasi-sdk
        "#]],
        ),
    ] {
        let folder = tempfile::tempdir()?;
        new_module(&folder, language)?;
        check(
            program_with_path("build", &path).arg("greeter"),
            &folder,
            expected,
        )?;
    }
    Ok(())
}
