//! What the other crates of this workspace need besides the public API. Any release may change it.

#![allow(
    missing_docs,
    reason = "each item has its documentation where it is defined"
)]

pub use crate::run::object_status::released::end_conditions;
pub use crate::telemetry::cause::of_step as cause_of_step;
pub use crate::watching::informers::list_and_watch;

pub mod call_mode {
    pub use crate::effects::call_mode::ChargedCalls;
}

pub mod configurator {
    pub mod reconciler {
        pub use crate::configurator::reconciler::{
            RESEND_ANNOTATION, RETRY_ANNOTATION, check_memory, check_module, check_webhook_handlers,
        };
    }

    pub mod status {
        pub use crate::configurator::status::{ObservedState, status_of, write_host};
    }
}

pub mod declaration {
    pub use crate::declaration::{
        DeclarationError, FlowSet, capabilities, check, check_flow, format_bytes, parse_bytes,
    };

    pub mod policy {
        pub use crate::declaration::policy::{Policy, selector};
    }
}

pub mod deletion {
    pub mod finalizer {
        pub use crate::deletion::finalizer::Finalizer;
    }

    pub mod holders {
        pub use crate::deletion::holders::{
            Holder, KINDS_ANNOTATION, kind_name, release_configurator,
        };
    }
}

pub mod host {
    pub use crate::host::builder::{DEFAULT_PARTITION_GRACE, DEFAULT_STATE_RETENTION};
}

pub mod ledger {
    pub use crate::records::ledger::Ledger;
}

pub mod machine {
    pub use crate::machine::{config_map_name, read_unverified};
}

pub mod manifest_files {
    pub use crate::declaration::manifest_files::{at, load, load_from, skip_warnings};
    pub use crate::declaration::source_files::inline_source_files;
}

pub mod permissions {
    pub use crate::declaration::permissions::{
        Permission, Permissions, RuleTarget, Scope, WatchedResource, check_no_wildcards,
    };
    pub use crate::tenancy::permissions::{NeededPermission, PermissionVerdict};
}

pub mod preview {
    pub use crate::planner::request::{DEFAULT_LIMIT, DEFAULT_TIMEOUT_SECONDS};
}

pub mod recording {
    pub use crate::recording::backlog::Backlog;
    pub use crate::recording::format::{RecordedCall, Recording, recorded_form};
    pub use crate::recording::index::{INDEX, Index, IndexEntry};
    pub use crate::recording::recorder::{DEFAULT_RECORDING_AGE, DEFAULT_RECORDINGS_SIZE};
    pub use crate::recording::replay::{Difference, MatchMode, ReplayOutcome, result_as_json};
    pub use crate::recording::ring::{MODULES, create_folder, module_path};
}

pub mod redaction {
    pub use crate::telemetry::redaction::{REDACTED, Redactor};
}

pub mod reseal {
    pub use crate::reseal::{Candidate, Review};
}

pub mod restore {
    pub use crate::restore::{Options, Outcome, Report, carry_over};
}

pub mod rollout {
    pub use crate::rollout::canary::{ROLLBACK_ANNOTATION, ROLLBACK_REVISION_ANNOTATION};
}

pub mod seal {
    pub use crate::records::seal::HostKey;
}

pub mod shards {
    pub mod leases {
        pub use crate::shards::leases::{
            GROUP_LABEL, UNSHARDED_LABEL, UNWATCHED, UNWRITTEN, profile_of, shard_of,
        };
    }

    pub mod strangers {
        pub use crate::shards::strangers::find;
    }
}

pub mod store_restore {
    pub use crate::store_restore::{Decisions, OnConflict};
}

pub mod testplane {
    pub use crate::testplane::kind::{API_VERSION, INTEGRATION_TEST, LOAD_TEST, TestKind};
    #[cfg(feature = "apiserver")]
    pub use crate::testplane::support::{RequestClass, Trigger, with_faults};
}

pub mod unchanged {
    pub use crate::cache::unchanged::Apply;
}

pub mod webhooks {
    pub mod stanza {
        pub use crate::webhooks::stanza::{
            converter, has_placeholder, placeholder, removal_command,
        };
    }
}

pub mod worker {
    pub use crate::worker::{MAX_LISTED, Resend};
}

pub mod workloads {
    pub use crate::testplane::workloads::{MODULE, STAGES_MODULE, install, is_controller};
}
