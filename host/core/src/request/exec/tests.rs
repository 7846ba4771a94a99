use super::*;
use crate::authorization::{Caller, authorize};
use crate::capability::{Capabilities, ExecRule};
use crate::ceiling::Ceiling;
use crate::request::Operation;

/// Reads a request whose command defaults to `psql`.
fn read(target: &str, mut body: Value) -> Result<ExecRequest, String> {
    body.as_object_mut()
        .unwrap()
        .entry("command")
        .or_insert(json!(["psql"]));
    let request = ExecRequest::decode(&ExtensionRequest {
        target: target.into(),
        body: Document::of(&body).ok(),
        ..ExecRequest::default().encode()
    })?;
    assert_eq!(
        ExecRequest::decode(&request.encode()).as_ref(),
        Ok(&request)
    );
    request.validate().map(|()| request)
}

#[test]
fn a_malformed_request_is_refused_without_its_values() {
    for (target, body, expected) in [
        ("db", json!({}), "NAMESPACE/POD"),
        ("/db", json!({}), "name of a namespace"),
        ("a/db/../x", json!({}), "name of a Pod"),
        ("a/..", json!({}), "name of a Pod"),
        ("a/db", json!({"container": ""}), "name of a container"),
        (
            "a/db",
            json!({"command": "psql hidden"}),
            "a list of strings",
        ),
        ("a/db", json!({"command": ["psql hidden"]}), "no shell"),
        ("a/db", json!({"command": []}), "start with a program"),
        ("a/db", json!({"command": ["/opt/../bin/sh"]}), "`..`"),
        ("a/db", json!({"command": ["psql", "hidden\0"]}), "NUL"),
        (
            "a/db",
            json!({"command": vec!["hidden"; 3000]}),
            "large data",
        ),
        ("a/db", json!({"stdin": "", "stdinBase64": ""}), "only one"),
        ("a/db", json!({"stdinBase64": "hidden!"}), "base64"),
        ("a/db", json!({"limitBytes": 0}), "between 1 and"),
        ("a/db", json!({"tty": true}), "no field \"tty\""),
    ] {
        let error = read(target, body).unwrap_err();
        assert!(
            error.contains(expected) && !error.contains("hidden"),
            "{error}"
        );
    }
}

#[test]
fn a_response_applies_the_options() {
    let respond = |body| {
        read("a/db", body)
            .unwrap()
            .respond(3, "aé".as_bytes(), b"no")
    };
    let result = |body| respond(body).unwrap().query_objects[0].to_value();
    assert_eq!(
        result(json!({"check": false, "limitBytes": 2})),
        json!({"exitCode": 3, "stdout": "a", "stderr": "no", "truncated": true})
    );
    assert_eq!(
        result(json!({"check": false, "limitBytes": 3, "binary": true})),
        json!({"exitCode": 3, "stdoutBase64": "YcOp", "stderr": "no", "truncated": false})
    );
    assert_eq!(
        respond(json!({"command": ["psql", "-x"]}))
            .unwrap_err()
            .to_string(),
        "ResourceMutation: exec psql in a/db: exit code 3: no"
    );
    assert!(
        respond(json!({"stdinBase64": "/w=="}))
            .unwrap_err()
            .message
            .ends_with("receives it")
    );
}

#[test]
fn only_a_matching_exec_rule_allows_a_command() {
    let [namespaces, pods, containers, programs] =
        ["a", "db-*", "main", "psql"].map(|name| vec![name.to_owned()]);
    let (all, unlimited) = (Capabilities::everything(), Ceiling::unlimited());
    let rules = Capabilities {
        exec: vec![ExecRule {
            namespaces,
            pods,
            containers,
            programs,
        }],
        ..all.clone()
    };
    let lowered = Ceiling::of_host(rules.clone().into());
    for (target, container, program, is_allowed) in [
        ("a/db-0", Some("main"), "psql", true),
        ("b/db-0", Some("main"), "psql", false),
        ("a/web", Some("main"), "psql", false),
        ("a/db-0", Some("side"), "psql", false),
        ("a/db-0", None, "psql", false),
        ("a/db-0", Some("main"), "/tmp/psql", false),
    ] {
        let exec = Operation::Exec(
            read(
                target,
                json!({"container": container, "command": [program]}),
            )
            .unwrap(),
        );
        let under = |rules, ceiling| authorize(&exec, Caller::default(), rules, ceiling);
        let verdicts = [
            under(&rules, &unlimited).is_ok(),
            under(&all, &lowered).is_ok(),
            under(&all, &unlimited).unwrap().check(&lowered).is_ok(),
        ];
        assert_eq!(verdicts, [is_allowed; 3], "{exec}");
    }
    assert_eq!(all.first_missing(&rules), None);
    assert!(rules.first_missing(&all).unwrap().starts_with("exec: "));
}
