//! Errors from building a module.

use std::path::PathBuf;

use super::language::Language;

/// An error from building a module.
#[derive(Debug, thiserror::Error)]
pub enum BuildError {
    /// The folder has no manifest of a supported language.
    #[error(
        "{folder} is not a module: no manifest found; expected one of {manifests}. Create a module with `configurator new LANGUAGE NAME`"
    )]
    NoModule {
        /// The folder that the build inspected.
        folder: PathBuf,
        /// The names of the supported manifests.
        manifests: String,
    },
    /// The folder has manifests of several languages.
    #[error("{folder} has manifests of several languages: {found}. Choose one with `--language`")]
    Ambiguous {
        /// The folder that the build inspected.
        folder: PathBuf,
        /// The manifests.
        found: String,
    },
    /// The name for a new module is invalid.
    #[error(
        "{name:?} is not a valid module name: start with a letter, and use only lower-case letters, digits and hyphens, at most {limit} characters"
    )]
    Name {
        /// The requested name.
        name: String,
        /// The maximum number of characters.
        limit: usize,
    },
    /// The name for a new module is reserved in its language.
    #[error(
        "{name:?} is a reserved name in {language}: choose another module name, such as {name}-config"
    )]
    Reserved {
        /// The requested name.
        name: String,
        /// The language of the module.
        language: Language,
    },
    /// The template `operator` is not available in the language of a new module.
    #[error(
        "the template operator generates a CRD from types, and is not available in {language}: use rust, go, typescript or python"
    )]
    NoOperatorTemplate {
        /// The language of the module.
        language: Language,
    },
    /// The folder for a new module is not empty.
    #[error("{folder} is not empty: create the module in a new or empty folder")]
    NotEmpty {
        /// The folder.
        folder: PathBuf,
    },
    /// A manifest is unusable.
    #[error("{path}: {message}")]
    Manifest {
        /// The file.
        path: PathBuf,
        /// The problem, and how to fix it.
        message: String,
    },
    /// A program is missing.
    #[error("cannot build a module in {language} without {subject}: {reason}\n{install}")]
    MissingTool {
        /// The language of the module.
        language: Language,
        /// The program.
        subject: String,
        /// The reason why the program counts as missing.
        reason: String,
        /// The commands that install the program.
        install: String,
    },
    /// A program has failed. Its output is in [`output`](Self::Failed::output). The build has also reported that output as progress.
    #[error("`{command}` failed ({status})")]
    Failed {
        /// The command that failed.
        command: String,
        /// The exit status.
        status: String,
        /// The program's output, unmodified.
        output: String,
    },
    /// The compiler's output is not a valid module.
    #[error("cannot build a module from {subject}: {message}")]
    Component {
        /// The name of the compiler's input.
        subject: String,
        /// The problem, and how to fix it.
        message: String,
    },
    /// The build cannot access a file or folder, or cannot run a program.
    #[error("cannot {operation} {path}: {source}")]
    File {
        /// The operation that failed.
        operation: &'static str,
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: std::io::Error,
    },
    /// The disk is full, or the user's quota is exhausted.
    #[error("no space is left for {path}: {source}. Free some space and try again")]
    NoSpace {
        /// The path that the build could not write.
        path: PathBuf,
        /// The I/O error.
        source: std::io::Error,
    },
    /// C lacks the template `set`.
    #[error(
        "the template set has a straight-line handler, and is not available in C: for a desired set, use the template graph"
    )]
    NoSetTemplate,
}

impl BuildError {
    pub(crate) fn file(
        operation: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(std::io::Error) -> Self {
        use std::io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
        let path = path.into();
        move |source| match source.kind() {
            StorageFull | QuotaExceeded | FileTooLarge => Self::NoSpace { path, source },
            _ => Self::File {
                operation,
                path,
                source,
            },
        }
    }

    #[cfg(feature = "languages")]
    pub(crate) fn manifest(path: impl Into<PathBuf>, message: impl ToString) -> Self {
        Self::Manifest {
            path: path.into(),
            message: message.to_string(),
        }
    }
}
