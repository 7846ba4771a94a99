//! The kinds IntegrationTest and LoadTest, and their installation on a cluster that exists only for tests.

use configurator_cluster::objects::{self, ObjectError, text};
use configurator_core::capability::protected;
use kube::Client;
use kube::api::PatchParams;
use serde_json::{Value, json};

/// The API version of both kinds.
pub const API_VERSION: &str = "infra.testplane.io/v1alpha1";
/// The integration test.
pub const INTEGRATION_TEST: TestKind = TestKind {
    kind: "IntegrationTest",
    module: "integration_test.wasm",
    definition: include_str!("../../../configurators/integration-test/crd.yaml"),
    configurator: include_str!("../../../configurators/integration-test/configurator.yaml"),
};
/// The load test.
pub const LOAD_TEST: TestKind = TestKind {
    kind: "LoadTest",
    module: "load_test.wasm",
    definition: include_str!("../../../configurators/load-test/crd.yaml"),
    configurator: include_str!("../../../configurators/load-test/configurator.yaml"),
};

/// A kind of test, with its controller.
#[derive(Debug, Clone, Copy)]
pub struct TestKind {
    /// The kind.
    pub kind: &'static str,
    /// The file name of the module. The file must be in one of the host's module folders.
    pub module: &'static str,
    definition: &'static str,
    configurator: &'static str,
}

/// The reason why installing a kind of test failed.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// A built-in manifest is malformed.
    #[error("a built-in test manifest is malformed: {0}")]
    Manifest(String),
    /// The API refused an object.
    #[error("cannot install the test controller: {0}")]
    Object(#[from] ObjectError),
}

impl TestKind {
    /// Returns the kind of a test, or `None` for any other object.
    #[must_use]
    pub fn of(object: &Value) -> Option<Self> {
        let is_kind = |candidate: &Self| candidate.kind == text(object, "/kind");
        let found = [INTEGRATION_TEST, LOAD_TEST].into_iter().find(is_kind);
        found.filter(|_| text(object, "/apiVersion") == API_VERSION)
    }

    /// Returns the CustomResourceDefinition.
    ///
    /// # Errors
    /// Fails if the built-in manifest is malformed.
    pub fn definition(self) -> Result<Value, InstallError> {
        parse(self.definition)
    }

    /// Returns a ClusterConfigurator that may do anything in Kubernetes and over HTTP, read both stores, inject faults and take
    /// measurements.
    ///
    /// # Errors
    /// Fails if the built-in manifest is malformed.
    pub fn configurator(self) -> Result<Value, InstallError> {
        let mut configurator = parse(self.configurator)?;
        if let Value::Object(fields) = &mut configurator {
            fields.insert("kind".to_owned(), json!("ClusterConfigurator"));
        }
        if let Some(Value::Object(spec)) = configurator.get_mut("spec") {
            spec.remove("serviceAccountName");
            spec.insert("capabilities".to_owned(), unrestricted());
        }
        Ok(configurator)
    }

    /// Applies the CustomResourceDefinition and the [ClusterConfigurator](Self::configurator). Returns the name of the ClusterConfigurator.
    ///
    /// After this, any user who can create a test acts with the host's permissions. On a shared cluster, apply the module's namespaced
    /// Configurator instead.
    ///
    /// # Errors
    /// Fails if the API is unavailable or refuses an object. It is safe to call this again.
    pub async fn install(self, client: &Client) -> Result<String, InstallError> {
        let configurator = self.configurator()?;
        let name = text(&configurator, "/metadata/name").to_owned();
        let params = PatchParams::apply("testplane").force();
        for object in [self.definition()?, configurator] {
            objects::apply(client, &object, &params).await?;
        }
        Ok(name)
    }
}

fn parse(manifest: &str) -> Result<Value, InstallError> {
    configurator_yaml::from_str(manifest).map_err(|error| InstallError::Manifest(error.to_string()))
}

fn unrestricted() -> Value {
    // Wildcards do not match the API groups that can escalate privileges.
    let groups = [&["*"][..], &protected::GROUPS].concat();
    let verbs = [
        "get", "list", "create", "replace", "apply", "patch", "delete",
    ];
    json!({
        "kubernetes": [
            {"apiGroups": groups, "resources": ["*"], "namespaces": ["*"], "verbs": verbs},
            {"apiGroups": ["*"], "resources": ["*"], "subresources": ["scale"], "namespaces": ["*"], "verbs": ["patch"]},
        ],
        "configstore": [{"prefixes": [""], "verbs": ["get"]}],
        "secretstore": [{"names": ["*"], "verbs": ["get"]}],
        "extension": [{"extensions": ["faults", "measurements"], "targets": ["*"], "verbs": ["*"]}],
        "http": [{"hosts": ["*"], "methods": ["*"]}],
    })
}
