//! The tree of handlers that runs in a phase of a [machine](crate::machine).

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::digest::digest_of;
use crate::document::{Document, DocumentError};
use crate::handler::View;
use crate::pipeline::HandlerRef;

/// A node of the tree. Siblings have distinct names. A name is not empty and contains no `/`.
///
/// Hosts store a node in its serialized form. See [`stored`](Self::stored).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Node {
    /// The name of the node. A root is named after its phase. By default, a leaf is named after its handler.
    pub name: String,
    /// The human-readable description.
    pub description: String,
    /// The view that displays the node.
    pub view: View,
    /// The parameters, which override those of the parent node.
    pub parameters: Option<Document>,
    /// The retry settings for the leaves in this node.
    pub retry: NodeRetry,
    /// The total time limit, including waits and retries. When it expires, the node fails permanently.
    pub timeout: Option<Duration>,
    /// The kind and content of the node.
    pub kind: NodeKind,
    /// Set if the node is a hook of the enclosing flow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hook: Option<Hook>,
}

/// The kind of a hook. A hook is a leaf among the steps of a flow. The arguments and results of the steps bypass it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Hook {
    /// The hook runs at its position, like a step.
    Inline,
    /// The hook runs only after the flow is interrupted, and its result does not affect the flow's.
    Failure,
}

/// The kind and content of a node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum NodeKind {
    /// One handler, or one pipeline.
    Leaf {
        /// The handler or the pipeline.
        handler: HandlerRef,
        /// True if the host sends the leaf's requests at most once.
        once: bool,
    },
    /// Children that run one after another. Execution stops at the first child that is not done or has failed.
    Serial(Vec<Node>),
    /// Children that run concurrently. When one fails permanently, the machine cancels the unfinished children.
    Parallel(Vec<Node>),
    /// A named tree.
    #[serde(with = "shared")]
    Flow(Arc<Flow>),
}

/// A serial tree with a name, which several phases and Configurators can use.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Flow {
    /// The name of the flow.
    pub name: String,
    /// The point from which the flow resumes.
    pub recover_from: RecoverFrom,
    /// The policy for starting this flow while another flow is unfinished.
    pub when_unfinished: WhenUnfinished,
    /// The steps, which run one after another.
    pub steps: Vec<Node>,
}

/// The point from which a flow resumes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum RecoverFrom {
    /// Resume at the step that failed.
    #[default]
    FailedStep,
    /// Resume at the first step, as if no step had completed.
    FirstStep,
}

/// The policy for an unfinished flow when a new flow is about to start on the same object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum WhenUnfinished {
    /// Resume the unfinished flow. After it completes, start the new flow.
    #[default]
    Finish,
    /// Abandon the unfinished flow.
    Cancel,
    /// Do not start the new flow.
    Refuse,
}

/// The retry settings for non-fatal failures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeRetry {
    /// The number of consecutive failures after which the failure is fatal. `None` inherits from the parent node. If no ancestor sets it,
    /// retries are unlimited.
    pub threshold: Option<u32>,
    /// The delay before the next attempt. `None` inherits from the parent node. If no ancestor sets it, the machine's `requeue_after`
    /// applies.
    pub delay: Option<Duration>,
}

impl NodeRetry {
    /// Returns these settings, with unset values inherited from `parent`.
    #[must_use]
    pub(crate) fn inherit_from(self, parent: Self) -> Self {
        Self {
            threshold: self.threshold.or(parent.threshold),
            delay: self.delay.or(parent.delay),
        }
    }
}

impl Node {
    /// Creates a node with this name and kind, and default settings.
    #[must_use]
    pub fn new(name: impl Into<String>, kind: NodeKind) -> Self {
        Self {
            name: name.into(),
            description: String::new(),
            view: View::None,
            parameters: None,
            retry: NodeRetry::default(),
            timeout: None,
            kind,
            hook: None,
        }
    }

    /// Returns the tree's digest, together with the tree's stored form. See [`digest_of`].
    ///
    /// # Errors
    /// Fails if the tree is nested too deeply for a document.
    pub fn stored(&self) -> Result<(String, Document), DocumentError> {
        let document = Document::of(self)?;
        Ok((digest_of([document.as_str().as_bytes()]), document))
    }

    /// Restores the tree with this digest from its stored form. Returns `None` if the stored form does not match the digest, or if this
    /// version of the program cannot parse it.
    #[must_use]
    pub fn restored(digest: &str, text: &str) -> Option<Self> {
        let matches = digest_of([text.as_bytes()]) == digest;
        matches.then(|| serde_json::from_str(text).ok()).flatten()
    }

    /// Creates a leaf that is named after its handler.
    #[must_use]
    pub fn leaf(handler: impl Into<String>) -> Self {
        let handler = handler.into();
        Self::new(
            handler.clone(),
            NodeKind::Leaf {
                handler: HandlerRef::Named(handler),
                once: false,
            },
        )
    }

    /// Returns the children in order. A leaf has no children.
    #[must_use]
    pub fn children(&self) -> &[Self] {
        match &self.kind {
            NodeKind::Leaf { .. } => &[],
            NodeKind::Serial(children) | NodeKind::Parallel(children) => children,
            NodeKind::Flow(flow) => &flow.steps,
        }
    }

    /// Returns the children that must be done for this node to be done: all except a failure hook.
    pub(super) fn required_children(&self) -> impl Iterator<Item = &Self> {
        self.children()
            .iter()
            .filter(|child| !child.is_failure_hook())
    }

    pub(super) fn is_failure_hook(&self) -> bool {
        self.hook == Some(Hook::Failure)
    }

    /// Returns whether the children run concurrently.
    #[must_use]
    pub fn is_parallel(&self) -> bool {
        matches!(self.kind, NodeKind::Parallel(_))
    }

    /// Returns whether the node is a leaf.
    #[must_use]
    pub fn is_leaf(&self) -> bool {
        matches!(self.kind, NodeKind::Leaf { .. })
    }

    /// Returns the node at this path. The path starts with this node's name.
    #[must_use]
    pub fn at(&self, path: &str) -> Option<&Self> {
        path.split('/').skip(1).try_fold(self, |node, name| {
            node.children().iter().find(|child| child.name == name)
        })
    }

    /// Returns the paths of the leaves that pass arguments to the leaf at `path`, or `None` if that leaf does not exist. `path` starts with
    /// this node's name. `predecessors` lists the leaves that pass arguments to this node.
    #[must_use]
    pub fn predecessors(&self, path: &str, predecessors: Vec<String>) -> Option<Vec<String>> {
        self.predecessors_in(&self.name, path, predecessors)
    }

    fn predecessors_in(
        &self,
        own_path: &str,
        path: &str,
        mut predecessors: Vec<String>,
    ) -> Option<Vec<String>> {
        if self.is_leaf() {
            return (own_path == path).then_some(predecessors);
        }
        for child in self.children() {
            let child_path = [own_path, "/", &child.name].concat();
            if is_within(path, &child_path) {
                return child.predecessors_in(&child_path, path, predecessors);
            }
            if !self.is_parallel() && child.hook.is_none() {
                predecessors = child.last_leaves_in(&child_path);
            }
        }
        None
    }

    /// Returns the paths of the leaves that may run concurrently with the leaf at `path`.
    #[must_use]
    pub fn concurrent_leaves(&self, path: &str) -> Vec<String> {
        let mut concurrent_leaves = Vec::new();
        self.collect_concurrent(&self.name, path, &mut concurrent_leaves);
        concurrent_leaves
    }

    fn collect_concurrent(&self, own_path: &str, path: &str, concurrent_leaves: &mut Vec<String>) {
        for child in self.children() {
            let child_path = [own_path, "/", &child.name].concat();
            if is_within(path, &child_path) {
                child.collect_concurrent(&child_path, path, concurrent_leaves);
            } else if self.is_parallel() {
                child.collect_leaves(&child_path, concurrent_leaves);
            }
        }
    }

    fn collect_leaves(&self, own_path: &str, leaves: &mut Vec<String>) {
        if self.is_leaf() {
            leaves.push(own_path.to_owned());
        }
        for child in self.children() {
            child.collect_leaves(&[own_path, "/", &child.name].concat(), leaves);
        }
    }

    /// Returns the paths of the leaves that pass arguments to this node's successor.
    #[must_use]
    pub fn last_leaves(&self) -> Vec<String> {
        self.last_leaves_in(&self.name)
    }

    fn last_leaves_in(&self, own_path: &str) -> Vec<String> {
        let last_of_child =
            |child: &Self| child.last_leaves_in(&[own_path, "/", &child.name].concat());
        match &self.kind {
            NodeKind::Leaf { .. } => vec![own_path.to_owned()],
            NodeKind::Parallel(children) => children.iter().flat_map(last_of_child).collect(),
            NodeKind::Serial(_) | NodeKind::Flow(_) => self
                .children()
                .iter()
                .rfind(|child| child.hook.is_none())
                .map(last_of_child)
                .unwrap_or_default(),
        }
    }

    /// Returns the first flow of the tree, in declaration order.
    #[must_use]
    pub fn flow(&self) -> Option<&Arc<Flow>> {
        match &self.kind {
            NodeKind::Flow(flow) => Some(flow),
            _ => self.children().iter().find_map(Self::flow),
        }
    }
}

/// Returns whether `path` is the path of `node` or of one of its descendants.
fn is_within(path: &str, node: &str) -> bool {
    let rest = path.strip_prefix(node);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Serializes a flow that several trees share.
mod shared {
    use std::sync::Arc;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::Flow;

    pub(super) fn serialize<S: Serializer>(
        flow: &Arc<Flow>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        Flow::serialize(flow, serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Arc<Flow>, D::Error> {
        Flow::deserialize(deserializer).map(Arc::new)
    }
}
