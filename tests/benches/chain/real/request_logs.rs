//! Counts the requests that the servers received.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::PathBuf;

use anyhow::Result;
use configurator_tests::controlplane::ConnectionInfo;
use etcd_client::KvClient;
use serde_json::Value;

use super::RequestCounts;

/// A reader for the unread part of the servers' own request logs.
pub struct RequestLogs {
    kubernetes: Log,
    vault: Log,
    etcd: KvClient,
    revision: i64,
}

impl RequestLogs {
    pub fn new(info: &ConnectionInfo, etcd: KvClient) -> Self {
        Self {
            kubernetes: Log::new(&info.kubernetes.audit),
            vault: Log::new(&info.vault.audit),
            etcd,
            revision: 0,
        }
    }

    /// Returns the number of requests of each kind that each server received since the last call.
    pub(super) async fn read(&mut self) -> Result<RequestCounts> {
        let mut counts = RequestCounts::new();
        for line in self.kubernetes.read()?.lines() {
            // Skip the setup requests. They are long and account for most of the log.
            if line.contains(r#""verb":"create""#) {
                continue;
            }
            let Ok(event) = serde_json::from_str::<Value>(line) else {
                continue;
            };
            let object_ref = |field: &str| event["objectRef"][field].as_str().unwrap_or_default();
            let verb = event["verb"].as_str().unwrap_or_default();
            let is_from_run = match object_ref("resource") {
                "nodes" | "jobs" => verb == "get",
                "namespaces" => verb == "get" && object_ref("name") != "kube-system",
                "configmaps" => object_ref("name").starts_with("web-"),
                _ => false,
            };
            if is_from_run && event["stage"] == "ResponseComplete" {
                *counts
                    .entry(format!("{verb} {}", object_ref("resource")))
                    .or_default() += 1;
            }
        }
        for line in self.vault.read()?.lines() {
            let Ok(event) = serde_json::from_str::<Value>(line) else {
                continue;
            };
            let path = event["request"]["path"].as_str().unwrap_or_default();
            if event["type"] == "response" && path.starts_with("secret/data/") {
                let operation = event["request"]["operation"].as_str().unwrap_or_default();
                *counts.entry(format!("vault {operation}")).or_default() += 1;
            }
        }
        let reply = self.etcd.get("nothing", None).await?;
        let revision = reply.header().map_or(0, |header| header.revision());
        let previous = std::mem::replace(&mut self.revision, revision);
        counts.insert(
            "etcd revisions".into(),
            usize::try_from(revision - previous)?,
        );
        Ok(counts)
    }
}

/// A file to which a server appends lines.
pub struct Log {
    path: PathBuf,
    read: u64,
}

impl Log {
    fn new(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        Self { path, read: 0 }
    }

    /// Opens a log, and skips the lines that it already has.
    pub fn at_end(path: impl Into<PathBuf>) -> Result<Self> {
        let path = path.into();
        let read = path.metadata()?.len();
        Ok(Self { path, read })
    }

    /// Returns the complete lines added since the last read.
    pub fn read(&mut self) -> Result<String> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(self.read))?;
        let mut text = String::new();
        file.read_to_string(&mut text)?;
        text.truncate(text.rfind('\n').map_or(0, |last| last + 1));
        self.read += text.len() as u64;
        Ok(text)
    }
}
