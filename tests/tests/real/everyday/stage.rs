//! A host with one tenant, under the permissions that `configurator rbac` prints.
//!
//! The embedded API has no RBAC and no quotas on ConfigMaps, so a layer in front of it refuses what the tenant's Role and quota would.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_cluster::objects;
use configurator_core::time::Timestamp;
use configurator_host::call_mode::CallMode;
use configurator_host::host::HostBuilder;
use configurator_resource::definitions;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_store::Store;
use configurator_tasks::clock::{Clock as _, SystemClock, VirtualClock};
use configurator_tests::world::{Servers, StoreLocation, World, apply, seeded};
use http::{Request, Response};
use kube::Client;
use kube::api::{Api, DynamicObject};
use kube::client::Body;
use kube::config::Kubeconfig;
use serde_json::{Value, json};

use super::{buckets, member};
use crate::deploy::cluster::{Cluster, rbac};

pub const ROLE: (&str, &str) = ("rbac.authorization.k8s.io/v1", "Role");
pub const ROLE_NAME: &str = "configurator-keeper";
pub const QUOTA: (&str, &str) = ("v1", "ResourceQuota");

pub struct Stage {
    /// The client of an administrator.
    pub client: Client,
    pub namespace: String,
    /// The Role of the tenant's ServiceAccount.
    pub role: Value,
    /// The writes that the host has sent.
    pub writes: Arc<Mutex<Vec<String>>>,
    /// The embedded API, which is idle on a real cluster.
    pub server: ApiServer,
    pub servers: Servers,
    world: Option<World>,
    clock: Option<VirtualClock>,
}

impl Stage {
    /// Starts on this cluster, or else on an embedded API in virtual time.
    pub async fn start(cluster: Option<&Cluster>, namespace: &str) -> Result<Self> {
        let mut stage = Self::open(cluster, namespace).await?;
        let group = format!("{namespace}.example");
        let resources = [
            ("", "configmaps"),
            ("apps", "deployments"),
            (&*group, "buckets"),
        ];
        let rules = resources.map(|(group, plural)| json!({"apiGroups": [group], "resources": [plural], "verbs": ["get", "apply", "delete", "watch"]}));
        let spec = json!({
            "serviceAccountName": "keeper",
            "watch": {"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"owner": "yes"}}},
            "module": {"file": "scripted.wasm"},
            "chain": {"phases": [{"name": "root"}]},
            "sets": {},
            "parameters": {"root": {"desiredAt": "/data/set"}},
            "capabilities": {"kubernetes": rules},
        });
        let metadata = json!({"namespace": namespace});
        let configurator = object(
            ("configurator.dev/v1alpha1", "Configurator"),
            "keeper",
            json!({"metadata": metadata, "spec": spec}),
        );
        let (printed, host) = stage
            .install(
                cluster,
                [buckets(&group, 1), configurator],
                ("default", "configurator"),
            )
            .await?;
        let (log, guarded) = (
            stage.writes.clone(),
            cluster.is_none().then(|| namespace.to_owned()),
        );
        let service = tower::service_fn(move |request: Request<Body>| {
            if !request.method().is_safe() && !request.uri().path().ends_with("reviews") {
                log.lock()
                    .unwrap()
                    .push(format!("{} {}", request.method(), request.uri()));
            }
            send(host.clone(), guarded.clone(), request)
        });
        stage.servers.cluster = Client::new(service, "default").into();
        stage.role = printed
            .into_iter()
            .find(|object| object["kind"] == "Role" && object["metadata"]["name"] == ROLE_NAME)
            .unwrap();
        stage.restart().await?;
        Ok(stage)
    }

    /// Opens the servers, without a Configurator or a host.
    pub async fn open(cluster: Option<&Cluster>, namespace: &str) -> Result<Self> {
        let mut servers = StoreLocation::default().open().await?;
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        let server = servers
            .server
            .take()
            .unwrap()
            .fork(api_options(clock, namespace))
            .await?;
        let client = cluster.map_or_else(
            || Client::new(server.clone(), "default"),
            |cluster| cluster.client.clone(),
        );
        Ok(Self {
            client,
            namespace: namespace.to_owned(),
            role: Value::Null,
            writes: Arc::default(),
            world: None,
            server,
            servers,
            clock: cluster.is_none().then_some(clock),
        })
    }

    /// Replaces the embedded API with an empty one. Each number gives it other uids.
    pub async fn replace_api(&mut self, number: usize) -> Result<()> {
        let options = api_options(
            self.clock.unwrap(),
            &format!("{}-new-{number}", self.namespace),
        );
        self.server = ApiServer::open(Store::memory(), options).await?;
        self.client = Client::new(self.server.clone(), "default");
        self.servers.cluster = self.client.clone().into();
        Ok(())
    }

    /// Replaces the stores with those in the current API.
    pub fn use_cluster_store(&mut self) {
        self.servers.cluster = self.client.clone().into();
        self.servers.config = Arc::new(EmbeddedConfigStore::memory());
        self.servers = self.servers.clone().with_cluster_store("default");
    }

    /// Applies a definition, a Configurator and all that it needs. Returns the printed roles, and a client for this account of the host.
    pub async fn install(
        &self,
        cluster: Option<&Cluster>,
        [definition, configurator]: [Value; 2],
        (home, account): (&str, &str),
    ) -> Result<(Vec<Value>, Client)> {
        let namespace = &self.namespace;
        let file = tempfile::NamedTempFile::with_suffix(".yaml")?;
        std::fs::write(&file, format!("---\n{definition}\n---\n{configurator}"))?;
        let flags = format!("--namespace {home} --name {account}");
        let printed: Vec<Value> = configurator_yaml::from_multiple(&rbac(&[file.path()], &flags))?;
        let mut capabilities = configurator["spec"]["capabilities"].clone();
        capabilities["kubernetes"].as_array_mut().unwrap().extend([
            json!({"apiGroups": [definition["spec"]["group"]], "resources": ["*"], "verbs": ["watch"]}),
            json!({"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}),
            json!({"apiGroups": [""], "resources": ["serviceaccounts"], "subresources": ["token"], "verbs": ["create"]}),
        ]);
        let policy = json!({"spec": {"namespaceSelector": {"matchLabels": {"team": namespace}}, "capabilities": capabilities}});
        let objects = [
            definition,
            object(
                ("v1", "Namespace"),
                namespace,
                json!({"metadata": {"labels": {"team": namespace}}}),
            ),
            object(
                ("v1", "ServiceAccount"),
                account,
                json!({"metadata": {"namespace": home}}),
            ),
            object(
                ("v1", "ServiceAccount"),
                "keeper",
                json!({"metadata": {"namespace": namespace}}),
            ),
            object(
                ("configurator.dev/v1alpha1", "ConfiguratorPolicy"),
                namespace,
                policy,
            ),
            configurator,
        ];
        let definitions = Vec::from_iter(cluster.into_iter().flat_map(|_| definitions()));
        for object in definitions.iter().chain(&objects).chain(&printed) {
            apply(&self.client, object).await?;
        }
        let Some(cluster) = cluster else {
            return Ok((printed, self.client.clone()));
        };
        let kubeconfig =
            Kubeconfig::from_yaml(&cluster.kubeconfig(home, &cluster.token(home, account)))?;
        let config = kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default()).await?;
        Ok((printed, Client::try_from(config)?))
    }

    pub async fn stop(&mut self) -> Result<()> {
        match self.world.take() {
            Some(world) => world.kill().await,
            None => Ok(()),
        }
    }

    pub async fn restart(&mut self) -> Result<()> {
        self.stop().await?;
        self.world = Some(self.start_host(|builder| builder).await?);
        Ok(())
    }

    /// Starts a host that the caller owns.
    pub async fn start_host(
        &self,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<World> {
        let world = World::start_on(self.servers.clone(), |builder| match self.clock {
            Some(clock) => change(builder.clock(clock).call_mode(CallMode::Inline)),
            None => change(builder),
        });
        world.await
    }

    /// Returns the time of the hosts.
    pub fn now(&self) -> Timestamp {
        self.clock
            .map_or_else(|| SystemClock.now(), |clock| clock.now())
    }

    pub async fn api(&self, (api_version, kind): (&str, &str)) -> Result<Api<DynamicObject>> {
        Ok(objects::api(&self.client, api_version, kind, &self.namespace).await?)
    }

    /// Returns an object, or null if it does not exist.
    pub async fn get(&self, kind: (&str, &str), name: &str) -> Result<Value> {
        Ok(json!(self.api(kind).await?.get_opt(name).await?))
    }

    pub async fn apply(&self, mut object: Value) -> Result<()> {
        object["metadata"]["namespace"] = json!(self.namespace);
        apply(&self.client, &object).await
    }
}

fn api_options(clock: VirtualClock, seed: &str) -> ApiServerOptions {
    let options = ApiServerOptions::new(move || {
        jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap()
    });
    seeded(options, seed)
}

pub fn object(kind: (&str, &str), name: &str, fields: Value) -> Value {
    member(kind, name, fields)["object"].take()
}

/// Sends a request of the host. In the `guarded` namespace, refuses the tenant without its Role, and new members under a quota.
async fn send(
    client: Client,
    guarded: Option<String>,
    mut request: Request<Body>,
) -> Result<Response<Body>> {
    let Some(namespace) = guarded.filter(|_| request.headers().contains_key("impersonate-user"))
    else {
        return Ok(client.send(request).await?);
    };
    let respond = |code: u16, body: Value| {
        Ok(Response::builder()
            .status(code)
            .body(Body::from(body.to_string().into_bytes()))?)
    };
    let refuse = |message: &str| {
        respond(
            403,
            json!({"kind": "Status", "status": "Failure", "code": 403, "reason": "Forbidden", "message": message}),
        )
    };
    let user = request.headers_mut().remove("impersonate-user").unwrap();
    let roles = Api::<k8s_openapi::api::rbac::v1::Role>::namespaced(client.clone(), &namespace);
    let quotas =
        Api::<k8s_openapi::api::core::v1::ResourceQuota>::namespaced(client.clone(), &namespace);
    let has_role = roles.get_opt(ROLE_NAME).await?.is_some();
    let path = request.uri().path().to_owned();
    if path.ends_with("reviews") {
        return respond(
            201,
            json!({"metadata": {}, "spec": {}, "status": {"allowed": has_role, "userInfo": {"username": user.to_str()?}}}),
        );
    }
    if !has_role {
        return refuse("this is forbidden: User \"keeper\" has no Role");
    }
    if request.method() == "PATCH"
        && path.contains("/configmaps/")
        && quotas.get_opt("full").await?.is_some()
        && client
            .send(Request::get(path).body(Body::empty())?)
            .await?
            .status()
            == 404
    {
        return refuse("this is forbidden: exceeded quota: full");
    }
    Ok(client.send(request).await?)
}
