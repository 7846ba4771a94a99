//! Validates trees of handlers and flows, and converts them to nodes. A *flow* is a named sequence of steps.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::handler::View;
use configurator_core::machine::tree::{
    Flow, Node, NodeKind, NodeRetry, RecoverFrom, WhenUnfinished,
};
use configurator_resource::machine::{
    FlowSpec, NodeRetrySpec, NodeSpec, RecoverFromSpec, ViewSpec, WhenUnfinishedSpec,
};
use serde_json::Value;

use super::hooks::with_hooks;
use super::{SharedFlows, positive_duration};
use crate::declaration::handler::{handler_ref, parameters};
use crate::declaration::{DeclarationError, MISSING_FLOW, check_duration, invalid_field};

/// The maximum nesting depth of trees and flows.
const MAX_DEPTH: usize = 16;
/// The maximum number of nodes in one phase, including the nodes of its flows.
const MAX_NODES: usize = 1000;

/// The current depth and size of the tree being validated.
#[derive(Default)]
struct TreeWalk {
    /// The flows that enclose the current node, outermost first.
    enclosing_flows: Vec<String>,
    depth: usize,
    nodes: usize,
}

impl TreeWalk {
    fn count(&mut self, path: &str, nodes: usize) -> Result<(), DeclarationError> {
        self.nodes += nodes;
        if self.nodes > MAX_NODES {
            let message = format!(
                "a phase can have at most {MAX_NODES} nodes, including the nodes of its flows"
            );
            return Err(invalid_field(path, &message));
        }
        Ok(())
    }
}

/// The flows that trees may use.
pub(super) struct Trees<'a> {
    inline: &'a BTreeMap<String, FlowSpec>,
    shared: &'a SharedFlows,
}

impl<'a> Trees<'a> {
    /// Creates a validator for trees that may use the Configurator's own flows and the shared flow resources.
    pub(super) fn new(inline: &'a BTreeMap<String, FlowSpec>, shared: &'a SharedFlows) -> Self {
        Self { inline, shared }
    }

    /// Checks the flow with this name.
    pub(super) fn check_flow(&self, name: &str) -> Result<(), DeclarationError> {
        let path = format!("spec.machine.flows[{name:?}]");
        self.flow(&path, name, &mut TreeWalk::default())?;
        Ok(())
    }

    /// Checks the tree with this root.
    pub(super) fn tree(&self, path: &str, root: &NodeSpec) -> Result<Node, DeclarationError> {
        self.node(path, root, &mut TreeWalk::default())
    }

    fn node(
        &self,
        path: &str,
        spec: &NodeSpec,
        walk: &mut TreeWalk,
    ) -> Result<Node, DeclarationError> {
        if walk.depth >= MAX_DEPTH {
            let message = format!("trees and flows are nested deeper than {MAX_DEPTH} levels");
            return Err(invalid_field(path, &message));
        }
        walk.count(path, 1)?;
        let kinds = [
            ("handler", spec.handler.is_some()),
            ("pipeline", spec.pipeline.is_some()),
            ("serial", spec.serial.is_some()),
            ("parallel", spec.parallel.is_some()),
            ("flow", spec.flow.is_some()),
        ];
        let kinds: Vec<&str> = kinds
            .iter()
            .filter(|(_, is_set)| *is_set)
            .map(|(name, _)| *name)
            .collect();
        match kinds.as_slice() {
            [_] => {}
            [] => {
                let message = "no handler: set handler, pipeline, serial, parallel or flow";
                return Err(invalid_field(path, message));
            }
            [_, second, ..] => {
                let message = format!(
                    "set only one of handler, pipeline, serial, parallel and flow; this node sets {}",
                    kinds.join(" and ")
                );
                return Err(invalid_field(&format!("{path}.{second}"), &message));
            }
        }
        let handler = handler_ref(
            &format!("{path}.pipeline"),
            spec.handler.as_deref(),
            spec.pipeline.as_deref(),
        )?;
        if spec.once && handler.is_none() {
            let message = "requires a handler: set it on the node that makes the requests";
            return Err(invalid_field(&format!("{path}.once"), message));
        }
        let kind = if let Some(handler) = handler {
            if spec.handler.as_deref() == Some("") {
                return Err(invalid_field(
                    &format!("{path}.handler"),
                    "must not be empty",
                ));
            }
            NodeKind::Leaf {
                handler,
                once: spec.once,
            }
        } else if let Some(flow) = &spec.flow {
            NodeKind::Flow(self.flow(&format!("{path}.flow"), flow, walk)?)
        } else if let Some(children) = &spec.serial {
            NodeKind::Serial(self.children(&format!("{path}.serial"), children, walk)?)
        } else {
            let children = spec.parallel.as_deref().unwrap_or_default();
            NodeKind::Parallel(self.children(&format!("{path}.parallel"), children, walk)?)
        };
        let name = spec
            .name
            .clone()
            .or_else(|| spec.handler.clone())
            .or_else(|| spec.flow.clone())
            .unwrap_or_default();
        if name.is_empty() || name.contains('/') {
            let message = match name.is_empty() {
                true => "a node needs a name".to_owned(),
                false => {
                    format!("the name {name:?} must not contain /, which separates names in a path")
                }
            };
            return Err(invalid_field(&format!("{path}.name"), &message));
        }
        let parameters = parameters(path, &spec.parameters)?;
        let timeout = spec
            .timeout
            .map(|timeout| positive_duration(&format!("{path}.timeout"), timeout))
            .transpose()?;
        Ok(Node {
            name,
            description: spec.description.clone(),
            view: match spec.view {
                ViewSpec::None => View::None,
                ViewSpec::CheckList => View::CheckList,
                ViewSpec::ObjectDetail => View::ObjectDetail,
            },
            parameters,
            retry: retry(&format!("{path}.retry"), &spec.retry)?,
            timeout,
            kind,
            hook: None,
        })
    }

    fn children(
        &self,
        path: &str,
        specs: &[Value],
        walk: &mut TreeWalk,
    ) -> Result<Vec<Node>, DeclarationError> {
        if specs.is_empty() {
            return Err(invalid_field(
                path,
                "invalid composite handler: it has no nodes",
            ));
        }
        walk.depth += 1;
        let mut nodes: Vec<Node> = Vec::with_capacity(specs.len());
        for (index, spec) in specs.iter().enumerate() {
            let path = format!("{path}[{index}]");
            // The API schema does not describe nested nodes.
            let spec: NodeSpec = configurator_resource::parse(spec)
                .map_err(|error| invalid_field(&path, &error.to_string()))?;
            let node = self.node(&path, &spec, walk)?;
            if nodes.iter().any(|other| other.name == node.name) {
                let message = format!(
                    "two sibling nodes are named {:?}; names must be unique",
                    node.name
                );
                return Err(invalid_field(&format!("{path}.name"), &message));
            }
            nodes.push(node);
        }
        walk.depth -= 1;
        Ok(nodes)
    }

    fn flow(
        &self,
        path: &str,
        name: &str,
        walk: &mut TreeWalk,
    ) -> Result<Arc<Flow>, DeclarationError> {
        let inline = self.inline.get_key_value(name);
        let found = match (inline, self.shared.get_key_value(name)) {
            (None, Some((key, Ok(spec)))) => Some((key, spec)),
            (None, Some((_, Err(error)))) => {
                return Err(invalid_field(
                    &format!("Flow {name:?}: {}", error.path),
                    &error.message,
                ));
            }
            _ => inline,
        };
        let Some((key, spec)) = found else {
            let message =
                format!("{MISSING_FLOW} {name:?} in spec.machine.flows, and no Flow has that name");
            return Err(invalid_field(path, &message));
        };
        if walk.enclosing_flows.contains(key) {
            let cycle = walk.enclosing_flows.iter().chain([key]).map(String::as_str);
            let cycle: Vec<&str> = cycle.collect();
            let message = format!("flows form a cycle: {}", cycle.join(" → "));
            return Err(invalid_field(path, &message));
        }
        let flow_path = match inline {
            Some(_) => format!("spec.machine.flows[{name:?}]"),
            None => format!("Flow {name:?}: spec"),
        };
        if let Some(other) = &spec.flow_name
            && inline.is_some()
            && other != name
        {
            let message = format!("the name {other:?} differs from the flow's key, {name:?}");
            return Err(invalid_field(&format!("{flow_path}.flowName"), &message));
        }
        let (field, steps) = match (&spec.serial, &spec.steps) {
            (Some(serial), None) => ("serial", serial.clone()),
            (None, Some(steps)) => ("steps", steps.iter().map(step).collect()),
            (None, None) => {
                return Err(invalid_field(
                    &flow_path,
                    "a flow needs steps: set serial or steps",
                ));
            }
            (Some(_), Some(_)) => {
                return Err(invalid_field(
                    &format!("{flow_path}.steps"),
                    "set serial or steps, not both",
                ));
            }
        };
        let recover_from = match (spec.recover_from, spec.recover_from_first_step) {
            (Some(RecoverFromSpec::FailedStep), Some(true))
            | (Some(RecoverFromSpec::FirstStep), Some(false)) => {
                let message = "contradicts recoverFrom: leave one of them out";
                return Err(invalid_field(
                    &format!("{flow_path}.recoverFromFirstStep"),
                    message,
                ));
            }
            (Some(RecoverFromSpec::FirstStep), _) | (None, Some(true)) => RecoverFrom::FirstStep,
            (Some(RecoverFromSpec::FailedStep) | None, _) => RecoverFrom::FailedStep,
        };
        walk.enclosing_flows.push(key.clone());
        let mut steps = self.children(&format!("{flow_path}.{field}"), &steps, walk)?;
        if let Some(hooks) = &spec.hooks {
            let (path, declared) = (format!("{flow_path}.hooks"), steps.len());
            steps = with_hooks(&path, key, hooks, steps)?;
            walk.count(&path, steps.len() - declared)?;
        }
        walk.enclosing_flows.pop();
        Ok(Arc::new(Flow {
            name: key.clone(),
            recover_from,
            when_unfinished: match spec.when_unfinished {
                WhenUnfinishedSpec::Finish => WhenUnfinished::Finish,
                WhenUnfinishedSpec::Cancel => WhenUnfinished::Cancel,
                WhenUnfinishedSpec::Refuse => WhenUnfinished::Refuse,
            },
            steps,
        }))
    }
}

/// Defaults the handler of a step to the step's name.
fn step(step: &Value) -> Value {
    let mut step = step.clone();
    if let Value::Object(fields) = &mut step {
        const WORK_FIELDS: [&str; 6] = [
            "handler",
            "className",
            "pipeline",
            "serial",
            "parallel",
            "flow",
        ];
        if !WORK_FIELDS.iter().any(|name| fields.contains_key(*name))
            && let Some(name) = fields.get("stepName").cloned()
        {
            fields.insert("handler".into(), name);
        }
    }
    step
}

fn retry(path: &str, spec: &NodeRetrySpec) -> Result<NodeRetry, DeclarationError> {
    if spec.threshold == Some(0) {
        return Err(invalid_field(
            &format!("{path}.threshold"),
            "must be at least 1: the first attempt counts",
        ));
    }
    let delay = spec
        .delay
        .map(|delay| check_duration(&format!("{path}.delay"), delay));
    Ok(NodeRetry {
        threshold: spec.threshold,
        delay: delay.transpose()?,
    })
}
