//! The trigger of a run.
//!
//! A *leaf* is a handler node in a machine's phase. An *entry* is one invocation of that handler, including all attempts.

use crate::content::ContentDigest;
use crate::digest::digest_of;
use crate::run::{Chain, Run, RunMember};
use crate::time::Timestamp;

/// The trigger of a run for one of its objects. A run that a host repeats after a failure, a restart or a shard hand-over has
/// the same trigger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trigger {
    /// A key segment that distinguishes concurrent runs of one object. It identifies the chain or the leaf.
    pub scope: String,
    /// A digest of the run's inputs. For a chain, it covers the object's content, the parameters and the module. The deletion chain omits
    /// the content, because an object is deleted only once. For a leaf, it covers the phase visit and the entry number.
    pub digest: String,
    /// The time at which the object's last scheduled resync was due, or at which the object appeared. `None` if this host has seen neither,
    /// in which case comparisons ignore this field.
    pub scheduled_at: Option<Timestamp>,
}

impl Trigger {
    /// Returns the trigger of `run` for one of its objects. `module` is the digest of the run's module.
    #[must_use]
    pub fn of(run: &Run, member: &RunMember, module: &[u8]) -> Self {
        Self::with_content(run, member, member.content, module)
    }

    /// Returns the trigger that `run` would have had before the host added its finalizer to the object.
    #[must_use]
    pub fn before_finalizer(run: &Run, member: &RunMember, module: &[u8]) -> Self {
        Self::with_content(run, member, member.content.before_finalizer(), module)
    }

    fn with_content(run: &Run, member: &RunMember, content: ContentDigest, module: &[u8]) -> Self {
        if run.is_leaf() {
            let entry = run.entry_id();
            let number = entry.number.to_string();
            let path = digest_of([run.visited_phase(), entry.phase].map(str::as_bytes));
            return Self {
                scope: format!("leaf-{path}"),
                digest: digest_of([entry.run, &number].map(str::as_bytes)),
                scheduled_at: None,
            };
        }
        let (chain, content) = match run.chain() {
            Chain::Phases => ("phases", content.bytes()),
            Chain::Deletion => ("deletion", [0; 16]),
        };
        let parameters = run.parameters().as_str();
        Self {
            scope: chain.to_owned(),
            digest: digest_of([&content, parameters.as_bytes(), module]),
            scheduled_at: member.scheduled_at,
        }
    }

    /// Returns whether this trigger equals the known trigger with this `digest` and `scheduled_at`, which means that nothing has happened
    /// since.
    #[must_use]
    pub fn is_same(&self, digest: &str, scheduled_at: Option<Timestamp>) -> bool {
        self.digest == digest && (self.scheduled_at.is_none() || self.scheduled_at == scheduled_at)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::ceiling::Ceiling;
    use crate::fixtures::{at, configurator, content, document, member};
    use crate::module::RunModule;
    use crate::retry::Attempts;
    use crate::run::RunStart;

    fn trigger(change: impl FnOnce(&mut RunStart), module: &[u8]) -> Trigger {
        let mut start = RunStart {
            configurator: Arc::new(configurator()),
            ceiling: Arc::new(Ceiling::unlimited()),
            members: vec![member("web")],
            chain: Chain::Phases,
            attempts: Attempts::default(),
            module: RunModule::default(),
        };
        change(&mut start);
        let member = start.members[0].clone();
        let (run, _) = Run::start(start, at(0));
        Trigger::of(&run, &member, module)
    }

    #[test]
    fn a_trigger_changes_with_its_inputs_but_not_with_a_restart() {
        let first = trigger(|_| (), b"module");
        let is_same = |other: &Trigger| other.is_same(&first.digest, first.scheduled_at);
        assert!(is_same(&trigger(|_| (), b"module")));
        assert!(!is_same(&trigger(|_| (), b"another module")));
        let changed = |start: &mut RunStart| start.members[0].content = content(1);
        assert!(!is_same(&trigger(changed, b"module")));
        let parametrized = |start: &mut RunStart| {
            Arc::make_mut(&mut start.configurator).parameters = document(r#"{"to":2}"#);
        };
        assert!(!is_same(&trigger(parametrized, b"module")));
    }

    #[test]
    fn each_resync_changes_the_trigger_once() {
        let resynced = |due| trigger(|start| start.members[0].scheduled_at = due, b"module");
        let [first, second, next] = [None, Some(at(1)), Some(at(2))].map(resynced);
        assert!(!second.is_same(&first.digest, first.scheduled_at));
        assert!(second.is_same(&second.digest, second.scheduled_at));
        assert!(!next.is_same(&second.digest, second.scheduled_at));
        // A host that has just started does not know about the resync, whose effects may be in progress.
        assert!(first.is_same(&second.digest, second.scheduled_at));
    }

    #[test]
    fn the_trigger_of_a_deletion_ignores_the_content() {
        let deleted = |number| {
            let change = |start: &mut RunStart| {
                start.chain = Chain::Deletion;
                start.members[0].content = content(number);
            };
            trigger(change, b"module")
        };
        assert_eq!(deleted(1), deleted(2));
    }
}
