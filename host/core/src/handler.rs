//! Module descriptions, and the inputs and outputs of handlers. The types mirror `wit/handler.wit`.
//!
//! An *entry* is one invocation of a handler, including all its attempts. The *guest* is the running module. `docs/reference/glossary.md` defines the
//! other terms, such as flow and pipeline.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::desired::{DesiredSet, PipelinePlan};
use crate::document::Document;
use crate::request::{ObjectKey, ObjectRef, Request, Requests};
use crate::result::ResultEntry;
use crate::time::Timestamp;

/// The event that put an object into a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum WatchEvent {
    /// The object was created, or the host saw it for the first time.
    Added,
    /// The object changed.
    Modified,
    /// The object was deleted.
    Deleted,
    /// The resync period passed without a change.
    Resync,
}

impl WatchEvent {
    /// Returns the name used in messages and in `spec.watch.events`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Added => "Added",
            Self::Modified => "Modified",
            Self::Deleted => "Deleted",
            Self::Resync => "Resync",
        }
    }
}

/// One object of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WatchedObject {
    /// The object, reduced to the watched fields.
    pub object: Document,
    /// The event that put the object into the run.
    pub event: WatchEvent,
}

/// The object or objects that a run handles.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ResourceObject {
    /// One object.
    One(WatchedObject),
    /// A batch of at least one object.
    Batch(Vec<WatchedObject>),
}

/// A message to a waiting handler.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Signal {
    /// The signal's name.
    pub name: String,
    /// The signal's payload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<Document>,
}

/// The reason for the current call of a handler.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Cause {
    /// The first call in this phase.
    Entered,
    /// The previous attempt failed.
    Retry,
    /// The previous call ended with `again`.
    Again,
    /// The timer set in `wait` has expired.
    Timer,
    /// A signal named in `wait` has arrived.
    Signal(Signal),
    /// An object named in `wait` has changed.
    Changed(ObjectKey),
    /// The host restarted, or another host took over.
    Recovered,
}

/// The context of one call.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Context {
    /// The name of the Configurator.
    pub configurator: String,
    /// The phase's name.
    pub phase: String,
    /// The path of the handler's node, or the phase's name if the phase has no tree.
    pub node: String,
    /// The entry number, starting at 1.
    pub entry: u32,
    /// The attempt number, starting at 1. Each retry increments it.
    pub attempt: u32,
    /// The reason for the call.
    pub cause: Cause,
    /// The time when this entry started.
    pub now: Timestamp,
    /// The seed for the handler's random numbers.
    pub seed: u64,
    /// The value of `spec.parameters`, overlaid with the node's parameters.
    pub parameters: Document,
    /// An ID that is stable for one run of one object.
    pub run_id: String,
}

/// The state that the previous entry of a handler left.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HandlerState {
    /// The time when the handler's first entry started.
    pub start_time: Option<Timestamp>,
    /// The time when the handler ended.
    pub end_time: Option<Timestamp>,
    /// True if the handler's work is complete.
    pub done: bool,
    /// True if the handler failed.
    pub failed: bool,
    /// True if the failure is permanent.
    pub fatal: bool,
    /// The error that the handler failed with.
    pub error: Option<HandlerError>,
    /// The handler's private data.
    pub data: Option<Document>,
    /// The results of the previous entry's requests.
    pub request_results: Vec<(String, ResultEntry)>,
}

/// Everything that a handler sees.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HandlerInput {
    /// The object or objects.
    pub resource_object: ResourceObject,
    /// The results of the previous phase's requests, in request order.
    pub request_results: Vec<(String, ResultEntry)>,
    /// The arguments that the previous phase passed on.
    pub pass_through_args: Vec<(String, Document)>,
    /// The state from the previous entry. The host sets it only when it enters the handler again.
    pub last: Option<HandlerState>,
    /// The outputs of earlier steps of a flow.
    pub outputs: Vec<(String, Document)>,
    /// The plan from the preceding handlers of a pipeline.
    pub plan: Option<PipelinePlan>,
    /// The context of the call.
    pub context: Context,
}

impl HandlerInput {
    /// Returns the input of the first call in a phase, for calls outside a host. It has no parameters and no results, and its time and seed
    /// are 0.
    #[must_use]
    pub fn first(phase: &str, resource_object: ResourceObject) -> Self {
        Self {
            resource_object,
            request_results: Vec::new(),
            pass_through_args: Vec::new(),
            last: None,
            outputs: Vec::new(),
            plan: None,
            context: Context {
                configurator: String::new(),
                phase: phase.to_owned(),
                node: phase.to_owned(),
                entry: 1,
                attempt: 1,
                cause: Cause::Entered,
                now: Timestamp::default(),
                seed: 0,
                parameters: Document::empty_object(),
                run_id: String::new(),
            },
        }
    }
}

/// The conditions that wake a waiting handler.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Wake {
    /// Wakes the handler after this duration.
    pub after: Option<Duration>,
    /// Wakes the handler on any of these signals.
    pub signals: Vec<String>,
    /// Wakes the handler when any of these objects changes.
    pub objects: Vec<ObjectKey>,
}

/// The outcome of a call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    /// The handler's work is complete.
    #[default]
    Done,
    /// Enter the handler again after this delay.
    Again(Option<Duration>),
    /// Release the run's memory, and enter the handler again on the first of these conditions.
    Wait(Wake),
    /// The handler failed. This acts like an error, except that the host keeps the statuses and Events.
    Failed(HandlerError),
    /// Skip the remaining handlers of the pipeline.
    Stop,
}

impl Outcome {
    /// Returns whether the handler asks for its next entry without a delay.
    #[must_use]
    pub const fn continues_immediately(&self) -> bool {
        matches!(self, Self::Again(None | Some(Duration::ZERO)))
    }
}

/// The progress of a handler.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Progress {
    /// The percentage complete, from 0 to 100.
    pub percent: u8,
    /// A human-readable message.
    pub message: String,
}

/// The severity of an Event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum EventType {
    /// The Event is informational.
    Normal,
    /// Something is wrong.
    Warning,
}

/// Fields for the object's status.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StatusUpdate {
    /// The object of the batch that the status belongs to.
    pub of: Option<ObjectRef>,
    /// The fields.
    pub status: Document,
}

/// A Kubernetes Event about the object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Event {
    /// The object of the batch that the Event is about.
    pub of: Option<ObjectRef>,
    /// The severity.
    pub event_type: EventType,
    /// The reason, as one CamelCase word.
    pub reason: String,
    /// A human-readable message.
    pub message: String,
}

/// The output of a handler call.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HandlerOutput {
    /// The requests to execute.
    pub requests: Requests,
    /// The arguments for the next phase.
    pub pass_through_args: Vec<(String, Document)>,
    /// The outcome of the call.
    pub outcome: Outcome,
    /// The next phase, which overrides the transitions.
    pub next: Option<String>,
    /// Fields for the status of the object.
    pub statuses: Vec<StatusUpdate>,
    /// The handler's private data.
    pub data: Option<Document>,
    /// Events about the object.
    pub events: Vec<Event>,
    /// The handler's progress.
    pub progress: Option<Progress>,
    /// The output for later steps of the flow.
    pub output: Option<Document>,
    /// The details to display to users.
    pub details: Option<Document>,
    /// All members that the owner should have.
    pub desired: Option<DesiredSet>,
    /// The names of the requests and entries to remove from a pipeline's plan.
    pub remove_from_plan: Vec<String>,
    /// The read-only requests that a pipeline handler returns with [`Outcome::Again`].
    pub reads: Vec<Request>,
}

/// An error that a handler returns.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[error("{message}")]
pub struct HandlerError {
    /// A human-readable description of the error.
    pub message: String,
    /// True if the error fails the phase immediately. The host retries after other errors.
    pub fatal: bool,
    /// The retry delay for a non-fatal error. If `None`, the Configurator's backoff applies.
    pub retry_after: Option<Duration>,
    /// The error code, which the host looks up in `errorCodes`.
    pub code: Option<String>,
}

/// The view that users see for a handler.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum View {
    /// No view.
    #[default]
    None,
    /// A list of checks.
    CheckList,
    /// Details of an object.
    ObjectDetail,
}

/// The input that a handler accepts: one object, a batch, or either.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Accepts {
    /// One object.
    One,
    /// A batch of objects.
    Batch,
    /// One object or a batch.
    Either,
}

/// A module's description of one handler.
#[derive(Debug, Clone, PartialEq)]
pub struct HandlerDescription {
    /// The handler's name.
    pub name: String,
    /// A human-readable description.
    pub description: String,
    /// The view that users see.
    pub view: View,
    /// The accepted input: one object, a batch, or either.
    pub accepts: Accepts,
    /// The JSON Schema of `spec.parameters`.
    pub parameters_schema: Option<Document>,
    /// The upper bound on the handler's requests, in the format of `spec.capabilities`. `None` if the handler declares nothing.
    pub capabilities: Option<Document>,
}

/// A module's description of itself.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ModuleDescription {
    /// The module's handlers.
    pub handlers: Vec<HandlerDescription>,
}

impl ModuleDescription {
    /// Returns the handler with this name.
    #[must_use]
    pub fn handler(&self, name: &str) -> Option<&HandlerDescription> {
        self.handlers.iter().find(|handler| handler.name == name)
    }
}

/// The default size limit for the status that handlers give an object, in bytes: 64 KiB. Every client that watches the object receives the
/// status.
pub const DEFAULT_MAX_STATUS_SIZE: u64 = 64 << 10;

const fn default_status_size() -> u64 {
    DEFAULT_MAX_STATUS_SIZE
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference"
)]
const fn is_default_status_size(size: &u64) -> bool {
    *size == DEFAULT_MAX_STATUS_SIZE
}

/// The limits of one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct CallLimits {
    /// The CPU time limit of the guest's thread. Wall time is capped at ten times this limit.
    pub deadline: Duration,
    /// The maximum size of the linear memory, in bytes.
    pub memory: u64,
    /// The maximum size of the whole input, in bytes.
    pub input_size: u64,
    /// The maximum size of the whole output, in bytes.
    pub output_size: u64,
    /// The maximum size of one object's status, in bytes. Default: [`DEFAULT_MAX_STATUS_SIZE`].
    #[serde(
        default = "default_status_size",
        skip_serializing_if = "is_default_status_size"
    )]
    pub status_size: u64,
    /// The number of calls that one instance may serve. With 1, every call gets a fresh instance and sees nothing from earlier calls.
    pub instance_calls: u32,
    /// The ID of the Configurator that owns the calls. An instance never serves two Configurators, because they may have access to
    /// different data.
    #[serde(skip)]
    pub owner: u128,
    /// The ID of the group of Configurators that share CPU time. The Configurators of a namespace form one group.
    #[serde(skip)]
    pub group: u128,
    /// The group's share of CPU time, relative to other groups. At least 1.
    #[serde(skip)]
    pub weight: u32,
    /// The ID of the objects that the call handles. The host expects the next call for the same objects to take as long as this call.
    #[serde(skip)]
    pub objects: u64,
    /// True if this call has a lower priority than the Configurator's calls without this flag.
    #[serde(skip)]
    pub is_low_priority: bool,
}

impl CallLimits {
    /// Returns these limits for calls of the Configurator with this uid.
    #[must_use]
    pub fn owned_by(self, uid: &str) -> Self {
        let owner = numeric_id(uid);
        Self {
            owner,
            group: owner,
            ..self
        }
    }

    /// Returns these limits for a Configurator in this namespace. All Configurators in a namespace share CPU time. A ClusterConfigurator
    /// has an empty namespace and does not share its CPU time.
    #[must_use]
    pub fn with_namespace(self, namespace: &str) -> Self {
        match namespace {
            "" => self,
            namespace => Self {
                group: numeric_id(namespace),
                ..self
            },
        }
    }

    /// Returns these limits for a call that handles the objects with these uids.
    #[must_use]
    pub fn with_objects<'a>(self, uids: impl IntoIterator<Item = &'a str>) -> Self {
        let mut hash = DefaultHasher::new();
        uids.into_iter().for_each(|uid| uid.hash(&mut hash));
        Self {
            objects: hash.finish(),
            ..self
        }
    }
}

/// Returns a number that identifies a text.
fn numeric_id(text: &str) -> u128 {
    let digest = Sha256::digest(text.as_bytes());
    let bytes = digest.iter().take(16);
    bytes.fold(0, |id, byte| (id << 8) | u128::from(*byte))
}

impl Default for CallLimits {
    fn default() -> Self {
        Self {
            deadline: Duration::from_secs(1),
            memory: 64 << 20,
            input_size: 4 << 20,
            output_size: 1 << 20,
            status_size: DEFAULT_MAX_STATUS_SIZE,
            instance_calls: 1,
            owner: 0,
            group: 0,
            weight: 1,
            objects: 0,
            is_low_priority: false,
        }
    }
}

/// The reason why a call produced no output.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum CallFault {
    /// The handler returned an error.
    #[error("the handler returned an error: {0}")]
    Handler(HandlerError),
    /// The guest trapped. The message includes the tail of the guest's log.
    #[error("the handler trapped: {message}")]
    Trap {
        /// The trap, its location, and the tail of the guest's log and stderr.
        message: String,
    },
    /// The guest used up its CPU time, or ten times that in wall time.
    #[error("the handler exceeded its deadline of {deadline:?}: {message}")]
    Deadline {
        /// The value of `limits.deadline`.
        deadline: Duration,
        /// The clock that expired, and the tail of the guest's log.
        message: String,
    },
    /// The guest asked for more memory than `limits.memory`.
    #[error("the handler exceeded its memory limit of {limit} bytes: {message}")]
    Memory {
        /// The value of `limits.memory`, in bytes.
        limit: u64,
        /// The tail of the guest's log.
        message: String,
    },
    /// The guest's stack overflowed.
    #[error("the handler's stack overflowed: {message}")]
    Stack {
        /// The tail of the guest's log.
        message: String,
    },
    /// The input exceeds `limits.inputSize`. The host did not call the handler.
    #[error("the input has {size} bytes; limits.inputSize allows {limit}")]
    InputTooLarge {
        /// The size of the input, in bytes.
        size: u64,
        /// The value of `limits.inputSize`.
        limit: u64,
    },
    /// The output exceeds `limits.outputSize`.
    #[error("the output has {size} bytes or more; limits.outputSize allows {limit}")]
    OutputTooLarge {
        /// The number of output bytes counted so far.
        size: u64,
        /// The value of `limits.outputSize`.
        limit: u64,
    },
    /// A status exceeds the host's `max_status_size`.
    #[error("a status has {size} bytes; the host's setting max_status_size allows {limit}")]
    StatusTooLarge {
        /// The size of the status, in bytes.
        size: u64,
        /// The value of `max_status_size`.
        limit: u64,
    },
    /// The output violates the protocol.
    #[error("the output is invalid: {message}")]
    InvalidOutput {
        /// The problem and its location.
        message: String,
    },
    /// The module has no handler of this name.
    #[error("the module has no handler {name:?}; it has: {available}")]
    UnknownHandler {
        /// The requested name.
        name: String,
        /// The available names, separated by commas.
        available: String,
    },
    /// The host could not execute the call. The module is not at fault.
    #[error("the host could not make the call: {message}")]
    Host {
        /// A description of the failure.
        message: String,
    },
}
