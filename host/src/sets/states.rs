//! The states in the status of a set. The resource keeps them as text, so that a host can read the states of a later release.

/// Defines an enum whose variants are spelled as in the status.
macro_rules! states {
    ($(#[$doc:meta])* $name:ident: $($state:ident),+) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum $name {
            $($state),+
        }

        impl $name {
            pub(super) const fn name(self) -> &'static str {
                match self {
                    $(Self::$state => stringify!($state)),+
                }
            }

            pub(super) fn parse(name: &str) -> Option<Self> {
                [$(Self::$state),+].into_iter().find(|state| state.name() == name)
            }
        }
    };
}

states! {
    /// The state of a set.
    State: Progressing, Ready, Failed, Unconfirmed, Suspended, Drifted, Untended, Deleting, Kept
}

states! {
    /// The state of a member that is not ready.
    MemberState: Unknown, Blocked, Writing, Waiting, Failed, Deferred, Deleting
}

impl State {
    pub(super) fn of(status: &crate::resource::object_set::ObjectSetStatus) -> Option<Self> {
        Self::parse(&status.state)
    }
}

impl MemberState {
    /// Ranks failures first, then the members that block others.
    pub(super) const fn rank(self) -> u8 {
        match self {
            Self::Failed => 0,
            Self::Waiting | Self::Writing | Self::Deleting | Self::Unknown => 1,
            Self::Blocked | Self::Deferred => 2,
        }
    }
}
