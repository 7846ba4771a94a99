//! The content of a recording's file.

use configurator_core::desired::Content;
use configurator_core::document::Document;
use configurator_core::handler::{CallFault, CallLimits, HandlerInput, HandlerOutput};
use configurator_core::request::{ObjectRef, Operation, Request};
use configurator_core::result::RequestResult;
use configurator_core::time::Timestamp;
use configurator_guest::digest::Digest;
use serde::{Deserialize, Serialize};

use super::parts;

/// The version of the recording format.
pub const VERSION: u32 = 1;

/// A recorded run, or the part of a run between two pauses.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Recording {
    /// The format version. See `VERSION`.
    pub version: u32,
    /// The namespace and name of the Configurator.
    pub configurator: ObjectRef,
    /// The run's id.
    pub run: String,
    /// The time of the first handler call.
    pub time: Timestamp,
    /// The digest of the module: `sha256:` and 64 hexadecimal digits.
    pub module: String,
    /// The limits of each call.
    pub limits: CallLimits,
    /// The objects of the run, as `namespace/name`.
    pub objects: Vec<String>,
    /// The uids of the objects, in the same order.
    #[serde(default)]
    pub uids: Vec<String>,
    /// The calls, in order.
    pub calls: Vec<RecordedCall>,
    /// The outcome of the run, as one word.
    pub end: String,
    /// True if the recorder has masked the values that the handlers write into secrets. Otherwise, the reader masks them as far as it can.
    #[serde(default)]
    pub is_masked: bool,
    /// The length of each secret that a handler has both received and computed, by its mask. A replay finds such a secret by these.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub computed: std::collections::BTreeMap<String, usize>,
}

/// A handler call and the results of its requests.
///
/// If the handler's input or output contained a secret, the host repeats the call and records only the repeated call. That call receives a
/// different seed, and placeholders of the same length and character classes. The recording masks the values that the run writes into
/// secrets, and holds only digests for the secret store. Values that the handler derived from secure random numbers count as secrets.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordedCall {
    /// The handler.
    pub handler: String,
    /// The digest of the handler's module, if the module is one of `spec.modules`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// The handler's complete input.
    pub input: HandlerInput,
    /// The handler's output or fault.
    pub result: Result<HandlerOutput, CallFault>,
    /// The results of the handler's requests.
    pub results: Vec<RequestResult>,
    /// True if placeholders replace secrets in this call.
    pub has_placeholders: bool,
}

impl RecordedCall {
    /// Returns whether the repeated call lacks a request of the real one, so that the recording shows another path through the handler.
    #[must_use]
    pub fn has_diverged(&self) -> bool {
        let is_unasked = |result: &RequestResult| self.request(&result.request_name).is_none();
        self.has_placeholders && self.results.iter().any(is_unasked)
    }

    /// Finds the request that a result of this call belongs to. In a pipeline it may be a read, or a request of an earlier step.
    #[must_use]
    pub fn request(&self, name: &str) -> Option<&Request> {
        let output = self.result.as_ref().ok()?;
        let planned = self
            .input
            .plan
            .iter()
            .flat_map(|plan| &plan.requests.resource_requests);
        let returned = output
            .reads
            .iter()
            .chain(&output.requests.resource_requests);
        returned.chain(planned).find(|request| request.name == name)
    }
}

/// Works like [`recorded_form`], and also replaces the standard input of each command with its size and a digest, salted with the seed.
pub(super) fn stored_result(
    input: &HandlerInput,
    result: Result<HandlerOutput, CallFault>,
) -> Result<HandlerOutput, CallFault> {
    let mut output = recorded_form(result)?;
    for part in parts::of_output(&mut output) {
        if let parts::Part::Stdin(stdin) = part {
            let digest =
                Digest::of(&[&input.context.seed.to_be_bytes(), stdin.as_slice()].concat());
            *stdin = format!("{} bytes, {digest}", stdin.len()).into_bytes();
        }
    }
    Ok(output)
}

/// Converts a handler's result to its recorded form, in which digests replace the secret values that the handler wrote.
pub fn recorded_form(result: Result<HandlerOutput, CallFault>) -> Result<HandlerOutput, CallFault> {
    let mut output = result?;
    // The file format cannot distinguish the document `null` from a missing document.
    for document in [&mut output.data, &mut output.output, &mut output.details] {
        document.take_if(|document| document.as_str() == "null");
    }
    // The recordings of release 0.1.0 do not distinguish `cached: false` from a missing option.
    for request in output
        .requests
        .resource_requests
        .iter_mut()
        .chain(&mut output.reads)
    {
        if let Operation::Kubernetes(request) = &mut request.operation {
            request.live = false;
        }
    }
    let desired = output.desired.iter_mut();
    let entries = desired.flat_map(|desired| &mut desired.entries);
    let entries = entries.filter_map(|entry| match &mut entry.content {
        Content::Secret(secret) => secret.value.as_mut(),
        Content::Kubernetes(_) | Content::Config(_) => None,
    });
    let requests = output.requests.resource_requests.iter_mut();
    let requests = requests.filter_map(|request| match &mut request.operation {
        Operation::Secret(secret) => secret.value.as_mut(),
        _ => None,
    });
    for value in entries.chain(requests) {
        let digest = Digest::of(value.as_str().as_bytes()).to_string();
        *value = Document::of(&digest).unwrap_or_else(|_| Document::null());
    }
    Ok(output)
}
