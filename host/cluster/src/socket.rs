//! A TCP socket that can leave the runtime's reactor.
//!
//! The kernel wakes a thread of the runtime for each packet on a registered socket, even if no task waits for the packet.

use std::io::{self, ErrorKind, IoSlice, Read as _, Write as _};
use std::mem::replace;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf};
use tokio::net::TcpStream;

/// A source of data that can stop waking the runtime.
pub(super) trait Deregister {
    /// Ignores arriving data until a read or a write has to wait.
    fn deregister(&mut self) -> io::Result<()>;
}

/// A non-blocking TCP socket.
pub(super) enum Socket {
    Registered(TcpStream),
    Deregistered(std::net::TcpStream),
    /// A change of the registration has failed.
    Closed,
}

impl Socket {
    fn registered(&mut self) -> io::Result<Pin<&mut TcpStream>> {
        *self = match replace(self, Self::Closed) {
            Self::Deregistered(socket) => Self::Registered(TcpStream::from_std(socket)?),
            other => other,
        };
        match self {
            Self::Registered(socket) => Ok(Pin::new(socket)),
            Self::Deregistered(_) | Self::Closed => Err(ErrorKind::NotConnected.into()),
        }
    }
}

impl Deregister for Socket {
    fn deregister(&mut self) -> io::Result<()> {
        *self = match replace(self, Self::Closed) {
            // Deregister only a writable socket. Otherwise a writer may be waiting for the reactor.
            Self::Registered(socket) if is_writable(&socket) => {
                Self::Deregistered(socket.into_std()?)
            }
            other => other,
        };
        Ok(())
    }
}

fn is_writable(socket: &TcpStream) -> bool {
    socket.try_io(Interest::WRITABLE, || Ok(())).is_ok()
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Self::Deregistered(socket) = &mut *self {
            match socket.read(buffer.initialize_unfilled()) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                read => return Poll::Ready(read.map(|size| buffer.advance(size))),
            }
        }
        self.registered()?.poll_read(context, buffer)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if let Self::Deregistered(socket) = &mut *self {
            match socket.write_vectored(slices) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                written => return Poll::Ready(written),
            }
        }
        self.registered()?.poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.registered()?.poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    /// Returns a socket and its peer.
    async fn connected() -> (Socket, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = TcpStream::connect(listener.local_addr().unwrap()).await;
        let (peer, _) = listener.accept().await.unwrap();
        (Socket::Registered(socket.unwrap()), peer)
    }

    #[tokio::test]
    async fn a_deregistered_socket_still_delivers_data_and_eof() {
        let (mut socket, mut peer) = connected().await;
        socket.deregister().unwrap();
        assert!(matches!(socket, Socket::Deregistered(_)));
        peer.write_u8(1).await.unwrap();
        assert_eq!(socket.read_u8().await.unwrap(), 1);
        // This read starts before the peer sends the data.
        let both = futures::future::try_join(socket.read_u8(), peer.write_u8(2));
        assert_eq!(both.await.unwrap().0, 2);
        socket.deregister().unwrap();
        socket.write_u8(3).await.unwrap();
        assert_eq!(peer.read_u8().await.unwrap(), 3);
        socket.deregister().unwrap();
        drop(peer);
        assert_eq!(socket.read(&mut [0]).await.unwrap(), 0);
    }

    #[tokio::test]
    async fn a_socket_with_a_blocked_write_stays_registered() {
        let (mut socket, _peer) = connected().await;
        socket.deregister().unwrap();
        let bytes = vec![0; 1 << 20];
        while socket.write(&bytes).now_or_never().is_some() {}
        socket.deregister().unwrap();
        assert!(matches!(socket, Socket::Registered(_)));
    }
}
