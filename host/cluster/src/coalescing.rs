//! Joins the small writes of an HTTP/2 connection.
//!
//! The HTTP/2 client flushes the head of a request before it looks at the body. Each flush costs a TLS record, a system call and a packet.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use hyper_util::client::legacy::connect::{Connected, Connection};
use tokio::io::{AsyncRead, AsyncWrite, BufWriter, ReadBuf};

/// The largest payload of a TLS record, in bytes.
const CAPACITY: usize = 16 << 10;

/// A buffered stream that yields once before it flushes. The other futures of the [connection's task](crate::executor) can then add what
/// they have ready. It never waits for more data.
pub(crate) struct Coalescing<S> {
    stream: BufWriter<S>,
    has_yielded: bool,
}

impl<S: AsyncWrite> Coalescing<S> {
    /// Wraps a stream. Passes all writes through unless it carries HTTP/2.
    pub fn new(stream: S, is_http2: bool) -> Self {
        Self {
            stream: BufWriter::with_capacity(if is_http2 { CAPACITY } else { 0 }, stream),
            has_yielded: false,
        }
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Coalescing<S> {
    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.stream.buffer().is_empty() && !self.has_yielded {
            self.has_yielded = true;
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        let flushed = ready!(Pin::new(&mut self.stream).poll_flush(context));
        self.has_yielded = false;
        Poll::Ready(flushed)
    }

    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.get_ref().is_write_vectored()
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Coalescing<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Connection> Connection for Coalescing<S> {
    fn connected(&self) -> Connected {
        self.stream.get_ref().connected()
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use tokio::io::AsyncWriteExt as _;

    use super::*;

    #[tokio::test]
    async fn each_flush_yields_once_and_then_sends_everything() {
        let mut socket = Coalescing::new(Vec::new(), true);
        for _ in 0..2 {
            socket.write_all(b"head ").await.unwrap();
            assert!(futures::poll!(pin!(socket.flush())).is_pending());
            assert!(socket.stream.get_ref().is_empty());
            socket.write_all(b"body").await.unwrap();
            assert!(futures::poll!(pin!(socket.flush())).is_ready());
            assert_eq!(std::mem::take(socket.stream.get_mut()), b"head body");
            assert!(futures::poll!(pin!(socket.flush())).is_ready());
        }
    }

    #[tokio::test]
    async fn other_protocols_need_no_flush() {
        let mut socket = Coalescing::new(Vec::new(), false);
        socket.write_all(b"head").await.unwrap();
        assert_eq!(socket.stream.get_ref(), b"head");
    }
}
