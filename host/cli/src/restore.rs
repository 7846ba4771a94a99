//! `configurator restore`: carries state over to the uids that a restore from a backup has assigned.

use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_host::internal::restore::{Options, Outcome, carry_over};

use crate::escape::Escaped;
use crate::progress;
use crate::store::DecisionArgs;
use crate::store::installation::{Installation, InstallationArgs};
use crate::style::{BAD, WAITING};

#[derive(Args)]
pub struct RestoreArgs {
    /// Show what the command would do, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Include only these objects, such as `shops:team-a/*`. Repeatable.
    #[arg(long, value_name = "PATTERN")]
    only: Vec<String>,
    /// Leave these objects held. Repeatable.
    #[arg(long, value_name = "PATTERN")]
    skip: Vec<String>,
    /// Put these objects into a phase, if the backup lacks their progress. Runs no step. Repeatable.
    #[arg(long, value_name = "PATTERN=PHASE", value_parser = parse_phase)]
    phase: Vec<(String, String)>,
    /// Let these objects continue although the backup lacks a part of their state. Repeatable.
    #[arg(long, value_name = "PATTERN")]
    accept: Vec<String>,
    #[command(flatten)]
    decisions: DecisionArgs,
    #[command(flatten)]
    installation: InstallationArgs,
}

fn parse_phase(text: &str) -> Result<(String, String)> {
    let (pattern, phase) = text
        .rsplit_once('=')
        .context("expected PATTERN=PHASE, such as `orders:shop/*=Paid`")?;
    Ok((pattern.to_owned(), phase.to_owned()))
}

pub fn restore(args: &RestoreArgs) -> Result<ExitCode> {
    tokio::runtime::Runtime::new()?.block_on(Box::pin(run(args)))?;
    Ok(ExitCode::SUCCESS)
}

async fn run(args: &RestoreArgs) -> Result<()> {
    let installation = Installation::open_for_restore(&args.installation.settings()?).await?;
    installation.check_durable()?;
    let client = installation
        .client
        .as_ref()
        .context("the data folder has no embedded API; pass --kubeconfig")?;
    let mut options = Options::default();
    options.is_dry_run = args.dry_run;
    options.only.clone_from(&args.only);
    options.skip.clone_from(&args.skip);
    options.accept.clone_from(&args.accept);
    options.phases.clone_from(&args.phase);
    options.stores = args.decisions.parse();
    let spinner = progress::spinner("examining restored objects".to_owned());
    let report = carry_over(
        client,
        installation.config.clone(),
        installation.secrets.clone(),
        &options,
    )
    .await?;
    drop(spinner);
    for step in &report.stores {
        outln!("{}", Escaped(step));
    }
    for obstacle in &report.obstacles {
        outln!("{WAITING}waits{WAITING:#} {}", Escaped(obstacle));
    }
    let verb = if args.dry_run {
        "would carry over"
    } else {
        "carried over"
    };
    let (mut carried, mut waiting, mut failed) = (0, report.obstacles.len(), 0);
    for (name, outcome) in &report.objects {
        let name = Escaped(name);
        match outcome {
            Outcome::Carried(parts) => {
                carried += 1;
                outln!("{verb} {name}");
                for part in parts {
                    outln!("  {}", Escaped(part));
                }
            }
            Outcome::Waiting(reason) => {
                waiting += 1;
                outln!("{WAITING}waits{WAITING:#} {name}: {}", Escaped(reason));
            }
            Outcome::Failed(fault) => {
                failed += 1;
                outln!("{BAD}failed{BAD:#} {name}: {}", Escaped(&fault.message));
            }
        }
    }
    for state in &report.unclaimed {
        outln!("{WAITING}unclaimed{WAITING:#} {}", Escaped(state));
    }
    outln!("{verb}: {carried}, waiting: {waiting}, failed: {failed}");
    ensure!(
        waiting + failed == 0,
        "some objects stay held; remove the causes, and repeat the command"
    );
    Ok(())
}
