//! The tools of the languages that modules are written in, and the unit tests of their SDKs.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use crate::prerequisites::{GO, NODE, PYTHON, require};
use crate::shared::language::Language;
use crate::{cache, cargo, chart_module, go, guests};

/// The folder with the manifests of the tools to install, relative to the workspace.
const SOURCES: &str = "tests/modules/tools";

/// The locations of the tools.
pub struct Tools {
    /// A folder of npm packages.
    pub node_modules: PathBuf,
    /// A Python virtual environment, which also contains zig.
    pub python_venv: PathBuf,
}

impl Tools {
    /// Returns the variables with which `configurator build` finds the tools.
    pub fn variables(&self) -> [(&str, &Path); 3] {
        [
            ("NODE_PATH", &self.node_modules),
            ("CONFIGURATOR_NODE_MODULES", &self.node_modules),
            ("CONFIGURATOR_PYTHON_VENV", &self.python_venv),
        ]
    }
}

/// Installs the tools for all languages except Rust in the cache folder: npm packages, and Python packages that include a C compiler.
///
/// # Errors
/// Fails if Node.js, Python or Go is missing and the task cannot install it, or if installing a package fails.
pub fn tools() -> Result<Tools> {
    require(&[GO, NODE, PYTHON])?;
    script_tools()
}

/// Works like [`tools`], but needs no Go.
pub fn script_tools() -> Result<Tools> {
    require(&[NODE, PYTHON])?;
    Ok(Tools {
        node_modules: install_npm_packages("npm", SOURCES)?,
        python_venv: python_venv()?,
    })
}

/// Builds workload-config in JavaScript with Firefox's runtime, which is among the largest runtimes, and returns its file.
///
/// # Errors
/// Fails if installing the packages or building the module fails.
pub fn starlingmonkey() -> Result<PathBuf> {
    let sources = "tests/benches/starlingmonkey";
    let modules = install_npm_packages("starlingmonkey", sources)?;
    let workspace = cargo::workspace();
    // Node.js resolves packages next to the script.
    let script = modules.with_file_name("componentize.mjs");
    fs::copy(workspace.join(sources).join("componentize.mjs"), &script)?;
    let module = modules.with_file_name("starlingmonkey.wasm");
    eprintln!("xtask: creating {}", module.display());
    let mut node = Command::new("node");
    node.arg(script)
        .arg(workspace.join("configurators/workload-config/javascript/src/index.js"))
        .arg(workspace.join("guest-sdk/javascript"))
        .arg(workspace.join("wit"))
        .arg(&module);
    run(&mut node)?;
    Ok(module)
}

/// Installs the npm packages that the manifest in `sources` lists, and returns their `node_modules`. `sources` is relative to the
/// workspace.
pub fn install_npm_packages(name: &str, sources: &str) -> Result<PathBuf> {
    let manifest = cargo::workspace().join(sources).join("package.json");
    let files = [manifest.clone()];
    let name = format!("languages/{name}");
    let folder = cache::install(&name, &files, &["node", "--version"], |folder| {
        fs::copy(&manifest, folder.join("package.json"))?;
        // Use no lock file, because it would have to name platform packages that some registries lack.
        let mut npm = Command::new("npm");
        npm.args(["install", "--no-package-lock", "--no-audit", "--no-fund"])
            .arg("--loglevel=error")
            .current_dir(folder);
        run(&mut npm)
    })?;
    Ok(folder.join("node_modules"))
}

fn python_venv() -> Result<PathBuf> {
    install_venv("venv", SOURCES, "requirements.txt")
}

/// Installs the build tools that the Python projects of the last release name.
pub fn released_python_venv() -> Result<PathBuf> {
    install_venv("released-venv", SOURCES, "released-requirements.txt")
}

/// Installs the clients and the servers with which the tests check logins.
pub fn install_vendors() -> Result<PathBuf> {
    let sources = "tests/servers/vendors";
    install_npm_packages("vendors", sources)?;
    install_venv("vendors-venv", sources, "requirements.txt")
}

fn install_venv(name: &str, sources: &str, requirements: &str) -> Result<PathBuf> {
    let requirements = cargo::workspace().join(sources).join(requirements);
    let files = [requirements.clone()];
    cache::install(
        &format!("languages/{name}"),
        &files,
        &["python3", "-VV"],
        |folder| {
            run(Command::new("python3").args(["-m", "venv"]).arg(folder))?;
            let mut pip = Command::new(folder.join("bin/python"));
            pip.args(["-m", "pip", "install", "--quiet", "--no-input"])
                .args(["--disable-pip-version-check", "--only-binary", ":all:"])
                .arg("--requirement")
                .arg(&requirements);
            run(&mut pip)
        },
    )
}

/// Runs a tool, and shows its output.
pub fn run(command: &mut Command) -> Result<()> {
    let status = command
        .stdin(Stdio::null())
        .status()
        .with_context(|| format!("cannot run {:?}", command.get_program()))?;
    ensure!(
        status.success(),
        "{:?} failed: see the output above",
        command.get_program()
    );
    Ok(())
}

/// Runs the unit tests of the SDKs, examples and configurators in languages other than Rust, each with its language's test runner.
///
/// # Errors
/// Fails if a test fails. The test's output appears above the error.
pub fn test(tools: &Tools) -> Result<()> {
    let workspace = cargo::workspace();
    let mut folders = guests::operators()?;
    folders.push((workspace.join(chart_module::SOURCES), Language::Go));
    for language in Language::ALL {
        let name = language.name();
        let typed = name.replace("javascript", "typescript");
        let mut own = BTreeSet::from([
            format!("guest-sdk/{name}"),
            format!("examples/{name}-hello"),
            format!("examples/{typed}-hello"),
            format!("configurators/workload-config/{name}"),
        ]);
        if language != Language::C {
            own.insert(format!("guest-sdk/templates/operator/{typed}"));
        }
        folders.extend(own.iter().map(|folder| (workspace.join(folder), language)));
    }
    for (path, language) in folders {
        let commands = match language {
            // The Rust crates are workspace members, so cargo tests them.
            Language::Rust => continue,
            Language::Go => vec![go_tests()?],
            Language::JavaScript => javascript_tests(&workspace, &path, tools)?,
            Language::Python => python_tests(&workspace, tools),
            Language::C => vec![c_tests(&workspace, &path, tools)],
        };
        let folder = path.strip_prefix(&workspace)?.display();
        eprintln!("xtask: testing {folder}");
        for mut command in commands {
            let result = run(command.current_dir(&path));
            result.with_context(|| format!("the tests of {folder} failed"))?;
        }
    }
    Ok(())
}

/// Returns the test command for Go. It reuses the Kubernetes packages that the linter has compiled.
fn go_tests() -> Result<Command> {
    let mut command = go::command("test", go::Optimize::HotPackages)?;
    command.arg("./...");
    Ok(command)
}

/// Returns the test commands for JavaScript. For a module, the commands bundle the tests outside the checkout, so the checkout needs no
/// installed SDK. For the SDK itself, they also check its types.
fn javascript_tests(workspace: &Path, folder: &Path, tools: &Tools) -> Result<Vec<Command>> {
    let modules = &tools.node_modules;
    let sdk = workspace.join("guest-sdk/javascript");
    if folder == sdk {
        let mut tests = Command::new("node");
        // A test reads the declarations with the compiler's API, which only the linters' version has.
        tests
            .arg("--test")
            .env("NODE_PATH", install_npm_packages("lint", "tests/lint")?);
        let mut types = Command::new(modules.join(".bin/tsc"));
        types.args(["--noEmit", "--project", "types"]);
        return Ok(vec![tests, types]);
    }
    let link = modules.join("configurator-sdk");
    let _ = fs::remove_file(&link);
    std::os::unix::fs::symlink(&sdk, &link)
        .with_context(|| format!("cannot link {}", link.display()))?;
    let bundles = modules.join(".cache/tests");
    let mut bundle = Command::new(modules.join(".bin/esbuild"));
    bundle
        .args(tests_in(folder)?)
        .args(["--bundle", "--platform=node", "--format=esm"])
        .args(["--out-extension:.js=.mjs", "--log-level=warning"])
        .arg(format!("--outdir={}", bundles.display()))
        .env("NODE_PATH", modules);
    let mut tests = Command::new("node");
    tests
        .arg("--test")
        .args(tests_in(folder)?.iter().map(|test| {
            let name = test.file_stem().unwrap_or_default();
            bundles.join(name).with_added_extension("mjs")
        }));
    Ok(vec![bundle, tests])
}

/// Returns the test files, such as `index.test.ts`, in the folder and in its `test` subfolder.
fn tests_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut tests = Vec::new();
    for directory in [folder.to_owned(), folder.join("test")] {
        let entries = directory.read_dir().into_iter().flatten().flatten();
        let is_test = |path: &PathBuf| {
            let stem = path.file_stem().unwrap_or_default();
            stem.to_string_lossy().ends_with(".test")
        };
        tests.extend(entries.map(|entry| entry.path()).filter(is_test));
    }
    ensure!(!tests.is_empty(), "{} has no tests", folder.display());
    Ok(tests)
}

/// Returns the test commands for Python. The tests import the SDK from its source folder, as in a build. The commands also type-check all
/// code except tests.
fn python_tests(workspace: &Path, tools: &Tools) -> Vec<Command> {
    let sdk = workspace.join("guest-sdk/python");
    let python = || {
        let mut command = Command::new(tools.python_venv.join("bin/python"));
        command.env("PYTHONDONTWRITEBYTECODE", "1");
        command
    };
    let mut tests = python();
    tests
        .args(["-m", "unittest", "discover", "--quiet"])
        .env("PYTHONPATH", &sdk);
    let mut types = python();
    types
        .args(["-m", "mypy", "--strict", "--no-error-summary"])
        .args(["--exclude", "(^|/)tests?[/_]", "."])
        .arg("--cache-dir")
        .arg(tools.python_venv.join(".cache/mypy"))
        .env("MYPYPATH", &sdk);
    vec![tests, types]
}

fn c_tests(workspace: &Path, folder: &Path, tools: &Tools) -> Command {
    let sdk = workspace.join("guest-sdk/c");
    let compiler = tools.python_venv.join("bin/python-zig");
    let mut command = Command::new("sh");
    command
        .arg(sdk.join("test.sh"))
        .env("CC", format!("{} cc", compiler.display()));
    if folder != sdk {
        command.arg(folder);
    }
    command
}
