//! Builds a JavaScript or TypeScript module from an npm package.

mod sources;

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;
use wasmparser::{Parser, Payload};

pub(crate) use self::sources::sources;
use crate::component::{self, Imports};
use crate::error::BuildError;
use crate::language::Language;
use crate::module::{BuildContext, CompilerOutput};
use crate::output::stdout_of;
use crate::{getrandom, link, sdk, tool};

pub(crate) const INSTALL_NODE: &str = "see https://nodejs.org/en/download";
/// The oldest major version of Node.js that runs the packages.
const OLDEST_NODE: u32 = 26;
const INSTALL_PACKAGES: &str = "npm install --save-dev componentize-qjs@0.5 esbuild";
/// The npm packages that the script needs, as folders of `node_modules`.
const PACKAGES: [&str; 2] = ["componentize-qjs", "esbuild"];
/// The script that bundles the sources and creates the component.
const SCRIPT: &str = include_str!("javascript/componentize.mjs");
/// The import through which the engine loads scripts at build time.
const LOADER: &str = "local:init/module-loader";

#[derive(Deserialize)]
struct Manifest {
    name: String,
    version: Option<String>,
    /// The file that has the handlers as its default export.
    main: Option<String>,
    #[serde(default)]
    dependencies: HashMap<String, String>,
}

/// An npm package, and the tools that bundle it.
struct Project {
    manifest: Manifest,
    main: PathBuf,
    node: PathBuf,
    /// The version of Node.js.
    compiler: String,
    modules: PathBuf,
}

impl Project {
    fn find(context: &mut BuildContext<'_>) -> Result<Self, BuildError> {
        let folder = context.folder.to_owned();
        let path = folder.join("package.json");
        let text = configurator_files::read_text(&path).map_err(BuildError::file("read", &path))?;
        let manifest: Manifest =
            serde_json::from_str(&text).map_err(|error| BuildError::manifest(&path, error))?;
        let is_named = manifest.main.is_some();
        let main = main_of(&folder, manifest.main.clone())?;
        let ignored = main.with_extension("js");
        if !is_named && ignored != main && ignored.is_file() {
            context.report_line(
            "warning: the build uses index.ts and ignores index.js: remove one, or set `main` in package.json",
        );
        }
        let node = tool::require(
            Language::JavaScript,
            "Node.js",
            &["node".into()],
            INSTALL_NODE,
        )?;
        let compiler = stdout_of(&node, &["--version"], &folder).unwrap_or_default();
        if is_older(&compiler, OLDEST_NODE) {
            return Err(BuildError::MissingTool {
                language: Language::JavaScript,
                subject: format!("Node.js {OLDEST_NODE} or newer"),
                reason: format!("{} is {compiler}", node.display()),
                install: INSTALL_NODE.to_owned(),
            });
        }
        let modules = node_modules(&folder, context.tools.node_modules.as_deref())?;
        Ok(Self {
            manifest,
            main,
            node,
            compiler,
            modules,
        })
    }

    /// Runs the script for one of its goals.
    fn run_script(
        &self,
        context: &mut BuildContext<'_>,
        goal: &str,
        output: &Path,
    ) -> Result<(), BuildError> {
        let wit = context.contract()?;
        context.write("wit/deps/random.wit", getrandom::WIT.as_bytes())?;
        let mut command = Command::new(&self.node);
        command
            .arg(write_script(&self.modules)?)
            .args([context.folder, &self.main, &wit, context.work, output])
            .arg(goal)
            .current_dir(context.folder);
        if context.is_interpreter {
            // Its parser is installed with the tools.
            command.env("NODE_PATH", &self.modules);
        }
        context.run(&mut command).map(drop)
    }
}

pub(crate) fn build(context: &mut BuildContext<'_>) -> Result<CompilerOutput, BuildError> {
    let project = Project::find(context)?;
    context.step(&format!("node {}", project.compiler));
    let goal = if context.is_interpreter {
        "interpreter"
    } else {
        "module"
    };
    let output = context.work.join("module.wasm");
    project.run_script(context, goal, &output)?;
    let Project {
        manifest, compiler, ..
    } = project;
    let component = component::read(&output)?;
    let component = link_engine(&component).unwrap_or_else(|reason| {
        context.report_line(&format!(
            "warning: each call starts more slowly, because the build cannot link the engine statically: {reason}"
        ));
        component
    });
    component::check(&component, Imports::Wasi)
        .map_err(|message| context.component_error(&manifest.name, message))?;
    Ok(CompilerOutput {
        component,
        name: manifest.name,
        version: manifest.version,
        compiler: compiler.trim_start_matches('v').to_owned(),
        sdk: (
            "configurator-sdk (JavaScript)".to_owned(),
            sdk_version(
                context.folder,
                &manifest.dependencies,
                context.tools.node_modules.as_deref(),
            ),
        ),
    })
}

/// Links the engine into one core module. componentize-qjs nests it as the first component, next to a loader that only traps.
fn link_engine(component: &[u8]) -> Result<Vec<u8>, String> {
    let mut payloads = Parser::new(0).parse_all(component).flatten();
    let engine = payloads
        .find(|payload| matches!(payload, Payload::ComponentSection { .. }))
        .and_then(|payload| {
            let (_, range) = payload.as_section()?;
            component.get(usize::try_from(range.start).ok()?..usize::try_from(range.end).ok()?)
        });
    link::statically(
        engine.unwrap_or(component),
        component::HANDLER,
        Some(LOADER),
    )
    .map_err(|error| error.to_string())
}

/// Returns whether a version such as `v18.20.4` is older than this major version. Returns false if the version is malformed.
fn is_older(version: &str, oldest: u32) -> bool {
    let major = version.trim_start_matches('v').split('.').next();
    major
        .and_then(|major| major.parse::<u32>().ok())
        .is_some_and(|major| major < oldest)
}

/// Returns the version of the SDK package that the build bundles. Tries the package that Node.js resolves, then the folder that the
/// manifest names, and then `fallback`.
fn sdk_version(
    folder: &Path,
    dependencies: &HashMap<String, String>,
    fallback: Option<&Path>,
) -> String {
    let installed = folder.ancestors().map(|folder| folder.join("node_modules"));
    let installed = installed.map(|modules| modules.join(sdk::NAME));
    let named = dependencies.get(sdk::NAME);
    let named = named.and_then(|specifier| Some(folder.join(specifier.strip_prefix("file:")?)));
    let fallback = fallback.map(|modules| modules.join(sdk::NAME));
    let packages = installed.chain(named).chain(fallback);
    sdk::version_from_manifests(packages.map(|package| package.join("package.json")))
}

/// Returns the `node_modules` folder that has the packages: the module's own, that of an enclosing workspace, or the fallback.
fn node_modules(folder: &Path, fallback: Option<&Path>) -> Result<PathBuf, BuildError> {
    let local = folder.ancestors().map(|folder| folder.join("node_modules"));
    let mut missing = PACKAGES.to_vec();
    for modules in local.chain(fallback.map(Path::to_owned)) {
        let is_missing = |package: &&str| !modules.join(package).is_dir();
        let missing_here = Vec::from_iter(PACKAGES.into_iter().filter(is_missing));
        if missing_here.is_empty() {
            return Ok(modules);
        }
        missing = std::cmp::min_by_key(missing, missing_here, Vec::len);
    }
    let missing = missing.first().unwrap_or(&PACKAGES[0]);
    Err(BuildError::MissingTool {
        language: Language::JavaScript,
        subject: format!("the package {missing}"),
        reason: format!(
            "it was not found in the node_modules of {} or a parent folder",
            folder.display()
        ),
        install: INSTALL_PACKAGES.to_owned(),
    })
}

/// Writes the script into `node_modules`, because Node.js resolves imports relative to the script's location.
fn write_script(modules: &Path) -> Result<PathBuf, BuildError> {
    let folder = modules.join(".cache/configurator");
    fs::create_dir_all(&folder).map_err(BuildError::file("create", &folder))?;
    let path = folder.join("componentize.mjs");
    if !component::read(&path).is_ok_and(|old| old == SCRIPT.as_bytes()) {
        configurator_files::write(&path, SCRIPT).map_err(BuildError::file("write", &path))?;
    }
    Ok(path)
}

/// Returns the file that `main` names, or the first conventional entry file that exists.
fn main_of(folder: &Path, main: Option<String>) -> Result<PathBuf, BuildError> {
    let conventional = ["index.ts", "src/index.ts", "index.js", "src/index.js"];
    let candidates = match &main {
        Some(main) => vec![main.as_str()],
        None => conventional.to_vec(),
    };
    let found = candidates.iter().map(|name| folder.join(name));
    found
        .into_iter()
        .find(|path| path.is_file())
        .ok_or_else(|| {
            let path = folder.join("package.json");
            let message = format!(
                "cannot find {}: set `main` to the file that exports the handlers",
                candidates.join(", ")
            );
            BuildError::manifest(path, message)
        })
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    fn with_packages(modules: &Path, packages: &[&str]) {
        for package in packages {
            fs::create_dir_all(modules.join(package)).unwrap();
        }
    }

    #[test]
    fn old_versions_are_detected_by_their_major_number() {
        assert!(is_older("v18.20.4", 20));
        for other in ["v20.0.0", "v100.1.0", "", "nightly"] {
            assert!(!is_older(other, 20), "{other}");
        }
    }

    #[test]
    fn packages_nearer_to_the_module_come_first() {
        let root = tempfile::tempdir().unwrap();
        let module = root.path().join("modules/one");
        fs::create_dir_all(&module).unwrap();
        let (above, fallback) = (root.path().join("node_modules"), root.path().join("given"));
        with_packages(&fallback, &PACKAGES);
        assert_eq!(node_modules(&module, Some(&fallback)).unwrap(), fallback);
        with_packages(&above, &PACKAGES);
        assert_eq!(node_modules(&module, Some(&fallback)).unwrap(), above);
        // Both packages are required.
        with_packages(&module.join("node_modules"), &PACKAGES[1..]);
        assert_eq!(node_modules(&module, Some(&fallback)).unwrap(), above);
    }

    #[test]
    fn a_missing_package_is_reported_with_its_install_command() {
        let root = tempfile::tempdir().unwrap();
        with_packages(&root.path().join("node_modules"), &PACKAGES[..1]);
        let error = node_modules(root.path(), None).unwrap_err().to_string();
        let error = error.replace(&root.path().display().to_string(), "FOLDER");
        expect![[r#"
            cannot build a module in JavaScript without the package esbuild: it was not found in the node_modules of FOLDER or a parent folder
            npm install --save-dev componentize-qjs@0.5 esbuild"#]].assert_eq(&error);
    }

    #[test]
    fn the_entry_file_is_main_or_a_conventional_file() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        let error = main_of(root.path(), None).unwrap_err().to_string();
        assert!(
            error.ends_with("set `main` to the file that exports the handlers"),
            "{error}"
        );
        fs::write(path("index.js"), "").unwrap();
        assert_eq!(main_of(root.path(), None).unwrap(), path("index.js"));
        fs::write(path("index.ts"), "").unwrap();
        assert_eq!(main_of(root.path(), None).unwrap(), path("index.ts"));
        assert!(main_of(root.path(), Some("lib.js".to_owned())).is_err());
    }
}
