//! The file that an export writes. `docs/how-to/stores.md` describes its format.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result, anyhow, ensure};
use configurator_core::digest::digest_of;
use configurator_core::document::Document;
use configurator_sinks::cipher::Cipher;
use configurator_sinks::random::random;
use configurator_sinks::secretstore::Secret;
use serde::{Deserialize, Serialize};

use super::contents::Contents;

const FORMAT: &str = "configurator-store";
const VERSION: u32 = 1;
/// The binary logarithm of scrypt's cost. It takes 128 MiB.
const COST: u8 = 17;
const MAX_BYTES: u64 = 16 << 30;
/// The number of bytes at the start of a file within which the header must end.
const HEADER_BYTES: u64 = 64 << 10;
const MAX_PASSPHRASE_BYTES: u64 = 4096;

/// The contents of the stores at one time.
#[derive(Debug, Default, PartialEq)]
pub struct Archive {
    pub origin: Origin,
    pub contents: Contents,
}

/// The time and the cluster of an export.
#[derive(Debug, Default, Clone, PartialEq, Serialize, Deserialize)]
pub struct Origin {
    pub time: String,
    /// The uids of `kube-system` and of the namespaces that have a partition. Empty if the export had no API.
    pub namespaces: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
struct Header {
    format: String,
    version: u32,
    #[serde(default)]
    salt: String,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Item {
    Origin(Origin),
    Key {
        name: String,
        value: String,
    },
    Secret {
        name: String,
        version: u64,
        value: String,
    },
    End,
}

impl Archive {
    /// Returns the encrypted text.
    pub fn encode(&self, passphrase: &str) -> Result<String> {
        let salt = digest_of([random::<32>()
            .map_err(|error| anyhow!("{error}"))?
            .as_slice()]);
        let cipher = cipher(passphrase, &salt)?;
        let mut text = serde_json::to_string(&Header {
            format: FORMAT.to_owned(),
            version: VERSION,
            salt,
        })? + "\n";
        let keys = self.contents.keys.iter().map(|(name, value)| Item::Key {
            name: name.clone(),
            value: value.clone(),
        });
        let secrets = self
            .contents
            .secrets
            .iter()
            .map(|(name, secret)| Item::Secret {
                name: name.clone(),
                version: secret.version,
                value: secret.value.as_str().to_owned(),
            });
        let items = [Item::Origin(self.origin.clone())]
            .into_iter()
            .chain(keys)
            .chain(secrets)
            .chain([Item::End]);
        for (index, item) in items.enumerate() {
            text += &cipher
                .seal(&index.to_string(), &serde_json::to_vec(&item)?)
                .map_err(anyhow::Error::msg)?;
            text.push('\n');
        }
        Ok(text)
    }

    /// Reads and decrypts a file.
    pub fn read(file: &Path, passphrase: &str) -> Result<Self> {
        read_archive(file)
            .and_then(|text| Self::decode(&text, passphrase))
            .with_context(|| format!("cannot read the archive {}", file.display()))
    }

    /// Decrypts a text. Fails unless it has every item, unchanged and in order.
    pub fn decode(text: &str, passphrase: &str) -> Result<Self> {
        let (header, lines) = split_header(text)?;
        decode_items(lines, &cipher(passphrase, &header.salt)?)
    }
}

/// Returns the checked header, and the other lines with their numbers.
fn split_header(text: &str) -> Result<(Header, impl Iterator<Item = (&str, u64)>)> {
    ensure!(!text.is_empty(), "it is empty");
    let mut lines = text
        .lines()
        .flat_map(|line| line.split('\r'))
        .map(str::trim)
        .zip(1_u64..)
        .filter(|(line, _)| !line.is_empty());
    let header = lines
        .next()
        .and_then(|(line, _)| serde_json::from_str::<Header>(line).ok());
    let header = header
        .filter(|header| header.format == FORMAT)
        .context("its first line is not the header that `configurator store export` writes")?;
    ensure!(
        header.version == VERSION,
        "it has format version {}, and this program reads version {VERSION}; use the release that wrote it",
        header.version
    );
    Ok((header, lines))
}

fn decode_items<'a>(
    lines: impl Iterator<Item = (&'a str, u64)>,
    cipher: &Cipher,
) -> Result<Archive> {
    let mut archive = Archive::default();
    let mut is_complete = false;
    for (index, (line, number)) in lines.enumerate() {
        let damaged = || match index {
            0 => format!("the passphrase is wrong, or line {number} is damaged"),
            _ => format!("line {number} is damaged or out of place; use another copy"),
        };
        // The errors of parsers may quote a secret.
        let item = cipher
            .open(&index.to_string(), line)
            .and_then(|bytes| serde_json::from_slice::<Item>(&bytes).ok());
        match item.filter(|_| !is_complete).with_context(damaged)? {
            Item::Origin(origin) => archive.origin = origin,
            Item::Key { name, value } => {
                archive.contents.keys.insert(name, value);
            }
            Item::Secret {
                name,
                version,
                value,
            } => {
                let value = Document::parse(value).ok().with_context(damaged)?;
                archive
                    .contents
                    .secrets
                    .insert(name, Secret { version, value });
            }
            Item::End => is_complete = true,
        }
    }
    ensure!(is_complete, "its end is missing; use another copy");
    Ok(archive)
}

fn cipher(passphrase: &str, salt: &str) -> Result<Cipher> {
    let params = scrypt::Params::new(COST, 8, 1).map_err(|error| anyhow!("{error}"))?;
    let mut key = [0_u8; 32];
    scrypt::scrypt(passphrase.as_bytes(), salt.as_bytes(), &params, &mut key)
        .map_err(|error| anyhow!("{error}"))?;
    Ok(Cipher::new(&key.into()))
}

/// Returns the only line of a file, without the white space around it.
pub fn read_passphrase(file: &Path) -> Result<String> {
    let passphrase = configurator_files::read(file, MAX_PASSPHRASE_BYTES)
        .map_err(Into::into)
        .and_then(text_of)
        .and_then(|text| {
            ensure!(
                text.trim().lines().count() == 1,
                "the file must have exactly one line of text"
            );
            Ok(text.trim().to_owned())
        });
    passphrase.with_context(|| format!("cannot read the passphrase in {}", file.display()))
}

/// Checks the size and the header of a file before it reads the rest.
fn read_archive(file: &Path) -> Result<String> {
    let file = configurator_files::open(file, MAX_BYTES)?;
    let start = configurator_files::read_from((&file).take(HEADER_BYTES), HEADER_BYTES)?;
    split_header(&String::from_utf8_lossy(&configurator_files::to_utf8(
        &start,
    )))
    .map(drop)?;
    text_of(configurator_files::read_from(
        start.as_slice().chain(file),
        MAX_BYTES,
    )?)
}

fn text_of(mut bytes: Vec<u8>) -> Result<String> {
    // A redirection in PowerShell adds a byte order mark, and may write UTF-16. Other files need no copy.
    if let [0xef | 0xfe | 0xff, ..] = bytes.as_slice() {
        bytes = configurator_files::to_utf8(&bytes);
    }
    String::from_utf8(bytes)
        .ok()
        .context("the file is not UTF-8 text")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_repeated_or_cut_line_is_noticed() {
        let mut archive = Archive::default();
        archive
            .contents
            .keys
            .insert("basic/ü\n".into(), String::new());
        let value = Document::parse(r#"{"b": 1.0, "a": "hunter2"}"#).unwrap();
        archive
            .contents
            .secrets
            .insert("db".into(), Secret { version: 7, value });
        let text = archive.encode("passphrase").unwrap();
        let (header, items) = text.split_once('\n').unwrap();
        let cipher = cipher(
            "passphrase",
            &serde_json::from_str::<Header>(header).unwrap().salt,
        )
        .unwrap();
        let decode = |lines: Vec<&str>| decode_items(lines.into_iter().zip(2..), &cipher);
        let lines = Vec::from_iter(items.lines());
        assert_eq!(decode(lines.clone()).unwrap(), archive);
        for (index, &line) in lines.iter().enumerate() {
            for replacement in [vec![], vec![line, line], vec![&line[..line.len() - 4]]] {
                let mut changed = lines.clone();
                changed.splice(index..=index, replacement);
                assert!(decode(changed).is_err(), "{index}");
            }
        }
        let newer = Archive::decode(r#"{"format":"configurator-store","version":2}"#, "");
        assert!(newer.unwrap_err().to_string().contains("format version 2"));
    }

    #[test]
    fn a_large_file_is_refused_by_its_size_or_its_header() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (size, cause) in [(MAX_BYTES + 1, "more than"), (MAX_BYTES, "first line")] {
            file.as_file().set_len(size).unwrap();
            let error = read_archive(file.path()).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
        }
    }

    #[test]
    fn a_passphrase_is_the_same_from_every_editor() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let read = |bytes: &[u8]| {
            std::fs::write(file.path(), bytes).unwrap();
            read_passphrase(file.path()).ok()
        };
        for bytes in [
            &b"a b"[..],
            b"a b \r\n\r\n",
            b"\xef\xbb\xbfa b\n",
            b"\xff\xfea\0 \0b\0",
        ] {
            assert_eq!(read(bytes).as_deref(), Some("a b"));
        }
        for bytes in [&b""[..], b"\n", b"a\nb", b"caf\xe9"] {
            assert_eq!(read(bytes), None);
        }
    }
}
