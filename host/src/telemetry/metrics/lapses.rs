//! The failures that no status can report. A metric and the host's Lease report them instead.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::evidence::bounded_list;
use configurator_core::request::ObjectRef;

use super::{HostProblem, Metrics};

/// The annotation of a host's Lease that lists the Configurators whose status the host cannot write.
pub const UNWRITTEN: &str = "configurator.dev/unwritten";
/// The annotation of a host's Lease that is `true` while the host cannot watch the Configurators.
pub const UNWATCHED: &str = "configurator.dev/unwatched";

/// The number of consecutive failures that make a lapse. A missing permission makes one at once.
const LASTING: u8 = 3;

/// Work that keeps statuses current.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Duty {
    /// Watching the Configurators, or else the ClusterConfigurators.
    Watch {
        is_namespaced: bool,
    },
    WriteStatus(ObjectRef),
    /// Claiming a Configurator, with the problem that prevents it. A host writes no status without the claim.
    Claim(ObjectRef, HostProblem),
}

impl Duty {
    const fn problem(&self) -> HostProblem {
        match self {
            Self::Watch { .. } => HostProblem::ConfiguratorsNotWatched,
            Self::WriteStatus(_) => HostProblem::StatusNotWritten,
            Self::Claim(_, problem) => *problem,
        }
    }
}

/// The consecutive failures of each duty.
#[derive(Debug, Default)]
pub(super) struct Lapses(BTreeMap<Duty, u8>);

impl Lapses {
    /// Counts a failure, and returns whether the duty has lapsed.
    fn count(&mut self, duty: Duty, is_forbidden: bool) -> bool {
        let failures = self.0.entry(duty).or_default();
        *failures = failures.saturating_add(if is_forbidden { LASTING } else { 1 });
        *failures >= LASTING
    }

    fn lasting(&self) -> impl Iterator<Item = &Duty> {
        self.0
            .iter()
            .filter(|(_, failures)| **failures >= LASTING)
            .map(|(duty, _)| duty)
    }

    fn has(&self, problem: HostProblem) -> bool {
        self.lasting().any(|duty| duty.problem() == problem)
    }
}

impl Metrics {
    pub(crate) fn duty_failed(&self, duty: Duty, is_forbidden: bool) {
        let (mut lapses, problem) = (self.lapses.lock(), duty.problem());
        if lapses.count(duty, is_forbidden) {
            self.problem(problem, true);
        }
    }

    /// Records that a duty has succeeded, or no longer exists.
    pub(crate) fn duty_done(&self, duty: &Duty) {
        let mut lapses = self.lapses.lock();
        if lapses
            .0
            .remove(duty)
            .is_some_and(|failures| failures >= LASTING)
        {
            self.problem(duty.problem(), lapses.has(duty.problem()));
        }
    }

    /// Forgets the failures to claim a Configurator.
    pub(crate) fn claim_settled(&self, key: &ObjectRef) {
        for problem in HostProblem::OF_LEASES {
            self.duty_done(&Duty::Claim(key.clone(), problem));
        }
    }

    /// Sets the problem of the election. The problems of claims have the same names, and remain.
    pub(crate) fn election_problem(&self, current: Option<HostProblem>) {
        let lapses = self.lapses.lock();
        for problem in HostProblem::OF_LEASES {
            self.problem(problem, current == Some(problem) || lapses.has(problem));
        }
    }

    /// Returns the annotations for the host's Lease. Both are always present, so that a merge patch replaces them.
    pub(crate) fn lapse_annotations(&self) -> BTreeMap<String, String> {
        let lapses = self.lapses.lock();
        let unwritten = BTreeSet::from_iter(lapses.lasting().filter_map(|duty| match duty {
            Duty::WriteStatus(key) | Duty::Claim(key, _) => Some(key.clone()),
            Duty::Watch { .. } => None,
        }));
        let is_unwatched = lapses.has(HostProblem::ConfiguratorsNotWatched);
        BTreeMap::from([
            (UNWRITTEN.to_owned(), bounded_list(&unwritten)),
            (UNWATCHED.to_owned(), is_unwatched.to_string()),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_counts_at_once_and_another_failure_when_it_lasts() {
        let mut lapses = Lapses::default();
        let counted = [false; 3].map(|is_forbidden| {
            lapses.count(
                Duty::Watch {
                    is_namespaced: false,
                },
                is_forbidden,
            )
        });
        assert_eq!(counted, [false, false, true]);
        assert!(!lapses.has(HostProblem::StatusNotWritten));
        assert!(lapses.count(Duty::WriteStatus(ObjectRef::cluster_scoped("a")), true));
    }
}
