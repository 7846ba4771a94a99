//! The ControllerRevisions of a StatefulSet or DaemonSet, in the form that `kubectl rollout` reads.

use configurator_sdk::kubernetes::Resource;
use configurator_sdk::{HandlerError, Input};
use serde::Deserialize;
use serde_json::json;

use crate::api::{Metadata, Pod, Template};
use crate::reconcile::{Reconcile, items};

pub const CONTROLLER_REVISION: Resource =
    Resource::new("apps", "v1", "controllerrevisions", "ControllerRevision");
/// The label of a Pod that identifies its revision. A StatefulSet uses the revision's name, and a DaemonSet uses its hash.
pub const REVISION_LABEL: &str = "controller-revision-hash";

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Revision {
    metadata: Metadata,
    revision: i64,
    data: Data,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Data {
    spec: Spec,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    template: Template,
}

pub struct History {
    /// The name of the revision of the current template.
    pub name: String,
    /// The hash of the current template.
    pub hash: String,
    /// The other revisions, oldest first.
    older: Vec<Revision>,
}

impl History {
    /// Makes the template the newest revision.
    pub fn record(
        input: &Input,
        reconcile: &mut Reconcile,
        template: &Template,
    ) -> Result<Self, HandlerError> {
        let mut older: Vec<Revision> = items(input, CONTROLLER_REVISION)?;
        older.retain(|revision| reconcile.claim(CONTROLLER_REVISION, &revision.metadata));
        older.sort_by_key(|revision| revision.revision);
        let hash = template.hash();
        let name = format!("{}-{hash}", reconcile.object.name);
        // As in Kubernetes, a revision with the same template counts as current, even under another name.
        let is_current = |revision: &mut Revision| {
            revision.metadata.name == name || revision.data.spec.template == *template
        };
        let current = older.extract_if(.., is_current).last();
        let number = older.last().map_or(1, |last| last.revision + 1);
        match &current {
            Some(current) if current.revision >= number => {}
            Some(current) => reconcile.patch(
                CONTROLLER_REVISION,
                &current.metadata,
                json!({"revision": number}),
            ),
            None => {
                let labels = template
                    .clone()
                    .with_label(REVISION_LABEL, &hash)
                    .metadata
                    .labels;
                let revision = json!({
                    "metadata": {"labels": labels, "annotations": reconcile.object.annotations, "ownerReferences": [reconcile.reference()]},
                    "revision": number,
                    "data": {"spec": {"template": {"$patch": "replace", "metadata": template.metadata, "spec": template.spec}}},
                });
                reconcile.create(CONTROLLER_REVISION, &name, revision);
            }
        }
        let (name, hash) = match current {
            Some(Revision { metadata, .. }) => (
                metadata.name.clone(),
                metadata.labels.get(REVISION_LABEL).cloned().unwrap_or(hash),
            ),
            None => (name, hash),
        };
        Ok(Self { name, hash, older })
    }

    /// Returns the template of an older revision.
    pub fn template_of(&self, name: &str) -> Option<&Template> {
        let revision = self
            .older
            .iter()
            .find(|revision| revision.metadata.name == name)?;
        Some(&revision.data.spec.template)
    }

    /// Deletes the oldest unused revisions beyond the limit. The revisions of the Pods and the one named `kept` are in use.
    pub fn truncate(
        &self,
        reconcile: &mut Reconcile,
        limit: usize,
        pods: &[Pod],
        kept: Option<&str>,
    ) {
        let revisions = self.older.iter().rev().map(|revision| &revision.metadata);
        let unused = revisions.filter(|revision| {
            let names = [&revision.name, revision.label(REVISION_LABEL)];
            kept != Some(&revision.name)
                && !pods
                    .iter()
                    .any(|pod| names.contains(&pod.metadata.label(REVISION_LABEL)))
        });
        for revision in unused.skip(limit) {
            reconcile.delete(CONTROLLER_REVISION, revision);
        }
    }
}

#[cfg(test)]
mod tests {
    use configurator_sdk::kubernetes::DAEMON_SET;
    use configurator_sdk::{Output, RequestResult, RequestSink};

    use super::*;

    #[test]
    fn a_revision_is_found_by_its_template() -> Result<(), HandlerError> {
        let template = json!({"spec": {"containers": [{"name": "main", "image": "v1"}]}});
        let copy = json!({
            "metadata": {"name": "copy", "labels": {REVISION_LABEL: "abc"}, "ownerReferences": [{"uid": "1", "controller": true}]},
            "revision": 2,
            "data": {"spec": {"template": template}},
        });
        let list =
            RequestResult::answered(CONTROLLER_REVISION.plural, RequestSink::Kubernetes, [copy]);
        let input = Input::builder().after(&Output::new(), [list]).build();
        let owner = serde_json::from_str(r#"{"name": "agent", "uid": "1"}"#)?;
        let mut reconcile = Reconcile::new(&input, DAEMON_SET, &owner)?;
        let template = serde_json::from_str(&template.to_string())?;
        let history = History::record(&input, &mut reconcile, &template)?;
        assert_eq!((&*history.name, &*history.hash), ("copy", "abc"));
        assert!(reconcile.finish().requests.resource_requests.is_empty());
        Ok(())
    }
}
