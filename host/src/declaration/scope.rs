//! The Configurators that a host runs.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::request::ObjectRef;
use kube::core::{Selector, SelectorExt as _};

/// The Configurators that a host runs. By default, it runs all of them.
///
/// A selector matches the labels of a Configurator's namespace, never the Configurator's own labels. A user who can write Configurators in
/// a namespace therefore cannot choose which host runs them, or which capability limit applies. For a ClusterConfigurator, a selector
/// matches the resource's own labels, which only cluster administrators can write. With [`namespaces`](Self::namespaces), no
/// ClusterConfigurator is in scope.
///
/// # Examples
/// ```
/// use configurator_host::scope::HostScope;
/// use kube::core::{Expression, Selector};
///
/// let selector = Selector::from(Expression::Equal("tier".into(), "gold".into()));
/// let scope = HostScope::default().selector(selector);
/// assert!(scope.is_limited());
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HostScope {
    namespaces: BTreeSet<String>,
    selector: Selector,
}

impl HostScope {
    /// Limits the scope to Configurators in these namespaces. An empty list sets no limit.
    #[must_use]
    pub fn namespaces(mut self, namespaces: impl IntoIterator<Item = String>) -> Self {
        self.namespaces = namespaces.into_iter().collect();
        self
    }

    /// Limits the scope to Configurators in namespaces that the selector matches, and to ClusterConfigurators that it matches.
    #[must_use]
    pub fn selector(mut self, selector: Selector) -> Self {
        self.selector = selector;
        self
    }

    /// Returns whether some Configurators are out of scope.
    #[must_use]
    pub fn is_limited(&self) -> bool {
        !self.namespaces.is_empty() || !self.selector.selects_all()
    }

    /// Returns whether a Configurator with these labels is in scope. `namespace_labels` is `None` if its namespace is unknown. No selector
    /// matches an unknown namespace.
    pub(crate) fn contains(
        &self,
        key: &ObjectRef,
        labels: &BTreeMap<String, String>,
        namespace_labels: Option<&BTreeMap<String, String>>,
    ) -> bool {
        if key.namespace.is_empty() {
            return self.namespaces.is_empty() && self.selector.matches(labels);
        }
        if !self.namespaces.is_empty() && !self.namespaces.contains(&key.namespace) {
            return false;
        }
        if self.selector.selects_all() {
            return true;
        }
        namespace_labels.is_some_and(|labels| self.selector.matches(labels))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use configurator_core::request::ObjectRef;
    use kube::core::{Expression, Selector};

    use super::HostScope;

    #[test]
    fn configurators_are_selected_by_the_labels_of_their_namespace() {
        let gold = BTreeMap::from([("tier".to_owned(), "gold".to_owned())]);
        let none = BTreeMap::new();
        let selector = Selector::from(Expression::Equal("tier".into(), "gold".into()));
        let by_label = HostScope::default().selector(selector);
        let by_name = HostScope::default().namespaces(["poor".to_owned()]);
        let both = by_label.clone().namespaces(["poor".to_owned()]);
        let check = |namespace: &str, labels, namespace_labels, expected: [bool; 4]| {
            let key = ObjectRef {
                namespace: namespace.to_owned(),
                name: "one".to_owned(),
            };
            let scopes = [&HostScope::default(), &by_label, &by_name, &both];
            let contained = scopes.map(|scope| scope.contains(&key, labels, namespace_labels));
            assert_eq!(contained, expected, "{namespace}");
        };
        check("rich", &none, Some(&gold), [true, true, false, false]);
        // The labels of the Configurator itself do not count.
        check("poor", &gold, Some(&none), [true, false, true, false]);
        check("", &gold, None, [true, true, false, false]);
        check("", &none, None, [true, false, false, false]);
        check("rich", &none, None, [true, false, false, false]);
        check("poor", &none, None, [true, false, true, false]);
    }
}
