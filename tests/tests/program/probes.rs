//! Metrics and health.

use anyhow::{Context as _, Result};
use configurator_tests::program::{Running, WAIT_TIMEOUT, until};
use expect_test::expect;

use crate::sandbox::{Sandbox, http_configurator};
use crate::web::{Server, get};

/// Returns the address at which the host serves metrics and health.
fn address(host: &Running) -> Result<String> {
    let printed = host.until_printed("/readyz\n")?;
    let (_, rest) = printed.split_once("http://").context("no address")?;
    let (address, _) = rest.split_once('/').context("no path")?;
    Ok(address.to_owned())
}

#[test]
fn the_host_is_ready_when_every_object_has_been_processed() -> Result<()> {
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
    // The host updates the metrics after it prints the log line.
    let counted = || {
        let response = get(&address, "/metrics")?;
        let objects = |state: &str, number: u32| {
            let line = format!(
                "objects{{configurator_namespace=\"\",configurator=\"pod-config\",state=\"{state}\"}} {number}\n"
            );
            response.body.contains(&line)
        };
        let is_finished = objects("existing", 2)
            && objects("running", 0)
            && ["Ready", "Bootstrapped", "Permitted"].iter().all(|name| {
                response
                    .body
                    .contains(&format!("type=\"{name}\",status=\"True\""))
            });
        Ok::<_, anyhow::Error>(is_finished.then_some(response))
    };
    let response = until("both Pods are counted", WAIT_TIMEOUT, counted)?;
    assert_eq!(response.status, "HTTP/1.1 200 OK");
    let kind = "content-type: application/openmetrics-text; version=1.0.0; charset=utf-8";
    assert!(response.head.contains(kind), "{}", response.head);
    assert!(response.body.ends_with("# EOF\n"), "{}", response.body);
    // Call durations differ between runs. `docs/reference/metrics.md` is the snapshot of the help texts.
    let mut lines: Vec<&str> = response
        .body
        .lines()
        .filter(|line| !line.starts_with("# HELP "))
        .filter(|line| !line.contains("_bucket{") && !line.contains("_sum{"))
        .map(|line| match line.split_once(' ') {
            // These numbers depend on the machine.
            Some((name, _)) if name.ends_with("_bytes") || name.starts_with("process_") => name,
            // These labels depend on the build.
            Some((name, _)) if name.contains("_info{") => name.split('{').next().unwrap_or(name),
            _ => line,
        })
        .collect();
    // The samples of one metric come in any order.
    lines.sort_by_key(|line| {
        let name = line.trim_start_matches("# TYPE ");
        let name = name.split([' ', '{']).next().unwrap_or_default();
        let name = name.trim_end_matches("_total").trim_end_matches("_count");
        (name.to_owned(), !line.starts_with('#'), *line)
    });
    expect![[r##"
        # EOF
        # TYPE configurator_api_unavailable gauge
        configurator_api_unavailable{reason="Unauthorized"} 0
        configurator_api_unavailable{reason="Unreachable"} 0
        # TYPE configurator_background_waiting gauge
        configurator_background_waiting 0
        # TYPE configurator_build_info gauge
        configurator_build_info
        # TYPE configurator_call_cpu_seconds histogram
        configurator_call_cpu_seconds_count{configurator_namespace="",configurator="pod-config"} 4
        # TYPE configurator_calls counter
        configurator_calls_total{configurator_namespace="",configurator="pod-config",outcome="ok"} 4
        # TYPE configurator_compilations_waiting gauge
        configurator_compilations_waiting 0
        # TYPE configurator_condition gauge
        configurator_condition{configurator_namespace="",configurator="pod-config",type="Bootstrapped",status="True",reason="Settled"} 1
        configurator_condition{configurator_namespace="",configurator="pod-config",type="Degraded",status="False",reason="AsExpected"} 1
        configurator_condition{configurator_namespace="",configurator="pod-config",type="ModuleLoaded",status="True",reason="Loaded"} 1
        configurator_condition{configurator_namespace="",configurator="pod-config",type="Permitted",status="True",reason="AllAllowed"} 1
        configurator_condition{configurator_namespace="",configurator="pod-config",type="Ready",status="True",reason="Running"} 1
        configurator_condition{configurator_namespace="",configurator="pod-config",type="Reconciling",status="False",reason="AsExpected"} 1
        configurator_condition{configurator_namespace="",configurator="pod-config",type="Stalled",status="False",reason="AsExpected"} 1
        # TYPE configurator_declarative_failed counter
        configurator_declarative_failed_total 0
        # TYPE configurator_declarative_given_up counter
        configurator_declarative_given_up_total 0
        # TYPE configurator_declarative_refused counter
        configurator_declarative_refused_total 0
        # TYPE configurator_events_dropped counter
        configurator_events_dropped_total 0
        # TYPE configurator_guest_log_lines_dropped counter
        configurator_guest_log_lines_dropped_total 0
        # TYPE configurator_guest_memory_bytes gauge
        configurator_guest_memory_bytes
        # TYPE configurator_guest_memory_limit_bytes gauge
        configurator_guest_memory_limit_bytes
        # TYPE configurator_guest_memory_waiting gauge
        configurator_guest_memory_waiting 0
        # TYPE configurator_lease_rollbacks counter
        configurator_lease_rollbacks_total 0
        # TYPE configurator_log_lines_omitted counter
        configurator_log_lines_omitted_total 0
        # TYPE configurator_long_calls_waiting gauge
        configurator_long_calls_waiting 0
        # TYPE configurator_looping_objects gauge
        configurator_looping_objects{configurator_namespace="",configurator="pod-config"} 0
        # TYPE configurator_module_info gauge
        configurator_module_info
        # TYPE configurator_module_load_seconds histogram
        configurator_module_load_seconds_count{configurator_namespace="",configurator="pod-config"} 1
        # TYPE configurator_module_swaps counter
        configurator_module_swaps_total{configurator_namespace="",configurator="pod-config",outcome="canary_started"} 0
        configurator_module_swaps_total{configurator_namespace="",configurator="pod-config",outcome="rolled_back"} 0
        configurator_module_swaps_total{configurator_namespace="",configurator="pod-config",outcome="swapped"} 0
        # TYPE configurator_objects gauge
        configurator_objects{configurator_namespace="",configurator="pod-config",state="delayed"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="existing"} 2
        configurator_objects{configurator_namespace="",configurator="pod-config",state="failed"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="queued"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="running"} 0
        configurator_objects{configurator_namespace="",configurator="pod-config",state="waiting"} 0
        # TYPE configurator_objects_restored gauge
        configurator_objects_restored{configurator_namespace="",configurator="pod-config"} 0
        # TYPE configurator_partitions gauge
        configurator_partitions{state="expiring"} 0
        configurator_partitions{state="held"} 0
        configurator_partitions{state="unclaimed"} 0
        configurator_partitions{state="unmarked"} 0
        # TYPE configurator_queue_wait_seconds histogram
        configurator_queue_wait_seconds_count{configurator_namespace="",configurator="pod-config"} 2
        # TYPE configurator_read_cache_hits counter
        configurator_read_cache_hits_total{configurator_namespace="",configurator="pod-config"} 2
        # TYPE configurator_read_cache_memory_bytes gauge
        configurator_read_cache_memory_bytes
        # TYPE configurator_read_cache_memory_limit_bytes gauge
        configurator_read_cache_memory_limit_bytes
        # TYPE configurator_read_cache_misses counter
        configurator_read_cache_misses_total{configurator_namespace="",configurator="pod-config"} 0
        # TYPE configurator_read_cache_skipped_writes counter
        configurator_read_cache_skipped_writes_total{configurator_namespace="",configurator="pod-config"} 0
        # TYPE configurator_read_cache_watches gauge
        configurator_read_cache_watches{configurator_namespace="",configurator="pod-config"} 1
        # TYPE configurator_recordings_bytes gauge
        configurator_recordings_bytes
        # TYPE configurator_recordings_dropped counter
        configurator_recordings_dropped_total 0
        # TYPE configurator_recordings_failed counter
        configurator_recordings_failed_total 0
        # TYPE configurator_request_duration_seconds histogram
        configurator_request_duration_seconds_count{sink="configstore"} 4
        configurator_request_duration_seconds_count{sink="kubernetes"} 4
        configurator_request_duration_seconds_count{sink="secretstore"} 2
        # TYPE configurator_requests counter
        configurator_requests_total{sink="configstore",outcome="ResourceNotFound"} 2
        configurator_requests_total{sink="configstore",outcome="ok"} 2
        configurator_requests_total{sink="kubernetes",outcome="ok"} 4
        configurator_requests_total{sink="secretstore",outcome="ok"} 2
        # TYPE configurator_response_memory_bytes gauge
        configurator_response_memory_bytes
        # TYPE configurator_response_memory_limit_bytes gauge
        configurator_response_memory_limit_bytes
        # TYPE configurator_run_duration_seconds histogram
        configurator_run_duration_seconds_count{configurator_namespace="",configurator="pod-config"} 2
        # TYPE configurator_runs counter
        configurator_runs_total{configurator_namespace="",configurator="pod-config",outcome="succeeded"} 2
        # TYPE configurator_shards gauge
        configurator_shards 0
        # TYPE configurator_shards_configured gauge
        configurator_shards_configured 0
        # TYPE configurator_shards_lost counter
        configurator_shards_lost_total 0
        # TYPE configurator_start_blocked gauge
        configurator_start_blocked 0
        # TYPE configurator_state_key_at_risk gauge
        configurator_state_key_at_risk 0
        # TYPE configurator_watch_restarts counter
        configurator_watch_restarts_total 0
        # TYPE process_cpu_seconds counter
        process_cpu_seconds_total
        # TYPE process_max_fds gauge
        process_max_fds
        # TYPE process_open_fds gauge
        process_open_fds
        # TYPE process_resident_memory_bytes gauge
        process_resident_memory_bytes
        # TYPE process_start_time_seconds gauge
        process_start_time_seconds"##]]
    .assert_eq(&lines.join("\n"));
    Ok(())
}
