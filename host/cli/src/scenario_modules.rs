//! Chooses the modules of scenarios, so that they test the current sources of a project instead of an outdated file.
//!
//! Only a build writes a project's `.wasm` file. `dev` and `simulate` keep encoded sources in a temporary folder.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use anyhow::anyhow;
use configurator_build::BuildError;
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::workloads;
use configurator_simulator::scenario::{ConfiguratorSource, Scenario};
use tempfile::TempDir;

use crate::build_steps::announce;
use crate::project::builds::run_with_progress;
use crate::project::{Form, Project};
use crate::{builtin_modules, guest, input};

/// The module folders of a command that runs scenarios.
#[derive(Default)]
pub struct ScenarioModules {
    /// The folders of `--modules`.
    folders: Vec<PathBuf>,
    /// The folder of the project that `dev` serves, and the folder that has its current module.
    served: Option<(PathBuf, PathBuf)>,
    /// The choice for each project's module, by its path and its name in the Configurator. `None` means that its own file runs.
    substitutes: RefCell<HashMap<(PathBuf, String), Choice>>,
}

type Choice = Result<Option<Substitute>, String>;

/// A temporary module from the current sources. A test never replaces the project's file, which may be signed or pinned.
struct Substitute {
    folder: TempDir,
    /// Keeps the translated sources loaded for the next scenario.
    _module: Option<Arc<Module>>,
}

impl ScenarioModules {
    /// Adds these folders to those that the scenarios name. Their modules run as they are.
    pub fn new(folders: &[PathBuf]) -> std::io::Result<Self> {
        let current = std::env::current_dir()?;
        Ok(Self {
            folders: folders.iter().map(|folder| current.join(folder)).collect(),
            ..Self::default()
        })
    }

    /// Takes the module of `project` from `current`, and substitutes no other module.
    pub fn serving(mut self, project: &Path, current: &Path) -> Self {
        self.served = Some((project.to_owned(), current.to_owned()));
        self
    }

    /// Returns the options of the runtime for these modules.
    pub fn guest_options(&self) -> GuestOptions {
        GuestOptions {
            interpreters: builtin_modules::interpreters(&self.folders),
            on_compile: Some(guest::announce_compilation),
            ..guest::options()
        }
    }

    /// Completes the module folders of a scenario.
    ///
    /// # Errors
    /// Fails if a module is missing or outdated, and cannot be built.
    pub fn provide(&self, scenario: &mut Scenario, guest: &GuestRuntime) -> anyhow::Result<()> {
        let needs = scenario.module_needs();
        let resolve = |folder: &PathBuf| std::path::absolute(scenario.resolve_path(folder));
        let named = scenario.modules.iter().map(resolve);
        let named = named.collect::<Result<Vec<_>, _>>()?;
        let beside_manifest = resolve(&match &scenario.configurator {
            ConfiguratorSource::File(file) => file.with_file_name("."),
            ConfiguratorSource::Manifest(_) => PathBuf::from("."),
        })?;
        let mut folders = [&named[..], &self.folders, &[beside_manifest]].concat();
        if let Some((project, current)) = &self.served {
            let is_project = |folder: &PathBuf| folder.canonicalize().is_ok_and(|f| f == *project);
            let position = named.iter().position(is_project).unwrap_or(named.len());
            folders.insert(position, current.clone());
        } else {
            let mut substitutes = Vec::new();
            for file in &needs.files {
                if let Some(project) = self.project_of(file, &folders) {
                    substitutes.extend(self.substitute(project, file, guest)?);
                }
            }
            folders.splice(..0, substitutes);
        }
        if scenario.workloads {
            let mut files = vec![workloads::MODULE];
            files.extend(needs.has_stages.then_some(workloads::STAGES_MODULE));
            // A failed scenario shows only the outermost message.
            builtin_modules::provide_with(&mut folders, &files, None, "`workloads: true`")
                .map_err(|error| anyhow!("{error:#}"))?;
        }
        builtin_modules::add_released(&mut folders);
        scenario.modules = folders;
        Ok(())
    }

    /// Returns the project that builds the module which a search of `folders` finds, or would find after a build.
    fn project_of(&self, file: &str, folders: &[PathBuf]) -> Option<Project> {
        let mut parts = Path::new(file).components();
        if !parts.all(|part| matches!(part, Component::Normal(_) | Component::CurDir)) {
            return None;
        }
        let project_in = |folder: &PathBuf| match self.folders.contains(folder) {
            true => None,
            false => Project::of_module(&folder.join(file)),
        };
        match folders.iter().find(|folder| folder.join(file).exists()) {
            Some(folder) => project_in(folder),
            None => folders.iter().find_map(project_in),
        }
    }

    /// Returns the folder of a substitute, if the project needs one. Decides once for all scenarios.
    fn substitute(
        &self,
        project: Project,
        file: &str,
        guest: &GuestRuntime,
    ) -> anyhow::Result<Option<PathBuf>> {
        let mut substitutes = self.substitutes.borrow_mut();
        let entry = substitutes.entry((project.module(), file.to_owned()));
        match entry.or_insert_with(|| self.choose(project, file, guest)) {
            Ok(choice) => Ok(choice.as_ref().map(|found| found.folder.path().to_owned())),
            Err(message) => Err(anyhow!("{message}")),
        }
    }

    fn choose(&self, project: Project, file: &str, guest: &GuestRuntime) -> Choice {
        if project.is_built() {
            return Ok(None);
        }
        let exists = project.module().exists();
        let state = format!("{file} is {}", if exists { "outdated" } else { "missing" });
        let error = match self.create(project, file, &state, guest) {
            Ok(substitute) => return Ok(Some(substitute)),
            Err(error) => error,
        };
        // A pipeline may copy a project with its module, and so change the times, to a job that has no compiler.
        if exists && matches!(error.downcast_ref(), Some(BuildError::MissingTool { .. })) {
            input::warn(format_args!("{state}, but the scenarios test it anyway"));
            errln!("  {error}");
            return Ok(None);
        }
        Err(format!("{state}: {error}"))
    }

    fn create(
        &self,
        mut project: Project,
        file: &str,
        state: &str,
        guest: &GuestRuntime,
    ) -> anyhow::Result<Substitute> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join(file);
        std::fs::create_dir_all(path.parent().unwrap_or(folder.path()))?;
        let reason = match project.form(&self.folders)? {
            Form::Interpreted(source) => match guest.load_blocking(source.clone(), "the source") {
                Ok(module) => {
                    announce(format_args!(
                        "{state}, so the scenarios interpret the sources; `configurator build` writes it"
                    ));
                    configurator_files::write(&path, &*source)?;
                    let _module = Some(module);
                    return Ok(Substitute { folder, _module });
                }
                Err(error) => Some(error.to_string()),
            },
            Form::Built(reason) => reason,
        };
        if let Some(reason) = reason {
            announce(format_args!("cannot use the interpreter: {reason}"));
        }
        announce(format_args!(
            "{state}; building a temporary module. To avoid this, run `configurator build` first, or name a module's folder with --modules"
        ));
        project.build.output = Some(path);
        run_with_progress(&project.build)?;
        let _module = None;
        Ok(Substitute { folder, _module })
    }
}
