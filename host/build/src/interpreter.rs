//! Builds the interpreters, which run Helm charts, and handlers that are given as text.
//!
//! An interpreter is a project of its language like any other, except that it also exports the interface in `interpreter.wit`.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use rust_embed::Embed;

use crate::error::BuildError;
use crate::language::Language;
use crate::module::{Build, BuiltModule, Progress, write_if_changed};
use crate::scaffold::{Sdks, embedded};

/// The package with the interface through which the host passes the text.
pub(crate) const WIT: &str = include_str!("interpreter.wit");
/// That interface, without its version.
pub(crate) const EXPORT: &str = "configurator:interpreter/program";
/// The name of an interpreter's world, and its definition in the contract's package.
pub(crate) const WORLD: &str = "interpreter";
pub(crate) const WORLD_WIT: &str = include_str!("interpreter_world.wit");

#[derive(Embed)]
#[folder = "interpreters"]
#[exclude = "*/node_modules/*"]
#[exclude = "*/__pycache__/*"]
#[exclude = "*/.*"]
pub(crate) struct Projects;

impl Build {
    /// Builds the interpreter of a language instead of the folder's module, with the tools that [`tools`](Self::tools) names.
    ///
    /// With Go, the folder's module is the interpreter. Its root package has the functions `Compile` and `Start`.
    ///
    /// # Errors
    /// Fails if the language has no interpreter, or a tool is missing.
    pub fn run_interpreter(
        &self,
        language: Language,
        progress: &mut dyn FnMut(Progress<'_>),
    ) -> Result<BuiltModule, BuildError> {
        if language == Language::Go {
            let build = Self {
                language: Some(language),
                with_revision: false,
                ..self.clone()
            };
            return build.compile(true, progress);
        }
        let mut files = embedded::<Projects>(language.name());
        if files.is_empty() {
            return Err(BuildError::Component {
                subject: format!("an interpreter for {language}"),
                message: "only Go, JavaScript and Python have one".into(),
            });
        }
        let sdk = embedded::<Sdks>(language.name()).into_iter();
        files.extend(sdk.map(|(name, content)| (format!("sdk/{name}"), content)));
        let mut hash = DefaultHasher::new();
        files.hash(&mut hash);
        let folder = self
            .cache
            .join(format!("interpreter-{:016x}", hash.finish()));
        for (name, content) in &files {
            write_if_changed(&folder.join(name), content)?;
        }
        let output = self.output.as_ref().unwrap_or(&self.folder);
        let build = Self {
            folder,
            language: Some(language),
            output: Some(match output.is_dir() {
                true => output.join(format!("{}_interpreter.wasm", language.name())),
                false => output.clone(),
            }),
            with_revision: false,
            ..self.clone()
        };
        build.compile(true, progress)
    }
}
