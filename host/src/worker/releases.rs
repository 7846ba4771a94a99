//! Notices that another client may have removed the finalizer from an object that awaits its cleanup. The next attempt then checks.

use configurator_core::run::{Chain, Run};

use super::Worker;
use crate::deletion::finalizer::finalizer_name;
use crate::watching::watched::LazyObject;

impl Worker {
    /// Follows the finalizer of an object that is being deleted or `has_left` the watch. Returns true if it may just have been removed.
    pub(super) fn follow_finalizer(&self, object: &LazyObject, has_left: bool) -> bool {
        let (Some(finalizer), uid) = (&self.parts.context.finalizer, object.uid()) else {
            return false;
        };
        let awaits_cleanup = match has_left {
            true => self
                .queue
                .known(&object.key())
                .is_some_and(|(known, _)| known == uid),
            false => object.is_deleting() && self.is_responsible_for(uid),
        };
        if !awaits_cleanup {
            return false;
        }
        let is_held = object.has_finalizer(&finalizer_name(&self.parts.configurator.key));
        if is_held {
            finalizer.record_due(uid);
        }
        let is_lost = (has_left || !is_held) && finalizer.is_due(uid);
        if is_lost {
            finalizer.doubt(uid);
        }
        is_lost
    }

    /// Doubts the finalizers of a cleanup's objects that the watch no longer shows.
    pub(super) fn doubt_unwatched(&self, run: &Run) {
        let (Some(finalizer), Chain::Deletion) = (&self.parts.context.finalizer, run.chain())
        else {
            return;
        };
        for member in run.members() {
            if self
                .queue
                .known(&member.key)
                .is_none_or(|(uid, _)| uid != member.uid)
                && finalizer.is_due(&member.uid)
            {
                finalizer.doubt(&member.uid);
            }
        }
    }
}
