//! Measures how many request mutations the tests detect.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::backoff::mix;
use futures::{StreamExt as _, future, stream};

use super::case::Case;
use super::mutation::{Mutation, Mutator, Site};
use super::report::{Outcome, Verdict};
use super::runner::Runner;
use super::sandbox::Attempt;
use super::suite::Suite;
use crate::style::WAITING;

/// Draws `count` mutations uniformly from the requests of all tests, and returns the exit code.
pub async fn run(runner: &Runner, suite: &Suite, count: usize, min_score: usize) -> u8 {
    let seed = runner.seed;
    let mut sites: BTreeMap<Site, Vec<(&Case, Arc<Mutator>)>> = BTreeMap::new();
    for case in &suite.cases {
        let observer = Mutator::new(suite.configurators());
        let outcome = attempt(runner, case, &observer).await;
        runner.print(&outcome.to_string());
        if outcome.verdict > Verdict::Skipped {
            return outcome.verdict.exit_code();
        }
        for site in observer.sites() {
            sites
                .entry(site)
                .or_default()
                .push((case, observer.clone()));
        }
    }
    let draws = (0..count as u64).filter_map(|number| {
        let draw = mix(seed ^ mix(number));
        let (site, cases) = sites
            .iter()
            .nth(draw.checked_rem(sites.len() as u64)? as usize)?;
        Some((Mutation::draw(site, mix(draw)), cases))
    });
    let draws = stream::iter(draws).take_while(|_| future::ready(!runner.cancel.is_cancelled()));
    let results = draws.map(async |(mutation, cases)| {
        let mut is_reached = false;
        for (case, observer) in cases {
            let mutator = observer.with_mutation(mutation.clone());
            let outcome = attempt(runner, case, &mutator).await;
            is_reached |= mutator.sites().contains(&mutation.site);
            if outcome.verdict > Verdict::Skipped && is_reached {
                return None;
            }
        }
        Some(format!(
            "{mutation}{}",
            if is_reached { "" } else { " (not reached)" }
        ))
    });
    let results: Vec<Option<String>> = results.buffered(runner.parallel).collect().await;
    if results.is_empty() || runner.cancel.is_cancelled() {
        runner.print(
            "no score: the run was canceled, or no Configurator in these files returned a request",
        );
        return Verdict::Inconclusive.exit_code();
    }
    let survivors = Vec::from_iter(results.iter().flatten());
    survivors
        .iter()
        .for_each(|one| runner.print(&format!("{WAITING}survived:{WAITING:#} {one}")));
    let (detected, requests) = (count - survivors.len(), sites.len());
    let score = detected * 100 / count;
    runner.print(&format!("{detected} of {count} mutations of {requests} requests were detected: {score} % (seed {seed})"));
    if score >= min_score {
        Verdict::Passed
    } else {
        Verdict::Inconclusive
    }
    .exit_code()
}

async fn attempt(runner: &Runner, case: &Case, mutator: &Arc<Mutator>) -> Outcome {
    let attempt = Attempt {
        mutator: Some(mutator.clone()),
        ..Attempt::with_seed(runner.seed)
    };
    runner.run(case, attempt).await
}
