//! Implements `wasi:io`. Stdin is empty, stdout and stderr go to the tail of the log, and waiting takes no time.

use wasmtime::component::Resource;

use super::bindings::wasi::io::streams::StreamError;
use super::bindings::wasi::io::{error, poll, streams};
use crate::state::CallState;

/// The number of bytes that a guest may write before it must call `check-write` again.
const MAX_WRITE_SIZE: u64 = 64 << 10;

/// The maximum number of pollables in one call of `poll`.
const MAX_POLLABLES: usize = 1000;

/// An event that a guest can wait for.
#[derive(Debug, Clone, Copy)]
pub enum Pollable {
    /// An event that is always ready.
    Ready,
    /// An event that becomes ready at this instant of the monotonic clock.
    At(u64),
}

/// The error of a stream. The type is uninhabited, because streams never fail.
pub enum Failure {}

/// A stream without content.
pub struct Empty;

/// A stream into the tail of the log.
pub struct LogTail;

impl error::Host for CallState {}

impl error::HostError for CallState {
    fn to_debug_string(&mut self, failure: Resource<Failure>) -> wasmtime::Result<String> {
        match *self.wasi.table.get(&failure)? {}
    }

    fn drop(&mut self, failure: Resource<Failure>) -> wasmtime::Result<()> {
        match self.wasi.table.delete(failure)? {}
    }
}

impl poll::Host for CallState {
    fn poll(&mut self, pollables: Vec<Resource<Pollable>>) -> wasmtime::Result<Vec<u32>> {
        if pollables.is_empty() || pollables.len() > MAX_POLLABLES {
            return Err(wasmtime::Error::msg(format!(
                "the guest polled {} pollables at once; the number must be 1 to {MAX_POLLABLES}",
                pollables.len()
            )));
        }
        let instants = pollables
            .iter()
            .map(|pollable| self.instant(pollable))
            .collect::<wasmtime::Result<Vec<u64>>>()?;
        let earliest = instants.iter().min().copied().unwrap_or(0);
        self.wasi.clock.sleep_until(earliest);
        let now = self.wasi.clock.monotonic();
        Ok((0..)
            .zip(instants)
            .filter(|(_, instant)| *instant <= now)
            .map(|(index, _)| index)
            .collect())
    }
}

impl poll::HostPollable for CallState {
    fn ready(&mut self, pollable: Resource<Pollable>) -> wasmtime::Result<bool> {
        Ok(self.instant(&pollable)? <= self.wasi.clock.monotonic())
    }

    fn block(&mut self, pollable: Resource<Pollable>) -> wasmtime::Result<()> {
        let instant = self.instant(&pollable)?;
        self.wasi.clock.sleep_until(instant);
        Ok(())
    }

    fn drop(&mut self, pollable: Resource<Pollable>) -> wasmtime::Result<()> {
        self.wasi.table.delete(pollable)?;
        Ok(())
    }
}

impl CallState {
    fn instant(&self, pollable: &Resource<Pollable>) -> wasmtime::Result<u64> {
        Ok(match *self.wasi.table.get(pollable)? {
            Pollable::Ready => 0,
            Pollable::At(instant) => instant,
        })
    }
}

type StreamResult<T> = wasmtime::Result<Result<T, StreamError>>;

impl streams::Host for CallState {}

impl streams::HostInputStream for CallState {
    fn read(&mut self, _stream: Resource<Empty>, _len: u64) -> StreamResult<Vec<u8>> {
        Ok(Err(StreamError::Closed))
    }

    fn blocking_read(&mut self, _stream: Resource<Empty>, _len: u64) -> StreamResult<Vec<u8>> {
        Ok(Err(StreamError::Closed))
    }

    fn skip(&mut self, _stream: Resource<Empty>, _len: u64) -> StreamResult<u64> {
        Ok(Err(StreamError::Closed))
    }

    fn blocking_skip(&mut self, _stream: Resource<Empty>, _len: u64) -> StreamResult<u64> {
        Ok(Err(StreamError::Closed))
    }

    fn subscribe(&mut self, _stream: Resource<Empty>) -> wasmtime::Result<Resource<Pollable>> {
        self.wasi.ready()
    }

    fn drop(&mut self, stream: Resource<Empty>) -> wasmtime::Result<()> {
        self.wasi.table.delete(stream)?;
        Ok(())
    }
}

impl streams::HostOutputStream for CallState {
    fn check_write(&mut self, _stream: Resource<LogTail>) -> StreamResult<u64> {
        Ok(Ok(MAX_WRITE_SIZE))
    }

    fn write(&mut self, _stream: Resource<LogTail>, contents: Vec<u8>) -> StreamResult<()> {
        self.log.output(&contents);
        Ok(Ok(()))
    }

    fn blocking_write_and_flush(
        &mut self,
        _stream: Resource<LogTail>,
        contents: Vec<u8>,
    ) -> StreamResult<()> {
        self.log.output(&contents);
        Ok(Ok(()))
    }

    fn flush(&mut self, _stream: Resource<LogTail>) -> StreamResult<()> {
        Ok(Ok(()))
    }

    fn blocking_flush(&mut self, _stream: Resource<LogTail>) -> StreamResult<()> {
        Ok(Ok(()))
    }

    fn subscribe(&mut self, _stream: Resource<LogTail>) -> wasmtime::Result<Resource<Pollable>> {
        self.wasi.ready()
    }

    fn write_zeroes(&mut self, _stream: Resource<LogTail>, _len: u64) -> StreamResult<()> {
        Ok(Ok(()))
    }

    fn blocking_write_zeroes_and_flush(
        &mut self,
        _stream: Resource<LogTail>,
        _len: u64,
    ) -> StreamResult<()> {
        Ok(Ok(()))
    }

    fn splice(
        &mut self,
        _stream: Resource<LogTail>,
        _source: Resource<Empty>,
        _len: u64,
    ) -> StreamResult<u64> {
        Ok(Err(StreamError::Closed))
    }

    fn blocking_splice(
        &mut self,
        _stream: Resource<LogTail>,
        _source: Resource<Empty>,
        _len: u64,
    ) -> StreamResult<u64> {
        Ok(Err(StreamError::Closed))
    }

    fn drop(&mut self, stream: Resource<LogTail>) -> wasmtime::Result<()> {
        self.wasi.table.delete(stream)?;
        Ok(())
    }
}
