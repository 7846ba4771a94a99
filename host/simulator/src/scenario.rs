//! The scenario file format.

mod cluster;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use configurator_cluster::objects::text;
use configurator_core::fault::FaultKind;
use configurator_host::internal::manifest_files;
use configurator_resource::duration;
use k8s_openapi::schemars::{self, JsonSchema, Schema, SchemaGenerator};
use kube::core::Duration;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(crate) use self::cluster::version_numbers;
pub use self::cluster::{ScriptedExec, ScriptedLog, ScriptedReview};
use crate::SimulatorError;
use crate::files::malformed;

/// One test of a module, as written in YAML.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scenario {
    /// The file that contains the scenario.
    #[serde(skip)]
    pub file: PathBuf,
    /// A one-sentence description of what the scenario tests.
    #[serde(default)]
    pub description: String,
    /// The Configurators under test. Other objects in their file, such as CRDs and samples, exist at the start.
    #[serde(default)]
    pub configurator: ConfiguratorSource,
    /// Module folders, relative to the scenario's folder. The simulator searches them before the `--modules` folders and the folder of the
    /// Configurator's manifest.
    #[serde(default)]
    pub modules: Vec<PathBuf>,
    /// True to simulate Nodes and workloads. The simulator does not record the runs of their controllers or inject faults into them.
    #[serde(default)]
    pub workloads: bool,
    /// Has no effect, because the host always recovers from failures as it does on a cluster. `false` is an error.
    #[serde(default)]
    recovery: Option<bool>,
    /// The maximum number of handler calls for one object at one instant of virtual time. Exceeding it fails the scenario with `NoProgress`.
    #[serde(default = "default_calls_per_instant")]
    pub max_calls_per_instant: usize,
    /// The seed for uids, generated names, jitter, the assignment of Pods to Nodes, and the choice among KWOK Stages, which simulate
    /// controllers.
    #[serde(default = "default_seed")]
    pub seed: u64,
    /// The initial time of the virtual clock.
    #[serde(default = "default_start")]
    pub start: String,
    /// The maximum duration of the scenario, in virtual time.
    #[serde(default = "default_limit")]
    #[serde(deserialize_with = "duration::required")]
    pub limit: Duration,
    /// Files or folders with initial objects, relative to the scenario's folder. The simulator creates these objects before `objects`.
    #[serde(default)]
    pub manifests: Vec<PathBuf>,
    /// The initial objects. The simulator replaces `uid-of(Kind namespace/name)` with the uid of an object created earlier.
    #[serde(default)]
    pub objects: Vec<Value>,
    /// The initial contents of the config store. Write each key in full, as the store holds it.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
    /// The initial secrets.
    #[serde(default)]
    pub secrets: BTreeMap<String, Value>,
    /// The responses of HTTP endpoints. A request gets the first matching response that has uses left.
    #[serde(default)]
    pub http: Vec<ScriptedHttpResponse>,
    /// The responses of extensions. A request gets the first matching response that has uses left. The scenario's host has the extensions
    /// that you name here.
    #[serde(default)]
    pub extensions: Vec<ScriptedExtensionResponse>,
    /// The results of commands in containers. A request gets the first matching response that has uses left.
    #[serde(default)]
    pub exec: Vec<ScriptedExec>,
    /// The logs of containers. A request gets the first matching response that has uses left.
    #[serde(default)]
    pub logs: Vec<ScriptedLog>,
    /// The results of reviews. A request gets the first matching response that has uses left.
    #[serde(default)]
    pub reviews: Vec<ScriptedReview>,
    /// The version that handlers see, such as `v1.31.2`. Default: that of the embedded API.
    pub server_version: Option<String>,
    /// Requests that fail.
    #[serde(default)]
    pub faults: Vec<InjectedFault>,
    /// The steps to execute in order. Each step starts when the host has no work left.
    #[serde(default)]
    pub steps: Vec<Step>,
    /// The expectations for the final state, in addition to the golden file, which holds the last accepted outcome.
    #[serde(default)]
    pub expect: Expectation,
}

/// The Configurator of a scenario.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum ConfiguratorSource {
    /// The manifest file, relative to the scenario's folder. Default: `../configurator.yaml`.
    File(PathBuf),
    /// An inline manifest.
    Manifest(Value),
}

impl Default for ConfiguratorSource {
    fn default() -> Self {
        Self::File("../configurator.yaml".into())
    }
}

/// A scripted response of an HTTP endpoint.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ScriptedHttpResponse {
    /// The method. `*` matches any number of characters.
    #[serde(default = "any")]
    pub method: String,
    /// The URL. `*` matches any number of characters.
    pub url: String,
    /// The status.
    #[serde(default = "ok")]
    pub status: u16,
    /// The headers.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    /// The body.
    #[serde(default)]
    pub body: String,
    /// The number of times that the simulator returns the response. Unlimited if absent.
    #[serde(default)]
    pub times: Option<u32>,
}

/// A scripted response of an extension.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ScriptedExtensionResponse {
    /// The name of the extension.
    pub extension: String,
    /// The verb. `*` matches any number of characters.
    #[serde(default = "any")]
    pub verb: String,
    /// The target. `*` matches any number of characters.
    #[serde(default = "any")]
    pub target: String,
    /// The objects in the response.
    #[serde(default)]
    pub objects: Vec<Value>,
    /// The number of times that the simulator returns the response. Unlimited if absent.
    #[serde(default)]
    pub times: Option<u32>,
}

/// A fault that makes a request fail before it reaches its server, or that alters the response.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct InjectedFault {
    /// The name of the request. `*` matches any number of characters.
    pub request: String,
    /// The object for which the host sends the request, as `namespace/name`. `*` matches any number of characters.
    #[serde(default = "any", skip_serializing_if = "is_any")]
    pub object: String,
    /// The attempts that fail. Empty means all attempts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attempts: Vec<u32>,
    /// The number of matching requests that pass before the first failure.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub after: u32,
    /// The total number of failures. Unlimited if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub times: Option<u32>,
    /// The kind of fault, as listed in `docs/reference/fault-kinds.md`. Set either this or `answer`.
    #[serde(
        default,
        deserialize_with = "fault_kind",
        serialize_with = "fault_name",
        skip_serializing_if = "Option::is_none"
    )]
    #[schemars(schema_with = "fault_kind_schema")]
    pub kind: Option<FaultKind>,
    /// The altered response. Set either this or `kind`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<InjectedResponse>,
    /// The server's error message.
    #[serde(
        default = "default_message",
        skip_serializing_if = "is_default_message"
    )]
    pub message: String,
    /// The server's status code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The retry delay that the server requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "duration::optional")]
    pub retry_after: Option<Duration>,
}

/// A valid server response that a handler may not expect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum InjectedResponse {
    /// An empty result for a `list`, or an empty body for HTTP.
    Empty,
    /// A concurrent writer interferes. After a `get` or before a write, it changes an otherwise unused annotation of the object, if the
    /// object exists. In the stores, the writer executes the same request first. HTTP requests get a 409 response.
    Conflicting,
}

/// A step of a scenario.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub enum Step {
    /// Creates or changes the object with server-side apply.
    Apply(Value),
    /// Changes the status of an existing object with a merge patch, as its controller would.
    Status(Value),
    /// Deletes the object.
    Delete(ObjectName),
    /// A [`Refused`](Self::Refused) with only a message and either `apply` or `delete`. [`Scenario::read`] prefers this form.
    #[serde(skip)]
    Denied {
        /// A part of the API's message.
        message: String,
        /// The object to apply.
        #[serde(default)]
        apply: Option<Value>,
        /// The object to delete.
        #[serde(default)]
        delete: Option<ObjectName>,
    },
    /// Writes config store keys as an external writer. Deletes keys without a value.
    Config(BTreeMap<String, Option<String>>),
    /// Writes secrets as an external writer. Deletes secrets with the value `null`.
    Secrets(BTreeMap<String, Value>),
    /// Advances virtual time.
    Wait(#[serde(deserialize_with = "duration::required")] Duration),
    /// Stops the host, executes the `whileStopped` steps, and starts a new host on the same stores.
    Restart {
        /// The steps to execute while no host is running.
        #[serde(default, rename = "whileStopped", alias = "meanwhile")]
        while_stopped: Vec<Step>,
    },
    /// Sets the replicas of an object through its subresource `scale`.
    Scale(Scaling),
    /// Attempts a write that the API must refuse.
    #[serde(rename = "denied")]
    Refused(Box<Denial>),
    /// Checks the state between two steps. Unlike at the end, other objects and members than the listed ones may have failed.
    Expect(Box<Expectation>),
}

impl Step {
    /// Uses [`Denied`](Self::Denied) where it fits, because embedders match on it.
    fn shorten(&mut self) {
        match self {
            Self::Restart { while_stopped } => while_stopped.iter_mut().for_each(Self::shorten),
            Self::Refused(denial)
                if denial.causes.is_empty()
                    && denial.status.is_none()
                    && denial.scale.is_none() =>
            {
                if let Some(message) = denial.message.take() {
                    *self = Self::Denied {
                        message,
                        apply: denial.apply.take(),
                        delete: denial.delete.take(),
                    };
                }
            }
            _ => {}
        }
    }
}

/// A write of the subresource `scale`.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scaling {
    /// The API version, such as `apps/v1`.
    api_version: String,
    /// The kind.
    kind: String,
    /// The namespace. Empty for a cluster-scoped object.
    #[serde(default)]
    namespace: String,
    /// The name.
    name: String,
    /// The new number of replicas.
    pub(crate) replicas: u32,
}

impl Scaling {
    pub(crate) fn object(&self) -> ObjectName {
        ObjectName {
            api_version: self.api_version.clone(),
            kind: self.kind.clone(),
            namespace: self.namespace.clone(),
            name: self.name.clone(),
        }
    }
}

/// A write that the API must refuse. Set `message`, `causes` or both, and one of the other fields.
#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Denial {
    /// A part of the API's message.
    pub message: Option<String>,
    /// All invalid fields, in the order in which the API reports them.
    pub(crate) causes: Vec<ExpectedCause>,
    /// The object to apply.
    pub(crate) apply: Option<Value>,
    /// The object to delete.
    pub(crate) delete: Option<ObjectName>,
    /// The object whose status to change.
    pub(crate) status: Option<Value>,
    /// The object to scale.
    pub(crate) scale: Option<Scaling>,
}

/// An invalid field.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExpectedCause {
    /// The path of the field, such as `spec.replicas`.
    pub(crate) field: String,
    /// A part of the message.
    #[serde(default)]
    pub(crate) message: String,
}

/// A reference to an object.
#[derive(Debug, Clone, Deserialize, Serialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ObjectName {
    /// The API version, such as `apps/v1`.
    pub api_version: String,
    /// The kind.
    pub kind: String,
    /// The namespace. Empty for a cluster-scoped object.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    pub name: String,
}

impl ObjectName {
    /// Returns the reference to this object.
    #[must_use]
    pub fn of(object: &Value) -> Self {
        Self {
            api_version: text(object, "/apiVersion").to_owned(),
            kind: text(object, "/kind").to_owned(),
            namespace: text(object, "/metadata/namespace").to_owned(),
            name: text(object, "/metadata/name").to_owned(),
        }
    }
}

/// The expectations for a state.
#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Expectation {
    /// Objects that must exist, with at least these fields. `null` means that a field is absent. Conditions match by their type. Without
    /// a name, an item stands for all objects with its labels, and `count` says how many there are.
    #[serde(default)]
    pub objects: Vec<Value>,
    /// Objects that must not exist.
    #[serde(default)]
    pub absent: Vec<ObjectName>,
    /// Config store keys with their expected values. `null` means that the key must not exist.
    #[serde(default)]
    pub config: BTreeMap<String, Option<String>>,
    /// Names of secrets that must exist.
    #[serde(default)]
    pub secrets: Vec<String>,
    /// Reasons of Events that the host must have published.
    #[serde(default)]
    pub events: Vec<String>,
    /// Objects that must have failed permanently, as `namespace/name`. No other object may fail.
    #[serde(default)]
    pub failures: Vec<String>,
    /// Members of sets that a server must still reject, as `Kind.group namespace/name`. Any other rejected member fails the scenario,
    /// unless its owner is in `failures`.
    #[serde(default)]
    pub rejected: Vec<String>,
}

impl Scenario {
    /// Reads a scenario.
    ///
    /// # Errors
    /// Fails if the simulator cannot read the file, or the scenario is invalid.
    pub fn read(file: &Path) -> Result<Self, SimulatorError> {
        let bytes = manifest_files::load(file).map_err(|source| SimulatorError::File {
            path: file.display().to_string(),
            source,
        })?;
        let (mut scenario, _) =
            configurator_yaml::read_one::<Self>(&bytes).map_err(|error| malformed(file, error))?;
        if file.extension().is_some_and(|extension| extension == "yml")
            && file.with_extension("yaml").exists()
        {
            return Err(malformed(
                file,
                "the .yaml file of this name has the same golden file; rename one of them",
            ));
        }
        scenario.file = file.to_owned();
        for fault in &scenario.faults {
            if fault.kind.is_some() == fault.answer.is_some() {
                return Err(SimulatorError::Malformed {
                    path: scenario.file.display().to_string(),
                    message: format!(
                        "faults: the fault for request {:?} needs either `kind` or `answer`",
                        fault.request
                    ),
                });
            }
        }
        if scenario.recovery == Some(false) {
            let message = "recovery: the host always recovers from failures, as it does on a cluster; remove the field, and run \
                `configurator simulate --update`";
            return Err(malformed(file, message));
        }
        cluster::check(&scenario).map_err(|message| malformed(file, message))?;
        scenario.steps.iter_mut().for_each(Step::shorten);
        Ok(scenario)
    }

    pub(crate) fn has_limit(&self) -> bool {
        self.limit != default_limit()
    }

    /// Returns the Configurators under test, as they are written.
    ///
    /// # Errors
    /// Fails if their file is unreadable or has none.
    pub fn configurators(&self) -> Result<Vec<Value>, SimulatorError> {
        Ok(crate::files::declared(self)?.configurators)
    }

    /// Returns the scenario's name, which is its file name without the extension.
    #[must_use]
    pub fn name(&self) -> String {
        Self::name_of(&self.file)
    }

    /// Returns the name of the scenario in a file, without reading the file.
    #[must_use]
    pub fn name_of(file: &Path) -> String {
        file.file_stem()
            .map(|stem| stem.to_string_lossy().into_owned())
            .unwrap_or_default()
    }

    /// Resolves a path relative to the scenario's folder.
    #[must_use]
    pub fn resolve_path(&self, path: &Path) -> PathBuf {
        self.file
            .parent()
            .map(|folder| folder.join(path))
            .unwrap_or_else(|| path.to_owned())
    }

    /// Returns the path of the golden file, which holds the last accepted outcome.
    #[must_use]
    pub fn golden_file(&self) -> PathBuf {
        self.file.with_extension("golden.yaml")
    }
}

fn fault_kind<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<FaultKind>, D::Error> {
    let name = String::deserialize(deserializer)?;
    FaultKind::from_name(&name).map(Some).ok_or_else(|| {
        let known: Vec<&str> = FaultKind::ALL.iter().map(|kind| kind.name()).collect();
        serde::de::Error::custom(format!(
            "{name:?} is not a fault kind; the kinds are: {}",
            known.join(", ")
        ))
    })
}

fn fault_kind_schema(_: &mut SchemaGenerator) -> Schema {
    let names: Vec<&str> = FaultKind::ALL.iter().map(|kind| kind.name()).collect();
    schemars::json_schema!({"type": "string", "enum": names})
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    clippy::ref_option,
    reason = "serde requires this signature"
)]
fn fault_name<S: serde::Serializer>(
    kind: &Option<FaultKind>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    kind.map(FaultKind::name).serialize(serializer)
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde requires this signature"
)]
const fn is_zero(number: &u32) -> bool {
    *number == 0
}

fn is_any(pattern: &str) -> bool {
    pattern == any()
}

fn is_default_message(message: &str) -> bool {
    message == default_message()
}

fn default_calls_per_instant() -> usize {
    10_000
}

fn default_seed() -> u64 {
    0x005c_e9a2
}

fn default_start() -> String {
    "2026-01-31T08:00:00.000Z".into()
}
fn default_limit() -> Duration {
    std::time::Duration::from_secs(24 * 60 * 60).into()
}
pub(super) fn default_message() -> String {
    "injected by the scenario".into()
}
fn any() -> String {
    "*".into()
}
fn ok() -> u16 {
    200
}
