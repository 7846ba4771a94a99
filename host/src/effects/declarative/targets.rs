//! The targets of declarative requests in progress. The host sends a *declarative request* without waiting for its result.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use configurator_core::request::ObjectRef;
use futures::FutureExt as _;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::{DeclarativeJob, MAX_TARGETS, MAX_TARGETS_PER_NAMESPACE};

/// The resource that one request in progress changes.
#[derive(Default)]
pub(super) struct Target {
    /// The namespace of the Configurator. Empty for a ClusterConfigurator.
    pub(super) namespace: String,
    /// The request to send after the attempt in flight.
    pub(super) next: Option<DeclarativeJob>,
    /// The Configurator of the newest request, and the uid of that request's object.
    pub(super) owner: Option<(ObjectRef, String)>,
    /// True if the newest request belongs to a cleanup.
    pub(super) is_cleanup: bool,
    /// Signals that the current request makes no more attempts.
    pub(super) ended: CancellationToken,
    pub(super) is_canceled: bool,
    pub(super) changed: Arc<Notify>,
}

impl Target {
    /// Supersedes the current request, and ends its backoff.
    pub(super) fn supersede(&mut self, job: DeclarativeJob) {
        self.is_canceled = false;
        self.owner = job.owner_key();
        self.is_cleanup = job.is_cleanup;
        self.next = Some(job);
        self.changed.notify_one();
    }

    /// Takes the superseding request. Also consumes its notification, which would otherwise end the first backoff of that request.
    pub(super) fn take_next(&mut self) -> Option<DeclarativeJob> {
        let next = self.next.take()?;
        self.changed.notified().now_or_never();
        std::mem::take(&mut self.ended).cancel();
        if self.is_canceled {
            self.changed.notify_one();
        }
        Some(next)
    }

    /// Ends the retries. Returns the superseding request, if that now gets no attempt.
    pub(super) fn cancel(&mut self) -> Option<DeclarativeJob> {
        self.is_canceled = true;
        self.changed.notify_one();
        self.next.take_if(|next| !next.is_cleanup)
    }
}

/// A bounded map of targets by name.
#[derive(Default)]
pub(super) struct Targets {
    by_name: BTreeMap<String, Target>,
    /// The number of targets for each namespace.
    by_namespace: HashMap<String, usize>,
}

impl Targets {
    /// Adds a new target.
    ///
    /// # Errors
    /// Fails if there are too many targets. The error is the limit that the new target would exceed.
    pub(super) fn insert(&mut self, name: String, target: Target) -> Result<(), usize> {
        if self.by_name.len() >= MAX_TARGETS {
            return Err(MAX_TARGETS);
        }
        if !target.namespace.is_empty() {
            let count = self.by_namespace.entry(target.namespace.clone());
            let count = count.or_default();
            if *count >= MAX_TARGETS_PER_NAMESPACE {
                return Err(MAX_TARGETS_PER_NAMESPACE);
            }
            *count += 1;
        }
        self.by_name.insert(name, target);
        Ok(())
    }

    pub(super) fn remove(&mut self, name: &str) {
        let Some(target) = self.by_name.remove(name) else {
            return;
        };
        target.ended.cancel();
        if let Some(number) = self.by_namespace.get_mut(&target.namespace) {
            *number = number.saturating_sub(1);
            if *number == 0 {
                self.by_namespace.remove(&target.namespace);
            }
        }
    }

    pub(super) fn get_mut(&mut self, name: &str) -> Option<&mut Target> {
        self.by_name.get_mut(name)
    }

    pub(super) fn of_object(
        &mut self,
        configurator: &ObjectRef,
        uid: &str,
    ) -> impl Iterator<Item = &mut Target> {
        let owner = Some((configurator.clone(), uid.to_owned()));
        self.by_name
            .values_mut()
            .filter(move |target| target.owner == owner)
    }

    /// Cancels the requests for an object, and returns those that now get no attempt.
    pub(super) fn cancel(&mut self, configurator: &ObjectRef, uid: &str) -> Vec<DeclarativeJob> {
        self.of_object(configurator, uid)
            .filter_map(Target::cancel)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configurator_cancels_only_its_own_requests_for_an_object() {
        let configurator = |name: &str| ObjectRef {
            namespace: "shop".into(),
            name: name.into(),
        };
        let mut targets = Targets::default();
        for name in ["a", "b"] {
            let target = Target {
                owner: Some((configurator(name), "uid".into())),
                ..Target::default()
            };
            targets.insert(name.into(), target).unwrap();
        }
        targets.cancel(&configurator("a"), "uid");
        let canceled = ["a", "b"].map(|name| targets.by_name[name].is_canceled);
        assert_eq!(canceled, [true, false]);
    }

    #[test]
    fn one_namespace_cannot_use_up_all_targets() {
        let mut targets = Targets::default();
        let mut insert = |namespace: &str, number: usize| {
            let target = Target {
                namespace: namespace.to_owned(),
                ..Target::default()
            };
            targets.insert(format!("{namespace}/{number}"), target)
        };
        for number in 0..MAX_TARGETS_PER_NAMESPACE {
            assert_eq!(insert("team-a", number), Ok(()));
        }
        let refused = Err(MAX_TARGETS_PER_NAMESPACE);
        assert_eq!(insert("team-a", MAX_TARGETS_PER_NAMESPACE), refused);
        assert_eq!(insert("team-b", 0), Ok(()));
        // The remaining targets are left for Configurators of other namespaces, and for ClusterConfigurators.
        for number in 0..MAX_TARGETS - MAX_TARGETS_PER_NAMESPACE - 1 {
            assert_eq!(insert("", number), Ok(()));
        }
        assert_eq!(insert("team-b", 1), Err(MAX_TARGETS));
        targets.remove("team-a/0");
        assert_eq!(targets.insert("team-b/1".into(), Target::default()), Ok(()));
    }
}
