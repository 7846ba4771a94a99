//! The spinner that `run` and `dev` show while the host pulls and compiles modules.
//!
//! The host keeps printing during a load. Print through [`suspend`], so that the spinner does not overwrite the output.

use std::collections::BTreeSet;
use std::io::{self, Write};

use configurator_core::request::ObjectRef;
use indicatif::ProgressBar;
use parking_lot::{Mutex, MutexGuard};

use crate::output::Stream;
use crate::progress;

/// The loads in progress. They are global, like the terminal and the log.
static LOADS: Mutex<Loads> = Mutex::new(Loads {
    configurators: BTreeSet::new(),
    spinner: None,
});

struct Loads {
    configurators: BTreeSet<String>,
    spinner: Option<ProgressBar>,
}

impl Loads {
    fn redraw(&mut self) {
        let names = Vec::from_iter(self.configurators.iter().map(String::as_str));
        let message = format!("loading {}", names.join(", "));
        if names.is_empty() {
            self.spinner = None;
        } else if let Some(spinner) = &self.spinner {
            spinner.set_message(crate::escape::Escaped(message).to_string());
        } else {
            self.spinner = Some(progress::spinner(message));
        }
    }
}

fn loads() -> MutexGuard<'static, Loads> {
    LOADS.lock()
}

/// Adds a Configurator to the spinner.
pub fn add(configurator: &ObjectRef) {
    let mut loads = loads();
    loads.configurators.insert(configurator.to_string());
    loads.redraw();
}

/// Removes a Configurator from the spinner. The spinner disappears with the last Configurator.
pub fn remove(configurator: &ObjectRef) {
    let mut loads = loads();
    loads.configurators.remove(&configurator.to_string());
    loads.redraw();
}

/// Hides the spinner while `print` runs. `print` must not log or call this module, because that would deadlock.
pub fn suspend<T>(print: impl FnOnce() -> T) -> T {
    let spinner = loads().spinner.clone();
    match spinner.filter(|spinner| !spinner.is_hidden()) {
        Some(spinner) => spinner.suspend(print),
        None => print(),
    }
}

/// A writer to standard error that hides the spinner during each write.
pub struct Stderr;

impl Write for Stderr {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        suspend(|| Stream::Stderr.write_all(bytes))?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Stream::Stderr.flush()
    }
}
