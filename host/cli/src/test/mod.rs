//! `configurator test`.

mod case;
mod convert;
mod explore;
mod html;
mod mutate;
mod mutation;
mod options;
mod report;
mod runner;
mod sandbox;
mod suite;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{anyhow, ensure};
use clap::{Args, Subcommand};

use self::options::{Environment, Options};
use self::report::Verdict;
use self::runner::Runner;
use self::suite::Suite;
use crate::errors::explain;
use crate::style::BAD;

/// The exit code for an error that is not the fault of a test.
pub const ERROR_CODE: u8 = Verdict::Error.exit_code();

/// The exit code for invalid arguments and unreadable files.
const USAGE: u8 = 2;

/// Run tests.
#[derive(Args)]
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    after_help = "Exit codes: 0 passed, 1 failed, 2 usage error, 3 a test could not run, 4 inconclusive or over a threshold."
)]
pub struct TestArgs {
    #[command(subcommand)]
    command: Option<Command>,
    /// Files or folders with tests. The command applies all other objects in these files before it runs the tests.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    #[command(flatten)]
    options: Options,
    /// Search for faults that break each IntegrationTest, and write a test that reproduces them.
    #[arg(long, group = "search")]
    explore: bool,
    /// With --explore: maximum number of fault combinations to try for each test.
    #[arg(long, value_name = "N", default_value_t = 200, requires = "explore")]
    tries: usize,
    /// With --explore: output folder for the tests that reproduce a failure.
    #[arg(long, value_name = "DIR", default_value = ".", requires = "explore")]
    output: PathBuf,
    /// Mutate this many requests of the Configurators under test, one at a time, and list the mutations that no test detects.
    #[arg(long, value_name = "N", group = "search")]
    mutate: Option<usize>,
    /// With --mutate: minimum percentage of mutations that the tests must detect.
    #[arg(
        long,
        value_name = "PERCENT",
        default_value_t = 95,
        requires = "mutate"
    )]
    min_score: usize,
}

#[derive(Subcommand)]
enum Command {
    /// Convert chainsaw and kuttl tests to IntegrationTests.
    Convert(Box<convert::ConvertArgs>),
}

/// An error with its exit code.
struct Exit(u8, anyhow::Error);

impl Exit {
    const fn usage(error: anyhow::Error) -> Self {
        Self(USAGE, error)
    }
}

impl From<anyhow::Error> for Exit {
    fn from(error: anyhow::Error) -> Self {
        Self(Verdict::Error.exit_code(), error)
    }
}

/// Runs the command, and returns its exit code.
pub fn test(args: &TestArgs) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let code = runtime
        .map_err(|error| Exit::from(anyhow!(error)))
        .and_then(|runtime| match &args.command {
            Some(Command::Convert(args)) => runtime.block_on(convert::convert(args)),
            None => runtime.block_on(run(args)),
        });
    ExitCode::from(code.unwrap_or_else(|Exit(code, error)| {
        errln!("{BAD}error:{BAD:#} {}", explain(&error));
        code
    }))
}

async fn run(args: &TestArgs) -> Result<u8, Exit> {
    let options = &args.options;
    let suite = check(args)
        .and_then(|()| Suite::read(&args.paths, options))
        .map_err(Exit::usage)?;
    let runner = Runner::start(options, &suite, options.allow_faults || args.explore).await?;
    Ok(match args.mutate {
        Some(count) => mutate::run(&runner, &suite, count, args.min_score).await,
        None if args.explore => explore::run(&runner, &suite, args).await?,
        None => {
            let outcomes = runner.run_all(&suite.cases, options).await;
            report::finish(&outcomes, options, runner.cancel.is_cancelled())?
        }
    })
}

fn check(args: &TestArgs) -> anyhow::Result<()> {
    ensure!(
        args.options.on == Environment::Virtual || !(args.explore || args.mutate.is_some()),
        "--explore and --mutate repeat a run exactly, so they need --on virtual"
    );
    Ok(())
}
