//! Discovers the resources and subresources of a server.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use configurator_background::owners::Owner;
use configurator_cluster::faults::classify;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::request::Inquiry;
use http::Request;
use kube::client::Body;
use serde::{Deserialize, Serialize};

use super::{KubernetesSink, generic, text};
use crate::response_budget::ResponseReservation;

/// The resource names that a group and version serves, such as `pods` and `pods/status`.
type Names = Arc<BTreeSet<String>>;

/// A value for [`Scope::cache`](crate::Scope::cache), in which the sink notes that the server does not serve a request's path. The fault
/// alone does not distinguish this from an absent object.
#[derive(Debug, Default)]
pub struct Unserved(AtomicBool);

impl Unserved {
    pub(super) fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// Returns whether the request failed for this reason.
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// A cache of discovered subresources. It holds only subresources that exist.
#[derive(Default)]
pub(super) struct Subresources(Mutex<HashMap<String, Names>>);

#[derive(Deserialize)]
struct ResourceList {
    resources: Vec<Resource>,
}

#[derive(Deserialize)]
struct Group {
    versions: Vec<GroupVersion>,
}

#[derive(Deserialize)]
struct GroupVersion {
    version: String,
}

#[derive(Deserialize)]
struct Definition {
    spec: DefinitionSpec,
}

#[derive(Deserialize)]
struct DefinitionSpec {
    versions: Vec<DefinedVersion>,
}

#[derive(Deserialize)]
struct DefinedVersion {
    served: bool,
}

/// A resource or a subresource. Handlers see these fields.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Resource {
    name: String,
    kind: String,
    namespaced: bool,
    verbs: Vec<String>,
}

/// Looks up the API resource for the kind in a call.
///
/// # Errors
/// Fails with [`FaultKind::ResourceNotFound`] if the server does not serve the kind. Also fails if the discovery request fails.
pub(super) async fn find_kind(
    sink: &KubernetesSink,
    call: &KubernetesCall,
    owner: Owner,
) -> Result<Document, Fault> {
    let resources = discover(sink, call, call.url(), owner).await?;
    let matches = |candidate: &&Resource| {
        candidate.kind == call.request().kind && !candidate.name.contains('/')
    };
    let resource = resources.iter().find(matches).ok_or_else(|| {
        let message = format!("{call}: the server does not serve this kind");
        Fault::new(FaultKind::ResourceNotFound, message)
    })?;
    Document::of(resource).map_err(|error| generic(format!("{call}: {error}")))
}

/// Checks that the server stores nothing for a call that looks like a review. A custom resource may have a similar name.
///
/// # Errors
/// Fails unless `create` is the only verb of the resource. Also fails if the discovery request fails.
pub(super) async fn check_review(
    sink: &KubernetesSink,
    call: &KubernetesCall,
    owner: Owner,
) -> Result<(), Fault> {
    let request = call.request();
    if Inquiry::REVIEW_GROUPS.contains(&&*request.group) {
        return Ok(());
    }
    let resources = discover(sink, call, &call.discovery_url(), owner).await?;
    match resources.iter().find(|found| found.name == request.plural) {
        Some(found) if found.verbs == ["create"] => Ok(()),
        Some(_) => Err(generic(format!(
            "{call}: `create` needs `name`, because the server stores this kind"
        ))),
        None => Err(Fault::new(
            FaultKind::ResourceNotFound,
            format!("{call}: the server does not serve this kind"),
        )),
    }
}

/// Checks that no version of its group serves the resource of a call whose path the server does not know. Only then is the object absent.
///
/// # Errors
/// Fails with [`FaultKind::UnsupportedResourceOperation`] if a version serves the resource, or if all its versions are switched off.
/// Also fails if a discovery request fails.
pub(super) async fn check_unserved(
    sink: &KubernetesSink,
    call: &KubernetesCall,
    owner: Owner,
) -> Result<(), Fault> {
    let request = call.request();
    let root = match request.group.as_str() {
        "" => "/api".to_owned(),
        group => format!("/apis/{group}"),
    };
    let is_missing = |fault: &Fault| fault.kind == FaultKind::ResourceNotFound;
    let versions = match request.group.as_str() {
        "" => vec![GroupVersion {
            version: "v1".to_owned(),
        }],
        _ => match get::<Group>(sink, call, &root, owner).await {
            Err(fault) if is_missing(&fault) => Vec::new(),
            group => group?.versions,
        },
    };
    for GroupVersion { version } in versions {
        let resources = match discover(sink, call, &format!("{root}/{version}"), owner).await {
            Err(fault) if is_missing(&fault) => continue,
            resources => resources?,
        };
        if resources
            .iter()
            .any(|resource| resource.name == request.plural)
        {
            let message = format!(
                "{call}: the server does not know this path, but serves {} in the version {version}; check the request's version and namespace",
                request.plural
            );
            return Err(
                Fault::new(FaultKind::UnsupportedResourceOperation, message).with_status(404)
            );
        }
    }
    check_undefined(sink, call, owner).await
}

/// Checks that the resource is not merely switched off in all its versions, which keeps its objects. Succeeds if the host may not read the
/// definition.
async fn check_undefined(
    sink: &KubernetesSink,
    call: &KubernetesCall,
    owner: Owner,
) -> Result<(), Fault> {
    let request = call.request();
    if !request.group.contains('.') {
        return Ok(());
    }
    let name = format!("{}.{}", request.plural, request.group);
    let path = format!("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}");
    let versions = match get::<Definition>(sink, call, &path, owner).await {
        Err(fault) if matches!(fault.status, Some(403 | 404)) => return Ok(()),
        definition => definition?.spec.versions,
    };
    if versions.iter().any(|version| version.served) {
        return Ok(());
    }
    let message = format!(
        "{call}: the CustomResourceDefinition {name} serves no version; serve one, or delete the definition"
    );
    Err(Fault::new(FaultKind::UnsupportedResourceOperation, message).with_status(404))
}

impl Subresources {
    /// Checks that the resource of a call has this subresource. Repeats discovery before it refuses a subresource, because the subresource
    /// may be new.
    ///
    /// # Errors
    /// Fails with [`FaultKind::UnsupportedResourceOperation`] if the server has no such subresource. Also fails if the discovery request
    /// fails.
    pub(super) async fn check(
        &self,
        sink: &KubernetesSink,
        call: &KubernetesCall,
        subresource: &str,
        owner: Owner,
    ) -> Result<(), Fault> {
        let path = call.discovery_url();
        let name = format!("{}/{subresource}", call.request().plural);
        let known = self.lock().get(&path).cloned();
        if known.is_some_and(|names| names.contains(&name)) {
            return Ok(());
        }
        let resources = discover(sink, call, &path, owner).await?.into_iter();
        let names: Names = Arc::new(resources.map(|resource| resource.name).collect());
        let exists = names.contains(&name);
        self.lock().insert(path, names);
        match exists {
            true => Ok(()),
            false => Err(Fault::new(
                FaultKind::UnsupportedResourceOperation,
                format!("{call}: the server has no subresource {name:?}"),
            )),
        }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, HashMap<String, Names>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn discover(
    sink: &KubernetesSink,
    call: &KubernetesCall,
    path: &str,
    owner: Owner,
) -> Result<Vec<Resource>, Fault> {
    Ok(get::<ResourceList>(sink, call, path, owner)
        .await?
        .resources)
}

async fn get<T: serde::de::DeserializeOwned + Send + 'static>(
    sink: &KubernetesSink,
    call: &KubernetesCall,
    path: &str,
    owner: Owner,
) -> Result<T, Fault> {
    let description = format!("{call}: get {path}");
    let outgoing = Request::get(path)
        .body(Body::empty())
        .map_err(|error| generic(format!("{description}: {error}")))?;
    let reservation = ResponseReservation::default();
    let (parts, body) = sink
        .exchange(&description, outgoing, &reservation, 0)
        .await?;
    if !parts.status.is_success() {
        let status_body = sink.read_status(body, owner).await;
        return Err(classify(
            &description,
            false,
            parts.status,
            &parts.headers,
            &status_body,
        ));
    }
    let error_context = description.clone();
    let read = sink.read(&description, body, owner, move |body| {
        serde_json::from_str(&text(body)?).map_err(|error| {
            generic(format!(
                "{error_context}: the response cannot be read: {error}"
            ))
        })
    });
    read.await
}
