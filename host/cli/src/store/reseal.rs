//! `configurator store reseal`: shows the inventories and states that hosts refuse, and seals them after a confirmation.

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_core::glob;
use configurator_host::internal::reseal::{Candidate, Review};

use super::for_each;
use super::installation::{Installation, InstallationArgs};
use crate::escape::Escaped;
use crate::progress;
use crate::style::{BAD, WAITING};

#[derive(Args)]
pub struct ResealArgs {
    /// Seal what an earlier call showed with this digest. Without it, the command changes nothing.
    #[arg(long, value_name = "DIGEST")]
    confirm: Option<String>,
    /// Include only these names, such as `shops:team-a/*`. Repeatable.
    #[arg(long, value_name = "PATTERN")]
    only: Vec<String>,
    /// Leave these names out. Repeatable.
    #[arg(long, value_name = "PATTERN")]
    skip: Vec<String>,
    /// Also print the full content, including the data of handlers.
    #[arg(long)]
    full: bool,
    #[command(flatten)]
    installation: InstallationArgs,
}

pub async fn reseal(args: &ResealArgs) -> Result<()> {
    let installation = Installation::open(&args.installation.settings()?).await?;
    installation.check_durable()?;
    let client = installation
        .client
        .as_ref()
        .context("the data folder has no embedded API; pass --kubeconfig")?;
    let is_selected = |name: &str| {
        let matches =
            |patterns: &[String]| patterns.iter().any(|pattern| glob::matches(pattern, name));
        (args.only.is_empty() || matches(&args.only)) && !matches(&args.skip)
    };
    let spinner = progress::spinner("reading sets and machines".to_owned());
    let review = Review::read(
        client,
        installation.config.clone(),
        installation.secrets.clone(),
        &is_selected,
    )
    .await?;
    drop(spinner);
    for obstacle in &review.obstacles {
        outln!("{BAD}cannot seal{BAD:#} {}", Escaped(obstacle));
    }
    match &args.confirm {
        _ if review.candidates.is_empty() && !review.is_key_missing => outln!("nothing to seal"),
        None => show(&review, args.full),
        Some(digest) => {
            ensure!(
                *digest == review.digest(),
                "the sets and machines differ from those with the digest {digest}, so nothing was sealed; review them again without --confirm"
            );
            installation.prepare_writes().await?;
            review.create_key().await?;
            let seal = async |candidate: &Candidate| {
                review
                    .seal(candidate)
                    .await
                    .with_context(|| format!("cannot seal {}", Escaped(&candidate.name)))
            };
            let sealed = for_each("sealing", &review.candidates, seal).await;
            let sealed =
                sealed.context("some seals are missing; review the rest without --confirm")?;
            outln!(
                "sets and machines sealed: {}; start the hosts",
                sealed.len()
            );
        }
    }
    Ok(())
}

fn show(review: &Review, is_full: bool) {
    for Candidate { name, evidence, .. } in &review.candidates {
        outln!("{}", Escaped(name));
        for line in evidence
            .summary
            .iter()
            .chain(is_full.then_some(&evidence.content))
        {
            outln!("  {}", Escaped(line));
        }
        for warning in &evidence.warnings {
            outln!("  {WAITING}warning:{WAITING:#} {}", Escaped(warning));
        }
    }
    if review.is_key_missing {
        outln!("The secret store has no state key, and would get a new one.");
    }
    out!(
        "\nAnyone who can write these objects may have changed them. If you have a backup of the state key, restore it instead.\n\
         A new key also changes secure random numbers and idempotency keys, so a repeated HTTP request can take effect again.\n\
         Nothing was changed. To make hosts trust the above, repeat the command with --confirm {}\n",
        review.digest()
    );
}
