//! What the console refuses.

use anyhow::Result;
use configurator_tests::console::lacks;

use super::{APP, CHAIN, Scene, manifests};
use crate::sandbox::Sandbox;

#[tokio::test]
async fn a_request_needs_the_token_the_host_the_origin_and_the_csrf_token() -> Result<()> {
    let scene = Scene::start(&manifests(CHAIN), "", "")?;
    let client = &scene.client;
    let (http, origin, url) = (&client.http, &client.origin, client.url(APP));
    let form = client.form(APP, "suspend").await?;
    let (csrf, rest) = form.split_once('&').unwrap();
    let post = || http.post(&url).body(form.clone());
    for (case, request) in [
        ("no token", http.get(origin)),
        (
            "no token for a stream",
            http.get(origin).header("accept", "text/event-stream"),
        ),
        (
            "a part of the token",
            http.get(format!("{origin}/{}/", &client.token[..31])),
        ),
        ("another token", http.get(format!("{origin}/{:032}/", 0))),
        (
            "another host",
            http.get(&url).header("host", "console.example"),
        ),
        (
            "a similar host",
            http.get(&url).header("host", "localhost.example:80"),
        ),
        (
            "a read from another origin",
            http.get(&url).header("origin", "http://console.example"),
        ),
        ("no origin", post()),
        ("an opaque origin", post().header("origin", "null")),
        (
            "another port",
            post().header("origin", "http://127.0.0.1:1"),
        ),
    ] {
        let response = request.send().await?;
        assert_eq!(response.status(), 403, "{case}");
        lacks(
            &response.text().await?,
            &[&client.token, &csrf["csrf=".len()..]],
        )?;
    }
    for form in [rest.to_owned(), format!("csrf={}&{rest}", client.token)] {
        assert_eq!(client.post(APP, &form).send().await?.status(), 403);
    }
    let read = http
        .get(format!("{url}?{form}"))
        .send()
        .await?
        .error_for_status()?;
    assert!(
        read.headers()["content-security-policy"]
            .to_str()?
            .starts_with("default-src 'none';")
    );
    assert!(
        scene
            .command("status", "app -o yaml")?
            .contains("suspend: false")
    );

    client.post(APP, &form).send().await?.error_for_status()?;
    assert!(
        scene
            .command("status", "app -o yaml")?
            .contains("suspend: true")
    );
    Ok(())
}

#[test]
fn a_bad_command_line_gets_a_clear_error() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let taken = std::net::TcpListener::bind("127.0.0.1:0")?;
    sandbox.write_kubeconfig(&format!("http://{}", taken.local_addr()?))?;
    let host = sandbox.host("-f shop.yaml").start()?;
    host.until_printed(" applied")?;
    let port = format!(
        "--kubeconfig kubeconfig --port {}",
        taken.local_addr()?.port()
    );
    for (arguments, expected) in [
        ("--data-dir missing", "cannot find missing"),
        ("--data-dir modules", "pass --kubeconfig"),
        ("--data-dir data", "start it with --listen"),
        (
            "--kubeconfig kubeconfig --module missing.wasm",
            "cannot find missing.wasm",
        ),
        (port.as_str(), "cannot serve the console at 127.0.0.1:"),
    ] {
        let output = sandbox.program("console", arguments).fails()?;
        assert!(output.contains(expected), "{arguments}: {output}");
    }
    Ok(())
}
