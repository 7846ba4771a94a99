//! Searches the logs, the Events, the statuses and the recordings for credentials.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_host::internal::recording::{Backlog, DEFAULT_RECORDINGS_SIZE};
use configurator_host::recording::Recorder;
use tempfile::{NamedTempFile, TempDir};
use tracing::subscriber::DefaultGuard;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

use super::pod::PROGRAM;
use super::store::{MARK, credential};
use crate::everyday::promises::oracles::Promise;
use crate::everyday::promises::scene::Scene;

pub async fn check(scene: &Scene, log: &Log) -> Result<()> {
    scene.recordings.backlog.write().await;
    let mut secrets = scene.journal.lock().secrets.clone();
    secrets.insert(MARK.into());
    secrets.extend(
        scene
            .revisions
            .iter()
            .map(|(site, _)| BASE64_STANDARD.encode(credential(site))),
    );
    let published = scene.journal.lock().published.clone();
    for (place, text) in [
        ("the log", fs::read_to_string(&log.file)?),
        ("an Event or a status", published),
        ("a recording", read_texts(scene.recordings.folder.path())?),
    ] {
        // Only the embedded API is sure to meet a failed command.
        let is_complete =
            text.contains(PROGRAM) || (scene.wire.roles.is_none() && !text.is_empty());
        ensure!(is_complete, "no command appears in {place}");
        let leak = secrets.iter().find(|secret| text.contains(*secret));
        let line = leak.and_then(|secret| text.lines().find(|line| line.contains(secret)));
        scene
            .journal
            .check(Promise::SecretsStayHidden, leak.is_none(), || {
                format!("{place} shows {leak:?}: {line:?}")
            });
    }
    Ok(())
}

/// The log of the hosts on this thread.
pub struct Log {
    file: NamedTempFile,
    _guard: DefaultGuard,
}

impl Log {
    pub fn capture() -> Result<Self> {
        let file = NamedTempFile::new()?;
        let layer = tracing_subscriber::fmt::layer().with_writer(file.reopen()?);
        let filter = Targets::new()
            .with_default(LevelFilter::INFO)
            .with_target("configurator", LevelFilter::DEBUG);
        let subscriber = tracing_subscriber::registry().with(layer).with(filter);
        Ok(Self {
            file,
            _guard: tracing::subscriber::set_default(subscriber),
        })
    }
}

/// The recordings of all hosts. They reach the disk at the end, so that virtual time stays deterministic.
pub struct Recordings {
    folder: TempDir,
    backlog: Arc<Backlog>,
}

impl Recordings {
    pub fn new() -> Result<Self> {
        Ok(Self {
            folder: TempDir::new()?,
            backlog: Arc::default(),
        })
    }

    pub fn recorder(&self, host: usize) -> Recorder {
        let folder = self.folder.path().join(host.to_string());
        Recorder::new(folder, DEFAULT_RECORDINGS_SIZE)
            .unwrap()
            .deferred(&self.backlog)
    }
}

/// Returns the content of all text files at or below a path.
fn read_texts(path: &Path) -> Result<String> {
    match path.is_dir() {
        true => fs::read_dir(path)?
            .map(|entry| read_texts(&entry?.path()))
            .collect(),
        false => Ok(String::from_utf8(fs::read(path)?).unwrap_or_default()),
    }
}
