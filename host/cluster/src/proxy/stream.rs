//! The byte stream to a server, directly or through a proxy.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use http::{HeaderMap, Uri, header};
use hyper::rt::{Read, ReadBufCursor, Write};
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::client::legacy::connect::{Connected, Connection, HttpConnector};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tower::{BoxError, ServiceExt as _};

use super::{Protocol, Proxy, port_of};
use crate::error::AccessError;
use crate::headers::USER_AGENT;

pub(crate) struct Stream {
    socket: MaybeHttpsStream<TokioIo<TcpStream>>,
    /// True if the peer is a proxy that needs the whole URL in each request.
    is_forwarded: bool,
}

impl Stream {
    pub fn direct(tcp: HttpConnector, server: Uri) -> BoxFuture<'static, Result<Self, BoxError>> {
        tcp.oneshot(server)
            .map_ok(|socket| Self {
                socket: MaybeHttpsStream::Http(socket),
                is_forwarded: false,
            })
            .err_into::<BoxError>()
            .boxed()
    }

    pub fn through(
        proxy: &Proxy,
        connector: HttpsConnector<HttpConnector>,
        server: Uri,
    ) -> BoxFuture<'static, Result<Self, BoxError>> {
        let address = proxy.address.clone();
        let what = format!(
            "cannot connect through the proxy {}:{}",
            address.host().unwrap_or_default(),
            port_of(&address)
        );
        let socket = match proxy.protocol {
            Protocol::Forward => connector.oneshot(address).boxed(),
            Protocol::Tunnel => {
                let mut headers = HeaderMap::new();
                headers.insert(header::USER_AGENT, USER_AGENT);
                if let Some(value) = proxy.authorization() {
                    headers.insert(header::PROXY_AUTHORIZATION, value);
                }
                let tunnel = Tunnel::new(address, connector).with_headers(headers);
                tunnel.oneshot(server).err_into::<BoxError>().boxed()
            }
            Protocol::Socks5 => {
                let mut socks = SocksV5::new(address, connector);
                if let Some((name, password)) = proxy.login.clone() {
                    socks = socks.with_auth(name, password);
                }
                // Without a port, the library assumes 443 for every scheme.
                let target = format!("{}:{}", server.host().unwrap_or_default(), port_of(&server));
                socks
                    .oneshot(target.parse::<Uri>().unwrap_or(server))
                    .err_into::<BoxError>()
                    .boxed()
            }
        };
        let is_forwarded = proxy.protocol == Protocol::Forward;
        socket
            .map(move |socket| match socket {
                Ok(socket) => Ok(Self {
                    socket,
                    is_forwarded,
                }),
                Err(error) => Err(BoxError::from(AccessError::caused(what, &*error))),
            })
            .boxed()
    }
}

impl Connection for Stream {
    fn connected(&self) -> Connected {
        self.socket.connected().proxy(self.is_forwarded)
    }
}

impl Read for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_read(context, buffer)
    }
}

impl Write for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.socket.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}
