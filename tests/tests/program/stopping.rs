//! Shutdown of the program: by itself, on a signal, and on a second signal.

use std::os::unix::process::ExitStatusExt as _;
use std::time::{Duration, Instant};

use anyhow::Result;
use configurator_tests::program::{Program, Running};
use expect_test::expect;

use crate::sandbox::{Sandbox, http_configurator, mask_durations};
use crate::web::{Request, Server};

/// Starts a host with a run that waits for the response to its request.
fn start_waiting(sandbox: &Sandbox, server: &Server) -> Result<(Running, Request)> {
    let host = host(sandbox, server)?.start()?;
    Ok((host, server.next()?))
}

fn host(sandbox: &Sandbox, server: &Server) -> Result<Program> {
    sandbox.write("asking.yaml", &http_configurator(server.address))?;
    Ok(sandbox.host("-f asking.yaml").env(
        "CONFIGURATOR_HTTP_INTERNAL_HOSTS",
        format!("[\"{}\"]", server.address),
    ))
}

#[test]
fn until_settled_exits_when_all_work_is_done() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let printed = sandbox.settle()?;
    assert_eq!(printed.matches('✓').count(), 2, "{printed}");
    // With nothing to do, the program exits immediately.
    let output = sandbox.program("run", "--until-settled").output()?;
    assert!(output.status.success(), "{output:?}");
    assert!(
        output.stdout.is_empty() && output.stderr.is_empty(),
        "{output:?}"
    );
    Ok(())
}

#[test]
fn until_settled_exits_for_a_suspended_configurator() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let manifest = sandbox.read("pod-config.yaml")?;
    let suspended = manifest.replacen("\nspec:\n", "\nspec:\n  suspend: true\n", 1);
    sandbox.write("pod-config.yaml", &suspended)?;
    let printed = sandbox.settle()?;
    assert!(!printed.contains('✓'), "{printed}");
    Ok(())
}

#[test]
fn until_settled_waits_for_a_long_run() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let server = Server::start()?;
    let mut host = host(&sandbox, &server)?.arg("--until-settled").start()?;
    let request = server.next()?;
    assert!(!host.has_exited()?);
    request.respond("200 OK")?;
    assert!(host.wait_for_exit()?.success());
    assert!(
        host.stdout().contains("✓ asking default"),
        "{}",
        host.stdout()
    );
    Ok(())
}

#[test]
fn a_signal_lets_runs_in_progress_finish() -> Result<()> {
    let mut outputs = Vec::new();
    for name in ["TERM", "INT"] {
        let sandbox = Sandbox::new()?;
        let server = Server::start()?;
        let (mut host, request) = start_waiting(&sandbox, &server)?;
        host.signal(name)?;
        host.until_printed("stopping")?;
        assert!(!host.has_exited()?);
        request.respond("200 OK")?;
        assert_eq!(host.wait_for_exit()?.code(), Some(0));
        assert_eq!(host.stderr(), "");
        let printed = mask_durations(&host.stdout());
        let (_, after) = printed.split_once("stopping").unwrap();
        outputs.push(after.to_owned());
    }
    assert_eq!(outputs[0], outputs[1]);
    expect![[r#"
        ; a second signal stops immediately
        ✓ asking default Added root: 1 request TIME
        ● asking processed 1 object
    "#]]
    .assert_eq(&outputs[0]);
    Ok(())
}

#[test]
fn a_second_signal_stops_at_once() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let server = Server::start()?;
    let (mut host, _pending) = start_waiting(&sandbox, &server)?;
    host.signal("TERM")?;
    host.until_printed("a second signal stops immediately")?;
    host.signal("TERM")?;
    // Both the grace period and the request timeout are 30 seconds.
    assert_eq!(
        host.wait_for_exit_within(Duration::from_secs(10))?.code(),
        Some(0)
    );
    // The host repeats the dropped run at the next start.
    let mut host = restart_host(&sandbox, &server)?;
    server.next()?.respond("200 OK")?;
    assert!(host.wait_for_exit()?.success());
    Ok(())
}

fn restart_host(sandbox: &Sandbox, server: &Server) -> Result<Running> {
    host(sandbox, server)?.arg("--until-settled").start()
}

#[test]
fn runs_that_outlive_the_grace_period_are_dropped() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let server = Server::start()?;
    let mut host = host(&sandbox, &server)?
        .env("CONFIGURATOR_GRACE_SECONDS", "1")
        .start()?;
    let _pending = server.next()?;
    host.signal("TERM")?;
    let started_at = Instant::now();
    assert_eq!(
        host.wait_for_exit_within(Duration::from_secs(10))?.code(),
        Some(0)
    );
    assert!(started_at.elapsed() >= Duration::from_secs(1));
    let warning = host.stderr();
    let (_, warning) = warning.trim_end().split_once(" WARN ").unwrap();
    expect!["configurator_host::host: runs are still in progress; the host cancels them grace=1s"]
        .assert_eq(warning);
    Ok(())
}

#[test]
fn a_watching_client_does_not_block_shutdown() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let mut host = sandbox
        .host("-f pod-config.yaml -f shop.yaml --listen 127.0.0.1:0")
        .start()?;
    host.until_printed("processed all ")?;
    let mut kubectl = std::process::Command::new("kubectl");
    kubectl
        .args(["get", "clusterconfigurators", "--watch", "--kubeconfig"])
        .arg(sandbox.path("data/kubeconfig"))
        .env("HOME", sandbox.folder());
    let watching = Running::start(kubectl)?;
    watching.until_printed("pod-config")?;
    host.signal("TERM")?;
    let status = host.wait_for_exit_within(Duration::from_secs(10))?;
    assert_eq!((status.code(), status.signal()), (Some(0), None));
    assert_eq!(host.stderr(), "");
    Ok(())
}
