use std::path::PathBuf;
use std::sync::Arc;

/// An error from opening a file. Each message explains what to do.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The file exists, but it is damaged or is not a store file.
    #[error("{path} is damaged or is not a store file: {cause}. \
        Restore it from a backup, or move it elsewhere to start with an empty store", path = path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// A description of the damage.
        cause: String,
    },
    /// Another process, or another store in this process, has the file open.
    #[error("{path} is in use by another process. Stop it, or choose another data folder", path = path.display())]
    HeldByAnotherProcess {
        /// The file.
        path: PathBuf,
    },
    /// The operating system reported an error.
    #[error("cannot open {path}: {source}. Check that its folder exists, is writable and has space left", path = path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The error from the operating system.
        source: std::io::Error,
    },
    /// The file's folder has a format that this program cannot read.
    #[error(transparent)]
    Format(#[from] crate::format::FormatError),
}

/// An error from a store operation. A failed transaction is guaranteed to have written nothing, unless the error is
/// [`Unknown`](Self::Unknown).
///
/// The store remains usable. Later calls succeed once you resolve the cause.
#[derive(Debug, Clone, thiserror::Error)]
pub enum StoreError {
    /// The disk is full, or the file has reached a quota or size limit.
    #[error("no space is left for {path}: {cause}. Nothing was written; free some space and try again", path = path.display())]
    Full {
        /// The file.
        path: PathBuf,
        /// The error from the operating system.
        cause: Arc<str>,
    },
    /// Reading or writing failed.
    #[error("cannot read or write {path}: {cause}. The store wrote nothing. Check the disk; \
        the store tries to open the file again by itself", path = path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The error from the operating system.
        cause: Arc<str>,
    },
    /// The disk failed during a commit, and the store cannot open the file to check whether it contains the transaction. If the file
    /// contains the transaction, its callbacks run when the store reopens the file.
    #[error("the outcome of the write to {path} is unknown: {cause}. Free some space or check the disk, and read before writing again; the store opens the file again by itself", path = path.display())]
    Unknown {
        /// The file.
        path: PathBuf,
        /// The error from the operating system.
        cause: Arc<str>,
    },
    /// The content of the file is inconsistent.
    #[error("{path} is damaged: {cause}. Stop the program and restore the file from a backup", path = path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// A description of the damage.
        cause: Arc<str>,
    },
    /// The transaction's own code panicked. The store wrote nothing.
    #[error("a transaction panicked: {cause}. Nothing was written; this is a bug in the program")]
    Panicked {
        /// The panic's message.
        cause: Arc<str>,
    },
    /// The store's thread has ended.
    #[error("the store is closed because its thread has ended; restart the program")]
    Closed,
}

impl StoreError {
    /// Converts the error of a failed commit into one that reports an unknown outcome.
    pub(crate) fn into_unknown(self) -> Self {
        match self {
            Self::Full { path, cause }
            | Self::Io { path, cause }
            | Self::Damaged { path, cause } => Self::Unknown { path, cause },
            known @ (Self::Unknown { .. } | Self::Panicked { .. } | Self::Closed) => known,
        }
    }
}

/// The reason why a transaction failed, or why its outcome is unknown.
#[derive(Debug, thiserror::Error)]
pub enum WriteError<E> {
    /// The transaction's own code returned an error.
    #[error("the transaction was refused: {0}")]
    Refused(E),
    /// The store failed.
    #[error(transparent)]
    Store(StoreError),
}

/// Extracts the message of a caught panic.
pub(crate) fn panic_message(payload: &(dyn std::any::Any + Send)) -> Arc<str> {
    if let Some(text) = payload.downcast_ref::<&str>() {
        Arc::from(*text)
    } else if let Some(text) = payload.downcast_ref::<String>() {
        Arc::from(text.as_str())
    } else {
        Arc::from("no message")
    }
}
