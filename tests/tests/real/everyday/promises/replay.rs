//! Makes a seed give the same history each time on the embedded API. `host/README.md` lists what that takes.

use std::ops::Range;
use std::sync::LazyLock;

use anyhow::{Result, bail, ensure};
use async_trait::async_trait;
use configurator_modules::{FetchedModule, ModulePolicies, ModuleSource, SourceError};
use configurator_resource::ModuleSpec;
use configurator_tests::guests;
use configurator_tests::world::StoreLocation;
use tokio::runtime::{Builder, Runtime};

use super::Verdict;

type Play = fn(u64) -> Result<Verdict>;

pub(super) fn check_promises(seeds: Range<u64>, play: Play) -> Result<()> {
    Verdict::check_all(seeds.map(play).collect::<Result<Vec<_>>>()?)
}

/// Plays the seeds twice. The second time is in reverse, so that no history may depend on the seeds before it.
pub(super) fn check_histories(seeds: Range<u64>, play: Play) -> Result<()> {
    if !cfg!(tokio_unstable) {
        bail!("a seed replays only with the flags in .cargo/config.toml; unset RUSTFLAGS");
    }
    let first = seeds.clone().map(play).collect::<Result<Vec<_>>>()?;
    let mut differences = String::new();
    for (seed, first) in seeds.rev().zip(first.iter().rev()) {
        let histories = [first, &play(seed)?].map(without_signatures);
        let diff = similar::TextDiff::from_lines(&histories[0], &histories[1]);
        if let Some(hunk) = diff.unified_diff().iter_hunks().next() {
            let hunk = hunk.to_string();
            let start = Vec::from_iter(hunk.lines().take(12)).join("\n");
            differences += &format!("\n{}\n{start}\n", first.title);
        }
    }
    ensure!(differences.is_empty(), "{differences}");
    Verdict::check_all(first)
}

/// Returns the history, with each line ending before an AWS signature that a server has echoed. A signature has the real time.
fn without_signatures(verdict: &Verdict) -> String {
    let lines = verdict.history.iter().map(|line| {
        let start = line.split_once(" AWS4-HMAC-SHA256");
        let start = start.and_then(|(start, _)| start.rsplit_once(' '));
        start.map_or(line.as_str(), |(start, _time)| start)
    });
    Vec::from_iter(lines).join("\n")
}

/// Returns a runtime in virtual time for one seed, so that the seed inherits no task and no random number.
pub fn runtime(seed: u64) -> Result<Runtime> {
    let mut builder = Builder::new_current_thread();
    builder.enable_all().start_paused(true);
    // The first API of a process is also the template of the others.
    builder.build()?.block_on(StoreLocation::default().open())?;
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_be_bytes()));
    #[cfg(not(tokio_unstable))]
    let _ = seed;
    Ok(builder.build()?)
}

/// The module of the Sites. A folder of modules would read it on another thread, which ends at any point of virtual time.
pub struct EverydayModule;

#[async_trait]
impl ModuleSource for EverydayModule {
    async fn fetch(
        &self,
        _: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        static MODULE: LazyLock<FetchedModule> = LazyLock::new(|| {
            let file = guests::folder().unwrap().join("everyday.wasm");
            std::fs::read(file).unwrap().into()
        });
        Ok(MODULE.clone())
    }
}
