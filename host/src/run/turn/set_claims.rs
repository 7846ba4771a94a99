//! The nodes of a phase that have returned a desired set.
//!
//! A *node* is an element of a phase's tree, such as a handler. A *desired set* lists the objects, keys and secrets that should exist for a
//! watched object.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_core::fault::{Fault, FaultKind};
use parking_lot::Mutex;

/// The nodes of the current phase that have returned a set. An object has one set, and a later node's set replaces an earlier one. Parallel
/// nodes have no order, so neither can replace the other's set.
#[derive(Debug, Default)]
pub(crate) struct SetClaims(Mutex<BTreeSet<String>>);

/// The permission of one node to return the object's set.
#[derive(Debug)]
pub(crate) struct SetClaim {
    pub(super) claims: Arc<SetClaims>,
    /// The path of the node.
    pub(super) path: String,
    /// The paths of the nodes that may run in parallel with this one.
    pub(super) parallel_paths: Vec<String>,
}

impl SetClaim {
    /// Records that the node has returned a set.
    ///
    /// # Errors
    /// Fails if a parallel node has already returned a set.
    pub(crate) fn acquire(&self) -> Result<(), Fault> {
        let mut claims = self.claims.0.lock();
        if let Some(other) = self
            .parallel_paths
            .iter()
            .find(|path| claims.contains(*path))
        {
            return Err(Fault::new(
                FaultKind::UnsupportedResourceOperation,
                format!(
                    "unsupported output: the node {other:?} has returned the set of the object, and the node {:?} runs in parallel with it; return the whole set in one of them, or run them serially",
                    self.path
                ),
            ));
        }
        claims.insert(self.path.clone());
        Ok(())
    }
}

impl SetClaims {
    /// Returns whether no node has returned a set.
    pub(super) fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    /// Clears the claims when another phase starts.
    pub(super) fn clear(&self) {
        self.0.lock().clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parallel_nodes_cannot_both_return_a_set() {
        let claims = Arc::<SetClaims>::default();
        let claim = |path: &str, parallel_paths: &[&str]| {
            let claim = SetClaim {
                claims: claims.clone(),
                path: path.to_owned(),
                parallel_paths: parallel_paths.iter().copied().map(str::to_owned).collect(),
            };
            claim.acquire().is_ok()
        };
        assert!(claim("Work/a", &["Work/b"]));
        assert!(
            claim("Work/a", &["Work/b"]),
            "the same node is entered again"
        );
        assert!(!claim("Work/b", &["Work/a"]));
        assert!(claim("Work/c", &[]), "this node runs after both");
        claims.clear();
        assert!(claim("Work/b", &["Work/a"]));
    }
}
