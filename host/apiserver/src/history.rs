//! The recent changes of each resource, from which watchers resume.
//!
//! Each resource has one ring buffer of changes. A watcher is only a position in that buffer and has no queue, so a slow watcher costs
//! nothing. A watcher that falls behind the buffer must list again.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;

use crate::object::SelectableFields;

/// One change of one object.
#[derive(Debug)]
pub(crate) struct Change {
    pub(crate) kind: ChangeKind,
    pub(crate) storage: Arc<str>,
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) revision: u64,
    /// The encoded watch event that most watchers receive.
    pub(crate) line: Bytes,
    /// The object after the change. For a deletion, it is the last state with the revision of the deletion. This is a slice of `line`, so
    /// the object is in memory only once.
    pub(crate) object: Bytes,
    pub(crate) selectable: SelectableFields,
    /// The labels and selectable fields before the change. `None` if the change created the object.
    pub(crate) before: Option<SelectableFields>,
    /// The previous object with the revision of the change, if its labels or selectable fields changed. A watcher receives it when the
    /// object stops matching the watcher's selector.
    pub(crate) previous_object: Option<Bytes>,
}

impl Change {
    fn size(&self) -> usize {
        self.line.len() + self.previous_object.as_ref().map_or(0, Bytes::len)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChangeKind {
    Added,
    Modified,
    Deleted,
}

impl ChangeKind {
    /// Returns the type of the corresponding watch event.
    pub(crate) fn event(self) -> &'static str {
        match self {
            Self::Added => "ADDED",
            Self::Modified => "MODIFIED",
            Self::Deleted => "DELETED",
        }
    }
}

/// Encodes a watch event as one line.
pub(crate) fn line(event: &str, object: &[u8]) -> Bytes {
    let parts: [&[u8]; 5] = [LINE_START, event.as_bytes(), LINE_OBJECT, object, LINE_END];
    parts.concat().into()
}

/// Encodes a watch event as one line. Returns the line and the slice of it that holds the object.
pub(crate) fn line_and_object(kind: ChangeKind, object: &[u8]) -> (Bytes, Bytes) {
    let line = line(kind.event(), object);
    let start = LINE_START.len() + kind.event().len() + LINE_OBJECT.len();
    let object = line.slice(start..start + object.len());
    (line, object)
}

const LINE_START: &[u8] = br#"{"type":""#;
const LINE_OBJECT: &[u8] = br#"","object":"#;
const LINE_END: &[u8] = b"}\n";

/// The error for a watcher whose position is older than the ring buffer.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct CompactedError {
    /// The oldest revision from which a watcher can resume.
    pub(crate) oldest: u64,
}

pub(crate) struct History {
    channels: RwLock<HashMap<Arc<str>, Arc<Channel>>>,
    /// The revision at which the server started. Changes up to this revision are unavailable.
    start_revision: u64,
    published: AtomicU64,
    max_events: usize,
    max_bytes: usize,
}

/// The changes of one resource.
pub(crate) struct Channel {
    ring: Mutex<Ring>,
    head: watch::Sender<u64>,
}

struct Ring {
    changes: VecDeque<Arc<Change>>,
    bytes: usize,
    compacted: u64,
    closed: bool,
}

impl History {
    pub(crate) fn new(start_revision: u64, max_events: usize, max_bytes: usize) -> Self {
        Self {
            channels: RwLock::default(),
            start_revision,
            published: AtomicU64::new(start_revision),
            max_events,
            max_bytes,
        }
    }

    pub(crate) fn channel(&self, storage: &Arc<str>) -> Arc<Channel> {
        if let Some(channel) = self.channels.read().get(storage) {
            return Arc::clone(channel);
        }
        let mut channels = self.channels.write();
        let make = || {
            // This resource has no published change yet, so any position since the server started is valid.
            let ring = Ring {
                changes: VecDeque::new(),
                bytes: 0,
                compacted: self.start_revision,
                closed: false,
            };
            Arc::new(Channel {
                ring: Mutex::new(ring),
                head: watch::Sender::new(self.start_revision),
            })
        };
        Arc::clone(channels.entry(Arc::clone(storage)).or_insert_with(make))
    }

    /// Publishes a change. Calls must be in revision order.
    pub(crate) fn publish(&self, change: Arc<Change>) {
        let channel = self.channel(&change.storage);
        let revision = change.revision;
        {
            let mut ring = channel.ring.lock();
            ring.bytes += change.size();
            ring.changes.push_back(change);
            while ring.changes.len() > self.max_events.max(1)
                || (ring.bytes > self.max_bytes && ring.changes.len() > 1)
            {
                let Some(oldest) = ring.changes.pop_front() else {
                    break;
                };
                ring.bytes -= oldest.size();
                ring.compacted = oldest.revision;
            }
        }
        self.published.store(revision, Ordering::Release);
        channel.head.send_replace(revision);
    }

    /// Returns the revision up to which the server has published every change.
    pub(crate) fn published(&self) -> u64 {
        self.published.load(Ordering::Acquire)
    }

    /// Ends the watches of a resource that the API no longer serves.
    pub(crate) fn close(&self, storage: &str) {
        let channel = self.channels.write().remove(storage);
        if let Some(channel) = channel {
            channel.ring.lock().closed = true;
            channel.head.send_modify(|_| ());
        }
    }
}

impl Channel {
    /// Returns at most `limit` changes after a revision.
    pub(crate) fn since(
        &self,
        revision: u64,
        limit: usize,
    ) -> Result<Vec<Arc<Change>>, CompactedError> {
        let ring = self.ring.lock();
        if revision < ring.compacted {
            return Err(CompactedError {
                oldest: ring.compacted,
            });
        }
        let start = ring
            .changes
            .partition_point(|change| change.revision <= revision);
        Ok(ring
            .changes
            .iter()
            .skip(start)
            .take(limit)
            .cloned()
            .collect())
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.ring.lock().closed
    }

    /// Returns a receiver that signals new changes.
    pub(crate) fn subscribe(&self) -> watch::Receiver<u64> {
        self.head.subscribe()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(revision: u64, bytes: usize) -> Arc<Change> {
        Arc::new(Change {
            kind: ChangeKind::Modified,
            storage: Arc::from("/pods"),
            namespace: String::new(),
            name: String::new(),
            revision,
            line: Bytes::from(vec![b'x'; bytes]),
            object: Bytes::new(),
            selectable: SelectableFields::default(),
            before: None,
            previous_object: None,
        })
    }

    #[test]
    fn the_object_is_a_slice_of_its_watch_event_line() {
        let (line, object) = line_and_object(ChangeKind::Added, br#"{"a":1}"#);
        assert_eq!(&line[..], b"{\"type\":\"ADDED\",\"object\":{\"a\":1}}\n");
        assert_eq!(&object[..], br#"{"a":1}"#);
    }

    #[test]
    fn the_ring_drops_the_oldest_changes() {
        let history = History::new(10, 3, 100);
        let channel = history.channel(&Arc::from("/pods"));
        let revisions = |since| {
            channel.since(since, 10).map(|changes| {
                changes
                    .iter()
                    .map(|change| change.revision)
                    .collect::<Vec<_>>()
            })
        };
        assert_eq!(revisions(9), Err(CompactedError { oldest: 10 }));
        assert_eq!(revisions(10), Ok(vec![]));
        for revision in 11..=14 {
            history.publish(change(revision, 10));
        }
        assert_eq!(revisions(10), Err(CompactedError { oldest: 11 }));
        assert_eq!(revisions(11), Ok(vec![12, 13, 14]));
        history.publish(change(15, 95));
        assert_eq!(revisions(14), Ok(vec![15]));
        assert_eq!(revisions(13), Err(CompactedError { oldest: 14 }));
        assert_eq!(history.published(), 15);
    }
}
