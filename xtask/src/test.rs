//! `cargo xtask test` and `cargo xtask ci`.

use std::sync::{Mutex, PoisonError};
use std::thread::{self, ScopedJoinHandle};

use anyhow::{Result, ensure};

use crate::book::Book;
use crate::go::Optimize;
use crate::metadata::Metadata;
use crate::{cargo, chainsaw, controlplane, debian, guests, kubectl, languages, packages};

/// The number of test programs that run at the same time. Many tests wait for servers, so one program leaves processors idle.
const PARALLEL_PROGRAMS: usize = 2;
/// The slowest test programs. They start first, so that none of them runs alone at the end.
const SLOWEST: [&str; 6] = [
    "sets",
    "languages",
    "program",
    "testplane",
    "faults",
    "workloads",
];
/// The test programs whose tests mostly wait for timers of the host.
const WAITING: [&str; 1] = ["sets"];
/// The minimum number of tests that the [`WAITING`] programs run at the same time. Other programs run one test per processor.
const MIN_WAITING_TESTS: usize = 4;
/// The test program that runs alone. It checks the share of CPU time that a handler gets, which other programs would reduce.
const EXCLUSIVE: &str = "guest";

/// Sets up what tests need and runs every test.
#[derive(clap::Args)]
pub struct Test {}

impl Test {
    /// Runs the tests.
    pub fn run(self) -> Result<()> {
        test_after(|| Ok(()))
    }
}

/// Runs `checks`, builds everything that the tests need, and runs the tests.
fn test_after(checks: impl FnOnce() -> Result<()>) -> Result<()> {
    debian::protoc()?;
    let path = kubectl::install()?;
    let ((), (tools, rust_modules)) = concurrently(
        || {
            checks()?;
            // This also builds `configurator`, which the following steps run.
            cargo::run(&["test", "--workspace", "--no-run"])
        },
        || {
            let tools = languages::tools()?;
            build_servers()?;
            Ok((tools, guests::build(&[])?))
        },
    )?;
    concurrently(
        || guests::precompile(&guests::build_non_rust(&tools)?),
        || {
            packages::check(&tools)?;
            languages::test(&tools)?;
            guests::precompile(&rust_modules)
        },
    )?;
    // Go compilers and clients run briefly, and spend much of that time collecting garbage.
    run_programs(&[("PATH", &path), ("GOGC", "400")])
}

/// Runs two steps at the same time, because each build has long stages that use one processor or the network.
fn concurrently<A, B: Send>(
    first: impl FnOnce() -> Result<A>,
    second: impl FnOnce() -> Result<B> + Send,
) -> Result<(A, B)> {
    thread::scope(|scope| {
        let second = scope.spawn(second);
        Ok((first()?, join(second)?))
    })
}

/// Builds the servers and their clients, and downloads the examples of Chainsaw.
fn build_servers() -> Result<()> {
    controlplane::build(Optimize::HotPackages)?;
    controlplane::build_clients()?;
    chainsaw::source()?;
    Ok(())
}

/// Runs all tests of the workspace, even after a failure, and names the programs that failed.
fn run_programs(variables: &[(&str, &str)]) -> Result<()> {
    let metadata = Metadata::read()?;
    let mut names = Vec::from_iter(metadata.integration_tests());
    names.retain(|name| *name != EXCLUSIVE);
    names.sort_by_key(|name| SLOWEST.iter().take_while(|slow| *slow != name).count());
    let threads = format!(
        "--test-threads={}",
        thread::available_parallelism()?
            .get()
            .max(MIN_WAITING_TESTS)
    );
    let tests = names.into_iter().map(|name| match WAITING.contains(&name) {
        true => vec!["--test", name, "--", &threads],
        false => vec!["--test", name],
    });
    let queue = Mutex::new(tests.chain([vec!["--lib", "--bins"], vec!["--doc"]]));
    let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
    let failure = |targets: Vec<&str>| {
        let result = cargo::run_with(
            &[&["test", "--workspace", "--no-fail-fast"], &*targets].concat(),
            variables,
        );
        result.err().map(|error| format!("{error:#}"))
    };
    let work = || Vec::from_iter(std::iter::from_fn(&next).filter_map(failure));
    let mut failures = Vec::from_iter(failure(vec!["--test", EXCLUSIVE]));
    thread::scope(|scope| {
        let workers = [work; PARALLEL_PROGRAMS].map(|work| scope.spawn(work));
        failures.extend(workers.map(join).concat());
    });
    ensure!(failures.is_empty(), failures.join("\n"));
    Ok(())
}

fn join<T>(thread: ScopedJoinHandle<'_, T>) -> T {
    thread
        .join()
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Runs every check that a change must pass: format, lints, documentation, tests, and a release rehearsal.
#[derive(clap::Args)]
pub struct Ci {}

impl Ci {
    /// Runs the checks.
    pub fn run(self) -> Result<()> {
        cargo::run(&["fmt", "--all", "--check"])?;
        test_after(lint_and_document)?;
        crate::release::Release::rehearsal().run()
    }
}

fn lint_and_document() -> Result<()> {
    cargo::run(&[
        "clippy",
        "--workspace",
        "--all-targets",
        "--",
        "-D",
        "warnings",
    ])?;
    // With the examples, the dependencies have the same features as for clippy, so cargo does not check them again.
    cargo::run_with(
        &[
            "doc",
            "--workspace",
            "--no-deps",
            "--lib",
            "--bins",
            "--examples",
        ],
        &[("RUSTDOCFLAGS", "-D warnings")],
    )?;
    Book::default().run()
}
