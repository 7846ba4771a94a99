//! The commands that inspect and control Configurators, and how they find the cluster.

use std::fs;
use std::process::Command;

use anyhow::Result;
use configurator_tests::endpoint;
use configurator_tests::program::{Program, WAIT_TIMEOUT, target_path, until};
use expect_test::expect;
use kube::config::Kubeconfig;
use regex::Regex;
use serde_json::{Value, json};

use crate::kubectl::Cluster;
use crate::pod_logs::http_response;
use crate::sandbox::Sandbox;

/// A ClusterConfigurator that reads the ConfigMap `source` for the Pod `web-1`. It fails until `source` exists.
pub const READER: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: reader}
spec:
  watch: {apiVersion: v1, kind: Pod, fieldSelector: metadata.name=web-1}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  retry: {maxAttempts: 1}
  parameters: {root: {requests: [{name: read, getConfigMap: source}]}}
  capabilities: {kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [shop], verbs: [get]}]}
"#;

/// A namespaced Configurator. It is suspended, because the tests only look it up.
const TENANT: &str = r"
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: reader, namespace: shop}
spec:
  suspend: true
  watch: {apiVersion: v1, kind: Pod}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
";

fn start(manifests: &[&str]) -> Result<Cluster> {
    let sandbox = Sandbox::new()?;
    sandbox.write("reader.yaml", &manifests.join("---"))?;
    Cluster::start_in(sandbox, "-f shop.yaml -f reader.yaml")
}

/// Returns the program with a home folder and a module cache of its own, and without a cluster from the environment.
fn isolated_program(sandbox: &Sandbox, line: &str) -> Program {
    let (command, arguments) = line.split_once(' ').unwrap_or((line, ""));
    let program = sandbox
        .program(command, arguments)
        .env("HOME", sandbox.folder());
    let ambient = ["KUBECONFIG", "KUBERNETES_SERVICE_HOST", "XDG_CACHE_HOME"];
    ambient.into_iter().fold(program, Program::without_env)
}

fn run(cluster: &Cluster, line: &str) -> Program {
    isolated_program(&cluster.sandbox, line).env("KUBECONFIG", "kubeconfig")
}

/// Runs a command, and ignores its warnings. They begin whenever the host has reported the failure of [`READER`].
fn stdout(program: Program) -> Result<String> {
    let output = program.output()?;
    anyhow::ensure!(output.status.success(), "it failed: {output:?}");
    Ok(String::from_utf8(output.stdout)?)
}

/// Runs a command until its output contains a text.
fn until_printed(cluster: &Cluster, line: &str, part: &str) -> Result<String> {
    until(part, WAIT_TIMEOUT, || {
        let printed = run(cluster, line).succeeds()?;
        anyhow::Ok(printed.contains(part).then_some(printed))
    })
}

/// Masks times and digests, and removes the padding that depends on them.
fn normalize(text: &str) -> String {
    let masks = [
        (r"\d{4}-\S+Z", "TIME"),
        (r"sha256:\w+|\b[0-9a-f]{12}\b", "DIGEST"),
        (" {2,}", "  "),
    ];
    masks
        .into_iter()
        .fold(text.to_owned(), |text, (pattern, mask)| {
            Regex::new(pattern)
                .unwrap()
                .replace_all(&text, mask)
                .into_owned()
        })
}

#[test]
fn an_operator_finds_a_failed_object_and_retries_it() -> Result<()> {
    let cluster = start(&[READER])?;
    until_printed(&cluster, "status reader", "(1 failed")?;
    let status = until_printed(&cluster, "status reader", "shop/web-1")?;
    // The conditions change independently of the failure.
    let sections = Vec::from_iter(
        status
            .split("\n\n")
            .filter(|text| !text.starts_with("CONDITION")),
    );
    expect![[r#"
        ClusterConfigurator reader
        Objects:  1 (1 failed, 0 delayed)
        Module:  DIGEST

        FAILED  FAULT  REQUEST  ATTEMPTS  MESSAGE
        shop/web-1  RetryExceedLimit  read  1  still failing after 1 attempt: ResourceNotFound: get configmaps shop/source: configmaps "source" not found (NotFound)

        After you fix the cause, run `configurator retry reader`.
    "#]].assert_eq(&normalize(&sections.join("\n\n")));
    expect![[r#"
        TIME  TYPE  REASON  OBJECT  MESSAGE
        TIME  Warning  RetryExceedLimitError  Pod shop/web-1  still failing after 1 attempt: ResourceNotFound: get configmaps shop/source: configmaps "source" not found (NotFound)
    "#]].assert_eq(&normalize(&until_printed(
        &cluster,
        "events reader --warnings",
        "web-1",
    )?));

    cluster.kubectl("create configmap source -n shop")?;
    expect![[r#"
        ✓ reader: retry requested
    "#]]
    .assert_eq(&run(&cluster, "retry reader").succeeds()?);
    until_printed(&cluster, "status reader", "(0 failed")?;
    Ok(())
}

#[test]
fn suspend_and_resume_report_the_previous_state() -> Result<()> {
    let cluster = start(&[READER])?;
    let mut lines = run(&cluster, "suspend reader").succeeds()?;
    until_printed(&cluster, "get", "Suspended")?;
    lines += &normalize(
        &stdout(run(&cluster, "get"))?
            .lines()
            .map(|line| Vec::from_iter(line.split_whitespace().take(4)).join(" ") + "\n")
            .collect::<String>(),
    );
    lines += &run(&cluster, "suspend reader").succeeds()?;
    lines += &run(&cluster, "retry reader").fails()?;
    lines += &run(&cluster, "resume reader").succeeds()?;
    lines += &run(&cluster, "resume reader").succeeds()?;
    expect![[r#"
        ✓ reader: suspended
        NAME WATCHES READY REASON
        reader Pod False Suspended
        ✓ reader: already suspended
        error: reader is suspended; run `configurator resume reader` first
        ✓ reader: resumed
        ✓ reader: not suspended
    "#]]
    .assert_eq(&lines);
    until_printed(&cluster, "status reader", "(1 failed")?;
    Ok(())
}

#[test]
fn namespaces_select_configurators_and_an_ambiguous_name_is_refused() -> Result<()> {
    let cluster = start(&[READER, TENANT])?;
    let mut lines = String::new();
    for line in ["get -o name", "get -o name -n shop", "get -o name -A"] {
        lines += &format!("{line}: {:?}\n", stdout(run(&cluster, line))?);
    }
    for line in [
        "status reader",
        "status /reader -n shop",
        "status shop/reader",
    ] {
        let printed = stdout(run(&cluster, line))?;
        lines += &format!("{line}: {}\n", printed.lines().next().unwrap());
    }
    for line in [
        "resume reader -n shop",
        "status other",
        "status shop/other",
        "status a/b/c",
    ] {
        lines += &format!("{line}: {}", run(&cluster, line).fails()?);
    }
    expect![[r#"
        get -o name: "reader\n"
        get -o name -n shop: "reader\nshop/reader\n"
        get -o name -A: "reader\nshop/reader\n"
        status reader: ClusterConfigurator reader
        status /reader -n shop: ClusterConfigurator reader
        status shop/reader: Configurator shop/reader
        resume reader -n shop: error: "reader" is ambiguous; write shop/reader for the Configurator, or /reader for the ClusterConfigurator
        status other: error: "other" not found in the namespace "default" or among the ClusterConfigurators; `configurator get -A` lists the Configurators
        status shop/other: error: "shop/other" not found; `configurator get -A` lists the Configurators
        status a/b/c: error: invalid Configurator name "a/b/c"; write NAME or NAMESPACE/NAME
    "#]].assert_eq(&lines);

    let json: Value = serde_json::from_str(&stdout(run(&cluster, "get -A -o json"))?)?;
    let yaml: Value = configurator_yaml::from_str(&stdout(run(&cluster, "get -A -o yaml"))?)?;
    for list in [json, yaml] {
        assert_eq!(list["items"][0]["kind"], "ClusterConfigurator");
        assert_eq!(list["items"][1]["spec"]["suspend"], true);
    }
    let json: Value = serde_json::from_str(&stdout(run(&cluster, "status reader -o json"))?)?;
    assert_eq!(json["kind"], "ClusterConfigurator");
    let yaml: Value =
        configurator_yaml::from_str(&stdout(run(&cluster, "status shop/reader -o yaml"))?)?;
    assert_eq!(yaml["kind"], "Configurator");
    Ok(())
}

#[test]
fn the_kubeconfig_is_found_like_kubectl_finds_it() -> Result<()> {
    let cluster = start(&[READER, TENANT])?;
    let sandbox = &cluster.sandbox;
    let get = |arguments: &str| isolated_program(sandbox, "get -o name").args(arguments);
    let mut lines = get("").fails()?;

    // A second file adds a context for the cluster and the user that the first file defines.
    let mut shop = Kubeconfig::from_yaml(&sandbox.read("kubeconfig")?)?;
    (shop.clusters, shop.auth_infos) = (Vec::new(), Vec::new());
    shop.current_context = Some("shop".into());
    shop.contexts[0].name = "shop".into();
    shop.contexts[0].context.as_mut().unwrap().namespace = Some("shop".into());
    sandbox.write("shop", &serde_json::to_string(&shop)?)?;
    fs::create_dir_all(sandbox.path(".kube"))?;
    fs::copy(sandbox.path("kubeconfig"), sandbox.path(".kube/config"))?;
    for (variable, arguments) in [
        ("", ""),
        ("missing:kubeconfig:shop", ""),
        ("shop:kubeconfig", ""),
        ("kubeconfig:shop", "--context shop"),
        ("shop:kubeconfig", "--namespace default"),
        ("shop", "--kubeconfig kubeconfig"),
    ] {
        let names = stdout(get(arguments).env("KUBECONFIG", variable))?;
        lines += &format!("KUBECONFIG={variable} {arguments}: {names:?}\n");
    }
    lines += &get("--context other").fails()?;
    lines += &get("--kubeconfig missing").fails()?;
    expect![[r#"
        error: no kubeconfig found, and this process does not run in a Pod; pass --kubeconfig or set KUBECONFIG
        KUBECONFIG= : "reader\n"
        KUBECONFIG=missing:kubeconfig:shop : "reader\n"
        KUBECONFIG=shop:kubeconfig : "reader\nshop/reader\n"
        KUBECONFIG=kubeconfig:shop --context shop: "reader\nshop/reader\n"
        KUBECONFIG=shop:kubeconfig --namespace default: "reader\n"
        KUBECONFIG=shop --kubeconfig kubeconfig: "reader\n"
        error: the kubeconfig has no context "other"; `kubectl config get-contexts` lists the contexts
        error: cannot read missing: No such file or directory (os error 2)
    "#]].assert_eq(&lines);
    Ok(())
}

#[test]
fn a_host_looks_up_its_context_only_in_the_kubeconfig_that_it_was_given() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write_kubeconfig("http://127.0.0.1:1")?;
    let host = || isolated_program(&sandbox, "run --until-settled --context other");
    let mut lines = host().args("--kubeconfig kubeconfig").fails()?;
    lines += &host().env("KUBECONFIG", "kubeconfig").fails()?;
    expect![[r#"
        error: the kubeconfig has no context "other"; `kubectl config get-contexts` lists the contexts
        error: --context requires a kubeconfig, and a host does not search for one; pass --kubeconfig
    "#]].assert_eq(&lines);
    Ok(())
}

#[test]
fn the_proxy_from_the_environment_applies_unless_no_proxy_names_the_server() -> Result<()> {
    let sandbox = Sandbox::new()?;
    for (no_proxy, expected) in [
        ("127.0.0.1", "GET http://0.0.0.0:"),
        ("other, 0.0.0.0/8", "GET /"),
    ] {
        // One listener is both the proxy and the server. Unlike a loopback address, 0.0.0.0 is not exempt from proxies.
        let server = crate::web::Server::start()?;
        sandbox.write_kubeconfig(&format!("http://0.0.0.0:{}", server.address.port()))?;
        let _command = isolated_program(&sandbox, "get --kubeconfig kubeconfig")
            .env("HTTP_PROXY", server.address.to_string())
            .env("NO_PROXY", no_proxy)
            .start()?;
        let head = server.next()?.head;
        assert!(head.starts_with(expected), "{head}");
    }
    Ok(())
}

#[test]
fn a_command_repeats_a_throttled_request() -> Result<()> {
    let (sandbox, server) = (Sandbox::new()?, crate::web::Server::start()?);
    sandbox.write_kubeconfig(&format!("http://{}", server.address))?;
    let _command = isolated_program(&sandbox, "get --kubeconfig kubeconfig").start()?;
    let mut heads = std::collections::BTreeSet::new();
    loop {
        let request = server.next()?;
        if !heads.insert(request.head.clone()) {
            return Ok(());
        }
        request.respond("429 Too Many Requests\r\nretry-after: 0")?;
    }
}

#[test]
fn doctor_explains_how_to_fix_each_problem() -> Result<()> {
    let cluster = start(&[READER])?;
    until_printed(&cluster, "get", "Running")?;
    let doctor = |program: Program| {
        let output = program.env("PATH", "").output()?;
        anyhow::Ok(format!(
            "{}{}\n",
            String::from_utf8(output.stdout)?,
            output.status
        ))
    };
    expect![[r#"
        ! cargo: not found; to build modules in Rust, install it and add it to PATH
        ! go: not found; to build modules in Go, install it and add it to PATH
        ! node: not found; to build modules in JavaScript or TypeScript, install it and add it to PATH
        ! python3: not found; to build modules in Python or C, install it and add it to PATH
        ! kubectl: not found; to fetch recordings, install it and add it to PATH
        ! interpreters: no module folder has javascript_interpreter.wasm; run `configurator build --builtin javascript`, which needs Node.js, or extract the whole archive of a release
        ! charts: no module folder has chart.wasm; run `configurator build --builtin chart`, which needs Go 1.27, or extract the whole archive of a release
        ✓ cache: 0 compiled modules
        ✓ cluster: Kubernetes v1.33.0+configurator
        ✓ clock: within 10 s of the API server
        ✓ resources: all configurator.dev CRDs are installed
        ✓ permissions: you can manage Configurators in the namespace "default"
        ✓ hosts: alive
        ✓ cluster permissions: you can manage ClusterConfigurators
        ✓ Pod permissions: you can read logs and fetch recordings in the namespace "configurator"
        exit status: 0
    "#]].assert_eq(&doctor(run(&cluster, "doctor"))?);
    cluster.kubectl(r#"patch crd flows.configurator.dev --type=merge --patch {"spec":{"names":{"categories":["old"]}}}"#)?;
    let printed = doctor(run(&cluster, "doctor"))?;
    assert!(
        printed.contains("! CRDs: the cluster has another version of flows.configurator.dev than")
            && printed.ends_with("exit status: 0\n"),
        "{printed}"
    );
    let problems = |program| {
        let printed = doctor(program)?;
        let lines = printed.split_inclusive('\n');
        anyhow::Ok(String::from_iter(
            lines.filter(|line| !line.starts_with(['✓', '!'])),
        ))
    };
    let mut lines = problems(isolated_program(&cluster.sandbox, "doctor"))?;
    lines += &problems(isolated_program(&cluster.sandbox, "doctor --no-cluster"))?;
    cluster.kubectl("delete crd commands.configurator.dev")?;
    lines += &problems(run(&cluster, "doctor"))?;
    expect![[r#"
        ✗ cluster: no kubeconfig found, and this process does not run in a Pod; pass --kubeconfig or set KUBECONFIG
        exit status: 1
        exit status: 0
        ✗ resources: the cluster does not serve commands; run `configurator crds | kubectl apply --server-side --force-conflicts -f -`
        exit status: 1
    "#]].assert_eq(&lines);
    let sandbox = cluster.kill()?;
    let printed = problems(isolated_program(&sandbox, "doctor --kubeconfig kubeconfig"))?;
    assert!(
        printed.ends_with("check the address and credentials in the kubeconfig\nexit status: 1\n"),
        "{printed}"
    );
    Ok(())
}

#[test]
fn doctor_lists_the_denied_permissions() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write_kubeconfig(&endpoint::serve_raw(|url| {
        let body = match url.contains("selfsubjectaccessreviews") {
            true => json!({"metadata": {}, "spec": {}, "status": {"allowed": false}}),
            false => json!({}),
        };
        Some(http_response(200, &body.to_string()))
    }))?;
    let line = "doctor --kubeconfig kubeconfig -n shop --host-namespace hosts";
    let printed = isolated_program(&sandbox, line).env("PATH", "").fails()?;
    let lines = printed.split_inclusive('\n');
    let lines = String::from_iter(lines.filter(|line| line.contains("permissions:")));
    expect![[r#"
        ✗ permissions: in the namespace "shop" you may not get configurators, list configurators, patch configurators, create commands, list objectsets, list events; ask for a Role that allows this, or pass --namespace
        ! cluster permissions: you may not get clusterconfigurators, list clusterconfigurators, patch clusterconfigurators; to manage ClusterConfigurators, ask for a ClusterRole that allows this
        ! Pod permissions: in the namespace "hosts" you may not list pods, get pods/log, create pods/exec; to read logs and fetch recordings, ask for a Role that allows this, or pass --host-namespace
    "#]].assert_eq(&lines);
    Ok(())
}

#[test]
fn doctor_prints_the_versions_of_installed_tools() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let doctor = Program::new("doctor").args("--no-cluster --module-cache");
    let printed = doctor.arg(sandbox.path("cache")).succeeds()?;
    for part in [
        "✓ cargo: cargo 1.",
        "✓ wasm32-unknown-unknown: rustc 1.",
        "✓ kubectl: Client Version",
    ] {
        assert!(printed.contains(part), "{printed}");
    }
    Ok(())
}

#[test]
fn kubectl_runs_the_program_as_a_plugin() -> Result<()> {
    let cluster = start(&[READER])?;
    std::os::unix::fs::symlink(
        target_path("configurator"),
        cluster.sandbox.path("kubectl-configurator"),
    )?;
    let path = format!(
        "{}:{}",
        cluster.sandbox.folder().display(),
        std::env::var("PATH")?
    );
    let printed = |arguments| {
        let output = cluster
            .command(arguments)
            .env("PATH", &path)
            .env("NO_COLOR", "1")
            .output()?;
        anyhow::Ok(String::from_utf8(output.stdout)?)
    };
    assert_eq!(printed("configurator get -o name")?, "reader\n");
    assert!(printed("configurator get --help")?.contains("Usage: kubectl configurator get"));
    Ok(())
}

#[test]
fn bash_completes_commands_and_each_command_has_a_manual_page() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write(
        "completion",
        &sandbox.program("completion", "bash").succeeds()?,
    )?;
    let script = "source ./completion; COMP_WORDS=(configurator sus); COMP_CWORD=1; _configurator configurator sus configurator; echo $COMPREPLY";
    let output = Command::new("bash")
        .args(["-c", script])
        .current_dir(sandbox.folder())
        .output()?;
    assert_eq!(String::from_utf8(output.stdout)?, "suspend\n");

    sandbox.program("man", "man1").succeeds()?;
    assert!(
        sandbox
            .read("man1/configurator-flow-list.1")?
            .contains("unfinished")
    );
    Ok(())
}

#[test]
fn flows_are_listed_with_permissions_in_only_one_namespace() -> Result<()> {
    let server = endpoint::serve_raw(|url| {
        let (status, body) = match url.contains("/namespaces/shop/") {
            true => (200, json!({"metadata": {}, "items": []})),
            false => (
                403,
                json!({"status": "Failure", "code": 403, "message": format!("{url} is forbidden")}),
            ),
        };
        Some(http_response(status, &body.to_string()))
    });
    let sandbox = Sandbox::new()?;
    sandbox.write_kubeconfig(&server)?;
    let list = |scope| {
        isolated_program(
            &sandbox,
            &format!("flow list --kubeconfig kubeconfig {scope}"),
        )
    };
    list("-n shop").succeeds()?;
    expect![[r#"
        warning: /apis/configurator.dev/v1alpha1/clusterconfigurators? is forbidden
        error: cannot read the Configurators: /apis/configurator.dev/v1alpha1/configurators? is forbidden
    "#]].assert_eq(&list("-A").fails()?);
    Ok(())
}
