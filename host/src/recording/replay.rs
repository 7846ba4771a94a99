//! Replays the calls of recordings.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use configurator_core::handler::{CallFault, CallLimits, HandlerOutput};
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use serde_json::Value;

use super::format_1;
use super::{MODULES, Recording, VERSION, masks};

/// The maximum size of a recording that the program reads.
const MAX_BYTES: u64 = 2 << 30;

/// The precision with which a replayed call must match the recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MatchMode {
    /// The outputs must match byte for byte. Use this for the recorded module.
    Bytes,
    /// The values must be equal, but documents may be formatted differently. Use this for a different module.
    Values,
}

/// A replayed call whose output differs from the recording.
#[derive(Debug, Clone, PartialEq)]
pub struct Difference {
    /// The index of the call in the run, starting at 0.
    pub call: usize,
    /// The phase, or the node's path.
    pub node: String,
    /// The handler.
    pub handler: String,
    /// The recorded output, as YAML.
    pub recorded: String,
    /// The replayed output, as YAML.
    pub found: String,
}

/// The outcome of a replay.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ReplayOutcome {
    /// The calls whose output differs.
    pub differences: Vec<Difference>,
    /// The number of calls that the replay did not compare, because they exceeded a hardware-dependent limit.
    pub not_compared: usize,
}

/// The reason why a recording cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("{}: {reason}", path.display())]
pub struct ReadError {
    pub(super) path: PathBuf,
    pub(super) reason: String,
}

/// The field that every version of a recording has.
#[derive(serde::Deserialize)]
struct Versioned {
    version: u32,
}

impl Recording {
    /// Returns the recordings under a folder, in order. If `path` is a file, returns only that file.
    ///
    /// # Errors
    /// Fails if a folder cannot be read.
    pub fn find(path: &Path) -> Result<Vec<PathBuf>, ReadError> {
        let failed = |error: std::io::Error| ReadError {
            path: path.to_owned(),
            reason: error.to_string(),
        };
        if path.is_file() {
            return Ok(vec![path.to_owned()]);
        }
        let mut found = Vec::new();
        for entry in fs::read_dir(path).map_err(failed)? {
            let path = entry.map_err(failed)?.path();
            let is_modules = path.file_name().is_some_and(|name| name == MODULES);
            if path.is_dir() && !is_modules {
                found.extend(Self::find(&path)?);
            } else if path
                .extension()
                .is_some_and(|extension| extension == "json")
            {
                found.push(path);
            }
        }
        found.sort();
        Ok(found)
    }

    /// Reads a recording.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or is not a recording of this version.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let failed = |reason: String| ReadError {
            path: path.to_owned(),
            reason,
        };
        let text =
            configurator_files::read(path, MAX_BYTES).map_err(|error| failed(error.to_string()))?;
        // Another version may have other fields, so read the version first.
        if let Ok(Versioned { version }) = serde_json::from_slice(&text)
            && version != VERSION
        {
            return Err(failed(format!(
                "it has version {version}, but this program reads version {VERSION}; use the release that recorded it"
            )));
        }
        let mut recording: Self = serde_json::from_slice(&text)
            .or_else(|error| match format_1::upgrade(&text) {
                Some(upgraded) => serde_json::from_slice(&upgraded),
                None => Err(error),
            })
            .map_err(|error| failed(format!("it is not a recording: {error}")))?;
        if !recording.is_masked {
            masks::mask(&mut recording.calls, &recording.computed)
                .map_err(|error| failed(error.to_string()))?;
        }
        Ok(recording)
    }

    /// Returns the digest of each module in `spec.modules` that the run called.
    #[must_use]
    pub fn step_modules(&self) -> BTreeSet<&str> {
        self.calls
            .iter()
            .filter_map(|call| call.module.as_deref())
            .collect()
    }

    /// Repeats the calls, each with its recorded input and in a fresh instance, and returns those whose output differs. `match_mode`
    /// applies to the main module. `steps` has the [other modules](Self::step_modules), and a call without its module is not compared.
    ///
    /// Exceeding a time, memory or stack limit depends on the hardware, so the replay does not compare such a call. However, if a different
    /// module exceeds a limit and the recorded module stayed within it, the call counts as a difference.
    #[must_use]
    pub fn replay(
        &self,
        guest: &GuestRuntime,
        main: &Arc<Module>,
        match_mode: MatchMode,
        steps: &[Arc<Module>],
    ) -> ReplayOutcome {
        let limits = CallLimits {
            instance_calls: 1,
            ..self.limits
        };
        let mut calls = self.calls.clone();
        for call in &mut calls {
            let module = match &call.module {
                None => Some(main),
                Some(digest) => steps
                    .iter()
                    .find(|step| step.digest().to_string() == *digest),
            };
            call.result = match module {
                Some(module) => {
                    guest
                        .call_blocking(module, &call.handler, &call.input, &limits, no_log())
                        .result
                }
                None => Err(CallFault::Host {
                    message: "the module is missing".into(),
                }),
            };
        }
        let masked = if self.is_masked {
            masks::seal(&mut calls, &self.computed)
        } else {
            masks::add_digests(&mut calls);
            masks::mask(&mut calls, &self.computed)
        };
        let mut replayed = ReplayOutcome::default();
        for (index, (recorded, call)) in self.calls.iter().zip(calls).enumerate() {
            let result = &recorded.result;
            let found = match masked {
                Ok(()) => call.result,
                Err(error) => Err(CallFault::InvalidOutput {
                    message: error.to_string(),
                }),
            };
            let (is_compared, is_same) = match (match_mode, &recorded.module) {
                (MatchMode::Values, None) => (
                    !is_hardware_dependent(result),
                    result_as_json(result) == result_as_json(&found),
                ),
                _ => (
                    !is_hardware_dependent(result) && !is_hardware_dependent(&found),
                    *result == found,
                ),
            };
            if !is_compared {
                replayed.not_compared += 1;
            } else if !is_same && !is_same_trap(result, &found) {
                let (recorded, found) = format_pair(result, &found);
                replayed.differences.push(Difference {
                    call: index,
                    node: call.input.context.node,
                    handler: call.handler,
                    recorded,
                    found,
                });
            }
        }
        replayed
    }
}

/// Returns whether two traps differ at most in their frames, which depend on the build and on the version of the host.
fn is_same_trap(
    recorded: &Result<HandlerOutput, CallFault>,
    found: &Result<HandlerOutput, CallFault>,
) -> bool {
    let [recorded, found] = [recorded, found].map(|result| {
        let Err(CallFault::Trap { message }) = result else {
            return None;
        };
        let is_frame = |line: &&str| line.starts_with("  in ") || line.starts_with("  … and ");
        let mut lines = message.lines();
        Some((lines.next(), Vec::from_iter(lines.skip_while(is_frame))))
    });
    recorded.is_some() && recorded == found
}

fn is_hardware_dependent(result: &Result<HandlerOutput, CallFault>) -> bool {
    matches!(
        result,
        Err(CallFault::Deadline { .. }
            | CallFault::Memory { .. }
            | CallFault::Stack { .. }
            | CallFault::Host { .. })
    )
}

/// Converts a result to a JSON value, so that documents compare by content.
pub fn result_as_json(result: &Result<HandlerOutput, CallFault>) -> Value {
    match result {
        Ok(output) => serde_json::to_value(output),
        Err(fault) => serde_json::to_value(fault).map(|fault| serde_json::json!({"fault": fault})),
    }
    .unwrap_or(Value::Null)
}

/// Formats both results for display. Omits empty fields, unless they are the difference.
fn format_pair(
    recorded: &Result<HandlerOutput, CallFault>,
    found: &Result<HandlerOutput, CallFault>,
) -> (String, String) {
    let both = [recorded, found];
    let [left, right] = both.map(|result| {
        let mut value = result_as_json(result);
        simplify(&mut value);
        yaml(&value)
    });
    if left != right {
        return (left, right);
    }
    let [left, right] = both.map(|result| yaml(&result_as_json(result)));
    if left != right {
        return (left, right);
    }
    // The documents have equal values but different formatting.
    let [left, right] = both.map(|result| format!("{result:#?}"));
    (left, right)
}

/// Expands strings that contain JSON, and removes empty values.
fn simplify(value: &mut Value) {
    match value {
        Value::String(text) if text.starts_with(['{', '[']) => {
            if let Ok(document) = serde_json::from_str(text) {
                *value = document;
            }
        }
        Value::Array(items) => items.iter_mut().for_each(simplify),
        Value::Object(fields) => {
            fields.values_mut().for_each(simplify);
            fields.retain(|_, field| match field {
                Value::Null => false,
                Value::Array(items) => !items.is_empty(),
                Value::Object(fields) => !fields.is_empty(),
                _ => true,
            });
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn yaml(value: &Value) -> String {
    configurator_yaml::to_string(value).unwrap_or_else(|_| value.to_string())
}

#[cfg(test)]
mod tests {
    use configurator_core::document::Document;
    use configurator_core::request::{
        ConfigBasic, ConfigOperation, ConfigRequest, ConfigVerb, KubernetesRequest, KubernetesVerb,
        Operation, Request,
    };

    use super::*;

    #[test]
    fn traps_are_compared_without_their_frames() {
        let trap = |text: &str| {
            let message = text.into();
            Err(CallFault::Trap { message })
        };
        let recorded = trap("a\n  in <unknown>!<wasm function 7>\n  … and 2 more\nlog");
        let found = ["a\nlog", "b\nlog", "a\nother"];
        let same = found.map(|found| is_same_trap(&recorded, &trap(found)));
        assert_eq!(same, [true, false, false]);
    }

    fn output(operation: Operation) -> Result<HandlerOutput, CallFault> {
        let mut output = HandlerOutput::default();
        output
            .requests
            .resource_requests
            .push(Request::new("made", operation));
        Ok(output)
    }

    fn patch(body: &str) -> Result<HandlerOutput, CallFault> {
        let mut patch = KubernetesRequest::new(KubernetesVerb::Patch, "", "v1", "configmaps");
        patch.body = Some(Document::parse(body).unwrap());
        output(Operation::Kubernetes(patch))
    }

    fn put(value: &str) -> Result<HandlerOutput, CallFault> {
        output(Operation::Config(ConfigRequest {
            is_transaction: false,
            operations: vec![ConfigOperation::Basic(ConfigBasic {
                verb: ConfigVerb::Update,
                key: "key".into(),
                value: Some(value.into()),
            })],
            partition: None,
        }))
    }

    #[test]
    fn comparison_detects_empty_fields_and_ignores_formatting() {
        let different = [
            (r#"{"data":{"x":null}}"#, r#"{"data":{}}"#),
            (r#"{"data":{}}"#, "{}"),
            (r#"{"metadata":{"finalizers":[]}}"#, r#"{"metadata":{}}"#),
            (r#"{"a":"{\"b\":1}"}"#, r#"{"a":"{ \"b\": 1 }"}"#),
        ];
        for (left, right) in different {
            assert_ne!(
                result_as_json(&patch(left)),
                result_as_json(&patch(right)),
                "{left} {right}"
            );
        }
        let left = r#"{"a":1,"b":[2]}"#;
        assert_eq!(
            result_as_json(&patch(left)),
            result_as_json(&patch(r#"{"b": [2], "a": 1}"#))
        );
        assert_ne!(
            result_as_json(&put(left)),
            result_as_json(&put(r#"{"b": [2], "a": 1}"#))
        );
    }

    #[test]
    fn different_results_are_always_displayed_differently() {
        let different = [
            (patch(r#"{"a":1}"#), patch(r#"{"a":2}"#)),
            (patch(r#"{"a":null}"#), patch("{}")),
            (patch(r#"{"a":1,"b":2}"#), patch(r#"{"b":2,"a":1}"#)),
            (put(r#"{"a":1}"#), put(r#"{ "a": 1 }"#)),
            (
                Ok(HandlerOutput {
                    data: Some(Document::null()),
                    ..HandlerOutput::default()
                }),
                Ok(HandlerOutput::default()),
            ),
        ];
        for (left, right) in &different {
            let (recorded, found) = format_pair(left, right);
            assert_ne!(recorded, found);
        }
    }
}
