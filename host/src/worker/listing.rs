//! Completes the listing of a watch, and decides which objects count as deleted.
//!
//! The listing of a watch does not prove that an object is gone. It may come from a cache that lags behind, and the worker skips objects
//! that it cannot read. Deletion phases destroy data, so the worker confirms each absence with a second, consistent list.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::pin::pin;
use std::time::Duration;

use configurator_core::queue::Action;
use configurator_core::request::ObjectRef;
use futures::TryStreamExt as _;
use kube::Resource as _;

use super::Worker;
use crate::deletion::finalizer::finalizer_name;
use crate::objects::describe_error;
use crate::run::driver::PausedWork;
use crate::watched::LazyObject;

/// The time to wait for one response. It matches the API server's default request timeout. The worker handles no events meanwhile.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

impl Worker {
    /// Completes the listing of one namespace, or of all namespaces if `scope` is empty.
    ///
    /// # Errors
    /// Fails if the consistent list fails. No object counts as deleted in that case, and the caller must list again.
    pub(super) async fn complete_listing(
        &mut self,
        scope: &str,
    ) -> Result<Vec<Action<PausedWork>>, String> {
        if self.watch_states.are_listed() {
            self.recorded = self.read_recorded().await;
        }
        let in_scope =
            |(key, _): &mut (ObjectRef, String)| scope.is_empty() || key.namespace == scope;
        let mut recorded = Vec::from_iter(self.recorded.extract_if(.., in_scope));
        let mut absent = self.queue.omitted(scope, &recorded);
        self.confirm_absence(scope, &mut absent).await?;
        recorded.retain(|(_, uid)| absent.contains(uid));

        self.watch_states.on_listed(scope);
        let is_last = self.watch_states.are_listed();
        if is_last {
            self.is_listed = true;
            // The last listing also covers the objects that the host handled in namespaces that it no longer watches.
            let watched = self.watched_namespaces(self.parts.is_namespaced);
            let remaining = std::mem::take(&mut self.recorded).into_iter();
            recorded.extend(remaining.filter(|(key, _)| !watched.contains(&key.namespace)));
        }
        Ok(self.queue.listed(scope, recorded, is_last, self.now()))
    }

    /// Removes the uids of objects that still exist and match the selection, and adds those objects to the queue's listing.
    async fn confirm_absence(
        &mut self,
        scope: &str,
        absent: &mut BTreeSet<String>,
    ) -> Result<(), String> {
        let watch = &self.parts.configurator.watch;
        let selectors = (&*watch.label_selector, &*watch.field_selector);
        let mut pages = pin!(
            self.own_watch(&self.parts.context.resource, scope, selectors)
                .pages()
        );
        let mut selected_namespaces = BTreeMap::new();
        while !absent.is_empty()
            && let Some(page) = self.bounded(pages.try_next()).await?
        {
            for object in page.items {
                if !absent.contains(object.uid()) || self.is_leaving(&object) {
                    continue;
                }
                let key = object.key();
                let is_selected = match (
                    &self.parts.namespaces,
                    selected_namespaces.get(&key.namespace),
                ) {
                    (None, _) => true,
                    (Some(_), Some(is_selected)) => *is_selected,
                    (Some(namespaces), None) => {
                        self.bounded(namespaces.read_is_selected(&key.namespace))
                            .await?
                    }
                };
                if is_selected {
                    absent.remove(object.uid());
                    self.watch_states.on_omitted(object.uid());
                    self.queue.mark_listed(&key);
                    // The worker ignores the events of this object until the watch of Namespaces catches up.
                    if self.excludes(&object) {
                        self.watch_states.schedule_relist(self.now());
                    }
                }
                selected_namespaces.insert(key.namespace, is_selected);
            }
        }
        Ok(())
    }

    /// Returns whether the worker must ignore an event, because another object with the same name still exists. A lagging cache, such as
    /// that of a shared watch, can show a deleted predecessor.
    ///
    /// If the check fails, the worker also ignores the event, and lists again later.
    pub(super) async fn is_predecessor(&mut self, scope: &str, object: &LazyObject) -> bool {
        let key = object.key();
        let known = self.queue.known(&key).map(|(uid, _)| uid);
        let Some(known) = known.filter(|uid| *uid != object.uid()).map(str::to_owned) else {
            return false;
        };
        // Use a list, because the ServiceAccount may lack the verb `get`.
        let by_name = crate::objects::name_selector(&key.name);
        let watch = self.own_watch(&self.parts.context.resource, &key.namespace, ("", &by_name));
        let exists = watch
            .pages()
            .try_any(|page| ready(page.iter().any(|found| found.uid() == known)));
        match Box::pin(self.bounded(exists)).await {
            Ok(false) => return false,
            Ok(true) => {}
            Err(error) => self.on_unconfirmed(scope, error),
        }
        self.queue.mark_listed(&key);
        true
    }

    /// Reports that the worker could not confirm a deletion, and schedules a new listing.
    pub(super) fn on_unconfirmed(&mut self, scope: &str, error: String) {
        if !self.stop.is_cancelled() {
            tracing::warn!(configurator = %self.parts.configurator.key, error, "cannot confirm deletions; the host retries");
            self.watch_states.on_unconfirmed(scope, error, self.now());
        }
    }

    /// Makes a read fail when the worker stops or [`READ_TIMEOUT`] expires.
    pub(super) fn bounded<T>(
        &self,
        read: impl Future<Output = kube::Result<T>>,
    ) -> impl Future<Output = Result<T, String>> {
        let (stop, clock) = (&self.stop, &self.parts.context.clock);
        async move {
            tokio::select! {
                biased;
                () = stop.cancelled() => Err("the Configurator is stopping".to_owned()),
                result = read => result.map_err(|error| describe_error(&error)),
                () = clock.sleep(READ_TIMEOUT) => Err(format!("the API did not respond within {READ_TIMEOUT:?}")),
            }
        }
    }

    /// Returns whether the deletion phases are due although the object still exists.
    fn is_leaving(&self, object: &LazyObject) -> bool {
        let configurator = &self.parts.configurator;
        let awaits_finalizer =
            object.is_deleting() && object.has_finalizer(&finalizer_name(&configurator.key));
        let namespace = object.meta().namespace.as_deref();
        let is_excluded = namespace.is_some_and(|namespace| configurator.watch.excludes(namespace));
        awaits_finalizer || is_excluded || configurator.teardown().is_some()
    }
}
