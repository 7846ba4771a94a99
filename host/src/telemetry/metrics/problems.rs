//! The values of the label `reason` of `configurator_host_problem`.

/// A problem of a whole host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HostProblem {
    LeasesForbidden,
    LeasesUnavailable,
    StoreUnavailable,
    ShardCountDiffers,
    WebhooksNotLoaded,
    /// A new replica waits for a Configurator that another host runs.
    ConfiguratorsNotLoaded,
    StatusNotWritten,
    ConfiguratorsNotWatched,
}

impl HostProblem {
    /// The problems that keep a host from holding Leases.
    pub(crate) const OF_LEASES: [Self; 3] = [
        Self::LeasesForbidden,
        Self::LeasesUnavailable,
        Self::StoreUnavailable,
    ];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::LeasesForbidden => "LeasesForbidden",
            Self::LeasesUnavailable => "LeasesUnavailable",
            Self::StoreUnavailable => "StoreUnavailable",
            Self::ShardCountDiffers => "ShardCountDiffers",
            Self::WebhooksNotLoaded => "WebhooksNotLoaded",
            Self::ConfiguratorsNotLoaded => "ConfiguratorsNotLoaded",
            Self::StatusNotWritten => "StatusNotWritten",
            Self::ConfiguratorsNotWatched => "ConfiguratorsNotWatched",
        }
    }
}
