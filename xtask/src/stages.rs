//! Measures the stages of a task.

use std::time::{Duration, Instant};

use anyhow::Result;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;

/// The wall time and CPU time of each stage. Dropping this prints them.
#[derive(Default)]
pub struct Stages {
    finished: Vec<(&'static str, u64, u64)>,
}

impl Stages {
    /// Runs a stage. Its CPU time is that of the processes that end during it.
    pub fn run<T>(&mut self, name: &'static str, stage: impl FnOnce() -> Result<T>) -> Result<T> {
        eprintln!("xtask: {name}");
        let (started_at, cpu) = (Instant::now(), cpu_time()?);
        let result = stage();
        let wall = started_at.elapsed().as_secs();
        self.finished
            .push((name, wall, (cpu_time()? - cpu).as_secs()));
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

/// Returns the CPU time of the child processes that have ended.
pub fn cpu_time() -> Result<Duration> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    let time = usage.user_time() + usage.system_time();
    Ok(Duration::from_micros(time.num_microseconds().try_into()?))
}
