//! Checks members in the stores periodically. A check sends no request while the watch of the cluster store shows no change.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::FaultKind;
use configurator_core::request::ObjectRef;
use configurator_tasks::clock::SharedClock;
use futures::{Stream, StreamExt as _, stream};

use crate::sets::registry::{MemberObservation, PolledMember, Sets};

/// The longest time between two reads of a member that is not ready.
const UNREADY_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The maximum number of concurrent reads.
const MAX_CONCURRENT_READS: usize = 8;

/// Polls the members of sets that are not in a run. Reads each member every `interval`, and unready members more often. Yields the owners
/// that need a run.
pub(crate) fn poll(
    sets: Arc<Sets>,
    clock: SharedClock,
    interval: Duration,
) -> impl Stream<Item = ObjectRef> {
    let round = interval.min(UNREADY_POLL_INTERVAL);
    let due = clock.now().after(interval);
    let rounds = stream::unfold(due, move |due| {
        let (sets, clock) = (sets.clone(), clock.clone());
        async move {
            clock.sleep(round).await;
            let is_due = clock.now() >= due;
            let members = sets.members_to_poll(is_due);
            let next = if is_due {
                sets.stores.last_reads.expire();
                clock.now().after(interval)
            } else {
                due
            };
            let owners = poll_members(&sets, &clock, members).await;
            Some((stream::iter(owners), next))
        }
    });
    rounds.flatten()
}

/// Reads members, and returns the owners of members that another client changed.
async fn poll_members(
    sets: &Sets,
    clock: &SharedClock,
    members: Vec<PolledMember>,
) -> Vec<ObjectRef> {
    let polls = members
        .into_iter()
        .map(|member| poll_member(sets, clock, member));
    let polls = stream::iter(polls).buffer_unordered(MAX_CONCURRENT_READS);
    polls.concat().await
}

async fn poll_member(sets: &Sets, clock: &SharedClock, member: PolledMember) -> Vec<ObjectRef> {
    let PolledMember { set, key } = member;
    let observation = match sets.stores.poll(&key).await {
        Ok(Some(object)) => MemberObservation::Object(Box::new(object)),
        Ok(None) => MemberObservation::Unselected,
        // The member or its mark is damaged. The owner's run reads it again, and reports that.
        Err(fault) if fault.kind == FaultKind::ResourceGeneric => MemberObservation::Unselected,
        Err(fault) => {
            let error = fault.message;
            tracing::warn!(member = %key, error, "a member of a set cannot be read; the host retries");
            return Vec::new();
        }
    };
    sets.observe(Some(&set), key, observation, clock.now())
}
