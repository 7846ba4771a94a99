//! What an operator gets without asking: a failure shows, an effect happens once, and a secret is its own.

use std::fs;
use std::process::Command;

use anyhow::Result;
use configurator_tests::endpoint::serve_raw;
use serde_json::{Value, json};

use crate::short_form::{Operator, assert_prints};

const MAPS: &str = "manages: [{apiVersion: v1, kind: ConfigMap}]";
const IMPORTS: &str = "from configurator_sdk import desired_entry, http, request\n\
    from configurator_sdk.cluster import entry\n";

fn operator(fields: &str, body: &str) -> Result<Operator> {
    let capabilities = "capabilities: {http: [{hosts: [api.example], methods: ['*']}], exec: [{pods: ['*'], programs: [dump]}]}";
    Operator::python(
        &format!("{fields}, {capabilities}"),
        &format!("{IMPORTS}{body}"),
    )
}

#[track_caller]
fn assert_passes(operator: &Operator, scenario: &Value) {
    let _ = fs::remove_file(operator.0.path().join("scenarios/a.golden.yaml"));
    assert_prints(operator.simulate(&scenario.to_string()).unwrap(), true, &[]);
}

/// Returns the object with this kind and name in the namespace `shop`, with further fields.
fn object(api_version: &str, kind: &str, name: &str, mut fields: Value) -> Value {
    let metadata = json!({"namespace": "shop", "name": name});
    let head = json!({"apiVersion": api_version, "kind": kind, "metadata": metadata});
    json_patch::merge(&mut fields, &head);
    fields
}

fn has_seen(text: &str) -> Value {
    json!({"objects": [object("v1", "ConfigMap", "a", json!({"data": {"seen": text}}))]})
}

fn has_failed() -> Value {
    json!({"failures": ["shop"], "absent": [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": "shop", "name": "a"}]})
}

fn labeled(step: &str) -> Value {
    json!({"apply": {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"step": step}}}})
}

#[test]
fn a_write_fails_by_its_status_unless_the_handler_asks_for_it() -> Result<()> {
    let body = "url = 'https://api.example/a'\n\
        sent = [\n\
          cluster.send('delete', http.send('DELETE', url)),\n\
          cluster.send('query', http.send('POST', url + '/query', writes=False)),\n\
          cluster.send('create', http.post(url), on_error='catch-error'),\n\
          cluster.send('update', http.send('PUT', url, repeatable=True)),\n\
        ]\n\
        return desired(a=config_map('a', seen=' '.join(str(it.response.status) for it in sent)))";
    let operator = operator(MAPS, body)?;
    for (status, expected) in [
        (204, has_seen("404 400 409 204")),
        (307, has_failed()),
        (401, has_failed()),
    ] {
        let http = json!([
            {"method": "DELETE", "url": "*", "status": 404},
            {"method": "POST", "url": "*/query", "status": 400},
            {"method": "POST", "url": "*", "status": 409},
            {"method": "PUT", "url": "*", "status": status},
        ]);
        assert_passes(&operator, &json!({"http": http, "expect": expected}));
    }
    Ok(())
}

#[test]
fn a_refused_last_backup_is_sent_again() -> Result<()> {
    let body = "backup = request('backup', http.post('https://api.example/backups'))\n\
        return Output().desired(desired_set(desired_entry('a', config_map('a') | {'metadata': {'name': 'a', 'namespace': 'default'}}), pre_terminate=[backup]))";
    let manages = "manages: [{apiVersion: v1, kind: ConfigMap, namespaces: [default]}]";
    let member =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "namespace": "default", "name": "a"});
    // A response that answers no request fails the scenario.
    let scenario = json!({
        "http": [{"url": "*", "status": 500, "times": 2}, {"url": "*", "status": 201}],
        "steps": [{"delete": {"apiVersion": "v1", "kind": "Namespace", "name": "shop"}}],
        "expect": {"absent": [member]},
    });
    assert_passes(&operator(manages, body)?, &scenario);
    Ok(())
}

#[test]
fn a_failed_write_of_a_group_fails_the_run() -> Result<()> {
    for (option, failures) in [
        ("", json!(["shop"])),
        (", on_error='drop-error'", json!([])),
    ] {
        let body = format!(
            "return Output(request('put', http.send('PUT', 'https://api.example/a'), group_by='all'{option}))"
        );
        let scenario =
            json!({"http": [{"url": "*", "status": 400}], "expect": {"failures": failures}});
        assert_passes(&operator("reads: []", &body)?, &scenario);
    }
    Ok(())
}

#[test]
fn a_cut_output_fails_unless_the_handler_has_set_the_limit() -> Result<()> {
    for (option, expected) in [("", has_failed()), (", limit_bytes=4", has_seen("4"))] {
        let body = format!(
            "dump = cluster.exec('shop', 'db-0', ['dump'], writes=False{option})\n\
            return desired(a=config_map('a', seen=str(len(dump.stdout))))"
        );
        let exec = json!([{"command": ["dump"], "stdout": "x".repeat((1 << 20) + 1)}]);
        assert_passes(
            &operator(MAPS, &body)?,
            &json!({"exec": exec, "expect": expected}),
        );
    }
    Ok(())
}

#[test]
fn a_retry_gives_no_user_the_password_of_another() -> Result<()> {
    let body = "import secrets\n\
        def password(user): return (stored := cluster.get(SECRET, 'shop', user)) and stored.decoded('password') or secrets.token_hex(16)\n\
        all = {user: password(user) for user in ['ann', 'bo']}\n\
        login = lambda user: dict(apiVersion='v1', kind='Secret', metadata=dict(name=user), stringData=dict(password=all[user]))\n\
        return desired(a=config_map('a', seen=str(len(set(all.values())))), **{user: entry(login(user), on_existing='create-only') for user in all})";
    let manages = "manages: [{apiVersion: v1, kind: ConfigMap}, {apiVersion: v1, kind: Secret}]";
    let scenario = json!({
        "faults": [{"request": "Secret shop/bo", "kind": "ResourcePermission", "times": 1}],
        "steps": [{"wait": "10m"}, {"restart": {}}],
        "expect": has_seen("2"),
    });
    assert_passes(&operator(manages, body)?, &scenario);
    Ok(())
}

#[test]
fn a_job_expires_only_after_its_result_and_is_not_pruned_while_it_works() -> Result<()> {
    let body = "name = namespace['metadata']['labels'].get('step', 'first')\n\
        pod = dict(restartPolicy='Never', containers=[dict(name='main', image='a')], initContainers=[dict(name='dump', image='a')])\n\
        return desired(job=dict(apiVersion='batch/v1', kind='Job', metadata=dict(name=name), spec=dict(ttlSecondsAfterFinished=900, template=dict(spec=pod))))";
    let job = |name: &str, fields: Value| object("batch/v1", "Job", name, fields);
    let ttl = |name: &str, ttl: Value| json!({"objects": [job(name, json!({"spec": {"ttlSecondsAfterFinished": ttl}}))]});
    let complete = |name: &str| {
        let conditions = json!([{"type": "Complete", "status": "True"}]);
        json!({"status": job(name, json!({"status": {"active": 0, "ready": 0, "succeeded": 1, "conditions": conditions}}))})
    };
    let scenario = json!({
        "steps": [
            {"status": job("first", json!({"status": {"active": 1, "ready": 0}}))},
            labeled("second"),
            {"expect": ttl("second", Value::Null)},
            complete("second"),
            {"expect": ttl("second", json!(900))},
            {"expect": ttl("first", Value::Null)},
            complete("first"),
        ],
        "expect": {"absent": [{"apiVersion": "batch/v1", "kind": "Job", "namespace": "shop", "name": "first"}]},
    });
    let manages = "manages: [{apiVersion: batch/v1, kind: Job}]";
    assert_passes(&operator(manages, body)?, &scenario);
    Ok(())
}

#[test]
fn an_adoption_keeps_the_other_keys_of_a_secret() -> Result<()> {
    let body = "login = dict(apiVersion='v1', kind='Secret', metadata=dict(name='login'), stringData=dict(user='ada'))\n\
        return desired(login=entry(login, on_existing='adopt'))";
    let login = |user: &str| json!({"data": {"user": user, "password": "aHVudGVyMg=="}});
    let scenario = json!({
        "objects": [object("v1", "Secret", "login", login("Ym8="))],
        "steps": [{"restart": {}}],
        "expect": {"objects": [object("v1", "Secret", "login", login("YWRh"))]},
    });
    let manages = "manages: [{apiVersion: v1, kind: Secret}]";
    assert_passes(&operator(manages, body)?, &scenario);
    Ok(())
}

#[test]
fn a_recording_hides_a_credential_in_the_answer_to_a_write() -> Result<()> {
    assert_hides_the_answer("")
}

#[test]
fn a_recording_hides_a_credential_in_the_answer_to_a_query() -> Result<()> {
    assert_hides_the_answer(", writes=False")
}

fn assert_hides_the_answer(mark: &str) -> Result<()> {
    const KEY: &str = "sk9Xq2LmV7tRb4WzN8cYd3Hf";
    const PASS: &str = "Zt4Kq8PwB2nXv6RjM9cLs5Hd";
    let server = serve_raw(|path| {
        let (status, body) = match path == "/keys" {
            true => (201, json!({"value": KEY}).to_string()),
            false => (400, String::new()),
        };
        let length = body.len();
        Some(
            format!(
                "HTTP/1.1 {status} -\r\nconnection: close\r\nx-issued: {PASS}\r\ncontent-length: {length}\r\n\r\n{body}"
            )
            .into(),
        )
    });
    let server = server.trim_start_matches("http://");
    let body = format!(
        "{IMPORTS}created = cluster.send('create', http.post('http://{server}/keys'{mark})).response\n\
        key, issued = created.json()['value'], dict(created.headers)['x-issued']\n\
        granted = cluster.send('grant', http.send('PUT', 'http://{server}/grants', body=key), on_error='catch-error')\n\
        raise HandlerError(f'{{granted.response.status}} for {{key}} and {{issued}}')"
    );
    let fields = format!(
        "reads: [], retry: {{maxAttempts: 2}}, capabilities: {{http: [{{hosts: ['{server}'], methods: ['*']}}]}}"
    );
    let operator = Operator::python(&fields, &body)?;
    let host = (operator.program("run"))
        .args("-f configurator.yaml --until-settled --record runs")
        .env(
            "CONFIGURATOR_HTTP_INTERNAL_HOSTS",
            format!("[\"{server}\"]"),
        );
    assert_prints(host, false, &["400 for [redacted] and [redacted]"]);
    let search = |text: &str| {
        let mut grep = Command::new("grep");
        grep.args(["-rq", text, "runs"]).current_dir(&operator.0);
        grep.status().unwrap().success()
    };
    assert!(search("/grants") && !search(KEY));
    assert_prints(operator.program("replay").arg("runs"), true, &[]);
    Ok(())
}

#[test]
fn until_settled_fails_for_a_machine_that_has_failed_or_will_retry() -> Result<()> {
    let machine = "reads: [], machine: {state: {in: ConfigMap}, phases: [{name: Work, handler: reconcile, onDone: End, onError: End}, {name: End, terminal: true}]}";
    for (fatal, counts) in [("True", "1 failed"), ("False", "0 failed, 1 waiting")] {
        let operator = operator(machine, &format!("raise HandlerError('no', fatal={fatal})"))?;
        let host = operator.program("run");
        assert_prints(
            host.args("-f configurator.yaml --until-settled"),
            false,
            &[counts],
        );
    }
    Ok(())
}

#[test]
fn until_settled_fails_for_an_object_that_has_failed_or_waits() -> Result<()> {
    let waits = "return desired(a=entry(config_map('a'), ready_when=dict(expression='false')))";
    for (body, counts) in [
        ("raise HandlerError('no', fatal=True)", "1 failed"),
        (waits, "0 failed, 1 waiting"),
    ] {
        let operator = operator(MAPS, body)?;
        let host = operator.program("run");
        assert_prints(
            host.args("-f configurator.yaml --until-settled"),
            false,
            &["some objects are not done", counts],
        );
    }
    Ok(())
}
