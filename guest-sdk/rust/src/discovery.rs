//! The kinds and the version of the API server.

use serde::{Deserialize, Serialize};

use crate::kubernetes::{Get, Kubernetes, List, Resource};
use crate::{HandlerError, RequestResult};

const SERVER: Resource = Resource::new("", "", "", "");

/// Reads all served kinds, in each of their versions.
pub fn kinds() -> Kubernetes<List> {
    SERVER.list("")
}

/// Reads the version of the API server.
pub fn server_version() -> Kubernetes<Get> {
    SERVER.get("version")
}

/// A served kind in one version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kind {
    /// The API group. Empty for the core group.
    pub group: String,
    /// The API version, such as `v1`.
    pub version: String,
    /// The name in the path, such as `configmaps`.
    pub plural: String,
    /// The name in the object, such as `ConfigMap`.
    pub kind: String,
    /// True if the objects are in namespaces.
    pub namespaced: bool,
    /// The verbs that the server supports.
    pub verbs: Vec<String>,
    /// True for the version of this kind that the server prefers.
    pub preferred: bool,
    /// True for an API whose kinds are unknown, because its server is down. Such an entry has only a group and a version.
    #[serde(default)]
    pub unavailable: bool,
}

impl Kind {
    /// Creates a request for this kind, as in `kind.request(|resource| resource.list("shop"))`. A [`Resource`] holds only constant names,
    /// so the function gets a blank one.
    pub fn request<V>(&self, build: impl FnOnce(Resource) -> Kubernetes<V>) -> Kubernetes<V> {
        let mut built = build(SERVER);
        built.request.group.clone_from(&self.group);
        built.request.version.clone_from(&self.version);
        built.request.plural.clone_from(&self.plural);
        built.request.kind.clone_from(&self.kind);
        built
    }
}

/// The version of the API server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServerVersion {
    /// The major version.
    pub major: u32,
    /// The minor version, without the `+` that some providers append.
    pub minor: u32,
    /// The full version, such as `v1.34.1`.
    pub git_version: String,
}

impl RequestResult {
    /// Reads the result of [`kinds`].
    ///
    /// # Errors
    /// Fails like [`RequestResult::objects`].
    pub fn kinds(&self) -> Result<Vec<Kind>, HandlerError> {
        self.objects()
    }

    /// Reads the result of [`server_version`].
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`].
    pub fn server_version(&self) -> Result<ServerVersion, HandlerError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Document {
            major: String,
            minor: String,
            git_version: String,
        }
        let found: Document = self.object()?;
        let number = |text: &str| {
            String::from_iter(text.chars().take_while(char::is_ascii_digit))
                .parse()
                .unwrap_or(0)
        };
        Ok(ServerVersion {
            major: number(&found.major),
            minor: number(&found.minor),
            git_version: found.git_version,
        })
    }
}
