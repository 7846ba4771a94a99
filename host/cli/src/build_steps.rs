//! The folder and the progress display that all builds share.

use std::path::PathBuf;

use configurator_build::Progress;

use crate::settings::user_folder;
use crate::style::FAINT;
use crate::{load_spinner, progress};

/// Returns the folder for intermediate build files.
pub fn work_folder() -> PathBuf {
    crate::user_cache::writable("build").unwrap_or_else(|| {
        user_folder("XDG_CACHE_HOME", ".cache")
            .unwrap_or_else(std::env::temp_dir)
            .join("build")
    })
}

/// Prints a step that is about to start.
pub fn announce(step: impl std::fmt::Display) {
    load_spinner::suspend(|| errln!("{FAINT}…{FAINT:#} {step}"));
}

/// Calls `build` with a callback that prints steps and compiler output.
pub fn with_progress<T>(build: impl FnOnce(&mut dyn FnMut(Progress<'_>)) -> T) -> T {
    let spinner = progress::spinner("building".into());
    build(&mut |progress| {
        let print = || match progress {
            Progress::Step(step) => errln!("{FAINT}…{FAINT:#} {step}"),
            Progress::Output(line) => errln!("  {}", anstream::adapter::strip_str(line)),
        };
        load_spinner::suspend(|| spinner.suspend(print));
    })
}
