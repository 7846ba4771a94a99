//! Fuzzes the project's own parsers. `tests/fuzz/README.md` describes the targets.

use std::{env, fs};

use anyhow::{Context as _, Result};

use crate::prerequisites::{CXX, require};
use crate::{cache, cargo, languages};

/// The version of cargo-fuzz, which conda-forge does not have.
const VERSION: &str = "0.13.2";

/// Runs each target that has seeds.
pub fn run() -> Result<()> {
    require(&[CXX])?;
    let seconds = env::var("CONFIGURATOR_FUZZ_SECONDS").map_or(Ok(60_u32), |text| text.parse());
    let seconds = seconds.context("CONFIGURATOR_FUZZ_SECONDS must be a number of seconds")?;
    let prefix = cache::install(&format!("cargo-fuzz-{VERSION}"), &[], &[], |prefix| {
        cargo::install_tool("cargo-fuzz", VERSION, &[], prefix)
    })?;
    let folder = cache::dir()?.join("fuzz");
    for seeds in fs::read_dir(cargo::workspace().join("tests/fuzz/seeds"))? {
        let seeds = seeds?;
        let corpus = folder.join("corpus").join(seeds.file_name());
        fs::create_dir_all(&corpus)?;
        let mut fuzz = cargo::tool_in_workspace(prefix.join("bin/cargo-fuzz"))?;
        fuzz.env("CARGO_TARGET_DIR", folder.join("target"))
            .args([
                "run",
                "--fuzz-dir=tests/fuzz",
                "--features=libfuzzer",
                "--sanitizer=none",
                "--dev",
            ])
            .arg(seeds.file_name())
            .args([corpus, seeds.path()])
            .args(["--", "-timeout=10", "-verbosity=0", "-print_final_stats=1"])
            .arg(format!("-max_total_time={seconds}"));
        languages::run(&mut fuzz)?;
    }
    Ok(())
}
