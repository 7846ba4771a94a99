//! Builds an interpreter for an installed program, which has neither a checkout nor the tools of one.

use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use rust_embed::Embed;

use crate::error::BuildError;
use crate::interpreter::Projects;
use crate::language::Language;
use crate::module::{Build, BuiltModule, Progress, Tools, lock_work_folder, write_if_changed};
use crate::scaffold::{Sdks, embedded};
use crate::tool;

/// The packages that the interpreter of Python needs, from PyPI.
const PYTHON_PACKAGES: [&str; 4] = [
    "componentize-py==0.26.0",
    "Jinja2==3.1.6",
    "PyYAML==6.0.5",
    "tzdata==2026.6",
];
/// The packages that the interpreter of JavaScript needs, from npm.
const NODE_PACKAGES: [&str; 8] = [
    "@jridgewell/sourcemap-codec@1.6.0",
    "acorn@8.19.2",
    "acorn-walk@8.3.5",
    "componentize-qjs@0.5.0",
    "core-js@3.52.0",
    "esbuild@0.28.2",
    "magic-string@1.5.4",
    "yaml@2.9.1",
];

/// The interpreter of charts.
#[derive(Embed)]
#[folder = "../../configurators/chart"]
#[include = "*.go"]
#[include = "*go.mod"]
#[include = "go.sum"]
#[exclude = "*_test.go"]
#[exclude = "*/testdata/*"]
#[prefix = "configurators/chart/"]
struct Chart;

/// Returns the folder below `cache` for the interpreters of this version of the sources.
#[must_use]
pub fn folder(cache: &Path) -> PathBuf {
    fn add<E: Embed>(hash: &mut DefaultHasher) {
        for file in E::iter().filter_map(|name| E::get(&name)) {
            file.metadata.sha256_hash().hash(hash);
        }
    }
    let mut hash = DefaultHasher::new();
    (PYTHON_PACKAGES, NODE_PACKAGES, env!("CARGO_PKG_VERSION")).hash(&mut hash);
    add::<Projects>(&mut hash);
    add::<Sdks>(&mut hash);
    add::<Chart>(&mut hash);
    cache.join(format!("interpreters-{:016x}", hash.finish()))
}

/// Installs the build tools of an interpreter into its [`folder`], and builds it there as `file`. Go stands for charts.
///
/// # Errors
/// Fails if Python, Node.js or Go is missing, or if a package cannot be downloaded.
pub fn build(
    language: Language,
    file: &str,
    cache: &Path,
    progress: &mut dyn FnMut(Progress<'_>),
) -> Result<BuiltModule, BuildError> {
    let cache = std::path::absolute(cache).map_err(BuildError::file("find", cache))?;
    let modules = folder(&cache);
    let work = modules.join("work").join(language.name());
    fs::create_dir_all(&work).map_err(BuildError::file("create", &work))?;
    let _lock = lock_work_folder(&work, progress)?;
    let mut build = Build {
        folder: work.clone(),
        language: Some(language),
        output: Some(modules.join(file)),
        cache: work.join("build"),
        with_revision: false,
        tools: Tools::default(),
    };
    let mut run = |command: &mut Command| {
        progress(Progress::Step("installing the build tools"));
        tool::run(command.current_dir(&work), &mut |line| {
            progress(Progress::Output(line))
        })
        .map(drop)
    };
    match language {
        Language::Python => {
            let install = "see https://www.python.org/downloads, or, on Debian: sudo apt-get install python3-venv";
            let python = tool::require(language, "Python", &["python3".into()], install)?;
            let venv = work.join(".venv");
            run(Command::new(python).args(["-m", "venv"]).arg(&venv))?;
            run(Command::new(venv.join("bin/pip"))
                .args(["install", "--quiet", "--disable-pip-version-check"])
                .args(PYTHON_PACKAGES))?;
            build.tools.python_venv = Some(venv);
        }
        Language::JavaScript => {
            let npm = tool::require(
                language,
                "npm",
                &["npm".into()],
                crate::javascript::INSTALL_NODE,
            )?;
            write_if_changed(&work.join("package.json"), b"{\"private\": true}")?;
            run(Command::new(npm)
                .args([
                    "install",
                    "--no-package-lock",
                    "--no-audit",
                    "--no-fund",
                    "--loglevel=error",
                ])
                .args(NODE_PACKAGES))?;
            build.tools.node_modules = Some(work.join("node_modules"));
        }
        Language::Go => {
            let sdk = embedded::<Sdks>("go").into_iter();
            let sdk = sdk.map(|(name, content)| (format!("guest-sdk/go/{name}"), content));
            let chart = Chart::iter()
                .filter_map(|name| Some((name.to_string(), Chart::get(&name)?.data.into_owned())));
            for (name, content) in sdk.chain(chart) {
                write_if_changed(&work.join(name), &content)?;
            }
            build.folder = work.join("configurators/chart");
        }
        Language::Rust | Language::C => {}
    }
    build.run_interpreter(language, progress)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_installed_program_uses_the_tested_versions() {
        let python = include_str!("../../../tests/modules/tools/requirements.txt");
        for package in PYTHON_PACKAGES {
            assert!(python.lines().any(|line| line == package), "{package}");
        }
        let node: serde_json::Value =
            serde_json::from_str(include_str!("../../../tests/modules/tools/package.json"))
                .unwrap();
        for package in NODE_PACKAGES {
            let (name, version) = package.rsplit_once('@').unwrap();
            assert_eq!(node["devDependencies"][name], version, "{name}");
        }
    }

    #[test]
    fn the_chart_has_its_sources_and_stand_ins() {
        for file in [
            "go.mod",
            "go.sum",
            "standins/client-go/go.mod",
            "internal/release/render.go",
        ] {
            assert!(
                Chart::get(&format!("configurators/chart/{file}")).is_some(),
                "{file}"
            );
        }
        assert!(!Chart::iter().any(|name| name.ends_with("_test.go")));
    }
}
