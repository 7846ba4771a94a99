//! Collects the sources of a project for an interpreter, which runs them without a build.

use std::path::PathBuf;

use crate::error::BuildError;
use crate::language::Language;
use crate::module::{Build, Progress};
use crate::{javascript, python};

/// A project, as an interpreter sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Sources {
    /// The path and the text of each file. The first file declares the handlers.
    Files(Vec<(String, String)>),
    /// An interpreter cannot run the project, or would behave differently than the built module.
    NeedsBuild(NeedsBuild),
}

/// The reason why only a build can run a project.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NeedsBuild {
    /// The language has no interpreter.
    #[error("{0} has no interpreter")]
    Language(Language),
    /// The project imports this package or module.
    #[error("the interpreter lacks `{0}`")]
    Import(String),
    /// The project has an older, newer or edited SDK.
    #[error("the project's SDK differs from the interpreter's")]
    Sdk,
    /// The project needs this file, such as a native library or data.
    #[error("the interpreter cannot load {}", .0.display())]
    File(PathBuf),
    /// The project uses this global of JavaScript, which the interpreter has, but the built module would lack.
    #[error("the project uses `{0}`, but lacks the package core-js")]
    Polyfill(String),
    /// A file looks for data files or modules in a way that only running it reveals.
    #[error("{file} uses `{name}`, which may need the project's files")]
    FileAccess {
        /// The path of the file.
        file: String,
        /// The name that gives access, such as `__file__`.
        name: &'static str,
    },
    /// The project's environment lacks a package that the interpreter includes.
    #[error("the built module would lack `{0}`, which is not installed")]
    NotInstalled(&'static str),
    /// The sources exceed what an interpreter translates in time.
    #[error("the sources are too large for the interpreter")]
    Size,
}

impl Build {
    /// Collects the sources. It writes no module, and does not wait for a running build of the same folder.
    ///
    /// # Errors
    /// Fails if the folder is not a module, a tool is missing, or the sources cannot be bundled.
    pub fn sources(&self, progress: &mut dyn FnMut(Progress<'_>)) -> Result<Sources, BuildError> {
        let work = self.cache.join("sources");
        self.with_context(&work, false, progress, |language, context| match language {
            Language::JavaScript => javascript::sources(context),
            Language::Python => python::sources(context),
            Language::Rust | Language::Go | Language::C => {
                Ok(Sources::NeedsBuild(NeedsBuild::Language(language)))
            }
        })
    }
}
