//! Counts the runs of a canary. A failure counts only once a plan has shown that the stable version would not fail too.

use std::collections::BTreeMap;

use configurator_core::canary::RunCounts;
use configurator_core::canary::health::Symptom;
use configurator_core::run::RunMember;

/// The number of faulty objects that a rollback names.
pub(crate) const MAX_NAMED: usize = 3;
/// The maximum length of an object's name with its error, in characters.
const MAX_DESCRIPTION: usize = 300;

/// An object that has failed on the canary.
#[derive(Clone)]
pub(crate) struct Suspect {
    /// The object, or all objects of its batch.
    pub(crate) members: Vec<RunMember>,
    pub(crate) symptom: Symptom,
    /// The redacted error.
    pub(super) error: String,
    /// The number of its attempts that would count as faulty runs.
    pub(super) faults: u32,
}

/// The runs of one canary on this host.
#[derive(Default)]
pub(super) struct Tally {
    /// The number of earlier canaries, whose verdicts come too late.
    pub(super) epoch: u64,
    pub(super) counts: RunCounts,
    /// The suspects, by the uid of their first object.
    pub(super) suspects: BTreeMap<String, Suspect>,
    /// The errors of the first faulty objects, by name.
    pub(super) faulty: BTreeMap<String, String>,
    /// The objects whose run waits for the promotion, by uid. Each has a member that the host must recreate.
    pub(super) awaiting_promotion: BTreeMap<String, String>,
}

impl Suspect {
    pub(crate) fn uid(&self) -> &str {
        self.members.first().map_or("", |member| &member.uid)
    }
}

impl Tally {
    pub(super) fn reset(&mut self) {
        *self = Self {
            epoch: self.epoch.wrapping_add(1),
            ..Self::default()
        };
    }

    pub(super) fn suspect(&mut self, mut suspect: Suspect) {
        let earlier = self
            .suspects
            .get(suspect.uid())
            .map_or(0, |earlier| earlier.faults);
        suspect.faults = suspect.faults.saturating_add(earlier);
        self.suspects.insert(suspect.uid().to_owned(), suspect);
    }

    /// Ends a suspicion, and counts its faults unless the stable version fails too.
    pub(super) fn decide(&mut self, uid: &str, is_excused: bool) {
        let Some(suspect) = self
            .suspects
            .remove(uid)
            .filter(|suspect| !is_excused && suspect.faults > 0)
        else {
            return;
        };
        self.counts.runs = self.counts.runs.saturating_add(suspect.faults);
        self.counts.faults = self.counts.faults.saturating_add(suspect.faults);
        if let Some(member) = suspect
            .members
            .first()
            .filter(|_| self.faulty.len() < MAX_NAMED)
        {
            self.faulty.insert(member.key.to_string(), suspect.error);
        }
    }
}

/// Returns an object's name with its error or its wait, in one short line.
pub(crate) fn describe(name: impl std::fmt::Display, text: &str) -> String {
    shortened(&format!("{name}: {text}"))
}

/// Returns the start of a text in one line.
pub(crate) fn shortened(text: &str) -> String {
    let line = Vec::from_iter(text.split_whitespace()).join(" ");
    match line.char_indices().nth(MAX_DESCRIPTION) {
        Some((end, _)) => format!("{}…", line.split_at(end).0),
        None => line,
    }
}
