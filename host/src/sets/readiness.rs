//! Tells a rollout whether the set of an object is ready.

use super::registry::Sets;
use super::states::{MemberState, State};

/// The readiness of a set, as of its last status.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Readiness {
    /// The set is ready, nobody tends it, or there is none.
    Ready,
    /// The text says what the set waits for.
    Unready(String),
}

impl Sets {
    /// Returns the readiness of an owner's set.
    pub(crate) fn readiness(&self, uid: &str) -> Readiness {
        if let None | Some(State::Ready | State::Suspended | State::Drifted | State::Untended) =
            self.last_state(uid)
        {
            return Readiness::Ready;
        }
        let of_status = self.peek(uid, |set| {
            let status = set.stored.status()?;
            let is_holding = |state: &str| {
                !matches!(
                    MemberState::parse(state),
                    Some(MemberState::Blocked | MemberState::Deferred)
                )
            };
            let holding = (status.members.iter()).find(|member| is_holding(&member.state));
            let reason = holding.map_or_else(|| status.waiting_for.clone(), |it| it.summary());
            Some(Readiness::Unready(reason))
        });
        of_status
            .flatten()
            .unwrap_or_else(|| Readiness::Unready("its set is in a run".to_owned()))
    }
}
