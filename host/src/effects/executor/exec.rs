//! Keeps long commands from using up the host's sockets, and from delaying the handover of a shard.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ExecRequest, ObjectRef};
use configurator_core::result::SinkResponse;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::SendContext;

/// The maximum number of running commands of one namespace's Configurators, or of one ClusterConfigurator.
const MAX_COMMANDS: usize = 32;

/// The slots of the tenants that run commands.
#[derive(Clone, Default)]
pub(super) struct ExecSlots(Arc<Mutex<BTreeMap<ObjectRef, Weak<Semaphore>>>>);

impl ExecSlots {
    /// Awaits `command` in one of its tenant's slots.
    pub(super) async fn run(
        &self,
        request: &ExecRequest,
        sending: SendContext<'_>,
        command: impl Future<Output = Result<SinkResponse, Fault>>,
    ) -> Result<SinkResponse, Fault> {
        let slots = self.of(&sending.run.configurator().key);
        let running = async {
            let _slot = tokio::select! {
                biased;
                slot = slots.acquire() => slot.ok(),
                // The commands in the slots may be waiting for this run's memory.
                () = sending.responses.wait_for_reserve() => None,
            };
            command.await
        };
        let Some(permit) = sending.permit else {
            return running.await;
        };
        tokio::select! {
            biased;
            () = permit.overdue() => Err(Fault::new(
                FaultKind::OutcomeUnknown,
                format!("{request}: the object moves to another host; the command may have run or may still run, so check its effect"),
            )),
            response = running => response,
        }
    }

    fn of(&self, configurator: &ObjectRef) -> Arc<Semaphore> {
        let mut tenant = configurator.clone();
        if !tenant.namespace.is_empty() {
            tenant.name.clear();
        }
        let mut tenants = self.0.lock();
        tenants.retain(|_, slots| slots.strong_count() > 0);
        let known = tenants.entry(tenant).or_default();
        known.upgrade().unwrap_or_else(|| {
            let slots = Arc::new(Semaphore::new(MAX_COMMANDS));
            *known = Arc::downgrade(&slots);
            slots
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_configurators_of_one_namespace_share_slots() {
        let slots = ExecSlots::default();
        let of = |namespace: &str, name: &str| {
            slots.of(&ObjectRef {
                namespace: namespace.into(),
                name: name.into(),
            })
        };
        assert!(Arc::ptr_eq(&of("a", "x"), &of("a", "y")));
        assert!(!Arc::ptr_eq(&of("a", "x"), &of("b", "x")));
        assert!(!Arc::ptr_eq(&of("", "x"), &of("", "y")));
        assert_eq!(slots.0.lock().len(), 2);
    }
}
