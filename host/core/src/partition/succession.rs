//! Decides what happens to the partitions of namespaces that have had the same name.
//!
//! A restored Namespace has a new uid, like one that was deleted and created again. Only the first may get the data of its predecessor. The
//! host therefore *marks* a Namespace with its name and uid, and records the cluster in which each partition is used. A mark can only make
//! the host wait. Data moves only when an administrator asks for it.

use std::collections::BTreeMap;

/// The namespaces that Kubernetes refuses to delete. A restore cannot bring their marks, because they already exist.
const PERMANENT: [&str; 3] = ["default", "kube-public", "kube-system"];

/// The facts about one name of a namespace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Succession {
    /// The name.
    pub name: String,
    /// The identity of this cluster.
    pub cluster: String,
    /// The uid of the Namespace, if it exists.
    pub uid: Option<String>,
    /// The mark on the Namespace, as `NAME/UID`.
    pub mark: Option<String>,
    /// The partitions with this name, by uid.
    pub partitions: BTreeMap<String, StoredPartition>,
}

/// The facts that the stores have about one partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredPartition {
    /// True if it has a key or a secret.
    pub has_data: bool,
    /// The cluster in which it was opened for use.
    pub home: Option<String>,
    /// True if its Namespace was deleted, or an administrator has decided about its successor.
    pub is_closed: bool,
    /// The cluster in which a host has announced its deletion.
    pub warned_in: Option<String>,
    /// The uid of the partition from which a copy into this one has started.
    pub source: Option<String>,
    /// The digest of the names in the source, once the copy is complete.
    pub copied: Option<String>,
}

/// The fate of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// Its Namespace exists.
    Current,
    /// A restored namespace may need it, so it stays until an administrator decides.
    Unclaimed,
    /// The host warns, and deletes it after the grace period.
    Expiring,
}

/// The partition whose data a namespace should get.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Predecessor<'a> {
    /// The namespace needs no data.
    None,
    /// The partition with this uid.
    Known(&'a str),
    /// The mark names a partition that the stores lack under this name.
    Missing,
    /// The Namespace has no mark, but may continue one of these partitions.
    Possible(Vec<&'a str>),
}

impl Succession {
    /// Returns whether the namespace must wait for an administrator before it uses its partition.
    #[must_use]
    pub fn is_held(&self) -> bool {
        !self.is_in_use() && self.predecessor() != Predecessor::None
    }

    /// Returns the partition whose data the namespace should get, or has got.
    #[must_use]
    pub fn predecessor(&self) -> Predecessor<'_> {
        let Some(uid) = &self.uid else {
            return Predecessor::None;
        };
        let stored = |uid: &str| Some(self.partitions.get_key_value(uid)?.0.as_str());
        let source = self.current().and_then(|own| own.source.as_deref());
        if let Some(source) = source.and_then(stored) {
            return Predecessor::Known(source);
        }
        if let Some(mark) = &self.mark
            && *mark != mark_of(&self.name, uid)
            && !self.is_in_use()
        {
            let marked = mark.strip_prefix(&mark_of(&self.name, "")).and_then(stored);
            return marked.map_or(Predecessor::Missing, Predecessor::Known);
        }
        let open = self.partitions.iter();
        let open = open.filter(|(other, partition)| *other != uid && self.is_open(partition));
        match Vec::from_iter(open.map(|(uid, _)| uid.as_str())).as_slice() {
            [] => Predecessor::None,
            [only] if PERMANENT.contains(&self.name.as_str()) => Predecessor::Known(only),
            possible => Predecessor::Possible(possible.to_vec()),
        }
    }

    /// Returns the fate of the partition with this uid.
    #[must_use]
    pub fn fate(&self, uid: &str) -> Fate {
        if self.uid.as_deref() == Some(uid) {
            return Fate::Current;
        }
        let is_being_copied = self
            .current()
            .is_some_and(|own| own.source.as_deref() == Some(uid) && own.copied.is_none());
        let may_be_restored = self.partitions.get(uid).is_some_and(|partition| {
            self.is_open(partition) && (partition.home.is_some() || self.uid.is_some())
        });
        match self.is_held() || is_being_copied || may_be_restored {
            true => Fate::Unclaimed,
            false => Fate::Expiring,
        }
    }

    /// Returns the partition of the existing Namespace.
    #[must_use]
    pub fn current(&self) -> Option<&StoredPartition> {
        self.partitions.get(self.uid.as_ref()?)
    }

    /// Data without records comes from an earlier release or an import.
    fn is_in_use(&self) -> bool {
        self.current()
            .is_some_and(|own| own.home.is_some() || (own.has_data && own.source.is_none()))
    }

    /// Returns whether nothing shows that the Namespace of an earlier partition was deleted.
    fn is_open(&self, partition: &StoredPartition) -> bool {
        !partition.is_closed && partition.home.as_ref() != Some(&self.cluster)
    }
}

/// Returns the mark of a Namespace.
#[must_use]
pub fn mark_of(name: &str, uid: &str) -> String {
    format!("{name}/{uid}")
}

#[cfg(test)]
mod tests;
