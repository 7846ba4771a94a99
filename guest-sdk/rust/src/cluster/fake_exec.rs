//! The scripted commands of a unit test.

use serde::Deserialize;
use serde_json::json;

use crate::pods::EXEC;
use crate::{ErrorKind, Operation, Request, RequestResult, RequestSink, base64};

const DEFAULT_LIMIT: usize = 1 << 20;

/// The answer of a [`FakeCluster`](crate::FakeCluster) to some commands.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct FakeExec {
    prefix: Vec<String>,
    pod: Option<String>,
    stdin: String,
    pub(super) is_once: bool,
    exit_code: i32,
    stdout: Vec<u8>,
    stderr: String,
    is_lost: bool,
}

impl FakeExec {
    /// Lets the commands that start with these words succeed without output.
    pub fn new(prefix: impl IntoIterator<Item = impl AsRef<str>>) -> FakeExec {
        let prefix = prefix
            .into_iter()
            .map(|word| word.as_ref().to_owned())
            .collect();
        FakeExec {
            prefix,
            ..FakeExec::default()
        }
    }

    /// Matches only in the Pod with this name.
    pub fn pod(mut self, name: impl Into<String>) -> FakeExec {
        self.pod = Some(name.into());
        self
    }

    /// Matches only if the standard input contains this text.
    pub fn stdin(mut self, part: impl Into<String>) -> FakeExec {
        self.stdin = part.into();
        self
    }

    /// Matches only one command.
    pub fn once(mut self) -> FakeExec {
        self.is_once = true;
        self
    }

    /// Sets the exit code.
    pub fn exit_code(mut self, code: i32) -> FakeExec {
        self.exit_code = code;
        self
    }

    /// Sets the standard output.
    pub fn stdout(mut self, output: impl Into<Vec<u8>>) -> FakeExec {
        self.stdout = output.into();
        self
    }

    /// Sets the standard error.
    pub fn stderr(mut self, output: impl Into<String>) -> FakeExec {
        self.stderr = output.into();
        self
    }

    /// Loses the response, so that the outcome is unknown.
    pub fn lost(mut self) -> FakeExec {
        self.is_lost = true;
        self
    }

    pub(super) fn matches(&self, sent: &SentCommand) -> bool {
        sent.command.starts_with(&self.prefix)
            && self.pod.as_ref().is_none_or(|pod| *pod == sent.pod)
            && String::from_utf8_lossy(&sent.stdin).contains(&self.stdin)
    }

    /// Applies the options of a command to this answer, as the host does.
    pub(super) fn respond(&self, name: &str, sent: &SentCommand) -> RequestResult {
        let failed = |kind, message: &str| {
            RequestResult::failed(name, RequestSink::Kubernetes, kind, message)
        };
        if self.is_lost {
            return failed(
                ErrorKind::OutcomeUnknown,
                "the response was lost, so the command may have run",
            );
        }
        if sent.check && self.exit_code != 0 {
            return failed(
                ErrorKind::ResourceMutation,
                &format!("exit code {}", self.exit_code),
            );
        }
        if !sent.has_limit && self.stdout.len() > sent.limit {
            let message = "the standard output exceeds 1 MiB; set `limit_bytes`";
            return failed(ErrorKind::ResourceGeneric, message);
        }
        let truncated = self.stdout.len().max(self.stderr.len()) > sent.limit;
        let stderr = head(self.stderr.as_bytes(), sent.limit);
        let (field, stdout) = match sent.binary {
            true => (
                "stdoutBase64",
                base64::encode(self.stdout.get(..sent.limit).unwrap_or(&self.stdout)),
            ),
            false => ("stdout", head(&self.stdout, sent.limit)),
        };
        let output = json!({"exitCode": self.exit_code, field: stdout, "stderr": stderr, "truncated": truncated});
        RequestResult::answered(name, RequestSink::Kubernetes, [output])
    }
}

/// A command that a handler has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentCommand {
    /// The namespace of the Pod.
    pub namespace: String,
    /// The name of the Pod.
    pub pod: String,
    /// The container, if the handler has selected one.
    pub container: Option<String>,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// The standard input.
    pub stdin: Vec<u8>,
    check: bool,
    pub(super) limit: usize,
    has_limit: bool,
    binary: bool,
}

impl SentCommand {
    /// Returns `None` unless the request is a command.
    pub(super) fn of(request: &Request) -> Option<SentCommand> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Body {
            command: Vec<String>,
            container: Option<String>,
            stdin: Option<String>,
            stdin_base64: Option<String>,
            check: Option<bool>,
            limit_bytes: Option<usize>,
            binary: Option<bool>,
        }
        let call = match &request.operation {
            Operation::Extension(call) if call.extension == EXEC => call,
            _ => return None,
        };
        let body: Body = serde_json::from_str(call.body.as_ref()?).ok()?;
        let (namespace, pod) = call.target.split_once('/')?;
        Some(SentCommand {
            namespace: namespace.to_owned(),
            pod: pod.to_owned(),
            container: body.container,
            has_limit: body.limit_bytes.is_some(),
            command: body.command,
            stdin: match body.stdin_base64 {
                Some(text) => base64::decode(&text)?,
                None => body.stdin.unwrap_or_default().into_bytes(),
            },
            check: body.check.unwrap_or(true),
            limit: body.limit_bytes.unwrap_or(DEFAULT_LIMIT),
            binary: body.binary.unwrap_or(false),
        })
    }
}

/// Returns the start of a stream, without a character that the limit splits.
pub(super) fn head(stream: &[u8], limit: usize) -> String {
    let end = (0..=limit).rfind(|at| stream.get(*at).is_none_or(|byte| byte & 0xc0 != 0x80));
    String::from_utf8_lossy(stream.get(..end.unwrap_or(limit)).unwrap_or(stream)).into_owned()
}
