//! Builds a project, and records its sources.

use configurator_build::{Build, BuildError, BuiltModule, Language, Progress};

use super::fingerprint::Fingerprint;
use crate::build_steps::with_progress;

/// Runs a build, and prints its steps and the compiler output.
pub fn run_with_progress(build: &Build) -> Result<BuiltModule, BuildError> {
    with_progress(|progress| run_and_record(build, progress))
}

/// Runs a build, and records its sources, so that other commands notice when the module is outdated.
pub fn run_and_record(
    build: &Build,
    progress: &mut dyn FnMut(Progress<'_>),
) -> Result<BuiltModule, BuildError> {
    let is_project = build.language.is_some() || Language::of(&build.folder).is_ok();
    let sources =
        (is_project && build.output.is_none()).then(|| Fingerprint::of(&build.folder, &[]));
    let built = build.run(progress)?;
    if let Some(sources) = sources {
        sources.record(build, &built.path);
    }
    Ok(built)
}
