//! Reads a connection in batches.
//!
//! An API server sends each watch event and each response in packets of its own. Waking up for each packet costs more CPU than handling it.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::future::BoxFuture;
use http::Uri;
use hyper_util::client::legacy::connect::{Connected, Connection, HttpConnector};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};
use tower::{BoxError, Service};

use super::socket::{Deregister, Socket};

/// The pause after a small batch. It delays the events that arrive meanwhile.
const PAUSE: Duration = Duration::from_millis(20);
/// The pause after a small batch of responses.
const BUSY_PAUSE: Duration = Duration::from_millis(5);
/// The number of requests in flight from which a connection is busy.
const BUSY: usize = 5;
/// No pause follows a batch of this many bytes, so batching does not limit throughput.
const LARGE_BATCH: usize = 32 << 10;

/// How a connection is read.
#[derive(Debug, Clone)]
pub(super) enum ReadMode {
    /// As soon as data arrives.
    Immediate,
    /// Reads the first data after an idle period immediately. Data that follows within [`PAUSE`] is read as one batch.
    Batched,
    /// Like `Batched`, with [`BUSY_PAUSE`], but only while this count of requests in flight is at least [`BUSY`].
    BatchedWhileBusy(Arc<AtomicUsize>),
}

impl ReadMode {
    /// Returns the pause after a small batch, if any.
    fn pause(&self) -> Option<Duration> {
        match self {
            Self::Immediate => None,
            Self::Batched => Some(PAUSE),
            Self::BatchedWhileBusy(requests) => {
                (requests.load(Ordering::Relaxed) >= BUSY).then_some(BUSY_PAUSE)
            }
        }
    }
}

/// Opens TCP connections.
#[derive(Clone)]
pub(super) struct Connector {
    pub(super) tcp: HttpConnector,
    pub(super) reads: ReadMode,
}

impl Service<Uri> for Connector {
    type Response = TokioIo<Stream<Socket>>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.tcp.poll_ready(context).map_err(BoxError::from)
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let (connecting, reads) = (self.tcp.call(uri), self.reads.clone());
        Box::pin(async move {
            let socket = Socket::Registered(connecting.await?.into_inner());
            Ok(TokioIo::new(Stream::new(socket, reads)))
        })
    }
}

/// A socket whose reads may be batched. Writes are never delayed.
pub(super) struct Stream<S> {
    socket: S,
    reads: ReadMode,
    /// The bytes read since the socket was last empty.
    batch: usize,
    pause: Option<Pin<Box<Sleep>>>,
}

impl<S> Stream<S> {
    const fn new(socket: S, reads: ReadMode) -> Self {
        Self {
            socket,
            reads,
            batch: 0,
            pause: None,
        }
    }
}

impl<S: AsyncRead + Deregister + Unpin> AsyncRead for Stream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(context));
            self.pause = None;
        }
        let capacity = buffer.remaining();
        ready!(Pin::new(&mut self.socket).poll_read(context, buffer))?;
        if let Some(pause) = self.reads.pause() {
            self.batch = self.batch.saturating_add(capacity - buffer.remaining());
            let is_empty = buffer.remaining() > 0;
            if is_empty && std::mem::take(&mut self.batch) < LARGE_BATCH {
                self.socket.deregister()?;
                self.pause = Some(Box::pin(sleep(pause)));
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Stream<S> {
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

impl Connection for Stream<Socket> {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};
    use tokio::time::Instant;

    use super::*;

    impl Deregister for DuplexStream {
        fn deregister(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Sends packets of this size after these waits in milliseconds, and lists the reads in virtual time.
    async fn check(reads: ReadMode, size: usize, waits: &'static [u64], expected: Expect) {
        let (mut server, socket) = duplex(1 << 20);
        tokio::spawn(async move {
            for wait in waits {
                sleep(Duration::from_millis(*wait)).await;
                server.write_all(&vec![0; size]).await.unwrap();
            }
        });
        let (mut stream, start) = (Stream::new(socket, reads), Instant::now());
        let (mut buffer, mut seen) = (vec![0; 1 << 20], Vec::new());
        while let read @ 1.. = stream.read(&mut buffer).await.unwrap() {
            seen.push(format!("{read} at {:?}", start.elapsed()));
        }
        expected.assert_eq(&seen.join(", "));
    }

    #[tokio::test(start_paused = true)]
    async fn only_small_packets_in_a_burst_are_delayed() {
        let waits = &[1, 2, 2, 100];
        let immediate = expect!["1 at 1ms, 1 at 3ms, 1 at 5ms, 1 at 105ms"];
        check(ReadMode::Immediate, 1, waits, immediate).await;
        let batched = expect!["1 at 1ms, 2 at 21ms, 1 at 105ms"];
        check(ReadMode::Batched, 1, waits, batched).await;
        let large = expect!["32768 at 1ms, 32768 at 3ms, 32768 at 5ms, 32768 at 105ms"];
        check(ReadMode::Batched, LARGE_BATCH, waits, large).await;
    }

    #[tokio::test(start_paused = true)]
    async fn responses_are_delayed_only_on_a_busy_connection() {
        let reads = |requests| ReadMode::BatchedWhileBusy(Arc::new(AtomicUsize::new(requests)));
        let waits = &[1, 2, 2];
        check(
            reads(BUSY - 1),
            1,
            waits,
            expect!["1 at 1ms, 1 at 3ms, 1 at 5ms"],
        )
        .await;
        check(reads(BUSY), 1, waits, expect!["1 at 1ms, 2 at 6ms"]).await;
    }
}
