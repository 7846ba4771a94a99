//! Builds a Python module from a project with a `pyproject.toml`.

mod immortal;

use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;

use crate::component::{self, CACHED_READS, HANDLER, Imports};
use crate::contract::WORLD;
use crate::error::BuildError;
use crate::language::Language;
use crate::module::{BuildContext, CompilerOutput};
use crate::output::stdout_of;
use crate::{link, sdk, tool, venv};

/// The command that installs the build tool into a module's folder.
pub(crate) const INSTALL: &str =
    "python3 -m venv .venv && .venv/bin/pip install componentize-py==0.25.1";
/// The name of the Python module that is the component's entry point.
const ENTRY: &str = "configurator_entry";
/// The source of the entry module. Importing the user's module declares its handlers.
const ENTRY_SOURCE: &str = include_str!("python/entry.py.in");
/// The note that the SDK leaves in the memory of a module with a straight-line handler.
const CACHED_READS_NOTE: &[u8] = b"CONFIGURATOR:CACHED-READS";
/// The Python modules that the entry module imports. They are not part of the SDK, so they also serve modules with an older SDK.
const SUPPORT: [(&str, &str); 2] = [
    (
        "python/_configurator_imports.py",
        include_str!("python/_configurator_imports.py"),
    ),
    (
        "python/_configurator_stdlib.py",
        include_str!("python/_configurator_stdlib.py"),
    ),
];

#[derive(Deserialize)]
struct Manifest {
    project: Project,
    #[serde(default)]
    tool: Tools,
}

#[derive(Deserialize)]
struct Project {
    name: String,
    version: Option<String>,
}

#[derive(Deserialize, Default)]
struct Tools {
    #[serde(default)]
    configurator: Settings,
}

/// The table `[tool.configurator]` of `pyproject.toml`.
#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields)]
struct Settings {
    /// The Python module that declares the handlers. By default, the build derives its name from the project's name.
    module: Option<String>,
    /// The search paths for Python modules, relative to the folder. Default: the folder and its `sdk`.
    paths: Option<Vec<String>>,
}

pub(crate) fn build(context: &mut BuildContext<'_>) -> Result<CompilerOutput, BuildError> {
    let Manifest {
        project,
        tool: Tools {
            configurator: settings,
        },
    } = context.manifest("pyproject.toml")?;
    let folder = context.folder.to_owned();
    let module = settings
        .module
        .unwrap_or_else(|| project.name.replace(['-', '.'], "_"));
    let paths = settings
        .paths
        .unwrap_or_else(|| vec![".".to_owned(), "sdk".to_owned()]);
    let venvs = venv::search_paths(&folder, context.tools.python_venv.as_deref());
    let program = program(&venvs)?;
    let compiler = stdout_of(&program, &["--version"], &folder).unwrap_or_default();
    let compiler = compiler.rsplit(' ').next().unwrap_or_default().to_owned();
    context.step(&format!("componentize-py {compiler}"));
    let wit = context.contract()?;
    for (file, content) in SUPPORT {
        context.write(file, content.as_bytes())?;
    }
    let entry = ENTRY_SOURCE.replace("MODULE", &module);
    let entry = context.write(&format!("python/{ENTRY}.py"), entry.as_bytes())?;
    let output = context.work.join("module.wasm");
    let mut command = Command::new(&program);
    command
        .arg("--wit-path")
        .arg(&wit)
        .args(["--world", WORLD, "componentize", ENTRY, "--output"])
        .arg(&output);
    if let Some(parent) = entry.parent() {
        command.arg("--python-path").arg(parent);
    }
    let paths: Vec<PathBuf> = paths.iter().map(|path| folder.join(path)).collect();
    for path in &paths {
        command.arg("--python-path").arg(path);
    }
    // Fix the hash seed, because the order of sets is part of the pre-initialized memory. Disable the Rust backtrace, because Python prints
    // its own traceback.
    command
        .current_dir(&folder)
        .env("PYTHONHASHSEED", "0")
        .env("RUST_BACKTRACE", "0");
    // Use the packages of the environment that provides the program, not those installed on this computer.
    if let Some(venv) = venvs.iter().find(|venv| program.starts_with(venv)) {
        command.env("VIRTUAL_ENV", venv);
    }
    context.run(&mut command)?;
    let component = component::read(&output)?;
    component::check(&component, Imports::Wasi)
        .map_err(|message| context.component_error(&project.name, message))?;
    let component = immortal::immortalize(&component)
        .map_err(|message| context.component_error(&project.name, message))?;
    let unused = (!immortal::contains(&component, CACHED_READS_NOTE)).then_some(CACHED_READS);
    let component = link::statically(&component, HANDLER, unused).unwrap_or_else(|reason| {
        context.step(&format!(
            "keeping shared libraries, which make calls slower: {reason}"
        ));
        component
    });
    Ok(CompilerOutput {
        component,
        name: project.name,
        version: project.version,
        compiler,
        sdk: (
            "configurator-sdk (Python)".to_owned(),
            sdk_version(&paths, &venvs),
        ),
    })
}

/// Returns the version of the SDK package that Python would import from one of the paths or from an environment.
fn sdk_version(paths: &[PathBuf], venvs: &[PathBuf]) -> String {
    let libraries = venvs.iter().map(|venv| venv.join("lib"));
    let versions = libraries.filter_map(|lib| lib.read_dir().ok()).flatten();
    let installed = versions
        .flatten()
        .map(|python| python.path().join("site-packages"));
    let sites = paths.iter().cloned().chain(installed);
    let files = sites.map(|site| site.join("configurator_sdk/__init__.py"));
    sdk::version_from_sources(files, "__version__ = ")
}

/// Finds componentize-py in an environment, or on the PATH.
fn program(venvs: &[PathBuf]) -> Result<PathBuf, BuildError> {
    let programs_in = |venv: &PathBuf| {
        [
            venv.join("bin/componentize-py"),
            venv.join("Scripts/componentize-py.exe"),
        ]
    };
    let candidates: Vec<PathBuf> = venvs
        .iter()
        .flat_map(programs_in)
        .chain(["componentize-py".into()])
        .collect();
    tool::find(&candidates).ok_or_else(|| BuildError::MissingTool {
        language: Language::Python,
        subject: "componentize-py".to_owned(),
        reason: format!(
            "it was not found in {}, or on the PATH",
            venv::SEARCH_LOCATIONS
        ),
        install: INSTALL.to_owned(),
    })
}
