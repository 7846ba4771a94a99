//! The arguments of the benchmark. `cargo xtask bench peers` describes them, and passes them as `NAME` or `NAME=VALUE,…`.

use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_tests::program::target_path;

pub struct Options {
    pub parts: Vec<String>,
    pub peers: Vec<String>,
    pub sizes: Vec<usize>,
    pub rounds: usize,
    pub timeout: Duration,
    pub program: PathBuf,
    pub reuses_instances: bool,
    pub only_converges: bool,
    pub has_shards: bool,
    pub has_rate_limit: bool,
    pub updates_baseline: bool,
}

impl Options {
    pub fn parse(arguments: &[String]) -> Result<Self> {
        let has = |flag: &str| arguments.iter().any(|word| word == flag);
        Ok(Self {
            parts: list(arguments, "parts")?,
            peers: list(arguments, "peers")?,
            sizes: list(arguments, "sizes")?,
            rounds: list(arguments, "rounds")?[0],
            timeout: Duration::from_secs(list(arguments, "timeout")?[0]),
            program: value(arguments, "program")
                .map_or_else(|| target_path("configurator"), PathBuf::from),
            reuses_instances: has("reuse"),
            only_converges: has("converge-only"),
            has_shards: !has("no-shards"),
            has_rate_limit: has("rate-limit"),
            updates_baseline: has("keep"),
        })
    }
}

fn value<'a>(arguments: &'a [String], name: &str) -> Option<&'a str> {
    arguments
        .iter()
        .find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

fn list<T: FromStr>(arguments: &[String], name: &str) -> Result<Vec<T>> {
    let values = value(arguments, name).with_context(|| {
        format!("the argument {name}= is missing: run `cargo xtask bench peers`")
    })?;
    let parsed: Option<Vec<T>> = values.split(',').map(|value| value.parse().ok()).collect();
    parsed.with_context(|| format!("{name}={values} is invalid"))
}
