//! Protected kinds, which wildcards never match. Write access to them allows privilege escalation or impersonation, so a rule must name
//! them in full.

use super::KubernetesRule;

/// The API groups that wildcards never match: the groups for permissions, for API definitions and for this project.
pub const GROUPS: [&str; 6] = [
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "apiregistration.k8s.io",
    "certificates.k8s.io",
    "configurator.dev",
    "rbac.authorization.k8s.io",
];

/// The core resources and subresources that issue tokens, give access to a container, or proxy through a server.
pub(super) const SUBRESOURCES: [(&str, &str); 8] = [
    ("nodes", "proxy"),
    ("pods", "attach"),
    ("pods", "ephemeralcontainers"),
    ("pods", "exec"),
    ("pods", "portforward"),
    ("pods", "proxy"),
    ("serviceaccounts", "token"),
    ("services", "proxy"),
];

impl KubernetesRule {
    /// Returns whether the kind is unprotected or the rule names it in full.
    pub(super) fn is_explicit_if_protected(
        &self,
        group: &str,
        plural: &str,
        subresource: Option<&str>,
    ) -> bool {
        let contains = |names: &[String], name: &str| names.iter().any(|named| named == name);
        if GROUPS.contains(&group) {
            return contains(&self.api_groups, group);
        }
        match subresource {
            Some(subresource)
                if group.is_empty() && SUBRESOURCES.contains(&(plural, subresource)) =>
            {
                contains(&self.resources, plural) && contains(&self.subresources, subresource)
            }
            _ => true,
        }
    }
}
