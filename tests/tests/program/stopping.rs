//! Shutdown of the program: by itself, on a signal, and on a second signal.

use std::os::unix::process::ExitStatusExt as _;
use std::time::{Duration, Instant};

use anyhow::Result;
use configurator_tests::program::{Program, Running};
use expect_test::expect;

use crate::place::{Place, asking, timeless};
use crate::web::{Request, Server};

/// Starts a host with a run that waits for the response to its request.
fn waiting(place: &Place, server: &Server) -> Result<(Running, Request)> {
    let host = host(place, server)?.start()?;
    Ok((host, server.next()?))
}

fn host(place: &Place, server: &Server) -> Result<Program> {
    place.write("asking.yaml", &asking(server.address))?;
    Ok(place.host("-f asking.yaml").env(
        "CONFIGURATOR_HTTP_INNER_HOSTS",
        format!("[\"{}\"]", server.address),
    ))
}

#[test]
fn until_settled_exits_when_all_work_is_done() -> Result<()> {
    let place = Place::new()?;
    let printed = place.settle()?;
    assert_eq!(printed.matches('✓').count(), 2, "{printed}");
    // With nothing to do, the program exits immediately.
    let output = place.program("run", "--until-settled").output()?;
    assert!(output.status.success(), "{output:?}");
    assert!(
        output.stdout.is_empty() && output.stderr.is_empty(),
        "{output:?}"
    );
    Ok(())
}

#[test]
fn until_settled_waits_for_a_long_run() -> Result<()> {
    let place = Place::new()?;
    let server = Server::start()?;
    let mut host = host(&place, &server)?.arg("--until-settled").start()?;
    let asked = server.next()?;
    assert!(!host.has_ended()?);
    asked.answer("200 OK")?;
    assert!(host.ended()?.success());
    assert!(
        host.stdout().contains("✓ asking default"),
        "{}",
        host.stdout()
    );
    Ok(())
}

#[test]
fn a_signal_lets_runs_end() -> Result<()> {
    let mut outputs = Vec::new();
    for name in ["TERM", "INT"] {
        let place = Place::new()?;
        let server = Server::start()?;
        let (mut host, asked) = waiting(&place, &server)?;
        host.signal(name)?;
        host.until_printed("stopping")?;
        assert!(!host.has_ended()?);
        asked.answer("200 OK")?;
        assert_eq!(host.ended()?.code(), Some(0));
        assert_eq!(host.stderr(), "");
        let printed = timeless(&host.stdout());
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
    let place = Place::new()?;
    let server = Server::start()?;
    let (mut host, _unanswered) = waiting(&place, &server)?;
    host.signal("TERM")?;
    host.until_printed("a second signal stops immediately")?;
    host.signal("TERM")?;
    // Both the grace period and the request timeout are 30 seconds.
    assert_eq!(host.ended_within(Duration::from_secs(10))?.code(), Some(0));
    // The dropped run is repeated at the next start.
    let mut host = host_again(&place, &server)?;
    server.next()?.answer("200 OK")?;
    assert!(host.ended()?.success());
    Ok(())
}

fn host_again(place: &Place, server: &Server) -> Result<Running> {
    host(place, server)?.arg("--until-settled").start()
}

#[test]
fn runs_that_outlive_the_grace_period_are_dropped() -> Result<()> {
    let place = Place::new()?;
    let server = Server::start()?;
    let mut host = host(&place, &server)?
        .env("CONFIGURATOR_GRACE_SECONDS", "1")
        .start()?;
    let _unanswered = server.next()?;
    host.signal("TERM")?;
    let since = Instant::now();
    assert_eq!(host.ended_within(Duration::from_secs(10))?.code(), Some(0));
    assert!(since.elapsed() >= Duration::from_secs(1));
    let complaint = host.stderr();
    let (_, complaint) = complaint.trim_end().split_once(" WARN ").unwrap();
    expect!["configurator_host::host: runs are still in progress; the host cancels them grace=1s"]
        .assert_eq(complaint);
    Ok(())
}

#[test]
fn a_watching_client_does_not_block_shutdown() -> Result<()> {
    let place = Place::new()?;
    let mut host = place
        .host("-f pod-config.yaml -f shop.yaml --listen 127.0.0.1:0")
        .start()?;
    host.until_printed("processed all ")?;
    let mut kubectl = std::process::Command::new("kubectl");
    kubectl
        .args(["get", "clusterconfigurators", "--watch", "--kubeconfig"])
        .arg(place.path("data/kubeconfig"))
        .env("HOME", place.folder());
    let watching = Running::start(kubectl)?;
    watching.until_printed("pod-config")?;
    host.signal("TERM")?;
    let status = host.ended_within(Duration::from_secs(10))?;
    assert_eq!((status.code(), status.signal()), (Some(0), None));
    assert_eq!(host.stderr(), "");
    Ok(())
}
