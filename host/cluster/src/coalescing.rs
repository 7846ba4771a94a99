//! Combines the writes of an HTTP/2 connection.
//!
//! The HTTP/2 client flushes after each request body of more than 256 bytes. Each flush costs a TLS record and a system call.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, BytesMut};
use hyper::rt::{Read, ReadBufCursor, Write};
use hyper_util::client::legacy::connect::{Connected, Connection};

/// The number of buffered bytes at which a write first empties the buffer. This is the size of a TLS record.
const MAX_BUFFERED: usize = 16 << 10;

/// A stream that defers each flush until its task runs again.
///
/// A deferred flush wakes the task, and the next read sends the data. An open HTTP/2 connection reads whenever its task runs. Other
/// protocols do not guarantee this, so the stream does not defer their writes.
pub(super) struct CoalescingStream<S> {
    stream: S,
    is_enabled: bool,
    buffer: BytesMut,
    state: FlushState,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FlushState {
    /// The inner stream has sent all data.
    Flushed,
    /// The client wrote data after the last flush.
    Written,
    /// A flush is pending. Either the stream has woken the task, or the task waits until the inner stream accepts more data.
    Deferred,
}

impl<S: Connection> CoalescingStream<S> {
    /// Wraps a stream. Defers flushes if the stream uses HTTP/2.
    pub(super) fn new(stream: S) -> Self {
        Self {
            is_enabled: stream.connected().is_negotiated_h2(),
            ..Self::disabled(stream)
        }
    }

    /// Wraps a stream, and passes each call on unchanged.
    pub(super) fn disabled(stream: S) -> Self {
        Self {
            stream,
            is_enabled: false,
            buffer: BytesMut::new(),
            state: FlushState::Flushed,
        }
    }
}

impl<S: Write + Unpin> CoalescingStream<S> {
    /// Writes the buffer to the inner stream, and flushes the stream.
    fn poll_send(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.buffer.is_empty() {
            match ready!(Pin::new(&mut self.stream).poll_write(context, &self.buffer))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written => self.buffer.advance(written),
            }
        }
        ready!(Pin::new(&mut self.stream).poll_flush(context))?;
        self.state = FlushState::Flushed;
        Poll::Ready(Ok(()))
    }
}

impl<S: Read + Write + Unpin> Read for CoalescingStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        if self.state != FlushState::Flushed {
            // Reading continues while the write waits, because the server may be waiting for the client to read.
            let _ = self.poll_send(context)?;
        }
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: Write + Unpin> Write for CoalescingStream<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[io::IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if !self.is_enabled {
            return Pin::new(&mut self.stream).poll_write_vectored(context, slices);
        }
        if self.buffer.len() >= MAX_BUFFERED {
            ready!(self.poll_send(context))?;
        }
        let before = self.buffer.len();
        for slice in slices {
            self.buffer.extend_from_slice(slice);
        }
        self.state = FlushState::Written;
        Poll::Ready(Ok(self.buffer.len() - before))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.is_enabled {
            return Pin::new(&mut self.stream).poll_flush(context);
        }
        if self.state == FlushState::Written {
            self.state = FlushState::Deferred;
            context.waker().wake_by_ref();
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_send(context))?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

impl<S: Connection> Connection for CoalescingStream<S> {
    fn connected(&self) -> Connected {
        self.stream.connected()
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use bytes::Bytes;
    use futures::future::join_all;
    use http::{Request, Response};
    use http_body_util::{BodyExt as _, Full};
    use hyper::body::Incoming;
    use hyper::service::service_fn;
    use hyper::{client, server};
    use hyper_util::rt::{TokioExecutor, TokioIo};
    use tokio::io::{DuplexStream, duplex};

    use super::*;

    /// A stream that counts its writes.
    struct CountingStream {
        stream: TokioIo<DuplexStream>,
        writes: Arc<AtomicUsize>,
    }

    impl Read for CountingStream {
        fn poll_read(
            mut self: Pin<&mut Self>,
            context: &mut Context<'_>,
            buffer: ReadBufCursor<'_>,
        ) -> Poll<io::Result<()>> {
            Pin::new(&mut self.stream).poll_read(context, buffer)
        }
    }

    impl Write for CountingStream {
        fn poll_write(
            mut self: Pin<&mut Self>,
            context: &mut Context<'_>,
            bytes: &[u8],
        ) -> Poll<io::Result<usize>> {
            self.writes.fetch_add(1, Ordering::Relaxed);
            Pin::new(&mut self.stream).poll_write(context, bytes)
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }

    impl Connection for CountingStream {
        fn connected(&self) -> Connected {
            Connected::new().negotiated_h2()
        }
    }

    async fn echo(request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
        let body = request.collect().await.unwrap().to_bytes();
        Ok(Response::new(Full::new(body)))
    }

    const REQUESTS: u8 = 20;

    /// Sends a wave (a group of concurrent requests) through a socket that holds `capacity` bytes, checks their echoes, and returns the
    /// number of writes.
    async fn send_wave(
        wrap: fn(CountingStream) -> CoalescingStream<CountingStream>,
        body_size: usize,
        capacity: usize,
    ) -> usize {
        let (socket, peer) = duplex(capacity);
        let server = server::conn::http2::Builder::new(TokioExecutor::new());
        tokio::spawn(server.serve_connection(TokioIo::new(peer), service_fn(echo)));
        let writes = Arc::<AtomicUsize>::default();
        let stream = wrap(CountingStream {
            stream: TokioIo::new(socket),
            writes: writes.clone(),
        });
        let handshake = client::conn::http2::handshake(TokioExecutor::new(), stream);
        let (sender, connection) = handshake.await.unwrap();
        tokio::spawn(connection);
        let send = async |number| {
            let body = Bytes::from(vec![number; body_size]);
            let request = Request::post("http://api/").body(Full::new(body.clone()));
            let response = sender.clone().send_request(request.unwrap()).await.unwrap();
            assert_eq!(response.collect().await.unwrap().to_bytes(), body);
        };
        // Virtual time passes only if every task is stuck.
        let wave = join_all((0..REQUESTS).map(send));
        let wave = tokio::time::timeout(std::time::Duration::from_secs(1), wave);
        wave.await.unwrap();
        writes.load(Ordering::Relaxed)
    }

    #[tokio::test(start_paused = true)]
    async fn the_requests_of_a_wave_share_writes() {
        let separate = send_wave(CoalescingStream::disabled, 700, 1 << 20).await;
        assert!(separate >= REQUESTS.into(), "{separate}");
        let shared = send_wave(CoalescingStream::new, 700, 1 << 20).await;
        assert!(shared <= usize::from(REQUESTS) / 4, "{shared}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_socket_neither_loses_data_nor_stalls() {
        for (body_size, capacity) in [(1, 64), (700, 64), (100_000, 1_000)] {
            send_wave(CoalescingStream::new, body_size, capacity).await;
        }
    }
}
