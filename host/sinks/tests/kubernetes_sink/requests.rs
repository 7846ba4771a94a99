//! Builders of Kubernetes requests.

use configurator_core::document::Document;
use configurator_core::request::{KubernetesRequest, KubernetesVerb, PatchType, Precondition};
use serde_json::{Value, json};

/// Returns a request for an object in the namespace `default`.
pub fn request(
    verb: KubernetesVerb,
    api_version: &str,
    kind: &str,
    name: &str,
) -> KubernetesRequest {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let plural = format!("{}s", kind.to_lowercase());
    let mut request = KubernetesRequest::new(verb, group, version, &plural);
    request.kind = kind.into();
    request.namespace = "default".into();
    request.name = name.into();
    request
}

/// Returns a request for a ConfigMap.
pub fn config_map(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    request(verb, "v1", "ConfigMap", name)
}

pub fn deployment(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    request(verb, "apps/v1", "Deployment", name)
}

/// Clears the namespace of a request, to make it cluster-scoped or span all namespaces.
pub fn without_namespace(request: KubernetesRequest) -> KubernetesRequest {
    KubernetesRequest {
        namespace: String::new(),
        ..request
    }
}

pub fn namespace(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    without_namespace(request(verb, "v1", "Namespace", name))
}

/// Setters for the parts of a request that most tests leave at their defaults.
pub trait RequestSetters: Sized {
    fn body(self, body: Value) -> Self;
    fn patch_type(self, patch_type: PatchType) -> Self;
    fn subresource(self, subresource: &str) -> Self;
    fn selectors(self, labels: &str, fields: &str) -> Self;
    fn precondition(self, uid: Option<&str>, resource_version: Option<&str>) -> Self;
}

impl RequestSetters for KubernetesRequest {
    fn body(mut self, body: Value) -> Self {
        self.body = Some(Document::of(&body).unwrap());
        self
    }

    fn patch_type(mut self, patch_type: PatchType) -> Self {
        self.patch_type = patch_type;
        self
    }

    fn subresource(mut self, subresource: &str) -> Self {
        self.subresource = Some(subresource.into());
        self
    }

    fn selectors(mut self, labels: &str, fields: &str) -> Self {
        self.label_selector = (!labels.is_empty()).then(|| labels.into());
        self.field_selector = (!fields.is_empty()).then(|| fields.into());
        self
    }

    fn precondition(mut self, uid: Option<&str>, resource_version: Option<&str>) -> Self {
        self.precondition = Some(Precondition {
            uid: uid.map(Into::into),
            resource_version: resource_version.map(Into::into),
        });
        self
    }
}

/// Returns the spec of a minimal Deployment.
pub fn spec(replicas: i64) -> Value {
    json!({"spec": {
        "replicas": replicas,
        "selector": {"matchLabels": {"app": "web"}},
        "template": {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": "main", "image": "nginx"}]},
        },
    }})
}

pub fn widget(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    request(verb, "example.com/v1", "Widget", name)
}
