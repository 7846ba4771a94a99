//! Reads files of a limited size, and credentials as editors save them.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// The maximum size of a file of credentials or settings, in bytes. A bundle of all public authorities has less than 1 MiB.
pub const MAX_TEXT: u64 = 64 << 20;

/// Returns the content of a file of at most `limit` bytes.
///
/// # Errors
/// Fails if the file is unreadable or larger.
pub fn read(path: impl AsRef<Path>, limit: u64) -> io::Result<Vec<u8>> {
    read_from(open(path, limit)?, limit)
}

/// Opens a file of at most `limit` bytes. A pipe has no size, so continue with [`read_from`].
///
/// # Errors
/// Fails if the file is unreadable or larger.
pub fn open(path: impl AsRef<Path>, limit: u64) -> io::Result<File> {
    let file = File::open(path)?;
    let found = file.metadata()?;
    if found.is_file() {
        check_size(found.len(), limit)?;
    }
    Ok(file)
}

/// Returns the content of a stream of at most `limit` bytes.
///
/// # Errors
/// Fails if the stream does, or is longer.
pub fn read_from(stream: impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let size = stream
        .take(limit.saturating_add(1))
        .read_to_end(&mut bytes)?;
    check_size(size as u64, limit).map(|()| bytes)
}

fn check_size(size: u64, limit: u64) -> io::Result<()> {
    match size > limit {
        true => Err(io::Error::new(
            ErrorKind::FileTooLarge,
            match limit % (1 << 20) {
                0 => format!("the file has more than {} MiB", limit >> 20),
                _ => format!("the file has more than {limit} bytes"),
            },
        )),
        false => Ok(()),
    }
}

/// Returns the content of a file of at most [`MAX_TEXT`] bytes, after [`to_utf8`].
///
/// # Errors
/// Fails if the file is unreadable or larger.
pub fn read_utf8(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    read(path, MAX_TEXT).map(|bytes| to_utf8(&bytes))
}

/// Returns the text of a file of at most [`MAX_TEXT`] bytes.
///
/// # Errors
/// Fails if the file is unreadable or larger, or like [`decode`].
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    decode(&read(path, MAX_TEXT)?).map(Cow::into_owned)
}

/// Returns a text without its byte order mark.
///
/// # Errors
/// Fails if the bytes are neither UTF-8, nor UTF-16 with a byte order mark.
pub fn decode(bytes: &[u8]) -> io::Result<Cow<'_, str>> {
    match encoding_rs::UTF_8.decode(bytes) {
        (text, _, false) => Ok(text),
        (_, _, true) => Err(io::Error::new(
            ErrorKind::InvalidData,
            "the file is not UTF-8 text",
        )),
    }
}

/// Works like [`decode`] for credentials. Each line may have a byte order mark, as in a bundle of concatenated files.
///
/// Invalid text stays as it is, because PEM allows comments in any encoding.
#[must_use]
pub fn to_utf8(bytes: &[u8]) -> Vec<u8> {
    let decoded = decode(bytes);
    let bytes = decoded.as_deref().map_or(bytes, str::as_bytes);
    let mut text = Vec::with_capacity(bytes.len());
    for line in bytes.split_inclusive(|byte| *byte == b'\n') {
        text.extend_from_slice(line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line));
    }
    text
}

/// Returns a text without its byte order mark.
#[must_use]
pub fn without_mark(text: &str) -> &str {
    text.trim_start_matches('\u{feff}')
}

/// Returns an environment variable that is UTF-8 and not empty. Drops the byte order mark of a value that came from a file or a Secret.
#[must_use]
pub fn variable(name: &str) -> Option<String> {
    Some(without_mark(&std::env::var(name).ok()?).to_owned()).filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_from_every_editor() {
        for bytes in [
            &b"a\nb"[..],
            b"\xef\xbb\xbfa\n\xef\xbb\xbfb",
            b"\xff\xfea\0\n\0\xff\xfeb\0",
            b"\xfe\xff\0a\0\n\0b",
        ] {
            assert_eq!(to_utf8(bytes), b"a\nb");
        }
        for invalid in [&b"caf\xe9"[..], b"\xff\xfea"] {
            assert_eq!(to_utf8(invalid), invalid);
        }
    }

    #[test]
    fn only_the_first_byte_order_mark_of_a_text_goes() {
        let file = tempfile::NamedTempFile::new().unwrap();
        crate::write(&file, "\u{feff}a = '''\n\u{feff}b'''").unwrap();
        assert_eq!(read_text(&file).unwrap(), "a = '''\n\u{feff}b'''");
    }

    #[test]
    fn a_large_file_is_not_opened_and_an_endless_stream_ends() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        crate::write(&file, "abc").unwrap();
        assert_eq!(read(&file, 3).unwrap(), b"abc");
        assert_eq!(open(&file, 2).unwrap_err().kind(), ErrorKind::FileTooLarge);
        assert_eq!(
            read_from(io::repeat(0), 2).unwrap_err().kind(),
            ErrorKind::FileTooLarge
        );
    }
}
