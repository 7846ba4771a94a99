//! Serves the API in the folder `data` without a host, and an HTTP endpoint that never answers. `make.sh` uses both.

use std::fs::{self, File};
use std::io;
use std::net::TcpListener;

use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_store::{Store, StoreOptions};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    fs::write("endpoint.txt", listener.local_addr()?.to_string())?;
    std::thread::spawn(move || io::copy(&mut listener.accept()?.0, &mut File::create("request.txt")?));
    let store = Store::open("data/cluster.redb".as_ref(), StoreOptions::default())?;
    let api = ApiServer::open(store, ApiServerOptions::new(jiff::Timestamp::now)).await?;
    let options = ServeOptions {
        addr: "127.0.0.1:0".parse()?,
        token: None,
    };
    let (endpoint, serving) = api
        .serve(options, async { drop(tokio::signal::ctrl_c().await) })
        .await?;
    fs::write("data/kubeconfig", endpoint.kubeconfig())?;
    serving.await;
    Ok(())
}
