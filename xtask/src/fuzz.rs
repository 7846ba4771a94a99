//! Fuzzes the project's own parsers. `tests/fuzz/README.md` describes the targets.

use std::collections::BTreeMap;
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, ensure};

use crate::prerequisites::{CXX, GO, require};
use crate::{cache, cargo, chart_module, go, languages};

/// The version of cargo-fuzz, which conda-forge does not have.
const VERSION: &str = "0.13.2";

/// The command of each target, by name.
type Targets = BTreeMap<String, Command>;

/// Runs all targets, and then names those that failed.
pub fn run() -> Result<()> {
    require(&[CXX, GO])?;
    let seconds = env::var("CONFIGURATOR_FUZZ_SECONDS").map_or(Ok(60_u32), |text| text.parse());
    let seconds = seconds.context("CONFIGURATOR_FUZZ_SECONDS must be a number of seconds")?;
    let mut failed = Vec::new();
    for (name, mut command) in rust_targets(seconds)?
        .into_iter()
        .chain(go_targets(seconds)?)
    {
        eprintln!("xtask: fuzzing {name}");
        if let Err(error) = languages::run(&mut command) {
            eprintln!("xtask: {name}: {error:#}");
            failed.push(name);
        }
    }
    ensure!(
        failed.is_empty(),
        "these fuzz targets failed: {}",
        failed.join(", ")
    );
    Ok(())
}

/// Returns a target for each folder of seeds.
fn rust_targets(seconds: u32) -> Result<Targets> {
    let prefix = cache::install(&format!("cargo-fuzz-{VERSION}"), &[], &[], |prefix| {
        cargo::install_tool("cargo-fuzz", VERSION, &[], prefix)
    })?;
    let folder = cache::dir()?.join("fuzz");
    let mut targets = Targets::new();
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
        targets.insert(seeds.file_name().to_string_lossy().into_owned(), fuzz);
    }
    Ok(targets)
}

/// Returns the targets in the files `fuzz_test.go` of the chart module.
fn go_targets(seconds: u32) -> Result<Targets> {
    let module = cargo::workspace().join(chart_module::SOURCES);
    let mut targets = Targets::new();
    for package in fs::read_dir(module.join("internal"))? {
        let package = package?.path();
        let file = package.join("fuzz_test.go");
        if !file.exists() {
            continue;
        }
        let text = fs::read_to_string(file)?;
        let functions = text
            .lines()
            .filter_map(|line| line.strip_prefix("func ")?.split('(').next());
        for name in functions.filter(|name| name.starts_with("Fuzz")) {
            let mut fuzz = go::command("test", go::Optimize::HotPackages)?;
            // By default, Go may spend a whole minute on shortening one input.
            fuzz.args(["-run=^$", "-vet=off", "-fuzzminimizetime=100x"])
                .args([format!("-fuzz=^{name}$"), format!("-fuzztime={seconds}s")])
                .current_dir(&package);
            targets.insert(
                format!("{name} in {}", package.strip_prefix(&module)?.display()),
                fuzz,
            );
        }
    }
    ensure!(!targets.is_empty(), "the chart module has no fuzz targets");
    Ok(targets)
}
