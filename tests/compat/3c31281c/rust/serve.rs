//! Serves the API in the folder `data` without a host, and an HTTP endpoint that accepts every request. `make.sh` uses both.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_store::{Store, StoreOptions};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    fs::write("endpoint.txt", listener.local_addr()?.to_string())?;
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            lines.take_while(|line| !line.is_empty()).for_each(drop);
            let _ = stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n");
        }
    });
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
