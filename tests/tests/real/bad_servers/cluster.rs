//! A real cluster for one test, and its accounts.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use configurator_cluster as cluster;
use configurator_cluster::objects;
use configurator_core::time::Timestamp;
use configurator_host::host::HostBuilder;
use configurator_resource::{ClusterConfigurator, definitions};
use configurator_tasks::clock::{Clock, SystemClock};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::polling::until;
use configurator_tests::world::{SCENE, Servers, WAIT_TIMEOUT, World};
use k8s_openapi::api::authentication::v1::TokenRequest;
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::Client;
use kube::api::{Api, PatchParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::{Value, json};

/// A private cluster, or one test's part of the shared cluster.
pub struct Cluster {
    pub info: ConnectionInfo,
    /// An admin client.
    pub client: Client,
    isolation: Isolation,
}

enum Isolation {
    Private {
        _plane: ControlPlane,
    },
    /// The label of the test's Configurators in the shared cluster.
    Scene(&'static str),
}

impl Cluster {
    /// Starts servers and installs the CRDs. A host that cannot write Leases or fences needs this, because it runs every Configurator.
    pub async fn private(options: &ControlPlaneOptions) -> Result<Self> {
        let plane = ControlPlane::start(options).await?;
        let cluster = Self::new(plane.info().clone(), Isolation::Private { _plane: plane }).await?;
        for definition in definitions() {
            cluster.apply(&definition).await?;
        }
        Ok(cluster)
    }

    /// Returns the part of the shared cluster with this name.
    pub async fn shared(scene: &'static str) -> Result<Self> {
        Self::new(ControlPlane::shared().await?, Isolation::Scene(scene)).await
    }

    async fn new(info: ConnectionInfo, isolation: Isolation) -> Result<Self> {
        let client = cluster::with_retries(&info.client().await?);
        Ok(Self {
            info,
            client,
            isolation,
        })
    }

    /// Starts a host for the Configurators of this test.
    pub async fn start_host(
        &self,
        servers: Servers,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<World> {
        match self.isolation {
            Isolation::Private { .. } => World::start_on(servers, change).await,
            Isolation::Scene(name) => World::start_scene(servers, name, WAIT_TIMEOUT, change).await,
        }
    }

    /// Returns the servers for a host that accesses the API through `client`. The host gets a separate config store.
    pub async fn servers(&self, client: Client) -> Result<Servers> {
        Ok(Servers {
            cluster: client.into(),
            ..self.info.servers().await?
        })
    }

    /// Applies an object.
    pub async fn apply(&self, object: &Value) -> Result<()> {
        let params = PatchParams::apply("operator").force();
        let mut object = object.clone();
        if let Isolation::Scene(name) = self.isolation
            && object["kind"] == "ClusterConfigurator"
        {
            object["metadata"]["labels"][SCENE] = name.into();
        }
        objects::apply(&self.client, &object, &params).await?;
        Ok(())
    }

    /// Creates a namespace.
    pub async fn namespace(&self, name: &str) -> Result<()> {
        self.apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
            .await
    }

    /// Creates a ServiceAccount without permissions in `default`, and returns its token.
    pub async fn account(&self, name: &str) -> Result<String> {
        let accounts: Api<ServiceAccount> = Api::namespaced(self.client.clone(), "default");
        let account = json!({"apiVersion": "v1", "kind": "ServiceAccount",
            "metadata": {"name": name, "namespace": "default"}});
        self.apply(&account).await?;
        let request: TokenRequest =
            serde_json::from_value(json!({"metadata": {}, "spec": {"audiences": []}}))?;
        let response = accounts
            .create_token_request(name, &PostParams::default(), &request)
            .await?;
        let token = response.status.and_then(|status| status.token);
        token.context("no token")
    }

    /// Grants cluster-wide rules to an account. `grant` names the role and its binding.
    pub async fn grant(&self, account: &str, grant: &str, rules: Value) -> Result<()> {
        self.apply(&json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": {"name": grant}, "rules": rules,
        }))
        .await?;
        self.apply(&json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": grant},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": grant},
            "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": "default"}],
        }))
        .await
    }

    /// Returns a kubeconfig with the credential `user`, for a server with this URL and CA.
    pub fn kubeconfig(&self, server: &str, ca: &Path, user: Value) -> Value {
        json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "it",
            "clusters": [{"name": "it", "cluster": {"server": server, "certificate-authority": ca}}],
            "users": [{"name": "it", "user": user}],
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
        })
    }

    /// Returns a client that uses this token.
    pub async fn client_of(&self, token: &str) -> Result<Client> {
        let url = &self.info.kubernetes.url;
        let kubeconfig = self.kubeconfig(url, &self.info.ca, json!({"token": token}));
        let kubeconfig: Kubeconfig = serde_json::from_value(kubeconfig)?;
        let options = KubeConfigOptions::default();
        let config = kube::Config::from_custom_kubeconfig(kubeconfig, &options).await?;
        Ok(cluster::connect(&config)?.client)
    }

    /// Returns a condition of a Configurator as one line.
    pub async fn condition(&self, configurator: &str, kind: &str) -> Result<String> {
        condition(&self.client, configurator, kind).await
    }

    /// Waits until a condition of a Configurator starts with `prefix`.
    pub async fn until_condition(
        &self,
        configurator: &str,
        kind: &str,
        prefix: &str,
    ) -> Result<String> {
        until_condition(&self.client, configurator, kind, prefix).await
    }

    /// Waits until `predicate` returns true.
    pub async fn until(
        &self,
        description: &str,
        predicate: impl AsyncFnMut() -> Result<bool>,
    ) -> Result<()> {
        until(description, WAIT_TIMEOUT, predicate).await
    }
}

/// Returns a condition of a Configurator as one line.
pub async fn condition(client: &Client, configurator: &str, kind: &str) -> Result<String> {
    let api: Api<ClusterConfigurator> = Api::all(client.clone());
    let status = api.get(configurator).await?.status.unwrap_or_default();
    let mut conditions = status.conditions.into_iter();
    let found = conditions.find(|condition| condition.type_ == kind);
    Ok(found.map_or_else(String::new, |found| {
        format!("{} {}: {}", found.status, found.reason, found.message)
    }))
}

/// Waits until a condition of a Configurator starts with `prefix`.
pub async fn until_condition(
    client: &Client,
    configurator: &str,
    kind: &str,
    prefix: &str,
) -> Result<String> {
    let mut last = String::new();
    let waiting = until(prefix, WAIT_TIMEOUT, async || {
        last = condition(client, configurator, kind).await?;
        Ok(last.starts_with(prefix))
    });
    waiting.await.with_context(|| format!("{kind}: {last}"))?;
    Ok(last)
}

/// A clock that runs twenty times faster than real time.
pub struct FastClock;

#[async_trait]
impl Clock for FastClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_millis(SystemClock.now().as_millis().saturating_mul(20))
    }

    async fn sleep(&self, span: Duration) {
        SystemClock.sleep(span / 20).await;
    }
}
