//! Rules that hold only in the namespace of the watched object.
//!
//! In a validated Configurator, such a rule lists [`SAME_AS_OBJECT`] and then every namespace that an object can have. Policies and roles
//! see this widest reach. A run and a webhook see the rules [of their object](Configurator::capabilities_of).

use super::Capabilities;
use crate::configurator::Configurator;
use crate::request::ObjectRef;

/// The item of `namespaces` that stands for the namespace of the watched object. No namespace can have this name, so a host that does not
/// know it grants nothing.
pub const SAME_AS_OBJECT: &str = "SameAsObject";

/// The end of a denial that only the scope causes.
pub(super) const ADVICE: &str = "; its rule holds only in the namespace of the watched object: to reach further, list `namespaces`, or write `namespaces: [\"*\"]` for a cluster-scoped kind";

/// Returns whether a rule with these `namespaces` holds only in the namespace of the watched object.
#[must_use]
pub fn is_scoped(namespaces: &[String]) -> bool {
    namespaces.iter().any(|name| name == SAME_AS_OBJECT)
}

/// Returns the patterns of the namespaces that a rule can reach. The scope stands for itself only if nothing has resolved it.
pub fn reach(namespaces: &[String]) -> impl Iterator<Item = &String> {
    let is_resolved = namespaces.len() > 1;
    namespaces
        .iter()
        .filter(move |name| !is_resolved || *name != SAME_AS_OBJECT)
}

impl Capabilities {
    /// Returns the path and the namespaces of each rule that has the scope.
    pub fn scoped_rules(&mut self) -> impl Iterator<Item = (String, &mut Vec<String>)> {
        let kubernetes = self.kubernetes.iter_mut().map(|rule| &mut rule.namespaces);
        let exec = self.exec.iter_mut().map(|rule| &mut rule.namespaces);
        let kubernetes = kubernetes.enumerate().map(|rule| ("kubernetes", rule));
        kubernetes
            .chain(exec.enumerate().map(|rule| ("exec", rule)))
            .filter(|(_, (_, namespaces))| is_scoped(namespaces))
            .map(|(sink, (index, namespaces))| {
                let path = format!("spec.capabilities.{sink}[{index}].namespaces");
                (path, namespaces)
            })
    }

    /// Returns whether a rule has the scope.
    #[must_use]
    pub fn has_scope(&self) -> bool {
        let kubernetes = self.kubernetes.iter().map(|rule| &rule.namespaces);
        let exec = self.exec.iter().map(|rule| &rule.namespaces);
        kubernetes.chain(exec).any(|names| is_scoped(names))
    }
}

impl Configurator {
    /// Returns the namespace that the scope means for a watched object. It is empty if there is none.
    #[must_use]
    pub fn scope_of<'a>(&self, object: &'a ObjectRef) -> &'a str {
        match self.watch.is_of_namespaces() {
            true => &object.name,
            false => &object.namespace,
        }
    }

    /// Returns the rules that hold for these watched objects, or `None` if no rule depends on the object.
    #[must_use]
    pub fn capabilities_of(&self, objects: &[ObjectRef]) -> Option<Capabilities> {
        if !self.capabilities.has_scope() {
            return None;
        }
        let own = match objects {
            [object] => self.scope_of(object),
            _ => "",
        };
        // A webhook sees objects that the API has not validated yet, and the name must not act as a pattern.
        let own = crate::partition::is_namespace(own).then_some(own);
        let narrow = |namespaces: &mut Vec<String>| {
            if is_scoped(namespaces) {
                let all = std::iter::once(SAME_AS_OBJECT).chain(own);
                *namespaces = all.map(str::to_owned).collect();
            }
        };
        let mut rules = self.capabilities.clone();
        for rule in &mut rules.kubernetes {
            narrow(&mut rule.namespaces);
        }
        for rule in &mut rules.exec {
            narrow(&mut rule.namespaces);
        }
        Some(rules)
    }
}
