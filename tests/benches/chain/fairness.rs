//! The latency of healthy objects alongside poisoned ones, on durable embedded stores. A poisoned object fails, runs slowly or overloads
//! the host on purpose.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_tests::poison::{self, CONFIGURATORS, Poison, percentile};
use configurator_tests::world::StoreLocation;

/// The number of healthy objects per Configurator in one series, which yields one percentile. There are two Configurators.
const HEALTHY: usize = 200;
/// The number of consecutive series of healthy objects on one host.
const SERIES: usize = 3;
/// The number of rounds. Each round measures every number of poisoned objects once, on a new host.
const ROUNDS: usize = 3;
/// The percentile that selects which series to report. A single disk or machine stall determines the 99th percentile of a series, and a
/// shared machine has periods with many stalls. Stalls only add latency, and they hit some series but not others, with or without poison.
/// Poison affects every series, so the quieter series show the latency that it adds.
const SERIES_PERCENTILE: usize = 25;
/// The head start of poisoned objects over healthy ones. The first runs of 50 objects that each list 60 MB take several seconds.
const HEAD_START: Duration = Duration::from_secs(5);
/// The numbers of poisoned objects to measure.
const POISONED: [usize; 3] = [1, 10, 50];

/// Measures the named kinds of poison, or all kinds if `names` is empty.
pub async fn measure(names: &[String], figures: &mut Vec<(String, f64)>) -> Result<()> {
    println!(
        "| kind | Configurator | p50, p99 without | with 1 | with 10 | with 50 | worst p99 ratio |"
    );
    println!("|---|---|---|---|---|---|---|");
    let mut worst: f64 = 0.0;
    for kind in Poison::ALL {
        let name = format!("{kind:?}");
        if !names.is_empty() && !names.contains(&name) {
            continue;
        }
        let mut without = <[Latencies; 2]>::default();
        let mut with = POISONED.map(|_| <[Latencies; 2]>::default());
        for _ in 0..ROUNDS {
            add(&mut without, run(kind, 0).await?);
            for (totals, poisoned) in with.iter_mut().zip(POISONED) {
                let round = run(kind, poisoned).await;
                add(
                    totals,
                    round.with_context(|| format!("{kind:?} {poisoned}"))?,
                );
            }
        }
        for (index, configurator) in CONFIGURATORS.into_iter().enumerate() {
            let without = &without[index];
            let ratios = with
                .iter()
                .map(|latencies| latencies[index].percentile(99) / without.percentile(99));
            let ratio = ratios.fold(0.0, f64::max);
            worst = worst.max(ratio);
            let cells: Vec<String> = with
                .iter()
                .map(|latencies| format_cell(&latencies[index]))
                .collect();
            println!(
                "| {name} | {configurator} | {} | {} | {ratio:.2} |",
                format_cell(without),
                cells.join(" | ")
            );
            figures.push((format!("{name}, {configurator}: worst p99 ratio"), ratio));
        }
    }
    figures.push(("worst p99 ratio".to_owned(), worst));
    Ok(())
}

/// Measures the latencies of healthy objects on a new host with durable embedded stores.
async fn run(kind: Poison, poisoned: usize) -> Result<[Vec<f64>; 2]> {
    let folder = tempfile::tempdir()?;
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let healthy = SERIES * HEALTHY;
    poison::latencies(&location, kind, poisoned, healthy, HEAD_START, |builder| {
        builder
    })
    .await
}

/// The latencies of the healthy objects of all rounds, in the order in which the objects were created.
#[derive(Default)]
struct Latencies(Vec<f64>);

impl Latencies {
    /// Returns this percentile of the [quieter](SERIES_PERCENTILE) series.
    fn percentile(&self, percent: usize) -> f64 {
        let series = self.0.chunks(HEALTHY);
        let per_series: Vec<f64> = series.map(|samples| percentile(samples, percent)).collect();
        percentile(&per_series, SERIES_PERCENTILE)
    }
}

/// Adds the latencies of a round.
fn add(totals: &mut [Latencies; 2], round: [Vec<f64>; 2]) {
    for (totals, round) in totals.iter_mut().zip(round) {
        totals.0.extend(round);
    }
}

fn format_cell(latencies: &Latencies) -> String {
    format!(
        "{:.1}, {:.1} ms",
        latencies.percentile(50),
        latencies.percentile(99)
    )
}
