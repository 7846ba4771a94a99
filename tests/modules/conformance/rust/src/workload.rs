//! Commands, logs, reviews, discovery and links. The writes have the names that Python and JavaScript derive.

use std::time::Duration;

use configurator_sdk::kubernetes::LOCAL_SUBJECT_ACCESS_REVIEW;
use configurator_sdk::pods::{Exec, Logs};
use configurator_sdk::{Cluster, HandlerError, Output, Request, http};
use serde_json::{Value, json};

const DB: (&str, &str) = ("default", "db-0");

pub fn workload(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let dump = Exec::new(DB, ["dump", "a b", "é"])
        .stdin(b"\xff\0")
        .binary();
    let dump = Request::new("exec default/db-0", dump).timeout(Duration::from_secs(5));
    let dump = cluster.send_request(dump)?.exec_output()?;
    let load = Exec::new(DB, ["load"])
        .container("main")
        .stdin(dump.stdout_bytes);
    let load = cluster.exec("exec default/db-0#2", load.check(false).limit_bytes(2))?;
    let log = cluster.logs(Logs::new(DB))?.unwrap_or_default();
    let tail = Logs::new(DB).container("main").tail_lines(2).limit_bytes(3);
    let tail = cluster
        .logs(tail.since_seconds(60).previous())?
        .unwrap_or_default();
    let spec =
        json!({"resourceAttributes": {"namespace": "default", "verb": "get"}, "user": "ada"});
    let review = LOCAL_SUBJECT_ACCESS_REVIEW.review("default", spec);
    let review = cluster.review("review localsubjectaccessreviews", review)?;
    let first = cluster.fetch("endpoint://api/1")?;
    let next = cluster.fetch(http::follow("api", first.link("next").unwrap_or_default()))?;
    let (version, mut kinds) = (cluster.server_version()?, cluster.kinds()?);
    kinds.retain(|kind| kind.group == "test.example");
    Ok(Output::new().status(json!({
        "allowed": review.allowed,
        "dump": dump.stdout,
        "load": [load.exit_code, load.stderr, load.truncated],
        "logs": [log.text, tail.text, tail.truncated],
        "major": version.major,
        "next": next.status,
        "plurals": Vec::from_iter(kinds.iter().map(|kind| &kind.plural)),
    })))
}
