//! A converted test means the same as its original, or the converter refuses it.

use expect_test::expect;
use serde_json::{Value, json};

use crate::testplane::program::{Folder, check, masked_output};
use crate::testplane::scene::{WIDGET, parse};

/// Returns a folder whose subfolder `in` has these files. A name without an extension is a chainsaw test, given by its spec.
fn folder(files: &str) -> Folder {
    let folder = Folder::new();
    let files = files.replace("$Kuttl", "apiVersion: kuttl.dev/v1beta1");
    for (name, content) in parse(&files).as_object().unwrap() {
        match name.ends_with(".yaml") {
            true => folder.write(&format!("in/{name}"), &content.to_string()),
            false => folder.write(
                &format!("in/{name}/chainsaw-test.yaml"),
                &json!({"kind": "Test", "spec": content}).to_string(),
            ),
        }
    }
    folder
}

#[test]
fn tests_that_pass_in_their_own_tools_pass_after_the_conversion() {
    let files = r#"
glob/map-a.yaml: {$Map, metadata: {name: a}}
glob/map-b.yaml: {$Map, metadata: {name: b}}
glob:
  steps:
    - try: [{apply: {file: "map-*.yaml"}}, {sleep: {duration: 11m}}, {assert: {file: "map-[^a].yaml"}}]
      catch: [{script: {content: kubectl get pods}}]
kuttl/00-step.yaml: {$Kuttl, kind: TestStep, apply: [files], assert: [files/00-widget.yaml]}
kuttl/files/00-widget.yaml: {$Widget, metadata: {name: w}, spec: {(a): (.+), ~b->c: '\d\', text: "${steps.x.y} ${bindings.z}"}}
large/00-apply.yaml: &large {$Widget, metadata: {name: w}, spec: {text: TEXT, items: [ITEMS]}}
large/00-assert.yaml: *large
writes:
  steps:
    - try:
        # No controller observes this generation.
        - create: {resource: {$Widget, metadata: {name: w}, spec: {a: "3", b: "${test.name}"}, status: {observedGeneration: 0}}}
        - apply:
            resource: {$Widget, metadata: {name: w, namespace: ($namespace)}, spec: {sizes: {small: 1}},
              status: {observedGeneration: 9, conditions: [{type: Ready, status: Unknown}]}}
        - assert: {resource: {$Widget, spec: {(length(b)): 12, ~.sizes: 1}}}
        - wait: {$Widget, name: w, for: {creation: {}}}
        - wait: {$Widget, name: w, for: {jsonPath: {path: "{.spec.a}", value: "3"}}}
        - wait: {$Widget, name: w, for: {condition: {name: ready, value: unknown}}}
"#;
    let items = vec!["i".repeat(500); 40].join(", ");
    let folder = folder(
        &files
            .replace("TEXT", &"t".repeat(20_000))
            .replace("ITEMS", &items),
    );
    folder.write("widget.yaml", WIDGET);
    check(
        folder.program(
            "test convert in -o out --run --setup widget.yaml --no-workloads --parallel 1",
        ),
        expect![[r#"
            ✓ glob TIME
            ✓ kuttl TIME
            ✓ large TIME
            ✓ writes TIME
            4 found, 4 converted, 0 refused, 4 passed
            warning: in/kuttl/files lies inside a test, so its numbered files count as data of that test
            warning: glob: the converted test omits the shell commands that run only after a failure
            exit status: 0
        "#]],
    );
}

#[test]
fn a_step_inherits_settings_from_its_test_and_its_configuration() {
    let folder = folder(
        r#"
.chainsaw.yaml: {spec: {timeouts: {apply: 41s, assert: 42s, exec: 43s}, execution: {forceTerminationGracePeriod: 2s, repeatCount: 3}}}
chainsaw/template.yaml: {spec: {try: [{assert: {resource: {$Map}}}]}}
chainsaw:
  timeouts: {assert: 44s, cleanup: 5m}
  delayBeforeCleanup: 7s
  steps:
    - template: false
      try: [{create: {resource: {$Pod, metadata: {name: a}, spec: {hostname: (a)}}}}, {assert: {resource: {$Map}}}]
    - {timeouts: {assert: 45s}, try: [{wait: {$Pod, for: {deletion: {}}}}], use: {template: template.yaml}}
kuttl-test.yaml: {$Kuttl, kind: TestSuite, timeout: 300, skipDelete: true}
kuttl/00-assert.yaml: {$Map}
kuttl/00-errors.yaml: {$Pod}
kuttl/01-assert.yaml: {$Kuttl, kind: TestAssert, timeout: 9}
kuttl/01-errors.yaml: {$Pod}
"#,
    );
    let printed = masked_output(folder.program("test convert in -o out"));
    assert!(
        printed.contains("execution.repeatCount has no effect"),
        "{printed}"
    );
    let spec = |name: &str| {
        parse(
            folder
                .read(&format!("out/{name}.yaml"))
                .split_once("---")
                .unwrap()
                .1,
        )["spec"]
            .take()
    };
    let timeouts = |spec: &Value| {
        Vec::from_iter(
            spec["steps"]
                .as_array()
                .unwrap()
                .iter()
                .map(|step| step["timeoutSeconds"].clone()),
        )
    };
    let (chainsaw, kuttl) = (spec("chainsaw"), spec("kuttl"));
    assert_eq!(timeouts(&chainsaw), [41, 44, 43, 45]);
    assert_eq!(
        chainsaw["steps"][0]["resource"]["manifest"]["spec"],
        json!({"hostname": "(a)", "terminationGracePeriodSeconds": 2})
    );
    assert_eq!(chainsaw["finally"][0]["waitSeconds"], 7);
    assert_eq!(chainsaw["cleanup"]["timeoutSeconds"], 300);
    assert_eq!(timeouts(&kuttl), [300, 9]);
    assert_eq!(
        kuttl["steps"][0]["expectations"]["allOf"][1]["quantifier"],
        "None"
    );
    assert_eq!(kuttl["cleanup"]["policy"], "Never");
}

#[test]
fn a_test_whose_meaning_would_change_is_refused() {
    let folder = folder(
        r#"
skip-delete: {steps: [{try: [&apply {apply: {resource: &map {$Map, metadata: {name: a}}}}]}, {skipDelete: true, try: [*apply]}]}
all-namespaces: {steps: [{try: [{assert: {resource: {"(x_k8s_list($client, 'v1', 'Pod'))": {items: []}}}}]}]}
context/00-step.yaml: {$Kuttl, kind: TestStep, context: other}
go-template/00-map.gotmpl.yaml: *map
invalid: {steps: [{try: [{create: {resource: {$Map, metadata: {generateName: a-}}}}]}]}
no-match: {steps: [{try: [{apply: {file: "map-*.yaml"}}]}]}
orphan: {steps: [{try: [{delete: {deletionPropagationPolicy: Orphan, ref: {$Map, name: a}}}]}]}
selected/00-map.yaml: {$Kuttl, kind: TestFile, testRunSelector: {matchLabels: {a: b}}}
two-actions: {steps: [{try: [{apply: {resource: *map}, assert: {resource: *map}}]}]}
two-checks: {steps: [{try: [{apply: {resource: *map, expect: [{check: {($error != null): true}}, {check: {($error): denied}}]}}]}]}
unknown-field: {steps: [{try: [*apply], retries: 3}]}
"#,
    );
    check(
        folder.program("test convert in -o out"),
        expect![[r#"
        - all-namespaces is refused: x_k8s_list in all namespaces is unsupported
        - context is refused: the field context of TestStep is unsupported
        - go-template is refused: 00-map.gotmpl is a Go template
        - invalid is refused: the IntegrationTest would be invalid: 1-create: each object needs apiVersion, kind and metadata.name
        - no-match is refused: no file with objects matches in/no-match/map-*.yaml
        - orphan is refused: the deletionPropagationPolicy "Orphan" is unsupported
        - selected is refused: the field testRunSelector of TestFile is unsupported
        - skip-delete is refused: skipDelete for only some of the steps is unsupported
        - two-actions is refused: the field assert of an operation is unsupported
        - two-checks is refused: only one check of $error is supported
        - unknown-field is refused: the field retries of a step is unsupported
        11 found, 0 converted, 11 refused
        exit status: 4
    "#]],
    );
}
