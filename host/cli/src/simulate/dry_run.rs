//! Lets a real API server judge the members and the CustomResourceDefinitions of a scenario. Every write is a dry run.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result};
use configurator_cluster::objects::{self, text};
use configurator_cluster::race::Race;
use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec,
};
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, PatchParams, PostParams};
use kube::discovery::Scope;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::connection::{ConnectionArgs, NamespaceArgs};

/// The text with which a server refuses an apply that does not fit its schema.
const UNTYPED: &str = "failed to create typed patch object";

/// What a scenario has written.
#[derive(Default)]
pub(super) struct Sent {
    pub(super) objects: Vec<Value>,
    /// The scenario's ServiceAccounts, as `namespace/name`. The cluster need not have them.
    pub(super) accounts: BTreeSet<String>,
}

/// The verdicts of the server about one scenario.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) refused: BTreeSet<String>,
    /// The number of accepted objects, and what the server could not check.
    pub(super) notes: Vec<String>,
}

/// A cluster that the user has named.
pub(super) struct Judge {
    runtime: Runtime,
    client: Client,
}

enum Verdict {
    Accepted,
    Refused(String),
    /// The cluster lacks the object's namespace.
    NoNamespace,
    Unchecked(String),
}

impl Judge {
    pub(super) fn connect(cluster: ConnectionArgs) -> Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let client = runtime.block_on(NamespaceArgs::from(cluster).client())?;
        runtime
            .block_on(client.apiserver_version())
            .context("cannot reach the cluster for the dry runs")?;
        Ok(Self { runtime, client })
    }

    /// # Errors
    /// Fails if the server does not answer.
    pub(super) fn check(&self, sent: &Sent) -> Result<Findings> {
        let (mut refused, mut gaps, mut accepted) = (BTreeSet::new(), BTreeSet::new(), 0);
        for member in &sent.objects {
            let key = [
                text(member, "/metadata/namespace"),
                text(member, "/metadata/name"),
            ]
            .join("/");
            let name = format!("{} {}", text(member, "/kind"), key.trim_start_matches('/'));
            let pod =
                pod_of(member, &sent.accounts).map(|pod| (format!("the Pods of {name}"), pod));
            for (name, object) in std::iter::once((name, member.clone())).chain(pod) {
                let (own, other) = (
                    text(&object, "/metadata/namespace"),
                    self.client.default_namespace(),
                );
                let mut verdict = self.runtime.block_on(self.send(&object, own))?;
                if matches!(verdict, Verdict::NoNamespace) {
                    gaps.insert(format!(
                        "the quotas and policies of the namespace {own}, which the cluster lacks; the namespace {other} stood in"
                    ));
                    verdict = self.runtime.block_on(self.send(&object, other))?;
                }
                match verdict {
                    Verdict::Accepted => accepted += 1,
                    Verdict::Refused(message) => {
                        refused.insert(format!("the cluster refuses {name}: {message}"));
                        break;
                    }
                    Verdict::NoNamespace => {
                        gaps.insert(format!(
                            "{name}, because the cluster lacks the namespace {other} too"
                        ));
                    }
                    Verdict::Unchecked(reason) => {
                        gaps.insert(format!("{name}, because {reason}"));
                    }
                }
            }
        }
        let count = format!(
            "the cluster accepts {}",
            configurator_core::count::counted(accepted, "dry run")
        );
        let gaps = gaps
            .into_iter()
            .map(|gap| format!("warning: not checked: {gap}"));
        Ok(Findings {
            refused,
            notes: std::iter::once(count).chain(gaps).collect(),
        })
    }

    async fn send(&self, object: &Value, namespace: &str) -> Result<Verdict> {
        let (version, kind) = (text(object, "/apiVersion"), text(object, "/kind"));
        let group = configurator_core::request::group_of(version);
        let found = match objects::preferred_kind(&self.client, group, kind).await {
            Err(error) if objects::is_missing(&error) => None,
            found => found?,
        };
        let Some((mut resource, capabilities)) = found else {
            return Ok(Verdict::Unchecked(
                "the cluster lacks its CustomResourceDefinition".to_owned(),
            ));
        };
        version.clone_into(&mut resource.api_version);
        version
            .rsplit('/')
            .next()
            .unwrap_or_default()
            .clone_into(&mut resource.version);
        let namespace = if capabilities.scope == Scope::Namespaced {
            namespace
        } else {
            ""
        };
        let mut body: DynamicObject = serde_json::from_value(object.clone())?;
        body.metadata.namespace = (!namespace.is_empty()).then(|| namespace.to_owned());
        let api = objects::api_for(self.client.clone(), &resource, namespace);
        let status = match write(&api, &body, &resource).await {
            Ok(()) => return Ok(Verdict::Accepted),
            Err(kube::Error::Api(status)) => status,
            Err(error) => {
                return Err(error).context("the cluster for the dry runs does not answer");
            }
        };
        let lacks_namespace = status
            .details
            .as_ref()
            .is_some_and(|details| details.kind == "namespaces");
        Ok(match status.code {
            404 if lacks_namespace => Verdict::NoNamespace,
            403 if !self.may("create", &resource, namespace).await? => {
                Verdict::Unchecked("you may not create it, which a dry run needs".to_owned())
            }
            403 if body.metadata.name.is_some()
                && !self.may("patch", &resource, namespace).await? =>
            {
                Verdict::Unchecked("you may not patch it, which a dry run needs".to_owned())
            }
            500 if status.message.contains(UNTYPED) => Verdict::Refused(status.message),
            400..=499 if !matches!(status.code, 401 | 408 | 429) => {
                Verdict::Refused(status.message)
            }
            _ => anyhow::bail!("the cluster for the dry runs fails: {}", status.message),
        })
    }

    async fn may(&self, verb: &str, resource: &ApiResource, namespace: &str) -> Result<bool> {
        let attributes = ResourceAttributes {
            group: Some(resource.group.clone()),
            resource: Some(resource.plural.clone()),
            namespace: Some(namespace.to_owned()),
            verb: Some(verb.to_owned()),
            ..ResourceAttributes::default()
        };
        let review = SelfSubjectAccessReview {
            spec: SelfSubjectAccessReviewSpec {
                resource_attributes: Some(attributes),
                non_resource_attributes: None,
            },
            ..SelfSubjectAccessReview::default()
        };
        let api: Api<SelfSubjectAccessReview> = Api::all(self.client.clone());
        let answer = api.create(&PostParams::default(), &review).await?;
        Ok(answer.status.is_some_and(|status| status.allowed))
    }
}

/// Applies an object as the host would. A controller creates a Pod, which has no name.
async fn write(
    api: &Api<DynamicObject>,
    body: &DynamicObject,
    resource: &ApiResource,
) -> kube::Result<()> {
    if let Some(name) = &body.metadata.name {
        let params = PatchParams::apply("configurator").force().dry_run();
        match api.patch(name, &params, &objects::apply_patch(body)).await {
            // The cluster may have another object of this name, whose fields cannot change. A creation shows that.
            Err(kube::Error::Api(status)) if status.code == 422 => {}
            applied => return applied.map(drop),
        }
    }
    let dry_run = PostParams {
        dry_run: true,
        field_manager: None,
    };
    match api.create(&dry_run, body).await {
        // The server looks for an object with the same name last.
        Err(error) if Race::of(&error, &resource.plural) == Some(Race::Created) => Ok(()),
        created => created.map(drop),
    }
}

/// Returns a Pod as the controller of a workload would create it. Pod Security and other policies judge only the Pod.
fn pod_of(workload: &Value, accounts: &BTreeSet<String>) -> Option<Value> {
    let template = match (text(workload, "/apiVersion"), text(workload, "/kind")) {
        ("apps/v1", _) | ("batch/v1", "Job") => workload.pointer("/spec/template")?,
        ("batch/v1", "CronJob") => workload.pointer("/spec/jobTemplate/spec/template")?,
        _ => return None,
    };
    let namespace = text(workload, "/metadata/namespace");
    let mut pod = template.clone();
    let identity = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": namespace, "name": null, "generateName": "dry-run-"}});
    json_patch::merge(&mut pod, &identity);
    let spec = pod.get_mut("spec")?.as_object_mut()?;
    for field in ["serviceAccountName", "serviceAccount"] {
        let account = spec.get(field).and_then(Value::as_str);
        if account.is_some_and(|name| accounts.contains(&format!("{namespace}/{name}"))) {
            spec.remove(field);
        }
    }
    let claims = objects::items(workload, "/spec/volumeClaimTemplates").iter();
    let claims = Vec::from_iter(claims.map(|claim| text(claim, "/metadata/name")));
    let volumes = objects::items(template, "/spec/volumes").iter();
    let volumes = volumes
        .filter(|volume| !claims.contains(&text(volume, "/name")))
        .cloned();
    let claimed = claims
        .iter()
        .map(|name| json!({"name": name, "persistentVolumeClaim": {"claimName": name}}));
    spec.insert("volumes".to_owned(), volumes.chain(claimed).collect());
    Some(pod)
}
