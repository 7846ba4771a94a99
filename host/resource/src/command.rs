//! The Command resource, with which a person or another controller controls a machine.

use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::machine::RecoverFromSpec;

/// Controls the state machine of one object. Create the Command in the object's namespace, or in `default` for a cluster-scoped object. A
/// Command is immutable, and takes effect only once.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[kube(
    group = "configurator.dev",
    version = "v1alpha1",
    kind = "Command",
    plural = "commands",
    shortname = "cfgrcmd",
    category = "cfgrs",
    doc = "Controls the state machine of one object. A Command is immutable, and takes effect only once.",
    namespaced,
    status = "CommandStatus",
    printcolumn = r#"{"name":"Configurator","type":"string","jsonPath":".spec.configurator.name"}"#,
    printcolumn = r#"{"name":"Object","type":"string","jsonPath":".spec.target.name"}"#,
    printcolumn = r#"{"name":"Verb","type":"string","jsonPath":".spec.verb"}"#,
    printcolumn = r#"{"name":"Requester","type":"string","jsonPath":".spec.requestedBy"}"#,
    printcolumn = r#"{"name":"Phase","type":"string","jsonPath":".status.phase"}"#,
    printcolumn = r#"{"name":"Message","type":"string","priority":1,"jsonPath":".status.message"}"#,
    printcolumn = r#"{"name":"Age","type":"date","jsonPath":".metadata.creationTimestamp"}"#
)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("self == oldSelf").message("a Command cannot be changed: create another one"),
    validation = Rule::new("self.verb != 'Signal' || has(self.signal)")
        .message("the verb Signal needs a signal name; set spec.signal.name").field_path(".signal"),
    validation = Rule::new("self.verb != 'Skip' || has(self.skip)")
        .message("the verb Skip needs a node and a reason; set spec.skip").field_path(".skip")
)]
pub struct CommandSpec {
    /// The Configurator that runs the object's machine.
    pub configurator: ConfiguratorReference,
    /// The object to control.
    pub target: CommandTarget,
    /// The action to take.
    pub verb: CommandVerb,
    /// The user who makes the request. The admission policy `configurator-commands` checks that this is the user who creates the Command,
    /// and that the user may use the verb. Without that policy, the host shows the user as unverified.
    #[schemars(length(min = 1, max = 253))]
    pub requested_by: String,
    /// The step at which a flow continues, for the verb Resume. Defaults to the flow's `recoverFrom`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<RecoverFromSpec>,
    /// The signal to send, for the verb Signal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signal: Option<CommandSignal>,
    /// The node to skip, for the verb Skip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skip: Option<CommandSkip>,
    /// The number of seconds after which the host deletes the finished Command. Defaults to the host setting `command_ttl_seconds`, which
    /// is also the maximum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ttl_seconds_after_finished: Option<u32>,
}

/// A Configurator in the namespace of the Command, or a ClusterConfigurator.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ConfiguratorReference {
    /// The kind: `Configurator` or `ClusterConfigurator`.
    #[serde(default)]
    pub kind: ConfiguratorKind,
    /// The name.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,
}

/// The kind of a Configurator.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum ConfiguratorKind {
    /// A Configurator in the namespace of the Command.
    #[default]
    Configurator,
    /// A ClusterConfigurator.
    ClusterConfigurator,
}

/// The object that a Command controls.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct CommandTarget {
    /// The API version of the object, such as `apps/v1`. If omitted, only the kind must match.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1))]
    pub api_version: Option<String>,
    /// The kind of the object. Must be the kind that the Configurator watches.
    #[schemars(length(min = 1))]
    pub kind: String,
    /// The name of the object.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The uid of the object. It ensures that the Command does not affect a later object with the same name. If omitted, the host looks up
    /// the uid when it sees the Command and stores it in `status.targetUid`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1))]
    pub uid: Option<String>,
}

/// The action to take.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandVerb {
    /// Send the signal `approved` to the steps that wait for it. The host refuses the Command if no step waits for the signal.
    Approve,
    /// Cancel the work in progress. You can resume it later.
    Cancel,
    /// Continue canceled or failed work.
    Resume,
    /// Restart the current phase. In a terminal phase, restart from the initial phase.
    Restart,
    /// Send a signal to the steps that wait for it. If no step waits for it yet, the host keeps the signal.
    Signal,
    /// Mark a node as done.
    Skip,
}

/// A signal, which delivers data to a waiting step.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct CommandSignal {
    /// The name that handlers wait for.
    #[schemars(length(min = 1))]
    pub name: String,
    /// Data for the handlers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "any_value")]
    pub data: Option<serde_json::Value>,
}

/// A node to mark as done. A node is a handler or a group of handlers in a phase.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct CommandSkip {
    /// The path of the node, starting with the phase, for example `InFlight/attach/bind-eips`.
    #[schemars(length(min = 1))]
    pub node: String,
    /// The reason for skipping the node.
    #[schemars(length(min = 1))]
    pub reason: String,
}

/// The outcome of a Command.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct CommandStatus {
    /// The phase of the Command: Pending, Done or Refused. Absent until a host has seen the Command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<CommandPhase>,
    /// The reason why the host refused the Command, or why the Command is still pending.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// The time at which the Command reached its phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// The uid of the object, if the Command does not specify it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target_uid: Option<String>,
    /// Indicates whether the API server verified the requester.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requester: Option<RequesterStatus>,
}

/// Indicates whether the API server verified the requester of a Command.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequesterStatus {
    /// The admission policy `configurator-commands` was in place when a host first saw the Command.
    Verified,
    /// The admission policy was not in place, so the creator of the Command could have specified any user.
    Unverified,
}

/// The phase of a Command.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandPhase {
    /// The Command waits until the Configurator selects its object.
    Pending,
    /// The host executed the Command.
    Done,
    /// The host refused the Command.
    Refused,
}

fn any_value(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
    schemars::json_schema!({"nullable": true, "x-kubernetes-preserve-unknown-fields": true})
}
