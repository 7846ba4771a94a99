//! Converts and runs Chainsaw's own examples.

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::program::Program;
use expect_test::{Expect, expect};
use k8s_openapi::api::core::v1::Node;
use kube::Api;

use crate::testplane::cluster::Cluster;
use crate::testplane::program::{Folder, masked_output};
use crate::testplane::scene::parse;

/// A stand-in for CoreDNS. The examples expect a `kind` cluster, with its DNS server and one Node.
const DNS: &str = r#"
apiVersion: apps/v1
kind: Deployment
metadata: {name: coredns, namespace: kube-system, labels: {k8s-app: kube-dns}}
spec:
  selector: {matchLabels: {k8s-app: kube-dns}}
  template:
    metadata: {labels: {k8s-app: kube-dns}}
    spec: {containers: [{name: coredns, image: coredns, securityContext: {readOnlyRootFilesystem: true}}]}
"#;

fn examples(folder: &Folder) -> Program {
    let data = guests::cache().unwrap().join("chainsaw/source/testdata");
    assert!(
        data.is_dir(),
        "{} is missing: run `cargo xtask test --full upstream`",
        data.display()
    );
    folder.write_objects("dns.yaml", [parse(DNS)]);
    let data = data.display();
    let settings = format!("--config {data}/e2e/config.yaml --values {data}/e2e/values.yaml");
    folder.program(&format!("test convert {data}/e2e/examples {data}/kuttl {settings} -o out --run --setup dns.yaml --parallel 4"))
}

/// Compares the lines in alphabetical order, because the tests run concurrently.
#[track_caller]
fn check(program: Program, expected: Expect) {
    let printed = masked_output(program);
    let mut lines = Vec::from_iter(printed.lines().map(|line| format!("{line}\n")));
    lines.sort();
    expected.assert_eq(&lines.concat());
}

fn expected_verdicts() -> Expect {
    expect![[r#"
        - apply-outputs is refused: it runs a shell command
        - apply-outputs-2 is refused: it runs a shell command
        - basic is refused: it runs a shell command
        - command-output is refused: it runs a shell command
        - dynamic-clusters is refused: it runs a shell command
        - finally is refused: it runs a shell command
        - k8s-server-version is refused: it runs a shell command
        - kuttl is refused: it runs a shell command
        - metrics-decode is refused: it runs a shell command
        - negative-testing-script is refused: it runs a shell command
        - outputs is refused: it runs a shell command
        - proxy is refused: it uses the proxy of the API server
        - scenarios is refused: it runs a shell command
        - script-env is refused: it runs a shell command
        - test-info is refused: it runs a shell command
        - timeout is refused: it runs a shell command
        44 found, 28 converted, 16 refused, 28 passed
        exit status: 0
        ✓ array-assertion TIME
        ✓ assertion-tree TIME
        ✓ bindings TIME
        ✓ catch TIME
        ✓ cel TIME
        ✓ delete TIME
        ✓ delete-2 TIME
        ✓ deployment TIME
        ✓ field-validation TIME
        ✓ inline TIME
        ✓ jmespath-label-condition TIME
        ✓ list TIME
        ✓ namespace-template TIME
        ✓ namespace-template-config TIME
        ✓ negative-testing-resource TIME
        ✓ non-resource-assertion TIME
        ✓ orphan TIME
        ✓ patch TIME
        ✓ quick-start TIME
        ✓ sleep TIME
        ✓ step-template TIME
        ✓ step-template-bindings TIME
        ✓ template TIME
        ✓ update TIME
        ✓ update-crd TIME
        ✓ values TIME
        ✓ wait TIME
        ✓ yaml-anchors TIME
    "#]]
}

#[test]
fn every_example_without_a_shell_or_a_proxy_passes_on_the_embedded_api() {
    check(
        examples(&Folder::new()).args("--on embedded --nodes 1"),
        expected_verdicts(),
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_example_without_a_shell_or_a_proxy_passes_on_a_cluster() -> Result<()> {
    let cluster = Cluster::start(&[]).await?;
    for node in ["node-1", "node-2"] {
        Api::<Node>::all(cluster.client.clone())
            .delete(node, &Default::default())
            .await?;
    }
    check(
        cluster.target(examples(&Folder::new())),
        expected_verdicts(),
    );
    Ok(())
}

#[test]
fn an_assertion_that_does_not_hold_fails_after_its_conversion() {
    let folder = Folder::new();
    let widget = "$Widget, metadata: {name: w}";
    let operations = [
        ("field", "assert: {resource: {WIDGET, spec: {size: 4}}}"),
        (
            "length-of-list",
            "assert: {resource: {WIDGET, spec: {ports: [80]}}}",
        ),
        (
            "order-of-list",
            "assert: {resource: {WIDGET, spec: {ports: [81, 80]}}}",
        ),
        (
            "expression",
            "assert: {resource: {WIDGET, spec: {(size > `3`): true}}}",
        ),
        (
            "each-item",
            "assert: {resource: {WIDGET, spec: {~.(ports): 80}}}",
        ),
        (
            "absent-field",
            "assert: {resource: {WIDGET, spec: {ports: [80, 81], size: null}}}",
        ),
        (
            "other-labels",
            "assert: {resource: {$Widget, metadata: {labels: {app: db}}}}",
        ),
        ("constant", "assert: {resource: {($namespace): other}}"),
        (
            "listing",
            "assert: {resource: {\"(x_k8s_list($client, 'v1', 'Node'))\": {(length(items)): 1}}}",
        ),
        (
            "error",
            "error: {resource: {WIDGET, spec: {ports: [80, 81]}}}",
        ),
        (
            "accepted",
            "patch: {resource: {WIDGET}, expect: [{check: {($error != null): true}}]}",
        ),
        (
            "wait",
            "wait: {$Widget, name: w, for: {jsonPath: {path: '{.spec.size}', value: '4'}}}",
        ),
    ];
    for (name, operation) in operations {
        let apply = "apply: {resource: {WIDGET, spec: {size: 3, ports: [80, 81]}}}";
        let test = format!(
            "{{kind: Test, spec: {{timeouts: {{assert: 1s, error: 1s, wait: 1s}}, steps: [{{try: [{{{apply}}}, {{{operation}}}]}}]}}}}"
        );
        folder.write(
            &format!("in/{name}/chainsaw-test.yaml"),
            &parse(&test.replace("WIDGET", widget)).to_string(),
        );
    }
    folder.write("widget.yaml", crate::testplane::scene::WIDGET);
    let program = folder
        .program("test convert in -o out --run --setup widget.yaml --no-workloads --parallel 1");
    let printed = masked_output(program);
    let lines = printed.lines().filter(|line| !line.contains(" it with"));
    expect![[r#"
        ✗ absent-field TIME
          Failed: 2-assert: CEL: Widget w: the expression is false: size(object["spec"]["ports"]) == 2 && object["spec"]["ports"][0] == 80 && object["spec"]["ports"][1] == 81 && object["spec"]["size"] == null
        ✗ accepted TIME
          Failed: 2-patch: the API accepted Widget w
        ✗ constant TIME
          Failed: 2-assert: CEL: the expression is false: (("test-constant") == "other")
        ✗ each-item TIME
          Failed: 2-assert: CEL: Widget w: the expression is false: object["spec"][?"ports"].orValue(null) != null && (type(object["spec"][?"ports"].orValue(null)) == map ? object["spec"][?"ports"].orValue(null) : lists.range(size(object["spec"][?"ports"].orValue(null)))).…
        ✗ error TIME
          Failed: 2-error: CEL: Widget w: the expression is true: size(object["spec"]["ports"]) == 2 && object["spec"]["ports"][0] == 80 && object["spec"]["ports"][1] == 81
        ✗ expression TIME
          Failed: 2-assert: CEL: Widget w: the expression is false: (object["spec"][?"size"].orValue(null) > (3)) == true
        ✗ field TIME
          Failed: 2-assert: Partial: Widget w: .spec.size is 3, expected 4
        ✗ length-of-list TIME
          Failed: 2-assert: CEL: Widget w: the expression is false: size(object["spec"]["ports"]) == 1 && object["spec"]["ports"][0] == 80
        ✗ listing TIME
          Failed: 2-assert: CEL: the expression is false: (size({"items": objects}[?"items"].orValue(null)) == 1)
        ✗ order-of-list TIME
          Failed: 2-assert: CEL: Widget w: the expression is false: size(object["spec"]["ports"]) == 2 && object["spec"]["ports"][0] == 81 && object["spec"]["ports"][1] == 80
        ✗ other-labels TIME
          Failed: 2-assert: Partial: Widget {app=db} does not exist
        ✗ wait TIME
          Failed: 2-wait: JSONPath: Widget w: {.spec.size} selects [3], expected 4
        12 found, 12 converted, 0 refused, 0 passed, 12 failed
        exit status: 1
    "#]].assert_eq(&String::from_iter(lines.map(|line| format!("{line}\n"))));
}

#[test]
fn the_steps_of_kuttl_are_converted_in_the_order_of_their_numbers() {
    let folder = Folder::new();
    let map = |data| parse(&format!("{{$Map, metadata: {{name: a}}, data: {data}}}")).to_string();
    folder.write("in/2-create.yaml", &map("{first: x}"));
    folder.write("in/10-update.yaml", &map("{second: x}"));
    folder.write("in/10-assert.yaml", &map("{first: x, second: x}"));
    folder.write("in/11-errors.yaml", &map("{}"));
    folder.write("in/11-remove.yaml", "{apiVersion: kuttl.dev/v1beta1, kind: TestStep, delete: [{apiVersion: v1, kind: ConfigMap, name: a}]}");
    check(
        folder.program("test convert in -o out --run --no-workloads"),
        expect![[r#"
            1 found, 1 converted, 0 refused, 1 passed
            exit status: 0
            ✓ in TIME
        "#]],
    );
    expect![[r#"
        apiVersion: v1
        kind: Namespace
        metadata:
          name: test-in
        ---
        apiVersion: infra.testplane.io/v1alpha1
        kind: IntegrationTest
        metadata:
          labels: {}
          name: in
          namespace: test-in
        spec:
          cleanup:
            policy: Always
          steps:
          - name: 1-apply
            resource:
              action: ApplyOrPatch
              manifest:
                apiVersion: v1
                data:
                  first: x
                kind: ConfigMap
                metadata:
                  name: a
            skipConvergence: true
            timeoutSeconds: 30
          - name: 2-apply
            resource:
              action: ApplyOrPatch
              manifest:
                apiVersion: v1
                data:
                  second: x
                kind: ConfigMap
                metadata:
                  name: a
            skipConvergence: true
            timeoutSeconds: 30
          - expectations:
              allOf:
              - function: Partial
                params:
                  object:
                    data:
                      first: x
                      second: x
                quantifier: Any
                resource:
                  apiVersion: v1
                  kind: ConfigMap
                  name: a
            name: 3-assert
            timeoutSeconds: 30
          - name: 4-delete
            resource:
              action: Delete
              manifest:
                apiVersion: v1
                kind: ConfigMap
                metadata:
                  name: a
            timeoutSeconds: 30
          - expectations:
              allOf:
              - function: Partial
                params:
                  object:
                    data: {}
                quantifier: None
                resource:
                  apiVersion: v1
                  kind: ConfigMap
                  name: a
            name: 5-error
            timeoutSeconds: 30
    "#]]
    .assert_eq(&folder.read("out/in.yaml"));
}
