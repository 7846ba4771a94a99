//! Commands and logs in real containers.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::node::{Node, Shell, until_ok};
use super::twins::workload;

/// The spec of an App, and a part of its result. That of a command has the exit code, the size and the start of the output, the errors,
/// and whether the output was cut.
#[rustfmt::skip]
const CASES: &[(&str, &str)] = &[
    ("operation: exec, pod: server, command: [echo, a b]", r"0 4 b'a b\n' '' False"),
    ("operation: exec, pod: server, command: [sh, -c, 'echo no >&2; exit 7'], check: false", r"7 0 b'' 'no\n' False"),
    ("operation: exec, pod: server, command: [wc, -c], stdin: 500000", r"0 7 b'500000\n' '' False"),
    (r#"operation: exec, pod: server, command: [printf, '\377\0'], binary: true"#, r"0 2 b'\xff\x00' '' False"),
    ("operation: exec, pod: server, command: [seq, '1000000'], limit_bytes: 1000", r"0 1000 b'1\n2\n3\n4\n' '' True"),
    ("operation: exec, pod: server, command: [absent]", "executable file not found"),
    ("operation: exec, pod: server, command: [sleep, '60'], timeout: 2", "OUTCOME_UNKNOWN"),
    ("operation: exec, pod: ended, command: ['true']", "the command did not start"),
    ("operation: logs, pod: server", r"'one\ntwo\n' False"),
    ("operation: logs, pod: server, tail_lines: 1", r"'two\n' False"),
    ("operation: logs, pod: server, limit_bytes: 5", r"'one\nt' True"),
    ("operation: logs, pod: server, previous: true", "the container has not restarted"),
    ("operation: logs, pod: ended", r"'unable to retrieve container logs for nobody\n' False"),
    ("operation: logs, pod: absent", "RESOURCE_NOT_FOUND"),
    ("operation: logs, pod: removed", "the kubelet sent an error instead of the log"),
    ("operation: logs, pod: removed, limit_bytes: 5", "the kubelet sent an error instead of the log"),
];

#[test]
fn commands_and_logs_give_what_the_container_wrote() -> Result<()> {
    let node = Node::with_operator(include_str!("containers.yaml"))?;
    node.explain(check(&node.shell))
}

fn check(shell: &Shell) -> Result<()> {
    shell.apply(&[
        workload(
            "Pod",
            "server",
            "container: {command: [sh, -c, 'echo one; echo two; sleep inf']}",
        ),
        workload(
            "Pod",
            "ended",
            "container: {command: [echo, unable to retrieve container logs for nobody]}",
        ),
        workload("Pod", "removed", "container: {command: [echo, lost]}"),
    ])?;
    // The kubelet removes the containers of a crash loop in the same way.
    shell.run(
        r#"kubectl wait --for=condition=Ready pod/server --timeout=2m
        kubectl wait --for='jsonpath={.status.phase}=Succeeded' pod/ended pod/removed --timeout=2m
        rm -r "$NODE"/root/var/log/pods/default_removed_*/main"#,
    )?;
    let apps = CASES.iter().enumerate().map(|(index, (spec, _))| {
        let spec: Value = configurator_yaml::from_slice(format!("{{{spec}}}").as_bytes()).unwrap();
        json!({"apiVersion": "example.com/v1", "kind": "App", "metadata": {"name": format!("case-{index:02}")}, "spec": spec})
    });
    shell.apply(&Vec::from_iter(apps))?;
    until_ok(|| {
        let apps = shell.get("apps.example.com")?;
        let results = apps["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|app| app["status"]["result"].as_str().unwrap_or_default());
        let wrong = CASES
            .iter()
            .zip(results)
            .filter(|((_, part), result)| !result.contains(part));
        let wrong = String::from_iter(
            wrong.map(|((spec, part), result)| format!("\n{spec}: `{result}` lacks `{part}`")),
        );
        ensure!(wrong.is_empty(), "{wrong}");
        Ok(())
    })
}
