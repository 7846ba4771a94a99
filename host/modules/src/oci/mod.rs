//! Modules stored in registries as OCI artifacts, in the CNCF's Wasm artifact format:
//! <https://tag-runtime.cncf.io/wgs/wasm/deliverables/wasm-oci-artifact/>.

mod access;
mod artifact;
mod authority;
mod challenge;
mod client;
mod login;
mod recent;
mod reference;
mod refusal;
mod signature;
mod source;
mod transport;

/// A name in a registry, such as `ghcr.io/team/greeter:1.2` or `ghcr.io/team/greeter@sha256:…`.
pub use oci_client::Reference;

pub use self::artifact::{Artifact, ArtifactMetadata};
pub use self::authority::{CaCertificates, CaCertificatesError};
pub use self::client::{Registry, RegistryError, RegistryOptions, repository};
pub use self::login::{Login, LoginError};
pub use self::reference::parse_reference;
pub use self::signature::{KeyError, Signature, Signer, SigningKey, is_signed};
pub use self::source::Registries;
