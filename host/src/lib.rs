#![doc = include_str!("../README.md")]

pub mod host;
pub mod preview;
pub mod recording;
pub mod shards;
pub mod testplane;
pub mod webhooks;

/// The embedded Kubernetes-style API, and the store that holds its objects.
#[cfg(feature = "apiserver")]
pub mod apiserver {
    pub use configurator_apiserver::{ApiServer, ApiServerOptions};
    pub use configurator_store::{Store, StoreOptions};
}

/// The threads on which a host calls handlers.
pub mod call_mode {
    pub use crate::effects::call_mode::CallMode;
}

/// The time of a host.
pub mod clock {
    pub use configurator_core::time::Timestamp;
    pub use configurator_tasks::clock::{Clock, SystemClock, VirtualClock};
}

/// The connection to a cluster.
pub mod cluster {
    pub use configurator_cluster::{
        AccessError, Cluster, ConfigSource, connect, connect_to, with_retries,
    };
}

/// The config store on etcd.
#[cfg(feature = "etcd")]
pub mod etcd {
    pub use configurator_etcd::{EtcdConfigStore, EtcdOptions};
}

/// The limits of the sandbox, and the interpreters of source code and charts.
pub mod guest {
    pub use configurator_guest::compiler::Compiler;
    pub use configurator_guest::options::GuestOptions;
    pub use configurator_guest::runtime::GuestRuntime;
    pub use configurator_guest::source::{Interpreters, SourceLanguage};
}

/// The metrics of a host.
pub mod metrics {
    pub use crate::telemetry::metrics::Metrics;
}

/// The sources of modules.
pub mod modules {
    pub use configurator_guest::bytes::ModuleBytes;
    pub use configurator_modules::{
        ExportedModule, FetchedModule, ModuleDirectory, ModulePolicies, ModuleSource,
        ModuleSources, SourceError,
    };
    pub use configurator_resource::ModuleSpec;
}

/// Kubernetes objects as JSON.
pub mod objects {
    pub use configurator_cluster::objects::{api, apply, text};
}

/// The observer of runs, and what it receives.
pub mod observer {
    pub use configurator_core::handler::{CallFault, HandlerOutput};
    pub use configurator_core::plan::Plan;
    pub use configurator_core::result::RequestResult;
    pub use configurator_core::run::{Call, Run, RunEnd};
    pub use configurator_guest::module::Module;

    pub use crate::telemetry::observer::{MachineNotice, NoObserver, Notice, RunObserver};
}

/// The health of a running host.
pub mod report {
    pub use crate::telemetry::report::{HostReport, ReconcilerReport};
}

/// The host's custom resources.
pub mod resource {
    pub use configurator_resource::{definitions, key_of};
}

/// The Configurators that a host runs.
pub mod scope {
    pub use crate::declaration::scope::HostScope;
}

/// The key that seals what a host stores.
pub mod seal {
    pub use crate::records::seal::StateKey;
}

/// The trait for a server that handlers can reach, and the stores.
pub mod sinks {
    pub use configurator_core::authorization::AuthorizedOperation;
    pub use configurator_core::document::Document;
    pub use configurator_core::fault::{Fault, FaultKind};
    pub use configurator_core::request::{ExtensionRequest, ObjectRef, Operation};
    pub use configurator_core::result::SinkResponse;
    pub use configurator_sinks::{Scope, Sink, Sinks};

    /// The store for the keys of handlers and the host's records.
    pub mod configstore {
        pub use configurator_core::layers::Write;
        pub use configurator_sinks::configstore::{
            Condition, ConfigStore, ConfigTransaction, EmbeddedConfigStore, Fence,
            KubernetesRecordStore, TransactionOutcome,
        };
    }

    /// The addresses that HTTP requests may reach.
    #[cfg(feature = "http")]
    pub mod http {
        pub use configurator_sinks::http::HttpOptions;
    }

    /// The store for secrets.
    pub mod secretstore {
        pub use configurator_sinks::secretstore::{
            EmbeddedSecretStore, KubernetesSecretStore, SealingKey, Secret, SecretGenerator,
            SecretStore,
        };
    }
}

/// The tasks of a host.
pub mod tasks {
    pub use configurator_tasks::Tasks;
}

/// The secret store on Vault.
#[cfg(feature = "vault")]
pub mod vault {
    pub use configurator_vault::{
        SecretText, VaultAuth, VaultGrant, VaultOptions, VaultSecretStore,
    };
}

/// Simulated workloads for the embedded API.
pub mod workloads {
    pub use crate::testplane::workloads::install;
}

/// Reads manifests as kubectl does.
pub mod yaml {
    pub use configurator_yaml::{from_multiple, from_str};
}

#[doc(hidden)]
pub mod internal;

mod cache;
mod configurator;
mod declaration;
mod deletion;
mod effects;
mod first_readiness;
mod host_context;
mod machine;
mod parameters;
mod planner;
mod records;
mod reseal;
mod restore;
mod rollout;
mod run;
mod sets;
mod store_restore;
mod telemetry;
mod tenancy;
mod watching;
mod worker;
