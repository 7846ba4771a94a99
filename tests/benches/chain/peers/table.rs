//! Prints the results.

use std::collections::BTreeMap;

use super::workload::Workload;
use crate::measure::median;

const REFERENCE: &str = "controller-runtime";

/// The figures of one peer in one round. CPU times and `requests` are per object.
#[derive(Default)]
pub struct Sample {
    pub objects_per_second: f64,
    pub cpu_us: f64,
    pub memory_mib: f64,
    pub unshareable_mib: f64,
    pub calls: Option<f64>,
    pub requests: f64,
    pub restart_requests: Option<f64>,
    pub restart_object_requests: Option<f64>,
    pub restart_cpu_us: Option<f64>,
    pub p50_ms: Option<f64>,
    pub p99_ms: Option<f64>,
}

/// A heading, a number of decimals, and a figure.
type Column = (&'static str, usize, fn(&Sample) -> Option<f64>);

const COLUMNS: [Column; 11] = [
    ("objects/s", 0, |sample| Some(sample.objects_per_second)),
    ("CPU-µs per object", 0, |sample| Some(sample.cpu_us)),
    ("MiB", 0, |sample| Some(sample.memory_mib)),
    ("requests per object", 3, |sample| Some(sample.requests)),
    ("requests at a restart", 0, |sample| sample.restart_requests),
    ("of these, for single objects", 0, |sample| {
        sample.restart_object_requests
    }),
    ("CPU-µs per object at a restart", 0, |sample| {
        sample.restart_cpu_us
    }),
    ("p50 ms", 1, |sample| sample.p50_ms),
    ("p99 ms", 1, |sample| sample.p99_ms),
    ("idle MiB without files", 0, |sample| {
        Some(sample.unshareable_mib)
    }),
    ("calls per run", 2, |sample| sample.calls),
];

/// The samples of each peer. `None` stands for a timeout.
type Rounds = BTreeMap<String, Vec<Option<Sample>>>;

/// The samples by workload and size.
#[derive(Default)]
pub struct Table(BTreeMap<(Workload, usize), Rounds>);

impl Table {
    /// Adds a sample, and prints it.
    pub fn add(&mut self, workload: Workload, size: usize, peer: &str, sample: Option<Sample>) {
        if self.0.is_empty() {
            print_headings();
        }
        print_row(workload, size, peer, &cells(std::slice::from_ref(&sample)));
        let peers = self.0.entry((workload, size)).or_default();
        peers.entry(peer.to_owned()).or_default().push(sample);
    }

    /// Prints the medians, their ratios to controller-runtime, and the ratios of five reads to one.
    pub fn print_summary(&self) {
        if !self.0.is_empty() {
            println!("\nMedians:\n");
            print_headings();
        }
        for (&(workload, size), peers) in &self.0 {
            for (peer, samples) in peers {
                print_row(workload, size, peer, &cells(samples));
            }
            for (peer, samples) in peers {
                if peer != REFERENCE
                    && let Some(ratios) = ratios(samples, peers, REFERENCE)
                {
                    print_row(workload, size, &format!("{peer} ÷ {REFERENCE}"), &ratios);
                }
                if workload == Workload::FiveReads
                    && let Some(one_read) = self.0.get(&(Workload::Template, size))
                    && let Some(ratios) = ratios(samples, one_read, peer)
                {
                    print_row(workload, size, &format!("{peer} ÷ one read"), &ratios);
                }
            }
        }
    }
}

fn print_row(workload: Workload, size: usize, peer: &str, cells: &str) {
    println!("| {} | {size} | {peer} | {cells} |", workload.name());
}

fn print_headings() {
    let headings = COLUMNS.map(|(heading, ..)| heading).join(" | ");
    println!("| workload | objects | peer | {headings} |");
    println!("{}|", "|---".repeat(3 + COLUMNS.len()));
}

/// Returns the median of each column, or `None` if any round timed out.
fn medians(samples: &[Option<Sample>]) -> Option<[Option<f64>; COLUMNS.len()]> {
    let samples: Vec<&Sample> = samples.iter().map(Option::as_ref).collect::<Option<_>>()?;
    Some(COLUMNS.map(|(.., figure)| {
        let figures: Option<_> = samples.iter().copied().map(figure).collect();
        figures.map(median)
    }))
}

fn cells(samples: &[Option<Sample>]) -> String {
    let Some(medians) = medians(samples) else {
        return "timed out".to_owned();
    };
    let cells = medians.iter().zip(COLUMNS);
    Vec::from_iter(cells.map(|(figure, (_, decimals, _))| cell(*figure, decimals))).join(" | ")
}

/// Returns the medians of `samples` divided by those of a peer, unless that peer did not run or either timed out.
fn ratios(samples: &[Option<Sample>], peers: &Rounds, peer: &str) -> Option<String> {
    let pairs = medians(samples)?
        .into_iter()
        .zip(medians(peers.get(peer)?)?);
    let ratios = pairs.map(|(ours, theirs)| Some(ours? / theirs.filter(|figure| *figure > 0.0)?));
    Some(Vec::from_iter(ratios.map(|ratio| cell(ratio, 2))).join(" | "))
}

fn cell(figure: Option<f64>, decimals: usize) -> String {
    figure.map_or("-".to_owned(), |figure| format!("{figure:.decimals$}"))
}
