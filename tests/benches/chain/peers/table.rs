//! Prints the results.

use std::collections::BTreeMap;

use crate::measure::median;

/// The figures of one peer in one round. CPU times and `requests` are per object.
pub struct Sample {
    pub objects_per_second: f64,
    pub cpu_us: f64,
    pub memory_mib: f64,
    pub requests: f64,
    pub restart_requests: f64,
    pub restart_object_requests: f64,
    pub restart_cpu_us: f64,
    pub p50_ms: f64,
    pub p99_ms: f64,
}

/// A heading, a number of decimals, and a figure.
type Column = (&'static str, usize, fn(&Sample) -> f64);

const COLUMNS: [Column; 9] = [
    ("objects/s", 0, |sample| sample.objects_per_second),
    ("CPU-µs per object", 0, |sample| sample.cpu_us),
    ("MiB", 0, |sample| sample.memory_mib),
    ("requests per object", 3, |sample| sample.requests),
    ("requests at a restart", 0, |sample| sample.restart_requests),
    ("of these, for single objects", 0, |sample| {
        sample.restart_object_requests
    }),
    ("CPU-µs per object at a restart", 0, |sample| {
        sample.restart_cpu_us
    }),
    ("p50 ms", 1, |sample| sample.p50_ms),
    ("p99 ms", 1, |sample| sample.p99_ms),
];

/// The samples of each peer. `None` stands for a timeout.
type Rounds = BTreeMap<String, Vec<Option<Sample>>>;

/// The samples by workload and size.
#[derive(Default)]
pub struct Table(BTreeMap<(String, usize), Rounds>);

impl Table {
    /// Adds a sample, and prints it.
    pub fn add(&mut self, workload: &str, size: usize, peer: &str, sample: Option<Sample>) {
        if self.0.is_empty() {
            print_headings();
        }
        println!(
            "| {workload} | {size} | {peer} | {} |",
            cells(std::slice::from_ref(&sample))
        );
        let peers = self.0.entry((workload.to_owned(), size)).or_default();
        peers.entry(peer.to_owned()).or_default().push(sample);
    }

    /// Prints the medians, and the ratios of the program to controller-runtime.
    pub fn print_summary(&self) {
        if !self.0.is_empty() {
            println!("\nMedians:\n");
            print_headings();
        }
        for ((workload, size), peers) in &self.0 {
            for (peer, samples) in peers {
                println!("| {workload} | {size} | {peer} | {} |", cells(samples));
            }
            let of = |peer: &str| medians(peers.get(peer)?);
            if let Some((ours, theirs)) = of("configurator").zip(of("controller-runtime")) {
                let ratios = ours
                    .iter()
                    .zip(theirs)
                    .map(|(ours, theirs)| match theirs > 0.0 {
                        true => format!("{:.2}", ours / theirs),
                        false => "-".to_owned(),
                    });
                let ratios = Vec::from_iter(ratios).join(" | ");
                println!("| {workload} | {size} | configurator ÷ controller-runtime | {ratios} |");
            }
        }
    }
}

fn print_headings() {
    let headings = COLUMNS.map(|(heading, ..)| heading).join(" | ");
    println!("| workload | objects | peer | {headings} |");
    println!("{}|", "|---".repeat(3 + COLUMNS.len()));
}

/// Returns the median of each column, or `None` if any round timed out.
fn medians(samples: &[Option<Sample>]) -> Option<[f64; COLUMNS.len()]> {
    let samples: Vec<&Sample> = samples.iter().map(Option::as_ref).collect::<Option<_>>()?;
    Some(COLUMNS.map(|(.., figure)| median(samples.iter().copied().map(figure).collect())))
}

fn cells(samples: &[Option<Sample>]) -> String {
    let Some(medians) = medians(samples) else {
        return "timed out".to_owned();
    };
    let cells = medians.iter().zip(COLUMNS);
    Vec::from_iter(cells.map(|(figure, (_, decimals, _))| format!("{figure:.decimals$}")))
        .join(" | ")
}
