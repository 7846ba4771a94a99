//! Commands in Pods, and their logs.
//!
//! ```
//! use configurator_sdk::pods::Exec;
//! use configurator_sdk::{FakeCluster, FakeExec};
//!
//! let cluster = FakeCluster::new().exec(FakeExec::new(["psql"]).stdout("1")).build();
//! let query = Exec::new(("shop", "db-0"), ["psql", "-At"]).stdin("SELECT 1");
//! assert_eq!(cluster.exec("query", query)?.stdout, "1");
//! # Ok::<(), configurator_sdk::HandlerError>(())
//! ```

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::extension::Extension;
use crate::kubernetes::{Location, POD};
use crate::{HandlerError, Operation, RequestResult, base64};

pub(crate) const EXEC: &str = "configurator.dev/exec";

/// A command under construction. It is a write, and needs a rule in `capabilities.exec`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Exec {
    pod: Location,
    body: BTreeMap<&'static str, Value>,
}

impl Exec {
    /// Runs a program with its arguments, without a shell.
    pub fn new(
        pod: impl Into<Location>,
        command: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> Exec {
        let command = command
            .into_iter()
            .map(|word| Value::from(word.as_ref()))
            .collect();
        Exec {
            pod: pod.into(),
            body: BTreeMap::from([("command", command)]),
        }
    }

    /// Selects the container.
    pub fn container(self, name: impl Into<String>) -> Exec {
        self.with("container", name.into())
    }

    /// Sets the standard input. Pass secrets here, because the API server logs the arguments.
    pub fn stdin(mut self, input: impl AsRef<[u8]>) -> Exec {
        self.body.retain(|name, _| !name.starts_with("stdin"));
        match std::str::from_utf8(input.as_ref()) {
            Ok(text) => self.with("stdin", text),
            Err(_) => self.with("stdinBase64", base64::encode(input.as_ref())),
        }
    }

    /// Sets whether an exit code other than 0 fails the request. Default: true.
    pub fn check(self, check: bool) -> Exec {
        self.with("check", check)
    }

    /// Sets the most bytes to keep of each output stream. Without it, a standard output above 1 MiB fails the request.
    pub fn limit_bytes(self, limit: u64) -> Exec {
        self.with("limitBytes", limit)
    }

    /// Keeps the exact bytes of the standard output.
    pub fn binary(self) -> Exec {
        self.with("binary", true)
    }

    /// Marks a command that changes nothing, which is repeatable too.
    pub fn only_reads(self) -> Exec {
        self.with("writes", false)
    }

    /// Lets the host run the command again if its outcome is unknown.
    pub fn repeatable(self) -> Exec {
        self.with("repeatable", true)
    }

    fn with(mut self, name: &'static str, value: impl Into<Value>) -> Exec {
        self.body.insert(name, value.into());
        self
    }
}

impl From<Exec> for Operation {
    fn from(Exec { pod, body }: Exec) -> Operation {
        let target = format!("{}/{}", pod.namespace, pod.name);
        Extension::new(EXEC)
            .request_with("create", target, Value::from_iter(body))
            .into()
    }
}

/// The result of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExecOutput {
    /// The exit code.
    pub exit_code: i32,
    /// The standard output, with U+FFFD in place of invalid UTF-8.
    pub stdout: String,
    /// The exact standard output with [`Exec::binary`], and otherwise the bytes of `stdout`.
    pub stdout_bytes: Vec<u8>,
    /// The standard error.
    pub stderr: String,
    /// True if the limit has cut a stream.
    pub truncated: bool,
}

/// The read of a log under construction. It needs `get` on `pods/log`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Logs {
    pod: Location,
    /// The name of the read has a hash of the body, so all SDKs sort its keys.
    body: BTreeMap<&'static str, Value>,
}

impl Logs {
    /// Reads the log of a Pod.
    pub fn new(pod: impl Into<Location>) -> Logs {
        Logs {
            pod: pod.into(),
            body: BTreeMap::new(),
        }
    }

    /// Selects the container.
    pub fn container(self, name: impl Into<String>) -> Logs {
        self.with("container", name.into())
    }

    /// Reads only the last lines.
    pub fn tail_lines(self, lines: u64) -> Logs {
        self.with("tailLines", lines)
    }

    /// Sets the most bytes to read.
    pub fn limit_bytes(self, limit: u64) -> Logs {
        self.with("limitBytes", limit)
    }

    /// Reads only the lines of the last seconds.
    pub fn since_seconds(self, seconds: u64) -> Logs {
        self.with("sinceSeconds", seconds)
    }

    /// Reads the log before the container's last restart.
    pub fn previous(self) -> Logs {
        self.with("previous", true)
    }

    fn with(mut self, name: &'static str, value: impl Into<Value>) -> Logs {
        self.body.insert(name, value.into());
        self
    }
}

impl From<Logs> for Operation {
    fn from(Logs { pod, body }: Logs) -> Operation {
        let mut request = POD.get(pod).subresource("log").request;
        request.resource_body = (!body.is_empty()).then(|| Value::from_iter(body).to_string());
        Operation::Kubernetes(request)
    }
}

/// The log of a container.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Log {
    /// The lines.
    #[serde(rename = "log")]
    pub text: String,
    /// True if the limit has cut the log.
    pub truncated: bool,
}

impl RequestResult {
    /// Reads the result of an [`Exec`].
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`].
    pub fn exec_output(&self) -> Result<ExecOutput, HandlerError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Document {
            exit_code: i32,
            #[serde(default)]
            stdout: String,
            stdout_base64: Option<String>,
            stderr: String,
            truncated: bool,
        }
        let found: Document = self.object()?;
        let stdout_bytes = match found.stdout_base64 {
            Some(text) => base64::decode(&text).ok_or_else(|| {
                HandlerError::fatal(format!(
                    "the result `{}` has invalid Base64",
                    self.request_name
                ))
            })?,
            None => found.stdout.into_bytes(),
        };
        Ok(ExecOutput {
            exit_code: found.exit_code,
            stdout: String::from_utf8_lossy(&stdout_bytes).into_owned(),
            stdout_bytes,
            stderr: found.stderr,
            truncated: found.truncated,
        })
    }

    /// Reads the result of [`Logs`].
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`].
    pub fn log(&self) -> Result<Log, HandlerError> {
        self.object()
    }
}
