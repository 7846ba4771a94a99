//! Reads a connection in batches.
//!
//! An API server sends each watch event and each response in packets of its own. Waking up for each packet costs more CPU than handling it.

use std::io::{self, IoSlice};
use std::mem::take;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use http::Uri;
use hyper_util::client::legacy::connect::{Connected, Connection, HttpConnector};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::timeout;
use tower::{BoxError, Service};

use super::in_flight::InFlight;
use super::socket::{Deregister, Socket};

/// The pause after a small batch of responses, per apply request in flight. A *wave* is a group of concurrent applies. A server takes
/// longer to respond to a larger wave.
const RESPONSE_PAUSE: Duration = Duration::from_millis(1);
/// The pause after a small batch of events, per apply request in flight. It is longer than [`RESPONSE_PAUSE`], because a wave rarely waits
/// for events.
const EVENT_PAUSE: Duration = Duration::from_millis(3);
/// The minimum number of applies in flight for batching responses.
const MIN_WAVE: u32 = 5;
/// The number of applies in flight at which the pauses stop growing.
const MAX_WAVE: u32 = 20;
/// The batch size, in bytes, at or above which no pause follows. New requests still start a pause.
const LARGE_BATCH: usize = 32 << 10;

/// The read mode of a connection. Batching depends on how many apply requests for members of [desired sets](configurator_core::desired) are
/// in flight.
#[derive(Debug, Clone)]
pub(super) enum ReadMode {
    /// Reads data as soon as it arrives.
    Immediate,
    /// Reads watch events in batches while any apply is in flight.
    Events(Arc<InFlight>),
    /// Reads responses in batches while at least [`MIN_WAVE`] applies are in flight.
    Responses(Arc<InFlight>),
}

impl ReadMode {
    /// Starts the pause before the next batch, if any. It ends early when no apply is left in flight.
    fn start_pause(&self) -> Option<BoxFuture<'static, ()>> {
        let (applies, threshold, pause) = match self {
            Self::Immediate => return None,
            Self::Events(applies) => (applies, 1, EVENT_PAUSE),
            Self::Responses(applies) => (applies, MIN_WAVE, RESPONSE_PAUSE),
        };
        let count = u32::try_from(applies.count()).unwrap_or(MAX_WAVE);
        let pause = pause * count.clamp(MIN_WAVE, MAX_WAVE);
        (count >= threshold).then(|| timeout(pause, applies.clone().drained()).map(drop).boxed())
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

/// A socket that may batch its reads. It never delays writes.
pub(super) struct Stream<S> {
    socket: S,
    reads: ReadMode,
    /// The bytes read since the socket was last empty.
    batch: usize,
    /// True if the client may have sent requests since the last read.
    has_written: bool,
    pause: Option<BoxFuture<'static, ()>>,
}

impl<S> Stream<S> {
    const fn new(socket: S, reads: ReadMode) -> Self {
        Self {
            socket,
            reads,
            batch: 0,
            has_written: false,
            pause: None,
        }
    }
}

impl<S: Deregister> Stream<S> {
    fn start_pause(&mut self) -> io::Result<()> {
        self.pause = self.reads.start_pause();
        match self.pause {
            Some(_) => self.socket.deregister(),
            None => Ok(()),
        }
    }
}

impl<S: AsyncRead + Deregister + Unpin> AsyncRead for Stream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        // Pause after sending a wave of requests, because the first packets that arrive are only acknowledgments.
        let awaits_responses =
            take(&mut self.has_written) && matches!(self.reads, ReadMode::Responses(_));
        if awaits_responses && self.batch == 0 && self.pause.is_none() {
            self.start_pause()?;
        }
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(context));
            self.pause = None;
        }
        let capacity = buffer.remaining();
        ready!(Pin::new(&mut self.socket).poll_read(context, buffer))?;
        self.batch = self.batch.saturating_add(capacity - buffer.remaining());
        let is_drained = buffer.remaining() > 0;
        if is_drained && take(&mut self.batch) < LARGE_BATCH {
            self.start_pause()?;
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
        self.has_written = true;
        Pin::new(&mut self.socket).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.has_written = true;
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
    use tokio::time::{Instant, sleep};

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

    /// Returns a counter with `count` applies that stay in flight forever.
    fn applies(count: usize) -> Arc<InFlight> {
        let applies = Arc::<InFlight>::default();
        (0..count).for_each(|_| std::mem::forget(applies.start()));
        applies
    }

    #[tokio::test(start_paused = true)]
    async fn only_small_events_during_applies_are_delayed() {
        let waits = &[1, 2, 2, 100];
        let events = |count| ReadMode::Events(applies(count));
        for reads in [ReadMode::Immediate, events(0)] {
            let immediate = expect!["1 at 1ms, 1 at 3ms, 1 at 5ms, 1 at 105ms"];
            check(reads, 1, waits, immediate).await;
        }
        let shortest = expect!["1 at 1ms, 2 at 16ms, 1 at 105ms"];
        check(events(1), 1, waits, shortest).await;
        let longest = expect!["1 at 1ms, 2 at 61ms, 1 at 121ms"];
        check(events(1_000), 1, waits, longest).await;
        let large = expect!["32768 at 1ms, 32768 at 3ms, 32768 at 5ms, 32768 at 105ms"];
        check(events(1), LARGE_BATCH, waits, large).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_ends_with_the_last_apply() {
        let applies = applies(0);
        let apply = applies.start();
        tokio::spawn(sleep(Duration::from_millis(6)).map(|()| drop(apply)));
        let expected = expect!["1 at 1ms, 2 at 6ms, 1 at 7ms"];
        check(ReadMode::Events(applies), 1, &[1, 2, 2, 2], expected).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_wave_starts_a_pause_that_further_writes_do_not_extend() {
        let (mut server, socket) = duplex(64);
        let mut stream = Stream::new(socket, ReadMode::Responses(applies(10)));
        let start = Instant::now();
        server.write_u8(1).await.unwrap();
        for _ in 0..2 {
            stream.write_u8(1).await.unwrap();
            timeout(Duration::from_millis(4), stream.read_u8())
                .await
                .unwrap_err();
        }
        stream.read_u8().await.unwrap();
        assert_eq!(start.elapsed(), Duration::from_millis(10));
    }

    #[tokio::test(start_paused = true)]
    async fn the_delay_of_responses_grows_with_the_wave_up_to_a_limit() {
        for (count, expected) in [
            (4, expect!["1 at 1ms, 1 at 3ms, 1 at 5ms"]),
            (5, expect!["1 at 1ms, 2 at 6ms"]),
            (1_000, expect!["1 at 1ms, 2 at 21ms"]),
        ] {
            check(ReadMode::Responses(applies(count)), 1, &[1, 2, 2], expected).await;
        }
    }
}
