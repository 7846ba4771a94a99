//! A project: a folder with the sources of a module, next to which `build` writes the module's file.

pub mod builds;
pub mod fingerprint;

use std::path::{Path, PathBuf};

use configurator_build::sources::Sources;
use configurator_build::{Build, BuildError, Language, Tools};
use configurator_cluster::objects::text;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::source::{Source, SourceLanguage};
use configurator_modules::chart;

use crate::build_steps::{with_progress, work_folder};
use crate::builtin_modules::find_interpreter;
use crate::manifests::Manifest;

/// Returns whether a path is the folder or the archive of a Helm chart, which needs no build.
pub fn is_chart(path: &Path) -> bool {
    let is_archive = |bytes: ModuleBytes| configurator_guest::chart::is_chart(&bytes);
    chart::is_folder(path) || path.is_file() && chart::read(path).is_ok_and(is_archive)
}

/// Returns whether a folder is a chart, or holds one and no sources of a module.
pub fn has_only_chart(folder: &Path) -> bool {
    let declared =
        || crate::manifests::read(&[folder.join("configurator.yaml")]).unwrap_or_default();
    let names_chart =
        |manifest: &Manifest| is_chart(&folder.join(text(&manifest.object, "/spec/module/file")));
    Language::of(folder).is_err() && (is_chart(folder) || declared().iter().any(names_chart))
}

/// A project, and the way to build it.
pub struct Project {
    pub build: Build,
    /// The name of the module's file.
    pub file: String,
    language: Language,
}

/// The quickest form in which the current sources can run.
pub enum Form {
    /// An encoded [`Source`]. It must never replace the project's file, which users publish.
    Interpreted(ModuleBytes),
    /// A built module. Has the reason, if the language has an interpreter.
    Built(Option<String>),
}

impl Project {
    /// Reads the manifest of the project in this absolute folder.
    pub fn open(folder: &Path, language: Option<Language>) -> Result<Self, BuildError> {
        let language = language.map_or_else(|| Language::of(folder), Ok)?;
        Ok(Self {
            file: language.module_file(folder)?,
            language,
            build: Build {
                folder: folder.to_owned(),
                language: Some(language),
                output: None,
                cache: work_folder(),
                // A revision is meaningless for uncommitted changes.
                with_revision: false,
                tools: Tools::from_env(),
            },
        })
    }

    /// Returns the project whose build writes this file, which need not exist.
    pub fn of_module(path: &Path) -> Option<Self> {
        let folder = path.with_file_name(".").canonicalize().ok()?;
        let mut projects = Language::ALL
            .into_iter()
            .filter_map(|language| Self::open(&folder, Some(language)).ok())
            .filter(|project| path.ends_with(&project.file));
        projects.next().filter(|_| projects.next().is_none())
    }

    /// Returns the path of the module's file.
    pub fn module(&self) -> PathBuf {
        self.build.folder.join(&self.file)
    }

    pub const fn language(&self) -> Language {
        self.language
    }

    /// Returns whether the module's file exists, and no source has changed since its build.
    pub fn is_built(&self) -> bool {
        fingerprint::is_current(&self.build, &self.module())
    }

    /// Warns if the module's file exists, and a source has changed since its build.
    pub fn warn_if_outdated(&self) {
        if self.module().exists() && !self.is_built() {
            crate::input::warn(format_args!(
                "{} is not built from the current sources; run `configurator build`",
                self.module().display()
            ));
        }
    }

    /// Collects the sources if an interpreter can run them. `modules` are the user's module folders.
    pub fn form(&self, modules: &[PathBuf]) -> Result<Form, BuildError> {
        let language = match self.language {
            Language::JavaScript => SourceLanguage::JavaScript,
            Language::Python => SourceLanguage::Python,
            Language::Rust | Language::Go | Language::C => return Ok(Form::Built(None)),
        };
        if let Err(reason) = find_interpreter(language, modules) {
            return Ok(Form::Built(Some(reason)));
        }
        let sources = with_progress(|progress| self.build.sources(progress))?;
        Ok(match sources {
            Sources::Files(files) => Form::Interpreted(Source { language, files }.encode()),
            Sources::NeedsBuild(reason) => Form::Built(Some(reason.to_string())),
        })
    }
}
