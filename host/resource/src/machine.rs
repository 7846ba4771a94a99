//! A state machine: its phases, trees of handlers, flows, error codes, and the storage of its state.

use std::collections::BTreeMap;

use kube::KubeSchema;
use kube::core::Duration;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::PipelineStepSpec;

/// A state machine. Each object is in one of the phases. The host stores the object's progress until the object reaches a terminal phase.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Default)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("self.phases.all(p, self.phases.exists_one(q, q.name == p.name))")
        .message("phase names must be unique")
        .field_path(".phases")
)]
pub struct MachineSpec {
    /// The phase of a new object. Defaults to the first phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initial_phase: Option<String>,
    /// The phases.
    #[schemars(length(min = 1, max = 64))]
    pub phases: Vec<PhaseSpec>,
    /// Flows that phases use by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flows: BTreeMap<String, FlowSpec>,
    /// The policies for handler errors, by error code.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub error_codes: BTreeMap<String, ErrorCodeSpec>,
    /// The delay before the host retries a non-fatal failure. Defaults to 1m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub requeue_after: Option<Duration>,
    /// The storage settings for an object's state. By default, the host stores the state in the object's status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<StateSpec>,
    /// The module that continues a phase in progress when you roll out a new module. Defaults to the new module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module_upgrade: Option<ModuleUpgradeSpec>,
    /// The maximum time that the host may delay storing the state while handlers run one after another. After a crash, the host repeats the
    /// handler invocations whose results it had not stored. Defaults to 0s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub checkpoint_interval: Option<Duration>,
}

/// The module that continues a phase in progress when you roll out a new module.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum ModuleUpgradeSpec {
    /// The next handler invocation uses the new module.
    #[default]
    NextEntry,
    /// All handler invocations in a phase use the module that the phase started with.
    Pinned,
}

/// The storage settings for an object's state.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct StateSpec {
    /// The storage location of the state. `Status` requires a kind of your own whose schema has the fields named by `phasePath`, `statePath`
    /// and `mementoPath`.
    #[serde(default, rename = "in")]
    pub place: StatePlaceSpec,
    /// The field that holds the name of the phase. Applies only with `in: Status`.
    #[serde(default = "default_phase_path")]
    pub phase_path: String,
    /// The field that holds the progress of the nodes. Applies only with `in: Status`.
    #[serde(default = "default_state_path")]
    pub state_path: String,
    /// The field that holds the memento, which only the host reads. The memento is the stored state with a keyed checksum. Applies only
    /// with `in: Status`.
    #[serde(default = "default_memento_path")]
    pub memento_path: String,
}

/// The storage location of an object's state.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum StatePlaceSpec {
    /// The object's status.
    #[default]
    Status,
    /// A ConfigMap in the object's namespace. Deleting the object also deletes the ConfigMap.
    ConfigMap,
    /// The config store.
    ConfigStore,
}

/// A phase of a machine. It has a tree of handlers, or is stable or terminal.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Default)]
#[serde(rename_all = "camelCase")]
pub struct PhaseSpec {
    /// The name of the phase. Must be unique in the machine.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// The name of the handler to call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler: Option<String>,
    /// A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
    /// host executes the plan after the last handler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub pipeline: Option<Vec<PipelineStepSpec>>,
    /// Nodes that run one after another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "nodes_schema")]
    pub serial: Option<Vec<Value>>,
    /// Nodes that run concurrently.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "nodes_schema")]
    pub parallel: Option<Vec<Value>>,
    /// The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow: Option<String>,
    /// If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
    /// to continue.
    #[serde(default, skip_serializing_if = "is_default")]
    pub once: bool,
    /// The next phase when the work is done. If unset, the object stays in this phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_done: Option<String>,
    /// The next phase when the work fails permanently or is canceled. If unset, the object stays in this phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_error: Option<String>,
    /// Phases that the handlers of this phase may choose as `next`. You must list a phase here if an object cannot reach it in any other
    /// way.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<String>,
    /// If true, the object waits in this phase until one of the `events` occurs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub stable: bool,
    /// If true, the object leaves this phase only by a Restart Command.
    #[serde(default, skip_serializing_if = "is_default")]
    pub terminal: bool,
    /// The events that end a stable phase. The first matching event in the list determines the next phase.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<CheckSpec>,
    /// The handler that returns the object's desired set (the objects that should exist for it) in a stable or terminal phase. The host
    /// keeps these objects in their desired state. If unset, the host reports changes by other clients, but does not repair them. Requires
    /// `spec.sets`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upkeep: Option<String>,
    /// A pipeline to use instead of `upkeep`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub upkeep_pipeline: Option<Vec<PipelineStepSpec>>,
    /// A human-readable description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// The display style of the phase. Defaults to None.
    #[serde(default, skip_serializing_if = "is_default")]
    pub view: ViewSpec,
    /// Parameters for the handlers of this phase. They override `spec.parameters`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(schema_with = "any_object")]
    pub parameters: BTreeMap<String, Value>,
    /// The retry policy for handler failures.
    #[serde(default, skip_serializing_if = "is_default")]
    pub retry: NodeRetrySpec,
    /// The maximum duration of the phase, including waits and retries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub timeout: Option<Duration>,
}

/// A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(transform = allow_unknown_fields)]
pub struct NodeSpec {
    /// The name of the node, unique among its siblings. Defaults to the name of the handler or flow.
    #[serde(default, alias = "stepName", skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The name of the handler to call.
    #[serde(default, alias = "className", skip_serializing_if = "Option::is_none")]
    pub handler: Option<String>,
    /// A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
    /// host executes the plan after the last handler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub pipeline: Option<Vec<PipelineStepSpec>>,
    /// Nodes that run one after another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "any_nodes")]
    pub serial: Option<Vec<Value>>,
    /// Nodes that run concurrently.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "any_nodes")]
    pub parallel: Option<Vec<Value>>,
    /// The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow: Option<String>,
    /// If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
    /// to continue.
    #[serde(default, skip_serializing_if = "is_default")]
    pub once: bool,
    /// A human-readable description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// The display style of the node. Defaults to None.
    #[serde(default, skip_serializing_if = "is_default")]
    pub view: ViewSpec,
    /// Parameters for the handlers. They override the parameters of the parent node.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(schema_with = "any_object")]
    pub parameters: BTreeMap<String, Value>,
    /// The retry policy for handler failures.
    #[serde(default, skip_serializing_if = "is_default")]
    pub retry: NodeRetrySpec,
    /// The maximum duration of the node, including waits and retries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub timeout: Option<Duration>,
}

/// An event that ends a stable phase. Set either `when` or `handler`.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct CheckSpec {
    /// A CEL expression over `object`. The event occurs when the expression is true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<String>,
    /// A handler. The event occurs when the handler returns `done`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler: Option<String>,
    /// The next phase.
    #[schemars(length(min = 1))]
    pub to: String,
}

/// The display style of a node.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum ViewSpec {
    /// The node has no display of its own.
    #[default]
    None,
    /// A list of checks.
    CheckList,
    /// Details of objects.
    ObjectDetail,
}

/// The retry policy for non-fatal failures.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(transform = allow_unknown_fields)]
pub struct NodeRetrySpec {
    /// The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
    /// threshold, retries are unlimited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub threshold: Option<u32>,
    /// The delay before the next attempt. Defaults to the value of the parent node, and then to `spec.machine.requeueAfter`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub delay: Option<Duration>,
}

/// A named sequence of steps, in `spec.machine.flows` or in a Flow resource.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Default)]
#[serde(rename_all = "camelCase")]
pub struct FlowSpec {
    /// The name of the flow. Defaults to the key in `spec.machine.flows` or the name of the resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow_name: Option<String>,
    /// The step at which an interrupted flow resumes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recover_from: Option<RecoverFromSpec>,
    /// An alternative to `recoverFrom`. True means `FirstStep`, and false means `FailedStep`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recover_from_first_step: Option<bool>,
    /// The action to take when the flow is about to start while another flow is unfinished. Defaults to Finish.
    #[serde(default, skip_serializing_if = "is_default")]
    pub when_unfinished: WhenUnfinishedSpec,
    /// The steps. Set either this or `steps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "nodes_schema")]
    pub serial: Option<Vec<Value>>,
    /// The steps. Each step has a `stepName`, and names its handler in `className`, which defaults to `stepName`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "steps_schema")]
    pub steps: Option<Vec<Value>>,
    /// Handlers that run around the flow and its steps. They receive the parameter `hook`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hooks: Option<Box<HooksSpec>>,
}

/// The hooks of a flow.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct HooksSpec {
    /// The handler that runs before the first step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_start: Option<String>,
    /// The handler that runs before each step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_step: Option<String>,
    /// The handler that runs after each step that is done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_step: Option<String>,
    /// The handler that runs after the last step is done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_end: Option<String>,
    /// The handler that runs when the flow fails permanently or is canceled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_failure: Option<String>,
}

/// The step at which an interrupted flow resumes.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum RecoverFromSpec {
    /// The step that failed.
    #[default]
    FailedStep,
    /// The first step.
    FirstStep,
}

/// The action to take when a flow is about to start on an object that has an unfinished flow.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum WhenUnfinishedSpec {
    /// The host resumes the unfinished flow. The new flow starts afterward.
    #[default]
    Finish,
    /// The host cancels the unfinished flow.
    Cancel,
    /// The new flow does not start.
    Refuse,
}

/// The policy for errors that have a given code.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct ErrorCodeSpec {
    /// Guidance on how to resolve the error, in Markdown. It appears in the status, in Events and in the output of the `configurator`
    /// program.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub guidance: String,
    /// The action that resolves the error. Defaults to Manual.
    #[serde(default, skip_serializing_if = "is_default")]
    pub action: ErrorActionSpec,
    /// The remediation handler for the action Remediate. It runs before the host retries the failed handler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler: Option<String>,
    /// The maximum number of times that the remediation handler runs for one failing handler or pipeline. After that, you
    /// must resolve the error yourself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub attempts: Option<u32>,
}

/// The action that resolves an error.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum ErrorActionSpec {
    /// You must resolve the error yourself. The failure is permanent.
    #[default]
    Manual,
    /// A handler remediates the error.
    Remediate,
}

/// Returns the schema of a list of nodes. CRD schemas cannot be recursive, so the schema describes only the first level, and the host
/// validates nested nodes.
fn nodes_schema(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": "array", "nullable": true, "items": NodeSpec::json_schema(generator)})
}

fn steps_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut node = NodeSpec::json_schema(generator);
    let name =
        json_schema!({"type": "string", "nullable": true, "description": "The same as `name`."});
    let handler = json_schema!({"type": "string", "nullable": true, "description": "The same as `handler`. Defaults to `stepName`."});
    if let Some(Value::Object(properties)) = node.get_mut("properties") {
        properties.insert("stepName".into(), name.into());
        properties.insert("className".into(), handler.into());
    }
    json_schema!({"type": "array", "nullable": true, "items": node})
}

fn any_nodes(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "nullable": true,
        "items": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
    })
}

pub(super) fn any_object(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
}

/// Removes `additionalProperties` from a schema, because the API server prunes unknown fields itself.
pub(super) fn allow_unknown_fields(schema: &mut Schema) {
    schema.remove("additionalProperties");
}

/// Returns whether a value is the default. Serde skips the default, because a default inside a list item would make `kubectl apply`
/// see a change every time.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn default_phase_path() -> String {
    ".status.phase".into()
}
fn default_state_path() -> String {
    ".status.state".into()
}
fn default_memento_path() -> String {
    ".status.memento".into()
}

impl Default for StateSpec {
    fn default() -> Self {
        Self {
            place: StatePlaceSpec::default(),
            phase_path: default_phase_path(),
            state_path: default_state_path(),
            memento_path: default_memento_path(),
        }
    }
}
