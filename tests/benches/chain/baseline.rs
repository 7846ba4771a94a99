//! Baseline figures, stored in the repository to detect regressions.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::guests;
use serde::{Deserialize, Serialize};

/// The fraction by which a figure may be worse than its baseline before the benchmark reports it.
const TOLERANCE: f64 = 0.1;

/// A baseline figure.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Baseline {
    figure: f64,
    better: Direction,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Direction {
    Higher,
    Lower,
}

impl Baseline {
    /// Returns the fraction by which `figure` is worse than this baseline. The result is negative if `figure` is better.
    fn worse_by(self, figure: f64) -> f64 {
        match self.better {
            Direction::Higher => self.figure / figure - 1.0,
            Direction::Lower => figure / self.figure - 1.0,
        }
    }
}

fn file() -> PathBuf {
    guests::workspace().join("tests/benches/chain/figures.json")
}

fn read() -> Result<BTreeMap<String, Baseline>> {
    let file = file();
    let text = std::fs::read(&file).with_context(|| file.display().to_string())?;
    serde_json::from_slice(&text).with_context(|| file.display().to_string())
}

/// Prints the figures that are more than 10 % worse than their baselines in `tests/benches/chain/figures.json`.
pub fn compare(figures: &[(String, f64)]) -> Result<()> {
    let baseline = read()?;
    for (name, figure) in figures {
        let Some(baseline) = baseline.get(name) else {
            continue;
        };
        let worse = baseline.worse_by(*figure);
        if worse > TOLERANCE {
            println!(
                "WORSE: {name} is {figure:.2}, {:.0} % worse than the baseline {:.2}",
                worse * 100.0,
                baseline.figure
            );
        }
    }
    Ok(())
}

/// Fails if a figure has no baseline, or is more than 10 % worse than it.
pub fn require(figures: &[(String, f64)]) -> Result<()> {
    let baselines = read()?;
    for (name, figure) in figures {
        let baseline = baselines
            .get(name)
            .with_context(|| format!("{} lacks {name:?}", file().display()))?;
        ensure!(
            baseline.worse_by(*figure) <= TOLERANCE,
            "{name}: {figure:.0}, but the baseline is {:.0}; fix the regression, or accept it with --keep",
            baseline.figure
        );
    }
    Ok(())
}

/// Replaces the baselines that have the same names as these figures.
pub fn update(figures: &[(String, f64)]) -> Result<()> {
    let mut baseline = read()?;
    for (name, figure) in figures {
        if let Some(baseline) = baseline.get_mut(name) {
            baseline.figure = (figure * 100.0).round() / 100.0;
        }
    }
    let text = serde_json::to_string_pretty(&baseline)?;
    Ok(std::fs::write(file(), text + "\n")?)
}
