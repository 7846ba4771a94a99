//! The families of records that the host keeps in the config store.
//!
//! This is the only list of them. A new family needs a [`Row`], and the compiler then asks for its treatment wherever the host deletes or
//! restores records. The table in `docs/reference/stores.md` is generated from the rows.

/// The records whose keys start with one [prefix](Self::prefix).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the rows describe them")]
pub enum Family {
    Sets,
    Members,
    Revisions,
    States,
    Trees,
    Retired,
    Effects,
    Ledger,
    Origins,
    Modules,
    Retained,
    Partitions,
    Orphans,
    Fences,
}

/// What a record describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    /// A watched object.
    Object,
    /// A member of a set.
    Member,
    /// A Configurator.
    Configurator,
    /// A Namespace.
    Namespace,
    /// A group of hosts.
    Group,
}

/// The fate of a record when a watched object is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AtDeletion {
    /// It goes after the object's cleanup.
    Deleted,
    /// It goes with the object's set.
    WithSet,
    /// It stays.
    Stays,
}

/// The fate of a record when its Configurator is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AtUninstall {
    /// It goes at once. The first segment of its key is the Configurator's uid.
    Deleted,
    /// It goes at once, like [`Deleted`](Self::Deleted). If the Configurator is merely missing, it waits for a restore like a retired one.
    DeletedOrRetired,
    /// It waits for a Configurator with the same name, until the retention period ends.
    Retired,
    /// It goes with the last good revision, whose record is among the effects.
    WithRevision,
    /// It goes with the sets.
    WithSets,
    /// It stays.
    Stays,
}

/// The fate of a record when a restore gives objects new uids.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AtRestore {
    /// It is carried over to the new uid of its object.
    WithObject,
    /// It is carried over to the new uid of its Configurator.
    WithConfigurator,
    /// It is carried over with the partition of its namespace.
    WithPartition,
    /// The restore writes it.
    Written,
    /// Its key has no uid that changes.
    Unchanged,
}

/// The declaration of a family.
#[derive(Debug, Clone, Copy)]
pub struct Row {
    /// The key after the prefix, for people.
    pub key: &'static str,
    /// What a record holds, for people.
    pub content: &'static str,
    /// What a record describes.
    pub owner: Owner,
    /// The fate at the deletion of a watched object.
    pub at_deletion: AtDeletion,
    /// The fate at the deletion of the Configurator.
    pub at_uninstall: AtUninstall,
    /// The fate at a restore.
    pub at_restore: AtRestore,
    /// The family in whose Secret the cluster store keeps all keys with the same two next segments, so that one write changes them all.
    /// `None` if each key has its own Secret.
    pub stored_with: Option<Family>,
}

impl Family {
    /// All families, in the order in which the host deletes or restores the records of one object.
    pub const ALL: [Self; 14] = [
        Self::Sets,
        Self::Members,
        Self::Revisions,
        Self::States,
        Self::Trees,
        Self::Retired,
        Self::Effects,
        Self::Ledger,
        Self::Origins,
        Self::Modules,
        Self::Retained,
        Self::Partitions,
        Self::Orphans,
        Self::Fences,
    ];

    /// Returns the family of a key within its partition, or `None` for a handler's key.
    #[must_use]
    pub fn of(key: &str) -> Option<Self> {
        (Self::ALL.into_iter()).find(|family| key.starts_with(family.prefix()))
    }

    /// Returns the start of the keys.
    #[must_use]
    pub const fn prefix(self) -> &'static str {
        match self {
            Self::Sets => "sets/",
            Self::Members => "members/",
            Self::Revisions => "revisions/",
            Self::States => "states/",
            Self::Trees => "trees/",
            Self::Retired => "retired/",
            Self::Effects => "effects/",
            Self::Ledger => "ledger/",
            Self::Origins => "origins/",
            Self::Modules => "modules/",
            Self::Retained => "retained/",
            Self::Partitions => "partitions/",
            Self::Orphans => "orphans/",
            Self::Fences => "fences/",
        }
    }

    /// Returns the declaration.
    #[must_use]
    pub const fn row(self) -> Row {
        const LASTING: Row = Row {
            key: "",
            content: "",
            owner: Owner::Namespace,
            at_deletion: AtDeletion::Stays,
            at_uninstall: AtUninstall::Stays,
            at_restore: AtRestore::Unchanged,
            stored_with: None,
        };
        const OF_OBJECT: Row = Row {
            owner: Owner::Object,
            at_deletion: AtDeletion::Deleted,
            at_restore: AtRestore::WithObject,
            ..LASTING
        };
        match self {
            Self::Sets => Row {
                key: "NAME/OBJECT",
                content: "the sequence number of an inventory",
                at_deletion: AtDeletion::WithSet,
                at_uninstall: AtUninstall::WithSets,
                stored_with: Some(Self::Sets),
                ..OF_OBJECT
            },
            Self::Members => Row {
                key: "STORE/KEY",
                content: "the set of a key or a secret, in its partition",
                owner: Owner::Member,
                at_deletion: AtDeletion::WithSet,
                at_uninstall: AtUninstall::WithSets,
                at_restore: AtRestore::WithPartition,
                ..LASTING
            },
            Self::Revisions => Row {
                key: "NAME/OBJECT",
                content: "which state of a machine is the newest",
                at_uninstall: AtUninstall::Retired,
                stored_with: Some(Self::Revisions),
                ..OF_OBJECT
            },
            Self::States => Row {
                key: "NAME/OBJECT/…",
                content: "a machine's state that is not in its object",
                at_uninstall: AtUninstall::Retired,
                stored_with: Some(Self::Revisions),
                ..OF_OBJECT
            },
            Self::Trees => Row {
                key: "NAME/DIGEST",
                content: "the tree with which a flow has started",
                owner: Owner::Configurator,
                at_uninstall: AtUninstall::Retired,
                ..LASTING
            },
            Self::Retired => Row {
                key: "NAME",
                content: "the start of a retention period",
                owner: Owner::Configurator,
                at_uninstall: AtUninstall::Retired,
                ..LASTING
            },
            Self::Effects => Row {
                key: "UID/OBJECT/…",
                content: "HTTP writes and ticks, and beside them the last good revision and source texts",
                at_uninstall: AtUninstall::DeletedOrRetired,
                stored_with: Some(Self::Effects),
                ..OF_OBJECT
            },
            Self::Ledger => Row {
                key: "UID/OBJECT",
                content: "an object that needs a cleanup",
                at_uninstall: AtUninstall::Deleted,
                ..OF_OBJECT
            },
            Self::Origins => Row {
                key: "UID/OBJECT",
                content: "the uids that a restored object had",
                at_uninstall: AtUninstall::DeletedOrRetired,
                at_restore: AtRestore::Written,
                ..OF_OBJECT
            },
            Self::Modules => Row {
                key: "UID/DIGEST/…",
                content: "a module of the last good revision",
                owner: Owner::Configurator,
                at_uninstall: AtUninstall::WithRevision,
                at_restore: AtRestore::WithConfigurator,
                stored_with: Some(Self::Modules),
                ..LASTING
            },
            Self::Retained => Row {
                key: "NAMESPACE/…",
                content: "a retained member, and beside them the data that each owner has left, the claimed objects and sets that `Keep` has left and the past of schedules",
                ..LASTING
            },
            Self::Partitions => Row {
                key: "NAMESPACE/…",
                content: "which Namespace a partition belongs to",
                at_restore: AtRestore::Written,
                ..LASTING
            },
            Self::Orphans => Row {
                key: "NAMESPACE/…",
                content: "since when a Namespace is missing",
                ..LASTING
            },
            Self::Fences => Row {
                key: "GROUP/SHARD",
                content: "the host that may write",
                owner: Owner::Group,
                ..LASTING
            },
        }
    }

    /// Returns the families whose rows meet a condition, in the order of [`ALL`](Self::ALL).
    pub fn with(condition: impl Fn(Row) -> bool) -> impl Iterator<Item = Self> {
        (Self::ALL.into_iter()).filter(move |family| condition(family.row()))
    }
}
