//! Selects tests by the files in `tests/tiers`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::RangeInclusive;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use wildmatch::WildMatch;

use super::need::{Need, Tier};
use crate::cargo;

/// The patterns of test names for each need and each area.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Catalog {
    needs: BTreeMap<Need, Vec<String>>,
    areas: BTreeMap<String, Vec<String>>,
}

/// The tests that a command runs and leaves out.
#[derive(Default)]
pub struct Selection {
    /// The names of the tests to run.
    pub tests: Vec<String>,
    /// All needs of these tests.
    pub needs: BTreeSet<Need>,
    /// The number of other tests, by reason.
    pub skipped: BTreeMap<String, usize>,
}

impl Catalog {
    /// Reads and merges the files.
    pub fn read() -> Result<Self> {
        let mut catalog = Self::default();
        for entry in fs::read_dir(cargo::workspace().join("tests/tiers"))? {
            let path = entry?.path();
            if path.extension().is_some_and(|kind| kind == "toml") && !path.ends_with("Cargo.toml")
            {
                let Self { needs, areas } = toml::from_str(&fs::read_to_string(&path)?)
                    .with_context(|| format!("cannot read {}", path.display()))?;
                for (need, patterns) in needs {
                    catalog.needs.entry(need).or_default().extend(patterns);
                }
                for (area, patterns) in areas {
                    catalog.areas.entry(area).or_default().extend(patterns);
                }
            }
        }
        Ok(catalog)
    }

    /// Returns the names of the listed areas.
    pub fn areas(&self) -> impl Iterator<Item = &str> {
        self.areas.keys().map(String::as_str)
    }

    /// Fails if a pattern matches none of the tests, as happens when a test is renamed.
    pub fn check(&self, tests: &[String]) -> Result<()> {
        let patterns = self.needs.values().chain(self.areas.values()).flatten();
        let stale = Vec::from_iter(patterns.filter(|pattern| {
            let pattern = WildMatch::new(pattern);
            !tests.iter().any(|test| pattern.matches(test))
        }));
        ensure!(
            stale.is_empty(),
            "no test matches {stale:?}; correct or remove these patterns in tests/tiers"
        );
        Ok(())
    }

    /// Selects the tests of an area whose first tier is one of `tiers`.
    pub fn select(
        &self,
        tests: &[String],
        tiers: &RangeInclusive<Tier>,
        area: Option<&str>,
        unavailable: &[Need],
    ) -> Selection {
        let is_in_area = matcher(&match area {
            None => vec!["*".to_owned()],
            Some(areas) => Vec::from_iter(areas.split(',').flat_map(|area| {
                (self.areas.get(area).cloned())
                    .unwrap_or_else(|| vec![area.to_owned(), format!("{area}::*")])
            })),
        });
        let matchers = self.needs.iter();
        let matchers = Vec::from_iter(matchers.map(|(need, patterns)| (*need, matcher(patterns))));
        let mut selection = Selection::default();
        for test in tests {
            let needs = matchers.iter().filter(|(_, matches)| matches(test));
            let needs = Vec::from_iter(needs.map(|(need, _)| *need));
            let tier = needs.last().map_or(Tier::Quick, |need| need.tier());
            let reason = if !is_in_area(test) {
                "are outside the area".to_owned()
            } else if tier < *tiers.start() {
                format!("belong to `{}`", tier.command())
            } else if let Some(need) = needs.last().filter(|_| tier > *tiers.end()) {
                format!("need {}: `{}`", need.description(), tier.command())
            } else if let Some(need) = needs.iter().find(|need| unavailable.contains(need)) {
                format!("need {}", need.description())
            } else {
                selection.tests.push(test.clone());
                selection.needs.extend(needs);
                continue;
            };
            *selection.skipped.entry(reason).or_default() += 1;
        }
        selection
    }
}

fn matcher(patterns: &[String]) -> impl Fn(&str) -> bool + use<> {
    let patterns = Vec::from_iter(patterns.iter().map(|pattern| WildMatch::new(pattern)));
    move |test| patterns.iter().any(|pattern| pattern.matches(test))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn catalog() -> Catalog {
        let text = "needs = {servers = ['*::real'], slow = ['kills::*'], data = ['shop']}\nareas.apps = ['shop']";
        toml::from_str(text).unwrap()
    }

    fn names() -> [String; 4] {
        ["sets::embedded", "sets::real", "kills::real", "shop"].map(String::from)
    }

    #[test]
    fn each_test_has_one_first_tier() {
        let of = |tier| catalog().select(&names(), &(tier..=tier), None, &[]).tests;
        assert_eq!(of(Tier::Quick), ["sets::embedded", "shop"]);
        assert_eq!(of(Tier::Ci), ["sets::real"]);
        assert_eq!(of(Tier::Full), ["kills::real"]);
    }

    #[test]
    fn a_test_without_its_data_counts_as_skipped() {
        let all = Tier::Quick..=Tier::Full;
        let selection = catalog().select(&names(), &all, None, &[Need::Data]);
        assert_eq!(selection.tests, names()[..3]);
        let reason = format!("need {}", Need::Data.description());
        assert_eq!(selection.skipped, [(reason, 1)].into());
    }

    #[test]
    fn an_area_is_a_listed_name_or_a_module() {
        let of = |area| catalog().select(&names(), &(Tier::Quick..=Tier::Full), Some(area), &[]);
        assert_eq!(of("apps").tests, ["shop"]);
        assert_eq!(of("sets").tests, ["sets::embedded", "sets::real"]);
        assert_eq!(of("sets").needs, [Need::Servers].into());
        assert!(of("set").tests.is_empty());
    }

    #[test]
    fn a_pattern_without_a_test_is_an_error() {
        catalog().check(&names()).unwrap();
        let error = catalog().check(&names()[..2]).unwrap_err().to_string();
        assert!(error.contains("kills::*"), "{error}");
    }
}
