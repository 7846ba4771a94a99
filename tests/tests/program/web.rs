//! A minimal web client, and a web server whose responses a test provides.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_tests::program::WAIT_TIMEOUT;

/// A response: the status line, the rest of the head, and the body.
pub struct Response {
    pub status: String,
    pub head: String,
    pub body: String,
}

/// Sends a GET request and returns the response.
pub fn get(address: &str, path: &str) -> Result<Response> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(WAIT_TIMEOUT))?;
    write!(
        stream,
        "GET {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n"
    )?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    let (head, body) = text.split_once("\r\n\r\n").context("incomplete response")?;
    let (status, head) = head.split_once("\r\n").context("no head")?;
    Ok(Response {
        status: status.to_owned(),
        head: head.to_owned(),
        body: body.to_owned(),
    })
}

/// A server that listens until it is dropped.
pub struct Server {
    pub address: SocketAddr,
    requests: Receiver<Request>,
}

/// A request that waits for its response.
pub struct Request {
    pub head: String,
    pub body: Vec<u8>,
    stream: TcpStream,
}

impl Server {
    pub fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let address = listener.local_addr()?;
        let (sender, requests) = sync_channel(16);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                // Ignore connections that are aborted.
                if let Ok(request) = Request::read(stream)
                    && sender.send(request).is_err()
                {
                    return;
                }
            }
        });
        Ok(Self { address, requests })
    }

    /// Waits for the next request.
    pub fn next(&self) -> Result<Request> {
        let request = self.requests.recv_timeout(WAIT_TIMEOUT);
        request.context("no request arrived")
    }

    /// Returns the next request if one arrives soon.
    pub fn try_next(&self) -> Result<Option<Request>> {
        match self.requests.recv_timeout(Duration::from_millis(20)) {
            Ok(request) => Ok(Some(request)),
            Err(RecvTimeoutError::Timeout) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

impl Request {
    fn read(stream: TcpStream) -> Result<Self> {
        stream.set_read_timeout(Some(WAIT_TIMEOUT))?;
        let mut reader = BufReader::new(stream.try_clone()?);
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            let read = reader.read_line(&mut head)?;
            anyhow::ensure!(read > 0, "incomplete request");
        }
        let length = head
            .lines()
            .filter_map(|line| line.split_once(": "))
            .find(|(name, _)| name.eq_ignore_ascii_case("content-length"))
            .map_or(Ok(0), |(_, value)| value.parse())?;
        let mut body = vec![0; length];
        reader.read_exact(&mut body)?;
        Ok(Self { head, body, stream })
    }

    /// Responds with this status.
    pub fn respond(mut self, status: &str) -> Result<()> {
        write!(
            self.stream,
            "HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n"
        )?;
        Ok(())
    }
}
