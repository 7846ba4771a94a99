//! Decides what the status of an unattended set says about each member, and about the set.

use configurator_core::fault::Fault;
use configurator_core::graph::observation::Health;
use configurator_resource::Cause;

use super::states::{MemberState, State};

/// The reason why no handler maintains a set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unattended {
    /// The last run of the owner has failed.
    Failure,
    /// The last run has not returned a set.
    NoSet,
    /// The phase of the owner has no upkeep.
    NoUpkeep,
}

/// What an inspection knows about a member.
#[derive(Debug)]
pub(super) enum Finding<'a> {
    /// The health by the rules of the entry.
    Checked(&'a Health),
    /// The health by the rules of the kind. The inventory does not have those of the entry.
    Presumed(&'a Health),
    Unreadable(&'a Fault),
    /// The host has yet to write the entry.
    Pending,
    /// The host has yet to prune the member.
    Leaving,
    Changed,
    Deleted,
}

/// What the status says about a member.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Ready,
    /// The earlier status still holds.
    AsBefore,
    Unready(MemberState, String, Option<Cause>),
}

impl Finding<'_> {
    /// Returns the verdict on a member that the earlier status lists in the state `before`.
    pub(super) fn verdict(&self, before: Option<MemberState>) -> Verdict {
        use MemberState::{Blocked, Deferred, Failed, Unknown, Waiting};
        let unready = |state, reason: &str| Verdict::Unready(state, reason.to_owned(), None);
        let stuck = |state, fact| {
            unready(
                state,
                &format!("{fact}; the host writes it when a handler returns the set again"),
            )
        };
        match (self, before) {
            (Self::Unreadable(fault), _) => Verdict::Unready(
                Unknown,
                fault.message.clone(),
                Some(crate::telemetry::cause::of_fault(fault)),
            ),
            (Self::Checked(Health::Ready), _)
            | (Self::Presumed(Health::Ready), None | Some(Unknown)) => Verdict::Ready,
            (
                Self::Presumed(Health::Waiting(reason) | Health::Failed(reason)),
                None | Some(Unknown),
            ) => unready(Unknown, reason),
            (Self::Presumed(_) | Self::Leaving, Some(_))
            | (Self::Pending, Some(Failed | Waiting)) => Verdict::AsBefore,
            (Self::Checked(Health::Waiting(reason)), _) => unready(Waiting, reason),
            (Self::Checked(Health::Failed(reason)), _) => unready(Failed, reason),
            (Self::Leaving, None) => unready(Deferred, ""),
            (Self::Pending, _) => stuck(Blocked, "it does not match its entry yet"),
            (Self::Changed, _) => stuck(Waiting, "it was changed externally"),
            (Self::Deleted, _) => stuck(Waiting, "it was deleted"),
        }
    }
}

/// Returns the state of a set whose unready members have these states.
pub(super) fn state_of(
    before: Option<State>,
    members: &[MemberState],
    has_drifted: bool,
    why: Unattended,
) -> State {
    // A canary or a pipeline that stops early completes a set without its prune.
    let is_settled =
        |state: &MemberState| *state == MemberState::Deferred && why != Unattended::Failure;
    match before {
        Some(State::Unconfirmed) if !members.is_empty() => State::Unconfirmed,
        _ if members.contains(&MemberState::Failed) => State::Failed,
        _ if has_drifted => State::Drifted,
        _ if members.iter().all(is_settled) => State::Ready,
        _ => State::Progressing,
    }
}

#[cfg(test)]
mod tests {
    use MemberState::{Blocked, Deferred, Failed, Unknown, Waiting};

    use super::*;

    #[test]
    fn a_member_becomes_ready_only_by_the_rules_of_its_entry() {
        let waiting = Health::Waiting(String::new());
        for (finding, before, expected) in [
            (Finding::Checked(&Health::Ready), Some(Failed), None),
            (
                Finding::Presumed(&Health::Ready),
                Some(Waiting),
                Some(Waiting),
            ),
            (Finding::Presumed(&waiting), None, Some(Unknown)),
            (Finding::Presumed(&Health::Ready), Some(Unknown), None),
            (Finding::Pending, Some(Failed), Some(Failed)),
            (Finding::Pending, None, Some(Blocked)),
            (Finding::Deleted, None, Some(Waiting)),
        ] {
            let state = match finding.verdict(before) {
                Verdict::Ready => None,
                Verdict::AsBefore => before,
                Verdict::Unready(state, ..) => Some(state),
            };
            assert_eq!(state, expected, "{finding:?} after {before:?}");
        }
    }

    #[test]
    fn an_open_prune_or_a_failure_outlasts_an_inspection() {
        for (before, member, has_drifted, why, expected) in [
            (
                State::Unconfirmed,
                Deferred,
                false,
                Unattended::NoUpkeep,
                State::Unconfirmed,
            ),
            (
                State::Progressing,
                Deferred,
                false,
                Unattended::Failure,
                State::Progressing,
            ),
            (
                State::Ready,
                Deferred,
                false,
                Unattended::NoUpkeep,
                State::Ready,
            ),
            (
                State::Failed,
                Failed,
                true,
                Unattended::NoUpkeep,
                State::Failed,
            ),
        ] {
            assert_eq!(
                state_of(Some(before), &[member], has_drifted, why),
                expected
            );
        }
    }
}
