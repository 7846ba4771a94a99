//! Tests that run kubectl against the served API, with a real application. They need `kubectl` on the PATH.

use std::process::Stdio;

use configurator_apiserver::{ApiServer, ServeOptions};
use configurator_store::{Store, StoreOptions};
use expect_test::expect;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;
use tokio::sync::oneshot;

use crate::support::Api;

/// A served API and a folder with its kubeconfig.
struct Cluster {
    folder: tempfile::TempDir,
    api: Api,
    stop: Option<oneshot::Sender<()>>,
    server_task: tokio::task::JoinHandle<()>,
}

impl Cluster {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&folder.path().join("api.redb"), StoreOptions::default()).unwrap();
        let api = Api::with_store(store).await;
        let (stop, stopped) = oneshot::channel::<()>();
        let options = ServeOptions {
            addr: "127.0.0.1:0".parse().unwrap(),
            token: None,
        };
        let (endpoint, serving) = api
            .server
            .clone()
            .serve(options, async {
                let _ = stopped.await;
            })
            .await
            .unwrap();
        std::fs::write(folder.path().join("kubeconfig"), endpoint.kubeconfig()).unwrap();
        let server_task = tokio::spawn(serving);
        Self {
            folder,
            api,
            stop: Some(stop),
            server_task,
        }
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new("kubectl");
        command.args(arguments.split_whitespace());
        command.env("KUBECONFIG", self.folder.path().join("kubeconfig"));
        command.env("HOME", self.folder.path());
        command.kill_on_drop(true);
        command
    }

    async fn output(&self, arguments: &str) -> (bool, String) {
        let output = self
            .command(arguments)
            .output()
            .await
            .expect("this test needs kubectl on the PATH");
        (
            output.status.success(),
            format!(
                "{}{}",
                String::from_utf8_lossy(&output.stdout),
                String::from_utf8_lossy(&output.stderr)
            ),
        )
    }

    #[track_caller]
    fn kubectl(&self, arguments: &str) -> impl Future<Output = String> {
        let caller = std::panic::Location::caller();
        let arguments = arguments.to_owned();
        async move {
            let (succeeded, text) = self.output(&arguments).await;
            assert!(succeeded, "{caller}: kubectl {arguments}: {text}");
            text
        }
    }

    async fn stop(mut self) {
        self.stop.take();
        self.server_task.await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_apply_of_a_real_application_changes_nothing() {
    let path = configurator_tiers::data("online-boutique.yaml");
    for flags in ["", "--server-side"] {
        let cluster = Cluster::start().await;
        let apply = format!("apply {flags} -f {}", path.display());
        let first = cluster.kubectl(&apply).await;
        assert_eq!(first.lines().count(), 35, "{first}");
        let server = cluster.api.server.clone();
        let state = |_: &ApiServer| async { cluster.kubectl("get all,sa,cm -A -o json").await };
        let first_state = state(&server).await;
        let second = cluster.kubectl(&apply).await;
        assert!(
            second
                .lines()
                .all(|line| line.ends_with("unchanged") || line.ends_with("serverside-applied")),
            "{second}"
        );
        assert_eq!(
            first_state,
            state(&server).await,
            "the second apply changed something"
        );
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_quick_start_of_kube_prometheus_runs_twice() {
    let path = configurator_tiers::data("kube-prometheus/manifests");
    let cluster = Cluster::start().await;
    let path = path.display();
    let set_up = format!("apply --server-side -f {path}/setup");
    let definitions = cluster.kubectl(&set_up).await;
    assert_eq!(definitions.lines().count(), 11, "{definitions}");
    let apply = format!("apply -f {path}");
    let first = cluster.kubectl(&apply).await;
    let created = first.lines().filter(|line| line.ends_with(" created"));
    assert_eq!(
        (created.count(), first.lines().count()),
        (120, 120),
        "{first}"
    );
    // A real server changes the same eight objects each time, because it stores values that differ from the manifests.
    let second = cluster.kubectl(&apply).await;
    let mut changed: Vec<&str> = second
        .lines()
        .filter(|line| !line.ends_with(" unchanged"))
        .collect();
    changed.sort_unstable();
    expect![[r#"
        deployment.apps/grafana configured
        deployment.apps/prometheus-adapter configured
        poddisruptionbudget.policy/alertmanager-main configured
        poddisruptionbudget.policy/prometheus-adapter configured
        poddisruptionbudget.policy/prometheus-k8s configured
        secret/alertmanager-main configured
        secret/grafana-config configured
        secret/grafana-datasources configured"#]]
    .assert_eq(&changed.join("\n"));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_real_application_is_inspected_edited_and_deleted() {
    let path = configurator_tiers::data("online-boutique.yaml");
    let c = Cluster::start().await;
    c.kubectl(&format!("apply -f {}", path.display())).await;
    let listed = c.kubectl("get deployments,services").await;
    assert!(listed.contains("deployment.apps/frontend"), "{listed}");
    let description = c.kubectl("describe deployment frontend").await;
    assert!(description.contains("Pod Template:"), "{description}");

    let mut watching = c
        .command("get deployment frontend -w -o jsonpath={.spec.replicas}:{.metadata.labels.tier}{'\\n'}")
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut seen = BufReader::new(watching.stdout.take().unwrap()).lines();
    assert_eq!(seen.next_line().await.unwrap().as_deref(), Some("1:"));
    c.kubectl("label deployment frontend tier=front").await;
    assert_eq!(seen.next_line().await.unwrap().as_deref(), Some("1:front"));
    let edited = c
        .command("edit deployment frontend")
        .env("KUBE_EDITOR", "sed -i 's/replicas: 1$/replicas: 3/'")
        .output()
        .await
        .unwrap();
    assert!(edited.status.success(), "{edited:?}");
    assert_eq!(seen.next_line().await.unwrap().as_deref(), Some("3:front"));
    c.kubectl("wait --for=jsonpath={.spec.replicas}=3 deployment/frontend --timeout=20s")
        .await;
    c.kubectl("delete deployment frontend --wait --timeout=20s")
        .await;
    let (_, message) = c.output("get deployment frontend").await;
    assert!(message.contains("NotFound"), "{message}");

    c.kubectl(&format!(
        "delete -f {} --ignore-not-found --wait --timeout=60s",
        path.display()
    ))
    .await;
    assert_eq!(c.kubectl("get deployments -o name").await, "");
    c.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn common_kubectl_commands_succeed() {
    let cluster = Cluster::start().await;
    let c = &cluster;
    assert!(c.kubectl("api-resources").await.contains("deployments"));
    assert!(c.kubectl("api-versions").await.contains("apps/v1"));
    assert!(c.kubectl("version").await.contains("Server Version"));
    assert!(
        c.kubectl("explain pod.spec.containers")
            .await
            .contains("imagePullPolicy")
    );
    assert_eq!(c.kubectl("auth can-i create pods").await.trim(), "yes");
    assert!(c.kubectl("auth whoami").await.contains("kubernetes-admin"));
    c.kubectl("create namespace team").await;
    c.kubectl("create deployment web --image=nginx --replicas=2 -n team")
        .await;
    let listed = c.kubectl("get deploy -n team").await;
    assert!(
        listed.starts_with("NAME") && listed.contains("web") && listed.contains("0/2"),
        "{listed}"
    );
    assert!(
        c.kubectl("get deploy -n team -o wide")
            .await
            .contains("nginx")
    );
    assert!(
        c.kubectl("get all -n team")
            .await
            .contains("deployment.apps/web")
    );
    assert!(
        c.kubectl("describe deploy web -n team")
            .await
            .contains("RollingUpdateStrategy")
    );
    c.kubectl("scale deploy web --replicas=5 -n team").await;
    assert_eq!(
        c.kubectl("get deploy web -n team -o jsonpath={.spec.replicas}")
            .await,
        "5"
    );
    c.kubectl("label deploy web tier=front -n team").await;
    assert!(
        c.kubectl("get deploy -l tier=front -n team")
            .await
            .contains("web")
    );
    c.kubectl("annotate deploy web note=x -n team").await;
    c.kubectl(r#"patch deploy web -n team -p {"spec":{"template":{"spec":{"containers":[{"name":"nginx","image":"nginx:2"}]}}}}"#).await;
    assert_eq!(
        c.kubectl("get deploy web -n team -o jsonpath={.spec.template.spec.containers[*].image}")
            .await,
        "nginx:2"
    );
    c.kubectl("set image deploy/web nginx=nginx:3 -n team")
        .await;
    assert_eq!(
        c.kubectl("get deploy web -n team -o jsonpath={.metadata.generation}")
            .await,
        // The generation counts the creation, the scaling, two image changes, and the annotation. Annotations count because they propagate
        // to the ReplicaSets of a Deployment.
        "5"
    );
    c.kubectl("create configmap settings --from-literal=plain=b -n team")
        .await;
    c.kubectl("create secret generic key --from-literal=a=b -n team")
        .await;
    assert!(
        c.kubectl("describe secret key -n team")
            .await
            .contains("a:  1 bytes")
    );
    let mut edit = c.command("edit cm settings -n team");
    edit.env("KUBE_EDITOR", "sed -i s/plain/edited/");
    let edited = edit.output().await.unwrap();
    assert!(
        edited.status.success(),
        "{}",
        String::from_utf8_lossy(&edited.stderr)
    );
    assert!(
        c.kubectl("get cm settings -n team -o yaml")
            .await
            .contains("edited: b")
    );
    c.kubectl("run one --image=nginx -n team").await;
    let pods = c.kubectl("get pods -n team").await;
    assert!(pods.contains("one") && pods.contains("Pending"), "{pods}");
    assert!(
        c.kubectl("describe pod one -n team")
            .await
            .contains("QoS Class")
    );
    c.kubectl("wait --for=jsonpath={.status.phase}=Pending pod/one -n team --timeout=10s")
        .await;
    c.kubectl("expose deploy web --port=80 -n team").await;
    assert!(c.kubectl("get svc web -n team").await.contains("ClusterIP"));
    c.kubectl("create job once --image=nginx -n team").await;
    c.kubectl("create ingress front --rule=example.com/=web:80 -n team")
        .await;
    assert!(c.kubectl("auth can-i --list").await.contains("*.*"));
    c.kubectl("get events -n team").await;
    let wait = c.kubectl("wait --for=delete pod/one -n team --timeout=20s");
    let delete = c.kubectl("delete pod one -n team");
    let (wait_output, delete_output) = tokio::join!(wait, delete);
    assert!(
        delete_output.contains("deleted"),
        "{wait_output}{delete_output}"
    );
    c.kubectl("delete namespace team --timeout=20s").await;
    let (succeeded, text) = c.output("get deploy web -n team").await;
    assert!(!succeeded && text.contains("NotFound"), "{text}");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn get_prints_json_paths_and_templates_from_files() {
    let cluster = Cluster::start().await;
    cluster
        .kubectl("create configmap web --from-literal=a=b")
        .await;
    let printed = async |output: &str| {
        let text = cluster.kubectl(&format!("get cm web -o {output}")).await;
        Vec::from_iter(text.split_whitespace()).join(" ")
    };
    assert_eq!(printed("jsonpath-as-json={.data.a}").await, r#"[ "b" ]"#);
    for (format, template, expected) in [
        ("jsonpath-file", "{.metadata.name}={.data.a}", "web=b"),
        (
            "go-template-file",
            "{{.metadata.name}}:{{.data.a}}",
            "web:b",
        ),
        (
            "custom-columns-file",
            "NAME A\n.metadata.name .data.a\n",
            "NAME A web b",
        ),
    ] {
        let file = cluster.folder.path().join(format);
        std::fs::write(&file, template).unwrap();
        assert_eq!(
            printed(&format!("{format}={}", file.display())).await,
            expected
        );
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn workloads_and_nodes_are_driven_by_kubectl() {
    let cluster = Cluster::start().await;
    let node = cluster.folder.path().join("node.yaml");
    std::fs::write(&node, "apiVersion: v1\nkind: Node\nmetadata: {name: n1}\n").unwrap();
    let mut outputs = Vec::new();
    for arguments in [
        "create deployment web --image=nginx --replicas=2",
        "autoscale deployment web --min=1 --max=4 --cpu-percent=50",
        "rollout pause deployment web",
        "rollout resume deployment web",
        "rollout restart deployment web",
        "set env deployment/web A=B",
        "set resources deployment/web --limits=cpu=1",
        "set serviceaccount deployment web sa",
        "create cronjob nightly --image=busybox --schedule=@daily",
        "create job now --from=cronjob/nightly",
        "create poddisruptionbudget web --selector=app=web --min-available=1",
        "create quota small --hard=pods=3",
        "create priorityclass high --value=3",
        "create role reader --verb=get --resource=pods",
        "create rolebinding reader --role=reader --user=u",
        "set subject rolebinding reader --user=v",
        "create service nodeport web --tcp=80",
        "set selector service web app=web",
        "run one --image=nginx",
        &format!("apply -f {}", node.display()),
        "cordon n1",
        "uncordon n1",
        "taint node n1 a=b:NoSchedule",
        "drain n1 --force --timeout=20s",
        "get deploy -o name",
        "get deploy -o custom-columns=NAME:.metadata.name,WANTED:.spec.replicas",
        "get deploy -o go-template={{range.items}}{{.metadata.name}}{{end}}",
        "get cm --sort-by=.metadata.name --show-labels",
        "create configmap none --from-literal=a=b --dry-run=server -o jsonpath={.data.a}",
        "delete deploy,job --all -o name",
    ] {
        outputs.push(cluster.kubectl(arguments).await.trim().to_owned());
    }
    expect![[r#"
        deployment.apps/web created
        horizontalpodautoscaler.autoscaling/web autoscaled
        deployment.apps/web paused
        deployment.apps/web resumed
        deployment.apps/web restarted
        deployment.apps/web env updated
        deployment.apps/web resource requirements updated
        deployment.apps/web serviceaccount updated
        cronjob.batch/nightly created
        job.batch/now created
        poddisruptionbudget.policy/web created
        resourcequota/small created
        priorityclass.scheduling.k8s.io/high created
        role.rbac.authorization.k8s.io/reader created
        rolebinding.rbac.authorization.k8s.io/reader created
        rolebinding.rbac.authorization.k8s.io/reader subjects updated
        service/web created
        service/web selector updated
        pod/one created
        node/n1 created
        node/n1 cordoned
        node/n1 uncordoned
        node/n1 tainted
        node/n1 cordoned
        node/n1 drained
        deployment.apps/web
        NAME   WANTED
        web    2
        web
        No resources found in default namespace.
        b
        deployment.apps/web
        job.batch/now"#]]
    .assert_eq(&outputs.join("\n"));
    // The earlier form of `kubectl explain` reads OpenAPI v2 in protobuf.
    let field = "horizontalpodautoscaler.spec.minReplicas";
    let explain = format!("explain {field} --output=plaintext-openapiv2");
    let explained = cluster.kubectl(&explain).await;
    assert!(explained.contains("minReplicas <integer>"), "{explained}");
    // The exit code of `diff` indicates whether an apply would change anything.
    let web = cluster.folder.path().join("web.yaml");
    let text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web, namespace: default}\ndata: {a: b}\n";
    std::fs::write(&web, text).unwrap();
    let apply = format!("apply -f {}", web.display());
    cluster.kubectl(&apply).await;
    let diff = format!("diff -f {}", web.display());
    assert_eq!(cluster.kubectl(&diff).await, "");
    std::fs::write(&web, text.replace("a: b", "a: c")).unwrap();
    let (is_same, changes) = cluster.output(&diff).await;
    assert!(!is_same && changes.contains("+  a: c"), "{changes}");
    cluster
        .kubectl(&format!("replace -f {}", web.display()))
        .await;
    assert_eq!(cluster.kubectl(&diff).await, "");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_are_reported_before_anything_is_written() {
    let cluster = Cluster::start().await;
    let path = cluster.folder.path().join("typo.yaml");
    std::fs::write(
        &path,
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: typo}\ndate: {a: b}\n",
    )
    .unwrap();
    let (succeeded, text) = cluster
        .output(&format!("apply -f {}", path.display()))
        .await;
    assert!(
        !succeeded && text.contains("unknown field \"date\""),
        "{text}"
    );
    let (succeeded, text) = cluster.output("get configmap typo").await;
    assert!(!succeeded && text.contains("NotFound"), "{text}");
    let (succeeded, text) = cluster.output("get things").await;
    assert!(
        !succeeded && text.contains("the server doesn't have a resource type \"things\""),
        "{text}"
    );
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_token_is_refused() {
    let cluster = Cluster::start().await;
    let (succeeded, text) = cluster.output("get pods --token=wrong").await;
    assert!(!succeeded && text.contains("must be logged in"), "{text}");
    cluster.stop().await;
}

#[tokio::test]
async fn addresses_are_checked_before_anything_is_served() {
    let api = Api::new().await;
    let serve = |addr: &str| {
        let options = ServeOptions {
            addr: addr.parse().unwrap(),
            token: None,
        };
        let server = api.server.clone();
        async move {
            server
                .serve(options, std::future::pending())
                .await
                .map(|(endpoint, _)| endpoint)
        }
    };
    assert!(
        serve("0.0.0.0:0")
            .await
            .unwrap_err()
            .to_string()
            .contains("not a loopback address")
    );
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let error = serve(&taken.local_addr().unwrap().to_string())
        .await
        .unwrap_err()
        .to_string();
    assert!(error.contains("is in use by another program"), "{error}");
    let (first, second) = (
        serve("127.0.0.1:0").await.unwrap(),
        serve("127.0.0.1:0").await.unwrap(),
    );
    assert_eq!((first.ca_pem, first.token), (second.ca_pem, second.token));
}
