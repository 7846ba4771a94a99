//! Passes what the Configurator has written on to the queue, and reports hot loops.

use configurator_core::request::ObjectRef;

use super::Worker;

impl Worker {
    /// Makes the written objects wait for their new versions. Call this before anything can start a run.
    pub(super) fn await_own_writes(&mut self) {
        let context = &self.parts.context;
        for (key, writes) in context.writes.take_versions() {
            // The selectors may exclude the object.
            let Some(uid) = self.uid_of(&key) else {
                continue;
            };
            context.objects.open(uid, |record| {
                let fields = record.own_fields.get_or_insert_default();
                fields.record_writes(&writes);
            });
            // A machine needs no wait, because each turn reads its object from the server.
            if context.machine.is_none()
                && let Some(newest) = writes.iter().map(|(_, version)| *version).max()
            {
                self.queue.on_own_write(&key, newest, context.clock.now());
            }
        }
    }

    /// Returns the objects that are in a loop, or in a fight over a member.
    pub(super) fn looping(&self) -> Vec<ObjectRef> {
        let mut contended = self.parts.context.writes.loops.contended();
        contended.retain(|key| !self.queue.is_looping(key) && self.queue.known(key).is_some());
        self.queue.looping().cloned().chain(contended).collect()
    }

    pub(super) fn on_loop(&mut self, key: ObjectRef, is_looping: bool) {
        if is_looping
            && let Some((uid, _)) = self.queue.known(&key)
            && let Some(cause) = self.parts.context.writes.loops.describe(&key)
        {
            tracing::warn!(configurator = %self.parts.configurator.key, object = %key, cause, "the object is in a hot loop; the host delays its runs");
            self.warn_about(
                &key,
                uid,
                "HotLoop",
                format!("{cause}; the host delays these runs"),
            );
        }
        self.reporting.mark_changed();
    }
}
