//! Standard output and standard error. All commands print through this module.
//!
//! Printing escapes control characters, and never panics or interrupts a command. If output is lost, the program exits with an error. A
//! reader that closes its pipe early, such as `head`, causes no error.

use std::io::{self, ErrorKind, IsTerminal as _, Write};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

use anstream::{AutoStream, ColorChoice};

use crate::escape::EscapedLines;
use crate::serialized::Serialized;
use crate::style::{self, BAD};

/// Prints exactly one line to standard output.
macro_rules! outln {
    ($($argument:tt)+) => {
        $crate::output::Stream::Stdout.print(&(format!($($argument)+).replace('\n', "\\n") + "\n"))
    };
}

/// Prints text that has its own line breaks to standard output.
macro_rules! out {
    ($($argument:tt)+) => {
        $crate::output::Stream::Stdout.print(&format!($($argument)+))
    };
}

/// Prints a message of one or more lines to standard error.
macro_rules! errln {
    ($($argument:tt)+) => {
        $crate::output::Stream::Stderr.print(&(format!($($argument)+) + "\n"))
    };
}

static IS_LOST: AtomicBool = AtomicBool::new(false);
static IS_STDOUT_BROKEN: AtomicBool = AtomicBool::new(false);

/// Prints a document for other programs, such as JSON. Only a terminal gets it escaped.
pub fn data(document: &Serialized) {
    if io::stdout().is_terminal() {
        let text = String::from_utf8_lossy(document.as_ref());
        Stream::Stdout.send(EscapedLines(&text).to_string().as_bytes());
    } else {
        Stream::Stdout.send(document.as_ref());
    }
}

/// Returns whether output that somebody expects could not be written.
pub fn is_lost() -> bool {
    IS_LOST.load(Ordering::Relaxed)
}

/// Returns whether a write to standard output has failed. A command that only prints can then stop.
pub fn is_stdout_broken() -> bool {
    IS_STDOUT_BROKEN.load(Ordering::Relaxed)
}

/// A standard stream. As a [`Write`], it passes bytes unchanged, and records errors instead of returning them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stream {
    Stdout,
    Stderr,
}

impl Stream {
    /// Prints text with [styles](style).
    pub fn print(self, text: &str) {
        self.send(style::render_with(text, self.has_colors()).as_bytes());
    }

    /// Returns whether the stream shows colors.
    pub fn has_colors(self) -> bool {
        static STDOUT: LazyLock<ColorChoice> = LazyLock::new(|| AutoStream::choice(&io::stdout()));
        static STDERR: LazyLock<ColorChoice> = LazyLock::new(|| AutoStream::choice(&io::stderr()));
        let choice = match self {
            Self::Stdout => *STDOUT,
            Self::Stderr => *STDERR,
        };
        choice != ColorChoice::Never
    }

    /// Records the result of a write, and reports the first failure.
    pub fn record(self, written: io::Result<()>) {
        let Err(error) = written else { return };
        IS_STDOUT_BROKEN.fetch_or(self == Self::Stdout, Ordering::Relaxed);
        if error.kind() != ErrorKind::BrokenPipe
            && !IS_LOST.swap(true, Ordering::Relaxed)
            && self == Self::Stdout
        {
            errln!("{BAD}error:{BAD:#} cannot write to standard output: {error}");
        }
    }

    fn send(self, bytes: &[u8]) {
        self.record(match self {
            Self::Stdout => io::stdout()
                .write_all(bytes)
                .and_then(|()| io::stdout().flush()),
            Self::Stderr => io::stderr().write_all(bytes),
        });
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.send(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
