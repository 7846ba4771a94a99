//! Logs, reviews and discovery on a real server. The tenant has only its printed role.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_cluster::objects;
use configurator_core::plan::Plan;
use configurator_core::result::RequestResult;
use configurator_core::run::Run;
use configurator_host::internal::declaration;
use configurator_host::internal::permissions::Permissions;
use configurator_host::observer::RunObserver;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_tests::configurator;
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::world::World;
use expect_test::expect;
use http::{Request, Response};
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use kube::api::{Patch, PatchParams};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::scopes::set_scope;
use super::{create_team, grant};

/// The last result of each request, by name.
#[derive(Clone, Default)]
struct Results(Arc<Mutex<BTreeMap<String, String>>>);

impl RunObserver for Results {
    fn after_requests(&self, _: &Run, _: &str, _: &Plan, results: &[RequestResult]) {
        const SHOWN: [&str; 6] = [
            "/log",
            "/major",
            "/status/allowed",
            "/status/incomplete",
            "/status/error",
            "/status/userInfo/groups",
        ];
        for result in results {
            let documents = result.query_objects.iter().map(|found| found.to_value());
            let shown = documents.filter_map(|found| match found["plural"] == "deployments" {
                true => Some(found.to_string()),
                false => SHOWN
                    .iter()
                    .find_map(|path| Some(format!("{path}={}", found.pointer(path)?))),
            });
            let fault = result
                .error
                .iter()
                .map(|fault| format!("{} {:?}", fault.kind, fault.status));
            self.0
                .lock()
                .unwrap()
                .insert(result.request_name.clone(), shown.chain(fault).collect());
        }
    }
}

/// Starts a kubelet that responds with the status in the name of the Pod, or else hangs up. Returns its port.
async fn start_kubelet(info: &ConnectionInfo) -> Result<u16> {
    let certificate = CertificateDer::from_pem_file(info.dir.join("server.crt"))?;
    let key = PrivateKeyDer::from_pem_file(info.dir.join("server.key"))?;
    let tls = ServerConfig::builder_with_provider(configurator_network::ring_provider().into())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key)?;
    let (acceptor, listener) = (
        TlsAcceptor::from(Arc::new(tls)),
        TcpListener::bind("127.0.0.1:0").await?,
    );
    let port = listener.local_addr()?.port();
    let respond = hyper::service::service_fn(async |request: Request<_>| {
        let pod = request.uri().path().rsplit('/').nth(1).unwrap();
        Response::builder().status(pod).body("hello".to_owned())
    });
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            if let Ok(client) = acceptor.accept(client).await {
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(client), respond));
            }
        }
    });
    Ok(port)
}

fn request(name: &str, kubernetes: Value) -> Value {
    json!({"name": name, "onError": "catch", "kubernetes": kubernetes})
}

fn log(pod: &str) -> Value {
    let sent = json!({"verb": "get", "plural": "pods", "kind": "Pod", "namespace": "team-a", "name": pod, "subresource": "log"});
    request(&format!("log-{pod}"), sent)
}

fn access(namespace: &str) -> Value {
    json!({"spec": {
        "user": "system:serviceaccount:team-a:default",
        "resourceAttributes": {"namespace": namespace, "verb": "get", "resource": "configmaps"},
    }})
}

fn review(name: &str, (group, kind): (&str, &str), namespace: &str, body: Value) -> Value {
    let (group, plural) = (format!("{group}.k8s.io"), kind.to_lowercase() + "s");
    request(
        name,
        json!({"verb": "create", "group": group, "plural": plural, "kind": kind, "namespace": namespace, "body": body}),
    )
}

fn cluster_scoped_reviews(asker: &str) -> [Value; 5] {
    [
        (("authorization", "SubjectAccessReview"), access("default")),
        (
            ("authorization", "SelfSubjectAccessReview"),
            json!({"spec": {"resourceAttributes": {}}}),
        ),
        (
            ("authorization", "SelfSubjectRulesReview"),
            json!({"spec": {"namespace": "team-a"}}),
        ),
        (("authentication", "SelfSubjectReview"), json!({})),
        (
            ("authentication", "TokenReview"),
            json!({"spec": {"token": "not-a-real-one"}}),
        ),
    ]
    .map(|(kind, body)| review(&format!("{asker}-{}", kind.1), kind, "", body))
}

fn asker(namespace: Option<&str>, requests: &[Value], rules: &Value) -> Value {
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}});
    let mut asker = configurator::scripted(
        "asker",
        watch,
        json!({"requests": requests}),
        json!({"kubernetes": rules}),
    );
    set_scope(&mut asker, namespace);
    asker["spec"]["cache"] = json!({"reads": true, "dependencies": true});
    asker
}

/// Creates Pods whose logs fail in different ways, and returns the requests for these logs.
async fn create_pods(world: &World, port: u16) -> Result<Vec<Value>> {
    world.apply(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"namespace": "team-a", "name": "default"}})).await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "node"}}))
        .await?;
    let status = json!({"status": {"addresses": [{"type": "InternalIP", "address": "127.0.0.1"}], "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}});
    let nodes = objects::api(&world.client, "v1", "Node", "").await?;
    nodes
        .patch_status("node", &PatchParams::default(), &Patch::Merge(status))
        .await?;
    let mut requests = vec![log("absent")];
    let scheduled = ["200", "400", "401", "403", "404", "429", "dead"].map(|pod| (pod, "node"));
    for (pod, node) in scheduled
        .into_iter()
        .chain([("orphan", "gone"), ("unscheduled", "")])
    {
        let spec = json!({"nodeName": node, "containers": [{"name": "main", "image": "web"}]});
        world.apply(&json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "team-a", "name": pod}, "spec": spec})).await?;
        requests.push(log(pod));
    }
    Ok(requests)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_real_server_answers_what_the_rules_allow() -> Result<()> {
    let (plane, results) = (
        ControlPlane::start(&ControlPlaneOptions::API).await?,
        Results::default(),
    );
    let world = World::start_on(plane.info().servers().await?, |builder| {
        builder.observer(results.clone())
    })
    .await?;
    create_team(&world, "team-a", json!({"tenant": "yes"})).await?;
    let mut requests = create_pods(&world, start_kubelet(plane.info()).await?).await?;
    let local = ("authorization", "LocalSubjectAccessReview");
    let mut misspelled = access("team-a");
    misspelled["spec"]["resourceAttributes"]["subResource"] = "status".into();
    let harmless = [
        log("200"),
        review("local", local, "team-a", access("team-a")),
        request(
            "kinds",
            json!({"verb": "list", "version": "", "plural": "", "kind": ""}),
        ),
        request(
            "version",
            json!({"verb": "get", "version": "", "plural": "", "kind": "", "name": "version"}),
        ),
    ];
    requests.extend_from_slice(&harmless[1..]);
    requests.extend(cluster_scoped_reviews("tenant"));
    requests.extend([
        review("local-about-other", local, "team-a", access("default")),
        review("local-in-other", local, "default", access("default")),
        review("local-misspelled", local, "team-a", misspelled),
    ]);
    let mut reviews = json!({"apiGroups": ["authorization.k8s.io", "authentication.k8s.io"], "resources": ["*"], "verbs": ["create"]});
    let rules = json!([
        reviews,
        {"apiGroups": [""], "resources": ["pods"], "subresources": ["log"], "verbs": ["get"]},
        {"apiGroups": ["apidiscovery.k8s.io"], "resources": ["kinds"], "verbs": ["list"]},
    ]);
    let tenant = asker(Some("team-a"), &requests, &rules);
    let checked = declaration::check(
        &serde_json::from_value(tenant.clone())?,
        &Default::default(),
    )?;
    let mut printed = Permissions::default();
    printed.grant_cache(&checked);
    for rule in &checked.capabilities.kubernetes {
        printed.grant_capability("", "", rule);
    }
    let role = Vec::from_iter(printed.to_list().into_iter().map(|granted| {
        let resource = format!("{}/{}", granted.resource, granted.subresource);
        json!({"apiGroups": [granted.group], "resources": [resource.trim_end_matches('/')], "verbs": [granted.verb]})
    }));
    assert_eq!(role.len(), 3, "{role:?}");
    grant(&world, "team-a", "printed", "default", role.into()).await?;
    let watch = json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["watch"]});
    let policy = json!({"namespaceSelector": {"matchLabels": {"tenant": "yes"}}, "capabilities": {"kubernetes": [watch, rules[0], rules[1], rules[2]]}});
    reviews["namespaces"] = json!(["*"]);
    for object in [
        json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy", "metadata": {"name": "teams"}, "spec": policy}),
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "team-a", "name": "one", "labels": {"handled": "yes"}}}),
        asker(None, &cluster_scoped_reviews("cluster"), &json!([reviews])),
        tenant,
    ] {
        world.apply(&object).await?;
    }
    let seen = || results.0.lock().unwrap().clone();
    world
        .until("both Configurators have asked", || async {
            Ok(seen().len() == requests.len() + 5)
        })
        .await?;
    let lines = seen()
        .into_iter()
        .map(|(name, result)| format!("{name}: {result}\n"));
    expect![[r#"
        cluster-SelfSubjectAccessReview: /status/allowed=true
        cluster-SelfSubjectReview: /status/userInfo/groups=["system:masters","system:authenticated"]
        cluster-SelfSubjectRulesReview: /status/incomplete=false
        cluster-SubjectAccessReview: /status/allowed=false
        cluster-TokenReview: /status/error="invalid bearer token"
        kinds: {"group":"apps","kind":"Deployment","namespaced":true,"plural":"deployments","preferred":true,"verbs":["create","delete","deletecollection","get","list","patch","update","watch"],"version":"v1"}
        local: /status/allowed=true
        local-about-other: ResourceGeneric Some(422)
        local-in-other: ResourcePermission None
        local-misspelled: ResourceGeneric Some(400)
        log-200: /log="hello"
        log-400: ResourceMutation Some(400)
        log-401: ResourceMutation Some(401)
        log-403: ResourceMutation Some(403)
        log-404: ResourceMutation Some(404)
        log-429: ResourceMutation Some(429)
        log-absent: ResourceNotFound Some(404)
        log-dead: ResourceMutation Some(500)
        log-orphan: ResourceMutation Some(404)
        log-unscheduled: ResourceMutation Some(204)
        tenant-SelfSubjectAccessReview: ResourcePermission None
        tenant-SelfSubjectReview: ResourcePermission None
        tenant-SelfSubjectRulesReview: ResourcePermission None
        tenant-SubjectAccessReview: ResourcePermission None
        tenant-TokenReview: ResourcePermission None
        version: /major="1"
    "#]].assert_eq(&lines.collect::<String>());

    // A plan sends them too, and lists no change. Only the server can know that the Pod is absent.
    let uncaught = harmless
        .into_iter()
        .chain([log("absent")])
        .map(|sent| json!({"name": sent["name"], "kubernetes": sent["kubernetes"]}));
    let mut declaration = asker(Some("team-a"), &Vec::from_iter(uncaught), &rules);
    declaration["spec"]["parameters"]["root"]["serial"] = true.into();
    let request = PreviewRequest {
        declaration: Some(declaration),
        ..PreviewRequest::new(checked.key.clone(), Subject::All)
    };
    let preview = world.previewer.plan(request).await?;
    assert_eq!(preview.writes().count(), 0);
    expect![[
        r#"ResourceNotFound: get pods/log team-a/absent: pods "absent" not found (NotFound)"#
    ]]
    .assert_eq(&preview.owners[0].errors.join("\n"));
    world.stop().await
}
