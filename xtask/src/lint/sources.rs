//! Lints Go, Python and JavaScript files, and checks the types of those that are not tests.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, ensure};
use wildmatch::WildMatch;
use xshell::{Shell, cmd};

use crate::go::{self, Optimize};
use crate::{cargo, languages};

/// The folder with the settings of the linters, relative to the workspace.
const SETTINGS: &str = "tests/lint";

/// Checks all files of the checkout, except those that `exempt.txt` lists.
pub fn check_workspace() -> Result<()> {
    let shell = Shell::new()?;
    shell.change_dir(cargo::workspace());
    let exempt = shell.read_file(Path::new(SETTINGS).join("exempt.txt"))?;
    let exempt = Vec::from_iter(exempt.lines().map(WildMatch::new));
    let files = cmd!(
        shell,
        "git ls-files -z --cached --others --exclude-standard"
    )
    .read()?;
    let mut files = Vec::from_iter(files.split_terminator('\0'));
    files.retain(|file| shell.path_exists(file) && !exempt.iter().any(|path| path.matches(file)));
    check(&shell, &files)
}

fn check(shell: &Shell, files: &[&str]) -> Result<()> {
    let with = |extensions: &[&str]| {
        let matches = |file: &&str| extensions.iter().any(|extension| file.ends_with(extension));
        Some(Vec::from_iter(files.iter().copied().filter(matches)))
            .filter(|files| !files.is_empty())
    };
    if let Some(files) = with(&[".go"]) {
        check_go(shell, &files)?;
    }
    if let Some(files) = with(&[".py", ".pyi"]) {
        check_python(shell, &files)?;
    }
    if let Some(files) = with(&[".js", ".mjs", ".cjs", ".ts", ".mts"]) {
        check_javascript(shell, &files)?;
    }
    Ok(())
}

fn is_source(file: &str) -> bool {
    !(file.split(['/', '_', '.'])).any(|word| matches!(word, "test" | "tests"))
}

fn check_go(shell: &Shell, files: &[&str]) -> Result<()> {
    let difference = cmd!(shell, "gofmt -d {files...}").ignore_status().read()?;
    ensure!(difference.is_empty(), "gofmt would change:\n{difference}");
    for package in BTreeSet::from_iter(files.iter().filter_map(|file| Path::new(file).parent())) {
        let mut vet = go::command("vet", Optimize::HotPackages)?;
        languages::run(vet.current_dir(shell.current_dir().join(package)))?;
    }
    Ok(())
}

fn check_python(shell: &Shell, files: &[&str]) -> Result<()> {
    let venv = languages::tools()?.python_venv;
    cmd!(shell, "{venv}/bin/ruff check --no-cache {files...}").run()?;
    // One run for each file, because files in different folders can have the same module name.
    for file in files.iter().filter(|file| is_source(file)) {
        cmd!(
            shell,
            "{venv}/bin/mypy --strict --follow-imports=silent --cache-dir={venv}/.cache/mypy {file}"
        )
        .env("MYPYPATH", cargo::workspace().join("guest-sdk/python"))
        .run()?;
    }
    Ok(())
}

fn check_javascript(shell: &Shell, files: &[&str]) -> Result<()> {
    let workspace = cargo::workspace();
    let modules = languages::install_npm_packages("lint", SETTINGS)?;
    // Node.js resolves the imports of the settings next to their file.
    let settings = modules.with_file_name("eslint.config.mjs");
    shell.copy_file(
        workspace.join(SETTINGS).join("eslint.config.mjs"),
        &settings,
    )?;
    cmd!(
        shell,
        "{modules}/.bin/eslint --max-warnings=0 --config {settings} {files...}"
    )
    .run()?;

    let sources = files.iter().filter(|file| is_source(file));
    let sources = Vec::from_iter(sources.map(|file| shell.current_dir().join(file)));
    if sources.is_empty() {
        return Ok(());
    }
    let folder = shell.create_temp_dir()?;
    let project = folder.path().join("tsconfig.json");
    let base = workspace.join(SETTINGS).join("tsconfig.json");
    // Examples and templates import packages that are installed only with the tools.
    let options = serde_json::json!({"typeRoots": [languages::tools()?.node_modules]});
    shell.write_file(
        &project,
        serde_json::json!({"extends": base, "files": sources, "compilerOptions": options})
            .to_string(),
    )?;
    let output = cmd!(shell, "{modules}/.bin/tsc --project {project}")
        .ignore_status()
        .output()?;
    let report = String::from_utf8_lossy(&output.stdout);
    // tsc also reports errors in the exempt files that these files import.
    let is_exempt = |line: &str| {
        let file = line.split('(').next().unwrap_or_default();
        shell.path_exists(file) && !file.ends_with(".json") && !files.contains(&file)
    };
    let mut errors = report.lines().filter(|line| !line.starts_with(' '));
    ensure!(
        output.status.success() || !report.is_empty() && errors.all(is_exempt),
        "tsc failed:\n{report}{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_files_are_linted_and_only_sources_need_types() -> Result<()> {
        let shell = Shell::new()?;
        let folder = shell.create_temp_dir()?;
        shell.change_dir(folder.path());
        shell.write_file("go.mod", "module a\n")?;
        shell.write_file("old.js", "export const f = (x) => x;\n")?;
        for (file, text, refused_by) in [
            ("a.go", "package a\n", None),
            ("a.go", "package  a\n", Some("gofmt")),
            (
                "a.go",
                "package a\n\nfunc f(x int) { x = x }\n",
                Some("\"go\""),
            ),
            ("test_a.py", "def f(x):\n    return x\n", None),
            ("test_a.py", "import os\n", Some("ruff")),
            ("a.py", "def f(x):\n    return x\n", Some("mypy")),
            (
                "a.js",
                "export { f } from './old.js';\nexport * from 'configurator-sdk';\n",
                None,
            ),
            ("a.test.ts", "const unused = 1;\n", Some("eslint")),
            ("a.js", "export const f = (x) => x;\n", Some("tsc")),
        ] {
            shell.write_file(file, text)?;
            match (check(&shell, &[file]), refused_by) {
                (Ok(()), None) => {}
                (Err(error), Some(tool)) if error.to_string().contains(tool) => {}
                (result, _) => panic!("{file} with {text:?}: {result:?}"),
            }
        }
        Ok(())
    }
}
