//! The Kubernetes requests that ask a question, and neither read nor write a stored object.

use super::{KubernetesRequest, KubernetesVerb};
use crate::kubernetes_call::generated_name;

/// A request whose result is not a stored object. It changes nothing, and no watch can answer it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Inquiry {
    /// The log of a container.
    Log,
    /// A review, such as a SubjectAccessReview.
    Review,
    /// The list of all served kinds.
    Kinds,
    /// The server's version.
    Version,
}

impl Inquiry {
    /// The API group of the rule that allows discovery. No server has resources in this group.
    pub const DISCOVERY_GROUP: &str = "apidiscovery.k8s.io";
    /// The resource of that rule. Its verb is `list`.
    pub const DISCOVERY_RESOURCE: &str = "kinds";
    /// The built-in API groups that have only reviews. For any other group, the server must confirm that a kind stores nothing.
    pub const REVIEW_GROUPS: [&str; 2] = ["authentication.k8s.io", "authorization.k8s.io"];
}

impl KubernetesRequest {
    /// Returns the question that the request asks, or `None` if it is about objects or looks up one kind.
    #[must_use]
    pub fn inquiry(&self) -> Option<Inquiry> {
        use KubernetesVerb::{Create, Get, List};
        let parts = [&self.group, &self.version, &self.kind, &self.namespace];
        let is_about_server = parts.into_iter().all(String::is_empty);
        let subresource = self.subresource.as_deref();
        match (self.verb, &*self.plural, &*self.name, subresource) {
            (Get, "pods", _, Some("log")) if self.group.is_empty() => Some(Inquiry::Log),
            (List, "", "", None) if is_about_server => Some(Inquiry::Kinds),
            (Get, "", "version", None) if is_about_server => Some(Inquiry::Version),
            (Create, plural, "", None)
                if plural.ends_with("reviews") && generated_name::of(self, "") == Ok(None) =>
            {
                Some(Inquiry::Review)
            }
            _ => None,
        }
    }

    /// Returns whether the request may change something. A review changes nothing, although its verb is `create`.
    #[must_use]
    pub fn is_mutating(&self) -> bool {
        self.verb.is_mutating() && self.inquiry().is_none()
    }
}
