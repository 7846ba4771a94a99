//! `configurator proxy`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::ensure;
use clap::Args;
use configurator_apiserver::{ServeOptions, serve_proxy};
use configurator_cluster as cluster;
use configurator_host::internal::testplane::with_faults;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use kube::Client;
use kube::client::Body;
use tower::BoxError;

use crate::connection::ConnectionArgs;
use crate::embedded;
use crate::signals::StopSignals;
use crate::style::{GOOD, NAME};

/// The maximum size of a request body, in bytes. The API server accepts 3 MiB.
const MAX_BODY: usize = 4 << 20;

/// Run the proxy.
#[derive(Args)]
pub struct ProxyArgs {
    #[command(flatten)]
    connection: ConnectionArgs,
    /// The loopback address to listen on. Port 0 picks a free port.
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// Kubeconfig file to write for the host. It contains the proxy's token, but no cluster credentials.
    #[arg(short, long, value_name = "FILE")]
    output: PathBuf,
}

/// Serves the proxy until a signal stops it.
///
/// # Errors
/// Fails if the connection does not verify the cluster with TLS, or if the address or the file is unusable.
pub fn proxy(args: &ProxyArgs) -> anyhow::Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()?;
    runtime.block_on(serve(args)).map(|()| ExitCode::SUCCESS)
}

async fn serve(args: &ProxyArgs) -> anyhow::Result<()> {
    let source = args.connection.source()?;
    let config = source.config();
    ensure!(
        config.cluster_url.scheme_str() == Some("https") && !config.accept_invalid_certs,
        "the proxy sends credentials only to a verified server: use an https address, and remove insecure-skip-tls-verify"
    );
    let inputs = args.connection.files();
    let mut inputs = inputs.iter().flat_map(|file| file.canonicalize());
    ensure!(
        !(args.output.canonicalize()).is_ok_and(|output| inputs.any(|input| input == output)),
        "--output would replace the kubeconfig of the cluster: name another file"
    );
    let api = with_faults(cluster::connect_to(source)?.client);
    let forward = tower::service_fn(move |request| forward(api.clone(), request));
    let mut signals = StopSignals::listen()?;
    let options = ServeOptions {
        addr: args.listen,
        token: None,
    };
    let (served, serving) =
        serve_proxy(forward, options, async move { signals.next().await }).await?;
    embedded::write_private(&args.output, &served.kubeconfig())?;
    outln!(
        "{GOOD}▶{GOOD:#} the proxy listens at {}; start the host with {NAME}--allow-faults --kubeconfig {}{NAME:#}",
        served.url,
        args.output.display()
    );
    serving.await;
    Ok(())
}

/// Forwards a request, replacing the proxy's token with the cluster credentials.
async fn forward(api: Client, mut request: Request<Incoming>) -> Result<Response<Body>, BoxError> {
    let client = hyper::upgrade::on(&mut request);
    let (head, body) = request.into_parts();
    let body = Limited::new(body, MAX_BODY).collect().await?.to_bytes();
    // Keep only the path, so that a request cannot target another server.
    let path = head.uri.path_and_query().map_or("/", |path| path.as_str());
    let mut request = Request::builder()
        .method(head.method)
        .uri(path)
        .body(Body::from(body))?;
    *request.headers_mut() = head.headers;
    for name in [
        header::AUTHORIZATION,
        header::HOST,
        header::CONNECTION,
        header::TRANSFER_ENCODING,
    ] {
        request.headers_mut().remove(name);
    }
    if request.headers().contains_key(header::UPGRADE) {
        request
            .headers_mut()
            .insert(header::CONNECTION, header::UPGRADE.into());
    }
    let mut response = api.send(request).await?;
    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
        let server = hyper::upgrade::on(&mut response);
        tokio::spawn(async move {
            if let Ok((client, server)) = tokio::try_join!(client, server) {
                // Each side sees an error as a closed connection.
                let _ = tokio::io::copy_bidirectional(
                    &mut TokioIo::new(client),
                    &mut TokioIo::new(server),
                )
                .await;
            }
        });
    }
    Ok(response)
}
