//! The phases of a [machine](crate::machine) and the transitions between them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::state::NodeState;
use super::tree::{Node, NodeKind};
use crate::document::Document;
use crate::pipeline::{HandlerName, HandlerRef};

/// A validated machine declaration. Every phase that it references exists.
///
/// A flow keeps its original tree, even if the declaration changes, until a person resumes the flow. For this purpose, the state of a
/// phase with a flow records the digest of its tree. If the declaration has changed since, the machine uses a
/// [registered](Self::register_tree) tree.
#[derive(Debug, Clone, PartialEq)]
pub struct Machine {
    /// The phase in which an object starts.
    pub initial: String,
    /// The delay before the machine retries after a non-fatal failure.
    pub requeue_after: Duration,
    /// The phases. Their names are unique.
    pub phases: Vec<Phase>,
    /// The rules for handler errors, by error code.
    pub error_codes: BTreeMap<String, ErrorCode>,
    /// The digest of each tree that has a flow, by phase.
    digests: BTreeMap<String, String>,
    /// The trees of earlier declarations, by digest.
    earlier_trees: BTreeMap<String, Arc<Node>>,
}

/// A stage of an object's life.
#[derive(Debug, Clone, PartialEq)]
pub struct Phase {
    /// The name of the phase.
    pub name: String,
    /// The kind of the phase.
    pub kind: PhaseKind,
    /// The parameters for checks and the upkeep handler. They override those of the Configurator. A tree has its own parameters.
    pub parameters: Option<Document>,
    /// The handler that returns the object's desired set while the phase is idle. If `None`, the host only reports external changes to
    /// members.
    pub upkeep: Option<HandlerRef>,
}

/// The kind of a phase.
#[derive(Debug, Clone, PartialEq)]
pub enum PhaseKind {
    /// A phase that runs a tree of handlers.
    Active {
        /// The tree to run. An active phase without a tree fails.
        tree: Option<Node>,
        /// The next phase after the tree completes. If `None`, the object stays in this phase.
        on_done: Option<String>,
        /// The next phase after the tree fails permanently or is canceled. If `None`, the object stays in this phase until a person
        /// intervenes.
        on_error: Option<String>,
    },
    /// A phase that is idle until one of these checks passes. The first match wins.
    Stable(Vec<Check>),
    /// A final phase.
    Terminal,
}

/// A conditional transition out of a stable phase.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The condition.
    pub when: When,
    /// The phase that follows.
    pub to: String,
}

/// The condition of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum When {
    /// A CEL expression over `object` is true.
    Expression(String),
    /// This handler ends with `done`.
    Handler(String),
}

/// The rule for errors with a given code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ErrorCode {
    /// Instructions for the person who must act, in Markdown.
    pub guidance: String,
    /// The remedy for the error.
    pub remedy: Remedy,
}

/// The way to recover from an error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Remedy {
    /// A person must act. The failure is fatal, regardless of what the handler reports.
    Manual,
    /// A remedy handler runs, and then the machine enters the failed handler again.
    Handler {
        /// The name of the handler in the module.
        handler: String,
        /// The maximum number of times that the remedy runs for one leaf. After that, the failure is fatal.
        attempts: u32,
    },
}

impl Machine {
    /// Creates a machine that knows no earlier declarations.
    #[must_use]
    pub fn new(
        initial: String,
        requeue_after: Duration,
        phases: Vec<Phase>,
        error_codes: BTreeMap<String, ErrorCode>,
    ) -> Self {
        let mut machine = Self {
            initial,
            requeue_after,
            phases,
            error_codes,
            digests: BTreeMap::new(),
            earlier_trees: BTreeMap::new(),
        };
        machine.digests = machine
            .flow_trees()
            .map(|(phase, digest, _)| (phase.to_owned(), digest))
            .collect();
        machine
    }

    /// Returns each phase whose tree has a flow, with the digest and the [stored form](Node::stored) of the tree. The caller must store
    /// these trees before an object enters a phase.
    pub fn flow_trees(&self) -> impl Iterator<Item = (&str, String, Document)> {
        self.phases.iter().filter_map(|phase| {
            let tree = self.tree(&phase.name)?;
            tree.flow()?;
            // No tree is nested too deeply to store, because its declaration would exceed its own depth limit first.
            let (digest, document) = tree.stored().ok()?;
            Some((phase.name.as_str(), digest, document))
        })
    }

    /// Returns whether any phase has an [upkeep](Phase::upkeep) handler.
    #[must_use]
    pub fn has_upkeep(&self) -> bool {
        self.phases.iter().any(|phase| phase.upkeep.is_some())
    }

    /// Registers a tree from an earlier declaration.
    pub fn register_tree(&mut self, digest: String, tree: Node) {
        self.earlier_trees.insert(digest, Arc::new(tree));
    }

    /// Returns the digest of the tree that this phase started with, if the machine does not know that tree.
    #[must_use]
    pub fn missing_tree<'s>(&self, phase: &str, root: &'s NodeState) -> Option<&'s str> {
        let digest = root.tree.as_deref()?;
        let is_known = self.digests.get(phase).is_some_and(|known| known == digest)
            || self.earlier_trees.contains_key(digest);
        (!is_known).then_some(digest)
    }

    /// Returns the digest of the tree that the machine currently declares for this phase.
    pub(super) fn digest(&self, phase: &str) -> Option<&str> {
        self.digests.get(phase).map(String::as_str)
    }

    /// Returns the phase with this name.
    #[must_use]
    pub fn phase(&self, name: &str) -> Option<&Phase> {
        self.phases.iter().find(|phase| phase.name == name)
    }

    /// Returns every handler that trees, checks, upkeep and remedies reference, each with its location for use in messages.
    #[must_use]
    pub fn handlers(&self) -> Vec<(String, HandlerName<'_>)> {
        let mut handlers = Vec::new();
        for phase in &self.phases {
            if let Some(upkeep) = &phase.upkeep {
                let location = format!("the upkeep of phase {:?}", phase.name);
                handlers.extend(upkeep.names().map(|name| (location.clone(), name)));
            }
            match &phase.kind {
                PhaseKind::Active { tree, .. } => {
                    let tree = tree.as_ref();
                    tree.into_iter()
                        .for_each(|tree| collect_handlers(tree, &tree.name, &mut handlers));
                }
                PhaseKind::Stable(checks) => {
                    let location = format!("an event of phase {:?}", phase.name);
                    handlers.extend(checks.iter().filter_map(|check| match &check.when {
                        When::Handler(handler) => {
                            Some((location.clone(), HandlerName::main(handler)))
                        }
                        When::Expression(_) => None,
                    }));
                }
                PhaseKind::Terminal => {}
            }
        }
        for (code, rule) in &self.error_codes {
            if let Remedy::Handler { handler, .. } = &rule.remedy {
                handlers.push((
                    format!("the remedy for {code:?}"),
                    HandlerName::main(handler),
                ));
            }
        }
        handlers
    }

    /// Returns the tree of a phase whose state is `root`. If the tree has a flow, this is the tree that the phase started with.
    #[must_use]
    pub fn tree_of(&self, phase: &str, root: Option<&NodeState>) -> Option<&Node> {
        match root.and_then(|root| root.tree.as_deref()) {
            Some(digest) if self.digest(phase) != Some(digest) => {
                self.earlier_trees.get(digest).map(Arc::as_ref)
            }
            _ => self.tree(phase),
        }
    }

    /// Returns the tree that the machine currently declares for the phase with this name.
    #[must_use]
    pub fn tree(&self, phase: &str) -> Option<&Node> {
        match &self.phase(phase)?.kind {
            PhaseKind::Active { tree, .. } => tree.as_ref(),
            PhaseKind::Stable(_) | PhaseKind::Terminal => None,
        }
    }
}

fn collect_handlers<'m>(node: &'m Node, path: &str, handlers: &mut Vec<(String, HandlerName<'m>)>) {
    if let NodeKind::Leaf { handler, .. } = &node.kind {
        handlers.extend(
            handler
                .names()
                .map(|name| (format!("the node {path:?}"), name)),
        );
    }
    for child in node.children() {
        collect_handlers(child, &[path, "/", &child.name].concat(), handlers);
    }
}
