//! Metrics and health.

use anyhow::{Context as _, Result};
use configurator_tests::guests::workspace;
use configurator_tests::program::{Running, WAIT_TIMEOUT, until};
use expect_test::expect;

use crate::sandbox::{Sandbox, http_configurator};
use crate::web::{Server, get};

/// Returns the address at which metrics and health are served.
fn address(host: &Running) -> Result<String> {
    let printed = host.until_printed("/readyz\n")?;
    let (_, rest) = printed.split_once("http://").context("no address")?;
    let (address, _) = rest.split_once('/').context("no path")?;
    Ok(address.to_owned())
}

#[test]
fn the_host_is_ready_when_every_object_has_been_configured() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let server = Server::start()?;
    sandbox.write("asking.yaml", &http_configurator(server.address))?;
    let host = sandbox
        .host("-f asking.yaml --metrics-listen 127.0.0.1:0")
        .env(
            "CONFIGURATOR_HTTP_INTERNAL_HOSTS",
            format!("[\"{}\"]", server.address),
        )
        .start()?;
    let address = address(&host)?;
    let request = server.next()?;
    let probe = |path: &str| -> Result<String> {
        let response = get(&address, path)?;
        Ok(format!("{path}: {} {}", response.status, response.body))
    };
    expect![[r#"
        /livez: HTTP/1.1 200 OK ok
        /readyz: HTTP/1.1 503 Service Unavailable not ready: waiting for asking
    "#]]
    .assert_eq(&(probe("/livez")? + &probe("/readyz")?));
    request.respond("200 OK")?;
    let ready = || probe("/readyz").map(|text| text.contains(" 200 OK ").then_some(text));
    let ready = until("the host is ready", WAIT_TIMEOUT, ready)?;
    expect![[r#"
        /livez: HTTP/1.1 200 OK ok
        /readyz: HTTP/1.1 200 OK ok
    "#]]
    .assert_eq(&(probe("/livez")? + &ready));
    expect!["/elsewhere: HTTP/1.1 404 Not Found "].assert_eq(&probe("/elsewhere")?);
    Ok(())
}

#[test]
fn metrics_count_runs_calls_and_requests() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let host = sandbox
        .host("-f pod-config.yaml -f shop.yaml --metrics-listen 127.0.0.1:0")
        .start()?;
    host.until_printed("processed all ")?;
    let address = address(&host)?;
    // The metrics are updated after the log line is printed.
    let counted = || {
        let response = get(&address, "/metrics")?;
        let objects = |state: &str, number: u32| {
            let line = format!(
                "objects{{configurator_namespace=\"\",configurator=\"pod-config\",state=\"{state}\"}} {number}\n"
            );
            response.body.contains(&line)
        };
        let is_finished = objects("existing", 2) && objects("running", 0);
        Ok::<_, anyhow::Error>(is_finished.then_some(response))
    };
    let response = until("both Pods are counted", WAIT_TIMEOUT, counted)?;
    assert_eq!(response.status, "HTTP/1.1 200 OK");
    let kind = "content-type: application/openmetrics-text; version=1.0.0; charset=utf-8";
    assert!(response.head.contains(kind), "{}", response.head);
    assert!(response.body.ends_with("# EOF\n"), "{}", response.body);
    let reference = std::fs::read_to_string(workspace().join("docs/program.md"))?;
    let metrics = response
        .body
        .lines()
        .filter_map(|line| line.strip_prefix("# TYPE "));
    for (name, kind) in metrics.filter_map(|metric| metric.split_once(' ')) {
        let suffix = if kind == "counter" { "_total" } else { "" };
        let row = format!("| `{name}{suffix}` | {kind} |");
        assert!(reference.contains(&row), "docs/program.md lacks {row}");
    }
    // Call durations differ between runs.
    let mut lines: Vec<&str> = response
        .body
        .lines()
        .filter(|line| !line.contains("_bucket{") && !line.contains("_sum{"))
        .map(|line| match line.split_once(' ') {
            // These numbers depend on the machine.
            Some((name, _)) if name.ends_with("_bytes") => name,
            _ => line,
        })
        .collect();
    // The samples of one metric come in any order.
    lines.sort_by_key(|line| {
        let name = line
            .trim_start_matches("# HELP ")
            .trim_start_matches("# TYPE ");
        let name = name.split([' ', '{']).next().unwrap_or_default();
        let name = name.trim_end_matches("_total").trim_end_matches("_count");
        (name.to_owned(), !line.starts_with('#'), *line)
    });
    expect![[r##"
        # EOF
        # HELP configurator_background_waiting Background jobs that wait to be scheduled.
        # TYPE configurator_background_waiting gauge
        configurator_background_waiting 0
        # HELP configurator_call_cpu_seconds CPU time of a call.
        # TYPE configurator_call_cpu_seconds histogram
        configurator_call_cpu_seconds_count{configurator_namespace="",configurator="pod-config"} 4
        # HELP configurator_calls Calls of handlers, by how they ended.
        # TYPE configurator_calls counter
        configurator_calls_total{configurator_namespace="",configurator="pod-config",outcome="ok"} 4
        # HELP configurator_compilations_waiting Modules that wait to be compiled.
        # TYPE configurator_compilations_waiting gauge
        configurator_compilations_waiting 0
        # HELP configurator_declarative_failed Declarative requests that failed permanently.
        # TYPE configurator_declarative_failed counter
        configurator_declarative_failed_total 0
        # HELP configurator_declarative_refused Declarative requests refused because too many were pending.
        # TYPE configurator_declarative_refused counter
        configurator_declarative_refused_total 0
        # HELP configurator_events_dropped Events dropped because the queue was full.
        # TYPE configurator_events_dropped counter
        configurator_events_dropped_total 0
        # HELP configurator_guest_log_lines_dropped Log lines of handlers past their limit.
        # TYPE configurator_guest_log_lines_dropped counter
        configurator_guest_log_lines_dropped_total 0
        # HELP configurator_guest_memory_bytes Memory that handlers hold.
        # TYPE configurator_guest_memory_bytes gauge
        configurator_guest_memory_bytes
        # HELP configurator_guest_memory_limit_bytes Memory that handlers may hold.
        # TYPE configurator_guest_memory_limit_bytes gauge
        configurator_guest_memory_limit_bytes
        # HELP configurator_guest_memory_waiting Calls that wait for memory.
        # TYPE configurator_guest_memory_waiting gauge
        configurator_guest_memory_waiting 0
        # HELP configurator_lease_rollbacks Leases that reverted to an older state.
        # TYPE configurator_lease_rollbacks counter
        configurator_lease_rollbacks_total 0
        # HELP configurator_long_calls_waiting Long calls that wait to be scheduled.
        # TYPE configurator_long_calls_waiting gauge
        configurator_long_calls_waiting 0
        # HELP configurator_objects Watched objects, by state.
        # TYPE configurator_objects gauge
        configurator_objects{configurator_namespace="",configurator="pod-config",state="delayed"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="existing"} 2
        configurator_objects{configurator_namespace="",configurator="pod-config",state="failed"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="queued"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="running"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="waiting"} 0
        # HELP configurator_recordings_dropped Recordings that were removed or not written because of their limits.
        # TYPE configurator_recordings_dropped counter
        configurator_recordings_dropped_total 0
        # HELP configurator_requests Requests, by sink and outcome.
        # TYPE configurator_requests counter
        configurator_requests_total{sink="configstore",outcome="ResourceNotFound"} 2
        configurator_requests_total{sink="configstore",outcome="ok"} 2
        configurator_requests_total{sink="kubernetes",outcome="ok"} 4
        configurator_requests_total{sink="secretstore",outcome="ok"} 2
        # HELP configurator_response_memory_bytes Memory in use for responses, excluding the reserve.
        # TYPE configurator_response_memory_bytes gauge
        configurator_response_memory_bytes
        # HELP configurator_response_memory_limit_bytes Memory limit for responses, including the reserve.
        # TYPE configurator_response_memory_limit_bytes gauge
        configurator_response_memory_limit_bytes
        # HELP configurator_runs Runs that ended or paused, by outcome.
        # TYPE configurator_runs counter
        configurator_runs_total{configurator_namespace="",configurator="pod-config",outcome="succeeded"} 2
        # HELP configurator_shards Shards that this host holds, when hosts share the objects.
        # TYPE configurator_shards gauge
        configurator_shards 0
        # HELP configurator_shards_lost Shards that were lost instead of released.
        # TYPE configurator_shards_lost counter
        configurator_shards_lost_total 0"##]]
    .assert_eq(&lines.join("\n"));
    Ok(())
}
