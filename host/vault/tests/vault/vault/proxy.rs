//! A proxy in front of Vault that a test controls.

use std::sync::{Arc, Mutex};

use anyhow::{Context as _, Result};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::tenant::Tenant;

/// A request that a [`VaultProxy`] received.
#[derive(Debug, Clone)]
pub struct SeenRequest {
    pub line: String,
    headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

/// The action that a [`VaultProxy`] takes for a request.
pub enum ProxyAction {
    /// Forwards the request and returns the response.
    Forward,
    /// Forwards the request and closes the connection.
    DropResponse,
    /// Responds without forwarding.
    Respond(u16, Vec<(&'static str, String)>, &'static str),
}

/// A server that proxies or replaces another server.
pub struct VaultProxy {
    pub url: String,
    seen: Arc<Mutex<Vec<SeenRequest>>>,
}

impl SeenRequest {
    pub fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(known, _)| known == name)?;
        Some(&found.1)
    }

    pub fn path(&self) -> &str {
        self.line.split(' ').nth(1).unwrap()
    }
}

impl VaultProxy {
    pub async fn new(
        action: impl Fn(&SeenRequest) -> ProxyAction + Send + Sync + 'static,
    ) -> Result<Self> {
        Self::start(None, action).await
    }

    pub async fn in_front_of(
        vault: &Tenant,
        action: impl Fn(&SeenRequest) -> ProxyAction + Send + Sync + 'static,
    ) -> Result<Self> {
        let target = (vault.operator.http().clone(), vault.info.vault.url.clone());
        Self::start(Some(target), action).await
    }

    pub async fn start(
        target: Option<(reqwest::Client, String)>,
        action: impl Fn(&SeenRequest) -> ProxyAction + Send + Sync + 'static,
    ) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        let seen: Arc<Mutex<Vec<SeenRequest>>> = Arc::default();
        let recorded = seen.clone();
        let action = Arc::new(action);
        tokio::spawn(async move {
            while let Ok((connection, _)) = listener.accept().await {
                let (action, recorded, target) = (action.clone(), recorded.clone(), target.clone());
                tokio::spawn(async move {
                    serve(connection, target, &*action, &recorded)
                        .await
                        .unwrap();
                });
            }
        });
        Ok(Self { url, seen })
    }

    pub fn seen(&self) -> Vec<SeenRequest> {
        self.seen.lock().unwrap().clone()
    }
}

async fn serve(
    mut connection: TcpStream,
    target: Option<(reqwest::Client, String)>,
    action: &(impl Fn(&SeenRequest) -> ProxyAction + Send + Sync),
    recorded: &Mutex<Vec<SeenRequest>>,
) -> Result<()> {
    let Some(seen) = receive(&mut connection).await? else {
        return Ok(());
    };
    recorded.lock().unwrap().push(seen.clone());
    let action = action(&seen);
    let (status, headers, body) = match action {
        ProxyAction::Respond(status, headers, body) => (status, headers, body.as_bytes().to_vec()),
        ProxyAction::Forward | ProxyAction::DropResponse => {
            let (http, url) = target.context("this proxy has no backend")?;
            let method = seen.line.split(' ').next().unwrap().parse()?;
            let mut request = http.request(method, format!("{url}{}", seen.path()));
            for (name, value) in &seen.headers {
                if name != "host" && name != "content-length" {
                    request = request.header(name, value);
                }
            }
            let response = request.body(seen.body.clone()).send().await?;
            let status = response.status().as_u16();
            let body = response.bytes().await?.to_vec();
            if matches!(action, ProxyAction::DropResponse) {
                return Ok(());
            }
            (status, Vec::new(), body)
        }
    };
    let mut response = format!(
        "HTTP/1.1 {status} Proxied\r\nconnection: close\r\ncontent-length: {}\r\n",
        body.len()
    );
    for (name, value) in headers {
        response += &format!("{name}: {value}\r\n");
    }
    response += "\r\n";
    connection.write_all(response.as_bytes()).await?;
    connection.write_all(&body).await?;
    connection.shutdown().await?;
    Ok(())
}

async fn receive(connection: &mut TcpStream) -> Result<Option<SeenRequest>> {
    let mut bytes = Vec::new();
    let mut buffer = [0; 4096];
    loop {
        if let Some(end) = bytes.windows(4).position(|window| window == b"\r\n\r\n") {
            let head = String::from_utf8(bytes[..end].to_vec())?;
            let mut lines = head.lines();
            let line = lines.next().unwrap_or_default().to_owned();
            let headers: Vec<(String, String)> = lines
                .filter_map(|line| line.split_once(": "))
                .map(|(name, value)| (name.to_ascii_lowercase(), value.to_owned()))
                .collect();
            let mut seen = SeenRequest {
                line,
                headers,
                body: Vec::new(),
            };
            let length: usize = seen.header("content-length").unwrap_or("0").parse()?;
            if bytes.len() >= end + 4 + length {
                seen.body = bytes[end + 4..].to_vec();
                return Ok(Some(seen));
            }
        }
        let read = connection.read(&mut buffer).await?;
        if read == 0 {
            return Ok(None);
        }
        bytes.extend_from_slice(&buffer[..read]);
    }
}
