//! The objects that have failed, and those whose finalizer is still in place.

use configurator_core::fault::FaultKind;
use configurator_core::plan::Failure;
use configurator_core::request::ObjectRef;

use super::{Leftover, MAX_LISTED, Worker};
use crate::events::{HostEvent, Subject};
use crate::run::progress::failure_status;

impl Worker {
    pub(super) async fn fail_permanently(
        &mut self,
        key: &ObjectRef,
        uid: String,
        failure: &Failure,
        failures: u32,
    ) {
        let (configurator, context) = (self.parts.configurator.clone(), self.parts.context.clone());
        tracing::warn!(configurator = %configurator.key, object = %key, fault = %failure.fault, failures, "the object has failed; the host processes it again at its next change or resync");
        let reason = match failure.fault.kind {
            FaultKind::RetryExceedLimit => "RetryExceedLimitError",
            _ => "RunFailed",
        };
        let event = HostEvent::warning(
            Subject::watched(&configurator, key, &uid),
            reason,
            failure.fault.to_string(),
        );
        // Early resyncs keep a series open, which would show its first message forever.
        context.publisher.publish(if configurator.retry.recovers {
            event.distinct()
        } else {
            event
        });
        context.retrying.remove(&uid);
        self.clear_failure(key);
        if configurator.retry.recovers
            && context.finalizer.is_some()
            && self.queue.known(key).is_none()
        {
            // Whoever removes the finalizer from a deleted object gives up its cleanup.
            let is_released = async {
                let is_gone = matches!(context.read_watched(key, &uid).await, Ok(None));
                Ok(match &context.sets {
                    Some(sets) if is_gone => sets.has_inventory(key, &uid).await != Ok(true),
                    _ => is_gone,
                })
            };
            if self.bounded(is_released).await == Ok(true) {
                context.own_fields.forget(key);
                if let Some(sets) = &context.sets {
                    sets.forget(&uid);
                }
                return self.queue.dismiss(key);
            }
        }
        if self.failures.len() >= MAX_LISTED {
            self.failures.pop_front();
        }
        self.failures
            .push_back(failure_status(key, uid, failure, failures, self.now()));
    }

    pub(super) fn clear_failure(&mut self, key: &ObjectRef) {
        self.failures
            .retain(|failed| failed.namespace != key.namespace || failed.name != key.name);
    }

    /// Tries again to remove a finalizer, or starts the deletion of a deselected owner.
    pub(super) async fn on_leftover(&mut self, Leftover { key, uid, fault }: Leftover) {
        if !self
            .parts
            .context
            .finalizer
            .as_ref()
            .is_some_and(|finalizer| finalizer.is_releasing(&uid))
        {
            return;
        }
        if fault.is_some() {
            return self.forget(key, uid, None).await;
        }
        let actions = self.queue.gone_unwatched(&key, uid, self.now());
        self.execute(actions).await;
    }
}
