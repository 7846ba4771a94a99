//! `configurator test`.

use anyhow::Result;
use configurator_host::testplane::{API_VERSION, INTEGRATION_TEST, LOAD_TEST};
use configurator_tests::program::{Program, timeless};
use configurator_tests::world::read;
use configurator_tests::{guests, workloads};
use expect_test::{Expect, expect};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::scene::parse;

/// Tests of each verdict, by name.
const SUITE: &str = r#"
passes: {steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]}
fails:
  steps:
    - name: a
      resource: {manifest: {$Map, metadata: {name: a}, data: {level: info}}}
      expectations: {timeoutSeconds: 5, allOf: [{function: Partial, params: {object: {data: {level: debug, size: "3"}}}}]}
is-skipped: {skip: needs a GPU, steps: [{name: a, waitSeconds: 1}]}
has-a-typo: {steps: [{name: a, waitSecnods: 1}]}
calls-http: {steps: [{name: a, http: {url: "https://example.org/"}}]}
takes-long: {steps: [{name: a, waitSeconds: 500}]}
"#;

/// Returns a folder with `suite.yaml`.
fn suite() -> Result<TempDir> {
    let folder = tempfile::tempdir()?;
    let test = |(name, spec): (&String, &Value)| {
        let metadata =
            json!({"name": name, "namespace": "shop", "labels": {"size": name.len().to_string()}});
        json!({"apiVersion": API_VERSION, "kind": "IntegrationTest", "metadata": metadata, "spec": spec})
    };
    let items = Vec::from_iter(parse(SUITE).as_object().unwrap().iter().map(test));
    std::fs::write(
        folder.path().join("suite.yaml"),
        json!({"kind": "List", "items": items}).to_string(),
    )?;
    Ok(folder)
}

fn program(arguments: &str) -> Program {
    let program = Program::new("test").args("--parallel 1 --seed 1 --modules");
    program.arg(guests::folder().unwrap()).args(arguments)
}

#[track_caller]
fn check(program: Program, expected: Expect) {
    let output = program.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    expected.assert_eq(&format!("{}{}\n", timeless(&printed), output.status));
}

#[test]
fn each_verdict_has_its_mark_and_is_in_the_reports() -> Result<()> {
    let folder = suite()?;
    let all =
        program("suite.yaml --no-workloads --timeout 60 --junit junit.xml --json report.json");
    check(
        all.folder(folder.path()),
        expect![[r#"
            ! calls-http TIME
              Error: a: HTTP is unavailable in virtual time; run the test with --on embedded
              repeat it with --seed 1
            ✗ fails TIME
              Failed: a: Partial: ConfigMap a: .data.level is "info", expected "debug"; 1 more differ
                .data.level is "info", expected "debug"
                .data.size is absent, expected "3"
              repeat it with --seed 1
            ! has-a-typo TIME
              Error: IntegrationTest in version "v1alpha1" cannot be handled as a IntegrationTest: strict decoding error: unknown field "spec.steps[0].waitSecnods"
            - is-skipped TIME
              Skipped: needs a GPU
            ✓ passes TIME
            ? takes-long TIME
              Inconclusive: aborted
              repeat it with --seed 1
            1 passed, 1 skipped, 1 inconclusive, 2 error, 1 failed
            exit status: 1
        "#]],
    );
    let junit = read(&folder.path().join("junit.xml"))?;
    assert!(
        junit.contains(r#"tests="6""#) && junit.contains(r#"failures="1" errors="3""#),
        "{junit}"
    );
    let report: Value = serde_json::from_str(&read(&folder.path().join("report.json"))?)?;
    assert_eq!(report[1]["name"], "fails");
    assert_eq!(report[1]["status"]["steps"][0]["state"], "Failed");
    Ok(())
}

#[test]
fn the_worst_verdict_decides_the_exit_code() -> Result<()> {
    let folder = suite()?;
    let mut shown = String::new();
    for arguments in [
        "--filter passes --repeat 3",
        "--selector size=5 --until-failure",
        "--fail-fast",
        "--filter long --timeout 1",
        "--filter nothing",
        "--on mars",
    ] {
        let program = program("suite.yaml --no-workloads").args(arguments);
        let output = program.folder(folder.path()).output()?;
        let printed = String::from_utf8(output.stdout)?;
        shown += &format!(
            "{arguments}: {:?} {}\n",
            printed.lines().last(),
            output.status
        );
    }
    expect![[r#"
        --filter passes --repeat 3: Some("3 passed") exit status: 0
        --selector size=5 --until-failure: Some("0 passed, 1 failed") exit status: 1
        --fail-fast: Some("0 passed, 1 error") exit status: 3
        --filter long --timeout 1: Some("0 passed, 1 inconclusive") exit status: 4
        --filter nothing: None exit status: 2
        --on mars: None exit status: 2
    "#]]
    .assert_eq(&shown);
    Ok(())
}

#[test]
fn the_first_example_of_the_documentation_tests_a_configurator() -> Result<()> {
    let page = read(&guests::workspace().join("docs/testing.md"))?;
    let example = page
        .split("```yaml\n")
        .nth(1)
        .unwrap()
        .split("```")
        .next()
        .unwrap();
    let folder = tempfile::tempdir()?;
    std::fs::write(folder.path().join("budget.yaml"), example)?;
    let configurator =
        read(&guests::workspace().join("configurators/disruption-budget/configurator.yaml"))?;
    let run = || program("budget.yaml configurator.yaml").folder(folder.path());
    std::fs::write(folder.path().join("configurator.yaml"), &configurator)?;
    check(
        run(),
        expect![[r#"
            ✓ budget TIME
            1 passed
            exit status: 0
        "#]],
    );
    std::fs::write(
        folder.path().join("configurator.yaml"),
        configurator.replace("{name: root}", "{name: other}"),
    )?;
    check(
        run(),
        expect![[r#"
            ! budget TIME
              Error: the Configurator team-a/disruption-budget cannot run: phase "other" names the handler "other", which the module lacks; it has: root
            0 passed, 1 error
            exit status: 3
        "#]],
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_same_files_pass_in_all_three_places() -> Result<()> {
    let (plane, world) = workloads::real().await?;
    for kind in [INTEGRATION_TEST, LOAD_TEST] {
        world
            .settled(&[&kind.install(&world.client).await?])
            .await?;
    }
    for place in ["virtual", "embedded", "cluster"] {
        let program = program("examples/testing --on")
            .arg(place)
            .folder(&guests::workspace());
        let program = program.env("KUBECONFIG", &plane.about().kubernetes.kubeconfig);
        tokio::task::block_in_place(|| {
            check(
                program,
                expect![[r#"
                    ✓ api-stays-ready TIME
                    ✓ web-survives-an-update TIME
                    2 passed
                    exit status: 0
                "#]],
            )
        });
    }
    for kind in [INTEGRATION_TEST, LOAD_TEST] {
        let api =
            configurator_host::objects::api(&world.client, API_VERSION, kind.kind, "").await?;
        assert!(api.list(&Default::default()).await?.items.is_empty());
    }
    world.kill().await
}

#[test]
fn the_configurators_of_this_repository_pass_their_tests() {
    let cluster =
        "cluster cluster/example/definitions.yaml component cluster/tests/integration.yaml";
    for files in ["pod-config pod-config/tests/integration.yaml", cluster] {
        for place in ["virtual", "embedded"] {
            let program = program(files).args("--on").arg(place);
            let folder = guests::workspace().join("configurators");
            let printed = program.folder(&folder).succeeds().unwrap();
            assert!(printed.ends_with("\n1 passed\n"), "{printed}");
        }
    }
}
