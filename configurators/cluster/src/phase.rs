//! The phases of Clusters and Components.

use serde::{Deserialize, Serialize};

/// The phase of a Cluster, a sharding or a Component.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// The object has not run yet.
    Creating,
    /// All replicas are up to date and ready.
    Running,
    /// A change is rolling out.
    Updating,
    /// A stopped Component is starting.
    Starting,
    /// The replicas are shutting down.
    Stopping,
    /// The object has no replicas, and keeps its volumes.
    Stopped,
    /// The object has failed. A Cluster has this phase when all its components have failed.
    Failed,
    /// Some components of the Cluster have failed.
    Abnormal,
    /// The object is being deleted.
    Deleting,
}

/// Returns the phase of a Cluster whose components have these phases, in any order. `None` stands for a component without a phase.
///
/// Returns `None` if no rule matches. The Cluster then keeps its phase.
#[must_use]
pub fn of_cluster(phases: &[Option<Phase>]) -> Option<Phase> {
    use Phase::{Abnormal, Creating, Failed, Running, Starting, Stopped, Stopping, Updating};
    let all = |allowed: &[Phase]| {
        phases
            .iter()
            .all(|phase| phase.is_some_and(|phase| allowed.contains(&phase)))
    };
    let any = |phase| phases.contains(&Some(phase));
    let is_new = phases.iter().flatten().all(|phase| *phase == Creating);
    let rules = [
        (all(&[Stopped]), Stopped),
        (all(&[Running, Stopped]), Running),
        (is_new, Creating),
        (
            all(&[Creating, Running, Updating]) || any(Starting),
            Updating,
        ),
        (any(Stopping), Stopping),
        (all(&[Failed]), Failed),
        (any(Failed), Abnormal),
    ];
    rules
        .into_iter()
        .find_map(|(matches, phase)| matches.then_some(phase))
}

/// Returns the phase of a sharding, like [`of_cluster`]. One failed shard fails the sharding, because part of the data is unavailable.
#[must_use]
pub fn of_sharding(phases: &[Option<Phase>]) -> Option<Phase> {
    match of_cluster(phases) {
        Some(Phase::Abnormal) => Some(Phase::Failed),
        phase => phase,
    }
}
