//! A command that runs in a container. Handlers send it as a request to a reserved extension.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{ExtensionRequest, ObjectRef, Request};
use crate::document::Document;
use crate::fault::{Fault, FaultKind};
use crate::result::SinkResponse;
use crate::text::quoted;

const VERB: &str = "create";
const DEFAULT_LIMIT_BYTES: u64 = 1 << 20;
const MAX_LIMIT_BYTES: u64 = 16 << 20;
/// The maximum size of a command, which is part of a URL. Encoding can triple it, and a URL has at most 64 KiB.
const MAX_COMMAND_BYTES: usize = 16 << 10;
const MAX_TIMEOUT: Duration = Duration::from_secs(3600);
/// The number of bytes of the standard error that a fault shows.
const MAX_QUOTED_BYTES: usize = 512;

/// A command to run in a container. Its `Debug` and `Display` forms omit the arguments and the input.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ExecRequest {
    /// The Pod.
    pub pod: ObjectRef,
    /// The container. `None` is valid only for a Pod with one container.
    pub container: Option<String>,
    /// The program and its arguments. No shell interprets them.
    pub command: Vec<String>,
    /// The standard input.
    #[serde(with = "crate::text_or_bytes::optional")]
    pub stdin: Option<Vec<u8>>,
    /// True if an exit code other than 0 fails the request. Default: true.
    pub check: bool,
    /// The number of bytes to keep of each output stream. Default: 1 MiB.
    pub limit_bytes: Option<u64>,
    /// True if the result has the standard output in base64.
    pub binary: bool,
    /// True if the host may send the command again after an unknown outcome.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub repeatable: bool,
    /// False if the command only reads, which also makes it repeatable. Default: true.
    #[serde(skip_serializing_if = "Clone::clone")]
    pub writes: bool,
}

impl Default for ExecRequest {
    fn default() -> Self {
        Self {
            pod: ObjectRef::default(),
            container: None,
            command: Vec::new(),
            stdin: None,
            check: true,
            limit_bytes: None,
            binary: false,
            repeatable: false,
            writes: true,
        }
    }
}

impl ExecRequest {
    /// The name of the reserved extension.
    pub const EXTENSION: &str = "configurator.dev/exec";
    /// The timeout of a request that sets none. It exceeds the 30 s after which an API server reports an unreachable node.
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

    /// Returns the first element of the command.
    #[must_use]
    pub fn program(&self) -> &str {
        self.command.first().map_or("", String::as_str)
    }

    /// Returns the number of bytes to keep of each output stream.
    #[must_use]
    pub fn limit(&self) -> usize {
        usize::try_from(self.limit_bytes.unwrap_or(DEFAULT_LIMIT_BYTES)).unwrap_or(usize::MAX)
    }

    /// Returns the response for a command that has ended. A stream that exceeds the [limit](Self::limit) loses its end.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourceMutation`] if `check` is set and the exit code is not 0. Fails permanently if the standard output
    /// exceeds a limit that the handler has not chosen.
    pub fn respond(
        &self,
        exit_code: i32,
        stdout: &[u8],
        stderr: &[u8],
    ) -> Result<SinkResponse, Fault> {
        if self.check && exit_code != 0 {
            let message = format!("{self}: exit code {exit_code}{}", self.explanation(stderr));
            return Err(Fault::new(FaultKind::ResourceMutation, message));
        }
        let limit = self.limit();
        if self.limit_bytes.is_none() && stdout.len() > limit {
            let message = format!(
                "{self}: the command has run, but its standard output exceeds {limit} bytes; set `limit_bytes` to up to {MAX_LIMIT_BYTES}, and check `truncated`"
            );
            return Err(Fault::new(FaultKind::ResourceGeneric, message));
        }
        let (field, output) = match self.binary {
            true => ("stdoutBase64", STANDARD.encode(head(stdout, limit)).into()),
            false => ("stdout", text(stdout, limit)),
        };
        let result = json!({
            "exitCode": exit_code,
            field: output,
            "stderr": text(stderr, limit),
            "truncated": stdout.len().max(stderr.len()) > limit,
        });
        let result = Document::of(&result)
            .map_err(|error| Fault::new(FaultKind::ResourceGeneric, format!("{self}: {error}")))?;
        Ok(SinkResponse {
            query_objects: vec![result],
            http_response: None,
            changed: true,
        })
    }

    fn explanation(&self, stderr: &[u8]) -> String {
        if stderr.trim_ascii().is_empty() {
            return String::new();
        }
        if self.stdin.is_some() {
            return "; the standard error may repeat the input, so only a request with `check: false` receives it".to_owned();
        }
        let limit = self.limit().min(MAX_QUOTED_BYTES);
        let dots = if stderr.len() > limit { "…" } else { "" };
        format!(": {}{dots}", text(stderr, limit).trim())
    }

    /// Reads the form in which a handler sends the request.
    ///
    /// # Errors
    /// Fails if that form is malformed. The message shows no value of the body.
    pub fn decode(request: &ExtensionRequest) -> Result<Self, String> {
        if request.verb != VERB {
            return Err(format!("the verb of an exec must be `{VERB}`"));
        }
        let (namespace, name) = request
            .target
            .split_once('/')
            .ok_or("the target of an exec must be NAMESPACE/POD")?;
        let body = request.body.as_ref().and_then(|body| body.read().ok());
        let body = &mut body.ok_or("the body of an exec must be an object with `command`")?;
        let stdin = match (
            take::<String>(body, "stdin", "a string")?,
            take::<String>(body, "stdinBase64", "a string")?,
        ) {
            (Some(_), Some(_)) => {
                return Err("set only one of `stdin` and `stdinBase64`".to_owned());
            }
            (None, Some(encoded)) => Some(
                STANDARD
                    .decode(encoded)
                    .map_err(|_| "`stdinBase64` must be base64 with padding")?,
            ),
            (text, None) => text.map(String::into_bytes),
        };
        let exec = Self {
            pod: ObjectRef {
                namespace: namespace.to_owned(),
                name: name.to_owned(),
            },
            container: take(body, "container", "a string")?,
            command: take(body, "command", "a list of strings")?.unwrap_or_default(),
            stdin,
            check: take(body, "check", "true or false")?.unwrap_or(true),
            limit_bytes: take(body, "limitBytes", "a positive integer")?,
            binary: take(body, "binary", "true or false")?.unwrap_or_default(),
            repeatable: take(body, "repeatable", "true or false")?.unwrap_or_default(),
            writes: take(body, "writes", "true or false")?.unwrap_or(true),
        };
        match body.keys().next() {
            Some(unknown) => Err(format!(
                "an exec has no field {}; use command, container, stdin, stdinBase64, check, limitBytes, binary, repeatable or writes",
                quoted(unknown)
            )),
            None => Ok(exec),
        }
    }

    /// Returns the form that [`decode`](Self::decode) reads, without the fields that have their defaults.
    #[must_use]
    pub fn encode(&self) -> ExtensionRequest {
        let stdin = self
            .stdin
            .as_deref()
            .map(|bytes| match str::from_utf8(bytes) {
                Ok(text) => ("stdin", json!(text)),
                Err(_) => ("stdinBase64", json!(STANDARD.encode(bytes))),
            });
        let fields = [
            Some(("command", json!(self.command))),
            self.container
                .as_ref()
                .map(|name| ("container", json!(name))),
            stdin,
            (!self.check).then_some(("check", json!(false))),
            self.limit_bytes.map(|limit| ("limitBytes", json!(limit))),
            self.binary.then_some(("binary", json!(true))),
            self.repeatable.then_some(("repeatable", json!(true))),
            (!self.writes).then_some(("writes", json!(false))),
        ];
        ExtensionRequest {
            extension: Self::EXTENSION.to_owned(),
            verb: VERB.to_owned(),
            target: format!("{}/{}", self.pod.namespace, self.pod.name),
            body: Document::of(&Value::from_iter(fields.into_iter().flatten())).ok(),
        }
    }

    /// Checks the limits, and that a server reads each name as the rules do.
    pub(crate) fn validate(&self) -> Result<(), String> {
        let container = self.container.as_ref().map(|name| ("container", name));
        for (noun, name) in [("namespace", &self.pod.namespace), ("Pod", &self.pod.name)]
            .into_iter()
            .chain(container)
        {
            if !is_name(name) {
                return Err(format!("{} is not a valid name of a {noun}", quoted(name)));
            }
        }
        let size: usize = self.command.iter().map(|word| word.len() + 3).sum();
        Err(if self.program().is_empty() {
            "`command` must start with a program".to_owned()
        } else if self.program().contains(char::is_whitespace) && self.command.len() == 1 {
            "`command` is one string with spaces, and no shell splits it; list the program and each argument separately".to_owned()
        } else if self.program().split(['/', '\\']).any(|part| part == "..") {
            "the path of the program must not contain `..`".to_owned()
        } else if self.command.iter().any(|word| word.contains('\0')) {
            "`command` must not contain a NUL character; pass such data in `stdin`".to_owned()
        } else if size > MAX_COMMAND_BYTES {
            format!(
                "`command` takes {size} bytes, and the limit is {MAX_COMMAND_BYTES}; pass large data in `stdin`"
            )
        } else if self
            .limit_bytes
            .is_some_and(|limit| !(1..=MAX_LIMIT_BYTES).contains(&limit))
        {
            format!("`limitBytes` must be between 1 and {MAX_LIMIT_BYTES}")
        } else {
            return Ok(());
        })
    }

    /// Checks the options of the request that carries an exec.
    pub(crate) fn check_options(request: &Request) -> Result<(), String> {
        if request.is_declarative {
            return Err("an exec cannot be declarative, because the host may drop or repeat a declarative request".to_owned());
        }
        match request.timeout > Some(MAX_TIMEOUT) {
            true => Err(format!(
                "the timeout of an exec must not exceed {MAX_TIMEOUT:?}; use a Job for longer work"
            )),
            false => Ok(()),
        }
    }
}

impl fmt::Display for ExecRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A handler may have joined the arguments to the program by mistake.
        let program = self.program().split_whitespace().next().unwrap_or_default();
        write!(f, "exec {program} in {}", self.pod)?;
        match &self.container {
            Some(container) => write!(f, " ({container})"),
            None => Ok(()),
        }
    }
}

impl fmt::Debug for ExecRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Removes a field from a body. Drops serde's error, because it quotes the value.
fn take<T: DeserializeOwned>(
    body: &mut Map<String, Value>,
    field: &str,
    expected: &str,
) -> Result<Option<T>, String> {
    serde_json::from_value(body.remove(field).unwrap_or_default())
        .map_err(|_| format!("`{field}` of an exec must be {expected}"))
}

fn is_name(name: &str) -> bool {
    let is_plain = |character: char| matches!(character, 'a'..='z' | '0'..='9');
    name.len() <= 253
        && name.starts_with(is_plain)
        && name
            .chars()
            .all(|character| is_plain(character) || "-.".contains(character))
}

fn head(bytes: &[u8], limit: usize) -> &[u8] {
    bytes.get(..limit).unwrap_or(bytes)
}

/// Returns the start of a stream as text, without a character that the limit splits.
fn text(bytes: &[u8], limit: usize) -> Cow<'_, str> {
    let is_boundary = |end: &usize| !matches!(bytes.get(*end), Some(0x80..0xc0));
    let end = (limit.saturating_sub(3)..=limit).rfind(is_boundary);
    String::from_utf8_lossy(head(bytes, end.unwrap_or(limit)))
}

#[cfg(test)]
mod tests;
