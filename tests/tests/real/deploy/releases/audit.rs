//! The requests of the host and of Helm, from the API server's audit log.

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::path::Path;

use anyhow::Result;
use serde_json::Value;

pub struct Audit {
    log: BufReader<File>,
    /// The line that the server has not finished.
    line: Vec<u8>,
    requests: Vec<Request>,
}

#[derive(Clone, Debug)]
pub struct Request {
    /// The path of the object, such as `/api/v1/namespaces/shop/secrets/books`.
    pub path: String,
    pub code: u64,
    /// False for reads, dry runs, reviews and the host's heartbeat.
    pub is_write: bool,
}

impl Audit {
    pub fn open(path: &Path) -> Result<Self> {
        Ok(Self {
            log: BufReader::new(File::open(path)?),
            line: Vec::new(),
            requests: Vec::new(),
        })
    }

    /// Returns all requests so far.
    pub fn requests(&mut self) -> Result<&[Request]> {
        while self.log.read_until(b'\n', &mut self.line)? > 0 && self.line.ends_with(b"\n") {
            let event = serde_json::from_slice(&std::mem::take(&mut self.line))?;
            self.requests.extend(Request::of(&event));
        }
        Ok(&self.requests)
    }

    /// Returns all writes so far, including those that failed.
    pub fn writes(&mut self) -> Result<Vec<Request>> {
        let writes = self.requests()?.iter().filter(|request| request.is_write);
        Ok(writes.cloned().collect())
    }
}

impl Request {
    fn of(event: &Value) -> Option<Self> {
        let text = |pointer| {
            event
                .pointer(pointer)
                .and_then(Value::as_str)
                .unwrap_or_default()
        };
        if text("/user/username") == "admin" && !text("/userAgent").starts_with("Helm") {
            return None;
        }
        let (verb, uri, resource) = (
            text("/verb"),
            text("/requestURI"),
            text("/objectRef/resource"),
        );
        let (path, query) = uri.split_once('?').unwrap_or((uri, ""));
        Some(Self {
            path: match verb {
                "create" => format!("{path}/{}", text("/objectRef/name")),
                _ => path.to_owned(),
            },
            code: event["responseStatus"]["code"].as_u64()?,
            is_write: !(matches!(verb, "get" | "list" | "watch")
                || query.contains("dryRun")
                || event["requestObject"]["dryRun"].is_array()
                || resource.ends_with("reviews")
                || resource == "leases"),
        })
    }
}
