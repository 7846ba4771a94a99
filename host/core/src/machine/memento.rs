//! The stored form of the state of a [machine](crate::machine).
//!
//! The public part is for people and other programs. Its shape follows the original design of the phase machine. This part holds the
//! phase and, for each phase, a node `{done, startTime, endTime, failed, error, fatal, state}`, where `state` maps names to child nodes. It
//! consists of strings and booleans, which every server returns unchanged. The engine's private part is a separate string, because handler
//! data must round-trip byte for byte.
//!
//! A node also has display-only fields: `description`, `view`, `progress`, `details`, and the `guidance` for its failure. The engine
//! regenerates them on each write and never reads them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::phase::Machine;
use super::state::{LeafState, NodeState, State};
use super::tree::Node;
use crate::document::{Document, DocumentError};
use crate::handler::View;

/// The display-only fields of a node.
const DISPLAY_FIELDS: [&str; 5] = ["description", "view", "progress", "details", "guidance"];

/// A state as the host stores it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Memento {
    /// The phase.
    pub phase: String,
    /// The state of each phase's tree, by phase, including the display-only fields.
    pub nodes: Value,
    /// The engine's private state. Store it as a string.
    pub engine: Document,
}

/// The engine's private state.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Engine {
    machine: State,
    /// The state of each leaf, by path.
    leaves: BTreeMap<String, LeafState>,
    /// The digest of the tree that each phase started with, by phase.
    trees: BTreeMap<String, String>,
    /// The digest of the module that each phase started with, by phase.
    modules: BTreeMap<String, String>,
}

/// A borrowed [`Engine`], for serialization.
#[derive(Serialize)]
struct EngineRef<'s> {
    machine: &'s State,
    leaves: BTreeMap<String, &'s LeafState>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    trees: BTreeMap<&'s str, &'s str>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    modules: BTreeMap<&'s str, &'s str>,
}

/// The error for an unreadable stored state.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the stored {part} cannot be read: {message}")]
pub struct MementoError {
    /// The unreadable part: `nodes` or `engine`.
    pub part: &'static str,
    /// The description of the problem.
    pub message: String,
}

impl Memento {
    /// Returns the stored form of a state of this machine, and [the nodes that its seal covers](Self::sealed_nodes).
    ///
    /// # Errors
    /// Fails if the trees are nested too deeply for a document.
    pub fn of(machine: &Machine, state: &State) -> Result<(Self, Document), DocumentError> {
        let mut leaves = BTreeMap::new();
        for (phase, root) in &state.nodes {
            collect_leaves(root, phase, &mut leaves);
        }
        let roots = || state.nodes.iter().map(|(phase, root)| (&**phase, root));
        let trees = roots().filter_map(|(phase, root)| Some((phase, root.tree.as_deref()?)));
        let modules = roots().filter_map(|(phase, root)| Some((phase, root.module.as_deref()?)));
        let engine = EngineRef {
            machine: state,
            leaves,
            trees: trees.collect(),
            modules: modules.collect(),
        };
        let sealed = Self::sealed_nodes(state)?;
        let mut nodes = sealed.to_value();
        add_display_fields(machine, state, &mut nodes);
        let memento = Self {
            phase: state.phase.clone(),
            nodes,
            engine: Document::of(&engine)?,
        };
        Ok((memento, sealed))
    }

    /// Returns the nodes without their display-only fields. The seal of a state is a keyed checksum that covers these nodes, the phase and
    /// [`engine`](Self::engine).
    ///
    /// # Errors
    /// Fails if the trees are nested too deeply for a document.
    pub fn sealed_nodes(state: &State) -> Result<Document, DocumentError> {
        Document::of(&state.nodes)
    }

    /// Restores the state.
    ///
    /// # Errors
    /// Fails if the memento is not a valid stored state.
    pub fn into_state(self) -> Result<State, MementoError> {
        let unreadable = |part: &'static str| {
            move |error: serde_json::Error| MementoError {
                part,
                message: error.to_string(),
            }
        };
        let mut nodes = self.nodes;
        strip_display_fields(&mut nodes);
        let mut nodes: BTreeMap<String, NodeState> =
            serde_json::from_value(nodes).map_err(unreadable("nodes"))?;
        let engine: Engine =
            serde_json::from_str(self.engine.as_str()).map_err(unreadable("engine"))?;
        let no_node = |path: &str| MementoError {
            part: "engine",
            message: format!("there is no node {path:?}"),
        };
        for (path, leaf) in engine.leaves {
            let node = State::node_mut(&mut nodes, &path).ok_or_else(|| no_node(&path))?;
            node.leaf = leaf;
        }
        for (phase, digest) in engine.trees {
            let root = nodes.get_mut(&phase).ok_or_else(|| no_node(&phase))?;
            root.tree = Some(digest);
        }
        for (phase, digest) in engine.modules {
            let root = nodes.get_mut(&phase).ok_or_else(|| no_node(&phase))?;
            root.module = Some(digest);
        }
        Ok(State {
            phase: self.phase,
            nodes,
            ..engine.machine
        })
    }
}

fn collect_leaves<'s>(
    node: &'s NodeState,
    path: &str,
    leaves: &mut BTreeMap<String, &'s LeafState>,
) {
    if node.leaf != LeafState::default() {
        leaves.insert(path.to_owned(), &node.leaf);
    }
    for (name, child) in &node.children {
        collect_leaves(child, &[path, "/", name].concat(), leaves);
    }
}

/// Adds the display-only fields.
fn add_display_fields(machine: &Machine, state: &State, nodes: &mut Value) {
    for (phase, root) in &state.nodes {
        if let Some(tree) = machine.tree_of(phase, Some(root))
            && let Some(Value::Object(fields)) = nodes.get_mut(phase)
        {
            add_node_display_fields(machine, tree, root, fields);
        }
    }
}

fn add_node_display_fields(
    machine: &Machine,
    node: &Node,
    state: &NodeState,
    fields: &mut Map<String, Value>,
) {
    if !node.description.is_empty() {
        fields.insert("description".into(), node.description.clone().into());
    }
    let view = match node.view {
        View::None => None,
        View::CheckList => Some("CheckList"),
        View::ObjectDetail => Some("ObjectDetail"),
    };
    fields.extend(view.map(|view| ("view".into(), view.into())));
    if let Some(progress) = &state.leaf.progress {
        let progress =
            serde_json::json!({"percent": progress.percent, "message": progress.message});
        fields.insert("progress".into(), progress);
    }
    if let Some(details) = state.leaf.handler_details() {
        fields.insert("details".into(), details.to_value());
    }
    let code = state.errors.first().and_then(|error| error.code.as_ref());
    if node.is_leaf()
        && let Some(rule) = code.and_then(|code| machine.error_codes.get(code))
        && !rule.guidance.is_empty()
    {
        fields.insert("guidance".into(), rule.guidance.clone().into());
    }
    let Some(Value::Object(children)) = fields.get_mut("state") else {
        return;
    };
    for child in node.children() {
        if let Some(state) = state.children.get(&child.name)
            && let Some(Value::Object(fields)) = children.get_mut(&child.name)
        {
            add_node_display_fields(machine, child, state, fields);
        }
    }
}

/// Removes the display-only fields from a map of nodes by name.
fn strip_display_fields(nodes: &mut Value) {
    let Value::Object(nodes) = nodes else {
        return;
    };
    for node in nodes.values_mut() {
        if let Value::Object(fields) = node {
            fields.retain(|name, _| !DISPLAY_FIELDS.contains(&name.as_str()));
            if let Some(children) = fields.get_mut("state") {
                strip_display_fields(children);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn memento(nodes: &str, engine: &str) -> Memento {
        Memento {
            phase: "Work".into(),
            nodes: serde_json::from_str(nodes).unwrap(),
            engine: Document::parse(engine.to_owned()).unwrap(),
        }
    }

    #[test]
    fn an_invalid_state_is_reported_with_the_error_location() {
        for (nodes, engine, message) in [
            (
                "[]",
                "{}",
                "the stored nodes cannot be read: invalid type: sequence, expected a map",
            ),
            (
                r#"{"Work":{"done":"yes"}}"#,
                "{}",
                "the stored nodes cannot be read: invalid type: string \"yes\", expected a boolean",
            ),
            (
                r#"{"Work":{"gone":true}}"#,
                "{}",
                "the stored nodes cannot be read: unknown field `gone`",
            ),
            (
                r#"{"Work":{"startTime":"today"}}"#,
                "{}",
                "the stored nodes cannot be read: failed to parse",
            ),
            (
                "{}",
                r#"{"machine":{"token":-1}}"#,
                "the stored engine cannot be read: invalid value: integer `-1`, expected u64",
            ),
            (
                "{}",
                r#"{"leaves":{"Work/a":{}}}"#,
                "the stored engine cannot be read: there is no node \"Work/a\"",
            ),
            (
                "{}",
                r#"{"trees":{"Work":"0"}}"#,
                "the stored engine cannot be read: there is no node \"Work\"",
            ),
            (
                "{}",
                r#"{"modules":{"Work":"0"}}"#,
                "the stored engine cannot be read: there is no node \"Work\"",
            ),
        ] {
            let error = memento(nodes, engine).into_state().unwrap_err().to_string();
            assert!(error.starts_with(message), "{error}");
        }
        assert_eq!(memento("{}", "{}").into_state().unwrap().phase, "Work");
    }

    #[test]
    fn the_module_of_a_phase_is_kept() {
        let engine = r#"{"modules":{"Work":"sha256:0"}}"#;
        let state = memento(r#"{"Work":{"done":false}}"#, engine).into_state();
        let state = state.unwrap();
        assert_eq!(state.nodes["Work"].module.as_deref(), Some("sha256:0"));
        let machine = Machine::new("Work".into(), Duration::ZERO, Vec::new(), BTreeMap::new());
        let (again, _) = Memento::of(&machine, &state).unwrap();
        assert_eq!(again.into_state().unwrap(), state);
    }
}
