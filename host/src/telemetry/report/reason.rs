//! The reasons in a Configurator's conditions on which the host decides. A status keeps them as text, because hosts of several releases
//! read it.

/// Defines the enum, whose variants are spelled as in a status.
macro_rules! reasons {
    ($($reason:ident)+) => {
        /// The reason of a refusal or of another condition.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Reason {
            $($reason),+
        }

        impl Reason {
            pub(crate) const fn name(self) -> &'static str {
                match self {
                    $(Self::$reason => stringify!($reason)),+
                }
            }

            /// Returns `None` for a reason that decides nothing, such as one of a later release.
            pub(crate) fn parse(name: &str) -> Option<Self> {
                match name {
                    $(stringify!($reason) => Some(Self::$reason),)+
                    _ => None,
                }
            }
        }
    };
}

reasons! {
    // Refusals.
    CannotImpersonate CapabilityMissing CheckFailed ConversionUnavailable DigestMismatch HandlerMismatch
    HandlerMissing Invalid MemoryLimitTooHigh ModuleInvalid ModuleNotFound NamespaceUnknown
    ParametersMissing PartitionHeld PolicyDenied PredecessorMissing QuotaExceeded RevisionHeld
    ServiceAccountForbidden SetsRemain SetsUnknown SourceNotStored StateNotKept SubresourceUnavailable
    WatchFailed WatchNotAllowed WatchedKindMissing WebhooksDisabled
    // Other states.
    CertificateInvalid FieldsIgnored FinalizersRemain HostDegraded HotLoop Listing Loading
    ObjectsDelayed ObjectsFailed ObjectsRestored ObjectsRetrying Pinned Registering RegistrationFailed
    RolledBack RollingOut RolloutHalted RolloutHeld RunningPrevious SinkUnavailable StateKeyLost StateKeyReplaced StoreInMemory Suspended WebhookFailing
}

impl Reason {
    /// Returns whether the reason is about some objects, whichever host runs them.
    pub(crate) const fn is_of_objects(self) -> bool {
        matches!(
            self,
            Self::ObjectsDelayed
                | Self::ObjectsFailed
                | Self::ObjectsRestored
                | Self::ObjectsRetrying
        )
    }

    /// Returns whether a host with this reason may still list its objects.
    pub(crate) const fn allows_listing(self) -> bool {
        self.is_of_objects()
            || matches!(
                self,
                Self::RolledBack
                    | Self::StateKeyLost
                    | Self::StateKeyReplaced
                    | Self::SinkUnavailable
                    | Self::FinalizersRemain
                    | Self::HotLoop
                    | Self::Pinned
                    | Self::WebhookFailing
            )
    }

    /// Returns whether `Ready` is false only because a person has asked for that, or must act.
    pub(crate) const fn is_at_rest(self) -> bool {
        matches!(
            self,
            Self::Suspended
                | Self::StoreInMemory
                | Self::RunningPrevious
                | Self::Pinned
                | Self::RolloutHeld
                | Self::RolloutHalted
                | Self::RolledBack
        )
    }
}
