//! Builds a Python module from a project with a `pyproject.toml`.

mod hash_seed;
mod immortal;
mod sources;

use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;

pub(crate) use self::sources::sources;
use crate::component::{self, CACHED_READS, HANDLER, Imports};
use crate::contract::WORLD;
use crate::error::BuildError;
use crate::language::Language;
use crate::module::{BuildContext, CompilerOutput};
use crate::output::stdout_of;
use crate::{interpreter, link, sdk, tool, venv};

/// The command that installs the build tool into a module's folder.
pub(crate) const INSTALL: &str =
    "python3 -m venv .venv && .venv/bin/pip install componentize-py==0.26.0";
/// The name of the Python module that is the component's entry point.
const ENTRY: &str = "configurator_entry";
/// The source of the entry module. Importing the user's module declares its handlers.
const ENTRY_SOURCE: &str = include_str!("python/entry.py.in");
/// The options that give the bindings the names by which the SDK imports them.
const BINDINGS: [&str; 8] = [
    "--bindings-module=wit_world",
    "--import-interface-name=configurator:handler/cached-reads@0.1.0=cached_reads",
    "--import-interface-name=configurator:handler/desired@0.1.0=desired",
    "--import-interface-name=configurator:handler/log@0.1.0=log",
    "--import-interface-name=configurator:handler/requests@0.1.0=requests",
    "--import-interface-name=configurator:handler/types@0.1.0=types",
    "--export-interface-name=configurator:handler/handler@0.1.0=handler",
    "--export-interface-name=configurator:interpreter/program@0.1.0=program",
];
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

/// The parts of a project, with defaults applied.
struct Layout {
    project: Project,
    /// The Python module that declares the handlers.
    module: String,
    /// The absolute search paths.
    paths: Vec<PathBuf>,
    venvs: Vec<PathBuf>,
}

impl Layout {
    fn read(context: &BuildContext<'_>) -> Result<Self, BuildError> {
        let Manifest { project, tool } = context.manifest("pyproject.toml")?;
        let Settings { module, paths } = tool.configurator;
        let paths = paths.unwrap_or_else(|| vec![".".to_owned(), "sdk".to_owned()]);
        Ok(Self {
            module: module.unwrap_or_else(|| project.name.replace(['-', '.'], "_")),
            project,
            paths: paths.iter().map(|path| context.folder.join(path)).collect(),
            venvs: venv::search_paths(context.folder, context.tools.python_venv.as_deref()),
        })
    }
}

pub(crate) fn build(context: &mut BuildContext<'_>) -> Result<CompilerOutput, BuildError> {
    let Layout {
        project,
        module,
        paths,
        venvs,
    } = Layout::read(context)?;
    let folder = context.folder.to_owned();
    let program = program(&venvs)?;
    let compiler = stdout_of(&program, &["--version"], &folder).unwrap_or_default();
    let compiler = compiler.rsplit(' ').next().unwrap_or_default().to_owned();
    context.step(&format!("componentize-py {compiler}"));
    let wit = context.contract()?;
    for (file, content) in SUPPORT {
        context.write(file, content.as_bytes())?;
    }
    context.write(hash_seed::FILE, &hash_seed::library())?;
    let (world, entry) = if context.is_interpreter {
        context.write("wit/interpreter.wit", interpreter::WORLD_WIT.as_bytes())?;
        (interpreter::WORLD, &*module)
    } else {
        let entry = ENTRY_SOURCE.replace("MODULE", &module);
        context.write(&format!("python/{ENTRY}.py"), entry.as_bytes())?;
        (WORLD, ENTRY)
    };
    let output = context.work.join("module.wasm");
    let mut command = Command::new(&program);
    // The projects of the last release name 0.25, which has these names by default, and lacks the options.
    if !compiler.starts_with("0.25.") {
        command.args(BINDINGS);
    }
    command
        .arg("--wit-path")
        .arg(&wit)
        .args(["--world", world, "componentize", entry, "--output"])
        .arg(&output)
        .arg("--python-path")
        .arg(context.work.join("python"));
    for path in &paths {
        command.arg("--python-path").arg(path);
    }
    // Disable the Rust backtrace, because Python prints its own traceback.
    command.current_dir(&folder).env("RUST_BACKTRACE", "0");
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
    let reads = context.is_interpreter || immortal::contains(&component, CACHED_READS_NOTE);
    let unused = (!reads).then_some(CACHED_READS);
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
    let sites = paths.iter().cloned().chain(site_packages(venvs));
    let files = sites.map(|site| site.join("configurator_sdk/__init__.py"));
    sdk::version_from_sources(files, "__version__ = ")
}

/// Returns the folders with the installed packages of these environments.
fn site_packages(venvs: &[PathBuf]) -> impl Iterator<Item = PathBuf> {
    let libraries = venvs.iter().map(|venv| venv.join("lib"));
    let versions = libraries.filter_map(|lib| lib.read_dir().ok()).flatten();
    versions
        .flatten()
        .map(|python| python.path().join("site-packages"))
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
