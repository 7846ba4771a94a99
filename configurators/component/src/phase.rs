//! The phase of a Component.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    Creating,
    Running,
    Updating,
    Starting,
    Stopping,
    Stopped,
    Failed,
    Deleting,
}

/// The state of a StatefulSet, compared with the spec of its Component.
#[derive(Clone, Copy)]
pub enum Rollout {
    /// Exactly the desired Pods exist, and they are ready.
    Complete,
    Progressing,
    /// A Pod of the desired revision cannot run.
    Failing,
}

/// Returns the phase that follows `before`.
pub const fn next(before: Option<Phase>, is_stopped: bool, rollout: Rollout) -> Phase {
    match (is_stopped, rollout, before) {
        (true, Rollout::Complete, _) => Phase::Stopped,
        (true, ..) => Phase::Stopping,
        (_, Rollout::Complete, _) => Phase::Running,
        (_, Rollout::Failing, _) => Phase::Failed,
        (.., None | Some(Phase::Creating)) => Phase::Creating,
        (.., Some(Phase::Stopped | Phase::Stopping | Phase::Starting)) => Phase::Starting,
        _ => Phase::Updating,
    }
}

#[cfg(test)]
mod tests {
    use super::Phase::*;
    use super::Rollout::*;
    use super::next;

    #[test]
    fn a_component_passes_through_its_phases() {
        let mut phase = None;
        for (is_stopped, rollout, expected) in [
            (false, Progressing, Creating),
            (false, Progressing, Creating),
            (false, Complete, Running),
            (false, Progressing, Updating),
            (false, Failing, Failed),
            (false, Progressing, Updating),
            (true, Failing, Stopping),
            (true, Complete, Stopped),
            (false, Progressing, Starting),
            (false, Progressing, Starting),
            (false, Complete, Running),
        ] {
            phase = Some(next(phase, is_stopped, rollout));
            assert_eq!(phase, Some(expected));
        }
    }
}
