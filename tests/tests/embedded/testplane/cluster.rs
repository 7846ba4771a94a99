//! A real control plane, with a host behind the proxy.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_cluster::objects;
use configurator_core::document::Document;
use configurator_host::internal::recording::{Index, IndexEntry};
use configurator_host::internal::testplane::{API_VERSION, INTEGRATION_TEST, LOAD_TEST};
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore as _};
use configurator_store::Store;
use configurator_tests::controlplane::ControlPlane;
use configurator_tests::program::{Program, Running, SECRET_KEY};
use configurator_tests::{cloud, container, guests, workloads};
use expect_test::expect;
use kube::Client;
use kube::config::Kubeconfig;

use crate::testplane::faults::{
    HttpFaults, command_with_fault, requests_with_status, spec, stale_read,
};
use crate::testplane::program::{Folder, SUBJECT, check};
use crate::testplane::scene::parse;

pub struct Cluster {
    host: Running,
    proxy: Running,
    folder: Folder,
    pub client: Client,
    plane: ControlPlane,
}

impl Cluster {
    /// Starts the servers. The host runs the scheduler and the test controllers. It has the cloud's access key, and may reach these
    /// internal hosts.
    pub async fn start(internal_hosts: &[&str]) -> Result<Self> {
        let (plane, world) = workloads::real().await?;
        let (client, folder) = (world.client.clone(), Folder::new());
        world.kill().await?;
        for kind in [INTEGRATION_TEST, LOAD_TEST] {
            kind.install(&client).await?;
        }
        let key = SealingKey::from_text(SECRET_KEY, "the test")?;
        let secrets = EmbeddedSecretStore::open(&folder.path().join("secrets.redb"), &key).await?;
        secrets
            .create("cloud-key", Document::of(&cloud::SECRET_KEY)?)
            .await?;
        drop(secrets);
        let proxy = folder
            .program("proxy --output proxied --kubeconfig")
            .arg(&plane.info().kubernetes.kubeconfig)
            .start()?;
        proxy.until_printed("the proxy listens")?;
        folder.write(
            "settings.toml",
            &format!("http_internal_hosts = {internal_hosts:?}"),
        );
        let host = folder
            .program("run --kubeconfig proxied --allow-faults --data-dir . --config settings.toml --record runs");
        let host = host.env("CONFIGURATOR_SECRET_KEY", SECRET_KEY).start()?;
        // The first start compiles the modules.
        let has_started =
            |text: &str| text.contains("integration-test runs") && text.contains("load-test runs");
        host.until_stdout_within("the controllers run", Duration::from_secs(600), has_started)?;
        Ok(Self {
            host,
            proxy,
            folder,
            client,
            plane,
        })
    }

    /// Points a test command at this cluster.
    pub fn target(&self, program: Program) -> Program {
        program
            .args("--on cluster --kubeconfig")
            .arg(&self.plane.info().kubernetes.kubeconfig)
    }

    /// Replays the first recorded run of a test, and the first recorded run of the subject (the Configurator under test).
    fn check_recordings_of(&self, test: &str) -> Result<()> {
        let runs = self.folder.path().join("runs");
        let entries = Index::read(&runs)?.entries;
        for object in [test, "shop/w"] {
            let is_match = |entry: &&IndexEntry| entry.objects[0].starts_with(object);
            let entry = entries.iter().find(is_match).context("no recording")?;
            let printed = Program::new("replay")
                .arg(runs.join(&entry.file))
                .succeeds()?;
            assert!(printed.contains(" 0 different"), "{printed}");
        }
        Ok(())
    }

    /// Returns the proxy's response status for a request with this token.
    async fn status(&self, path: &str, token: Option<&str>) -> Result<u16> {
        let mut kubeconfig = Kubeconfig::from_yaml(&self.folder.read("proxied"))?;
        if let Some(token) = token {
            kubeconfig.auth_infos[0].auth_info.as_mut().unwrap().token = Some(token.into());
        }
        let request = http::Request::get(path).body(kube::client::Body::empty())?;
        Ok(Client::try_from(kubeconfig)?
            .send(request)
            .await?
            .status()
            .as_u16())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_runs_and_loses_its_answer_on_a_cluster() -> Result<()> {
    let cluster = Cluster::start(&[]).await?;
    let [main] = container::start_pod(cluster.plane.info(), "default", "db-0", ["main"]).await?;
    let folder = command_with_fault("lost-answer", &requests_with_status(0, 1));
    cluster.target(folder.test(". --allow-faults")).succeeds()?;
    assert!(main.folder().join("ran").exists());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_same_files_pass_on_all_three_backends_and_the_proxy_injects_faults() -> Result<()> {
    let cluster = Cluster::start(&[]).await?;
    let folder = Folder::new();
    let examples = || {
        folder
            .test("--allow-faults")
            .arg(guests::workspace().join("examples/testing"))
    };
    for program in [
        examples(),
        examples().args("--on embedded"),
        cluster.target(examples()),
    ] {
        check(
            program,
            expect![[r#"
            ✓ api-stays-ready TIME
            ✓ web-survives-an-update TIME
            2 passed
            exit status: 0
        "#]],
        );
    }
    for kind in [INTEGRATION_TEST, LOAD_TEST] {
        let api = objects::api(&cluster.client, API_VERSION, kind.kind, "").await?;
        assert!(api.list(&Default::default()).await?.items.is_empty());
    }

    // The Widget's copy remains from earlier tests, so each test also expects the retry that follows its fault.
    let applied = |status| {
        format!(
            "{}, {{function: RequestsMade, params: {{configurator: subject, verb: apply, value: 2}}}}",
            requests_with_status(status, 1)
        )
    };
    let mut specs = String::from_iter(
        [
            ("conflict", 409),
            ("error", 500),
            ("lost-answer", 0),
            ("throttle", 429),
            ("timeout", 504),
        ]
        .map(|(effect, status)| {
            format!(
                "{effect}: {}\n",
                spec(
                    &format!("match: {{verb: apply}}, do: {effect}"),
                    &applied(status)
                )
            )
        }),
    );
    for (target, verb) in [("configstore", "update"), ("secretstore", "create")] {
        let fault = format!("target: {target}, match: {{verb: {verb}}}, do: conflict");
        specs += &format!(
            "{target}: {}\n",
            spec(&fault, &requests_with_status(409, 1))
        );
    }
    specs += &format!(
        "restart: {}\nwatch-cut: {}",
        spec("do: restart-host", ""),
        spec("do: watch-cut", "")
    );
    let folder = Folder::with_subject(&parse(SUBJECT)).with_tests("IntegrationTest", &specs);
    check(
        cluster.target(folder.test(". --allow-faults")),
        expect![[r#"
            ✓ configstore TIME
            ✓ conflict TIME
            ✓ error TIME
            ✓ lost-answer TIME
            ! restart TIME
              Error: inject: restart-host needs a host that `configurator test` has started; run the test with --on virtual or --on embedded
            ✓ secretstore TIME
            ✓ throttle TIME
            ✓ timeout TIME
            ✓ watch-cut TIME
            8 passed, 1 error
            exit status: 3
        "#]],
    );
    cluster.check_recordings_of("shop/restart-")?;
    // The subject may still be catching up after its watch was cut.
    let folder = folder.with_tests("IntegrationTest", &format!("stale: {}", stale_read(">=")));
    cluster
        .target(folder.test("suite.yaml --allow-faults"))
        .succeeds()?;

    let folder = Folder::new().with_tests(
        "IntegrationTest",
        "kept: {steps: [{name: a, resource: {manifest: {$Map, metadata: {name: kept}}}}]}",
    );
    cluster
        .target(folder.test("suite.yaml --keep"))
        .succeeds()?;
    let tests = objects::api(&cluster.client, API_VERSION, INTEGRATION_TEST.kind, "shop").await?;
    assert_eq!(tests.list(&Default::default()).await?.items.len(), 1);

    let token = &cluster.plane.info().kubernetes.token;
    for (path, token, status) in [
        ("/api", None, 200),
        ("/api", Some(&**token), 401),
        ("/healthz", Some(""), 401),
        ("/faults", Some("x"), 401),
    ] {
        assert_eq!(cluster.status(path, token).await?, status, "{path}");
    }
    let outputs = [
        cluster.proxy.stdout(),
        cluster.proxy.stderr(),
        cluster.host.stderr(),
        cluster.folder.read("proxied"),
    ];
    assert!(outputs.iter().all(|text| !text.contains(token)));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_on_a_cluster_injects_http_faults() -> Result<()> {
    let http = HttpFaults::new();
    let cluster = Cluster::start(&[&http.host]).await?;
    http.check(|program| cluster.target(program));
    Ok(())
}

#[test]
fn the_proxy_refuses_an_unverified_server_and_a_public_address() {
    let folder = Folder::new();
    let mut lines = String::new();
    for (server, arguments) in [
        ("server: 'http://127.0.0.1:1'", "-o out"),
        (
            "server: 'https://127.0.0.1:1', insecure-skip-tls-verify: true",
            "-o out",
        ),
        ("server: 'https://127.0.0.1:1'", "-o out --listen 0.0.0.0:0"),
        ("server: 'https://127.0.0.1:1'", "-o ./in"),
    ] {
        let clusters = format!("clusters: [{{name: c, cluster: {{{server}}}}}]");
        folder.write(
            "in",
            &format!(
                "current-context: c\ncontexts: [{{name: c, context: {{cluster: c}}}}]\n{clusters}"
            ),
        );
        lines += &folder
            .program("proxy --kubeconfig in")
            .args(arguments)
            .fails()
            .unwrap();
    }
    expect![[r#"
        error: the proxy sends credentials only to a verified server: use an https address, and remove insecure-skip-tls-verify
        error: the proxy sends credentials only to a verified server: use an https address, and remove insecure-skip-tls-verify
        error: 0.0.0.0:0 is not a loopback address. This API serves only local clients: use 127.0.0.1 or [::1]
        error: --output would replace the kubeconfig of the cluster: name another file
    "#]].assert_eq(&lines);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_proxy_forwards_nothing_to_a_server_with_a_foreign_certificate() -> Result<()> {
    let [trusted, foreign] = [serve_api().await?, serve_api().await?];
    let mut mismatched = trusted.clone();
    mismatched.clusters[0]
        .cluster
        .as_mut()
        .unwrap()
        .certificate_authority_data = foreign.clusters[0]
        .cluster
        .clone()
        .unwrap()
        .certificate_authority_data;
    for (kubeconfig, is_forwarded) in [(trusted, true), (mismatched, false)] {
        let folder = Folder::new();
        folder.write("in", &serde_json::to_string(&kubeconfig)?);
        let proxy = folder
            .program("proxy --kubeconfig in --output out")
            .start()?;
        proxy.until_printed("the proxy listens")?;
        let client = Client::try_from(Kubeconfig::from_yaml(&folder.read("out"))?)?;
        assert_eq!(client.apiserver_version().await.is_ok(), is_forwarded);
    }
    Ok(())
}

/// Serves an embedded API with a certificate of its own.
async fn serve_api() -> Result<Kubeconfig> {
    let api = ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await?;
    let options = ServeOptions {
        addr: "127.0.0.1:0".parse()?,
        token: None,
    };
    let (endpoint, serving) = api.serve(options, std::future::pending()).await?;
    tokio::spawn(serving);
    Ok(Kubeconfig::from_yaml(&endpoint.kubeconfig())?)
}
