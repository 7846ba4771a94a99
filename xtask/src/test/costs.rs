//! Records the CPU time of each test, and prints the most expensive ones.
//!
//! nextest starts each test through `xtask measure`, which waits for it and appends a line to a file.

use std::ffi::OsString;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::process::{self, Command};
use std::{cmp, env};

use anyhow::{Context as _, Result};

use crate::{cache, stages};

/// The variable that names the file of the current run.
const FILE: &str = "CONFIGURATOR_TEST_COSTS";
/// The number of tests to print.
const LISTED: usize = 10;

/// Runs a test, and records its CPU time.
#[derive(clap::Args)]
pub struct Measure {
    program: PathBuf,
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

impl Measure {
    /// Exits with the status of the test.
    pub fn run(self) -> Result<()> {
        let status = Command::new(&self.program)
            .args(&self.arguments)
            .status()
            .with_context(|| format!("cannot run {}", self.program.display()))?;
        let mut arguments = (self.arguments.iter()).skip_while(|argument| *argument != "--exact");
        if let (Some(file), Some(test)) = (env::var_os(FILE), arguments.nth(1)) {
            let seconds = stages::cpu_time()?.as_secs_f32();
            let line = format!("{seconds:.2} {}\n", test.display());
            // One short append does not mix with those of other tests.
            let mut file = OpenOptions::new().append(true).open(file)?;
            file.write_all(line.as_bytes())?;
        }
        if let Some(signal) = status.signal() {
            eprintln!("the test ended with the signal {signal}");
        }
        process::exit(status.code().unwrap_or(1))
    }
}

/// The file with a line for each test of a run: its CPU seconds, including the processes that it has waited for, and its name.
pub struct Costs(PathBuf);

impl Costs {
    /// Starts an empty file, and makes a command of nextest fill it.
    pub fn record(nextest: &mut Command) -> Result<Self> {
        let file = cache::target()?.join("test-costs.txt");
        fs::write(&file, "").with_context(|| format!("cannot write {}", file.display()))?;
        let runner = serde_json::json!([env::current_exe()?, "measure"]);
        nextest
            .arg(format!("--config=target.'cfg(all())'.runner={runner}"))
            .env(FILE, &file);
        Ok(Self(file))
    }

    /// Prints the most expensive tests.
    pub fn print(&self) -> Result<()> {
        let (summary, file) = (summarize(&fs::read_to_string(&self.0)?), self.0.display());
        eprintln!("\n{summary}All tests are in {file}.");
        Ok(())
    }
}

fn summarize(lines: &str) -> String {
    let mut costs = Vec::from_iter(lines.lines().filter_map(|line| {
        let (seconds, test) = line.split_once(' ')?;
        Some((seconds.parse::<f32>().ok()?, test))
    }));
    costs.sort_by_key(|(seconds, _)| cmp::Reverse(seconds.to_bits()));
    let total: f32 = costs.iter().map(|(seconds, _)| seconds).sum();
    let mut text = format!("  CPU s  test, of {total:.0} s in all\n");
    for (seconds, test) in costs.iter().take(LISTED) {
        text += &format!("{seconds:>7.1}  {test}\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_lists_the_ten_most_expensive_tests() {
        let lines = String::from_iter((0..12).map(|number| format!("{number}.50 t{number}\n")));
        let summary = summarize(&lines);
        let lines = Vec::from_iter(summary.lines());
        assert_eq!(
            lines[..2],
            ["  CPU s  test, of 72 s in all", "   11.5  t11"]
        );
        assert_eq!(lines[10..], ["    2.5  t2"]);
    }
}
