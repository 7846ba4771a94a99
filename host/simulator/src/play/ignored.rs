//! Finds the parts of a scenario that have had no effect, so that a test does not pass for the wrong reason.

use std::collections::BTreeSet;

use k8s_openapi::api::authentication::v1::{SelfSubjectReviewStatus, TokenReviewStatus};
use k8s_openapi::api::authorization::v1::{SubjectAccessReviewStatus, SubjectRulesReviewStatus};
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{BoxError, World};
use crate::matching::mismatches;
use crate::scenario::{ObjectName, ScriptedReview, Step};

/// What the steps have shown so far.
#[derive(Default)]
pub(super) struct Ignored {
    /// The messages about steps.
    pub(super) steps: Vec<String>,
    /// The Namespaces that have existed, if the scenario expects an absence.
    namespaces: BTreeSet<String>,
}

impl World<'_> {
    /// Remembers the current Namespaces.
    pub(super) async fn note_namespaces(&self) -> Result<(), BoxError> {
        if !self.absences().is_empty() {
            let api: Api<Namespace> = Api::all(self.client.clone());
            let all = api.list(&ListParams::default()).await?;
            let names = all.iter().map(|namespace| namespace.name_any());
            self.ignored.lock().namespaces.extend(names);
        }
        Ok(())
    }

    /// Describes each part that has had no effect.
    pub(super) async fn ignored(&self) -> Result<Vec<String>, BoxError> {
        // An added fault may keep the host from reaching a part.
        if self.has_injected_faults {
            return Ok(Vec::new());
        }
        let mut all = [
            self.faults.unused(),
            self.http.unused(),
            self.extensions.unused(),
            self.cluster.unused(),
        ]
        .concat();
        for (index, review) in self.scenario.reviews.iter().enumerate() {
            let unknown = unknown_fields(review).into_iter();
            all.extend(unknown.map(|path| {
                format!(
                    "reviews[{index}].status{path} is no field of a {}",
                    review.kind
                )
            }));
        }
        all.extend(self.ignored.lock().steps.clone());
        for (place, name) in self.absences() {
            if let Some(reason) = self.why_never_present(&name).await? {
                all.push(format!("{place} always holds, because {reason}"));
            }
        }
        Ok(all)
    }

    /// Returns the place and the object of each expectation that something does not exist.
    fn absences(&self) -> Vec<(String, ObjectName)> {
        let steps = self
            .scenario
            .steps
            .iter()
            .enumerate()
            .filter_map(|(index, step)| match step {
                Step::Expect(expect) => Some((format!("steps[{index}].expect"), &**expect)),
                _ => None,
            });
        let mut all = Vec::new();
        for (path, expect) in steps.chain([("expect".to_owned(), &self.scenario.expect)]) {
            let absent = expect.absent.iter().enumerate();
            all.extend(
                absent.map(|(index, name)| (format!("{path}.absent[{index}]"), name.clone())),
            );
            for (index, object) in expect.objects.iter().enumerate() {
                let name = ObjectName::of(object);
                if object.get("count").is_some_and(|count| count == 0) && !name.namespace.is_empty()
                {
                    all.push((format!("{path}.objects[{index}]"), name));
                }
            }
        }
        all
    }

    async fn why_never_present(&self, name: &ObjectName) -> Result<Option<String>, BoxError> {
        let ObjectName {
            api_version,
            kind,
            namespace,
            ..
        } = name;
        if !self.is_namespaced(api_version, kind).await?
            || self.ignored.lock().namespaces.contains(namespace)
        {
            return Ok(None);
        }
        Ok(Some(match &**namespace {
            "" => format!("a {kind} needs a `namespace`"),
            _ => format!("the namespace {namespace} never exists"),
        }))
    }

    async fn is_namespaced(&self, api_version: &str, kind: &str) -> Result<bool, BoxError> {
        let group = configurator_core::request::group_of(api_version);
        let found =
            configurator_cluster::objects::preferred_kind(&self.client, group, kind).await?;
        Ok(found.is_some_and(|(_, capabilities)| {
            capabilities.scope == kube::discovery::Scope::Namespaced
        }))
    }
}

/// Returns the paths in the status of a review that its kind lacks.
fn unknown_fields(review: &ScriptedReview) -> Vec<String> {
    fn known<T: Serialize + DeserializeOwned>(status: &Value) -> Option<Value> {
        serde_json::to_value(T::deserialize(status).ok()?).ok()
    }
    let status = Value::Object(review.status.clone());
    let known = match &*review.kind {
        "TokenReview" => known::<TokenReviewStatus>(&status),
        "SelfSubjectReview" => known::<SelfSubjectReviewStatus>(&status),
        "SelfSubjectRulesReview" => known::<SubjectRulesReviewStatus>(&status),
        _ => known::<SubjectAccessReviewStatus>(&status),
    };
    let found = known
        .map(|known| mismatches(&status, &known))
        .unwrap_or_default();
    Vec::from_iter(found.into_iter().map(|(path, _)| path))
}
