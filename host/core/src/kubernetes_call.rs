//! A Kubernetes request as the host sends it: its URL, its method and its body.
//!
//! A handler names an object twice: in the request fields, from which the host builds the URL, and in the body. The verb determines which
//! of the two a server uses. A [`KubernetesCall`] exists only if both agree. The host checks rules against the call, and sends exactly that
//! call.

mod body;
mod fields;
pub(crate) mod generated_name;
mod log;
mod patch;
mod path;
mod read_options;

use std::fmt;
use std::sync::Arc;

pub use log::LogOptions;
pub use path::path_segment;
use serde_json::{Value, json};

use crate::request::{
    Inquiry, KubernetesRequest, KubernetesVerb, PatchType, Precondition, PropagationPolicy,
};

/// The number of objects per page of a list.
pub const PAGE_SIZE: usize = 500;

/// A Kubernetes request that is ready to send.
///
/// # Guarantees
/// - Every part of the URL is one path segment. The URL addresses the object that [`request`](Self::request) names, or the collection for
///   `list`. The URL of a [lookup of a kind](KubernetesRequest::is_discovery) addresses its group and version.
/// - The body's `apiVersion`, `kind`, `metadata.name` and `metadata.namespace` match the request, and no patch changes them. The body of a
///   subresource has its own `apiVersion` and `kind`, such as those of a `Scale`.
/// - A name that the host generated is the same for each attempt of one effect.
#[derive(Debug, Clone, PartialEq)]
pub struct KubernetesCall {
    request: KubernetesRequest,
    is_name_generated: bool,
    url: String,
    body: Option<Arc<str>>,
    log: Option<LogOptions>,
    /// The namespace of the Configurator, whose rules decide on a request about the whole server.
    pub(crate) caller_namespace: String,
}

/// The HTTP method of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// Reads an object or a list.
    Get,
    /// Creates an object.
    Post,
    /// Replaces an object.
    Put,
    /// Patches or applies an object.
    Patch,
    /// Deletes an object.
    Delete,
}

impl Method {
    /// Returns the HTTP method name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }
}

impl KubernetesCall {
    /// Prepares a request to send as this field manager. `effect` identifies the intended effect and is the same for each attempt.
    /// Generated names derive from it.
    ///
    /// # Errors
    /// Fails if a part of the URL is not a path segment, or if the body names another object. The message names the field.
    pub(crate) fn prepare(
        request: &KubernetesRequest,
        field_manager: &str,
        effect: &str,
    ) -> Result<Self, String> {
        let generated = generated_name::of(request, effect)?;
        let is_name_generated = generated.is_some();
        let mut request = request.clone();
        if let Some(name) = generated {
            request.name = name;
        }
        path::check(&request)?;
        read_options::check(&request)?;
        let takes_precondition = match request.verb {
            KubernetesVerb::Get | KubernetesVerb::List | KubernetesVerb::Create => false,
            KubernetesVerb::Patch
            | KubernetesVerb::Delete
            | KubernetesVerb::Replace
            | KubernetesVerb::Apply => true,
        };
        if request.precondition.is_some() && !takes_precondition {
            return Err(format!("`{}` takes no `precondition`", request.verb.name()));
        }
        let body = match request.verb {
            KubernetesVerb::Get | KubernetesVerb::List => None,
            KubernetesVerb::Create | KubernetesVerb::Replace | KubernetesVerb::Apply => {
                Some(body::complete(&request)?)
            }
            KubernetesVerb::Patch => Some(patch::prepare_body(&request)?),
            KubernetesVerb::Delete => Some(delete_options(&request)),
        };
        let mut url = url_of(&request, field_manager);
        let log = (request.inquiry() == Some(Inquiry::Log))
            .then(|| LogOptions::of(&request))
            .transpose()?;
        if let Some(log) = &log {
            log.append_query(&mut url);
        }
        Ok(Self {
            request,
            is_name_generated,
            url,
            body,
            log,
            caller_namespace: String::new(),
        })
    }

    /// Returns the options of a request for a log, or `None` for any other request.
    #[must_use]
    pub fn log(&self) -> Option<&LogOptions> {
        self.log.as_ref()
    }

    /// Returns the request, including any name that the host generated. For the body that the host sends, see [`body`](Self::body).
    #[must_use]
    pub fn request(&self) -> &KubernetesRequest {
        &self.request
    }

    /// Returns whether the host generated the name from `metadata.generateName`.
    #[must_use]
    pub fn is_name_generated(&self) -> bool {
        self.is_name_generated
    }

    /// Returns the HTTP method.
    #[must_use]
    pub const fn method(&self) -> Method {
        match self.request.verb {
            KubernetesVerb::Get | KubernetesVerb::List => Method::Get,
            KubernetesVerb::Create => Method::Post,
            KubernetesVerb::Replace => Method::Put,
            KubernetesVerb::Patch | KubernetesVerb::Apply => Method::Patch,
            KubernetesVerb::Delete => Method::Delete,
        }
    }

    /// Returns the path and query. For a `list`, they address the first page.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the path and query of the `list` page that starts at this continue token.
    #[must_use]
    pub fn page_url(&self, token: &str) -> String {
        let mut url = self.url.clone();
        path::append_query(&mut url, &[("continue", token)]);
        url
    }

    /// Returns the path and query of a log, for this container.
    #[must_use]
    pub fn container_url(&self, container: &str) -> String {
        let mut url = self.url.clone();
        path::append_query(&mut url, &[("container", container)]);
        url
    }

    /// Returns the path for reading the object.
    #[must_use]
    pub fn object_url(&self) -> String {
        path::object(&self.request)
    }

    /// Returns the discovery path, which lists the resources of the request's group and version.
    #[must_use]
    pub fn discovery_url(&self) -> String {
        path::root(&self.request)
    }

    /// Returns the media type of the body.
    #[must_use]
    pub const fn media_type(&self) -> &'static str {
        match (self.request.verb, self.request.patch_type) {
            (KubernetesVerb::Apply, _) => "application/apply-patch+yaml",
            (KubernetesVerb::Patch, PatchType::Merge) => "application/merge-patch+json",
            (KubernetesVerb::Patch, PatchType::Json) => "application/json-patch+json",
            (KubernetesVerb::Patch, PatchType::Strategic) => {
                "application/strategic-merge-patch+json"
            }
            (
                KubernetesVerb::Get
                | KubernetesVerb::List
                | KubernetesVerb::Create
                | KubernetesVerb::Replace
                | KubernetesVerb::Delete,
                _,
            ) => "application/json",
        }
    }

    /// Returns the body, or `None` for a read.
    #[must_use]
    pub fn body(&self) -> Option<&str> {
        self.body.as_deref()
    }

    /// Returns whether the host first reads the object to get its uid. A server checks the resource version of an `apply` only if the
    /// object exists, and otherwise creates the object. A uid precondition prevents that creation.
    #[must_use]
    pub fn reads_uid(&self) -> bool {
        self.request.verb == KubernetesVerb::Apply
            && self.request.subresource.is_none()
            && self
                .request
                .precondition
                .as_ref()
                .is_some_and(|precondition| {
                    precondition.resource_version.is_some() && precondition.uid.is_none()
                })
    }

    /// Returns the same call with a precondition on this uid.
    ///
    /// # Errors
    /// Fails if the call's body is not a whole object.
    pub fn with_uid_precondition(&self, uid: &str) -> Result<Self, String> {
        let mut request = self.request.clone();
        request
            .precondition
            .get_or_insert_with(Precondition::default)
            .uid = Some(uid.to_owned());
        let body = body::complete(&request)?;
        Ok(Self {
            request,
            is_name_generated: self.is_name_generated,
            url: self.url.clone(),
            body: Some(body),
            log: None,
            caller_namespace: String::new(),
        })
    }
}

/// Formats the verb and the target for messages.
impl fmt::Display for KubernetesCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.request.verb.name(), self.request)
    }
}

fn url_of(request: &KubernetesRequest, manager: &str) -> String {
    match request.inquiry() {
        Some(Inquiry::Kinds) => return "/apis".to_owned(),
        Some(Inquiry::Version) => return "/version".to_owned(),
        // A server that drops a misspelled field would answer another question.
        Some(Inquiry::Review) => return path::collection(request) + "?fieldValidation=Strict",
        Some(Inquiry::Log) | None => {}
    }
    let mut url = match (request.verb, &request.subresource) {
        _ if request.is_discovery() => path::root(request),
        (KubernetesVerb::List, _) | (KubernetesVerb::Create, None) => path::collection(request),
        _ => path::object(request),
    };
    let limit = PAGE_SIZE.to_string();
    let mut query: Vec<(&str, &str)> = Vec::new();
    match request.verb {
        KubernetesVerb::Get | KubernetesVerb::Delete => {}
        KubernetesVerb::List => {
            query.push(("limit", &limit));
            let selectors = [
                ("labelSelector", request.label_selector.as_deref()),
                ("fieldSelector", request.field_selector.as_deref()),
            ];
            query.extend(
                selectors
                    .into_iter()
                    .filter_map(|(name, value)| Some((name, value?))),
            );
        }
        KubernetesVerb::Create | KubernetesVerb::Replace | KubernetesVerb::Patch => {
            query.push(("fieldManager", manager));
        }
        KubernetesVerb::Apply => {
            query.push(("fieldManager", manager));
            if request.force {
                query.push(("force", "true"));
            }
        }
    }
    path::append_query(&mut url, &query);
    url
}

fn delete_options(request: &KubernetesRequest) -> Arc<str> {
    let policy = match request.propagation_policy {
        PropagationPolicy::Background => "Background",
        PropagationPolicy::Foreground => "Foreground",
        PropagationPolicy::Orphan => "Orphan",
    };
    let mut options =
        json!({"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": policy});
    if let (Some(precondition), Some(options)) = (&request.precondition, options.as_object_mut()) {
        let fields = precondition_fields(precondition).map(|(name, value)| (name.into(), value));
        options.insert("preconditions".into(), Value::Object(fields.collect()));
    }
    options.to_string().into()
}

/// Returns the `metadata` fields that a precondition constrains, with their values.
fn precondition_fields(
    precondition: &Precondition,
) -> impl Iterator<Item = (&'static str, Value)> + '_ {
    [
        ("uid", &precondition.uid),
        ("resourceVersion", &precondition.resource_version),
    ]
    .into_iter()
    .filter_map(|(name, value)| Some((name, value.as_deref()?.into())))
}

#[cfg(test)]
mod tests;
