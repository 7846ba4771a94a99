//! `configurator flow`: inspecting machines and sending Commands to them.

use anyhow::Result;
use configurator_tests::program::{Running, WAIT_TIMEOUT, until};
use configurator_tests::proxy::{ConnectionMode, Proxy};
use expect_test::{Expect, expect};
use kube::config::Kubeconfig;

use crate::sandbox::Sandbox;

const MACHINE: &str = r#"
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: moves.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {plural: moves, singular: move, kind: Move}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
          status:
            type: object
            properties:
              phase: {type: string}
              state: {type: object, x-kubernetes-preserve-unknown-fields: true}
              memento: {type: string}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: moves}
spec:
  watch: {apiVersion: example.org/v1, kind: Move}
  module: {file: scripted.wasm}
  machine:
    phases:
    - name: PreFlight
      view: CheckList
      onDone: InFlight
      parallel:
      - {name: account, description: The key belongs to the account, handler: root}
      - {name: network, parallel: [{name: vpc, handler: root}, {name: subnets, handler: root}]}
    - name: InFlight
      onDone: Succeeded
      onError: Interrupted
      flow: move
    - {name: Interrupted, stable: true}
    - {name: Succeeded, terminal: true}
    errorCodes:
      BUSY: {guidance: "Detach the interface in the **console**.\nThen resume."}
---
apiVersion: example.org/v1
kind: Move
metadata: {name: web, namespace: default}
"#;

/// A bare flow definition, without a resource around it.
const FLOW: &str = r#"
flowName: move
recoverFromFirstStep: false
steps:
- className: root
  stepName: pause
  parameters: {scripts: [{wait: {signals: [confirmed]}, progress: [25, "waits for a person"]}, {}]}
- className: root
  stepName: attach
  parameters: {script: {fail: {message: it is attached elsewhere, code: BUSY}}}
- className: root
  stepName: clean-up
"#;

struct Host {
    sandbox: Sandbox,
    _running: Running,
}

impl Host {
    fn start(machine: &str) -> Result<Self> {
        let sandbox = Sandbox::new()?;
        sandbox.write("moves.yaml", machine)?;
        sandbox.write("flow.yaml", FLOW)?;
        let running = sandbox
            .host("--listen 127.0.0.1:0 -f moves.yaml -f flow.yaml")
            .start()?;
        running.until_printed("the API is served")?;
        let kubeconfig = sandbox
            .program("kubeconfig", "--data-dir data")
            .succeeds()?;
        sandbox.write("kubeconfig", &kubeconfig)?;
        Ok(Self {
            sandbox,
            _running: running,
        })
    }

    fn flow(&self, arguments: &str) -> Result<String> {
        let program = self.sandbox.program("flow", "--kubeconfig kubeconfig");
        program.args(arguments).env("USER", "ann").succeeds()
    }

    fn flow_fails(&self, arguments: &str) -> Result<String> {
        let program = self.sandbox.program("flow", "--kubeconfig kubeconfig");
        program.args(arguments).env("USER", "ann").fails()
    }

    fn until_listed(&self, part: &str) -> Result<String> {
        until(part, WAIT_TIMEOUT, || {
            // Listing fails until the CRDs exist.
            let listed = self.flow("list").unwrap_or_default();
            Ok::<_, anyhow::Error>(listed.contains(part).then_some(listed))
        })
    }
}

#[track_caller]
fn check(text: &str, expected: Expect) {
    expected.assert_eq(&mask_times(text));
}

/// Replaces the durations and timestamps in a text with placeholders.
fn mask_times(text: &str) -> String {
    let mut words: Vec<String> = Vec::new();
    let mut lines = Vec::new();
    for line in text.lines() {
        words.clear();
        let mut parts = line.split(' ').peekable();
        while let Some(word) = parts.next() {
            let is_number = word.parse::<f64>().is_ok();
            let unit = parts.peek().copied().unwrap_or_default();
            let unit = unit.trim_end_matches(',').trim_end_matches(':');
            if is_number && matches!(unit, "ms" | "s" | "min" | "h" | "d") {
                let unit = parts.next().unwrap_or_default();
                words.push(
                    unit.replace(|letter: char| letter.is_ascii_alphabetic(), "")
                        .to_owned()
                        + "TIME",
                );
            } else if word.len() > 20 && word.contains('T') && word.starts_with("20") {
                words.push("THEN".to_owned());
            } else {
                words.push(word.to_owned());
            }
        }
        lines.push(words.join(" "));
    }
    lines.join("\n") + "\n"
}

#[test]
fn a_user_can_inspect_and_control_a_machine() -> Result<()> {
    let host = Host::start(MACHINE)?;
    check(
        &host.until_listed("waits")?,
        expect![[r#"
        CONFIGURATOR  OBJECT       PHASE     AT
        moves         default/web  InFlight  pause waits, 25 %
    "#]],
    );
    check(
        &host.flow("show moves web")?,
        expect![[r#"
        Move default/web
        ✓ PreFlight  TIME
          ✓ account The key belongs to the account  TIME
          ✓ network  TIME
            ✓ vpc  TIME
            ✓ subnets  TIME
        ▶ InFlight ◀  TIME
          ‖ pause  TIME · entry 2 · waits for signal confirmed
              █████░░░░░░░░░░░░░░░ 25 % waits for a person
          · attach
          · clean-up
    "#]],
    );
    check(
        &host.flow("signal moves default/web confirmed --data {\"ticket\":1}")?,
        expect![[r#"
            ✓ Signal default/web
        "#]],
    );
    check(
        &host.until_listed("failed")?,
        expect![[r#"
        CONFIGURATOR  OBJECT       PHASE        AT
        moves         default/web  Interrupted  attach failed
    "#]],
    );
    let shown = host
        .sandbox
        .program("show", "--kubeconfig kubeconfig moves web")
        .succeeds()?;
    check(
        &shown,
        expect![[r#"
        Move default/web
        ✓ PreFlight  TIME
          ✓ account The key belongs to the account  TIME
          ✓ network  TIME
            ✓ vpc  TIME
            ✓ subnets  TIME
        ✗ InFlight  TIME
          ✓ pause  TIME · entry 2
          ✗ attach  TIME · consecutive failures: 1
              it is attached elsewhere (BUSY)
              │ Detach the interface in the **console**.
              │ Then resume.
          · clean-up
        Interrupted ◀
        InFlight was interrupted and can be resumed
        history
          ✗ move in InFlight, THEN :TIME it is attached elsewhere
    "#]],
    );
    check(
        &host.flow("list moves --unfinished")?,
        expect![[r#"
        CONFIGURATOR  OBJECT       PHASE        AT
        moves         default/web  Interrupted  attach failed
    "#]],
    );
    check(
        &host.flow_fails("cancel moves web")?,
        expect![[r#"
        ✗ Cancel default/web: nothing is in progress
    "#]],
    );
    check(
        &host.flow("resume moves web --from first-step")?,
        expect![[r#"
            ✓ Resume default/web
        "#]],
    );
    host.until_listed("waits")?;
    check(
        &host.flow("cancel moves web")?,
        expect![[r#"
        ✓ Cancel default/web
    "#]],
    );
    check(
        &host.flow("restart moves web")?,
        expect![[r#"
        ✓ Restart default/web
    "#]],
    );
    host.until_listed("waits")?;
    check(
        &host.flow("skip moves web InFlight/pause --reason confirmed")?,
        expect![[r#"
            ✓ Skip default/web
        "#]],
    );
    host.until_listed("failed")?;
    check(
        &host.flow("skip moves web InFlight/attach --reason by-hand")?,
        expect![[r#"
            ✓ Skip default/web
        "#]],
    );
    check(
        &host.flow("resume moves web")?,
        expect![[r#"
        ✓ Resume default/web
    "#]],
    );
    host.until_listed("Succeeded")?;
    check(
        &host.flow("watch moves web")?,
        expect![[r#"
        Move default/web
        ✓ PreFlight  TIME
          ✓ account The key belongs to the account  TIME
          ✓ network  TIME
            ✓ vpc  TIME
            ✓ subnets  TIME
        ✓ InFlight  TIME
          ⤼ pause  TIME · entry 2
              skipped: confirmed; skipped by kubernetes-admin (unverified)
          ⤼ attach  TIME
              skipped: by-hand; skipped by kubernetes-admin (unverified)
          ✓ clean-up  TIME
        Succeeded (terminal) ◀
        history
          ✓ move in InFlight, THEN TIME
          ✗ move in InFlight, THEN :TIME it is attached elsewhere
          ✗ move in InFlight, THEN :TIME canceled by kubernetes-admin (unverified)
          ✗ move in InFlight, THEN :TIME it is attached elsewhere

    "#]],
    );
    assert_eq!(host.flow("list --unfinished")?.lines().count(), 1);
    check(
        &host.flow_fails("show moves gone")?,
        expect![[r#"
        error: there is no Move default/gone
    "#]],
    );
    check(
        &host.flow_fails("show others web")?,
        expect![[r#"
            error: "others" not found in the namespace "default" or among the ClusterConfigurators; `configurator get -A` lists the Configurators
        "#]],
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_continues_after_an_outage_of_the_api() -> Result<()> {
    let host = Host::start(MACHINE)?;
    host.until_listed("waits")?;
    let kubeconfig = host.sandbox.read("kubeconfig")?;
    let cluster = Kubeconfig::from_yaml(&kubeconfig)?.clusters.remove(0);
    let server = cluster.cluster.unwrap().server.unwrap();
    let proxy = Proxy::start_tcp(&server, 0).await?;
    host.sandbox
        .write("proxied", &kubeconfig.replace(&server, &proxy.url()))?;
    let watch = host
        .sandbox
        .program("flow", "--kubeconfig proxied watch moves web");
    let watch = watch.start()?;
    watch.until_printed("waits for a person")?;

    proxy.set_mode(ConnectionMode::Held);
    until("a warning", WAIT_TIMEOUT, || {
        proxy.disconnect();
        let has_warned = watch.stderr().contains("warning: cannot watch default/web");
        anyhow::Ok(has_warned.then_some(()))
    })?;
    host.flow("signal moves web confirmed")?;
    proxy.set_mode(ConnectionMode::Open);
    watch.until_printed("it is attached elsewhere")?;
    Ok(())
}

#[test]
fn watch_follows_a_state_in_a_config_map() -> Result<()> {
    let machine = MACHINE.replace("  machine:\n", "  machine:\n    state: {in: ConfigMap}\n");
    let host = Host::start(&machine)?;
    host.until_listed("waits")?;
    let arguments = "--kubeconfig kubeconfig watch moves web";
    let watch = host.sandbox.program("flow", arguments).start()?;
    watch.until_printed("waits for a person")?;
    host.flow("signal moves web confirmed")?;
    watch.until_printed("it is attached elsewhere")?;
    Ok(())
}
