//! Builds a folder of sources into a component file.

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::de::DeserializeOwned;

use crate::component::Metadata;
use crate::error::BuildError;
use crate::language::Language;
use crate::{c, component, contract, git, go, interpreter, javascript, name, python, rust, tool};

/// The inputs and options of a build.
#[derive(Debug, Clone)]
pub struct Build {
    /// The folder of the sources.
    pub folder: PathBuf,
    /// The language. By default, the build detects it from the folder's manifest.
    pub language: Option<Language>,
    /// The file to write, or an existing folder for it. By default, the build names the file after the module and writes it to the module's
    /// folder.
    pub output: Option<PathBuf>,
    /// The folder in which a build keeps intermediate files for the next build.
    pub cache: PathBuf,
    /// True to embed the repository and revision of the sources in the component. Each revision then has its own digest.
    pub with_revision: bool,
    /// The fallback locations of tools that the module's folder lacks.
    pub tools: Tools,
}

/// The fallback locations of tools that are missing from a module's folder and its ancestors.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tools {
    /// A folder of npm packages.
    pub node_modules: Option<PathBuf>,
    /// A Python virtual environment.
    pub python_venv: Option<PathBuf>,
}

impl Tools {
    /// Reads the locations from `CONFIGURATOR_NODE_MODULES` and `CONFIGURATOR_PYTHON_VENV`.
    #[must_use]
    pub fn from_env() -> Self {
        let folder = |name| std::env::var_os(name).filter(|path| !path.is_empty());
        Self {
            node_modules: folder("CONFIGURATOR_NODE_MODULES").map(PathBuf::from),
            python_venv: folder("CONFIGURATOR_PYTHON_VENV").map(PathBuf::from),
        }
    }
}

/// A progress event of a build.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress<'p> {
    /// A build step starts.
    Step(&'p str),
    /// A line that a compiler has written.
    Output(&'p str),
}

/// The result of a successful build.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BuiltModule {
    /// The component.
    pub path: PathBuf,
    /// The size of the component, in bytes.
    pub size: u64,
    /// The language of the module.
    pub language: Language,
    /// The embedded metadata.
    pub metadata: Metadata,
}

/// The result of compiling the sources of one language.
pub(crate) struct CompilerOutput {
    pub(crate) component: Vec<u8>,
    pub(crate) name: String,
    pub(crate) version: Option<String>,
    /// The version of the compiler.
    pub(crate) compiler: String,
    /// The name and version of the SDK.
    pub(crate) sdk: (String, String),
}

/// The folders, tools and progress callback of a running build.
pub(crate) struct BuildContext<'w> {
    /// The absolute path of the sources.
    pub(crate) folder: &'w Path,
    /// The folder for intermediate files.
    pub(crate) work: &'w Path,
    pub(crate) tools: &'w Tools,
    /// True if the module also exports the interface of an interpreter.
    pub(crate) is_interpreter: bool,
    progress: &'w mut dyn FnMut(Progress<'_>),
}

impl Build {
    /// Builds the module. The compiler may skip unchanged sources. The build writes the output file atomically, and only if its content
    /// changed.
    ///
    /// # Errors
    /// Fails if the folder is not a module, a tool is missing, or the sources do not compile.
    pub fn run(&self, progress: &mut dyn FnMut(Progress<'_>)) -> Result<BuiltModule, BuildError> {
        self.compile(false, progress)
    }

    pub(crate) fn compile(
        &self,
        is_interpreter: bool,
        progress: &mut dyn FnMut(Progress<'_>),
    ) -> Result<BuiltModule, BuildError> {
        self.with_context(
            &self.cache,
            is_interpreter,
            progress,
            |language, context| self.write_module(language, context),
        )
    }

    /// Calls `action` while it holds the lock of the module's work folder below `cache`.
    pub(crate) fn with_context<T>(
        &self,
        cache: &Path,
        is_interpreter: bool,
        progress: &mut dyn FnMut(Progress<'_>),
        action: impl FnOnce(Language, &mut BuildContext<'_>) -> Result<T, BuildError>,
    ) -> Result<T, BuildError> {
        let folder = self
            .folder
            .canonicalize()
            .map_err(BuildError::file("find", &self.folder))?;
        let language = self.language.map_or_else(|| Language::of(&folder), Ok)?;
        let work = cache.join(work_name(&folder));
        fs::create_dir_all(&work).map_err(BuildError::file("create", &work))?;
        let _lock = lock_work_folder(&work, progress)?;
        let mut context = BuildContext {
            folder: &folder,
            work: &work,
            tools: &self.tools,
            is_interpreter,
            progress,
        };
        action(language, &mut context)
    }

    fn write_module(
        &self,
        language: Language,
        context: &mut BuildContext<'_>,
    ) -> Result<BuiltModule, BuildError> {
        let folder = context.folder;
        let compiled = match language {
            Language::Rust => rust::build(context),
            Language::Go => go::build(context),
            Language::JavaScript => javascript::build(context),
            Language::Python => python::build(context),
            Language::C => c::build(context),
        }?;
        let revision = match self.with_revision {
            true => git::revision(folder, language.manifest()),
            false => None,
        };
        let file = name::file_stem(&compiled.name)
            .map_err(|message| BuildError::manifest(folder.join(language.manifest()), message))?;
        let metadata = Metadata {
            name: compiled.name,
            version: compiled
                .version
                .or_else(|| revision.as_ref().and_then(|_| git::version(folder))),
            source: revision.as_ref().and_then(|_| git::source(folder)),
            revision,
            language: (language.to_string(), compiled.compiler),
            sdk: compiled.sdk,
        };
        let component = metadata
            .embed(&compiled.component)
            .map_err(|message| context.component_error(&metadata.name, message))?;
        let file = format!("{file}.wasm");
        let path = match &self.output {
            None => folder.join(file),
            Some(output) if output.is_dir() => output.join(file),
            Some(output) => output.clone(),
        };
        component::write(&path, &component)?;
        Ok(BuiltModule {
            path,
            size: component.len() as u64,
            language,
            metadata,
        })
    }
}

impl BuildContext<'_> {
    pub(crate) fn step(&mut self, description: &str) {
        (self.progress)(Progress::Step(description));
    }

    pub(crate) fn report_line(&mut self, line: &str) {
        (self.progress)(Progress::Output(line));
    }

    /// Runs a program, and reports its messages as progress.
    pub(crate) fn run(&mut self, command: &mut Command) -> Result<String, BuildError> {
        let progress = &mut *self.progress;
        tool::run(command, &mut |line| progress(Progress::Output(line)))
    }

    /// Reads a TOML manifest.
    pub(crate) fn manifest<T: DeserializeOwned>(&self, name: &str) -> Result<T, BuildError> {
        let path = self.folder.join(name);
        let text = configurator_files::read_text(&path).map_err(BuildError::file("read", &path))?;
        toml::from_str(&text).map_err(|error| BuildError::manifest(&path, error))
    }

    /// Writes the contract's files to a folder, and returns that folder.
    pub(crate) fn contract(&self) -> Result<PathBuf, BuildError> {
        let folder = self.work.join("wit");
        contract::write(&folder)?;
        if self.is_interpreter {
            self.write("wit/deps/interpreter.wit", interpreter::WIT.as_bytes())?;
        }
        Ok(folder)
    }

    /// Writes an intermediate file.
    pub(crate) fn write(&self, name: &str, content: &[u8]) -> Result<PathBuf, BuildError> {
        let path = self.work.join(name);
        write_if_changed(&path, content)?;
        Ok(path)
    }

    pub(crate) fn component_error(&self, subject: &str, message: String) -> BuildError {
        let subject = subject.to_owned();
        BuildError::Component { subject, message }
    }
}

/// Writes a file and creates its folder. Leaves an identical file untouched, so that compilers that compare timestamps do not rebuild.
pub(crate) fn write_if_changed(path: &Path, content: &[u8]) -> Result<(), BuildError> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent).map_err(BuildError::file("create", parent))?;
    }
    if !component::read(path).is_ok_and(|old| old == content) {
        configurator_files::write(path, content).map_err(BuildError::file("write", path))?;
    }
    Ok(())
}

/// Locks the work folder. Builds of the same source folder share it, so they must run one at a time.
pub(crate) fn lock_work_folder(
    work: &Path,
    progress: &mut dyn FnMut(Progress<'_>),
) -> Result<File, BuildError> {
    let path = work.join(".lock");
    let lock = File::create(&path).map_err(BuildError::file("create", &path))?;
    if lock.try_lock().is_err() {
        progress(Progress::Step(
            "waiting for another build of this folder to finish",
        ));
        lock.lock().map_err(BuildError::file("lock", &path))?;
    }
    Ok(lock)
}

/// Returns the name of the work folder. Source folders with the same name but different paths get different work folders.
fn work_name(folder: &Path) -> String {
    let mut hash = DefaultHasher::new();
    folder.hash(&mut hash);
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    format!("{name}-{:016x}", hash.finish())
}
