//! Puts the [identity mark](configurator_core::restore) on an object that has state.

use configurator_cluster::faults::{fault_of, is_uid_mismatch};
use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_core::configurator::Configurator;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::request::ObjectRef;
use configurator_core::run::RunMember;

use super::driver::RunContext;
use crate::deletion::finalizer::{Finalizer, Placement};
use crate::records::identity::Marks;
use crate::shards::Permit;
use crate::telemetry::events::{HostEvent, Subject};

impl RunContext {
    /// Marks an object, unless it has its mark. A refusal is only reported, because a role may lack the rule, and admission may refuse the write.
    pub(super) async fn mark(
        &self,
        configurator: &Configurator,
        RunMember { key, uid, .. }: &RunMember,
        permit: Option<&Permit>,
    ) -> Result<(), Fault> {
        let Some(marks) = self.restores.as_ref().map(|restores| &restores.marks) else {
            return Ok(());
        };
        let Some(text) = self.due_mark(marks, key, uid).await? else {
            return Ok(());
        };
        if let Some(permit) = permit {
            permit.ready(None).await;
        }
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let write = self.cache.begin_write(&self.resource, key, None);
        let written = marks.write(&api, &key.name, uid, &text).await;
        match &written {
            Ok(version) => write.finish_at(version),
            Err(error) => write.fail(error),
        }
        match written {
            Ok(_) => self.record_mark(uid, &text),
            Err(ref error @ kube::Error::Api(ref status))
                if Race::of(error, &self.resource.plural).is_some() || is_uid_mismatch(status) => {}
            Err(kube::Error::Api(status)) if matches!(status.code, 400 | 403 | 405 | 413 | 422) => {
                if marks.record_refusal(&key.namespace, self.clock.now()) {
                    let message = format!(
                        "the API refused the annotation {} on {key} with the status {}, so the host may take a restored object for a new one; allow `patch` on {}, as `configurator rbac` prints it",
                        marks.annotation, status.code, self.resource.plural
                    );
                    tracing::warn!(configurator = %configurator.key, "{message}");
                    let subject = Subject::configurator(&configurator.key, &configurator.uid);
                    self.publisher
                        .publish(HostEvent::warning(subject, "NotRestorable", message));
                }
            }
            Err(error) => return Err(fault_of(&format!("the annotation of {key}"), true, &error)),
        }
        Ok(())
    }

    /// Places the finalizer. The same request writes the mark, if it can.
    pub(super) async fn place_marked(
        &self,
        finalizer: &Finalizer,
        RunMember { key, uid, .. }: &RunMember,
        observed: &Document,
    ) -> Result<Placement, Fault> {
        if let Some(restores) = &self.restores
            && let Ok(Some(text)) = self.due_mark(&restores.marks, key, uid).await
        {
            let placed = finalizer.place_with(key, uid, observed, Some(&text)).await;
            if placed == Ok(Placement::Added) {
                self.record_mark(uid, &text);
            }
            // An admission policy may allow the finalizer, and forbid the annotation.
            if !placed
                .as_ref()
                .is_err_and(|fault| matches!(fault.status, Some(400 | 403 | 422)))
            {
                return placed;
            }
        }
        finalizer.place_with(key, uid, observed, None).await
    }

    /// Returns whether the object has the annotation, and its next [mark](Self::mark) replaces the value.
    pub(super) async fn has_other_mark(
        &self,
        RunMember { key, uid, .. }: &RunMember,
    ) -> Result<bool, Fault> {
        let seen = self.objects.update(uid, |record| record.mark).flatten();
        match self.restores.as_ref().filter(|_| seen.is_some()) {
            Some(restores) => Ok(self.due_mark(&restores.marks, key, uid).await?.is_some()),
            None => Ok(false),
        }
    }

    async fn due_mark(
        &self,
        marks: &Marks,
        key: &ObjectRef,
        uid: &str,
    ) -> Result<Option<String>, Fault> {
        let seen = self.objects.update(uid, |record| record.mark).flatten();
        marks.due(key, uid, seen, self.clock.now()).await
    }

    fn record_mark(&self, uid: &str, text: &str) {
        self.objects
            .update(uid, |record| record.mark = Marks::digest(text));
    }
}
