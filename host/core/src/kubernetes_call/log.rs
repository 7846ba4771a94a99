//! The options and the result of a request for a container's log.

use std::num::NonZeroU32;

use serde::Deserialize;
use serde_json::json;

use super::path;
use crate::document::Document;
use crate::fault::{Fault, FaultKind};
use crate::partition::is_namespace;
use crate::request::KubernetesRequest;
use crate::result::SinkResponse;
use crate::text::quoted;

/// The default of `limitBytes`. JSON needs up to six bytes for each, so that two such logs always fit into the default input.
const DEFAULT_LIMIT: usize = 256 << 10;
/// The maximum of `limitBytes`.
const MAX_LIMIT: usize = 4 << 20;

/// The start of the error for a container that the runtime no longer has.
const CONTAINER_REMOVED: &str = "unable to retrieve container logs for ";
/// The starts of the errors that a kubelet writes into its response after it has sent the status 200.
const KUBELET_ERRORS: [&str; 8] = [
    CONTAINER_REMOVED,
    "failed to try resolving symlinks in path \"",
    "failed to open log file \"",
    "failed to read log file \"",
    "failed to tail ",
    "failed to seek ",
    "failed to get parse function: ",
    "failed to create fsnotify watcher: ",
];

/// The body of a request for a log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct LogOptions {
    /// The container. A Pod with one container needs none.
    pub container: Option<String>,
    /// The number of lines at the end of the log to read.
    pub tail_lines: Option<u32>,
    /// True to read the container's previous instance.
    pub previous: bool,
    since_seconds: Option<NonZeroU32>,
    limit_bytes: Option<usize>,
}

impl LogOptions {
    pub(super) fn of(request: &KubernetesRequest) -> Result<Self, String> {
        if request.namespace.is_empty() {
            return Err("a log needs the `namespace` of its Pod".to_owned());
        }
        let options = match &request.body {
            None => Self::default(),
            Some(body) if body.as_str().trim_start().starts_with('{') => body
                .read()
                .map_err(|error| format!("invalid options of a log: {error}"))?,
            Some(_) => return Err("the options of a log must be a JSON object".to_owned()),
        };
        if !(1..=MAX_LIMIT).contains(&options.limit()) {
            return Err(format!("`limitBytes` must be between 1 and {MAX_LIMIT}"));
        }
        match &options.container {
            // Containers and namespaces have the same syntax.
            Some(name) if !is_namespace(name) => Err(format!(
                "`container` must be a DNS label, but is {}",
                quoted(name)
            )),
            _ => Ok(options),
        }
    }

    fn limit(&self) -> usize {
        self.limit_bytes.unwrap_or(DEFAULT_LIMIT)
    }

    /// Returns the number of bytes to read. One byte beyond the limit shows that the log continues.
    #[must_use]
    pub fn needed_bytes(&self) -> usize {
        self.limit().saturating_add(1)
    }

    pub(super) fn append_query(&self, url: &mut String) {
        for (name, value) in [
            ("container", self.container.clone()),
            ("tailLines", self.tail_lines.map(|lines| lines.to_string())),
            (
                "sinceSeconds",
                self.since_seconds.map(|age| age.to_string()),
            ),
            ("previous", self.previous.then(|| "true".to_owned())),
            ("limitBytes", Some(self.needed_bytes().to_string())),
        ] {
            if let Some(value) = value {
                path::append_query(url, &[(name, &value)]);
            }
        }
    }

    /// Returns the start of the error with which a kubelet has ended a response.
    ///
    /// Unlike a line of a log, such an error has no line break. A line that the kubelet has cut at the limit has none either.
    #[must_use]
    pub fn kubelet_error(&self, log: &[u8]) -> Option<&'static str> {
        let last = log.rsplit(|byte| *byte == b'\n').next()?;
        let mut errors = KUBELET_ERRORS.into_iter();
        errors
            .find(|start| last.starts_with(start.as_bytes()))
            .filter(|_| log.len() != self.needed_bytes())
    }

    /// Returns whether an [error of the kubelet](Self::kubelet_error) shows that the previous instance is gone, as it is for a part of each
    /// round of a crash loop.
    #[must_use]
    pub fn has_lost_previous(&self, error: &str) -> bool {
        self.previous && error == CONTAINER_REMOVED
    }

    /// Returns the result for the lines that the server has selected. Cuts them at the limit, between characters, and replaces invalid
    /// UTF-8.
    ///
    /// # Errors
    /// Fails if the result cannot be serialized.
    pub fn respond(&self, log: &[u8]) -> Result<SinkResponse, Fault> {
        let limit = self.limit();
        let is_boundary = |at: &usize| log.get(*at).is_none_or(|byte| byte & 0xc0 != 0x80);
        let end = (limit.saturating_sub(3)..=limit).rfind(is_boundary);
        let kept = log.get(..end.unwrap_or(limit)).unwrap_or(log);
        let result = json!({"log": String::from_utf8_lossy(kept), "truncated": log.len() > limit});
        let result = Document::of(&result)
            .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
        Ok(SinkResponse {
            query_objects: vec![result],
            ..SinkResponse::default()
        })
    }
}
