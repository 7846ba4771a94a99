//! Runs kubectl against the API that the program serves. The tests need `kubectl` on the PATH.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_resource::ClusterConfigurator;
use configurator_tests::guests;
use configurator_tests::program::{Running, WAIT_TIMEOUT, target_path, until};
use expect_test::expect;
use kube::Client;
use kube::api::{Api, ListParams};
use kube::config::{AuthInfo, KubeConfigOptions, Kubeconfig};
use regex::Regex;

use crate::sandbox::Sandbox;

/// A host that serves its API, and a kubectl that uses the output of `configurator kubeconfig`.
pub struct Cluster {
    host: Running,
    pub sandbox: Sandbox,
}

impl Cluster {
    fn start(arguments: &str) -> Result<Self> {
        Self::start_in(Sandbox::new()?, arguments)
    }

    /// Starts a host in this folder.
    pub fn start_in(sandbox: Sandbox, arguments: &str) -> Result<Self> {
        let host = sandbox
            .host("--listen 127.0.0.1:0")
            .args(arguments)
            .start()?;
        // The host serves the API before it applies the files.
        let has_files = arguments.split_whitespace().any(|word| word == "-f");
        host.until_printed(if has_files {
            " applied"
        } else {
            "the API is served"
        })?;
        let kubeconfig = sandbox
            .program("kubeconfig", "--data-dir data")
            .succeeds()?;
        sandbox.write("kubeconfig", &kubeconfig)?;
        Ok(Self { host, sandbox })
    }

    /// Kills the host with SIGKILL, and returns its folder.
    pub fn kill(mut self) -> Result<Sandbox> {
        self.host.signal("KILL")?;
        self.host.wait_for_exit()?;
        Ok(self.sandbox)
    }

    /// Returns a kubectl command for this cluster.
    pub fn command(&self, arguments: &str) -> Command {
        self.tool(Path::new("kubectl"), arguments)
    }

    /// Returns a command for any client of this cluster.
    pub fn tool(&self, program: &Path, arguments: &str) -> Command {
        let mut command = Command::new(program);
        command
            .args(arguments.split_whitespace())
            .env("KUBECONFIG", "kubeconfig")
            // Enable `apply --prune --applyset`, which is not stable yet.
            .env("KUBECTL_APPLYSET", "true")
            .env("HOME", self.sandbox.folder())
            .current_dir(self.sandbox.folder())
            .stdin(Stdio::null());
        command
    }

    /// Runs kubectl and returns its output.
    pub fn kubectl(&self, arguments: &str) -> Result<String> {
        self.run_tool(Path::new("kubectl"), arguments)
    }

    /// Runs Helm and returns its output.
    pub fn helm(&self, arguments: &str) -> Result<String> {
        self.run_tool(&guests::cache()?.join("bin/helm"), arguments)
    }

    fn run_tool(&self, program: &Path, arguments: &str) -> Result<String> {
        let output = self.tool(program, arguments).output();
        let program = program.display();
        let output =
            output.with_context(|| format!("{program} is needed: `cargo xtask ci` installs it"))?;
        let stderr = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "{program} {arguments}: {stderr}; the host: {}{}",
            self.host.stdout(),
            self.host.stderr()
        );
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs kubectl, expecting failure, and returns its error.
    pub fn kubectl_fails(&self, arguments: &str) -> Result<String> {
        let output = self.command(arguments).output()?;
        ensure!(!output.status.success(), "kubectl {arguments}: {output:?}");
        Ok(String::from_utf8(output.stderr)?)
    }
}

/// Masks the ages in a table, and the digests, which change with each build of a module.
fn mask_ages(table: &str) -> String {
    let digests = Regex::new(r"\b[0-9a-f]{12}\b").unwrap();
    let table = digests.replace_all(table, "DIGEST      ");
    let lines = table.lines().map(|line| match line.rsplit_once(' ') {
        Some((rest, age)) if age.ends_with('s') => format!("{} AGE", rest.trim_end()),
        _ => line.to_owned(),
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn the_usual_commands_work_on_configurators() -> Result<()> {
    let cluster = Cluster::start("")?;
    assert_eq!(cluster.kubectl("get clusterconfigurators")?, "");
    expect![[r#"
        namespace/shop created
        pod/web-1 created
        pod/web-2 created
        clusterconfigurator.configurator.dev/pod-config created
    "#]]
    .assert_eq(&cluster.kubectl("apply -f shop.yaml -f pod-config.yaml")?);
    cluster.kubectl(
        "wait --for=condition=Bootstrapped clusterconfigurator/pod-config --timeout=30s",
    )?;
    cluster.kubectl("wait --for=condition=Ready clusterconfigurator/pod-config --timeout=30s")?;
    let counted = || {
        let counts =
            cluster.kubectl("get ccfgr pod-config -o jsonpath={.status.counts.objects}")?;
        Ok::<_, anyhow::Error>((counts == "2").then_some(()))
    };
    until("both Pods are counted", WAIT_TIMEOUT, counted)?;
    expect![[r#"
        NAME         WATCHES   MODE    MODULE         OBJECTS   FAILED   SUSPENDED   READY   REASON    AGE
        pod-config   Pod       Chain   DIGEST         2         0        false       True    Running AGE"#]]
    .assert_eq(&mask_ages(&cluster.kubectl("get ccfgr")?));
    expect![[r#"
        NAME                                              WATCHES   MODE    MODULE         OBJECTS   FAILED   SUSPENDED   READY   REASON    AGE
        clusterconfigurator.configurator.dev/pod-config   Pod       Chain   DIGEST         2         0        false       True    Running AGE"#]].assert_eq(&mask_ages(&cluster.kubectl("get cfgrs")?));
    let described = cluster.kubectl("describe clusterconfigurator pod-config")?;
    for part in [
        "Kind:         ClusterConfigurator",
        "Message:               runs start when objects change",
        "Message:               every object that existed at start has been processed",
        "Reason:                AsExpected",
        "Module Digest:        sha256:",
    ] {
        assert!(described.contains(part), "{part:?} is not in {described}");
    }
    expect![[r#"{"level":"high","region":"north"}"#]]
        .assert_eq(&cluster.kubectl("get configmap web-1-config -n shop -o jsonpath={.data}")?);
    expect![[r#"
        namespace/shop unchanged
        pod/web-1 unchanged
        pod/web-2 unchanged
        clusterconfigurator.configurator.dev/pod-config unchanged
    "#]]
    .assert_eq(&cluster.kubectl("apply -f shop.yaml -f pod-config.yaml")?);

    expect![[r#"
        clusterconfigurator.configurator.dev/pod-config labeled
    "#]]
    .assert_eq(&cluster.kubectl("label clusterconfigurator pod-config team=shop")?);
    expect!["pod-config   Pod   Chain   DIGEST         2     0     false   True   Running AGE"]
        .assert_eq(&mask_ages(
            &cluster.kubectl("get ccfgr -l team=shop --no-headers")?,
        ));
    cluster.kubectl(r#"patch ccfgr pod-config --type=merge -p {"spec":{"suspend":true}}"#)?;
    let ready = "{.status.conditions[?(@.type=='Ready')].reason}";
    let until_reason = |reason: &str| {
        cluster.kubectl(&format!(
            "wait ccfgr/pod-config --timeout=30s --for=jsonpath={ready}={reason}"
        ))
    };
    until_reason("Suspended")?;
    let mut edit = cluster.command("edit ccfgr pod-config");
    edit.env("KUBE_EDITOR", "sed -i 's/suspend: true/suspend: false/'");
    let edited = edit.output()?;
    expect![[r#"
        clusterconfigurator.configurator.dev/pod-config edited
    "#]]
    .assert_eq(&String::from_utf8(edited.stdout)?);
    until_reason("Running")?;
    let invalid_patch =
        r#"patch ccfgr pod-config --type=merge -p {"spec":{"chain":{"phases":[]}}}"#;
    expect![[r#"
        The ClusterConfigurator "pod-config" is invalid: spec.chain.phases: Invalid value: 0: spec.chain.phases in body should have at least 1 items
    "#]].assert_eq(&cluster.kubectl_fails(invalid_patch)?);
    Ok(())
}

#[test]
fn a_changed_manifest_is_applied_and_an_invalid_one_is_refused() -> Result<()> {
    let cluster = Cluster::start("")?;
    let manifest = cluster.sandbox.read("pod-config.yaml")?;
    let field = |name: &str| {
        cluster.kubectl(&format!(
            "get ccfgr pod-config -o jsonpath={{.spec.{name}}}"
        ))
    };
    for flags in ["", "--server-side --force-conflicts"] {
        let apply = format!("apply {flags} -f pod-config.yaml");
        cluster.sandbox.write("pod-config.yaml", &manifest)?;
        cluster.kubectl(&apply)?;
        assert_eq!(field("concurrency")?, "4", "apply {flags}");
        let changed = manifest.replace("spec:\n", "spec:\n  concurrency: 8\n");
        cluster.sandbox.write("pod-config.yaml", &changed)?;
        cluster.kubectl(&apply)?;
        assert_eq!(field("concurrency")?, "8", "apply {flags}");
        let typo = manifest.replace("  phases:", "  pases:");
        cluster.sandbox.write("pod-config.yaml", &typo)?;
        let refused = cluster.kubectl_fails(&apply)?;
        // A real server reports the same error, because it type-checks an apply before decoding it.
        let error = if flags.is_empty() {
            "strict decoding error: unknown field \"spec.chain.pases\", unknown field \"spec.deletion.pases\""
        } else {
            ".spec.chain.pases: field not declared in schema"
        };
        assert!(refused.contains(error), "apply {flags}: {refused}");
        cluster.kubectl("delete clusterconfigurator pod-config --timeout=30s")?;
    }
    Ok(())
}

#[test]
fn a_watch_shows_added_and_changed_objects() -> Result<()> {
    let cluster = Cluster::start("-f pod-config.yaml")?;
    cluster.kubectl("wait --for=condition=Ready ccfgr/pod-config --timeout=30s")?;
    let watching = Running::start(cluster.command("get ccfgr --watch"))?;
    // Ignore the padding, because column widths depend on the names in the table.
    let until_row = |words: &str| {
        watching.until_stdout(words, |text| {
            let table = mask_ages(text);
            let mut rows = table.lines().map(|row| {
                let words: Vec<&str> = row.split_whitespace().collect();
                words.join(" ")
            });
            rows.any(|row| row.starts_with(words))
        })
    };
    until_row("pod-config Pod Chain DIGEST 0 0 false True Running")?;
    let hello = guests::workspace().join("examples/rust-hello/configurator.yaml");
    std::fs::copy(hello, cluster.sandbox.path("hello.yaml"))?;
    cluster.kubectl("apply -f hello.yaml")?;
    until_row("rust-hello Namespace Chain DIGEST")?;
    cluster.kubectl(r#"patch ccfgr pod-config --type=merge -p {"spec":{"suspend":true}}"#)?;
    until_row("pod-config Pod Chain DIGEST 0 0 true False Suspended")?;
    Ok(())
}

#[test]
fn delete_waits_until_the_object_is_gone() -> Result<()> {
    let cluster = Cluster::start("-f pod-config.yaml -f shop.yaml")?;
    cluster.host.until_printed("processed all ")?;
    cluster.kubectl("get configmap web-1-config -n shop")?;
    let deleted = cluster.kubectl("delete pod web-1 -n shop --wait --timeout=30s")?;
    assert!(deleted.starts_with("pod \"web-1\" deleted"), "{deleted}");
    // Deleting the Pod also deletes the objects that the host created for it.
    cluster
        .host
        .until_printed("✓ pod-config shop/web-1 Deleted")?;
    cluster.kubectl("wait --for=delete configmap/web-1-config -n shop --timeout=30s")?;
    let deleted = cluster.kubectl("delete clusterconfigurator pod-config --wait --timeout=30s")?;
    assert!(deleted.contains("\"pod-config\" deleted"), "{deleted}");
    assert_eq!(cluster.kubectl("get clusterconfigurators")?, "");
    cluster.host.until_printed("■ pod-config is gone")?;
    Ok(())
}

#[test]
fn a_client_without_a_token_is_refused() -> Result<()> {
    let cluster = Cluster::start("")?;
    let refused = cluster.kubectl_fails("get clusterconfigurators --token=wrong")?;
    assert!(
        refused.contains("error: You must be logged in to the server"),
        "{refused}"
    );
    // Without a token, kubectl prompts for a user name. Other clients show the API's response.
    let kubeconfig = cluster.sandbox.read("kubeconfig")?;
    let mut kubeconfig = Kubeconfig::from_yaml(&kubeconfig)?;
    kubeconfig.auth_infos[0].auth_info = Some(AuthInfo::default());
    let runtime = tokio::runtime::Runtime::new()?;
    let response = runtime.block_on(async {
        let options = KubeConfigOptions::default();
        let config = kube::Config::from_custom_kubeconfig(kubeconfig, &options).await?;
        let api: Api<ClusterConfigurator> = Api::all(Client::try_from(config)?);
        Ok::<_, anyhow::Error>(api.list(&ListParams::default()).await)
    })?;
    match response {
        Err(kube::Error::Api(status)) => assert_eq!(
            (status.code, status.message.as_str()),
            (401, "Unauthorized")
        ),
        other => panic!("{other:?}"),
    }
    Ok(())
}

#[test]
fn a_kubeconfig_exists_once_a_host_has_served_the_api() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let kubeconfig = |arguments: &str| sandbox.program("kubeconfig", arguments);
    expect![[r#"
        error: no host has served the API from data yet; start one with `configurator run --data-dir data --listen 127.0.0.1:0`
    "#]].assert_eq(&kubeconfig("--data-dir data").fails()?);
    sandbox.settle()?;
    expect![[r#"
        error: no host has served the API from data yet; start one with `configurator run --data-dir data --listen 127.0.0.1:0`
    "#]].assert_eq(&kubeconfig("--data-dir data").fails()?);
    sandbox
        .host("--listen 127.0.0.1:0 --until-settled")
        .succeeds()?;
    let printed = kubeconfig("--data-dir data").succeeds()?;
    assert_eq!(
        kubeconfig("-o copy")
            .env("CONFIGURATOR_DATA_DIR", "data")
            .succeeds()?,
        ""
    );
    assert_eq!(sandbox.read("copy")?, printed);
    assert!(
        printed.starts_with("apiVersion: v1\nkind: Config\n"),
        "{printed}"
    );
    Ok(())
}

#[test]
fn the_definition_that_the_program_prints_is_applied_by_kubectl() -> Result<()> {
    let cluster = Cluster::start("")?;
    let printed = cluster.sandbox.program("crds", "").succeeds()?;
    cluster.sandbox.write("crds.yaml", &printed)?;
    expect![[r#"
        customresourcedefinition.apiextensions.k8s.io/configurators.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/clusterconfigurators.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/flows.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/clusterflows.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/commands.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/configuratorpolicies.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/objectsets.configurator.dev serverside-applied
    "#]].assert_eq(&cluster.kubectl("apply --server-side --force-conflicts -f crds.yaml")?);
    cluster.kubectl(
        "wait --for=condition=Established crd/clusterconfigurators.configurator.dev --timeout=30s",
    )?;
    let explained = cluster.kubectl("explain clusterconfigurator.spec.deletion.timeout")?;
    assert!(
        explained.contains("KIND:       ClusterConfigurator"),
        "{explained}"
    );
    Ok(())
}

/// A chart with a hook and a ConfigMap built from its values.
const CHART: [(&str, &str); 3] = [
    (
        "chart/Chart.yaml",
        "apiVersion: v2\nname: page\nversion: 1.0.0\n",
    ),
    (
        "chart/templates/page.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: page}\ndata: {text: {{ .Values.text }}}\n",
    ),
    (
        "chart/templates/hook.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: hook\n  annotations: {helm.sh/hook: post-install}\n",
    ),
];

#[test]
fn helm_installs_upgrades_rolls_back_and_uninstalls() -> Result<()> {
    let cluster = Cluster::start("")?;
    std::fs::create_dir_all(cluster.sandbox.folder().join("chart/templates"))?;
    for (file, text) in CHART {
        cluster.sandbox.write(file, text)?;
    }
    let text = || cluster.kubectl("get configmap page -o jsonpath={.data.text}");
    let namespace = "--namespace default";
    cluster.helm(&format!(
        "install page chart {namespace} --set text=first --wait --timeout 60s"
    ))?;
    assert_eq!(text()?, "first");
    cluster.kubectl("get configmap hook")?;
    cluster.helm(&format!(
        "upgrade page chart {namespace} --set text=second --wait --timeout 60s"
    ))?;
    assert_eq!(text()?, "second");
    cluster.helm(&format!("rollback page 1 {namespace} --wait --timeout 60s"))?;
    assert_eq!(text()?, "first");
    let history = cluster.helm(&format!("history page {namespace} -o json"))?;
    let history: Vec<serde_json::Value> = serde_json::from_str(&history)?;
    let states: Vec<_> = history.iter().map(|state| &state["status"]).collect();
    assert_eq!(states, ["superseded", "superseded", "deployed"]);
    cluster.helm(&format!("uninstall page {namespace} --wait --timeout 60s"))?;
    let remaining = cluster.kubectl("get configmap,secret -o name")?;
    assert_eq!(remaining, "configmap/hook\n");
    Ok(())
}

#[test]
fn a_kustomization_is_applied() -> Result<()> {
    let cluster = Cluster::start("")?;
    let sandbox = &cluster.sandbox;
    for folder in ["base", "overlay"] {
        std::fs::create_dir_all(sandbox.folder().join(folder))?;
    }
    sandbox.write(
        "base/kustomization.yaml",
        "resources: [page.yaml]\nconfigMapGenerator:\n- name: settings\n  literals: [color=blue]\n",
    )?;
    sandbox.write(
        "base/page.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: page}\ndata: {text: base}\n",
    )?;
    sandbox.write(
        "overlay/kustomization.yaml",
        "resources: [../base]\nnamePrefix: test-\npatches:\n- target: {kind: ConfigMap, name: page}\n  patch: '[{\"op\": \"replace\", \"path\": \"/data/text\", \"value\": \"overlay\"}]'\n",
    )?;
    cluster.kubectl("apply -k overlay")?;
    expect![[r#"
        configmap/test-page
        configmap/test-settings-747dfcb89d
    "#]]
    .assert_eq(&cluster.kubectl("get configmaps -o name")?);
    let text = cluster.kubectl("get configmap test-page -o jsonpath={.data.text}")?;
    assert_eq!(text, "overlay");
    cluster.kubectl("delete -k overlay")?;
    assert_eq!(cluster.kubectl("get configmaps -o name")?, "");
    Ok(())
}

#[test]
fn namespaces_have_the_default_objects_that_clients_wait_for() -> Result<()> {
    let cluster = Cluster::start("--namespace-defaults")?;
    cluster.kubectl("create namespace new")?;
    cluster.kubectl("wait --for=create serviceaccount/default -n new --timeout=60s")?;
    cluster.kubectl("wait --for=create configmap/kube-root-ca.crt -n new --timeout=60s")?;
    let certificate =
        cluster.kubectl(r"get configmap kube-root-ca.crt -n new -o jsonpath={.data.ca\.crt}")?;
    let kubeconfig = std::fs::read_to_string(cluster.sandbox.folder().join("kubeconfig"))?;
    let kubeconfig: Kubeconfig = configurator_yaml::from_str(&kubeconfig)?;
    let clusters = kubeconfig
        .clusters
        .into_iter()
        .filter_map(|named| named.cluster);
    let authority = clusters
        .filter_map(|cluster| cluster.certificate_authority_data)
        .next();
    let authority = authority.context("the kubeconfig has no certificate authority")?;
    assert_eq!(STANDARD.encode(certificate), authority);
    Ok(())
}

#[test]
fn the_example_for_a_shell_works() -> Result<()> {
    let page = std::fs::read_to_string(guests::workspace().join("docs/how-to/testing.md"))?;
    let example = page
        .split("```sh\n")
        .nth(1)
        .and_then(|rest| rest.split("```").next());
    let example = example.context("the page has no example")?;
    let sandbox = Sandbox::new()?;
    let program = target_path("configurator");
    let folder = program.parent().context("no parent folder")?.display();
    let path = std::env::var("PATH")?;
    // The trap ends the background job when the shell exits.
    sandbox.write(
        "example.sh",
        &format!("set -e\ntrap 'kill %1; wait' EXIT\n{example}"),
    )?;
    let output = Command::new("bash")
        .arg("example.sh")
        .env("PATH", format!("{folder}:{path}"))
        .env("HOME", sandbox.folder())
        .env(
            "XDG_CACHE_HOME",
            guests::cache()?.parent().context("no parent folder")?,
        )
        .current_dir(sandbox.folder())
        .output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{output:?}");
    assert!(printed.contains("deployment.apps/web created"), "{printed}");
    assert!(printed.contains("1/1"), "{printed}");
    Ok(())
}

#[test]
fn the_example_for_go_works() -> Result<()> {
    let folder = guests::workspace().join("tests/servers/controlplane/clients/example");
    let page = std::fs::read_to_string(guests::workspace().join("docs/how-to/testing.md"))?;
    let example = page
        .split("```")
        .find_map(|block| block.strip_prefix("go\n"));
    let without_whitespace = |text: &str| String::from_iter(text.split_whitespace());
    let source = std::fs::read_to_string(folder.join("example_test.go"))?;
    assert!(without_whitespace(&source).contains(&without_whitespace(
        example.context("the page has no example")?
    )));
    let cluster = Cluster::start("--namespace-defaults")?;
    let output = Command::new(guests::cache()?.join("controlplane/example"))
        .env("KUBECONFIG", cluster.sandbox.path("kubeconfig"))
        .output()?;
    ensure!(output.status.success(), "{output:?}");
    Ok(())
}
