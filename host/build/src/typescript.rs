//! Checks the types of a package. The bundler only removes them.

use std::process::Command;

use serde::Deserialize;

use crate::error::BuildError;
use crate::language::Language;
use crate::module::{Build, Progress};
use crate::tool;

#[derive(Deserialize)]
struct Manifest {
    #[serde(default)]
    configurator: Settings,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Settings {
    check_types: bool,
}

impl Build {
    /// Runs the package's own `tsc`, if its `package.json` sets `configurator.checkTypes`. Warns if the package is not installed, because
    /// `tsc` cannot resolve imports through [`Tools`](crate::Tools).
    ///
    /// # Errors
    /// Fails if the manifest is malformed, or with [`BuildError::Failed`] if a type is wrong.
    pub fn check_types(&self, progress: &mut dyn FnMut(Progress<'_>)) -> Result<(), BuildError> {
        let language = self.language.or_else(|| Language::of(&self.folder).ok());
        if language != Some(Language::JavaScript) {
            return Ok(());
        }
        let folder = self
            .folder
            .canonicalize()
            .map_err(BuildError::file("find", &self.folder))?;
        let path = folder.join("package.json");
        let text = configurator_files::read_text(&path).map_err(BuildError::file("read", &path))?;
        let manifest: Manifest =
            serde_json::from_str(&text).map_err(|error| BuildError::manifest(&path, error))?;
        if !manifest.configurator.check_types {
            return Ok(());
        }
        let mut candidates = folder
            .ancestors()
            .map(|folder| folder.join("node_modules/.bin/tsc"));
        let Some(compiler) = candidates.find(|path| path.is_file()) else {
            progress(Progress::Output(
                "warning: the build checks no types, because tsc is missing: run `npm install --save-dev typescript`",
            ));
            return Ok(());
        };
        progress(Progress::Step("checking types"));
        let mut command = Command::new(compiler);
        command
            .args(["--noEmit", "--project", "."])
            .current_dir(&folder);
        tool::run(&mut command, &mut |line| progress(Progress::Output(line))).map(drop)
    }
}
