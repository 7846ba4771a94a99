//! Measures the stages of a task.

use std::time::Instant;

use anyhow::Result;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;

/// The wall time and CPU time of each stage. Dropping this prints them.
#[derive(Default)]
pub struct Stages {
    finished: Vec<(&'static str, u64, i64)>,
}

impl Stages {
    /// Runs a stage. Its CPU time is that of the processes that end during it.
    pub fn run<T>(&mut self, name: &'static str, stage: impl FnOnce() -> Result<T>) -> Result<T> {
        eprintln!("xtask: {name}");
        let (started_at, cpu) = (Instant::now(), cpu_seconds()?);
        let result = stage();
        let wall = started_at.elapsed().as_secs();
        self.finished.push((name, wall, cpu_seconds()? - cpu));
        result
    }
}

impl Drop for Stages {
    fn drop(&mut self) {
        if self.finished.is_empty() {
            return;
        }
        let wall = self.finished.iter().map(|stage| stage.1).sum();
        let cpu = self.finished.iter().map(|stage| stage.2).sum();
        self.finished.push(("total", wall, cpu));
        eprintln!("\n{:<28} {:>7} {:>7}", "stage", "wall s", "CPU s");
        for (name, wall, cpu) in &self.finished {
            eprintln!("{name:<28} {wall:>7} {cpu:>7}");
        }
    }
}

fn cpu_seconds() -> Result<i64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    Ok((usage.user_time() + usage.system_time()).num_seconds())
}
