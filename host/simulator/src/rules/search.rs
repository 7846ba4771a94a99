//! Finds the rules behind a refusal. The search plays the scenario again with the rules found so far, until it finds no more. It then takes
//! back each rule that makes no difference, or whose absence the scenario tests.

use std::collections::BTreeSet;

use configurator_core::fault::FaultKind;

use super::MissingRules;
use super::uses::{Basis, Gap};
use crate::diagnosis::Examination;
use crate::golden::GoldenFile;
use crate::scenario::Scenario;

/// The number of replays after which the search returns what it has.
const MAX_REPLAYS: usize = 128;

/// The result of a scenario with additional rules.
struct Replay {
    /// The rules, in the order in which the search found them.
    granted: Vec<Gap>,
    gaps: BTreeSet<Gap>,
    effects: String,
    unmet: Vec<String>,
    /// The distance from passing: whether the scenario broke off, its unmet expectations, and its differences from the golden file.
    distance: (bool, usize, usize),
}

struct Search<'a> {
    scenario: &'a Scenario,
    golden: &'a GoldenFile,
    play: &'a dyn Fn(MissingRules) -> Examination,
    excluded: BTreeSet<Gap>,
    replays: usize,
}

/// Returns the missing rules, and the expectations that remain unmet with them.
pub(crate) fn search(
    scenario: &Scenario,
    golden: &GoldenFile,
    first: &Examination,
    play: &dyn Fn(MissingRules) -> Examination,
) -> (MissingRules, Vec<String>) {
    let mut search = Search {
        scenario,
        golden,
        play,
        excluded: BTreeSet::new(),
        replays: 0,
    };
    let first = search.judge(Vec::new(), first);
    let mut best = search.complete(first);
    let has_accepted_refusal = golden.mentions(FaultKind::ResourcePermission.name());
    let mut index = 0;
    while let Some(gap) = best.granted.get(index).cloned() {
        index += 1;
        if search.replays >= MAX_REPLAYS || (gap.basis == Basis::Refused && !has_accepted_refusal) {
            continue;
        }
        // Only this rule may have led to the later ones.
        search.excluded.insert(gap.clone());
        let without = search.replay(best.granted.iter().take(index - 1).cloned().collect());
        let without = search.complete(without);
        let is_needless = match gap.basis {
            Basis::Possible => without.effects == best.effects,
            Basis::Expected => without.distance == best.distance,
            Basis::Refused | Basis::Caught => false,
        };
        if is_needless || without.distance < best.distance {
            best = without;
            index -= 1;
        } else {
            search.excluded.remove(&gap);
        }
    }
    (rules(&best.granted), best.unmet)
}

impl Search<'_> {
    /// Grants rules until none is missing.
    fn complete(&mut self, mut last: Replay) -> Replay {
        while self.replays < MAX_REPLAYS {
            let new = last
                .gaps
                .difference(&self.excluded)
                .filter(|gap| !last.granted.contains(gap));
            // A replay cannot show what a rule changes if the Configurator cannot have it.
            let new =
                new.filter(|gap| gap.basis != Basis::Possible || gap.rule.fits(&gap.configurator));
            let (possible, refused): (Vec<_>, Vec<_>) =
                new.cloned().partition(|gap| gap.basis == Basis::Possible);
            let is_guess = refused.is_empty();
            let new = if is_guess { possible } else { refused };
            if new.is_empty() {
                break;
            }
            let next = self.replay([last.granted.clone(), new].concat());
            if is_guess && next.effects == last.effects && next.gaps.is_subset(&last.gaps) {
                break;
            }
            last = next;
        }
        last
    }

    fn replay(&mut self, granted: Vec<Gap>) -> Replay {
        self.replays += 1;
        let played = (self.play)(rules(&granted));
        self.judge(granted, &played)
    }

    fn judge(&self, granted: Vec<Gap>, played: &Examination) -> Replay {
        let (unmet, differences) = match &played.outcome {
            Ok(outcome) => (
                outcome.unmet(self.scenario),
                self.golden.differences(outcome).len(),
            ),
            Err(error) => (vec![error.to_string()], 0),
        };
        // A request needs its rule even if the scenario has no response for it yet.
        let unanswered = played
            .outcome
            .as_ref()
            .map_or(0, |outcome| outcome.unanswered.len());
        Replay {
            granted,
            gaps: played.gaps.clone(),
            effects: format!("{} {unmet:?}", played.effects),
            distance: (
                played.outcome.is_err(),
                unmet.len() - unanswered,
                differences,
            ),
            unmet,
        }
    }
}

fn rules(gaps: &[Gap]) -> MissingRules {
    let mut rules = MissingRules::default();
    for gap in gaps {
        rules
            .0
            .entry(gap.configurator.clone())
            .or_default()
            .insert(gap.rule.clone());
    }
    rules
}
