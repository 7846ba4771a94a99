//! The channels of a running command. The first byte of each message names its channel.
//!
//! kube's own loop reads no output while it writes input, which blocks a command that has much of both.

use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use configurator_core::fault::Fault;
use configurator_core::request::ExecRequest;
use futures::{Sink, SinkExt as _, Stream, StreamExt as _};
use kube::client::Connection;
use tokio::time::sleep;
use tokio_tungstenite::tungstenite::{Error, Message};

use super::faults::{self, unknown};
use super::{MAX_ERROR_BYTES, input};
use crate::response_budget::ResponseReservation;

const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const STATUS: u8 = 3;
const CLOSE: u8 = 255;
const CHUNK_BYTES: usize = 32 << 10;
/// The interval between pings, which keep a gateway from closing the connection of a silent command.
const PING_INTERVAL: Duration = Duration::from_secs(10);
/// The interval at which a command checks whether other runs wait for its memory.
const MEMORY_INTERVAL: Duration = Duration::from_secs(10);

/// The start of each stream, with one byte beyond the limit if the stream is longer.
#[derive(Default)]
pub(super) struct Output {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
}

impl Output {
    pub const fn size(&self) -> usize {
        self.stdout.len() + self.stderr.len()
    }
}

/// Writes the input and reads the output, until the server reports the exit code.
pub(super) async fn run(
    connection: Connection,
    request: &ExecRequest,
    reservation: &ResponseReservation,
) -> Result<(i32, Output), Fault> {
    if input(request).is_some() && !connection.supports_stream_close() {
        return Err(unknown(
            request,
            "the server chose a protocol that cannot close the input",
        ));
    }
    let (writer, reader) = connection.into_stream().split();
    tokio::select! {
        biased;
        // A command may end without reading its input, so only the reader reports a closed connection.
        Ok(never) = write(writer, input(request)) => match never {},
        ended = read(reader, request, reservation) => ended,
        () = blocks_other_runs(reservation) => Err(unknown(request, "other runs need its memory, because the host's response_memory is too low")),
    }
}

async fn write(
    mut writer: impl Sink<Message, Error = Error> + Unpin,
    input: Option<&[u8]>,
) -> Result<Infallible, Error> {
    if let Some(input) = input {
        for chunk in input.chunks(CHUNK_BYTES) {
            writer
                .send(Message::binary([&[STDIN], chunk].concat()))
                .await?;
        }
        writer.send(Message::binary(vec![CLOSE, STDIN])).await?;
    }
    loop {
        sleep(PING_INTERVAL).await;
        writer.send(Message::Ping(Bytes::new())).await?;
    }
}

async fn read(
    mut reader: impl Stream<Item = Result<Message, Error>> + Unpin,
    request: &ExecRequest,
    reservation: &ResponseReservation,
) -> Result<(i32, Output), Fault> {
    let (mut output, mut status) = (Output::default(), Vec::new());
    let limit = request.limit().saturating_add(1);
    while let Some(Ok(message)) = reader.next().await {
        let Message::Binary(message) = message else {
            continue;
        };
        match &*message {
            [STDOUT, data @ ..] => append(&mut output.stdout, data, limit),
            [STDERR, data @ ..] => append(&mut output.stderr, data, limit),
            [STATUS, data @ ..] => {
                append(&mut status, data, MAX_ERROR_BYTES);
                if let Ok(status) = serde_json::from_slice(&status) {
                    return Ok((
                        faults::exit_code(request, status, output.size() > 0)?,
                        output,
                    ));
                }
            }
            _ => {}
        }
        let reserved = reservation.grow_to(output.size() as u64).await;
        reserved.map_err(|fault| unknown(request, &fault.message))?;
    }
    Err(unknown(
        request,
        "the connection ended without an exit code",
    ))
}

fn append(kept: &mut Vec<u8>, data: &[u8], limit: usize) {
    kept.extend_from_slice(data.get(..limit.saturating_sub(kept.len())).unwrap_or(data));
}

async fn blocks_other_runs(reservation: &ResponseReservation) {
    loop {
        sleep(MEMORY_INTERVAL).await;
        if reservation.blocks_other_runs() {
            return;
        }
    }
}
